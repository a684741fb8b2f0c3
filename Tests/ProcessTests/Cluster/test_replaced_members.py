"""Members of a running cluster are added, removed and replaced, and some have lost their disk."""

import pytest

from etcdtest.cluster import KIND, SHORT_LOG, Writer, patiently
from etcdtest.waiting import until

pytestmark = pytest.mark.bounded(600)


def test_a_removed_member_ends_with_status_zero_and_cannot_come_back(three):
    gone = three.followers()[0]
    rest = three.others(gone)
    rest[0].put(b"k", b"v")
    three.remove(gone)
    assert gone.wait_exit() == 0, gone.log_tail()
    rest[0].put(b"k", b"w")
    # With its data it learns that it is no longer a member.
    gone.spawn()
    assert gone.wait_exit() is not None
    assert "removed" in gone.log(), gone.log_tail()
    # Without its data, it is unknown to the others.
    gone.forget()
    gone.state = "existing"
    gone.spawn()
    assert gone.wait_exit() not in (0, None) and gone.process.returncode > 0, gone.log_tail()
    three.same_hash()
    assert len(rest[0].call("MemberList").members) == 2


def test_the_leader_can_be_removed(three):
    leader = three.leader()
    rest = three.others(leader)
    leader.put(b"k", b"v")
    three.remove(leader)
    assert leader.wait_exit() == 0, leader.log_tail()
    three.leader(other_than=leader)
    rest[0].put(b"k", b"w")
    assert rest[1].get(b"k") == b"w"
    three.same_hash()


def test_a_lost_disk_with_state_new_is_refused(three):
    """A member that lost its disk also lost its votes, so it must not take part under its old name as if it were new."""
    lost = three.followers()[0]
    rest = three.others(lost)
    for number in range(20):
        rest[0].put(b"k%d" % number, b"v")
    identity = lost.id
    lost.kill()
    lost.forget()
    lost.spawn()
    assert lost.wait_exit() > 0, lost.log_tail()
    said = lost.log().lower()
    if KIND == "ours":
        for word in ("member", "remove", "add", "existing"):
            assert word in said, f"it does not say how to replace the member: {lost.log_tail()}"
    else:
        assert "already been bootstrapped" in said, lost.log_tail()
    # The advice in its log works.
    patiently(lambda: rest[0].call("MemberRemove", ID=identity))
    three.members.remove(lost)
    new = three.join(KIND)
    three.wait_health()
    assert new.get(b"k7") == b"v"
    three.same_hash()


def test_two_lost_disks_with_state_new_do_not_make_a_second_cluster(three):
    """etcd #12227: the two would be a majority without memory, and the third would lose acknowledged writes."""
    if KIND != "ours":
        pytest.skip("etcd lets them")
    kept, *lost = three.members
    for number in range(20):
        kept.put(b"k%d" % number, b"v")
    for number in range(5):
        kept.put(b"later", b"%d" % number)
    three.same_hash()
    for member in lost:
        member.kill()
        member.forget()
    for member in lost:
        member.spawn()
    for member in lost:
        assert member.wait_exit() > 0, member.log_tail()
    assert kept.running()
    assert kept.call("Range", key=b"k", range_end=b"l", count_only=True, serializable=True).count == 20
    # etcd's way to continue with the remaining member.
    kept.kill()
    kept.flags.append("--force-new-cluster")
    kept.start()
    kept.flags.remove("--force-new-cluster")
    assert kept.call("Range", key=b"k", range_end=b"l", count_only=True).count == 20


def test_force_new_cluster_keeps_the_data_and_forgets_the_others(three):
    kept, *lost = three.members
    for number in range(20):
        kept.put(b"k%d" % number, b"v")
    # At once: its log does not say yet that the last entry is committed.
    for member in three.members:
        member.kill()
    for member in lost:
        three.members.remove(member)
    kept.flags.append("--force-new-cluster")
    kept.start()
    assert [member.ID for member in kept.call("MemberList").members] == [kept.id]
    assert kept.call("Range", key=b"k", range_end=b"l", count_only=True).count == 20
    kept.put(b"alone", b"1")
    kept.kill()
    kept.flags.remove("--force-new-cluster")
    kept.start()
    assert kept.get(b"alone") == b"1"
    joined = three.join(KIND)
    three.wait_health()
    assert joined.get(b"k7") == b"v" and joined.get(b"alone") == b"1"
    three.same_hash()


def test_a_learner_catches_up_by_snapshot_and_is_promoted(clusters):
    cluster = clusters(KIND, KIND, KIND, flags=SHORT_LOG)
    for number in range(300):
        cluster.members[number % 3].put(b"k%03d" % number, b"v" * 100)
    learner = cluster.join(KIND, learner=True)
    until(lambda: learner.revision >= 301, lambda: f"the learner's data:\n{learner.log_tail()}")
    assert learner.call("Status").isLearner
    refused = learner.answer("Range", key=b"k000")
    assert (refused.code, refused.details) == ("FAILED_PRECONDITION" if KIND == "ours" else "UNAVAILABLE", "etcdserver: rpc not supported for learner")
    assert learner.get(b"k000", serializable=True) == b"v" * 100
    patiently(lambda: cluster.members[0].call("MemberPromote", ID=learner.id))
    until(lambda: not learner.call("Status").isLearner, "the learner's promotion")
    learner.put(b"k000", b"promoted")
    assert all(member.get(b"k000") == b"promoted" for member in cluster.members)
    cluster.same_hash()
    # It counts as a voter: with one of four members down there is still a majority, and it may lead.
    cluster.members[0].kill()
    cluster.leader()
    cluster.move_leader(learner)
    learner.put(b"k001", b"led")
    cluster.members[0].start()
    cluster.same_hash()


def test_a_joining_member_that_is_killed_before_it_has_any_data_joins_at_its_next_start(clusters):
    """It did not know the others any more, and refused them for ever. With two voters, the cluster had no majority then."""
    cluster = clusters(KIND)
    cluster.any().put(b"k", b"v")
    new = cluster.announce(KIND)
    new.spawn()
    until((new.data / "member/wal").exists, lambda: f"{new} joins:\n{new.log_tail()}", pause=0.001)
    new.kill()
    new.start()
    cluster.wait_health()
    assert new.get(b"k") == b"v"


def test_every_member_replaced_one_by_one_under_load(clusters):
    cluster = clusters(KIND, KIND, KIND, flags=SHORT_LOG)
    writer = Writer(cluster, pause=0.01)
    for old in list(cluster.members):
        writer.wait_for(40)
        new = cluster.join(KIND)
        cluster.wait_health(among=[new])
        cluster.remove(old)
        assert old.wait_exit() == 0, old.log_tail()
        old.close()
    writer.wait_for(40)
    writer.stop()
    cluster.same_hash()
    for member in cluster.members:
        writer.check(member)
    assert len(cluster.members[0].call("MemberList").members) == 3
