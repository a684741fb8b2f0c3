"""By default, a restored cluster uses no revision a second time."""

import pytest

from etcdtest import paths, utl
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.utl import snapshot  # noqa: F401
from etcdtest.waiting import until
from test_admin import Admin
from test_different_data import days, restore  # noqa: F401

BUMP = 1_000_000_000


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
        assert revision(three.any()) > replaced + BUMP // 2
        assert three.any().get(b"k") == b"saved"


def test_a_member_does_not_serve_with_an_upstream_peer_that_kept_the_revision(clusters, days):  # noqa: F811
    cluster = clusters("ours", "3.5.16", "3.5.16", start=False)
    ours, *upstream = cluster.members
    restore(ours, days / "monday")
    for member in upstream:
        restore(member, days / "monday", paths.ETCDUTL)
    cluster.spawn()
    until(lambda: upstream[0].put(b"k", b"new"), "a write")
    until(lambda: "--bump-revision" in ours.log(), "advice")
    assert "--bump-revision" in ours.answer("Range", key=b"k", serializable=True).details

    ours.kill()
    ours.forget()
    restore(ours, days / "monday", paths.OUR_UTL, "--bump-revision", "0")
    ours.start()
    assert until(lambda: ours.get(b"k"), "a read") == b"new"
    assert revision(ours) == revision(upstream[0])
