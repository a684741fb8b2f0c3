"""Ranges of many megabytes: they come in parts, cost little memory, and do not hold up others. RangeStream gives the same as Range."""

import base64
import json
import os

import grpc
import pytest

from etcdtest import paths
from etcdtest.memory import little_memory
from etcdtest.pair import http
from etcdtest.rpc import Client, kv
from etcdtest.server import Server
from etcdtest.waiting import PATIENCE

ALL = {"key": b"\0", "range_end": b"\0"}
# The large values have a megabyte each. `make test-long` takes 1,000 of them.
LARGE, SMALL = int(os.environ.get("LARGE_VALUES", "200")), 20_000


def large_value(number: int) -> bytes:
    return bytes([number % 256]) * 1_000_000


def stream(client, **fields):
    call = client.channel.unary_stream(
        "/etcdserverpb.KV/RangeStream", request_serializer=kv.RangeRequest.SerializeToString,
        response_deserializer=kv.RangeStreamResponse.FromString)
    return call(kv.RangeRequest(**fields), timeout=PATIENCE)


def merged(messages) -> kv.RangeResponse:
    whole = kv.RangeResponse()
    for message in messages:
        whole.MergeFrom(message.range_response)
    return whole


@pytest.fixture(scope="module")
def filled():
    """Large values of a megabyte each, and many small ones."""
    server = Server(paths.OURS, label="ours").start()
    client = Client(server.address)
    for number in range(LARGE):
        client.call("Put", key=b"large/%04d" % number, value=large_value(number))
    for first in range(0, SMALL, 100):
        client.call("Txn", success=[
            kv.RequestOp(request_put=kv.PutRequest(key=b"small/%06d" % number, value=b"v%d" % number)) for number in range(first, first + 100)])
    yield server, client
    client.close()
    server.close()


def test_an_answer_of_many_megabytes_is_complete_and_costs_little_memory(filled):
    server, client = filled
    with little_memory(server):
        whole = client.call("Range", **ALL)
    assert (whole.count, whole.more, len(whole.kvs)) == (LARGE + SMALL, False, LARGE + SMALL)
    assert all(row.value == large_value(number) for number, row in enumerate(whole.kvs[:LARGE]))
    assert [row.value for row in whole.kvs[LARGE:]] == [b"v%d" % number for number in range(SMALL)]


@pytest.mark.parametrize("fields", [{"sort_order": "DESCEND"}, {"sort_target": "VERSION"}, {"sort_order": "ASCEND", "sort_target": "MOD"}], ids=repr)
def test_a_sorted_one_is_the_same_turned_round(filled, fields):
    server, client = filled
    with little_memory(server):
        rows = client.call("Range", **ALL, **fields).kvs
    if fields == {"sort_order": "DESCEND"}:
        rows = rows[::-1]
    assert [row.key for row in rows] == sorted(row.key for row in rows) and len(rows) == LARGE + SMALL
    assert all(row.value == large_value(number) for number, row in enumerate(rows[:LARGE]))


def test_the_same_as_json_costs_little_memory_too(filled):
    server, _ = filled
    with little_memory(server):
        status, _, text = http(server.endpoint + "/v3/kv/range", "POST", b'{"key":"AA==","range_end":"AA=="}')
    whole = json.loads(text)
    assert (status, whole["count"], len(whole["kvs"])) == (200, str(LARGE + SMALL), LARGE + SMALL)
    assert all(base64.b64decode(row["value"]) == large_value(number) for number, row in enumerate(whole["kvs"][:LARGE]))


@pytest.mark.parametrize("fields", [
    {}, {"limit": LARGE - 50}, {"limit": LARGE + SMALL}, {"limit": LARGE + SMALL + 1}, {"keys_only": True}, {"count_only": True},
    {"key": b"small/", "range_end": b"small0"}, {"key": b"small/000001", "range_end": b""}, {"key": b"none", "range_end": b"nonf"},
    {"key": b"small/", "range_end": b"small0", "limit": 7, "serializable": True},
], ids=repr)
def test_the_messages_of_a_stream_are_the_answer_of_range(filled, fields):
    _, client = filled
    fields = ALL | fields
    messages = list(stream(client, **fields))
    assert merged(messages) == client.call("Range", **fields)
    assert all(message.ByteSize() < 3_000_000 for message in messages)
    assert not any(message.range_response.HasField("header") for message in messages[:-1])


@pytest.mark.parametrize("fields, expected", [
    ({"key": b""}, (grpc.StatusCode.INVALID_ARGUMENT, "etcdserver: key is not provided")),
    ({"sort_order": "DESCEND"}, (grpc.StatusCode.UNIMPLEMENTED, "RangeStream does not support custom sort orders")),
    ({"min_mod_revision": 2}, (grpc.StatusCode.UNIMPLEMENTED, "RangeStream does not support revision filters")),
    ({"revision": 1 << 40}, (grpc.StatusCode.OUT_OF_RANGE, "etcdserver: mvcc: required revision is a future revision")),
], ids=repr)
def test_a_stream_is_refused_with_the_words_of_etcd(filled, fields, expected):
    _, client = filled
    with pytest.raises(grpc.RpcError) as refused:
        list(stream(client, **(ALL | fields)))
    assert (refused.value.code(), refused.value.details()) == expected


def test_a_range_in_parts_is_as_of_one_revision_and_survives_a_compaction(filled):
    _, client = filled
    messages = stream(client, **ALL)
    first = next(messages)
    for number in range(LARGE):
        client.call("Put", key=b"large/%04d" % number, value=b"changed")
    revision = client.call("DeleteRange", key=b"small/", range_end=b"small0").header.revision
    client.call("Compact", revision=revision)
    whole = merged([first, *messages])
    assert len(whole.kvs) == LARGE + SMALL and whole.header.revision < revision - LARGE
    assert all(len(row.value) == 1_000_000 for row in whole.kvs[:LARGE])
    assert client.call("Range", **ALL).count == LARGE


def test_a_client_cannot_ask_twice_on_one_stream(filled):
    _, client = filled
    call = client.stream_stream("/etcdserverpb.KV/RangeStream", kv.RangeRequest, kv.RangeStreamResponse)
    messages = call(iter([kv.RangeRequest(**ALL, limit=3)] * 5), timeout=PATIENCE)
    assert merged(messages) == client.call("Range", **ALL, limit=3)


def test_a_client_that_leaves_in_the_middle_is_forgotten(filled):
    server, client = filled
    for number in range(40):
        client.call("Put", key=b"again/%d" % number, value=b"x" * 1_000_000)
    before = server.anonymous_kib()
    for _ in range(50):
        other = Client(server.address)
        call = stream(other, **ALL)
        next(call)
        call.cancel()
        unary = other.unary("Range").future(kv.RangeRequest(**ALL), timeout=PATIENCE)
        unary.cancel()
        other.close()
    assert client.call("Range", **ALL).count == LARGE + 40
    assert server.anonymous_kib() - before < 64 << 10
