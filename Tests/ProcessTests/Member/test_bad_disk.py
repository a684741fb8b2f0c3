"""Damaged, foreign and unwritable data directories: the error must name the place, and nothing may be changed or lost."""

import contextlib
import hashlib
import os
import pathlib
import random
import shutil
import stat

import pytest

from etcdtest import paths
from etcdtest.pair import SEED
from etcdtest.rpc import Client
from etcdtest.server import Server

NOBODY = 65534


def contents(folder) -> dict[str, str]:
    """A digest of every file in the folder, to check that nothing has changed."""
    return {
        str(path.relative_to(folder)): hashlib.sha256(path.read_bytes()).hexdigest()
        for path in sorted(pathlib.Path(folder).rglob("*")) if path.is_file() and not path.is_symlink()
    }


def fill(server, keys=300, value=b"v" * 500) -> int:
    """Puts `keys` keys and returns the last revision."""
    client = Client(server.address)
    for number in range(keys):
        revision = client.call("Put", key=b"key/%05d" % number, value=value).header.revision
    client.close()
    return revision


def holds(server, keys=300, value=b"v" * 500) -> bool:
    client = Client(server.address)
    rows = client.call("Range", key=b"key/", range_end=b"key0").kvs
    client.close()
    return [row.key for row in rows] == [b"key/%05d" % n for n in range(keys)] and all(row.value == value for row in rows)


def segments(server) -> list[pathlib.Path]:
    return sorted((server.data / "member/wal").glob("*.wal"))


def snaps(server) -> list[pathlib.Path]:
    return sorted((server.data / "member/snap").glob("*.snap"))


def refusal(server) -> str:
    """Starts a member that must fail with an exit status, in time and without changing a file. Returns its log."""
    before = contents(server.data) if server.data.is_dir() else None
    server.spawn()
    status = server.wait_exit()
    assert status > 0, f"status {status}; a negative one is a crash:\n{server.log_tail()}"
    if before is not None:
        after = contents(server.data)
        changed = [name for name in before.keys() | after.keys() if before.get(name) != after.get(name)]
        assert not changed, f"changed: {changed}"
    errors = [entry for entry in server.log_entries() if entry["level"] in ("error", "fatal")]
    assert errors, f"no error is logged:\n{server.log_tail()}"
    return " ".join(str(value) for entry in errors for value in entry.values())


# The log

def used_bytes(segment: pathlib.Path) -> int:
    return len(segment.read_bytes().rstrip(b"\0"))


def flip(path: pathlib.Path, offset: int, bit: int) -> None:
    with open(path, "r+b") as file:
        file.seek(offset)
        byte = file.read(1)[0]
        file.seek(offset)
        file.write(bytes([byte ^ 1 << bit]))


def padding(segment: pathlib.Path) -> list[int]:
    """The offsets of the bytes that align the records. They hold no data, and no checksum covers them."""
    data, offset, found = segment.read_bytes(), 0, []
    while field := int.from_bytes(data[offset:offset + 8], "little"):
        end = offset + 8 + field % (1 << 56)
        offset = (end + 7) // 8 * 8
        found += range(end, offset)
    return found


def test_flipped_bits_between_the_records_of_the_log_change_nothing(stopped):
    fill(stopped.start())
    stopped.kill()
    log = segments(stopped)[-1]
    assert padding(log)
    for offset in padding(log):
        flip(log, offset, offset % 8)
    assert holds(stopped.start())


