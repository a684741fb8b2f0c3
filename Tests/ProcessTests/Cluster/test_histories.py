"""Two histories of one cluster meet: a newcomer is fenced and keeps its data, and a cluster in service keeps serving."""

import re
import shutil
import subprocess

import pytest

from etcdtest import ctl, paths, utl
from etcdtest.cluster import PROGRAMS
from etcdtest.founders import answering_at
from etcdtest.pair import http
from etcdtest.waiting import PATIENCE, until

FORCE = "--force-new-cluster"


@pytest.fixture
def grown(clusters):
    """As kubeadm builds it: the flags of the first member name only itself."""
    cluster = clusters("ours", flags=["--strict-reconfig-check=false"])
    grow(cluster)
    cluster.any().put(b"k", b"v")
    cluster.same_hash()
    return cluster


def grow(cluster, kind="ours") -> list:
    for _ in range(2):
        cluster.join(kind)
        cluster.wait_health()
    return cluster.members[-2:]


def restore(member, snapshot, *flags) -> None:
    member.forget()
    utl.utl(
        "snapshot", "restore", snapshot, "--data-dir", member.data, "--name", member.name, "--initial-cluster", member.initial_cluster,
        "--initial-advertise-peer-urls", member.peer_url, "--initial-cluster-token", member.cluster.token, *flags)


def wait_fenced(*members) -> None:
    for member in members:
        until(lambda member=member: "is fenced" in str(member.answer("Range", key=b"k", serializable=True, timeout=2)), member.log)
        assert [http(member.endpoint + path)[0] for path in ("/health", "/readyz", "/livez")] == [503, 503, 200]
        assert member.metric('etcd_swift_status{status="fenced"}') == 1


def wait_split_brain(*members) -> None:
    for member in members:
        until(lambda member=member: member.metric("etcd_swift_split_brain") == 1, member.log)
        until(lambda member=member: "etcdserver: split brain" in str(member.call("Status").errors), member.log)
        until(lambda member=member: member.put(b"during split brain"), member.log)


@pytest.mark.parametrize("way", ["wiped", "restored", "forced"])
def test_a_member_that_began_anew_yields_to_the_majority_that_starts_after_it(grown, tmp_path, way):
    first, *others = grown.members
    snapshot = utl.save(first, tmp_path / "snapshot")
    for member in grown.members:
        member.kill()
    if way == "forced":
        first.flags.append(FORCE)
    elif way == "restored":
        restore(first, snapshot)
    else:
        first.forget()
    first.start()
    # A restore or a forced start would be the cluster after a write.
    key = b"own" if way == "wiped" else b"k"
    if way == "wiped":
        until(lambda: first.put(key, b"v"), first.log)
    others[0].spawn()
    until(lambda: "the cluster has no leader" in others[0].log(), others[0].log)
    others[1].start()
    wait_fenced(first)
    grown.wait_health(others)
    assert [(member.get(b"k"), member.get(b"own")) for member in others] == [(b"v", None)] * 2

    for member in grown.members:
        member.kill()
    first.flags = [flag for flag in first.flags if flag != FORCE]
    first.spawn()
    wait_fenced(first)
    first.kill()
    first.flags.append(FORCE)
    first.start()
    assert until(lambda: first.get(key), first.log) == b"v"


def test_an_empty_member_serves_nothing_while_one_with_the_data_dials_it(grown):
    first, second, third = grown.members
    for member in (first, third):
        member.kill()
    first.forget()
    first.spawn()
    until(lambda: "this member is empty and serves no clients" in first.log(), first.log)
    assert first.answer("Put", key=b"k").code == "UNAVAILABLE"
    assert second.get(b"k", serializable=True) == b"v"


@pytest.mark.parametrize("others", ["ours", "3.5.16"])
def test_a_member_that_is_dialled_while_it_starts_does_not_take_its_peers_for_another_history(clusters, others):
    cluster = clusters("ours", others, others, heartbeat=10, election=2000)
    member, leader, _ = cluster.members
    cluster.move_leader(leader)
    # The leader's frequent heartbeats meet each start. The member's own interval is how long it waits for its connections.
    member.flags.append("--heartbeat-interval=400")
    for _ in range(20):
        member.kill()
        leader.put(b"k")
        member.start()
        member.put(b"k")
        assert "diverged" not in member.log() and member.metric("etcd_swift_members_of_other_origin") == 0


