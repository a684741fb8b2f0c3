"""Three members as real processes: what clients see while members are killed, paused or cut off.

`CLUSTER_OF=3.5.16` runs the same tests on the official etcd, which shows whether a test requires more than etcd provides.
"""

import queue
import random
import time

import grpc
import pytest

from etcdtest.cluster import KIND, SHORT_LOG, Watching, Writer
from etcdtest.pair import SEED, http
from etcdtest.rpc import kv, lease
from etcdtest.waiting import PATIENCE, until

THREE = (KIND, KIND, KIND)

pytestmark = pytest.mark.bounded(600)


# Reading and writing anywhere

def test_a_put_at_any_member_is_read_at_every_other(three):
    for number, writer in enumerate(three.members):
        for round in range(5):
            key, value = b"k%d" % number, b"%d" % round
            revision = writer.put(key, value).header.revision
            for reader in three.members:
                answer = reader.call("Range", key=key)
                # Linearizable reads must return it at once, at any member.
                assert answer.kvs[0].value == value and answer.header.revision >= revision
                assert answer.header.member_id == reader.id
    assert three.same_hash() == 16
    assert len({member.call("Status").header.cluster_id for member in three.members}) == 1
    for member in three.members:
        assert http(member.endpoint + "/health")[0] == 200


def test_members_have_the_same_hash_although_one_has_forgotten_that_of_the_last_compaction(three):
    restarted, other = three.followers()
    revision = restarted.put(b"k", b"v").header.revision
    restarted.call("Compact", revision=revision, physical=True)
    for member in three.members:
        until(lambda member=member: member.metric("etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count") == 1, member.log)
    restarted.stop()
    restarted.start()
    assert restarted.call("HashKV", revision=revision).compact_revision > other.call("HashKV", revision=revision).compact_revision
    assert three.same_hash() == revision


def test_every_member_reports_the_same_leader_term_and_members(three):
    def agreed():
        statuses = [member.call("Status") for member in three.members]
        assert not any(status.isLearner for status in statuses)
        return len({(status.leader, status.raftTerm) for status in statuses}) == 1 and statuses[0].leader in {one.id for one in three.members}
    until(agreed, three.tails)
    for member in three.members:
        def listed():
            return {(one.ID, one.name, tuple(one.peerURLs), tuple(one.clientURLs)) for one in member.call("MemberList").members}
        # Attributes of a member reach the others a little later.
        until(lambda: listed() == {(one.id, one.name, (one.peer_url,), (one.endpoint,)) for one in three.members},
              lambda: f"names and addresses of all at {member}: {listed()}")


def test_linearizable_reads_at_a_follower_are_never_behind(three):
    """One member writes; the others are asked at once and must already have the write."""
    writer, *readers = three.members
    for number in range(100):
        writer.put(b"counter", b"%d" % number)
        assert readers[number % 2].get(b"counter") == b"%d" % number


# The leader fails

def writes_resume(cluster) -> float:
    """Seconds from the leader's failure to the first answer to a put that was sent after it, at any other member.

    A put is sent to every other member every 20 ms, because a put that was forwarded to the failed leader is lost.
    """
    leader = cluster.leader()
    survivors = cluster.others(leader)
    for member in survivors:
        member.put(b"before", b"1")
    leader.kill()
    began, sent = time.monotonic(), []
    while time.monotonic() - began < PATIENCE:
        for member in survivors:
            sent.append(member.client.unary("Put").future(kv.PutRequest(key=b"after", value=b"1"), timeout=PATIENCE))
        time.sleep(0.02)
        if any(future.done() and future.exception() is None for future in sent):
            took = time.monotonic() - began
            break
    else:
        raise AssertionError(f"no writes after the leader's death:\n{cluster.tails()}")
    for future in sent:
        future.cancel()
    leader.start()
    cluster.leader()
    cluster.wait_health()
    return took


@pytest.mark.timed
def test_writes_resume_within_two_election_timeouts_of_the_leaders_death(clusters):
    """The election timeout is so long that a slow machine hardly matters. A member's own timeout is between one and two of them.
    A split vote, or a pause of the machine, makes an attempt last longer, so only the better two of five attempts count."""
    cluster = clusters(*THREE, heartbeat=200, election=2000)
    took = []
    while len(took) < 5 and sum(one < 2 * cluster.election_seconds for one in took) < 2:
        took.append(writes_resume(cluster))
    print(f"writes resumed after {', '.join(f'{one:.2f}' for one in took)} s of an election timeout of {cluster.election_seconds:.0f} s")
    assert sum(one < 2 * cluster.election_seconds for one in took) >= 2, took
    cluster.same_hash()


