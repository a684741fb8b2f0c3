"""By default, the compat image keeps `member/snap/db` without preparing a rollback."""

import os

import pytest

from etcdtest import paths, utl
from etcdtest.pair import http
from etcdtest.waiting import until
from test_rollback import OFFICIAL, etcdctl, version

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root can make the mount namespace that stands for the image")

# The programs recognize the image by this file. The rest of /opt stays visible, because Swift's libraries may be there.
MARK = "mount --rbind /opt /media && mount -t tmpfs none /opt && install -D /dev/null /opt/bitnami/etcd/bin/etcd && ln -s /media/* /opt"
IN_IMAGE = ["unshare", "--mount", "sh", "-c", f'{MARK} && exec "$@"', "sh"]


@pytest.fixture
def compat(clusters):
    cluster = clusters("ours", start=False, flags=["--snapshot-count=5"])
    cluster.members[0].prefix = IN_IMAGE
    return cluster.start().members[0]


def assert_no_rollback(member):
    until(lambda: version(member) == "3.6.0", member.log)
    assert "rollback" not in etcdctl(member, "cluster", "status") + member.log()
    assert member.metric("etcd_swift_rollback_risk") == 0


def test_the_file_outlasts_a_v2_write_and_a_restore_and_has_all_data(compat, tmp_path):
    key = compat.endpoint + "/v2/keys/key"
    assert_no_rollback(compat)
    assert http(key + "?value=kept", method="PUT")[0] == 201
    compat.stop()
    copy = (compat.data / "member/snap/db").rename(tmp_path / "copy.db")
    compat.forget()
    flags = [f"--name={compat.name}", f"--initial-cluster={compat.name}={compat.peer_url}", f"--initial-advertise-peer-urls={compat.peer_url}"]
    utl.run(*IN_IMAGE, paths.OUR_UTL, "snapshot", "restore", copy, "--skip-hash-check", "--data-dir", compat.data, *flags)
    assert (compat.data / "member/snap/db").exists()
    compat.start().stop()
    (compat.data / "member/snap/lmdb").unlink()
    assert_no_rollback(compat.start())
    assert "kept" in http(key)[2]


def test_the_loss_of_the_file_is_reported_as_that(compat):
    (compat.data / "member/snap/db").unlink()
    until(lambda: "member/snap/db is no longer maintained" in compat.log(), compat.log)
    assert_no_rollback(compat)


def test_the_flag_still_prepares_a_rollback(compat):
    compat.stop()
    compat.flags.append("--keep-bbolt")
    assert "is possible" in etcdctl(compat.start(), "cluster", "status")


@pytest.mark.parametrize("joins", [False, True], ids=["import", "join"])
def test_a_member_that_follows_upstream_etcd_prepares_a_rollback(clusters, joins):
    cluster = clusters(OFFICIAL)
    [member] = cluster.members
    until(lambda: version(member) == "3.5.0", member.log)
    if joins:
        member = cluster.announce("ours")
    else:
        member.stop()
    member.binary, member.prefix = paths.OURS, IN_IMAGE
    member.start()
    until(lambda: "is possible, to etcd 3.5" in etcdctl(member, "cluster", "status"), member.log)
