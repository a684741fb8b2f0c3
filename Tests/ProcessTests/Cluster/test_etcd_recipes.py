"""Recipes that know only etcd's files move, replace and wipe a member as they do with etcd."""

import shutil

import pytest

from etcdtest import paths, utl
from etcdtest.cluster import patiently
from etcdtest.waiting import until
from test_histories import wait_fenced
from test_recoveries import LENIENT, kill, spawn


def restore_beside(member, snapshot, program):
    scratch = member.directory / "scratch"
    shutil.rmtree(scratch, ignore_errors=True)
    utl.run(
        program, "snapshot", "restore", snapshot, "--data-dir", scratch, "--name", member.name, "--initial-cluster", member.initial_cluster,
        "--initial-advertise-peer-urls", member.peer_url, "--initial-cluster-token", member.cluster.token)
    return scratch / "member"


def copy_over(restored, member):
    shutil.copytree(restored, member.data / "member", dirs_exist_ok=True)


def move_folders(source, member):
    (member.data / "member").mkdir(parents=True, exist_ok=True)
    for name in ("snap", "wal"):
        shutil.rmtree(member.data / "member" / name, ignore_errors=True)
        shutil.move(source / name, member.data / "member" / name)


def replace_folder(restored, member):
    shutil.rmtree(member.data / "member")
    shutil.move(restored, member.data / "member")


def wipe_by_names(member):
    for pattern in ("wal/*.wal", "snap/*.snap", "snap/db"):
        for file in member.data.glob(f"member/{pattern}"):
            file.unlink()


@pytest.mark.parametrize("program", [paths.OUR_UTL, paths.ETCDUTL], ids=["ours", "upstream"])
def test_restored_files_replace_the_old_ones_in_any_way_and_again(three, tmp_path, program):
    three.any().put(b"k", b"saved")
    snapshot = utl.save(three.any(), tmp_path / "snapshot")
    ways = [copy_over, move_folders, replace_folder]
    for _ in range(2):
        until(lambda: three.any().put(b"k", b"later"), three.tails)
        three.same_hash()
        kill(three.members)
        for member, put_in_place in zip(three.members, ways, strict=True):
            put_in_place(restore_beside(member, snapshot, program), member)
        spawn(three.members)
        for member in three.members:
            assert until(lambda member=member: member.get(b"k"), member.log) == b"saved"


def test_a_member_whose_snap_and_wal_have_moved_is_the_same_member(three):
    moved = three.members[0]
    moved.put(b"k", b"v")
    three.same_hash()
    moved.stop()
    earlier = moved.data.rename(moved.directory / "earlier")
    move_folders(earlier / "member", moved)
    moved.start()
    assert until(lambda: moved.get(b"k"), moved.log) == b"v"


def test_a_member_whose_snap_and_wal_were_deleted_is_known_to_have_lost_its_data(clusters):
    cluster = clusters("ours", flags=LENIENT)
    first = cluster.members[0]
    cluster.join("ours")
    cluster.wait_health()
    cluster.join("ours")
    first.put(b"k", b"v")
    cluster.same_hash()
    number = (first.data / "member/incarnation").read_text()
    first.kill()
    for name in ("snap", "wal"):
        shutil.rmtree(first.data / "member" / name)
    first.spawn()
    wait_fenced(first)
    assert (first.data / "member/incarnation").read_text() != number


def test_a_member_that_was_wiped_by_names_joins_when_it_is_added_again_and_its_database_is_kept(three):
    first, wiped = three.members[0], three.members[2]
    first.put(b"k", b"v")
    identity = wiped.id
    wiped.stop()
    wipe_by_names(wiped)
    wiped.state = "existing"
    wiped.spawn()
    assert wiped.wait_exit() == 1
    assert "remove that file too" in wiped.log()
    until(lambda: first.call("MemberRemove", ID=identity), first.log)
    patiently(lambda: first.call("MemberAdd", peerURLs=[wiped.peer_url]))
    wiped.start()
    assert until(lambda: wiped.get(b"k"), wiped.log) == b"v"
    assert (wiped.data / "member/snap/lmdb.before-wipe").exists()


def test_a_member_that_lacks_its_log_and_etcds_database_file_does_not_start_empty(clusters):
    member = clusters("ours", flags=["--keep-bbolt"]).any()
    member.put(b"k", b"v")
    member.stop()
    wipe_by_names(member)
    member.spawn()
    assert member.wait_exit() == 1
    assert "remove that file too" in member.log()
    (member.data / "member/snap/lmdb").unlink()
    member.start()
    assert until(lambda: member.call("Range", key=b"k"), member.log).count == 0


def test_a_member_that_a_start_script_removes_and_adds_again_comes_back_and_keeps_its_old_data(three):
    first, readded = three.members[0], three.members[2]
    first.put(b"k", b"v")
    three.same_hash()
    identity = readded.id
    readded.stop()
    until(lambda: first.call("MemberRemove", ID=identity), first.log)
    added = patiently(lambda: first.call("MemberAdd", peerURLs=[readded.peer_url])).member.ID
    readded.state = "existing"
    readded.start()
    assert until(lambda: readded.get(b"k"), readded.log) == b"v"
    assert readded.call("Status").header.member_id == added
    (kept,) = readded.data.glob("removed-*")
    assert "k" in utl.utl("inspect", "keys", kept).stdout.split()
