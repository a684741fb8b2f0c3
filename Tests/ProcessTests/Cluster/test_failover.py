"""The leader fails, and clients at the other members get no error. Nothing else starts an election.

`KILLS=500` is the long run. Where the election timeout is long, a busy machine causes no election of its own.
"""

import contextlib
import threading
import time

import pytest

from counters import COUNTER, KILLS, Counters, executions
from etcdtest import ops, slowdisk
from etcdtest.relay import Links
from etcdtest.rpc import UNARY
from etcdtest.waiting import PATIENCE, until

THREE = ("ours", "ours", "ours")
REPEATED = "etcd_swift_proposals_repeated_total"


@pytest.fixture
def linked(clusters):
    """A cluster of three whose members reach each other through relays."""
    cluster = clusters(*THREE, start=False, election=2000)
    with contextlib.closing(Links(cluster.members)) as links:
        yield cluster.start(), links


def begin(member, method: str, **fields):
    return member.client.unary(method).future(UNARY[method][1](**fields), timeout=PATIENCE)


# No write is left in doubt

def test_the_check_finds_a_call_that_has_run_twice():
    once = {2: [(0, b"calls/0", b"0"), (0, COUNTER, b"1")], 3: [(0, b"calls/0", b"1")]}
    assert [answer.has_raised for answer in executions(once).values()] == [True, False]
    with pytest.raises(AssertionError, match="has run at revisions 2 and 4"):
        executions(once | {4: [(0, b"calls/0", b"0")]})


@pytest.mark.bounded(300 + 5 * KILLS)
def test_counters_at_followers_lose_nothing_and_get_no_error_while_leaders_are_killed(clusters):
    cluster = clusters(*THREE, election=2000)
    with Counters(cluster, cluster.members) as counters:
        for kill in range(KILLS):
            leader = cluster.leader()
            counters.move_to(cluster.others(leader))
            leader.kill()
            counters.go_on()
            assert not counters.errors, f"after kill {kill + 1}, of {leader}"
            leader.start()
            cluster.wait_health()
    counters.check()
    assert not counters.errors


@pytest.mark.parametrize("fate", ["killed", "frozen"])
def test_writes_that_the_lost_leader_never_read_are_proposed_again_and_answered(clusters, fate):
    cluster = clusters(*THREE, election=2000)
    leader, follower = cluster.leader(), cluster.followers()[0]
    for key in (b"put", b"deleted"):
        before = follower.put(key, b"old").header.revision
    follower.call("LeaseGrant", ID=1, TTL=600)
    leader.freeze()
    calls = [
        begin(follower, "Put", key=b"put", value=b"new", prev_kv=True),
        begin(follower, "DeleteRange", key=b"deleted", prev_kv=True),
        begin(follower, "Txn", compare=[ops.compare("VERSION", "EQUAL", b"created", 0)], success=[ops.put(b"created")]),
        # A second execution of any of these is an error.
        begin(follower, "Compact", revision=before),
        begin(follower, "LeaseRevoke", ID=1),
        begin(follower, "LeaseGrant", ID=2, TTL=600),
        begin(follower, "RoleAdd", name="role"),
    ]
    if fate == "killed":
        until(lambda: any(call.done() for call in calls) or follower.metric("etcd_server_proposals_pending") >= len(calls), "the proposals")
        leader.kill()
    put, deleted, created, *_ = [call.result() for call in calls]
    assert put.prev_kv.value == b"old" and [one.value for one in deleted.prev_kvs] == [b"old"] and created.succeeded
    assert sorted(one.header.revision for one in (put, deleted, created)) == [before + 1, before + 2, before + 3]
    until(lambda: follower.metric(REPEATED) > 0, "the count of repeated proposals")
    # A frozen leader finds the first proposals in its sockets.
    leader.start() if fate == "killed" else leader.resume()
    cluster.wait_health()
    assert leader.put(b"last").header.revision == before + 4
    assert [one.ID for one in leader.call("LeaseLeases").leases] == [2]
    cluster.same_hash()


