"""A request of a few kilobytes that names large values thousands of times: no member may build such an answer for nobody, least of
all at every start. The official etcd ended on it, and so did ours."""

import pathlib

import pytest

from etcdtest import ops, paths
from etcdtest.pair import answer
from etcdtest.rpc import Client, kv
from etcdtest.server import Server
from etcdtest.waiting import until

VALUE = 1 << 20


def peak_kib(server) -> int:
    status = pathlib.Path(f"/proc/{server.process.pid}/status").read_text()
    return next(int(line.split()[1]) for line in status.splitlines() if line.startswith("VmHWM:"))


def costly(ranges: int) -> list:
    """Between two writes, nested ranges that return `ranges` MiB."""
    nested = [ops.txn(success=[ops.get(b"large")] * 60) for _ in range(ranges // 60)]
    return [ops.put(b"a", b"1"), *nested, ops.put(b"b", b"2")]


@pytest.fixture
def filled(stopped):
    stopped.start()
    client = Client(stopped.address)
    client.call("Put", key=b"large", value=b"x" * VALUE)
    yield stopped, client
    client.close()


def test_it_is_refused_and_has_no_effect(filled):
    server, client = filled
    request = costly(3000)
    assert kv.TxnRequest(success=request).ByteSize() < 50_000
    refused = answer(lambda: client.call("Txn", success=request))
    assert (refused.code, refused.details) == (
        "RESOURCE_EXHAUSTED", "etcdserver: the transaction reads too much; nothing was changed")
    assert client.call("Range", key=b"a", range_end=b"c").count == 0
    assert peak_kib(server) < 100_000


def test_a_member_survives_it_in_a_log_that_a_go_member_wrote(stopped):
    """The Go member commits nothing to its database, so that ours has to apply its whole log, at both starts."""
    flags = ["--backend-batch-interval=1h", "--backend-batch-limit=1000000"]
    with Server(paths.REFERENCE, label="reference", directory=stopped.directory, flags=flags) as reference:
        reference.client_port, reference.peer_port = stopped.client_port, stopped.peer_port
        reference.start()
        client = Client(reference.address)
        client.call("Put", key=b"large", value=b"x" * VALUE)
        # Only the entry matters. On a busy machine the Go member's own timeout ends the call before its answer is built.
        call = client.unary("Txn").future(kv.TxnRequest(success=costly(300)))
        until(lambda: client.call("Range", key=b"b").count == 1, "the transaction's effect at the Go member")
        call.cancel()
        client.close()
        reference.kill()
    for _ in range(2):
        stopped.start()
        client = Client(stopped.address)
        written = client.call("Range", key=b"a", range_end=b"c")
        assert [(row.key, row.value) for row in written.kvs] == [(b"a", b"1"), (b"b", b"2")]
        assert peak_kib(stopped) < 100_000, "the answer was built again"
        client.close()
        stopped.kill()
