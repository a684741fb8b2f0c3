"""Members that v2 keys have filled survive the transfer of those keys to a follower."""

import contextlib

import pytest

from etcdtest.cluster import SHORT_LOG
from etcdtest.machine import memory_limit
from etcdtest.pair import http
from etcdtest.waiting import until


@pytest.mark.parametrize("version", ["3.5", "3.6"])
def test_a_follower_receives_the_v2_keys_of_a_full_leader(clusters, version):
    cluster = clusters("ours", "ours", "ours", start=False, flags=[*SHORT_LOG, f"--max-cluster-version={version}"])
    with contextlib.ExitStack() as stack:
        for member in cluster.members:
            stack.enter_context(memory_limit(member, 128 << 20))
        leader, (follower, _) = cluster.start().leader(), cluster.followers()
        until(lambda: http(f"{leader.endpoint}/v2/keys/first", "PUT", b"value=1")[0] < 300, leader.log_tail)
        follower.stop()
        count = next(number for number in range(5000) if http(f"{leader.endpoint}/v2/keys/{number}", "PUT", b"value=" + b"x" * 40_000)[0] != 201)
        assert count > 100
        follower.start()
        until(lambda: http(f"{follower.endpoint}/v2/keys/{count - 1}")[0] == 200, cluster.tails)
        assert follower.snapshots_received > 0
        assert cluster.running() == cluster.members
