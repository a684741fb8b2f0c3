"""Loads that fit into the memory are served completely, and clients wait instead of being disconnected (docs/reference/resources.md)."""

import base64
import collections
import concurrent.futures
import contextlib
import json
import os
import time
from http.client import HTTPConnection, IncompleteRead

import grpc
import pytest

import frames
from crowds import Crowd, Failed, allow_descriptors, put_request, watch_request
from etcdtest import paths
from etcdtest.machine import memory_limit
from etcdtest.memory import sampled_memory
from etcdtest.pair import http
from etcdtest.proxy import Proxy
from etcdtest.rpc import Client, kv
from etcdtest.server import Server
from etcdtest.waiting import PATIENCE

MIB = 1 << 20
FORM = {"Content-Type": "application/x-www-form-urlencoded"}
LARGE = os.urandom(10**6)


@pytest.fixture(autouse=True, scope="module")
def descriptors():
    assert allow_descriptors(8192) >= 8192, "these tests need 8,192 open files: raise the hard limit (ulimit -Hn)"


@contextlib.contextmanager
def limited(server, mebibytes: int):
    """The server must survive, with a reserve for code and the page cache."""
    with server, memory_limit(server, mebibytes * MIB):
        with sampled_memory(server.start()) as peak:
            yield server
        assert server.running(), server.log_tail()
        assert max(peak) << 10 < mebibytes * MIB * 15 / 16


@contextlib.contextmanager
def small(kind: str, mebibytes: int):
    """A member, or a proxy in front of a member without a limit."""
    if kind == "member":
        with limited(Server(paths.OURS, security=False), mebibytes) as member:
            yield member
        return
    with Server(paths.OURS, security=False) as member, limited(Proxy(kind, [member.start().address]), mebibytes) as proxy:
        yield proxy


@pytest.mark.parametrize("kind", ["member", "grpc", "gateway"])
def test_two_thousand_clients_with_a_watch_fit_into_64_mib(kind):
    with small(kind, 64) as server, Crowd(server) as crowd:
        crowd.add_watchers(2000, b"setting")
        crowd.put(b"setting", b"new", events=2000)
        assert http(server.endpoint + "/health")[0] == 200


def test_seventy_thousand_watches_fit_into_128_mib():
    with small("member", 128) as server, Crowd(server) as crowd:
        for number in range(70):
            client = crowd.connect()
            stream = client.call("Watch/Watch", watch_request(b"setting"), is_unary=False)
            crowd.finish()
            client.send(stream, b"".join(watch_request(b"/%d/%d" % (number, each)) for each in range(999)), answers=999)
            crowd.finish()
        crowd.put(b"setting", b"new", events=70)


@pytest.mark.parametrize("kind", ["member", "grpc", "gateway"])
def test_slow_watchers_get_a_value_whose_copies_would_not_fit(kind):
    with small(kind, 128) as server, Crowd(server) as crowd:
        crowd.add_watchers(200, b"setting")
        crowd.clients[0].call("KV/Put", put_request(b"setting", LARGE))
        crowd.expected += 200
        crowd.finish(bytes_per_second=400_000)


def test_slow_readers_wait_for_their_turn_while_short_requests_pass():
    with small("member", 128) as server, Crowd(server) as crowd, contextlib.closing(Client(server.address)) as other:
        other.call("Put", key=b"large", value=LARGE)
        other.call("Put", key=b"short", value=bytes(2000))
        for _ in range(250):
            crowd.connect().call("KV/Range", frames.grpc_message(kv.RangeRequest(key=b"large").SerializeToString()))
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            reading = pool.submit(crowd.finish, bytes_per_second=600_000)
            passed = 0
            while not concurrent.futures.wait([reading], timeout=0.05).done:
                passed += other.call("Range", key=b"short").count
            reading.result()
        assert passed > 10


@pytest.mark.parametrize("kind", ["member", "grpc"])
def test_idle_clients_that_all_begin_a_large_put_wait_for_each_other(kind):
    with small(kind, 128) as server, Crowd(server) as crowd:
        crowd.add_watchers(2000, b"setting")
        request = put_request(b"upload", bytes(100_000))
        for client in crowd.clients:
            client.call("KV/Put", request)
        crowd.finish()


def test_a_few_clients_that_begin_many_large_puts_wait_for_each_other():
    with small("member", 128) as server, Crowd(server) as crowd:
        request = put_request(b"upload", bytes(100_000))
        for _ in range(15):
            client = crowd.connect()
            for _ in range(100):
                client.call("KV/Put", request)
        crowd.finish()


