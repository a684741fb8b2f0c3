"""Thousands of gRPC clients in one thread. They keep to flow control, and count messages instead of decoding them."""

import collections
import contextlib
import resource
import select
import socket
import ssl
import struct
import time

import frames
from etcdtest.pair import context_of
from etcdtest.rpc import kv, watch
from etcdtest.waiting import PATIENCE

LARGEST_WINDOW = 2**31 - 1
HELLO = (
    frames.PREFACE + frames.frame(frames.SETTINGS, struct.pack(">HI", 4, LARGEST_WINDOW))
    + frames.frame(frames.WINDOW_UPDATE, struct.pack(">I", LARGEST_WINDOW - 65535)))
WOULD_BLOCK = (BlockingIOError, ssl.SSLWantReadError, ssl.SSLWantWriteError)
FRAME_HEAD = struct.Struct(">IBI")
# One source address has fewer ports than a crowd may need.
CONNECTIONS_PER_ADDRESS = 10_000


class Failed(Exception):
    """A client was disconnected, a call has failed, or nothing has moved for too long."""


def allow_descriptors(wanted: int) -> int:
    """Raises the limit of open files as far as the system allows, and returns it. Programs that start later inherit it."""
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    with contextlib.suppress(ValueError, OSError):
        resource.setrlimit(resource.RLIMIT_NOFILE, (max(hard, wanted),) * 2)
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    return hard


def put_request(key: bytes, value: bytes) -> bytes:
    return frames.grpc_message(kv.PutRequest(key=key, value=value).SerializeToString())


def watch_request(key: bytes) -> bytes:
    return frames.grpc_message(watch.WatchRequest(create_request=watch.WatchCreateRequest(key=key)).SerializeToString())


class Call:
    __slots__ = ("is_answered", "is_unary", "left", "prefix", "unsent", "window")

    def __init__(self, is_unary: bool):
        self.is_unary, self.is_answered = is_unary, False
        # The client's window, relative to the server's initial one.
        self.window, self.unsent = 0, memoryview(b"")
        self.left, self.prefix = 0, b""


class Client:
    """One connection. `Crowd.expected` counts the messages that all clients still wait for."""

    def __init__(self, crowd: "Crowd", connection: socket.socket):
        self.crowd, self.socket = crowd, connection
        self.input, self.output = b"", bytearray(HELLO)
        self.calls: dict[int, Call] = {}
        self.sending: collections.deque[int] = collections.deque()
        self.last_stream, self.window, self.initial_window, self.taken = -1, 65535, None, 0

    def call(self, method: str, request: bytes, is_unary=True) -> int:
        self.last_stream += 2
        self.calls[self.last_stream] = Call(is_unary)
        self.output += frames.frame(frames.HEADERS, self.crowd.head(method), frames.END_HEADERS, self.last_stream)
        self.send(self.last_stream, request)
        # A short request follows its head at once.
        if len(self.sending) == 1:
            self.encode()
        return self.last_stream

    def send(self, stream: int, requests: bytes, answers=1) -> None:
        self.calls[stream].unsent = memoryview(requests)
        self.sending.append(stream)
        self.crowd.expected += answers
        self.crowd.writers.add(self)

    def encode(self) -> None:
        """Like grpc-go, it sends no data before it has the server's settings."""
        for _ in range(len(self.sending) if self.initial_window is not None else 0):
            stream = self.sending.popleft()
            if (call := self.calls.get(stream)) is None:
                continue
            while call.unsent and len(self.output) < 1 << 17:
                count = min(len(call.unsent), 16384, self.window, self.initial_window + call.window)
                if count <= 0:
                    break
                flags = frames.END_STREAM if call.is_unary and count == len(call.unsent) else 0
                self.output += FRAME_HEAD.pack(count << 8, flags, stream) + call.unsent[:count]
                call.unsent, call.window, self.window = call.unsent[count:], call.window - count, self.window - count
            if call.unsent:
                self.sending.append(stream)

    def write(self) -> bool:
        """Returns whether more can be written without a frame from the server."""
        self.encode()
        is_full = len(self.output) >= 1 << 17
        with contextlib.suppress(*WOULD_BLOCK):
            if self.output:
                del self.output[:self.socket.send(self.output)]
        return bool(self.output) or is_full

    def read(self, bytes_max: int) -> None:
        try:
            data = self.socket.recv(bytes_max)
        except WOULD_BLOCK:
            return
        if not data:
            raise Failed("the server has closed a connection")
        data, at = self.input + data, 0
        while at + 9 <= len(data):
            word, flags, stream = FRAME_HEAD.unpack_from(data, at)
            end = at + 9 + (word >> 8)
            if end > len(data):
                break
            self.take(word & 255, flags, stream, memoryview(data)[at + 9:end])
            at = end
        self.input = data[at:]
        if self.output or self.sending:
            self.crowd.writers.add(self)

    def take(self, kind: int, flags: int, stream: int, payload: memoryview) -> None:
        if kind == frames.DATA:
            self.take_data(self.calls[stream], payload)
        elif kind == frames.RST_STREAM or (kind == frames.HEADERS and flags & frames.END_STREAM):
            call = self.calls.pop(stream, None)
            if call and not (call.is_unary and call.is_answered):
                raise Failed(f"a call has failed: {bytes(payload[-300:])!r}")
        elif kind == frames.WINDOW_UPDATE and stream == 0:
            self.window += int.from_bytes(payload, "big")
        elif kind == frames.WINDOW_UPDATE and stream in self.calls:
            self.calls[stream].window += int.from_bytes(payload, "big")
        elif kind == frames.SETTINGS and not flags:
            self.initial_window = dict(struct.iter_unpack(">HI", payload)).get(4, self.initial_window or 65535)
            self.output += frames.frame(frames.SETTINGS, b"", frames.ACK)
        elif kind == frames.PING and not flags:
            self.output += frames.frame(frames.PING, bytes(payload), frames.ACK)
        elif kind == frames.GOAWAY:
            raise Failed(f"the server has ended a connection: {bytes(payload[8:])!r}")

    def take_data(self, call: Call, data: memoryview) -> None:
        self.taken += len(data)
        if self.taken > LARGEST_WINDOW // 2:
            self.output += frames.frame(frames.WINDOW_UPDATE, struct.pack(">I", self.taken))
            self.taken = 0
        at = 0
        while at < len(data):
            if not call.left:
                piece = data[at:at + 5 - len(call.prefix)]
                call.prefix, at = call.prefix + piece, at + len(piece)
                if len(call.prefix) < 5:
                    return
                call.left, call.prefix = int.from_bytes(call.prefix[1:], "big"), b""
            count = min(call.left, len(data) - at)
            call.left, at = call.left - count, at + count
            if not call.left:
                call.is_answered = True
                self.crowd.expected -= 1