@pytest.mark.parametrize("kind", ["ours", "3.5.16"])
def test_a_copy_from_when_a_member_was_the_only_voter_yields_to_the_majority(clusters, tmp_path, kind):
    cluster = clusters(kind, flags=["--strict-reconfig-check=false"])
    [first] = cluster.members
    first.put(b"k", b"old")
    first.stop()
    image = shutil.copytree(first.data, tmp_path / "image")
    first.start()
    others = grow(cluster, kind)
    first.kill()
    until(lambda: others[0].put(b"k", b"new"), cluster.tails)
    first.forget()
    shutil.move(image, first.data)
    first.binary, first.kind = PROGRAMS["ours"], "ours"
    first.spawn()
    wait_fenced(first)
    assert others[0].get(b"k") == b"new"


def test_a_removed_member_that_began_anew_reports_split_brain_when_its_address_is_added_again(grown):
    first, *others = grown.members
    former = first.id
    first.kill()
    first.forget()
    until(lambda: others[0].call("MemberRemove", ID=former), grown.tails)
    first.start()
    until(lambda: first.put(b"own"), first.log)
    until(lambda: others[0].call("MemberAdd", peerURLs=[first.peer_url], isLearner=True), grown.tails)
    wait_split_brain(first, *others)
    assert others[0].get(b"k") == b"v"


def test_an_empty_start_that_has_grown_and_the_old_majority_both_report_split_brain(grown):
    first, *old = grown.members
    for member in grown.members:
        member.kill()
    grown.members = [first]
    try:
        first.forget()
        first.start()
        until(lambda: first.put(b"own"), first.log)
        new = grow(grown)
    finally:
        grown.members += old
    new[1].kill()
    for member in old:
        member.spawn()
    wait_split_brain(first, *old)
    assert until(lambda: new[0].get(b"own") is not None, new[0].log)
    grown.wait_health(old)
    assert old[0].get(b"k") == b"v"


def test_a_forced_cluster_with_new_members_ignores_the_flag_and_fences_the_old_majority(grown):
    first, *old = grown.members
    for member in grown.members:
        member.kill()
    grown.members = [first]
    try:
        first.flags.append(FORCE)
        first.start()
        new = grow(grown)
    finally:
        grown.members += old
    first.kill()
    until(lambda: new[0].put(b"k", b"meanwhile"), grown.tails)
    first.start()
    assert "--force-new-cluster is ignored" in first.log()
    assert until(lambda: first.get(b"k"), first.log) == b"meanwhile"
    for member in old:
        member.spawn()
    wait_fenced(*old)
    grown.wait_health([first, *new])


def test_a_copy_that_is_forced_at_its_own_address_works_beside_the_original(grown, clusters):
    first, other = grown.members[0], clusters("ours", start=False, flags=["--strict-reconfig-check=false"])
    [copy] = other.members
    first.stop()
    shutil.copytree(first.data, copy.data)
    first.start()
    copy.flags.append(FORCE)
    other.start()
    assert f"etcdctl member update {copy.id:x} --peer-urls={copy.peer_url}" in copy.log()
    copy.call("MemberUpdate", ID=copy.id, peerURLs=[copy.peer_url])
    # Its new members replay the log, which names the original's.
    grow(other)
    for cluster in (grown, other):
        cluster.check_serving()


def test_members_that_were_restored_without_their_flags_start_only_alone_and_the_tools_count_the_clusters(three, tmp_path):
    snapshot = utl.save(three.any(), tmp_path / "snapshot")
    for member in three.members:
        member.kill()
        member.forget()
        utl.utl("snapshot", "restore", snapshot, "--data-dir", member.data)
    for member in three.members:
        member.spawn()
        assert member.wait_exit() == 1
        assert "was restored without --initial-cluster" in member.log() and f"--initial-cluster {member.initial_cluster}" in member.log()
        listed, member.initial_cluster = member.initial_cluster, re.search(r"start it with --initial-cluster=([^\"\s]+)", member.log())[1]
        member.start()
        until(lambda member=member: member.put(b"alone"), member.log)
        member.stop()
        member.initial_cluster = listed
        member.start()
        until(lambda member=member: "the stored membership has only this member" in member.log(), member.log)
    endpoints = ",".join(member.address for member in three.members)
    done = subprocess.run(
        [paths.ETCDCTL, "--endpoints", endpoints, "doctor", "--observe=500ms"], capture_output=True, text=True, timeout=PATIENCE,
        env=ctl.environment())
    assert done.returncode != 0 and "3 clusters have the id" in " ".join(done.stdout.split()), done