def test_many_clients_with_many_short_reads_wait_for_their_answers():
    with small("member", 128) as server, Crowd(server) as crowd:
        crowd.add_watchers(2500, b"setting")
        request = frames.grpc_message(kv.RangeRequest(key=bytes(200)).SerializeToString())
        for client in crowd.clients:
            for _ in range(90):
                client.call("KV/Range", request)
        crowd.finish()


def test_json_clients_that_all_begin_a_large_put_wait_for_each_other():
    body = json.dumps({"key": "YQ==", "value": base64.b64encode(LARGE).decode()}).encode()
    with small("member", 128) as server, concurrent.futures.ThreadPoolExecutor(120) as pool:
        statuses = list(pool.map(lambda _: http(server.endpoint + "/v3/kv/put", "POST", body)[0], range(120)))
        assert statuses == [200] * 120


def test_concurrent_v2_puts_are_served_until_their_history_fills_the_memory():
    def put(_) -> str:
        try:
            status, _, text = http(server.endpoint + "/v2/keys/k", "PUT", b"value=" + b"v" * 500_000, FORM)
        except (OSError, IncompleteRead):
            # The uploads that were admitted earlier no longer fit beside the history.
            return "disconnected"
        return "served" if status in (200, 201) else "full" if "no memory for more keys or leases" in text else text

    with Server(paths.OURS, security=False, flags=["--enable-v2"]) as server, memory_limit(server, 96 * MIB):
        server.start()
        with concurrent.futures.ThreadPoolExecutor(150) as pool:
            outcomes = collections.Counter(pool.map(put, range(250)))
        assert server.running(), server.log_tail()
    assert outcomes.keys() - {"disconnected"} == {"served", "full"}
    assert outcomes["served"] > 40


def test_the_http_proxy_passes_large_responses_to_many_slow_clients():
    def read_slowly(_):
        with contextlib.closing(HTTPConnection(proxy.address, timeout=PATIENCE)) as connection:
            connection.request("GET", "/v2/keys/k")
            response, count = connection.getresponse(), 0
            while piece := response.read(60_000):
                count += len(piece)
                time.sleep(0.1)
            return count

    with Server(paths.OURS, security=False, flags=["--enable-v2"]) as member:
        http(member.start().endpoint + "/v2/keys/k", "PUT", b"value=" + b"v" * 10**6, FORM)
        with limited(Proxy("http", [member.address]), 48) as proxy, concurrent.futures.ThreadPoolExecutor(200) as pool:
            assert min(pool.map(read_slowly, range(200))) > 10**6


def test_a_member_that_is_full_of_watchers_answers_health_checks_and_names_the_memory_limit():
    with small("member", 48) as server, Crowd(server) as crowd:
        with pytest.raises(Failed):
            crowd.add_watchers(8000, b"setting")
        assert len(crowd.clients) > 1000
        assert [http(server.endpoint + "/health")[0] for _ in range(50)] == [200] * 50
        assert "most of the memory limit of 48 MiB" in server.log()
        assert "ulimit -n" not in server.log()


def test_clients_get_all_descriptors_that_are_not_kept_back():
    with Server(paths.OURS, security=False) as server:
        server.prefix = ["prlimit", "--nofile=1024"]
        with Crowd(server.start()) as crowd:
            crowd.add_watchers(1024 - 150, b"setting")
            crowd.put(b"setting", b"new", events=1024 - 150)
            assert [http(server.endpoint + "/health")[0] for _ in range(50)] == [200] * 50
            crowd.put(b"setting", b"newer", events=1024 - 150)


def test_a_member_whose_keys_fill_the_memory_rejects_puts_and_still_deletes():
    with small("member", 96) as server, contextlib.closing(Client(server.address)) as client:
        with pytest.raises(grpc.RpcError) as refusal:
            for number in range(3000):
                client.call("Put", key=b"%06d" % number + bytes(50_000))
        assert refusal.value.code() == grpc.StatusCode.RESOURCE_EXHAUSTED
        assert "no memory for more keys or leases; most of the memory limit of 96 MiB" in refusal.value.details()
        deletion = kv.RequestOp(request_delete_range=kv.DeleteRangeRequest(key=b"000000", range_end=b"000001"))
        assert client.call("Txn", success=[deletion]).responses[0].response_delete_range.deleted == 1
