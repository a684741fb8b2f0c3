"""A member that has lost its data is empty although it has enabled authentication, and only an administrator can let it serve."""

import pytest

from etcdtest import ctl, paths, utl
from etcdtest.waiting import until
from test_histories import grow
from test_keep import keep
from test_recoveries import LENIENT, kill

ROOT = "--user=root:secret"


def as_root(member, *words, code=0):
    return utl.run(paths.ETCDCTL, "--endpoints", member.address, ROOT, "--command-timeout=60s", *words, code=code, env=ctl.environment())


@pytest.fixture
def wiped(clusters):
    """The first member of a cluster with authentication is stopped and has lost its data. The second member runs."""
    cluster = clusters("ours", flags=[*LENIENT, "--bcrypt-cost=4"])
    first, (second, third) = cluster.members[0], grow(cluster)
    first.put(b"k", b"v")
    first.call("UserAdd", name="root", password="secret")
    first.call("UserGrantRole", user="root", role="root")
    first.call("AuthEnable")
    as_root(second, "get", "k")
    kill([first, third])
    first.forget()
    return first


def test_a_root_password_does_not_hide_that_a_member_is_empty(wiped):
    wiped.environment["ETCD_ROOT_PASSWORD"] = "secret"
    wiped.spawn()
    until(lambda: "this member is empty and serves no clients" in wiped.log(), wiped.log)
    until(lambda: "is EMPTY" in keep([wiped], ROOT, "--dry-run"), wiped.log)
    assert "began with other data" in as_root(wiped, "get", "k", code=1).stderr
    keep([wiped], "--yes", code=1)
    assert "keeps its data" in keep([wiped], ROOT, "--yes")


def test_an_empty_member_that_cannot_check_a_login_is_kept_only_with_its_data_directory(wiped):
    wiped.spawn()
    until(lambda: "is EMPTY" in keep([wiped], "--dry-run") and "serves no clients" in wiped.log(), wiped.log)
    for flags in ([], [ROOT], [f"--data-dir={wiped.cluster.members[1].data}"]):
        assert "--data-dir" in keep([wiped], "--yes", *flags, code=1)
    assert "cannot be read" in keep([wiped], "--yes", f"--data-dir={wiped.directory}", code=128)
    assert wiped.answer("Put", key=b"k").code == "UNAVAILABLE"
    assert "keeps its data" in keep([wiped], "--yes", f"--data-dir={wiped.data}")
    until(lambda: wiped.put(b"k"), wiped.log)