def test_the_term_does_not_fall_with_a_restore(clusters, tmp_path):
    cluster = clusters("ours")
    [member] = cluster.members

    def restart() -> int:
        member.kill()
        member.start()
        return until(lambda: member.put(b"k"), member.log).header.raft_term

    saved = max(restart(), restart())
    snapshot = utl.save(member, tmp_path / "snapshot")
    later = restart()
    for flags, least in (([], saved), (["--bump-revision=1000", "--mark-compacted"], later)):
        member.kill()
        restore(member, snapshot, *flags)
        assert restart() >= least


def test_the_term_does_not_fall_when_a_member_is_forced_that_has_missed_elections(three):
    survivor, *others = three.members
    survivor.kill()
    for member in others * 2:
        until(lambda member=member: member.put(b"k"), three.tails)
        three.move_leader(member)
    term = until(lambda: others[0].put(b"k"), three.tails).header.raft_term
    for member in others:
        member.kill()
    survivor.flags.append(FORCE)
    survivor.start()
    assert until(lambda: survivor.put(b"k"), survivor.log).header.raft_term > term


def test_a_member_that_is_forced_beside_a_majority_of_official_members_stays_their_member(clusters):
    cluster = clusters("ours", "3.5.16", "3.5.16")
    first, *others = cluster.members
    first.put(b"k", b"v")
    first.kill()
    cluster.wait_health(others)
    first.flags.append(FORCE)
    first.start()
    assert "--force-new-cluster is ignored" in first.log()
    cluster.check_serving()


def test_a_member_that_was_removed_before_the_forced_start_makes_no_majority(three):
    first, second, removed = three.members
    first.put(b"k", b"v")
    three.same_hash()
    assert removed.id
    removed.kill()
    three.leader()
    three.remove(removed)
    three.wait_health()
    three.stop()
    three.members.append(removed)
    first.flags.append(FORCE)
    first.start()
    for member in (removed, second):
        member.spawn()
    until(lambda: all(not member.running() or "the cluster has no leader" in member.log() for member in (removed, second)), three.tails)
    assert until(lambda: first.get(b"k"), first.log) == b"v"


@pytest.mark.parametrize("way", ["wiped", "forced"])
def test_a_member_that_begins_anew_at_the_import_from_etcd_yields(clusters, way):
    cluster = clusters("3.5.16", flags=["--strict-reconfig-check=false"])
    first, others = cluster.members[0], grow(cluster, "3.5.16")
    first.put(b"k", b"v")
    cluster.same_hash()
    cluster.stop()
    for member in cluster.members:
        member.binary, member.kind = PROGRAMS["ours"], "ours"
    if way == "wiped":
        first.forget()
    else:
        first.flags.append(FORCE)
    first.start()
    for member in others:
        member.spawn()
    wait_fenced(first)
    cluster.wait_health(others)
    assert [member.get(b"k") for member in others] == [b"v"] * 2


def test_a_member_that_etcd_has_forced_yields_after_the_import(clusters):
    cluster = clusters("3.5.16", "3.5.16", "3.5.16")
    first, *others = cluster.members
    first.put(b"k", b"v")
    cluster.same_hash()
    cluster.stop()
    first.flags.append(FORCE)
    first.start().stop()
    first.flags.remove(FORCE)
    for member in cluster.members:
        member.binary, member.kind = PROGRAMS["ours"], "ours"
        member.spawn()
    wait_fenced(first)
    cluster.wait_health(others)
    assert [member.get(b"k") for member in others] == [b"v"] * 2


def test_a_forced_member_yields_to_a_new_majority_that_has_taken_writes(three):
    first, *others = three.members
    first.put(b"k", b"v")
    three.stop()
    for member in others:
        member.forget()
        member.spawn()
    with answering_at(first.peer_url, like=others[0]):
        three.wait_health(others)
    others[0].put(b"own")
    first.flags.append(FORCE)
    first.spawn()
    assert first.wait_exit() == 1 and "left from the earlier one" in first.log()
    others[1].put(b"after")
