"""A member whose log is damaged or missing serves its data again by the advice that it prints."""

import os
import shutil

import pytest

import following as do
from etcdtest import ops
from etcdtest.cluster import SHORT_LOG
from following import DATA, part
from test_changed_values import change

slow = pytest.mark.all_advice
SNAPSHOTS = ["--snapshot-count=10"]
VALUE = DATA[b"key/20"]


def segments(member) -> list:
    return sorted(do.log_of(member).glob("*.wal"))


def cut(member) -> str:
    """Like the other kinds of damage, it returns words of the refusal."""
    file = segments(member)[0]
    os.truncate(file, file.read_bytes().index(VALUE))
    return "it had been synced up to"


def cut_without_its_mark(member) -> str:
    cut(member)
    (do.log_of(member) / "0.synced").unlink()
    return "but the database holds the effect of"


def flipped(member) -> str:
    assert change(segments(member)[0], VALUE, VALUE.upper())
    return "crc mismatch"


def overwritten(member) -> str:
    segments(member)[0].write_bytes(b"garbage!" * 1000)
    return "The log is damaged"


def missing(member) -> str:
    shutil.rmtree(do.log_of(member))
    return "there is a snapshot" if any(member.data.glob("member/snap/*.snap")) else "there is a database"


def without_segments(member) -> str:
    for file in segments(member):
        file.unlink()
    return "but no log in"


def bad_incarnation(member) -> str:
    (member.data / "member/incarnation").write_text("garbage")
    return "16 hexadecimal digits"


def lose_snap_files(member) -> None:
    files = list(member.data.glob("member/snap/*.snap"))
    assert files
    for file in files:
        file.unlink()


def damaged(member, damage) -> str:
    """After an orderly stop the database has all writes, so that the advice must lose none."""
    member.stop()
    return do.refusal(member, damage(member))


# A single member


@pytest.mark.parametrize("apart", [pytest.param(False, marks=slow), True], ids=["plain", "apart"])
@pytest.mark.parametrize("damage", [cut, cut_without_its_mark, flipped, overwritten, missing, without_segments, bad_incarnation])
def test_a_single_member_goes_on_from_its_database(clusters, damage, apart):
    only = do.filled(clusters, apart=apart).any()
    do.restore_as_printed(only, damaged(only, damage))
    do.check_serves(only)


@pytest.mark.parametrize("damage", [cut, flipped, missing])
def test_a_single_member_with_snap_files_goes_on_from_its_database(clusters, damage):
    only = do.filled(clusters, flags=SNAPSHOTS).any()
    do.said(only, "saved snapshot")
    do.restore_as_printed(only, damaged(only, damage))
    do.check_serves(only)


@pytest.mark.parametrize("damage", [cut, flipped])
def test_the_writes_before_the_damage_are_taken_from_the_log(clusters, damage):
    """The database is an earlier one, as after a power cut."""
    only = clusters("ours", start=False, **do.ALONE).members[0]
    do.place_apart(only)
    do.write(only.cluster.start().any(), {b"first": b"1"})
    only.stop()
    earlier = do.database_of(only).read_bytes()
    do.write(only.start(), DATA)
    only.stop()
    do.database_of(only).write_bytes(earlier)
    do.restore_as_printed(only, damaged(only, damage))
    do.check_serves(only, {key: value for key, value in DATA.items() if value < VALUE})


@pytest.mark.parametrize("count, flags", [(1, []), (1, SNAPSHOTS), pytest.param(3, [], marks=slow)], ids=["single", "snap files", "last of three"])
def test_a_cut_log_is_forced_once(clusters, count, flags):
    """No message advises it, but a cluster manager may do it."""
    last, *others = do.filled(clusters, count, apart=True, flags=flags).members
    for member in others:
        member.kill()
    assert "--force-new-cluster" not in damaged(last, cut)
    last.flags.append("--force-new-cluster")
    do.check_serves(last.start())
    last.kill()
    last.flags.pop()
    do.check_serves(last.start())


