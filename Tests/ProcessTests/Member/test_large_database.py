"""Large databases. That of 100 GB is nearly all a hole, so that it takes no room."""

import contextlib
import struct
import time

import grpc
import pytest

from etcdtest import paths, utl
from etcdtest.cluster import Cluster
from etcdtest.rpc import UNARY, Client
from etcdtest.server import Server
from etcdtest.waiting import until

PAGE = 4096
QUOTA = 100 * 10**9
ROOM = 20 * 10**6
MEGABYTE = b"v" * 10**6
# The row of so long a key stays in pages of LMDB.
FIRST = b"first" * 300


def inflate(path, byte_count: int) -> None:
    """Moves the first long value of the bucket `key` to the end of the file, and gives it all pages up to `byte_count`. LMDB allows a value to have
    more pages than it needs, and counts them as in use. The offsets are those of `LMDBMeta.swift` and `LMDBTreeRecord.swift`."""
    with open(path, "r+b") as file:
        def number(form: str, place: int) -> int:
            file.seek(place)
            return struct.unpack("<" + form, file.read(struct.calcsize(form)))[0]

        def patch(form: str, place: int, value: int) -> None:
            file.seek(place)
            file.write(struct.pack("<" + form, value))

        def nodes(page: int):
            """Flags, key and the place of the data."""
            for index in range((number("H", page * PAGE + 12) - 16) // 2):
                node = page * PAGE + number("H", page * PAGE + 16 + 2 * index)
                flags, key_bytes = number("H", node + 4), number("H", node + 6)
                yield flags, file.read(key_bytes), node + 8 + key_bytes

        meta = max((0, PAGE), key=lambda start: number("Q", start + 144))
        record = next(place for _, key, place in nodes(number("Q", meta + 128)) if key == b"key")
        assert number("H", record + 6) == 1, "all rows have to be on one page"
        reference = next(place for flags, _, place in nodes(number("Q", record + 40)) if flags == 1)
        old, new = number("Q", reference), number("Q", meta + 136) + 1
        old_pages, new_pages = number("I", old * PAGE + 12), byte_count // PAGE - new
        file.seek(old * PAGE)
        value = file.read(old_pages * PAGE)
        file.seek(new * PAGE)
        file.write(value)
        patch("Q", new * PAGE, new)
        patch("I", new * PAGE + 12, new_pages)
        patch("Q", reference, new)
        patch("Q", record + 24, number("Q", record + 24) + new_pages - old_pages)
        patch("Q", meta + 136, new + new_pages - 1)
        file.truncate((new + new_pages) * PAGE)


def call(server, method: str, **fields):
    with contextlib.closing(Client(server.address)) as client:
        return client.call(method, **fields)


@pytest.fixture
def large(stopped):
    stopped.flags = ["--quota-backend-bytes", str(QUOTA), "--snapshot-count", "10"]
    call(stopped.start(), "Put", key=FIRST, value=b"f" * 5000)
    assert stopped.stop() in (0, -15)
    inflate(stopped.data / "member/snap/lmdb", QUOTA - ROOM)
    return stopped.start()


def fill(server) -> int:
    """Puts megabytes until one is refused, and returns how many were not."""
    for number in range(2 * ROOM // len(MEGABYTE)):
        try:
            call(server, "Put", key=b"k%02d" % number, value=MEGABYTE)
        except grpc.RpcError as error:
            assert error.details() == "etcdserver: mvcc: database space exceeded"
            return number
    raise AssertionError("the quota has refused nothing")


def state(server) -> tuple:
    with contextlib.closing(Client(server.address)) as client:
        return client.call("Range", key=b"\0", range_end=b"\0", count_only=True).count, utl.hash_of(client)


def test_the_quota_holds_to_the_megabyte_and_what_lies_behind_100_gb_survives_a_crash(large):
    assert not [entry for entry in large.log_entries() if "quota" in entry["msg"]]
    assert QUOTA - ROOM - 10**6 < call(large, "Status").dbSizeInUse <= QUOTA - ROOM
    written = fill(large)
    assert 17 <= written <= 20
    before = state(large)
    large.kill()
    large.start()
    assert state(large) == before
    assert call(large, "Range", key=b"k%02d" % (written - 1)).kvs[0].value == MEGABYTE
    assert call(large, "Status").dbSize > QUOTA - 3 * 10**6


def test_a_snapshot_of_a_full_database_can_be_restored(large, tmp_path):
    fill(large)
    file = utl.save(large, tmp_path / "snapshot", paths.ETCDCTL)
    with Server(paths.OURS) as restored:
        utl.restore(paths.OUR_UTL, file, restored, "--bump-revision=0")
        assert state(restored.start()) == state(large)


def test_a_compaction_frees_100_gb_and_a_defragmentation_returns_them(large):
    fill(large)
    call(large, "Compact", revision=call(large, "DeleteRange", key=FIRST).header.revision, physical=True)
    until(lambda: not call(large, "Alarm").alarms, "the end of the alarm")
    call(large, "Put", key=b"more", value=MEGABYTE)
    before = state(large)
    # The start checks the list of free pages.
    large.kill()
    large.start()
    assert call(large, "Status").dbSizeInUse < 2 * ROOM
    call(large, "Defragment")
    assert state(large) == before
    assert (large.data / "member/snap/lmdb").stat().st_size < 2 * ROOM


def test_a_compaction_does_not_pause_while_it_reads_rows_that_stay(stopped):
    """With a pause after each thousand rows, removing one row took seven minutes among 40 million."""
    stopped.flags = ["--compaction-batch-limit", "2", "--compaction-sleep-interval", "1s"]
    with contextlib.closing(Client(stopped.start().address)) as client:
        for number in [*range(400), 100, 200]:
            revision = client.call("Put", key=b"k%d" % number).header.revision
        began = time.monotonic()
        client.call("Compact", revision=revision, physical=True, timeout=30)
        # Each of the two steps that remove a row is followed by a pause.
        assert time.monotonic() - began >= 2


def test_writes_reach_the_database_while_it_is_defragmented():
    """Otherwise they wait in memory, for a quarter of an hour with 100 GB."""
    with Cluster(["ours"], flags=["--backend-batch-limit", "1"]) as running:
        running.start()
        member = running.leader()
        with contextlib.closing(Client(member.address)) as client:
            for number in range(200):
                client.call("Put", key=b"large/%d" % number, value=MEGABYTE)
            done = client.unary("Defragment").future(UNARY["Defragment"][1](), timeout=120)
            commits, puts = set(), 0
            while not done.done():
                client.call("Put", key=b"meanwhile/%d" % puts)
                puts += 1
                was_running = member.metric("etcd_disk_defrag_inflight")
                count = member.metric("etcd_disk_backend_commit_duration_seconds_count")
                if was_running and member.metric("etcd_disk_defrag_inflight"):
                    commits.add(count)
            done.result()
        assert len(commits) > 1
        before = state(member)
        member.kill()
        assert state(member.start()) == before
        assert call(member, "Range", key=b"meanwhile/", range_end=b"meanwhile0", count_only=True).count == puts
