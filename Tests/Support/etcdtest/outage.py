"""Counts the gRPC calls that clients make at a member without a leader."""

import contextlib
import socket
import threading
import time

from .server import free_port
from .waiting import throughout, until

PREFACE_BYTES = 24
FRAME_HEADER_BYTES = 9
HEADERS_FRAME = 1
# etcd's own lease client makes two calls a second. Ours also check whether the member is alive, and some have several calls open.
CALLS_PER_SECOND_MAX = 12
WINDOW_SECONDS = 5


class CallCounter:
    """A relay for one client that counts the client's HTTP/2 requests."""

    def __init__(self, member):
        self.target = (member.host, member.client_port)
        self.listener = socket.create_server(("127.0.0.1", free_port()))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        self.calls = 0
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self) -> None:
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=(self.listener.accept()[0],), daemon=True).start()

    def _serve(self, client: socket.socket) -> None:
        with contextlib.suppress(OSError), client, socket.create_connection(self.target) as member, client.makefile("rb") as requests:
            threading.Thread(target=self._pass_answers, args=(member, client), daemon=True).start()
            member.sendall(requests.read(PREFACE_BYTES))
            while len(header := requests.read(FRAME_HEADER_BYTES)) == FRAME_HEADER_BYTES:
                self.calls += header[3] == HEADERS_FRAME
                member.sendall(header + requests.read(int.from_bytes(header[:3], "big")))

    @staticmethod
    def _pass_answers(member: socket.socket, client: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while data := member.recv(1 << 16):
                client.sendall(data)
            client.shutdown(socket.SHUT_RDWR)


def check_backoff(cluster, counters: dict[str, CallCounter]) -> None:
    """Kills all members but the first, at which the counters point. A slow machine can only lower the counts."""
    first, *others = cluster.members
    at_kill = {name: counter.calls for name, counter in counters.items()}
    for member in others:
        member.kill()
    until(lambda: first.answer("Range", key=b"any", timeout=1).details == "etcdserver: no leader", first.log_tail)
    before = {name: counter.calls for name, counter in counters.items()}
    began = time.monotonic()

    def calls() -> dict[str, int]:
        return {name: counter.calls - before[name] for name, counter in counters.items()}

    def is_moderate() -> bool:
        return max(calls().values()) <= CALLS_PER_SECOND_MAX * max(WINDOW_SECONDS, time.monotonic() - began)

    throughout(WINDOW_SECONDS, is_moderate, lambda: f"few calls: {calls()}")
    print(f"calls in {WINDOW_SECONDS} s: {calls()}")
    until(lambda: all(counter.calls > at_kill[name] for name, counter in counters.items()), lambda: f"every client has tried: {calls()}")
