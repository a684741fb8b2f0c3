"""`etcdutl backup`, `ETCDCTL_API=2 etcdctl backup` and `etcdutl check v2store`, on data directories of ours and of the official etcd."""

import contextlib
import os

import pytest

from etcdtest import ops, paths
from etcdtest.cluster import Writer
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.utl import fill, hash_of, run, utl
from test_etcdutl_migrate import keys_of_v2
from test_restored_revision import BUMP

OURS, OFFICIAL = (paths.OURS, ["--snapshot-count", "40"]), (paths.REFERENCE, ["--enable-v2", "--snapshot-count", "40"])
KINDS = pytest.mark.parametrize("kind", [OURS, OFFICIAL], ids=["ours", "official"])


def server(kind, **options):
    return Server(kind[0], label=kind[0].parent.name, flags=kind[1], **options)


def tree(member):
    """The v2 keys with their values. Those that a Go member has in its log alone get higher indexes, because the new cluster's members come first."""
    def shape(node):
        return node["key"], node.get("value"), [shape(child) for child in node.get("nodes", [])]

    return [shape(node) for node in keys_of_v2(member)[0]]


def content(member):
    """All that clients can see of both APIs."""
    client = Client(member.address)
    try:
        rows = client.call("Range", key=b"\0", range_end=b"\0")
        held = [held.ID for held in client.call("LeaseLeases").leases]
        return rows.header.revision, list(rows.kvs), hash_of(client), held, tree(member)
    finally:
        client.close()


def write(member):
    client = Client(member.address)
    fill(client)
    client.close()
    for number in range(60):
        keys_of_v2(member, "PUT", f"/dir{number % 3}/k{number}", f"value={number}")
    keys_of_v2(member, "PUT", "/dir0/_hidden", "value=x")


def etcdctl2(*arguments, code=0):
    return run(paths.ETCDCTL, *arguments, code=code, env={**os.environ, "ETCDCTL_API": "2"})


@pytest.mark.parametrize("target", [OURS, OFFICIAL], ids=["to-ours", "to-official"])
@KINDS
def test_a_new_cluster_starts_with_the_keys_of_both_apis(kind, target):
    with server(kind) as old, server(target) as new:
        old.start()
        write(old)
        before, index = content(old), keys_of_v2(old)[1]
        # What a killed member has in its log alone counts too.
        old.kill()
        utl("backup", "--data-dir", old.data, "--backup-dir", new.data, "--with-v3")
        new.flags = [*target[1], "--force-new-cluster"]
        new.start()
        # No client that waits for the next index waits for ever.
        assert content(new) == before and keys_of_v2(new)[1] >= index
        new.stop()
        new.flags = target[1]
        new.start()
        client = Client(new.address)
        members = client.call("MemberList").members
        client.call("Put", key=b"new", value=b"1")
        client.close()
        assert [member.name for member in members] == ["default"]
        keys_of_v2(new, "PUT", "/new", "value=1")
        assert content(new)[0] == before[0] + 1
        # The old cluster goes on beside the new one, which has other ids.
        old.start()
        assert content(old) == before


@KINDS
def test_all_keys_are_copied_while_the_member_runs(kind):
    with server(kind) as old, server(OURS) as new:
        old.start()
        write(old)
        etcdctl2("backup", "--data-dir", old.data, "--backup-dir", new.data, "--backup-wal-dir", new.directory / "wal")
        before = content(old)
        new.flags = ["--force-new-cluster", "--wal-dir", str(new.directory / "wal")]
        new.start()
        revision, rows, _, leases, keys = content(new)
        assert (revision - BUMP, rows, leases, keys) == (*before[:2], *before[3:])


