"""TCP relays on the loopback interface, which delay, lose or break what passes through them. They need neither root nor netem."""

import contextlib
import dataclasses
import queue
import random
import socket
import threading
import time
from collections.abc import Callable

from .server import free_port


@dataclasses.dataclass
class Trap:
    """Waits for a request that contains one of `markers`. From then on its connection carries no answer, and if the request is
    to be lost too, nothing at all."""

    markers: tuple[bytes, ...]
    loses_request: bool = False
    sprung_at: "Relay | None" = None


def _shut(*sockets: socket.socket) -> None:
    """Unlike `close`, this wakes the threads that wait on them."""
    for one in sockets:
        with contextlib.suppress(OSError):
            one.shutdown(socket.SHUT_RDWR)


class _Connection:
    def __init__(self, relay: "Relay", caller: socket.socket, server: socket.socket):
        self.relay, self.caller, self.server = relay, caller, server
        # The first bytes from the caller. Those of a peer name it.
        self.head = b""
        self.muted: set[socket.socket] = set()

    def run(self) -> None:
        threads = []
        for source, sink in ((self.caller, self.server), (self.server, self.caller)):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            under_way = queue.SimpleQueue()
            threads.append(threading.Thread(target=self._read, args=(source, under_way), daemon=True))
            threads.append(threading.Thread(target=self._write, args=(sink, under_way), daemon=True))
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()

    def _read(self, source: socket.socket, under_way: queue.SimpleQueue) -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 16):
                if source is self.caller:
                    self._look_at(data)
                    if self.relay.stalls and self.relay.stalls[0] in self.head:
                        self.relay.stalls[1].wait()
                elif self.relay.rewrite:
                    data = self.relay.rewrite(data)
                if source not in self.muted:
                    under_way.put((self.relay.arrival(), data))
        under_way.put((self.relay.arrival(), b""))

    def _look_at(self, request: bytes) -> None:
        self.head += request[:1024 - len(self.head)]
        trap = self.relay.trap
        if trap and not trap.sprung_at and any(marker in request for marker in trap.markers):
            self.muted = {self.server, self.caller} if trap.loses_request else {self.server}
            trap.sprung_at = self.relay

    def _write(self, sink: socket.socket, under_way: queue.SimpleQueue) -> None:
        with contextlib.suppress(OSError):
            while True:
                arrival, data = under_way.get()
                time.sleep(max(0, arrival - time.monotonic()))
                if not data:
                    break
                sink.sendall(data)
        _shut(self.caller, self.server)


class Relay:
    """Passes connections to `port` on to the port `target`. Bytes take `delay` ± `jitter` seconds in each direction, and stay in order."""

    def __init__(self, target: int, port: int | None = None):
        self.target, self.port = target, port or free_port()
        self.delay = self.jitter = 0.0
        self.trap: Trap | None = None
        # Until the event is set, nothing more is read from the callers whose first request contains the text.
        self.stalls: tuple[bytes, threading.Event] | None = None
        # Changes each piece of the server's answers.
        self.rewrite: Callable[[bytes], bytes] | None = None
        # The first bytes of each connection that has ended.
        self._ended: list[bytes] = []
        self._connections: set[_Connection] = set()
        self.listen()

    @property
    def address(self) -> str:
        return f"127.0.0.1:{self.port}"

    def arrival(self) -> float:
        return time.monotonic() + self.delay + random.uniform(-self.jitter, self.jitter)

    def listen(self) -> None:
        self._listener = socket.create_server(("127.0.0.1", self.port))
        self._accepting = threading.Thread(target=self._accept, args=(self._listener,), daemon=True)
        self._accepting.start()

    def refuse(self) -> None:
        """Refuses new connections until `listen` is called. Those that exist go on."""
        _shut(self._listener)
        self._accepting.join()

    def break_connections(self, containing=b"") -> int:
        """Closes the connections whose first request contains this text, and returns their number."""
        broken = [one for one in self._connections.copy() if containing in one.head]
        for one in broken:
            _shut(one.caller, one.server)
        return len(broken)

    def count_connections(self, containing: bytes) -> int:
        """How many connections there have been whose first requests contain this text."""
        return sum(containing in head for head in [*self._ended, *(one.head for one in self._connections.copy())])

    def close(self) -> None:
        self.refuse()
        self.break_connections()

    def _accept(self, listener: socket.socket) -> None:
        with listener, contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=(listener.accept()[0],), daemon=True).start()

    def _serve(self, caller: socket.socket) -> None:
        with caller, contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.target)) as server:
            connection = _Connection(self, caller, server)
            self._connections.add(connection)
            try:
                connection.run()
            finally:
                self._connections.remove(connection)
                self._ended.append(connection.head)


class Links:
    """A relay before the peer port of each member. To be made before the cluster starts."""

    def __init__(self, members):
        self.before = {}
        for member in members:
            member.peer_listen_port = free_port()
            self.before[member] = Relay(member.peer_listen_port, member.peer_port)

    def slow_down(self, delay: float, jitter: float) -> None:
        for relay in self.before.values():
            relay.delay, relay.jitter = delay, jitter

    def break_between(self, one, other) -> int:
        """Closes the connections that each of the two has made to the other, and returns their number. A peer sends its id in a header."""
        return sum(self.before[callee].break_connections(b"X-Server-From: %x\r\n" % caller.id) for caller, callee in ((one, other), (other, one)))

    def close(self) -> None:
        for relay in self.before.values():
            relay.close()