@pytest.mark.parametrize("place", range(6))
def test_a_flipped_bit_inside_the_log_is_refused_with_its_place(stopped, place):
    """At a random position in the entries. A valid record follows, so it can't be an interrupted write."""
    choices = random.Random(f"{SEED}/flip/{place}")
    fill(stopped.start())
    stopped.kill()
    log = segments(stopped)[-1]
    offset = choices.choice(sorted(set(range(used_bytes(log) // 10, used_bytes(log) * 8 // 10)) - set(padding(log))))
    flip(log, offset, choices.randrange(8))
    said = refusal(stopped)
    assert log.name in said, said
    assert "offset" in said, said
    assert "backup" in said, "it does not say what to do: " + said


@pytest.mark.parametrize("tail", ["half a length", "a length alone", "half a record", "zeros from a sector on"])
def test_a_write_interrupted_by_the_crash_is_cut_and_nothing_is_lost(stopped, tail):
    """The record after the last synced one, as a power failure may leave it."""
    fill(stopped.start())
    stopped.kill()
    log = segments(stopped)[-1]
    end = (used_bytes(log) + 7) // 8 * 8
    with open(log, "r+b") as file:
        file.seek(end)
        length = (2000).to_bytes(8, "little")
        if tail == "zeros from a sector on":
            # The segment keeps its preallocated size.
            file.write((length + b"\x55" * 2000)[:512 - end % 512 + 512])
        else:
            file.write({"half a length": length[:3], "a length alone": length, "half a record": length + b"\x55" * 700}[tail])
            file.truncate()
    stopped.start()
    assert holds(stopped)
    assert log.name in stopped.log(), "the log does not mention the repair"
    writes_survive_another_start(stopped)


def writes_survive_another_start(server) -> None:
    client = Client(server.address)
    client.call("Put", key=b"after", value=b"1")
    client.close()
    server.kill()
    server.start()
    client = Client(server.address)
    assert client.call("Range", key=b"after").count == 1
    client.close()


@pytest.mark.parametrize("missing", [1, 7, 100, 3000])
def test_a_log_that_lost_synced_bytes_is_not_accepted_as_complete(stopped, missing):
    """It is cut to what can be read, unless the database contains later entries: then it is refused, because acknowledged writes
    are missing."""
    revision = fill(stopped.start())
    stopped.kill()
    log = segments(stopped)[-1]
    with open(log, "r+b") as file:
        file.truncate(used_bytes(log) - missing)
    stopped.spawn()
    with contextlib.suppress(AssertionError):
        stopped.wait_ready()
    if not stopped.running():
        assert stopped.process.returncode > 0 and "missing from the log" in stopped.log(), stopped.log_tail()
        return
    client = Client(stopped.address)
    now = client.call("Range", key=b"key/", range_end=b"key0")
    client.close()
    # With entries of 500 bytes, only this many at the end may be missing.
    assert revision - missing // 500 - 2 <= now.header.revision <= revision
    assert now.count == now.header.revision - 1
    writes_survive_another_start(stopped)


def test_a_missing_segment_is_refused(stopped):
    stopped.flags = ["--snapshot-count", "100000"]
    stopped.start()
    client = Client(stopped.address)
    # Segments have 64 MB.
    for number in range(64):
        client.call("Put", key=b"big", value=b"x" * 1_050_000)
    client.close()
    stopped.kill()
    found = segments(stopped)
    assert len(found) >= 2
    found[0].rename(stopped.directory / "kept.wal")
    said = refusal(stopped)
    assert "segment" in said or ".wal" in said, said
    (stopped.directory / "kept.wal").rename(found[0])
    stopped.start()
    client = Client(stopped.address)
    assert client.call("Range", key=b"big").kvs[0].version == 64
    client.close()


def test_an_empty_log_directory_beside_data_is_refused(stopped):
    stopped.flags = ["--snapshot-count", "50"]
    fill(stopped.start())
    assert stopped.stop() == 0
    assert snaps(stopped)
    for log in segments(stopped):
        log.unlink()
    assert "log" in refusal(stopped)


# Snapshots and the database

def test_a_damaged_snap_file_is_skipped_or_refused_by_name(stopped):
    stopped.flags = ["--snapshot-count", "50"]
    fill(stopped.start())
    stopped.kill()
    newest = snaps(stopped)[-1]
    flip(newest, newest.stat().st_size // 2, 3)
    stopped.spawn()
    try:
        stopped.wait_ready()
        assert holds(stopped)
        assert newest.name in stopped.log(), "it says nothing of the damaged file"
    except AssertionError:
        if stopped.running():
            raise
        # An older snapshot would need log segments that were deleted.
        assert stopped.process.returncode > 0 and newest.name in stopped.log(), stopped.log_tail()


def test_all_snap_files_damaged_is_refused(stopped):
    stopped.flags = ["--snapshot-count", "50"]
    fill(stopped.start())
    stopped.kill()
    for snap in snaps(stopped):
        flip(snap, snap.stat().st_size // 2, 3)
    stopped.spawn()
    with contextlib.suppress(AssertionError):
        stopped.wait_ready()
    if stopped.running():
        assert holds(stopped)
    else:
        assert stopped.process.returncode > 0 and ".snap" in stopped.log(), stopped.log_tail()


def database(server) -> pathlib.Path:
    return max((path for path in (server.data / "member/snap").rglob("*") if path.is_file() and path.suffix != ".snap"),
               key=lambda path: path.stat().st_size)


@pytest.mark.parametrize("damage", ["garbage", "cut", "zeros at the start"])
def test_a_damaged_database_file_is_no_crash(stopped, damage):
    fill(stopped.start(), keys=2000)
    assert stopped.stop() == 0
    file = database(stopped)
    size = file.stat().st_size
    with open(file, "r+b") as handle:
        if damage == "garbage":
            handle.write(random.Random(f"{SEED}/db").randbytes(size))
        elif damage == "cut":
            handle.truncate(size // 2 // 4096 * 4096 + 100)
        else:
            handle.write(bytes(16384))
    stopped.spawn()
    with contextlib.suppress(AssertionError):
        stopped.wait_ready()
    if stopped.running():
        # If the log still has all entries, the member may rebuild the database.
        assert holds(stopped, keys=2000)
    else:
        assert stopped.process.returncode > 0, f"crashed with {stopped.process.returncode}:\n{stopped.log_tail()}"
        assert file.name in stopped.log() or str(file.parent) in stopped.log(), stopped.log_tail()


# Directories

def as_nobody(server):
    """Runs `server` as a user without privileges."""
    if os.geteuid() != 0:
        pytest.skip("only root can run the member as another user")
    # The program may be in a directory that only root can read.
    program = server.directory / "etcd"
    shutil.copy(server.binary, program)
    os.chmod(server.directory, 0o755)
    arguments = server.arguments
    server.binary = program
    server.arguments = lambda: ["setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups", *arguments()]


def test_an_unwritable_place_is_named(stopped):
    as_nobody(stopped)
    stopped.spawn()
    assert stopped.wait_exit() > 0
    assert str(stopped.data) in stopped.log() and denied(stopped.log()), stopped.log_tail()


def denied(log: str) -> bool:
    return "ermission denied" in log or "is not writable" in log


@pytest.mark.parametrize("what", [
    "member", "member/wal", "member/snap", "a segment", "the database"])
def test_an_unwritable_part_of_a_data_directory_is_named(stopped, what):
    fill(stopped.start(), keys=10)
    assert stopped.stop() == 0
    as_nobody(stopped)
    # Everything belongs to the unprivileged user, except one part.
    part = {"a segment": segments(stopped)[-1], "the database": database(stopped)}.get(what) or stopped.data / what
    for path in [stopped.data, *stopped.data.rglob("*")]:
        os.chown(path, NOBODY, NOBODY)
    os.chown(part, 0, 0)
    os.chmod(part, 0o755 if part.is_dir() else 0o444)
    stopped.spawn()
    assert stopped.wait_exit() > 0
    assert part.name in stopped.log() and denied(stopped.log()), stopped.log_tail()


def test_a_file_where_the_directory_should_be(stopped):
    stopped.data.write_text("precious")
    stopped.spawn()
    assert stopped.wait_exit() > 0
    assert str(stopped.data) in stopped.log(), stopped.log_tail()
    assert stopped.data.read_text() == "precious"


def test_a_directory_of_another_program_is_not_used(stopped):
    (stopped.data / "member").mkdir(parents=True)
    (stopped.data / "member/layout").write_text("not a number\n")
    (stopped.data / "letters").mkdir()
    (stopped.data / "letters/first.txt").write_text("dear")
    assert "layout" in refusal(stopped)


def test_a_foreign_directory_is_left_as_it_is(stopped):
    """The directory contains nothing of a member: it must be refused, or used without changing the existing files."""
    (stopped.data / "letters").mkdir(parents=True)
    (stopped.data / "letters/first.txt").write_text("dear")
    before = contents(stopped.data)
    stopped.spawn()
    with contextlib.suppress(AssertionError):
        stopped.wait_ready()
    if not stopped.running():
        assert stopped.process.returncode > 0 and str(stopped.data) in stopped.log(), stopped.log_tail()
    stopped.kill()
    after = contents(stopped.data)
    assert {name: after.get(name) for name in before} == before


def test_a_directory_of_the_reference_is_refused_by_name_or_served(stopped):
    """Its log has the same format, its database another one."""
    with Server(paths.REFERENCE, label="reference", directory=stopped.directory) as other:
        fill(other.start())
        assert other.stop() in (0, -15)
    stopped.peer_port = other.peer_port
    stopped.spawn()
    with contextlib.suppress(AssertionError):
        stopped.wait_ready()
    if stopped.running():
        assert holds(stopped)
    else:
        assert stopped.process.returncode > 0 and str(stopped.data) in stopped.log(), stopped.log_tail()


def test_a_data_directory_open_to_others_is_made_private_or_reported(stopped):
    stopped.start()
    assert stat.S_IMODE(stopped.data.stat().st_mode) == 0o700