class Crowd(contextlib.AbstractContextManager):
    def __init__(self, server, patience=PATIENCE):
        self.server, self.patience, self.expected = server, patience, 0
        self.tls = context_of(server)
        if self.tls:
            self.tls.set_alpn_protocols(["h2"])
        self.clients: list[Client] = []
        self.by_descriptor: dict[int, Client] = {}
        self.writers: set[Client] = set()
        self.heads: dict[str, bytes] = {}
        self.poll = select.epoll()

    def __exit__(self, *_):
        self.poll.close()
        for client in self.clients:
            client.socket.close()

    def head(self, method: str) -> bytes:
        if method not in self.heads:
            self.heads[method] = frames.call_headers(f"/etcdserverpb.{method}")
        return self.heads[method]

    def connect(self) -> Client:
        connection = socket.socket()
        connection.settimeout(self.patience)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        source = f"127.0.0.{1 + len(self.clients) // CONNECTIONS_PER_ADDRESS}"
        if source != "127.0.0.1":
            connection.setsockopt(socket.IPPROTO_IP, 24, 1)  # IP_BIND_ADDRESS_NO_PORT
            connection.bind((source, 0))
        try:
            connection.connect((self.server.host, self.server.client_port))
            if self.tls:
                connection = self.tls.wrap_socket(connection, server_hostname=self.server.host)
        except OSError as error:
            connection.close()
            raise Failed(f"a client cannot connect: {error}") from None
        connection.setblocking(False)
        client = Client(self, connection)
        self.clients.append(client)
        self.by_descriptor[connection.fileno()] = client
        self.poll.register(connection, select.EPOLLIN)
        return client

    def add_watchers(self, count: int, key: bytes) -> None:
        """Each has a connection of its own."""
        request = watch_request(key)
        for number in range(count):
            self.connect().call("Watch/Watch", request, is_unary=False)
            if number % 100 == 99:
                self.finish()
        self.finish()

    def put(self, key: bytes, value: bytes, events=0, bytes_per_second: int | None = None) -> None:
        """Waits for the answer, and for so many events."""
        self.clients[0].call("KV/Put", put_request(key, value))
        self.expected += events
        self.finish(bytes_per_second)

    def finish(self, bytes_per_second: int | None = None) -> None:
        """Runs until all expected messages have come. With `bytes_per_second`, each client reads no faster."""
        moved_at = time.monotonic()
        while self.expected > 0:
            began = time.monotonic()
            try:
                self.writers = {client for client in self.writers if client.write()}
                ready = self.poll.poll(0.001 if self.writers else 0.1, len(self.clients))
                for descriptor, _ in ready:
                    self.by_descriptor[descriptor].read(bytes_per_second // 10 if bytes_per_second else 1 << 16)
            except OSError as error:
                raise Failed(f"a connection is broken: {error}") from None
            if ready:
                moved_at = time.monotonic()
            elif began - moved_at > self.patience:
                raise Failed(f"nothing has come for {self.patience:.0f} s")
            if bytes_per_second:
                time.sleep(max(0.0, began + 0.1 - time.monotonic()))