@pytest.mark.parametrize("target", [OURS, OFFICIAL], ids=["to-ours", "to-official"])
@KINDS
def test_a_copy_uses_no_revision_a_second_time(kind, target):
    with server((kind[0], [*kind[1], "--backend-batch-interval=1h"])) as old, server(target) as new:
        client = Client(old.start().address)
        first = client.call("Put", key=b"k", value=b"first").header.revision
        keys_of_v2(old, "PUT", "/v2", "value=1")
        assert client.call("Txn", compare=[ops.compare("MOD", "EQUAL", b"k", first)], success=[ops.put(b"k", b"second")]).succeeded
        etcdctl2("backup", "--data-dir", old.data, "--backup-dir", new.data)
        new.flags = [*target[1], "--force-new-cluster"]
        client = Client(new.start().address)
        found = client.call("Range", key=b"k")
        assert (found.kvs[0].value, found.kvs[0].mod_revision, found.header.revision) == (b"second", first + 1, first + 1 + BUMP)
        with pytest.raises(Exception, match="compacted"):
            client.call("Range", key=b"k", revision=first + 1)
        assert tree(new) == tree(old)


@pytest.mark.parametrize("target", [OURS, OFFICIAL], ids=["to-ours", "to-official"])
def test_a_copy_has_no_log_entries_that_its_database_already_has(target):
    with Server(paths.OURS).start() as old, contextlib.closing(Client(old.address)) as client, server(target) as new:
        fill(client)
        client.call("Put", key=b"long", value=b"a value " * 1000)
        before = client.call("Range", key=b"\0", range_end=b"\0").kvs
        old.stop()
        utl("backup", "--data-dir", old.data, "--backup-dir", new.data, "--with-v3")
        [segment] = (new.data / "member/wal").glob("*.wal")
        assert b"a value " not in segment.read_bytes()
        new.flags = [*target[1], "--force-new-cluster"]
        with contextlib.closing(Client(new.start().address)) as copy:
            assert copy.call("Range", key=b"\0", range_end=b"\0").kvs == before


def test_the_v3_keys_are_left_out_only_on_request():
    with server(OURS) as old, server(OURS) as new:
        old.start()
        write(old)
        etcdctl2("backup", "--data-dir", old.data, "--backup-dir", new.data, "--with-v3=false")
        new.flags = ["--force-new-cluster"]
        new.start()
        assert tree(new) == tree(old)
        with contextlib.closing(Client(new.address)) as client:
            assert client.call("Range", key=b"\0", range_end=b"\0").count == 0


def test_a_copy_of_a_member_that_writes_and_compacts_has_every_key_up_to_its_revision(clusters):
    cluster = clusters("ours", flags=["--backend-batch-interval=20ms"])
    member, writer = cluster.any(), Writer(cluster)
    for _ in range(3):
        writer.wait_for(100)
        member.call("Compact", revision=(acknowledged := member.revision))
        with server(OURS) as new:
            etcdctl2("backup", "--data-dir", member.data, "--backup-dir", new.data)
            new.flags = ["--force-new-cluster"]
            with contextlib.closing(Client(new.start().address)) as client:
                found = client.call("Range", key=b"\0", range_end=b"\0")
            assert found.header.revision - BUMP >= acknowledged
            assert found.kvs == member.call("Range", key=b"\0", range_end=b"\0", revision=found.header.revision - BUMP).kvs
    writer.stop()


def test_what_is_refused(stopped, tmp_path):
    assert "there is no log in" in utl("backup", "--data-dir", tmp_path, "--backup-dir", tmp_path / "b", code=1).stderr
    assert "--backup-dir is missing" in etcdctl2("backup", "--data-dir", tmp_path, code=128).stderr
    stopped.start()
    stopped.stop()
    (tmp_path / "member").mkdir()
    assert "member exists" in utl("backup", "--data-dir", stopped.data, "--backup-dir", tmp_path, code=1).stderr


@KINDS
def test_keys_that_would_stop_a_go_member_of_3_6_are_found(kind):
    with server(kind) as member:
        member.start()
        check = ["check", "v2store", "--data-dir", member.data]
        assert utl(*check).stdout == "No custom content found in both v2store and WAL records.\n"
        keys_of_v2(member, "PUT", "/dir/a", "value=1")
        assert "custom v2 content in WAL records" in utl(*check, code=1).stderr
        client = Client(member.address)
        for number in range(100):
            client.call("Put", key=b"k%d" % number)
        client.close()
        member.stop()
        done = utl(*check, code=1)
        assert "custom content in v2store: 1 keys" in done.stderr and '"/dir/a"' in done.stderr