@pytest.mark.parametrize("by", ["log", "snapshot"])
def test_a_killed_leader_returns_and_catches_up(clusters, by):
    cluster = clusters(*THREE, flags=SHORT_LOG if by == "snapshot" else [])
    writer = Writer(cluster)
    writer.wait_for(20)
    dead = cluster.leader()
    dead.kill()
    cluster.leader()
    writer.wait_for(400)
    dead.start()
    writer.wait_for(20)
    writer.stop()
    cluster.same_hash()
    for member in cluster.members:
        writer.check(member)
    if by == "snapshot":
        assert dead.snapshots_received >= 1, dead.log_tail()
    # It also restarts from its own disk.
    dead.kill()
    dead.start()
    cluster.same_hash()
    writer.check(dead)


def test_members_killed_in_turn_under_load_lose_nothing(clusters):
    cluster = clusters(*THREE, flags=SHORT_LOG)
    draw = random.Random(f"{SEED}/turn")
    writers = [Writer(cluster, f"w{n}") for n in range(3)]
    for _ in range(6):
        victim = draw.choice(cluster.members)
        writers[0].wait_for(draw.choice([5, 30, 80]))
        victim.kill()
        writers[1].wait_for(draw.choice([5, 30, 80]))
        victim.start()
        cluster.leader()
    for writer in writers:
        writer.stop()
    cluster.same_hash()
    for writer in writers:
        writer.check(draw.choice(cluster.members))


def test_all_members_killed_at_once_come_back_with_everything(three):
    writer = Writer(three)
    writer.wait_for(100)
    for member in three.members:
        member.kill()
    writer.stop()
    for member in three.members:
        member.spawn()
    for member in three.members:
        member.wait_ready()
    three.leader()
    three.same_hash()
    for member in three.members:
        writer.check(member)


def test_two_of_three_lost_and_restarted(three):
    """etcd #12227: one member alone accepts no writes; the data is there when the others are back."""
    kept, *lost = three.members
    kept.put(b"before", b"1")
    for member in lost:
        member.kill()
    refused = kept.answer("Put", key=b"alone", value=b"1", timeout=8)
    assert refused.code in ("UNAVAILABLE", "DEADLINE_EXCEEDED"), refused
    assert kept.get(b"before", serializable=True) == b"1"
    assert kept.answer("Range", key=b"before", timeout=8).code in ("UNAVAILABLE", "DEADLINE_EXCEEDED")
    for member in lost:
        member.spawn()
    for member in lost:
        member.wait_ready()
    three.leader()
    kept.put(b"after", b"1")
    for member in three.members:
        assert member.get(b"before") == b"1" and member.get(b"after") == b"1"
    three.same_hash()


# Stalls

def test_a_stalled_leader_is_replaced_and_steps_down(three):
    """etcd #20418: after a pause the former leader may neither write nor answer a stale linearizable read."""
    leader = three.leader()
    leader.put(b"k", b"old")
    term = leader.call("Status").raftTerm
    leader.pause()
    rest = three.others(leader)
    new = three.leader(among=rest, other_than=leader)
    new.put(b"k", b"new")
    leader.resume()
    assert leader.get(b"k") == b"new"
    assert leader.call("Status").raftTerm > term
    leader.put(b"k", b"newer")
    assert all(member.get(b"k") == b"newer" for member in three.members)
    three.same_hash()


def test_reads_requested_before_a_stall_do_not_return_old_values(three):
    leader = three.leader()
    leader.put(b"k", b"old")
    leader.pause()
    asked = [leader.client.unary("Range").future(kv.RangeRequest(key=b"k"), timeout=PATIENCE) for _ in range(10)]
    new = three.leader(among=three.others(leader), other_than=leader)
    new.put(b"k", b"new")
    leader.resume()
    for future in asked:
        # Requested before the put and answered after it: each value was current at some time, but the old one must not follow the
        # new one.
        try:
            assert future.result().kvs[0].value in (b"old", b"new")
        except grpc.RpcError as error:
            assert error.code() == grpc.StatusCode.UNAVAILABLE, error
    assert leader.get(b"k") == b"new"