def test_a_write_at_a_member_that_has_just_started_is_not_lost_with_the_leader(clusters):
    """The leader's first heartbeat comes by POST, because the member's own connections are slow to come up."""
    cluster = clusters(*THREE, start=False, heartbeat=2000, election=10000)
    with contextlib.closing(Links(cluster.members)) as links:
        leader, follower = cluster.start().leader(), cluster.followers()[0]
        follower.kill()
        connects = threading.Event()
        links.before[leader].stalls = (b"GET /raft/stream/", connects)
        follower.spawn()
        until(lambda: "elected leader" in follower.log(), follower.log)
        connects.set()
        follower.wait_ready()
        before = follower.put(b"k").header.revision
        leader.freeze()
        put = begin(follower, "Put", key=b"k")
        until(lambda: put.done() or follower.metric("etcd_server_proposals_pending") > 0, "the proposal")
        leader.kill()
        assert put.result().header.revision == before + 1


# Elections

def test_a_killed_leader_is_replaced_long_before_the_election_timeout(clusters):
    cluster = clusters(*THREE, election=5000)
    for _ in range(3):
        cluster.check_serving()
        leader, follower, term = cluster.leader(), cluster.followers()[0], cluster.term()
        began = time.monotonic()
        leader.kill()
        follower.put(b"k")
        assert time.monotonic() - began < 0.8 * cluster.election_seconds
        assert cluster.term() == term + 1
        leader.start()


def test_a_frozen_leader_is_replaced_in_exactly_one_term(three):
    for _ in range(3):
        three.check_serving()
        leader, term = three.leader(), three.term()
        leader.freeze()
        three.leader(among=three.others(leader)).put(b"k")
        leader.resume()
        three.wait_health()
        assert three.term() == term + 1


def test_a_leader_that_is_cut_off_is_replaced_in_exactly_one_term(parted):
    cluster, network = parted
    leader, term = cluster.leader(), cluster.term()
    rest = cluster.others(leader)
    with Counters(cluster, rest) as counters:
        counters.go_on()
        for member in rest:
            network.cut(leader, member)
        cluster.leader(among=rest)
        counters.go_on()
        network.heal()
        cluster.wait_health()
    counters.check()
    assert not counters.errors and cluster.term() == term + 1


def test_broken_connections_between_a_follower_and_the_leader_start_no_term_and_lose_no_write(linked):
    cluster, links = linked
    leader, term = cluster.leader(), cluster.term()
    with Counters(cluster, cluster.followers()) as counters:
        for follower in cluster.followers() * 3:
            counters.go_on()
            assert links.break_between(leader, follower)
        counters.go_on()
    counters.check()
    assert not counters.errors and cluster.term() == term


def test_one_follower_to_which_the_leader_looks_dead_starts_no_term(linked):
    """Its connections close and the leader's port refuses it, as after a kill. The other follower still hears the leader."""
    cluster, links = linked
    leader, term = cluster.leader(), cluster.term()
    misled, other = cluster.followers()
    cluster.check_serving()
    with Counters(cluster, [leader, other]) as counters:
        for member in (leader, misled):
            links.before[member].refuse()
        assert links.break_between(leader, misled)
        until(lambda: misled.call("Status").leader == 0, "the follower to give its leader up")
        counters.go_on(50)
        for member in (leader, misled):
            links.before[member].listen()
        cluster.wait_health()
    counters.check()
    assert not counters.errors and cluster.term() == term


def write_slowly(cluster, seconds_each: float) -> None:
    """Keeps all members writing for two election timeouts at least, and checks that no term starts."""
    term, began = cluster.term(), time.monotonic()
    with Counters(cluster, cluster.members) as counters:
        counters.go_on(round(2 * cluster.election_seconds / seconds_each))
    assert time.monotonic() - began > 1.5 * cluster.election_seconds, "the writes were not slowed down"
    assert not counters.errors and cluster.term() == term


def test_slow_disks_at_all_members_start_no_term(three):
    try:
        with slowdisk.slow_syncs(three.members, 0.3):
            write_slowly(three, seconds_each=0.3)
    except slowdisk.Unavailable as reason:
        pytest.skip(f"strace cannot attach here: {reason}")


def test_slow_links_with_jitter_start_no_term(clusters):
    cluster = clusters(*THREE, start=False)
    with contextlib.closing(Links(cluster.members)) as links:
        cluster.start()
        links.slow_down(0.1, jitter=0.05)
        write_slowly(cluster, seconds_each=0.2)
