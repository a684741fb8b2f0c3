"""No message leads an operator to remove a healthy member, or the last copy of the data."""

import pytest

from etcdtest.cluster import SHORT_LOG, Member
from etcdtest.waiting import until


@pytest.mark.parametrize("flags", [[], SHORT_LOG], ids=["whole log", "log after a snapshot"])
@pytest.mark.parametrize("joiner", ["ours", "3.5.16"])
def test_the_disk_of_a_removed_member_founds_a_cluster(clusters, flags, joiner):
    """etcd 13848."""
    cluster = clusters("ours", "ours", "ours", flags=flags, kind_flags={"ours": ["--max-cluster-version", "3.5"]})
    last = cluster.leader()
    for number in range(80):
        last.put(b"k", b"%d" % number)
    former = last.id
    cluster.remove(last)
    assert last.wait_exit() == 0
    assert "Remove it only if that cluster is healthy" in last.log()
    for member in cluster.members:
        member.close()
    cluster.members = [last]

    last.flags.append("--force-new-cluster")
    last.start()
    last.stop()
    last.flags.pop()
    last.start()
    (listed,) = until(lambda: last.call("MemberList").members, "the members")
    assert listed.ID != former and list(listed.peerURLs) == [last.peer_url]
    last._id = listed.ID
    assert cluster.join(joiner).get(b"k") == b"79"
    cluster.check_serving()


@pytest.mark.parametrize("state", ["new", "existing"])
def test_a_second_process_with_the_settings_of_a_member_does_not_advise_removing_it(three, state):
    healthy = three.members[0]
    twin = Member(three, "ours", "twin")
    twin.name, twin.state, twin.initial_cluster = healthy.name, state, healthy.initial_cluster
    twin.flags += ["--initial-advertise-peer-urls", healthy.peer_url]
    twin.spawn()
    assert twin.wait_exit() == 1
    assert "must not be removed" in twin.log() and "member remove" not in twin.log()
    three.check_serving()


def test_a_member_that_answers_at_the_address_of_a_new_one_is_not_taken_for_it(three):
    """While the new member's address leads to an old member, the others must not learn the old one's data directory as the new one's."""
    old = three.members[0]
    new = three.announce("ours", learner=True)
    old.stop()
    own_flags = list(old.flags)
    old.flags += ["--listen-peer-urls", f"{old.peer_url},{new.peer_url}", "--log-level", "debug"]
    for member in three.others(old):
        member.stop()
        member.flags += ["--log-level", "debug"]
        member.spawn()
    old.start()
    for member in three.others(old):
        until(lambda member=member: "to field mismatch" in member.log(), "a dial that reaches the old member")
    old.stop()
    old.flags = own_flags
    old.start()
    new.start()
    assert not any("lost its data" in member.log() for member in three.members)
