"""Which member leads: the one with the highest priority, and none whose disk is much slower than the others'."""

import pathlib
import tempfile
import time

import pytest

from etcdtest.cluster import Writer
from etcdtest.founders import answering_at
from etcdtest.waiting import throughout, until
from syncs import delayed_syncs

QUICK = {"heartbeat": 40, "election": 400}


@pytest.fixture
def memory():
    """A folder whose syncs take no time, whatever other tests do to the disk. Name it before `clusters`, so that it outlives the members."""
    with tempfile.TemporaryDirectory(prefix="etcd-test-", dir="/dev/shm") as folder:
        yield pathlib.Path(folder)


def test_the_highest_priority_leads_but_not_at_once_after_its_return_or_a_transfer(clusters):
    cluster = clusters("ours", "ours", "ours", start=False, **QUICK)
    low, middle, high = cluster.members
    middle.flags.append("--leader-priority=1")
    high.flags.append("--leader-priority=1000")
    for member in cluster.members:
        member.initial_cluster = ",".join(f"{one.name}={one.peer_url}" for one in cluster.members)
    with answering_at(high.peer_url, like=low):
        low.spawn()
        middle.start()
        low.wait_ready()

    # An election leaves no hold-back, unlike a transfer. So the members are restarted until the right one has won.
    def is_elected():
        if cluster.leader() is middle:
            return True
        low.kill()
        low.start()
    until(is_elected, cluster.tails)

    def wait_for_high(since: float, term: int, election_timeouts: int):
        until(lambda: cluster.leader() is high, cluster.tails)
        # A busy machine may cause further elections, which anybody can win.
        if high.call("Status").raftTerm == term + 1:
            assert time.monotonic() - since >= election_timeouts * cluster.election_seconds, cluster.tails()

    returned, term = time.monotonic(), middle.call("Status").raftTerm
    high.start()
    wait_for_high(returned, term, 5)

    moved = time.monotonic()
    cluster.move_leader(low)
    wait_for_high(moved, low.call("Status").raftTerm, 30)


def test_a_leader_with_a_slow_disk_hands_over_only_with_the_flag(memory, clusters):
    cluster = clusters("ours", "ours", "ours", start=False, heartbeat=100, election=1000)
    for member in cluster.members:
        member.data = memory / member.name
    slow = cluster.start().leader()
    writer = Writer(cluster, pause=0.005)
    with delayed_syncs(slow, 0.05):
        throughout(4.5, lambda: cluster.leader() is slow, cluster.tails)

    for member in cluster.members:
        member.kill()
        member.flags.append("--slow-leader-handover")
    slow = cluster.start().leader()
    term = slow.call("Status").raftTerm
    with delayed_syncs(slow, 0.05):
        leader = cluster.leader(other_than=slow)
        assert leader.call("Status").raftTerm > term and "disk is slow" in slow.log(), cluster.tails()
        writer.wait_for(10)
    writer.stop()
    writer.check(leader)


@pytest.mark.parametrize("priority", ["-1", "1001", "high"])
def test_a_priority_outside_its_range_is_refused(stopped, priority):
    stopped.flags.append(f"--leader-priority={priority}")
    stopped.spawn()
    assert stopped.wait_exit() != 0
    assert "leader-priority" in stopped.log()
