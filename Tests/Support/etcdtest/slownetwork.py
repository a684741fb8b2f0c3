"""Hosts in network namespaces, joined by links with a round trip, a rate and packet loss. Needs root.

A thread relays IP packets between TUN devices. Unlike with a TCP relay, handshakes, acknowledgements and retransmissions cross the slow link too.

    with SlowNetwork(tmp_path) as network:
        near, far = network.add_host(), network.add_host()
        near.start(Server(paths.OURS))
        network.link([far], [near], Link(round_trip=1.2, bits_per_second=1e6))
        far.run(paths.ETCDCTL, ...)

The test process is outside this network. It uses `Host.run` for programs, and `Host.inside` for its own sockets, which does not work with grpcio.
"""

import collections
import contextlib
import dataclasses
import fcntl
import heapq
import itertools
import os
import pathlib
import random
import select
import struct
import subprocess
import threading
import time
from collections.abc import Sequence
from typing import TypeVar

from .host import Host
from .server import Server

AnyServer = TypeVar("AnyServer", bound=Server)
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000
PACKET_BYTES_MAX = 1500
# Offsets of the last bytes of the two addresses in an IPv4 header.
SOURCE, DESTINATION = 15, 19


def is_available() -> bool:
    return os.geteuid() == 0 and os.path.exists("/dev/net/tun")


@dataclasses.dataclass(frozen=True)
class Link:
    """The properties of a link, which apply to each direction. Times are in seconds."""

    round_trip: float = 0
    bits_per_second: float = float("inf")
    # A packet that would wait longer for the link is dropped.
    queue: float = 0.1
    # The probability that a packet is lost. 1 cuts the link.
    loss: float = 0


@dataclasses.dataclass
class _Direction:
    link: Link
    losses: random.Random
    busy_until: float = 0

    def arrival(self, byte_count: int, now: float) -> float | None:
        """Returns when a packet that is sent now arrives, or None if it is dropped."""
        if self.busy_until > now + self.link.queue:
            return None
        self.busy_until = max(self.busy_until, now) + byte_count * 8 / self.link.bits_per_second
        is_lost = self.losses.random() < self.link.loss
        return None if is_lost else self.busy_until + self.link.round_trip / 2


class LinkedHost(Host):
    """A host that reaches the other hosts of its `SlowNetwork`, and nothing else."""

    def __init__(self, directory: pathlib.Path, number: int) -> None:
        super().__init__(directory)
        self.number = number
        self.address = f"10.9.0.{number}"
        # Goes before a command that is to run on this host.
        self.prefix = ["nsenter", f"--net={self.namespace}"]
        self.device = self.inside(self._open_device)
        self.stack.callback(os.close, self.device)

    def _open_device(self) -> int:
        device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH", b"wire", IFF_TUN | IFF_NO_PI))
        # The long queue prevents unintended loss while the relay waits for a processor.
        commands = f"addr add {self.address}/24 dev wire\nlink set wire txqueuelen 20000 up\n"
        subprocess.run(["ip", "-batch", "-"], input=commands, text=True, check=True)
        # Otherwise a new connection starts from what earlier connections measured, before the link changed.
        pathlib.Path("/proc/sys/net/ipv4/tcp_no_metrics_save").write_text("1")
        return device

    def place(self, server: AnyServer) -> AnyServer:
        """Moves a server that has not started to this host, and closes it with the host."""
        server.host = server.peer_host = self.address
        server.prefix = [*self.prefix, *server.prefix]
        server.environment |= {"no_proxy": "*", "NO_PROXY": "*"}
        self.stack.callback(server.close)
        return server

    def start(self, server: AnyServer) -> AnyServer:
        """Places a server, starts it, and waits until it is ready."""
        self.place(server).spawn()
        self.inside(server.wait_ready)
        return server


class SlowNetwork:
    """All links are fast until `link` changes them. `seed` selects the packets that are lost."""

    def __init__(self, directory: pathlib.Path, seed: int = 1) -> None:
        self.directory = directory
        self.seed = seed
        self._hosts: dict[int, LinkedHost] = {}
        self._directions: dict[tuple[int, int], _Direction] = {}
        self._carried: collections.Counter[tuple[int, int]] = collections.Counter()
        self._in_flight: list[tuple[float, int, bytes]] = []
        self._order = itertools.count()
        self._stop = os.eventfd(0)
        self._poll = select.epoll()
        self._poll.register(self._stop, select.EPOLLIN)
        self._thread = threading.Thread(target=self._relay, daemon=True)
        self._thread.start()

    def add_host(self) -> LinkedHost:
        number = len(self._hosts) + 1
        directory = self.directory / f"host-{number}"
        directory.mkdir()
        host = self._hosts[number] = LinkedHost(directory, number)
        self._poll.register(host.device, select.EPOLLIN)
        return host

    def link(self, these: Sequence[LinkedHost], those: Sequence[LinkedHost], link: Link, shared: bool = False) -> None:
        """Gives each pair of hosts its own link. With `shared`, all pairs compete for one link, like two sites."""
        for sources, destinations in ((these, those), (those, these)):
            direction = None
            for pair in self._pairs(sources, destinations):
                if direction is None or not shared:
                    direction = _Direction(link, random.Random(f"{self.seed} {pair}"))
                self._directions[pair] = direction

    def carried(self, sources: Sequence[LinkedHost], destinations: Sequence[LinkedHost]) -> int:
        """The bytes carried in one direction so far, including headers and excluding dropped packets."""
        return sum(self._carried[pair] for pair in self._pairs(sources, destinations))

    @staticmethod
    def _pairs(sources: Sequence[LinkedHost], destinations: Sequence[LinkedHost]) -> list[tuple[int, int]]:
        return [(source.number, destination.number) for source in sources for destination in destinations]

    def _relay(self) -> None:
        while True:
            timeout = max(0, self._in_flight[0][0] - time.monotonic()) if self._in_flight else None
            for device, _ in self._poll.poll(timeout, 32):
                if device == self._stop:
                    return
                with contextlib.suppress(BlockingIOError):
                    for _ in range(64):
                        self._send(os.read(device, PACKET_BYTES_MAX))
            while self._in_flight and self._in_flight[0][0] <= time.monotonic():
                packet = heapq.heappop(self._in_flight)[2]
                os.write(self._hosts[packet[DESTINATION]].device, packet)

    def _send(self, packet: bytes) -> None:
        is_ipv4 = packet[0] >> 4 == 4
        if not is_ipv4 or packet[DESTINATION] not in self._hosts:
            return
        pair = (packet[SOURCE], packet[DESTINATION])
        now = time.monotonic()
        direction = self._directions.get(pair)
        arrival = direction.arrival(len(packet), now) if direction else now
        if arrival is not None:
            self._carried[pair] += len(packet)
            heapq.heappush(self._in_flight, (arrival, next(self._order), packet))

    def close(self) -> None:
        os.eventfd_write(self._stop, 1)
        self._thread.join()
        self._poll.close()
        os.close(self._stop)
        for host in self._hosts.values():
            host.close()

    def __enter__(self) -> "SlowNetwork":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
