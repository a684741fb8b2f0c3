"""A member whose database is lost, or does not fit its other files, serves its data again by the advice that it prints."""

import os
import pathlib
import shutil

import pytest

import following as do
from following import DATA, part
from test_changed_values import change
from test_damaged_database import damage

slow = pytest.mark.all_advice
FORCE = "--force-new-cluster"
LATER = {b"key/later": b"only in the log"}
INTACT = {key: value for key, value in DATA.items() if key != b"key/07"}


def lose_a_value(member, *others) -> None:
    """Leaves a damaged database, which also lacks the last write. The log has that."""
    member.stop()
    earlier = do.database_of(member).read_bytes()
    do.write(member.start(), LATER)
    for one in (member, *others):
        one.kill()
    do.database_of(member).write_bytes(earlier)
    assert change(do.database_of(member), DATA[b"key/07"], DATA[b"key/07"].upper())


# A lost database


@pytest.mark.parametrize("apart", [pytest.param(False, marks=slow), True], ids=["plain", "apart"])
def test_a_single_member_is_restored_from_a_backup(clusters, apart):
    only = do.restored(do.filled(clusters, apart=apart)).any()
    saved = do.backup(only)
    only.kill()
    damage(only, "missing")
    message = do.refusal(only, "no other member has a copy")
    assert "salvage" not in message
    do.restore_as_printed(only, message, saved)
    do.check_serves(only)


@pytest.mark.parametrize("apart", [pytest.param(False, marks=slow), True], ids=["plain", "apart"])
def test_a_single_member_is_salvaged(clusters, apart):
    only = do.restored(do.filled(clusters, apart=apart)).any()
    lose_a_value(only)
    do.salvage_as_printed(only, do.refusal(only, "no other member has a copy"))
    do.check_serves(only, INTACT | LATER)


@pytest.mark.parametrize("way", ["salvage", pytest.param("force, then salvage", marks=slow), pytest.param("backup", marks=slow)])
def test_the_last_of_three_has_put_its_database_aside(clusters, way):
    last, *others = do.restored(do.filled(clusters, 3, apart=True)).members
    saved = do.backup(last)
    lose_a_value(last, *others)
    last.spawn()
    message = do.said(last, "if the other members are lost for good, stop this one")
    last.stop()
    assert not do.database_of(last).exists()
    if way == "force, then salvage":
        last.flags.append(FORCE)
        message = do.refusal(last, "makes a cluster of this member's own data")
    if way == "backup":
        do.restore_as_printed(last, message, saved)
    else:
        do.salvage_as_printed(last, message)
    do.check_serves(last, DATA if way == "backup" else INTACT | LATER)


@slow
def test_one_of_three_that_was_forced_without_a_database_starts_without_the_flag(clusters):
    victim = do.restored(do.filled(clusters, 3)).any()
    victim.kill()
    damage(victim, "missing")
    victim.flags.append(FORCE)
    victim.flags.remove(part(do.refusal(victim, "start this one without the flag"), r"(--[\w-]+) makes a cluster"))
    do.check_serves(victim.start())


@slow
@pytest.mark.parametrize("apart", [False, True], ids=["plain", "apart"])
def test_a_member_that_waits_for_a_database_is_replaced(clusters, apart):
    cluster = do.restored(do.filled(clusters, 3, apart=apart))
    victim, *others = cluster.members
    for member in cluster.members:
        member.kill()
    damage(victim, "missing")
    victim.spawn()
    message = do.said(victim, "waits for a copy from the leader")
    victim.stop()
    for member in others:
        member.spawn()
    cluster.wait_health()
    do.replace_as_printed(victim, message)
    do.check_serves(victim)


# Files that do not belong together


@pytest.mark.parametrize("wanted", ["snapshot", "member"])
def test_a_snapshot_was_copied_into_the_directory(clusters, wanted):
    only = do.filled(clusters).any()
    saved = do.backup(only)
    do.write(only, LATER)
    only.stop()
    shutil.copy(saved, only.data / "member/snap/db")
    message = do.refusal(only, "move the snapshot away")
    copy = part(message, r"(.*) is a snapshot")
    if wanted == "snapshot":
        do.restore_by_hand(only, part(message, r"use (etcdutl .*?) with a new --data-dir"), copy)
        do.check_serves(only)
    else:
        shutil.move(copy, only.directory)
        do.check_serves(only.start(), DATA | LATER)


