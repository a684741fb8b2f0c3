"""One etcd-metad on the loopback interface, and its clients. A client is known by the address 127.0.0.x that it binds."""

import dataclasses
import http.client
import json

from . import paths
from .metrics import values
from .server import Server
from .waiting import PATIENCE, is_readable, until

JSON, YAML = "application/json", "application/yaml"
NOTHING = object()


@dataclasses.dataclass
class Answer:
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    @property
    def version(self) -> int:
        return int(self.headers["X-Metad-Version"])

    @property
    def value(self):
        assert self.status == 200, self
        return json.loads(self.body)


class Request:
    """It is sent at once, and its answer is read on demand."""

    def __init__(self, address: tuple[str, int], method: str, path: str, body=None, source="127.0.0.1", accept=JSON, headers=()):
        self.connection = http.client.HTTPConnection(*address, timeout=PATIENCE, source_address=(source, 0))
        self.connection.putrequest(method, path)
        for name, value in [*([("Accept", accept)] if accept else []), *headers, *([("Content-Length", len(body))] if body else [])]:
            self.connection.putheader(name, value)
        self.connection.endheaders(body)

    def is_answered(self, within=0.0) -> bool:
        return is_readable(self.connection.sock, within)

    def answer(self) -> Answer:
        try:
            response = self.connection.getresponse()
            return Answer(response.status, response.headers, response.read())
        finally:
            self.connection.close()


class Metad(Server):
    """With the backend `local` if there are no `nodes`. `peer_port` is that of the manage API."""

    ready_text = "serving metadata"

    def __init__(self, *nodes: str, flags=(), **options):
        backend = ["--backend", "etcdv3", "--prefix", "/", *(word for node in nodes for word in ("--nodes", node))] if nodes else []
        super().__init__(paths.METAD, label="metad", flags=[*backend, *flags], security=False, **options)
        self.listen = self.address

    def arguments(self) -> list[str]:
        return [*self.prefix, str(self.binary), "--listen", self.listen, "--listen_manage", f"127.0.0.1:{self.peer_port}", *self.flags]

    def loaded(self) -> "Metad":
        """Starts it, and waits until it has something to serve."""
        self.start()
        until(lambda: self.manage("GET", "/health").status == 200, self.log_tail, pause=0.01)
        return self

    def send(self, client: str, path: str, method="GET", **options) -> Request:
        return Request((self.host, self.client_port), method, path, source=client, **options)

    def get(self, client: str, path: str, **options) -> Answer:
        return self.send(client, path, **options).answer()

    def poll(self, client: str, path: str, version: int | None = None) -> Request:
        """A long poll that the service has taken and not answered."""
        before = self.metric("etcd_metad_waiting_polls")
        request = self.send(client, f"{path}?wait=true" + ("" if version is None else f"&prev_version={version}"))
        until(lambda: request.is_answered() or self.metric("etcd_metad_waiting_polls") > before, "the poll to wait", pause=0.005)
        assert not request.is_answered(), request.answer()
        return request

    def manage(self, method: str, path: str, value=NOTHING, **options) -> Answer:
        body = None if value is NOTHING else value if isinstance(value, bytes) else json.dumps(value).encode()
        return Request(("127.0.0.1", self.peer_port), method, path, body, **options).answer()

    def write(self, method: str, path: str, value=NOTHING) -> int:
        """Returns the version."""
        answer = self.manage(method, path, value)
        assert answer.status == 200, answer
        return answer.version

    def metric(self, name: str) -> float:
        return sum(values(self.manage("GET", "/metrics").body.decode(), name).values())

    @property
    def version(self) -> int:
        return self.manage("GET", "/health").version

    def reach(self, revision: int) -> None:
        until(lambda: self.version >= revision, lambda: f"version {revision}:\n{self.log_tail()}", pause=0.01)