def test_a_stalled_follower_delays_no_other_member_and_catches_up(clusters):
    cluster = clusters(*THREE, flags=SHORT_LOG)
    stalled = cluster.followers()[0]
    rest = cluster.others(stalled)
    stalled.pause()
    for number in range(300):
        rest[number % 2].put(b"k%d" % number, b"v" * 1000)
    stalled.resume()
    assert stalled.call("Range", key=b"k", range_end=b"l", count_only=True).count == 300
    cluster.same_hash()


# Leases and watches

def test_a_lease_outlives_its_leader(three):
    """The new leader starts the lease's time again, so a lease never ends early."""
    began = time.monotonic()
    first = three.leader()
    first.call("LeaseGrant", TTL=5000, ID=1)
    first.call("LeaseGrant", TTL=4, ID=2)
    for number in (1, 2):
        first.put(b"k%d" % number, b"v", lease=number)
    first.kill()
    second = three.leader(other_than=first)
    for member in three.running():
        answer = member.call("LeaseTimeToLive", ID=1, keys=True)
        assert answer.grantedTTL == 5000 and 4500 < answer.TTL <= 5001 and list(answer.keys) == [b"k1"]
    until(lambda: second.get(b"k2") is None, "the end of the short lease")
    assert time.monotonic() - began >= 4, "it ended early"
    first.start()
    assert first.get(b"k2") is None and first.get(b"k1") == b"v"
    # Renewals through a follower must reach the leader.
    for member in three.members:
        stream = member.client.stream_stream(
            "/etcdserverpb.Lease/LeaseKeepAlive", lease.LeaseKeepAliveRequest, lease.LeaseKeepAliveResponse)
        asked = queue.Queue()
        call = stream(iter(asked.get, None), timeout=PATIENCE)
        asked.put(lease.LeaseKeepAliveRequest(ID=1))
        assert next(call).TTL == 5000
        asked.put(lease.LeaseKeepAliveRequest(ID=77))
        assert next(call).TTL == 0
        asked.put(None)
        assert member.answer("LeaseTimeToLive", ID=77).reply.TTL == -1
    three.members[0].call("LeaseRevoke", ID=1)
    assert all(member.get(b"k1") is None for member in three.members)
    three.same_hash()


def test_a_watch_continues_through_leader_changes_without_gap_or_repetition(three):
    first = three.leader()
    watched = three.others(first)[0]
    watching = Watching(watched)
    writer = Writer(three)
    writer.wait_for(50)
    first.kill()
    three.leader(other_than=first)
    writer.wait_for(50)
    first.start()
    three.leader()
    three.move_leader(watched)
    writer.wait_for(50)
    three.move_leader(three.others(watched)[0])
    writer.wait_for(50)
    writer.stop()
    last = watched.call("Range", key=b"\0", count_only=True).header.revision
    watching.wait(last)
    watching.close()
    assert watching.order == list(range(2, last + 1)), "a gap, a repetition or a wrong order"
    assert {key: revision for revision, events in watching.events.items() for _, key, *_ in events}.items() >= writer.acknowledged.items()


def test_a_watch_at_a_member_that_needs_a_snapshot_sees_every_event_once(clusters):
    """etcd #15271: events that a snapshot brought are sent from the history in it."""
    cluster = clusters(*THREE, flags=SHORT_LOG)
    behind = cluster.followers()[0]
    watching = Watching(behind)
    rest = cluster.others(behind)
    rest[0].put(b"first", b"1")
    watching.wait(2)
    behind.pause()
    for number in range(300):
        last = rest[number % 2].put(b"k%d" % (number % 7), b"%d" % number).header.revision
    behind.resume()
    watching.wait(last)
    watching.close()
    assert watching.order == list(range(2, last + 1))
    cluster.same_hash()


# Transfer

def test_the_leadership_is_transferred(three):
    for target in (*three.members, three.members[0]):
        three.move_leader(target)
        target.put(b"k", target.name.encode())
        assert all(member.get(b"k") == target.name.encode() for member in three.members)


@pytest.mark.timed
def test_a_leader_that_stops_transfers_its_leadership_first(clusters):
    """The others must not wait for an election timeout, which is long here."""
    cluster = clusters(*THREE, heartbeat=1000, election=10_000)
    took = []
    while not took or min(took) > 0.8 * cluster.election_seconds:
        assert len(took) < 3, f"the others had to wait for an election timeout: {took}"
        leader = cluster.leader()
        leader.put(b"k", b"v")
        for member in cluster.others(leader):
            member.id
        began = time.monotonic()
        assert leader.stop() in (0, -15)
        cluster.leader(other_than=leader).put(b"k", b"w")
        took.append(time.monotonic() - began)
        leader.start()
