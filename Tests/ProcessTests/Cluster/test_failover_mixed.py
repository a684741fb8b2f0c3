"""Leaders are killed in clusters with other releases. Clients may get errors, but no write runs twice and no acknowledged one is lost."""

import filecmp

import pytest

from counters import KILLS, Counters
from etcdtest import paths
from etcdtest.rpc import kv
from etcdtest.waiting import PATIENCE, until

# Each of these kills may take two election timeouts, and a client's timeout.
ROUNDS = max(1, KILLS // 100)
TIMING = {"heartbeat": 50, "election": 500}
# Longer than an election, so that a call still waits when a member could propose it again.
CLIENT_TIMEOUT_SECONDS = 1.5

EARLIER_RELEASE = pytest.param("earlier", marks=pytest.mark.skipif(not paths.EARLIER.exists(), reason=".ci/earlier.sh builds the last release"))
OTHER_RELEASES = pytest.mark.parametrize("other", ["3.5.16", EARLIER_RELEASE])


def kill_as_leader(cluster, counters: Counters, victim) -> None:
    cluster.move_leader(victim)
    counters.move_to(cluster.others(victim))
    victim.kill()
    counters.go_on()


@pytest.mark.parametrize("other", [EARLIER_RELEASE])
def test_a_rolling_upgrade_with_clean_stops_neither_loses_nor_doubles_a_write(clusters, other):
    """Clients also write to the member that stops. Each member leads before and after its upgrade."""
    assert not filecmp.cmp(paths.EARLIER, paths.OURS, shallow=False), "the last release is the program under test"
    cluster = clusters(other, other, other, **TIMING)
    with Counters(cluster, cluster.members, timeout=CLIENT_TIMEOUT_SECONDS) as counters:
        for member in cluster.members:
            cluster.move_leader(member)
            counters.go_on(calls=50)
            member.stop()
            counters.move_to(cluster.others(member))
            member.kind, member.binary = "ours", paths.OURS
            member.start()
            cluster.wait_health()
            cluster.move_leader(member)
            counters.move_to(cluster.members)
    counters.check()


@OTHER_RELEASES
@pytest.mark.bounded(300 + 120 * ROUNDS)
def test_a_rolling_upgrade_under_kills_neither_loses_nor_doubles_a_write(clusters, other):
    """While one member is upgraded and while two are, a leader of each release is killed."""
    cluster = clusters(other, other, other, **TIMING)
    with Counters(cluster, cluster.members, timeout=CLIENT_TIMEOUT_SECONDS) as counters:
        for member in cluster.members:
            kill_as_leader(cluster, counters, member)
            member.kind, member.binary = "ours", paths.OURS
            member.start()
            cluster.wait_health()
            for victim in [member, *cluster.members * (ROUNDS - 1)]:
                kill_as_leader(cluster, counters, victim)
                victim.start()
                cluster.wait_health()
        counters.move_to(cluster.members)
    counters.check()


@OTHER_RELEASES
def test_a_write_that_went_to_a_frozen_leader_is_proposed_again_only_if_that_leader_has_barriers(clusters, other):
    """Upstream's leader may pass a proposal on to its successor, so it is never certain that the proposal is lost."""
    cluster = clusters(other, "ours", "ours")
    leader, follower, _ = cluster.members
    cluster.move_leader(leader)
    cluster.wait_health()
    repeated = follower.metric("etcd_swift_proposals_repeated_total")
    leader.freeze()
    put = follower.client.unary("Put").future(kv.PutRequest(key=b"in doubt"), timeout=PATIENCE)
    cluster.leader(among=cluster.others(leader))
    follower.put(b"later")
    if other == "earlier":
        put.result()
        until(lambda: follower.metric("etcd_swift_proposals_repeated_total") == repeated + 1, "one repeated proposal")
    else:
        assert follower.metric("etcd_swift_proposals_repeated_total") == repeated and follower.get(b"in doubt") is None
    leader.resume()
    until(lambda: leader.put(b"last", timeout=5), "a write at the former leader")
    assert [one.version for one in follower.call("Range", key=b"in doubt").kvs] in ([], [1])
    put.cancel()
