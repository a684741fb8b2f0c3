"""A learner that serves clients, and one that takes the place of a dead voter."""

import contextlib
import time

import grpc
import pytest

from etcdtest.cluster import Cluster, Member, Watching, Writer
from etcdtest.rpc import lease
from etcdtest.waiting import throughout, until
from syncs import delayed_syncs

QUICK = {"heartbeat": 50, "election": 500}
# Members are added at once, and not only five seconds after the start.
LENIENT = ["--strict-reconfig-check=false"]
SPARE_AFTER = 1.5
# A spare that was going to act has done so by then.
LONG_ENOUGH = SPARE_AFTER + 1


def voters(at: Member) -> set[int]:
    """As this member knows them, also without a quorum."""
    return {one.ID for one in at.call("MemberList").members if not one.isLearner}


def ids(*members: Member) -> set[int]:
    return {member.id for member in members}


def with_spare(clusters, seconds: float = SPARE_AFTER, flags=LENIENT) -> tuple[Cluster, Member, Member, Member, Member]:
    """The cluster, its leader, the two followers and the spare."""
    cluster = clusters("ours", "ours", "ours", flags=flags, **QUICK)
    spare = cluster.join("ours", learner=True, flags=[f"--spare-after={seconds}s"])
    leader = cluster.leader()
    return cluster, leader, *cluster.others(leader, spare), spare


def test_a_learner_serves_all_calls_only_with_the_flag(clusters):
    cluster = clusters("ours", flags=LENIENT, **QUICK)
    voter, learner = cluster.any(), cluster.join("ours", learner=True)
    with pytest.raises(grpc.RpcError, match="rpc not supported for learner"):
        learner.put(b"key")
    learner.stop()
    learner.flags.append("--learner-serves-clients")
    learner.start()
    cluster.wait_health()
    with contextlib.closing(Watching(learner)) as watching:
        for number in range(50):
            voter.put(b"key", b"%d" % number)
            assert learner.get(b"key") == b"%d" % number
        granted = learner.call("LeaseGrant", TTL=600).ID
        learner.put(b"leased", b"at the learner", lease=granted)
        assert voter.get(b"leased") == b"at the learner"
        assert learner.call("LeaseTimeToLive", ID=granted, keys=True).keys == [b"leased"]
        renew = learner.client.stream_stream("/etcdserverpb.Lease/LeaseKeepAlive", lease.LeaseKeepAliveRequest, lease.LeaseKeepAliveResponse)
        assert next(renew(iter([lease.LeaseKeepAliveRequest(ID=granted)]))).TTL == 600
        watching.wait(learner.call("LeaseRevoke", ID=granted).header.revision)
        assert len(watching.order) == 52
    assert voters(learner) == ids(voter)


def test_the_spare_takes_the_place_of_a_dead_leader_which_learns_why_it_is_out(clusters):
    cluster, dead, one, other, spare = with_spare(clusters, flags=[])
    # The quorum stays at two, and both living voters stay: no step tolerates less than the one before.
    before, between, after = ids(dead, one, other), ids(one, other), ids(one, other, spare)
    writer = Writer(cluster, pause=0.005)
    writer.wait_for(10)
    seen = [voters(one)]

    def is_replaced():
        if (now := voters(one)) != seen[-1]:
            seen.append(now)
        return spare.id in now

    killed = time.monotonic()
    dead.kill()
    until(is_replaced, lambda: f"the spare takes the place: {seen}\n{cluster.tails()}", pause=0.001)
    assert time.monotonic() - killed > SPARE_AFTER - 0.5
    assert seen in ([before, between, after], [before, after])

    dead.spawn()
    assert dead.wait_exit() == 0
    assert f'"spare-id":"{spare.id:x}"' in dead.log(), dead.log_tail()

    # The cluster survives the next failure too.
    cluster.members.remove(dead)
    one.kill()
    writer.wait_for(10)
    writer.stop()
    cluster.wait_health()
    writer.check(spare)


def test_a_frozen_voter_is_replaced_only_when_there_is_a_quorum_again(clusters):
    cluster, leader, one, other, spare = with_spare(clusters)
    before = ids(leader, one, other)
    one.kill()
    other.pause()
    throughout(LONG_ENOUGH, lambda: voters(leader) == before and spare.call("Status").isLearner, cluster.tails)
    one.start()
    until(lambda: voters(leader) == ids(leader, one, spare), cluster.tails)
    other.resume()
    assert other.wait_exit() == 0
    assert f'"spare-id":"{spare.id:x}"' in other.log(), other.log_tail()


def test_a_spare_that_is_dead_or_behind_takes_no_place_until_it_has_caught_up(clusters):
    cluster, leader, one, dead, spare = with_spare(clusters)
    before = ids(leader, one, dead)
    spare.kill()
    dead.kill()
    throughout(LONG_ENOUGH, lambda: voters(leader) == before, cluster.tails)
    dead.start()
    spare.start()
    cluster.wait_health([dead])
    writer = Writer(cluster, pause=0.005)
    with delayed_syncs(spare, 600):
        writer.wait_for(20)
        dead.kill()
        throughout(LONG_ENOUGH, lambda: voters(leader) == before, cluster.tails)
    until(lambda: voters(leader) == ids(leader, one, spare), cluster.tails)
    writer.stop()


def test_a_voter_that_returns_in_time_stays_and_the_spare_is_not_promoted_automatically(clusters):
    automatic = ["--learner-auto-promote", "--learner-auto-promote-after=1s"]
    cluster, leader, one, away, _ = with_spare(clusters, seconds=3, flags=[*LENIENT, *automatic])
    before = ids(leader, one, away)
    away.pause()
    throughout(1, lambda: voters(leader) == before, cluster.tails)
    away.resume()
    throughout(3, lambda: voters(leader) == before, cluster.tails)


def test_a_time_below_two_election_timeouts_is_refused(stopped):
    stopped.flags.append("--spare-after=1500ms")
    stopped.spawn()
    assert stopped.wait_exit() != 0
    assert "spare-after" in stopped.log()
