"""A member with little memory and a slow disk survives the large writes that the rest of its cluster accepts."""

import concurrent.futures
import contextlib
import os

import pytest

from etcdtest.machine import memory_limit
from etcdtest.rpc import kv
from etcdtest.waiting import until
from syncs import delayed_syncs


def fill_half(member):
    for first in range(0, 180_000, 128):
        puts = [kv.RequestOp(request_put=kv.PutRequest(key=(b"/k/%09d" % number).ljust(60, b"x"))) for number in range(first, first + 128)]
        member.call("Txn", success=puts)


def write_large_values(member, count):
    value = os.urandom(200_000)
    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        list(pool.map(lambda number: until(lambda: member.put(b"/large/%d" % (number % 64), value), member.log_tail), range(count)))


@pytest.mark.parametrize("others", ["ours", "3.5.16"])
def test_a_follower_falls_behind_and_catches_up(clusters, others):
    cluster = clusters("ours", others, others, start=False)
    slow, leader, _ = cluster.members
    with memory_limit(slow, 64 << 20):
        cluster.start().move_leader(leader)
        fill_half(leader)
        cluster.same_hash()
        with delayed_syncs(slow, 0.5):
            write_large_values(leader, 600)
            assert slow.running(), slow.log_tail()
            assert slow.revision < leader.revision
        cluster.same_hash()
        assert slow.running(), slow.log_tail()


def test_a_leader_holds_back_the_writes_of_its_followers(clusters):
    # With this election timeout, the disk is not slow enough for a handover.
    cluster = clusters("ours", "ours", "ours", start=False, election=3000)
    slow, follower, _ = cluster.members
    with contextlib.ExitStack() as stack:
        stack.enter_context(memory_limit(slow, 64 << 20))
        cluster.start().move_leader(slow)
        with delayed_syncs(slow, 0.2):
            write_large_values(follower, 400)
        assert slow.running(), slow.log_tail()
        cluster.same_hash()
