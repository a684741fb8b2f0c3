"""Members that can't reach each other, in network namespaces. Skipped with the reason where these can't be created."""

import pytest

from etcdtest.cluster import Writer
from etcdtest.waiting import until

pytestmark = pytest.mark.bounded(600)


def refuses(member, method, **fields) -> None:
    got = member.answer(method, timeout=8, **fields)
    assert got.code in ("UNAVAILABLE", "DEADLINE_EXCEEDED"), got


def test_a_leader_cut_off_from_the_others_neither_writes_nor_reads(parted):
    cluster, network = parted
    leader = cluster.leader()
    rest = cluster.others(leader)
    leader.put(b"k", b"before")
    for member in rest:
        network.part(leader, member)
    new = cluster.leader(among=rest, other_than=leader)
    new.put(b"k", b"after")
    refuses(leader, "Range", key=b"k")
    refuses(leader, "Put", key=b"k", value=b"lost")
    until(lambda: leader.call("Status").leader == 0, "the cut off leader to step down")
    network.heal()
    until(lambda: leader.answer("Range", key=b"k", timeout=10).code == "OK", "the healed member")
    assert leader.get(b"k") == b"after"
    cluster.same_hash()


def test_a_follower_cut_off_comes_back_without_an_election(parted):
    """Pre-vote: the follower asks before it raises its term, and its requests reach no member."""
    cluster, network = parted
    for number in range(4):
        leader = cluster.leader()
        term = leader.call("Status").raftTerm
        away, stays = cluster.followers()
        for member in (leader, stays):
            network.part(away, member)
        until(lambda: away.call("Status").leader == 0, "the follower to miss its leader")
        for _ in range(50):
            stays.put(b"k", b"%d" % number)
        network.heal()
        until(lambda: away.answer("Range", key=b"k", timeout=10).code == "OK", "the healed member")
        assert away.get(b"k") == b"%d" % number
        cluster.same_hash()
        if cluster.leader().call("Status").raftTerm == term:
            return
        # A pause of the machine also causes elections, but not every time.
    raise AssertionError("every return of the follower came with an election")


@pytest.mark.parametrize("ways", ["both ways", "from the leader", "to the leader"])
def test_one_follower_and_the_leader_cannot_reach_each_other(parted, ways):
    """The third member reaches both: writes continue under either leader, and nothing acknowledged is lost."""
    cluster, network = parted
    writer = Writer(cluster)
    writer.wait_for(20)
    leader = cluster.leader()
    follower = cluster.followers()[0]
    if ways != "to the leader":
        network.cut(leader, follower)
    if ways != "from the leader":
        network.cut(follower, leader)
    # A put to the member that is cut off takes the writer three seconds.
    writer.wait_for(6)
    network.heal()
    writer.wait_for(20)
    writer.stop()
    cluster.leader()
    cluster.same_hash()
    for member in cluster.members:
        writer.check(member)


def test_no_member_reaches_another(parted):
    cluster, network = parted
    first, second, third = cluster.members
    first.put(b"k", b"before")
    # The others learn with the next heartbeat that this is committed.
    cluster.same_hash()
    for one, other in ((first, second), (first, third), (second, third)):
        network.part(one, other)
    for member in cluster.members:
        until(lambda: member.call("Status").leader == 0, f"{member} without a leader")
    refuses(second, "Put", key=b"k", value=b"no")
    assert [member.get(b"k", serializable=True) for member in cluster.members] == [b"before"] * 3
    network.heal()
    cluster.leader()
    cluster.wait_health()
    third.put(b"k", b"after")
    assert [member.get(b"k") for member in cluster.members] == [b"after"] * 3
    cluster.same_hash()