def test_a_database_is_restored_without_the_log_of_another_cluster(clusters):
    only, other = do.filled(clusters).any(), clusters("ours", **do.ALONE).any()
    do.write(other, {b"other/%d" % number: b"" for number in range(2 * len(DATA))})
    only.stop()
    other.stop()
    shutil.rmtree(do.log_of(only))
    do.log_of(other).rename(do.log_of(only))
    message = do.refusal(only, "To go on from that database alone")
    do.restore_by_hand(only, part(message, r"use (etcdutl .*?) with new directories"), part(message, r"the database in (.*?) and") + "/lmdb")
    do.check_serves(only)


def test_the_log_of_another_restored_member_is_not_named_any_more(clusters):
    only, other = (do.restored(do.filled(clusters)).any() for _ in range(2))
    only.stop()
    other.stop()
    only.flags.append(f"--wal-dir={do.log_of(other)}")
    flag = part(do.refusal(only, "names other members than the log"), r"Check --data-dir and (--[\w-]+)")
    only.flags[-1] = f"{flag}={only.data}/member/wal"
    do.check_serves(only.start())


def test_a_restore_has_written_its_log_elsewhere(clusters):
    only = do.restored(do.filled(clusters, apart=True)).any()
    saved = do.backup(only)
    do.empty(only, with_log=False)
    do.run(f"etcdutl snapshot restore {do.quoted(saved)} --data-dir {do.quoted(only.data)} {do.identity(only)}", only)
    place = only.flags.index(part(do.refusal(only, "the restore has written its log to"), r"Start without (--[\w-]+)"))
    del only.flags[place:place + 2]
    do.check_serves(only.start())


# The directory


def test_a_wrong_data_directory_is_corrected(clusters):
    only = do.filled(clusters).any()
    flags = only.flags
    for wrong, more, words in (
            (do.database_of(only), [], "is not a directory"), (only.data / "member", [], "Name the directory above it"),
            (only.directory / "mistyped", [FORCE], "holds no data to make a cluster of")):
        only.stop()
        only.flags = [*flags, f"--data-dir={wrong}", *more]
        only.flags += [part(do.refusal(only, words), "--data-dir"), str(only.data)]
        do.check_serves(only.start())


def test_the_folders_of_a_member_are_moved_into_place(clusters):
    only = do.filled(clusters).any()
    only.stop()
    only.data /= "member"
    place = pathlib.Path(part(do.refusal(only, "holds the folders snap and wal"), r"move them into (.*)\."))
    place.mkdir()
    for name in ("snap", "wal"):
        shutil.move(only.data / name, place)
    do.check_serves(only.start())


@pytest.mark.parametrize("folder", ["", "member/wal"], ids=["data", "log"])
def test_a_directory_that_is_not_writable_gets_the_permission(clusters, folder):
    only = do.filled(clusters).any()
    only.stop()
    # With its capabilities, root may write everywhere.
    only.prefix = ["setpriv", "--bounding-set=-all", "--inh-caps=-all"] * (os.geteuid() == 0)
    (only.data / folder).chmod(0o500)
    message = do.refusal(only, "is not writable")
    do.run(part(message, r"with chown or (\w+)") + " u+rwx " + part(message, r"permission to read, write and enter (.*?) \(owner"), only)
    do.check_serves(only.start())


@pytest.mark.parametrize("layout", ["apart", "log beside the data"])
def test_directories_that_others_can_read_are_closed(clusters, layout):
    only = clusters("ours", start=False, **do.ALONE).members[0]
    if layout == "apart":
        do.place_apart(only)
    else:
        only.flags += ["--wal-dir", f"{only.data}-wal"]
    do.write(only.cluster.start().any(), DATA)
    only.stop()
    for path in (only.data, do.log_of(only)):
        path.chmod(0o755)
    do.run(do.said(only.start(), "chmod "), only)
    only.stop()
    do.check_serves(only.start())
    assert not [text for text in do.texts(only) if "chmod " in text]
