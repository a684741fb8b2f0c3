"""A follower passes a burst of lease renewals on to the leader over few connections, and to one of ours by whichever way Raft's messages take."""

import contextlib
import queue

import pytest

from etcdtest.relay import Links
from etcdtest.rpc import lease
from etcdtest.server import free_port
from etcdtest.waiting import PATIENCE

LEASES = range(1, 1501)
TTL = 600


def renew_all(member):
    requests = queue.Queue()
    for number in LEASES:
        requests.put(lease.LeaseKeepAliveRequest(ID=number))
    stream = member.client.stream_stream("/etcdserverpb.Lease/LeaseKeepAlive", lease.LeaseKeepAliveRequest, lease.LeaseKeepAliveResponse)
    answers = stream(iter(requests.get, None), timeout=PATIENCE)
    try:
        return {answer.ID: answer.TTL for _, answer in zip(LEASES, answers, strict=False)}
    finally:
        requests.put(None)
        answers.cancel()


@pytest.mark.parametrize("kind", ["ours", "3.5.16"])
def test_a_burst_of_renewals_shares_connections(clusters, kind):
    # The time-out of a request grows with that of an election.
    cluster = clusters(kind, "ours", "ours", start=False, election=5000)
    leader, follower, _ = cluster.members
    with contextlib.closing(Links([leader])) as links:
        cluster.start().move_leader(leader)
        for grant in [leader.client.unary("LeaseGrant").future(lease.LeaseGrantRequest(ID=number, TTL=TTL), PATIENCE) for number in LEASES]:
            grant.result()
        # So the renewals come faster than their answers.
        links.slow_down(0.02, 0)
        assert renew_all(follower) == dict.fromkeys(LEASES, TTL)
        assert links.before[leader].count_connections(b"POST /leases") in ([0] if kind == "ours" else range(1, 97))


def test_a_leader_that_cannot_be_dialled_renews_leases(three):
    moved, follower, _ = three.members
    follower.call("LeaseGrant", ID=1, TTL=TTL)
    moved.kill()
    moved.peer_listen_port = free_port()
    moved.start()
    three.move_leader(moved)
    assert renew_all(follower) == dict.fromkeys(LEASES, 0) | {1: TTL}
    assert follower.call("LeaseTimeToLive", ID=1).grantedTTL == TTL


def test_a_long_list_of_keys_reaches_a_follower(three):
    follower, keys = three.followers()[0], [b"%d" % number * 100_000 for number in range(4)]
    follower.call("LeaseGrant", ID=1, TTL=TTL)
    for key in keys:
        follower.put(key, lease=1)
    assert sorted(follower.call("LeaseTimeToLive", ID=1, keys=True).keys) == keys
