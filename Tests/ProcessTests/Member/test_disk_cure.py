"""A full disk is cured by deleting and compacting, without a restart."""

import contextlib
import os
import shutil

import pytest

from etcdtest.slowdisk import injected
from etcdtest.waiting import until
from test_full_disk import small_disk


def fill(path, leaving: int = 0) -> None:
    with open(path, "wb") as file:
        os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(path.parent).free - leaving)


@pytest.mark.parametrize("way", ["another program takes the last byte", "the log has just begun a segment"])
def test_writes_return_after_a_deletion_and_a_compaction(clusters, way):
    cluster = clusters("ours", start=False)
    [member] = cluster.members
    with small_disk(member.data, 300), contextlib.closing(member):
        cluster.start()
        is_rotated = way == "the log has just begun a segment"
        for number in range(66 if is_rotated else 30):
            # With one key, only the log has space to give.
            revision = member.put(b"k/" if is_rotated else b"k/%d" % number, b"x" * 1_000_000).header.revision
            if is_rotated:
                member.call("Compact", revision=revision, physical=True)
        member.call("HashKV")
        assert len(list(member.data.glob("member/wal/*.wal"))) == 1 + is_rotated
        fill(member.data / "other", leaving=4 << 20 if is_rotated else 0)
        until(lambda: member.answer("Put", key=b"probe").code == "RESOURCE_EXHAUSTED", member.log)
        member.call("Compact", revision=member.call("DeleteRange", key=b"k/", range_end=b"k0").header.revision)
        until(lambda: member.put(b"after"), member.log)


def test_the_next_segment_does_not_take_all_of_the_freed_space(clusters):
    cluster = clusters("ours", start=False)
    [member] = cluster.members
    with small_disk(member.data, 300), contextlib.closing(member):
        cluster.start()
        # The disk is full when the first segment is, and a second one only just fits once the database is empty.
        fill(member.data / "other", leaving=75 << 20)
        assert any(member.answer("Put", key=b"k/%d" % number, value=b"x" * 100_000).code == "RESOURCE_EXHAUSTED" for number in range(800))
        member.call("Compact", revision=member.call("DeleteRange", key=b"k/", range_end=b"k0").header.revision)
        # Writes that wait for the database count as used space, so the refusal may have come before the segment was full.
        until(lambda: member.answer("Put", key=b"after", value=b"x" * 100_000) and list(member.data.glob("member/wal/*1-*.wal")), member.log)
        for _ in range(20):
            until(lambda: member.put(b"after", b"x" * 100_000), member.log)


def test_a_segment_reserves_no_space_on_a_nearly_full_disk(clusters):
    cluster = clusters("ours", start=False)
    [member] = cluster.members
    with small_disk(member.data, 300), contextlib.closing(member):
        cluster.start()
        fill(member.data / "other", leaving=78 << 20)
        for _ in range(66):
            member.call("Compact", revision=member.put(b"k", b"x" * 1_000_000).header.revision, physical=True)
        [segment] = member.data.glob("member/wal/*1-*.wal")
        assert segment.stat().st_blocks * 512 < 8 << 20
        member.kill()
        member.start()
        member.put(b"after")
        assert segment.stat().st_blocks * 512 < 8 << 20


def test_writes_that_wait_for_the_database_count_as_used_space(clusters):
    cluster = clusters("ours", start=False)
    [member] = cluster.members
    with small_disk(member.data, 300), contextlib.closing(member):
        cluster.start()
        fill(member.data / "other", leaving=24 << 20)
        with injected([member], "pwrite64,pwritev,writev", "delay_enter=60s", f"--trace-path={member.data}/member/snap/lmdb"):
            codes = [member.answer("Put", key=b"k/%d" % number, value=b"x" * 500_000).code for number in range(60)]
        assert "RESOURCE_EXHAUSTED" in codes
        member.call("HashKV")
        acknowledged = {b"k/%d" % number for number, code in enumerate(codes) if code == "OK"}
        assert len(acknowledged) > 10
        assert acknowledged <= {row.key for row in member.call("Range", key=b"k/", range_end=b"k0", keys_only=True).kvs}
