"""A change of the leader lengthens a lease as little as possible, and never ends it before the time that its holder was told."""

import contextlib
import queue
import time

import grpc
import pytest

from etcdtest.proxy import Proxy
from etcdtest.rpc import lease
from etcdtest.waiting import PATIENCE, until
from syncs import delayed_syncs

LONG_TTL, SHORT_TTL = 600, 3


class Renewals:
    """One stream, which an error ends."""

    def __init__(self, client, lease_id: int):
        self.request, self.requests = lease.LeaseKeepAliveRequest(ID=lease_id), queue.Queue()
        stream = client.stream_stream("/etcdserverpb.Lease/LeaseKeepAlive", lease.LeaseKeepAliveRequest, lease.LeaseKeepAliveResponse)
        self.call = stream(iter(self.requests.get, None), timeout=PATIENCE)

    def send(self) -> None:
        self.requests.put(self.request)

    def receive(self) -> int:
        return next(self.call).TTL

    def renew(self) -> int:
        self.send()
        return self.receive()

    def close(self) -> None:
        self.requests.put(None)
        self.call.cancel()


def seconds_left(cluster, lease_id: int) -> int:
    return cluster.leader().call("LeaseTimeToLive", ID=lease_id).TTL


def move_on(cluster) -> None:
    cluster.move_leader(cluster.members[(cluster.members.index(cluster.leader()) + 1) % 3])


def test_a_lease_that_nobody_renews_ends_while_the_leadership_moves(three):
    """etcd 20273. There every new leader starts the time again, and here none leads for as long as the lease lasts."""
    asker, began = three.any(), time.monotonic()
    asker.put(b"owner", b"dead", lease=asker.call("LeaseGrant", TTL=SHORT_TTL).ID)
    until(lambda: move_on(three) or asker.get(b"owner") is None, "the end of the lease", deadline=10 * SHORT_TTL, pause=0.3)
    assert time.monotonic() - began >= SHORT_TTL, "it ended early"


def test_a_rolling_restart_does_not_lengthen_a_lease(clusters):
    """etcd 20273. Each member stops while it leads. Times to live are whole seconds, rounded down."""
    cluster = clusters("ours", "ours", "ours", election=2000)
    began = time.monotonic()
    held = cluster.any().call("LeaseGrant", TTL=LONG_TTL).ID
    granted = time.monotonic()
    until(lambda: seconds_left(cluster, held) < LONG_TTL - 2, "two seconds of the lease to pass")
    for member in cluster.members:
        cluster.move_leader(member)
        member.stop()
        member.start()
        cluster.wait_health()
        at_most = LONG_TTL - (time.monotonic() - granted) + 1
        left = seconds_left(cluster, held)
        assert LONG_TTL - (time.monotonic() - began) - 1 <= left <= at_most, f"after the restart of {member}"


def test_a_leader_that_stops_before_it_has_the_deadlines_waits_for_them(clusters):
    """Its predecessor tells them only when it has applied an entry of the new term, and has a slow disk."""
    cluster = clusters("ours", "ours", "ours", election=6000)
    leader, successor = cluster.leader(), cluster.followers()[0]
    held = leader.call("LeaseGrant", TTL=LONG_TTL).ID
    until(lambda: seconds_left(cluster, held) < LONG_TTL - 3, "three seconds of the lease to pass")
    with delayed_syncs(leader, 0.3):
        leader.call("MoveLeader", targetID=successor.id)
        successor.stop()
    assert seconds_left(cluster, held) < LONG_TTL - 2


def test_a_crash_lengthens_a_lease_by_its_time_to_live_at_most_and_ends_none_early(clusters):
    """etcd adds the election timeout too."""
    cluster = clusters("ours", "ours", "ours", election=2000)
    leader, follower = cluster.leader(), cluster.followers()[0]
    long, short = (follower.call("LeaseGrant", TTL=ttl).ID for ttl in (LONG_TTL, SHORT_TTL + 2))
    follower.put(b"owner", b"me", lease=short)
    until(lambda: seconds_left(cluster, short) <= SHORT_TTL, "a second of the lease to pass")
    # Only the leader knows of this renewal.
    with contextlib.closing(Renewals(leader.client, short)) as renewals:
        asked = time.monotonic()
        told = renewals.renew()
    leader.kill()
    assert told == SHORT_TTL + 2 and LONG_TTL - PATIENCE < seconds_left(cluster, long) <= LONG_TTL
    until(lambda: follower.get(b"owner") is None, "the end of the short lease")
    assert time.monotonic() - asked >= told, "it ended early"


@pytest.mark.parametrize("fate", ["killed", "frozen"])
def test_renewals_at_a_follower_and_through_the_proxy_outlive_the_leader(three, fate):
    leader, follower = three.leader(), three.followers()[0]
    held = follower.call("LeaseGrant", TTL=LONG_TTL).ID
    with contextlib.ExitStack() as stack:
        proxy = stack.enter_context(Proxy("grpc", three)).start()
        clients = follower.client, stack.enter_context(contextlib.closing(proxy.connect()))
        streams = [stack.enter_context(contextlib.closing(Renewals(client, held))) for client in clients]
        assert [stream.renew() for stream in streams] == [LONG_TTL] * 2
        leader.freeze()
        for stream in streams:
            stream.send()
        if fate == "killed":
            # The follower has passed the renewal on by the time that it has answered a few later calls.
            for _ in range(20):
                follower.call("Status")
            leader.kill()
        # The proxy may answer from a renewal of a moment ago, with the time that is left of it.
        assert streams[0].receive() == LONG_TTL and streams[1].receive() > LONG_TTL - PATIENCE
        assert all(stream.renew() > LONG_TTL - PATIENCE for stream in streams)


def test_a_leader_that_is_cut_off_acknowledges_no_renewal(parted):
    """The next leader would not know of it, and could end the lease before the time that the holder was told."""
    cluster, network = parted
    leader = cluster.leader()
    rest = cluster.others(leader)
    with contextlib.closing(Renewals(leader.client, leader.call("LeaseGrant", TTL=LONG_TTL).ID)) as renewals:
        assert renewals.renew() == LONG_TTL
        for member in rest:
            network.cut(member, leader)
        # Not earlier: the last confirmation counts for half a heartbeat interval, and the next leader allows for that.
        cluster.leader(among=rest)
        renewals.send()
        until(lambda: leader.call("Status").leader != leader.id, "the leader to step down")
        # An answer that has come by now is read before the end of the stream.
        leader.kill()
        with pytest.raises(grpc.RpcError):
            renewals.receive()
