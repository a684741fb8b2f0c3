"""`etcdutl snapshot restore --keep-bbolt` writes a `member/snap/db` that both kinds of member can use."""

import contextlib
import os

import pytest

from etcdtest import paths, utl
from etcdtest.pair import http
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.waiting import until


@pytest.fixture
def saved(tmp_path):
    with Server(paths.OURS, flags=["--max-cluster-version=3.5"]).start() as source, contextlib.closing(Client(source.address)) as client:
        client.call("Put", key=b"saved", value=b"1")
        return utl.save(source, tmp_path / "snapshot.db")


def keys_after_a_start(server, program, new_key: bytes) -> list[bytes]:
    server.binary = program
    with contextlib.closing(Client(server.start().address)) as client:
        client.call("Put", key=new_key)
        keys = [pair.key for pair in client.call("Range", key=b"\0", range_end=b"\0").kvs]
    server.kill()
    return keys


@pytest.mark.parametrize("programs", [(paths.OURS, paths.REFERENCE), (paths.REFERENCE, paths.OURS)], ids=["ours first", "upstream first"])
def test_both_kinds_of_member_start_on_the_restored_directory(saved, stopped, programs):
    utl.restore(paths.OUR_UTL, saved, stopped, "--keep-bbolt")
    assert keys_after_a_start(stopped, programs[0], b"x") == [b"saved", b"x"]
    assert "is not used" not in stopped.log()
    assert keys_after_a_start(stopped, programs[1], b"y") == [b"saved", b"x", b"y"]


@pytest.mark.parametrize("variable, flags, is_written", [("", [], False), ("true", [], True), ("true", ["--keep-bbolt=false"], False)])
def test_the_variable_of_the_member_is_the_default(saved, tmp_path, variable, flags, is_written):
    utl.utl("snapshot", "restore", saved, "--data-dir", tmp_path / "data", *flags, env=os.environ | {"ETCD_KEEP_BBOLT": variable})
    assert (tmp_path / "data/member/snap/db").exists() == is_written


def test_an_invalid_variable_is_refused(saved, tmp_path):
    done = utl.utl("snapshot", "restore", saved, "--data-dir", tmp_path / "data", code=1, env=os.environ | {"ETCD_KEEP_BBOLT": "yes"})
    assert 'ETCD_KEEP_BBOLT is "yes"' in done.stderr
    assert not (tmp_path / "data").exists()


def test_a_restore_that_cannot_write_the_file_fails_and_can_be_repeated_without_it(tmp_path):
    with Server(paths.OURS, flags=["--enable-v2"]).start() as source:
        until(lambda: '"etcdcluster":"3.6' in http(f"{source.endpoint}/version")[2], "the cluster version")
        assert http(f"{source.endpoint}/v2/keys/old?value=1", "PUT")[0] == 201
        words = ["snapshot", "restore", utl.save(source, tmp_path / "snapshot.db"), "--data-dir", tmp_path / "data"]
    for flags, variable in ((["--keep-bbolt"], ""), ([], "true")):
        done = utl.utl(*words, *flags, code=1, env=os.environ | {"ETCD_KEEP_BBOLT": variable})
        assert "--keep-bbolt=false" in done.stderr and not (tmp_path / "data/member").exists()
    utl.utl(*words, "--keep-bbolt=false", env=os.environ | {"ETCD_KEEP_BBOLT": "true"})
