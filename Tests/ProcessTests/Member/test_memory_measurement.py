"""A member counts the memory that is its own, and compares it with its current limit (docs/reference/resources.md)."""

import contextlib
import os

import grpc
import pytest

from etcdtest import paths
from etcdtest.machine import in_namespace, memory_limit, mock_groups, mounted
from etcdtest.metrics import scrape, values
from etcdtest.rpc import Client, kv
from etcdtest.server import Server
from etcdtest.waiting import throughout, until

MIB = 1 << 20
LARGE = os.urandom(10**6)


@pytest.fixture
def server():
    with Server(paths.OURS, security=False) as server:
        yield server


def connect(server):
    return contextlib.closing(Client(server.address))


def memory(server, metric="used") -> float:
    return next(value for labels, value in values(scrape(server), f"etcd_swift_supply_{metric}").items() if "memory" in str(labels))


def change(server, name, content):
    """Replaces a file of `mock_groups` in one step."""
    (server.directory / "next").write_text(f"{content}\n")
    (server.directory / "next").rename(server.directory / "groups" / name)


def put_long_keys(client, batch):
    """They take 400 kB of memory."""
    puts = [kv.PutRequest(key=b"%06d/%02d" % (batch, number) + bytes(4000)) for number in range(100)]
    return client.call("Txn", success=[kv.RequestOp(request_put=put) for put in puts])


def refusal(request) -> str | None:
    try:
        request()
    except grpc.RpcError as error:
        assert error.code() == grpc.StatusCode.RESOURCE_EXHAUSTED, error
        return error.details()
    return None


def test_mapped_files_do_not_count_where_statm_reports_them_as_private(server):
    """gVisor reports no pages of files, and counts the whole map of the database as resident."""
    (server.directory / "statm").write_text(f"{1 << 40} {1 << 39} 0 0 0 0 0\n")
    server.prefix = in_namespace(f"mount --bind {server.directory}/statm /proc/$$/statm")
    with connect(server.start()) as client:
        for batch in range(50):
            put_long_keys(client, batch)
    until(lambda: 20 * 10**6 < memory(server) and abs(memory(server) - (server.anonymous_kib() << 10)) < 2 * MIB, lambda: str(memory(server)))


@pytest.mark.parametrize("group", ["slice", "slice/etcd"])
def test_the_sockets_of_other_processes_in_the_control_group_do_not_count(server, group):
    files = {f"{group}/memory.max": 512 * MIB, f"{group}/memory.stat": f"sock {480 * MIB}"}
    server.prefix = mock_groups(server.directory / "groups", files, "0::/slice/etcd")
    with connect(server.start()) as client:
        assert memory(server) < 64 * MIB
        client.call("Put", key=b"large", value=LARGE)
        assert client.call("Range", key=b"large").kvs[0].value == LARGE


@pytest.mark.parametrize("first", [64 * MIB, "max"])
def test_a_member_follows_its_limit_down_and_up(server, first):
    server.prefix = mock_groups(server.directory / "groups", {"memory.max": first})
    with connect(server.start()) as client:
        change(server, "memory.max", 48 * MIB)
        until(lambda: memory(server, "bound") == 32 * MIB, "the lower limit")
        text = next(filter(None, (refusal(lambda batch=batch: put_long_keys(client, batch)) for batch in range(200))))
        assert "the memory limit of 48 MiB" in text
        change(server, "memory.max", 1536 * MIB)
        until(lambda: memory(server, "bound") == 1024 * MIB, "the higher limit")
        for batch in range(200, 400):
            put_long_keys(client, batch)


def test_a_limit_that_cannot_be_read_stays_in_force(server):
    server.prefix = mock_groups(server.directory / "groups", {"a/memory.max": 96 * MIB, "memory.max": 192 * MIB}, "0::/a")
    server.start()
    (server.directory / "groups/a/memory.max").unlink()
    throughout(2, lambda: memory(server, "bound") == 64 * MIB, "the known limit")


def test_a_member_on_tmpfs_refuses_writes_before_the_memory_is_full_and_can_be_emptied(server):
    with mounted(server.data), memory_limit(server, 256 * MIB), connect(server.start()) as client:
        stored = next(number for number in range(256) if refusal(lambda number=number: client.call("Put", key=b"k%03d" % number, value=LARGE)))
        assert stored > 64
        assert memory(server) > stored * len(LARGE)
        with pytest.raises(grpc.RpcError, match="its files are in memory"):
            client.call("Defragment")
        revision = client.call("DeleteRange", key=b"k", range_end=b"l").header.revision
        client.call("Compact", revision=revision, physical=True)
        until(lambda: client.call("Put", key=b"again", value=LARGE), server.log_tail)


def test_a_member_on_tmpfs_that_short_keys_fill_can_be_emptied(server):
    def fill(at):
        return client.call("Txn", success=[kv.RequestOp(request_put=kv.PutRequest(key=b"%030d" % number)) for number in range(at, at + 128)])

    with mounted(server.data), memory_limit(server, 256 * MIB), connect(server.start()) as client:
        stored = next(at for at in range(0, 10**7, 128) if refusal(lambda at=at: fill(at)))
        assert stored > 200_000
        deletions = (client.call("DeleteRange", key=b"%030d" % at, range_end=b"%030d" % (at + 1000)) for at in range(0, stored, 1000))
        assert sum(deletion.deleted for deletion in deletions) == stored


def test_old_log_files_on_tmpfs_do_not_fill_the_memory(server):
    with mounted(server.data), memory_limit(server, 256 * MIB), connect(server.start()) as client:
        for _ in range(400):
            client.call("Compact", revision=client.call("Put", key=b"k", value=LARGE).header.revision, physical=True)