def test_a_moved_log_is_named_or_put_back_or_done_without(clusters):
    only = do.filled(clusters).any()
    only.stop()
    moved = do.log_of(only).rename(only.directory / "moved")
    only.flags.append(part(do.refusal(only, "there is a database"), r"Check (--[\w-]+)") + f"={moved}")
    do.check_serves(only.start())
    only.stop()
    only.flags.pop()
    moved.rename(part(do.refusal(only, "put the log back"), r"no log in (.*?): "))
    do.check_serves(only.start())
    message = damaged(only, missing)
    do.restore_by_hand(only, part(message, r"Without it, (etcdutl .*?) makes"), part(message, r"there is a database (.*?), but"))
    do.check_serves(only)


@pytest.mark.parametrize("source", ["directory", "database"])
def test_a_restored_member_has_lost_its_snap_file(clusters, source):
    only = do.restored(do.filled(clusters, apart=source == "directory")).any()
    do.write(only, later := {b"key/later": b"1"})
    only.stop()
    lose_snap_files(only)
    message = do.refusal(only, "the .snap file of that restore is missing")
    if source == "directory":
        do.restore_as_printed(only, message)
    else:
        do.restore_by_hand(only, part(message, r"Without it, (etcdutl .*?) makes"), part(message, r"a new cluster of (.*?)\. "))
    do.check_serves(only, DATA | later)


@slow
@pytest.mark.parametrize("lost", ["first segment", "second segment", "end of the first"])
def test_a_log_of_several_segments_has_lost_a_part(clusters, lost):
    only = do.filled(clusters).any()
    while len(segments(only)) < (3 if lost == "second segment" else 2):
        # It fills the log, and not the database.
        only.call("Txn", failure=[ops.put(b"ballast", b"x" * (1 << 20))])
    do.write(only, later := {b"key/later": b"1"})
    only.stop()
    # Without them the start needs all segments.
    for file in only.data.glob("member/snap/*.snap"):
        file.unlink()
    if lost == "end of the first":
        cut(only)
    else:
        segments(only)[lost == "second segment"].unlink()
    words = {"first segment": "its first segment is", "second segment": "one segment is missing", "end of the first": "another segment follows"}
    do.restore_as_printed(only, do.refusal(only, words[lost]))
    do.check_serves(only, DATA | later)


# Members of a cluster


@pytest.mark.parametrize("damage, apart", [
    (cut, True), *(pytest.param(damage, False, marks=slow) for damage in (cut, cut_without_its_mark, flipped, missing, bad_incarnation))])
def test_one_of_three_is_replaced(clusters, damage, apart):
    cluster = do.filled(clusters, 3, apart=apart)
    victim, *others = cluster.members
    message = damaged(victim, damage)
    do.run(part(message, r"healthy without this one \((.*?)\), remove it from the cluster and add it again"), *others)
    do.replace_by_hand(victim, message)
    do.check_serves(victim)
    cluster.same_hash()


@pytest.mark.parametrize("damage", [flipped, pytest.param(cut, marks=slow), pytest.param(missing, marks=slow)])
def test_the_last_of_three_goes_on_from_its_database(clusters, damage):
    last, *others = do.filled(clusters, 3).members
    for member in others:
        member.kill()
    do.restore_as_printed(last, damaged(last, damage))
    do.check_serves(last)


@pytest.mark.parametrize("is_majority_lost", [True, False])
def test_the_restored_survivor_fences_only_members_that_were_down(clusters, is_majority_lost):
    last, *others = do.filled(clusters, 3).members
    for member in others * is_majority_lost:
        member.kill()
    do.restore_as_printed(last, damaged(last, cut))
    do.write(last, {b"key/later": b"1"})
    if is_majority_lost:
        for member in others:
            member.spawn()
        for member in others:
            do.said(member, "is fenced")
    else:
        do.said(others[0], "cluster ID mismatch")
        do.write(others[0], {b"key/majority": b"1"})
        assert not any("is fenced" in member.log() for member in others)


def test_the_last_member_has_lost_the_snap_file_that_the_leader_sent(clusters):
    cluster = do.filled(clusters, flags=[*SHORT_LOG, do.LENIENT])
    first = cluster.any()
    do.write(first, DATA)
    do.said(first, "saved snapshot")
    last = cluster.join("ours", learner=True)
    do.write(first, later := {b"key/later": b"1"})
    cluster.same_hash()
    first.kill()
    last.stop()
    lose_snap_files(last)
    do.restore_as_printed(last, do.refusal(last, "entries are missing (perhaps a newer .snap file"))
    do.check_serves(last, DATA | later)
