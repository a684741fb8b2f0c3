"""Long reads run on other threads than the replica's, and show one revision whatever happens to the database meanwhile."""

import concurrent.futures
import contextlib
import gzip
import random
import socket
import struct
import subprocess

import pytest

from etcdtest import ops
from etcdtest.rpc import Client, kv, watch
from etcdtest.waiting import PATIENCE

KEYS = 6000
ALL = {"key": b"k/", "range_end": b"k0"}


def write_all(client, value):
    client.call("Txn", success=[ops.put(b"k/%05d" % number, value) for number in random.Random(1).sample(range(KEYS), KEYS)])


@pytest.fixture
def client(stopped):
    stopped.flags += [f"--max-txn-ops={KEYS}", "--max-request-bytes=10000000", "--client-threads=1"]
    client = Client(stopped.start().address)
    yield client
    client.close()


def test_lists_sorts_and_compares_beside_compaction_and_defragmentation(client):
    def value(revision):
        return b"%d" % (revision % 2) * 100

    def churn():
        for revision in range(3, 9):
            write_all(client, value(revision))
            client.call("Compact", revision=revision - 1)
            client.call("Defragment")

    def listed(**order):
        found = client.call("Range", **ALL, **order)
        assert [(one.key, one.value) for one in found.kvs] == [(b"k/%05d" % number, value(found.header.revision)) for number in range(KEYS)]

    def compared():
        found = client.call(
            "Txn", compare=[ops.compare("VALUE", "EQUAL", value=value(0), **ALL)], success=[ops.get(b"k/00000")], failure=[ops.get(b"k/00001")])
        revision = found.header.revision
        assert (found.succeeded, found.responses[0].response_range.kvs[0].mod_revision) == (revision % 2 == 0, revision)

    def repeat(read):
        read()
        while not writer.done():
            read()

    write_all(client, value(2))
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        writer = pool.submit(churn)
        list(pool.map(repeat, [listed, lambda: listed(sort_target="VALUE", sort_order="DESCEND"), compared]))
        writer.result()


def test_watchers_catch_up_beside_writes_and_defragmentation(client):
    def write(number):
        return client.call("Txn", success=[ops.put(b"k/%05d" % (number * 20 + place), b"v" * 3000) for place in range(20)]).header.revision

    def history(start):
        call = client.stream_stream("/etcdserverpb.Watch/Watch", watch.WatchRequest, watch.WatchResponse)
        stream, keys = call(iter([watch.WatchRequest(create_request={**ALL, "start_revision": start})]), timeout=PATIENCE), []
        wanted = [b"k/%05d" % number for number in range((start - 2) * 20, KEYS)]
        while len(keys) < len(wanted):
            keys += [event.kv.key for event in next(stream).events]
        stream.cancel()
        assert keys == wanted

    assert [write(number) for number in range(250)][0] == 2
    client.call("Defragment")
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        watchers = pool.map(history, [2, 3, 120])
        for number in range(250, KEYS // 20):
            write(number)
            if number % 20 == 0:
                client.call("Defragment")
        list(watchers)


@pytest.mark.parametrize("value_bytes", [10, 1000], ids=["whole", "in parts"])
def test_a_client_that_sends_gzip_gets_gzip(stopped, client, value_bytes):
    write_all(client, b"v" * value_bytes)
    request = gzip.compress(kv.RangeRequest(**ALL).SerializeToString())
    body = subprocess.check_output(
        ["nghttp", "-d", "-", "-H", "content-type: application/grpc", "-H", "grpc-encoding: gzip", f"{stopped.endpoint}/etcdserverpb.KV/Range"],
        input=b"\1" + len(request).to_bytes(4, "big") + request, timeout=PATIENCE)
    assert body[:5] == b"\1" + (len(body) - 5).to_bytes(4, "big")
    assert kv.RangeResponse.FromString(gzip.decompress(body[5:])) == client.call("Range", **ALL)


def test_gzip_answers_that_nobody_reads_are_bounded(stopped, client):
    def frame(kind, flags, stream, body):
        return struct.pack(">IBI", len(body) << 8 | kind, flags, stream) + body

    def is_compressed(connection):
        fields = {":path": "/etcdserverpb.KV/Range", ":authority": "localhost", "content-type": "application/grpc", "grpc-encoding": "gzip"}
        head = b"\x83\x86" + "".join(f"\0{len(name):c}{name}{len(value):c}{value}" for name, value in fields.items()).encode()
        request = kv.RangeRequest(**ALL).SerializeToString()
        connection.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0, 0, b"") + frame(1, 4, 1, head))
        connection.sendall(frame(0, 1, 1, struct.pack(">BI", 0, len(request)) + request))
        with connection.makefile("rb") as answer:
            while (start := answer.read(9))[3] != 0:
                answer.read(int.from_bytes(start[:3], "big"))
            return answer.read(1) == b"\1"

    for number in range(35):
        client.call("Put", key=b"k/%d" % number, value=random.Random(number).randbytes(1_000_000))
    with contextlib.ExitStack() as stack:
        # Each connects when its turn has come, since the member closes a connection that sends nothing.
        connections = (stack.enter_context(socket.create_connection(("127.0.0.1", stopped.client_port), PATIENCE)) for _ in range(2))
        assert [is_compressed(connection) for connection in connections] == [True, False]
