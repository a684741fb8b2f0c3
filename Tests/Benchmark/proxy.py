"""What a request costs etcd-proxy beside the official grpc-proxy, and beside a server that only answers it.

    .build/venv/bin/python Tests/Benchmark/proxy.py [--seconds S] [--echo PROGRAM]

One member of ours stands behind both. Prints requests/s and the processor time of the proxy for one request. With `--echo` (Tests/Benchmark/TransportEcho)
the last column is our time in multiples of the echo's.
"""

import argparse
import pathlib
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "Support"))

from etcdtest.cluster import Cluster
from etcdtest.proxy import Proxy
from etcdtest.server import Server
from load import CALLS, Load, cpu_seconds, grpc_frame, h2load, measure


class Echo(Server):
    ready_text = "listening on"

    def arguments(self):
        return [str(self.binary), str(self.client_port)]


def echo_cost(program, seconds: float, folder: pathlib.Path) -> float:
    body = folder / "body"
    body.write_bytes(grpc_frame(CALLS["put"][1]))
    with Echo(program, label="echo").start() as server:
        requests = int(h2load(server.endpoint, "/any/Echo", body, 20_000, deadline=60).per_second * seconds)
        before = cpu_seconds([server])
        h2load(server.endpoint, "/any/Echo", body, requests, deadline=60 + 4 * seconds)
        return sum((cpu_seconds([server]) - before).values()) * 1e6 / requests


def main() -> None:
    arguments = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    arguments.add_argument("--seconds", type=float, default=5)
    arguments.add_argument("--echo")
    given = arguments.parse_args()
    with tempfile.TemporaryDirectory() as folder, Cluster(["ours"], flags=["--unsafe-no-fsync"]).start() as behind:
        member = behind.members[0]
        echo = echo_cost(given.echo, given.seconds, pathlib.Path(folder)) if given.echo else None
        if echo:
            print(f"echo: {echo:.2f} us", flush=True)
        servers = {"member": member, "ours": Proxy("grpc", [member.address]).start(), "official": Proxy("official grpc", [member.address]).start()}
        try:
            for name in CALLS:
                for label, server in servers.items():
                    figures = measure(server, Load(name), given.seconds)
                    share = f", {figures['cpu'] / echo:.2f} x echo" if echo and label == "ours" else ""
                    print(f"{name}: {label}: {figures['rate']:,.0f}/s, {figures['cpu']:.2f} us{share}", flush=True)
        finally:
            for server in servers.values():
                server.close()


if __name__ == "__main__":
    main()
