"""A member in a small control group survives the work that follows from what it has accepted (docs/reference/resources.md)."""

import concurrent.futures
import contextlib
import itertools
import subprocess

import grpc
import pytest

from etcdtest import paths
from etcdtest.machine import memory_limit
from etcdtest.pair import http
from etcdtest.rpc import Client, kv
from etcdtest.server import Server

EVERYTHING = {"key": b"\0", "range_end": b"\0"}


@pytest.fixture
def small():
    with Server(paths.OURS, flags=["--unsafe-no-fsync"], security=False) as server, memory_limit(server, 64 << 20):
        yield server.start()
        assert server.running(), server.log_tail()
        server.kill()
        with contextlib.closing(Client(server.start().address)) as client:
            client.call("Range", key=b"after a crash")


@pytest.fixture
def client(small):
    with contextlib.closing(Client(small.address)) as made:
        yield made


def name(number: int) -> bytes:
    return (b"/jobs/%09d/" % number).ljust(120, b"x")


def puts(numbers, **fields) -> list:
    return [kv.RequestOp(request_put=kv.PutRequest(key=name(number), **fields)) for number in numbers]


def is_refused(client: Client, method: str, **fields) -> bool:
    try:
        client.call(method, **fields)
    except grpc.RpcError as error:
        assert error.code() == grpc.StatusCode.RESOURCE_EXHAUSTED and "no memory for" in error.details(), error
        return True
    return False


def fill(client: Client, **fields) -> int:
    """Returns the number of keys at the first refusal."""
    return next(at for at in itertools.count(0, 128) if is_refused(client, "Txn", success=puts(range(at, at + 128), **fields)))


def test_a_full_member_sorts_or_refuses_and_can_be_emptied_and_filled_again(client):
    count = fill(client, value=b"v")
    assert is_refused(client, "Range", **EVERYTHING, sort_target="VALUE", sort_order="ASCEND", limit=10)
    for at in range(0, count, 1000):
        revision = client.call("DeleteRange", key=name(at), range_end=name(at + 1000)).header.revision
    client.call("Compact", revision=revision, physical=True)
    assert client.call("Range", **EVERYTHING).count == 0
    assert fill(client, value=b"v") > count // 2


def test_a_member_that_long_keys_fill_deletes_a_thousand_at_a_time(client):
    def long(number):
        return name(number).ljust(3000, b"x")

    count = next(number for number in itertools.count() if is_refused(client, "Put", key=long(number)))
    assert sum(client.call("DeleteRange", key=long(at), range_end=long(at + 1000)).deleted for at in range(0, count, 1000)) == count


def test_a_member_that_a_long_history_fills_can_be_compacted_after_a_restart(small, client):
    # It takes two million revisions. Short keys keep them from saturating the disk.
    changes = [kv.RequestOp(request_put=kv.PutRequest(key=b"%d" % number)) for number in range(128)]
    while not is_refused(client, "Txn", success=changes):
        pass
    small.stop()
    with contextlib.closing(Client(small.start().address)) as restarted:
        restarted.call("Compact", revision=restarted.call("Range", key=name(0)).header.revision, physical=True)
        assert not is_refused(restarted, "Put", key=name(0))


def test_roles_do_not_fill_the_memory(client):
    assert any(is_refused(client, "RoleAdd", name=str(number).ljust(100_000, "x")) for number in range(1000))


def test_a_lease_that_fills_the_member_can_end(client):
    lease = client.call("LeaseGrant", TTL=600).ID
    assert fill(client, lease=lease) > 20_000
    client.call("LeaseRevoke", ID=lease)
    assert client.call("Range", **EVERYTHING).count == 0


def test_short_requests_that_write_large_values_again(client):
    for number in range(60):
        client.call("Put", key=name(number), value=bytes(10**6))
    assert is_refused(client, "Txn", success=puts(range(60), ignore_value=True))
    with concurrent.futures.ThreadPoolExecutor(60) as pool:
        assert not any(pool.map(lambda number: is_refused(client, "Put", key=name(number), ignore_value=True), range(60)))


def test_a_transaction_far_past_its_limit(client):
    with pytest.raises(grpc.RpcError, match="too many operations"):
        client.call("Txn", success=[kv.RequestOp()] * 700_000)


def test_a_v2_value_that_does_not_fit(small):
    status, _, text = http(small.endpoint + "/v2/keys/report", "PUT", b"value=" + b"x" * 6_000_000)
    assert status >= 400 and "no memory for this request" in text
    assert http(small.endpoint + "/v2/keys/report", "PUT", b"value=" + b"x" * 500_000)[0] == 201


def test_a_member_that_v2_keys_fill_is_saved_hashed_and_defragmented(small, client, tmp_path):
    assert any(http(f"{small.endpoint}/v2/keys/{number}", "PUT", b"value=" + b"x" * 4200)[0] != 201 for number in range(20_000))
    subprocess.run([paths.ETCDCTL, f"--endpoints={small.address}", "snapshot", "save", tmp_path / "saved.db"], check=True, capture_output=True)
    assert (tmp_path / "saved.db").stat().st_size > 4 << 20
    before = client.call("Hash").hash
    client.call("Defragment")
    assert client.call("Hash").hash == before
