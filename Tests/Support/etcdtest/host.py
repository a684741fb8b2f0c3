"""A network namespace with only a loopback interface, in which programs have their own resolv.conf, hosts file and DNS servers. Needs root."""

import concurrent.futures
import contextlib
import ctypes
import ipaddress
import os
import pathlib
import socket
import struct
import subprocess
import threading
from collections.abc import Callable, Iterable
from typing import TypeVar

from .waiting import PATIENCE, until

T = TypeVar("T")
CLONE_NEWNET = 0x40000000
A, PTR, AAAA, SRV = 1, 12, 28, 33
FORMERR, SERVFAIL, NXDOMAIN, REFUSED = 1, 2, 3, 5


class Host:
    """All ports are free in it, and nothing outside can be reached."""

    def __init__(self, directory: pathlib.Path) -> None:
        self.directory = directory
        self.stack = contextlib.ExitStack()
        self.resolv_conf, self.hosts = directory / "resolv.conf", directory / "hosts"
        self.resolv_conf.write_text("")
        self.hosts.write_text("127.0.0.1 localhost\n")
        self.holder = subprocess.Popen(["unshare", "--net", "sh", "-c", "ip link set lo up && echo up && exec cat"],
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self.holder.stdout.readline() == b"up\n", "no network namespace"
        self.namespace = f"/proc/{self.holder.pid}/ns/net"

    def _popen(self, words: Iterable[object], variables: dict[str, str] | None, **options: object) -> subprocess.Popen:
        mounts = 'mount --bind "$0/resolv.conf" /etc/resolv.conf && mount --bind "$0/hosts" /etc/hosts && exec "$@"'
        command = ["nsenter", f"--net={self.namespace}", "unshare", "--mount", "sh", "-c", mounts, self.directory, *words]
        environment = {"PATH": os.environ["PATH"], **(variables or {})}
        return subprocess.Popen([str(word) for word in command], env=environment, cwd=self.directory, stdin=subprocess.DEVNULL, text=True, **options)

    def run(self, *words: object, variables: dict[str, str] | None = None) -> subprocess.CompletedProcess:
        """`stdout` has both outputs."""
        with self._popen(words, variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
            try:
                output = process.communicate(timeout=PATIENCE)[0]
            finally:
                process.kill()
        return subprocess.CompletedProcess(words, process.returncode, output)

    def spawn(self, name: str, *words: object, variables: dict[str, str] | None = None) -> None:
        """The program runs until `close`."""
        with open(self.directory / f"{name}.log", "w") as log:
            process = self._popen(words, variables, stdout=log, stderr=log)
        self.stack.callback(process.wait)
        self.stack.callback(process.kill)

    def member(self, program: pathlib.Path, name: str, *flags: object, variables: dict[str, str] | None = None) -> None:
        self.spawn(name, program, "--name", name, "--data-dir", f"{name}.etcd", "--heartbeat-interval=50", "--election-timeout=500", *flags,
                   variables=variables)

    def log(self, name: str) -> str:
        return (self.directory / f"{name}.log").read_text()

    def wait_for(self, name: str, text: str = "ready to serve client requests") -> None:
        until(lambda: text in self.log(name), lambda: f"{text!r} in the log of {name}: {self.log(name)[-3000:]}")

    def inside(self, make: Callable[[], T]) -> T:
        """Calls `make` on a thread in the namespace. The sockets that it opens stay there."""
        def entered() -> T:
            with open(self.namespace) as namespace:
                assert ctypes.CDLL(None).setns(namespace.fileno(), CLONE_NEWNET) == 0
            return make()

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            return pool.submit(entered).result()

    def listen(self, address: str, port: int, backlog: int = 128) -> socket.socket:
        return self.stack.enter_context(self.inside(lambda: socket.create_server((address, port), backlog=backlog)))

    def connect(self, address: str, port: int) -> socket.socket:
        return self.stack.enter_context(self.inside(lambda: socket.create_connection((address, port))))

    def close(self) -> None:
        self.stack.close()
        self.holder.communicate()


def _encoded(name: str) -> bytes:
    return b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + b"\0"


class NameServer:
    """A DNS server that misbehaves as it is told.

    `records` has for each name its numeric addresses, services as (target, port), and names. `failing` has for the end of a name the response
    code, or None for silence.
    """

    def __init__(self, host: Host, address: str, records: dict[str, list] | None = None, *, failing: dict[str, int | None] | None = None,
                 truncates: bool = False, knows_edns: bool = True) -> None:
        self.records, self.failing, self.truncates, self.knows_edns = records or {}, failing or {}, truncates, knows_edns
        # Each as (name, type, "udp" or "tcp").
        self.questions: list[tuple[str, int, str]] = []
        datagrams = host.stack.enter_context(host.inside(lambda: socket.socket(socket.AF_INET, socket.SOCK_DGRAM)))
        datagrams.bind((address, 53))
        threading.Thread(target=self._serve_udp, args=(datagrams,), daemon=True).start()
        threading.Thread(target=self._serve_tcp, args=(host.listen(address, 53),), daemon=True).start()

    def _serve_udp(self, server: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while True:
                query, client = server.recvfrom(512)
                if answer := self._answer(query, "udp"):
                    server.sendto(answer, client)

    def _serve_tcp(self, server: socket.socket) -> None:
        while server.fileno() >= 0:
            with contextlib.suppress(OSError), server.accept()[0] as client:
                if (query := client.recv(514)[2:]) and (answer := self._answer(query, "tcp")):
                    client.sendall(struct.pack(">H", len(answer)) + answer)

    def _answer(self, query: bytes, transport: str) -> bytes | None:
        labels, position = [], 12
        while length := query[position]:
            labels.append(query[position + 1:position + 1 + length].decode())
            position += 1 + length
        name, kind = ".".join(labels), query[position + 2]
        self.questions.append((name, kind, transport))
        code = next((code for end, code in self.failing.items() if name.endswith(end)), 0 if name in self.records else NXDOMAIN)
        if code is None:
            return None
        if query[11] and not self.knows_edns:
            code = FORMERR
        truncated = self.truncates and transport == "udp"
        found = [] if code or truncated else [data for of, data in map(self._record, self.records[name]) if of == kind]
        head = query[:2] + struct.pack(">5H", 0x8580 | truncated << 9 | code, 1, len(found), 0, 0)
        return head + query[12:position + 5] + b"".join(struct.pack(">3HIH", 0xC00C, kind, 1, 5, len(data)) + data for data in found)

    @staticmethod
    def _record(value: str | tuple[str, int]) -> tuple[int, bytes]:
        if isinstance(value, tuple):
            return SRV, struct.pack(">3H", 0, 0, value[1]) + _encoded(value[0])
        try:
            address = ipaddress.ip_address(value)
        except ValueError:
            return PTR, _encoded(value)
        return A if address.version == 4 else AAAA, address.packed
