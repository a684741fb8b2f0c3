"""What the make verbs take from the file of settings, the shell and the machine."""

import contextlib

import pytest

from etcdtest import settings
from user_checkout import Checkout

TEXT = "# It's a comment\nexport A = 1 # too\nB='x $A #y'\n\nC=\"${A}\\\"$$\"\nD=${NONE:-$A}#2\nE=\n"


@pytest.mark.parametrize("saved", [TEXT, "\ufeff" + TEXT.replace("\n", "\r\n"), TEXT.rstrip()])
def test_the_file_is_read_as_compose_reads_it(tmp_path, saved):
    (tmp_path / "file").write_bytes(saved.encode())
    assert settings.read(tmp_path / "file", {}) == {"A": "1", "B": "x $A #y", "C": '1"$', "D": "1#2", "E": ""}


@pytest.mark.parametrize(("saved", "reason"), [(TEXT.encode("utf-16"), "save it as UTF-8"), (b"A=1\nB= 'open\n", "line 2")])
def test_a_file_that_cannot_be_read_is_named(tmp_path, saved, reason):
    (tmp_path / "file").write_bytes(saved)
    with pytest.raises(SystemExit, match=reason):
        settings.read(tmp_path / "file", {})


def test_make_up_takes_no_other_etcd_for_its_own(member, tmp_path):
    port = member.address.rpartition(":")[2]
    with contextlib.closing(Checkout(tmp_path)) as checkout:
        for variable in ("ETCD_PORT", "ETCD1_PORT", "ETCD2_PEER_PORT"):
            assert f"set {variable} in" in checkout.refused(f"{variable}={port} make up")
        assert checkout.do(f"ETCDCTL_ENDPOINTS={member.address} ETCDCTL_API=2 ETCD_NAME=other make up").count("| started |") == 3
        assert "set ETCD_PORT in" in checkout.refused(f"ETCD_PORT={port} make chaos")


def test_a_forced_start_for_all_members_is_ignored(tmp_path):
    with contextlib.closing(Checkout(tmp_path)) as checkout:
        checkout.do("make up")
        checkout.set(ETCD_FORCE_NEW_CLUSTER="true")
        printed = checkout.do("make up")
        assert "ETCD_FORCE_NEW_CLUSTER of compose/.env is ignored" in printed and printed.count("| started |") == 3
