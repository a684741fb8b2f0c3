"""Clients that take what all clients share. Another client's requests go on meanwhile: none fails, and hardly any waits."""

import contextlib
import os
import socket
import struct
import threading
import time

import pytest

from etcdtest import paths
from etcdtest.pair import http
from etcdtest.rpc import Client, kv, watch
from etcdtest.server import Server
from etcdtest.waiting import PATIENCE, until
from frames import (
    ACK, DATA, END_HEADERS, HEADERS, RANGE, SETTINGS, WINDOW_UPDATE, call, call_headers, frame, grpc_message, hello, parse, read_until)
from h2raw import RawClient

# One request in twenty may take longer, since other tests use the machine too.
MOST_SECONDS = 0.25
PUT = "/etcdserverpb.KV/Put"
# Answers come as fast as the socket takes them.
WIDE_WINDOWS = frame(SETTINGS, struct.pack(">HI", 4, (1 << 31) - 1)) + frame(WINDOW_UPDATE, struct.pack(">I", 1 << 30))


class Bystander(threading.Thread):
    """Puts and reads a value in turn, over a new connection every now and then, and notes how long each request takes."""

    def __init__(self, server, value_bytes=300_000):
        super().__init__(daemon=True)
        self.server, self.times, self.failure, self.stopping = server, [], None, threading.Event()
        self.value_bytes = value_bytes
        self.start()
        until(lambda: len(self.times) > 20, "no request of the bystander is answered")

    def run(self):
        try:
            while not self.stopping.is_set():
                with contextlib.closing(Client(self.server.address)) as client:
                    for number in range(50):
                        value = b"%d" % number + bytes(self.value_bytes)
                        self.timed(lambda: client.call("Put", key=b"bystander", value=value))
                        assert self.timed(lambda: client.call("Range", key=b"bystander")).kvs[0].value == value
        except Exception as failure:  # A thread's exception would be lost.
            self.failure = failure

    def timed(self, call):
        begun = time.monotonic()
        answer = call()
        self.times.append(time.monotonic() - begun)
        return answer

    def end(self):
        until(lambda: self.failure or len(self.times) >= 300, "the bystander gets no answers")
        self.stopping.set()
        self.join(PATIENCE)
        assert self.failure is None, self.failure
        times = sorted(self.times)
        assert times[len(times) * 95 // 100] < MOST_SECONDS, (len(times), times[-20:])


@pytest.fixture
def server():
    with Server(paths.OURS, label="ours") as server:
        server.start()
        yield server
        assert server.running(), f"the member is gone:\n{server.log_tail()}"


@pytest.fixture
def bystander(server):
    bystander = Bystander(server)
    yield bystander
    bystander.end()


class Attacker(threading.Thread):
    """Sends `pieces` over a connection of its own until all are sent or the member closes it."""

    def __init__(self, server, pieces, host="127.0.0.1"):
        super().__init__(daemon=True)
        self.connection = socket.create_connection((server.host, server.client_port), timeout=PATIENCE, source_address=(host, 0))
        self.pieces, self.was_closed = pieces, False
        self.start()

    def run(self):
        try:
            self.connection.sendall(hello())
            # The windows that the member announces hold from the acknowledgement on.
            read_until(self.connection, lambda data: any(kind == SETTINGS for kind, *_ in parse(data)))
            self.connection.sendall(frame(SETTINGS, b"", ACK))
            for piece in self.pieces:
                self.connection.sendall(piece)
            while self.connection.recv(1 << 16):
                pass
            self.was_closed = True
        except ConnectionError:
            self.was_closed = True
        except TimeoutError:
            pass

    def close(self):
        with contextlib.suppress(OSError):
            self.connection.shutdown(socket.SHUT_RDWR)
        self.join(PATIENCE)
        self.connection.close()


class Reader(threading.Thread):
    """Sends `calls` at once, over a connection of its own, and reads all answers."""

    def __init__(self, server, calls: bytes):
        super().__init__(daemon=True)
        self.connection = socket.create_connection((server.host, server.client_port), timeout=PATIENCE)
        self.connection.sendall(calls)
        self.received = 0
        self.start()

    def run(self):
        buffer = bytearray(1 << 20)
        with contextlib.suppress(OSError):
            while count := self.connection.recv_into(buffer):
                self.received += count

    def close(self):
        with contextlib.suppress(OSError):
            self.connection.shutdown(socket.SHUT_RDWR)
        self.join(PATIENCE)
        self.connection.close()


class Unread:
    """Asks, and never reads."""

    def __init__(self, server, calls: bytes):
        self.connection = socket.create_connection((server.host, server.client_port), timeout=PATIENCE)
        self.connection.sendall(hello() + calls)

    def close(self):
        self.connection.close()


def half_open_calls(count: int):
    """Heads of calls whose messages never come, a thousand at a time."""
    head = call_headers(RANGE)
    start, end = frame(HEADERS, head, END_HEADERS)[:5], head
    for first in range(0, count, 1000):
        yield b"".join(start + struct.pack(">I", 2 * number + 1) + end for number in range(first, min(first + 1000, count)))


def unfinished_messages(count: int, size: int):
    """Calls whose messages lack their last byte. Each fits into the window that a call has at first."""
    head = call_headers(PUT)
    for number in range(count):
        message = b"\0" + struct.pack(">I", size) + bytes(size - 1)
        pieces = [frame(DATA, message[at:at + 16384], 0, 2 * number + 1) for at in range(0, len(message), 16384)]
        yield frame(HEADERS, head, END_HEADERS, 2 * number + 1) + b"".join(pieces)


def watches_of_long_keys(count: int):
    """One stream with many watches, each on another key of a megabyte."""
    yield frame(HEADERS, call_headers("/etcdserverpb.Watch/Watch"), END_HEADERS, 1)
    for _ in range(count):
        create = watch.WatchCreateRequest(key=os.urandom(16) + bytes(1_000_000))
        message = grpc_message(watch.WatchRequest(create_request=create).SerializeToString())
        yield b"".join(frame(DATA, message[at:at + 16384], 0, 1) for at in range(0, len(message), 16384))


def attack(server, pieces, attackers: int, reason: str, host="127.0.0.1"):
    """Lets the attackers send, until the member has disconnected one of them and said why."""
    running = [Attacker(server, pieces(), host) for _ in range(attackers)]
    try:
        until(lambda: any(one.was_closed for one in running), "no attacker was disconnected")
        until(lambda: reason in server.log_tail(400), f"the log does not say: {reason}")
    finally:
        for one in running:
            one.close()


@pytest.mark.timed
def test_half_open_calls_do_not_keep_others_out(server, bystander):
    attack(server, lambda: half_open_calls(80_000), 4, "disconnected a client with very many open requests")


@pytest.mark.timed
def test_unfinished_messages_do_not_keep_others_out(server, bystander):
    attack(server, lambda: unfinished_messages(1000, 60_000), 5, "disconnected a client that does not complete its requests")


def test_a_host_with_many_connections_loses_one_before_another_host_with_a_larger_one(server):
    modest = Attacker(server, unfinished_messages(60, 60_000))
    reason = "disconnected a client that does not complete its requests"
    attack(server, lambda: unfinished_messages(33, 60_000), 110, reason, host="127.0.0.2")
    assert not modest.was_closed
    modest.close()


def test_a_client_completes_300_long_puts_that_it_has_begun_together(server):
    client = RawClient(server)
    message = grpc_message(kv.PutRequest(key=b"long", value=bytes(1_000_000)).SerializeToString())
    left = {client.open(): message for _ in range(300)}
    calls = list(left)
    while left:
        before = len(left), sum(map(len, left.values()))
        for call, rest in list(left.items()):
            room = min(client.room(call), len(rest))
            client.send(call, rest[:room], end=room == len(rest))
            left[call] = rest[room:]
            if not left[call]:
                del left[call]
        if before == (len(left), sum(map(len, left.values()))):
            assert client.pump(PATIENCE), "the member does not let the client go on"
    assert [client.finish(call).get("grpc-status") for call in calls] == ["0"] * 300
    client.close()


@pytest.mark.timed
def test_watches_of_long_keys_do_not_fill_the_memory(server):
    """1,500 of them held 1.4 GiB."""
    def memory():
        return server.rss_kib("RssAnon") >> 10

    # Small values, since the log keeps the latest entries in memory.
    bystander = Bystander(server, value_bytes=1000)
    before = memory()
    attack(server, lambda: watches_of_long_keys(200), 3, "disconnected a client whose open requests take much memory")
    assert 'etcd_swift_turned_away_total{listener="clients",reason="most-kept-bytes"} ' in http(server.endpoint + "/metrics")[2]
    bystander.end()
    until(lambda: memory() < before + 30, lambda: f"memory was {before} MiB and is {memory()} MiB")


def test_memory_comes_back_after_unread_answers(server):
    """Blocks that stay in use between freed ones kept a gigabyte resident."""
    def memory():
        return server.rss_kib("RssAnon")

    with contextlib.closing(Client(server.address)) as client:
        client.call("Put", key=b"large", value=bytes(500_000))
    before = memory()
    request = grpc_message(kv.RangeRequest(key=b"large").SerializeToString())
    calls = WIDE_WINDOWS + b"".join(call(request, 2 * number + 1) for number in range(200))
    attackers = [Unread(server, calls) for _ in range(6)]
    until(lambda: memory() > before + 128 * 1024, lambda: f"memory was {before} KiB and is {memory()} KiB")
    for attacker in attackers:
        attacker.close()
    until(lambda: memory() < before + 30 * 1024, lambda: f"memory was {before} KiB and is {memory()} KiB")


@pytest.fixture
def filled(server):
    """16 MiB in large values, and many small ones."""
    with contextlib.closing(Client(server.address)) as client:
        for number in range(16):
            client.call("Put", key=b"large/%02d" % number, value=bytes(1 << 20))
        for first in range(0, 20_000, 100):
            puts = [kv.PutRequest(key=b"small/%06d" % number, value=b"%d" % number) for number in range(first, first + 100)]
            client.call("Txn", success=[kv.RequestOp(request_put=put) for put in puts])
    return server


LARGE = kv.RangeRequest(key=b"large/", range_end=b"large0")
SORTED = kv.RangeRequest(key=b"small/", range_end=b"small0", sort_target="VALUE", sort_order="DESCEND", limit=10)


def calls(question, path=RANGE) -> bytes:
    message = grpc_message(question.SerializeToString())
    return hello() + WIDE_WINDOWS + b"".join(call(message, 2 * number + 1, path) for number in range(64))


@pytest.mark.timed
@pytest.mark.parametrize("questions", [
    calls(LARGE), calls(kv.TxnRequest(success=[kv.RequestOp(request_range=LARGE)] * 10), "/etcdserverpb.KV/Txn"), calls(SORTED),
], ids=["ranges", "transactions", "sorted"])
def test_a_thousand_long_answers_do_not_hold_up_others(filled, bystander, questions):
    readers = [Reader(filled, questions) for _ in range(16)]
    begun = len(bystander.times)
    until(lambda: bystander.failure or len(bystander.times) > begun + 200, "the bystander gets no answers")
    for reader in readers:
        reader.close()
    assert all(reader.received for reader in readers)
