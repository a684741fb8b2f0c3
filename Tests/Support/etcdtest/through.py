"""A member of ours that clients reach only through a proxy of ours: `THROUGH=grpc` (or `http`, `gateway`) puts one into every `Pair`."""

import os

from .server import Server, free_port
from .waiting import PATIENCE

THROUGH = os.environ.get("THROUGH")

# What a proxy cannot answer as a member: the test, the modes and the reason.
PROXY_S_OWN = {
    "test_listed_origins_and_hosts": (("grpc", "http"), "refuses the requests of other pages, whose answers a member only keeps from them"),
    "test_transport.py::test_metrics": (("http",), "shows the proxy's own metrics, as etcd's proxy for the v2 API did"),
}


def reason_to_skip(test: str) -> str | None:
    return next((reason for name, (modes, reason) in PROXY_S_OWN.items() if test.endswith(name) and THROUGH in modes), None)


class Proxied(Server):
    """Its address is that of the proxy."""

    def __init__(self, binary, **options):
        # The proxy's module knows clusters, which know pairs.
        from .proxy import Proxy
        super().__init__(binary, **options)
        self.own_port = free_port()
        flags = []
        if THROUGH == "grpc":
            # With an address of its own to give, the proxy would list itself instead of the members.
            flags.append("--advertise-client-url=")
        if THROUGH != "gateway" and "--max-request-bytes" in self.flags:
            flags += ["--max-send-bytes", self.flags[self.flags.index("--max-request-bytes") + 1]]
        self.proxy = Proxy(THROUGH, [f"{self.host}:{self.own_port}"], *flags)
        self.proxy.client_port = self.client_port

    @property
    def listen_url(self) -> str:
        return f"{self.scheme}://{self.host}:{self.own_port}"

    def spawn(self) -> None:
        super().spawn()
        if not self.proxy.running():
            self.proxy.spawn()

    def wait_ready(self, deadline=PATIENCE) -> None:
        self.proxy.wait_ready(deadline)
        super().wait_ready(deadline)

    def close(self) -> None:
        self.proxy.close()
        super().close()
