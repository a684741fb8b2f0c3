"""etcd's three proxy commands, with the same command line for upstream's program and for ours."""

import base64
import contextlib
import json
import pathlib
import socket
from collections.abc import Sequence

from .cluster import RECONNECT
from .pair import answer, http
from .rpc import Client
from .server import Server, free_port
from .waiting import until

START_MESSAGES = {
    "--proxy": "v2 proxy started listening on client requests", "grpc-proxy": "started gRPC proxy", "gateway": "ready to proxy client requests"}


class EtcdProxy(Server):
    """`options` maps flags to values. A test may change them between starts."""

    def __init__(self, program: pathlib.Path, command: str, members: Sequence[Server], *flags: str) -> None:
        super().__init__(program, label=f"{program} {command}", flags=flags, security=False)
        self.command = command
        self.ready_text = START_MESSAGES[command]
        self.metrics_address = f"{self.host}:{free_port()}"
        self.options = {"--listen-addr": self.address, "--endpoints": ",".join(member.endpoint for member in members)}
        if command == "grpc-proxy":
            self.options |= {"--advertise-client-url": self.address, "--metrics-addr": f"http://{self.metrics_address}", "--data-dir": str(self.data)}
        elif command == "--proxy":
            self.options = {
                "--proxy": "on", "--data-dir": str(self.data), "--listen-client-urls": self.endpoint, "--advertise-client-urls": self.endpoint,
                "--initial-cluster": ",".join(f"{member.name}={member.peer_url}" for member in members)}

    def arguments(self) -> list[str]:
        words = [] if self.command == "--proxy" else [self.command, "start"]
        return [*self.prefix, str(self.binary), *words, *(f"{flag}={value}" for flag, value in self.options.items()), *self.flags]

    def listens(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex((self.host, self.client_port)) == 0

    def post(self, path: str, token: str = "", **fields: object) -> tuple[int, str]:
        body = json.dumps(fields, default=lambda raw: base64.b64encode(raw).decode()).encode()
        status, _, text = http(self.endpoint + path, "POST", body, {"Authorization": token} if token else {})
        return status, text

    def writes(self, value: bytes = b"v") -> bool:
        if self.command == "--proxy":
            return self.post("/v3/kv/put", key=b"k", value=value)[0] == 200
        with contextlib.closing(Client(self.address, options=RECONNECT)) as client:
            return answer(lambda: client.call("Put", key=b"k", value=value, timeout=5)).code == "OK"

    def serve(self) -> "EtcdProxy":
        """Starts the proxy, and waits until a write passes through it."""
        self.spawn()
        until(self.writes, self.log_tail)
        return self
