"""By default, a restored cluster uses no revision a second time."""

import json

import pytest

from etcdtest import paths, utl
from etcdtest.machines import Machines
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.utl import snapshot  # noqa: F401
from etcdtest.waiting import until
from test_admin import Admin, kept_name
from test_different_data import days, restore  # noqa: F401

BUMP = 1_000_000_000


def bump(amount):
    return [] if amount is None else [f"--bump-revision={amount}", *["--mark-compacted"] * (amount > 0)]


def revision(member):
    return member.call("Range", key=b"k").header.revision


@pytest.mark.parametrize(("flags", "added"), [([], BUMP), (["--bump-revision", "0"], 0)])
def test_etcdutl_raises_the_revision_unless_it_is_told_not_to(snapshot, flags, added):  # noqa: F811
    with Server(paths.OURS) as server:
        utl.restore(paths.OUR_UTL, snapshot["path"], server, *flags)
        client = Client(server.start().address)
        now = client.call("Range", key=b"\0", range_end=b"\0")
        assert (now.header.revision, now.kvs) == (snapshot["revision"] + added, snapshot["rows"])
        assert client.call("HashKV").compact_revision == (now.header.revision if added else snapshot["hash"][1])
        client.close()


def test_etcd_admin_exceeds_the_cluster_that_it_replaces(three, tmp_path):
    admin = Admin(three, tmp_path)
    three.any().put(b"k", b"saved")
    saved = admin.save(three.any())
    for _ in range(2):
        three.any().put(b"k", b"later")
        replaced = revision(three.any())
        admin("restore", saved)
        admin.restart(*three.members)
        assert revision(three.any()) == replaced + BUMP
        assert three.any().get(b"k") == b"saved"


def test_etcd_admin_exceeds_a_restore_that_was_undone(clusters, tmp_path):
    cluster = clusters("ours")
    admin, only = Admin(cluster, tmp_path), cluster.any()
    saved = admin.save(only)
    done = admin("restore", saved)
    assert "Locks and leases return to their holders" in done.stderr
    admin.restart(only)
    seen = only.put(b"k").header.revision
    admin("put-back", kept_name(done))
    admin.restart(only)
    admin("restore", saved)
    admin.restart(only)
    assert revision(only) == seen + BUMP


def test_a_restore_on_a_machine_without_data_exceeds_the_other_machines(tmp_path):
    def present(machine):
        return json.loads(machine.ctl("get", "key", "-w", "json"))["header"]["revision"]

    with Machines(tmp_path) as site:
        first, *others = machines = site.found(3)
        first.admin("save", "backup.db")
        others[0].ctl("put", "key", "later")
        seen = present(others[0])
        first.lose("member")
        first.admin("restore", "backup.db")
        first.start()
        for machine in others:
            machine.admin("join")
        assert [present(machine.start()) for machine in machines] == [seen + BUMP] * 3


@pytest.mark.parametrize(("own", "others"), [(None, 0), (0, 1000), (None, 2 * BUMP)])
def test_a_member_does_not_serve_with_upstream_peers_of_another_revision(clusters, days, own, others):  # noqa: F811
    cluster = clusters("ours", "3.5.16", "3.5.16", start=False)
    ours, *upstream = cluster.members
    restore(ours, days / "monday", paths.OUR_UTL, *bump(own))
    for member in upstream:
        restore(member, days / "monday", paths.ETCDUTL, *bump(others))
    cluster.spawn()
    until(lambda: upstream[0].put(b"k", b"new"), "a write")
    until(lambda: "--bump-revision" in ours.log(), ours.log)
    until(lambda: "began with other data" in ours.answer("Range", key=b"k", serializable=True).details, ours.log)
    until(lambda: ours.metric("etcd_swift_members_of_other_origin") == 2, "the metric")

    ours.kill()
    ours.forget()
    restore(ours, days / "monday", paths.OUR_UTL, *bump(others))
    ours.start()
    assert until(lambda: ours.get(b"k"), "a read") == b"new"
    assert revision(ours) == revision(upstream[0])


def test_a_restored_member_that_has_missed_a_compaction_serves_with_upstream_peers(clusters, days):  # noqa: F811
    cluster = clusters("ours", "3.5.16", "3.5.16", start=False)
    ours, *upstream = cluster.members
    for member in cluster.members:
        restore(member, days / "monday", paths.OUR_UTL if member is ours else paths.ETCDUTL, *bump(BUMP))
    for member in upstream:
        member.spawn()
    written = [until(lambda: upstream[0].put(b"k", b"new"), "a write").header.revision for _ in range(5)]
    upstream[0].call("Compact", revision=written[-1], physical=True)
    ours.start()
    assert until(lambda: ours.get(b"k"), ours.log) == b"new"
    assert "--bump-revision" not in ours.log()
