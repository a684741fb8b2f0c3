"""A database on its way to a member, or to a slow client, holds up no other job of the background thread."""

import contextlib
import hashlib
import os
import threading

import pytest

from etcdtest.cluster import SHORT_LOG
from etcdtest.relay import Links
from etcdtest.rpc import Client
from etcdtest.waiting import until

# Enough for the file to be sent while it is written.
MEGABYTES = 90
WRITTEN = "etcd_disk_backend_snapshot_duration_seconds_count"


def fill(member) -> int:
    """Returns the revision at which every third key has a second value, so that a compaction deletes rows all over the database."""
    for number in range(MEGABYTES):
        member.put(b"%03d" % number, os.urandom(1_000_000))
    return max(member.put(b"%03d" % number, b"new").header.revision for number in range(0, MEGABYTES, 3))


def compact_and_hash(member, revision: int) -> None:
    """Both end while the only snapshot is still being written."""
    member.call("Compact", revision=revision, physical=True)
    member.call("Hash")
    assert member.metric(WRITTEN) == 0


def slow_client(member):
    """Otherwise the library may take a whole file ahead of its reader."""
    return contextlib.closing(Client(member.address, [("grpc.http2.bdp_probe", 0)]))


def is_whole(parts) -> bool:
    data = b"".join(part.blob for part in parts)
    return hashlib.sha256(data[:-32]).digest() == data[-32:]


# The leader gives a transfer up after 30 s without progress.
@pytest.mark.timed
def test_a_stalled_transfer_to_a_member_holds_up_no_compaction_hash_or_snapshot(clusters):
    cluster = clusters("ours", "ours", "ours", flags=SHORT_LOG, election=3000, start=False)
    with contextlib.closing(Links(cluster.members)) as links:
        cluster.start()
        leader, behind = cluster.leader(), cluster.followers()[0]
        behind.kill()
        revision = fill(leader)
        flows = threading.Event()
        links.before[behind].stalls = (b"POST /raft/snapshot", flows)
        try:
            behind.spawn()
            until(lambda: '"sending database snapshot"' in leader.log(), leader.log_tail)
            compact_and_hash(leader, revision)
            assert is_whole(leader.client.snapshot())
            assert leader.metric("etcd_network_snapshot_send_success") == 0
        finally:
            flows.set()
        behind.wait_ready()
        cluster.same_hash()
        # The first transfer was good, with the rows that were deleted meanwhile.
        assert leader.log().count('"sending database snapshot"') == 1, leader.log_tail()


def test_a_slow_download_holds_up_no_compaction_and_keeps_the_rows_of_its_revision(clusters):
    member = clusters("ours").any()
    revision = fill(member)
    with slow_client(member) as client:
        slow = client.snapshot(timeout=280)
        parts = [next(slow)]
        compact_and_hash(member, revision)
        member.call("Defragment")
        later = list(member.client.snapshot())
        parts += slow
    assert is_whole(parts) and is_whole(later)
    assert sum(len(part.blob) for part in later) < 0.7e6 * MEGABYTES < 1e6 * MEGABYTES < sum(len(part.blob) for part in parts)


def test_two_downloads_that_stand_still_give_way_to_a_third(clusters):
    member = clusters("ours").any()
    fill(member)
    with slow_client(member) as other:
        stalled = []
        for _ in range(2):
            reader = other.snapshot(timeout=280)
            stalled.append((next(reader), reader))
        assert member.metric(WRITTEN) == 0
        assert is_whole(member.client.snapshot())
        assert all(is_whole([first, *reader]) for first, reader in stalled)
