"""Operations that cannot be split must not make the kernel kill a member for its memory (docs/reference/resources.md)."""

import base64
import concurrent.futures
import contextlib
import json
import os
import time
from http.client import HTTPConnection

import grpc
import pytest

from etcdtest import paths
from etcdtest.cluster import Cluster
from etcdtest.machine import memory_limit
from etcdtest.rpc import Client, kv, watch
from etcdtest.server import Server
from etcdtest.slowdisk import slow_syncs
from etcdtest.waiting import PATIENCE, until

MIB = 1 << 20
LARGE = os.urandom(10**6)


@contextlib.contextmanager
def small_member(mebibytes: int):
    with Server(paths.OURS, security=False) as server, memory_limit(server, mebibytes * MIB):
        with contextlib.closing(Client(server.start().address)) as client:
            yield server, client
        assert server.running(), server.log_tail()


def watch_with_previous_values(client: Client, start: int):
    request = watch.WatchRequest(create_request=watch.WatchCreateRequest(key=b"k", range_end=b"l", prev_kv=True, start_revision=start))
    return client.stream_stream("/etcdserverpb.Watch/Watch", watch.WatchRequest, watch.WatchResponse)(iter([request]), timeout=PATIENCE)


def test_a_deletion_that_does_not_fit_is_rejected_and_its_parts_succeed():
    with small_member(64) as (_, client):
        for hundred in range(240):
            puts = [kv.PutRequest(key=b"k%03d/%02d" % (hundred, number) + bytes(1000)) for number in range(100)]
            client.call("Txn", success=[kv.RequestOp(request_put=put) for put in puts])
        with pytest.raises(grpc.RpcError) as refusal:
            client.call("DeleteRange", key=b"k", range_end=b"l")
        assert refusal.value.code() == grpc.StatusCode.RESOURCE_EXHAUSTED
        assert "delete fewer keys at once; the memory limit of 64 MiB" in refusal.value.details()
        parts = [kv.DeleteRangeRequest(key=b"k%03d" % first, range_end=b"k%03d" % (first + 30)) for first in range(0, 240, 30)]
        pending = [client.unary("DeleteRange").future(part, timeout=PATIENCE) for part in parts]
        assert [each.result().deleted for each in pending] == [3000] * 8


def test_a_watcher_gets_previous_values_that_exceed_the_memory_unless_one_revision_does():
    with small_member(64) as (server, client):
        for number in range(160):
            client.call("Put", key=b"k%03d" % number, value=LARGE)
        revisions = [client.call("DeleteRange", key=b"k%03d" % number).header.revision for number in range(80)]
        last = client.call("DeleteRange", key=b"k", range_end=b"l").header.revision
        received = []
        for response in watch_with_previous_values(client, revisions[0]):
            received += [event.kv.mod_revision for event in response.events if event.prev_kv.value == LARGE]
            if response.canceled:
                break
        assert received == revisions
        assert response.compact_revision == last + 1
        until(lambda: f"events of revision {last} do not fit into the memory; the memory limit of 64 MiB" in server.log(), server.log_tail)


def test_slow_json_watchers_share_the_text_of_a_large_event():
    def read_slowly(response) -> tuple[int, bool]:
        line = b""
        while not line.endswith(b"\n") and (piece := response.readline(100_000)):
            line += piece
            time.sleep(0.1)
        result = json.loads(line)["result"]
        return int(result.get("watch_id", 0)), result["events"][0]["kv"]["value"] == base64.b64encode(LARGE).decode()

    with small_member(64) as (server, client), contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor(100) as pool:
        responses = []
        for number in range(100):
            connection = stack.enter_context(contextlib.closing(HTTPConnection(server.address, timeout=PATIENCE)))
            connection.request("POST", "/v3/watch", json.dumps({"create_request": {"key": "aw==", "watch_id": number}}))
            responses.append(connection.getresponse())
            assert b"created" in responses[-1].readline()
        client.call("Put", key=b"k", value=LARGE)
        assert list(pool.map(read_slowly, responses)) == [(number, True) for number in range(100)]


def test_large_puts_do_not_fill_the_memory_of_a_follower_with_a_slow_disk():
    with Cluster(["ours"] * 3) as cluster, contextlib.ExitStack() as limits:
        for member in cluster.members:
            limits.enter_context(memory_limit(member, 96 * MIB))
        leader = cluster.start().leader()
        with slow_syncs(cluster.followers()[:1], 2.0):
            for _ in range(200):
                leader.put(b"large", LARGE)
        assert len(cluster.running()) == 3, cluster.tails()
        cluster.same_hash()
