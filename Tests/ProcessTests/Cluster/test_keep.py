"""`etcdctl cluster keep` ends a fence or a wait, and the choice lasts."""

import re

import pytest

from etcdtest import ctl, paths, utl
from etcdtest.waiting import until
from test_histories import FORCE, grow, restore, wait_fenced, wait_split_brain
from test_recoveries import LENIENT, boot, findings, kill, spawn, take_image


def keep(members, *flags, code=0):
    endpoints = ",".join(member.address for member in members)
    done = utl.run(paths.ETCDCTL, "--endpoints", endpoints, "cluster", "keep", *flags, code=code, env=ctl.environment())
    return done.stdout + done.stderr


def follow_the_log(member):
    arguments = until(lambda: re.search(r"run etcdctl (\S+ cluster keep)", member.log()), member.log)[1].split()
    return utl.run(paths.ETCDCTL, *arguments, "--yes", env=ctl.environment()).stdout


def check_serve(members, value):
    for member in members:
        assert until(lambda member=member: member.get(b"k"), member.log) == value


@pytest.mark.parametrize("way", ["forced", "restored"])
def test_the_old_majority_is_kept_through_a_power_cut_and_the_return_of_the_recovery(clusters, tmp_path, way):
    cluster = clusters("ours", flags=LENIENT)
    first, old = cluster.members[0], grow(cluster)
    snapshot = utl.save(first, tmp_path / "snapshot")
    first.put(b"k", b"old")
    cluster.same_hash()
    kill(cluster.members)
    if way == "forced":
        first.flags.append(FORCE)
    else:
        restore(first, snapshot)
    first.start().put(b"k", b"recovered")
    first.flags = [flag for flag in first.flags if flag != FORCE]
    spawn(old)
    wait_fenced(*old)
    assert "have different data" in keep(cluster.members, "--yes", code=128)
    kill(cluster.members)
    spawn(old)
    wait_fenced(*old)

    plan = keep(old[:1], "--dry-run")
    assert f"The other side: {first.peer_url}" in plan
    assert "can fence" not in plan
    assert "add --yes" in keep(old[:1], code=128)
    assert follow_the_log(old[0]).count("keeps its data") == 2
    check_serve(old, b"old")
    assert "Nothing to do" in keep(old)

    kill(old)
    first.start()
    spawn(old)
    wait_split_brain(*cluster.members)
    check_serve(old, b"old")
    check_serve([first], b"recovered")
    assert "its next write can fence" in keep([first], "--dry-run")


@pytest.mark.parametrize(("met", "unmet"), [("ours", "3.5.16"), ("3.5.16", "ours")])
def test_the_choice_holds_against_members_of_the_other_program_that_were_down(clusters, tmp_path, met, unmet):
    cluster = clusters("ours", flags=LENIENT, kind_flags={"ours": ["--max-cluster-version=3.5"]})
    first = cluster.members[0]
    first.put(b"k", b"kept")
    image = take_image(first, tmp_path / "image")
    returning = [*grow(cluster, unmet), cluster.join(unmet)]
    running = cluster.join(met)
    cluster.same_hash()
    kill([first, *returning])
    boot(first, image)
    until(lambda: running.peer_url in keep([first], "--dry-run"), first.log)
    keep([first], "--yes")
    running.kill()
    check_serve([first], b"kept")

    spawn(returning)
    wait_split_brain(first)
    check_serve([first], b"kept")


def test_a_kept_member_is_not_forced_while_the_overruled_recovery_runs(clusters):
    cluster = clusters("ours", flags=LENIENT)
    first, (second, _) = cluster.members[0], grow(cluster)
    cluster.same_hash()
    kill(cluster.members)
    first.flags.append(FORCE)
    first.start().put(b"k", b"recovered")
    second.spawn()
    wait_fenced(second)
    keep([second], "--yes")
    second.kill()
    second.flags.append(FORCE)
    second.spawn()
    until(lambda: f"{FORCE} is ignored, because member {first.id:x} has already been forced" in second.log(), second.log)


def test_a_permanent_fence_of_a_single_voter_ends_for_root_only(clusters, tmp_path):
    cluster = clusters("ours", flags=[*LENIENT, "--bcrypt-cost=4"])
    first = cluster.members[0]
    first.put(b"k", b"alone")
    for user in ("root", "alice"):
        first.call("UserAdd", name=user, password="secret")
    first.call("UserGrantRole", user="root", role="root")
    first.call("AuthEnable")
    image = take_image(first, tmp_path / "image")
    as_root = [paths.ETCDCTL, "--endpoints", first.address, "--user=root:secret", "--command-timeout=60s"]
    utl.run(*as_root, "auth", "disable")
    others = grow(cluster)
    first.put(b"k", b"grown")
    boot(first, image)
    wait_fenced(first)
    until(lambda: any(f"says member {other.id:x} at {other.peer_url}" in first.log() for other in others), first.log)

    for login in ([], ["--user=alice:secret"], ["--user=root:wrong"]):
        keep([first], "--yes", *login, code=1)
    wait_fenced(first)
    keep([first], "--yes", "--user=root:secret")
    utl.run(*as_root, "auth", "disable")
    first.kill()
    first.spawn()
    wait_split_brain(*cluster.members)
    check_serve([first], b"alone")
    check_serve(others, b"grown")


def test_a_kept_image_stays_apart_from_its_former_learner_after_it_has_grown(clusters, tmp_path):
    cluster = clusters("ours", flags=LENIENT)
    first, learner = cluster.members[0], cluster.join("ours", learner=True)
    image = take_image(first, tmp_path / "image")
    until(lambda: first.call("MemberPromote", ID=learner.id), cluster.tails)
    others = [learner, cluster.join("ours")]
    cluster.wait_health()
    first.kill()
    until(lambda: learner.put(b"k", b"discarded"), cluster.tails)
    boot(first, image)
    wait_fenced(first)
    assert f"{learner.name} at" not in keep([first], "--dry-run")
    assert "have different data" in keep([first, learner], "--yes", code=128)

    kill(others)
    keep([first], "--yes")
    for _ in range(12):
        until(lambda: first.put(b"k", b"kept"), first.log)
    added = cluster.join("ours")
    spawn(others)
    wait_split_brain(first, learner)
    check_serve([first, added], b"kept")
    check_serve(others, b"discarded")


def test_a_learner_with_newer_data_than_its_reverted_voter_exits_and_keeps_its_data(clusters, tmp_path):
    cluster = clusters("ours", flags=LENIENT)
    first, learner = cluster.members[0], cluster.join("ours", learner=True)
    image = take_image(first, tmp_path / "image")
    first.put(b"k", b"discarded")
    until(lambda: learner.get(b"k", serializable=True), learner.log)
    learner.stop()
    boot(first, image)
    for _ in range(12):
        until(lambda: first.put(b"kept"), first.log)
    learner.spawn()
    assert learner.wait_exit() == 1
    assert "as after a start from an old disk image" in learner.log()
    assert first.get(b"k") is None
    first.kill()
    learner.spawn()
    assert until(lambda: learner.get(b"k", serializable=True), learner.log) == b"discarded"
    assert learner.get(b"kept", serializable=True) is None


def test_a_waiting_member_is_kept_while_its_peer_runs(clusters):
    cluster = clusters("ours", flags=LENIENT)
    first, (second, third) = cluster.members[0], grow(cluster)
    first.put(b"k", b"old")
    cluster.same_hash()
    kill([first, third])
    first.forget()
    first.spawn()
    until(lambda: "serves no clients" in first.log(), first.log)
    [finding] = until(lambda: [one for one in findings([first]) if one["name"] == "fenced"], "the finding")
    assert "it waits while a peer has other data" in finding["evidence"]
    assert f"--endpoints={first.address} cluster keep" in finding["cure"] and second.peer_url in finding["cure"]
    until(lambda: "waits, and is EMPTY" in keep([first], "--dry-run"), first.log)
    follow_the_log(first)
    until(lambda: first.put(b"k", b"new"), first.log)
    assert second.get(b"k", serializable=True) == b"old"


def test_members_that_wait_for_an_upstream_peer_of_another_revision_refuse_the_command(clusters, tmp_path):
    cluster = clusters("ours", "ours", "3.5.16")
    *restored, upstream = cluster.members
    restored[0].put(b"k", b"saved")
    cluster.same_hash()
    snapshot = utl.save(restored[0], tmp_path / "snapshot")
    kill(restored)
    for member in restored:
        restore(member, snapshot)
    spawn(restored)
    until(lambda: "has a lower revision" in restored[0].log(), restored[0].log)
    assert "cannot be overruled" in keep(restored[:1], "--yes", code=1)
    [cure, *_] = until(lambda: [one["cure"] for one in findings(restored[:1]) if one["name"] == "fenced"], "the finding")
    assert "cluster keep" not in cure and "follow the advice there" in cure and "wait until this member resumes" in cure
    assert "restore the cluster from this member's data directory" in cure and FORCE not in cure
    upstream.kill()
    check_serve(restored, b"saved")


def test_a_kept_recovery_reports_split_brain_before_its_first_write(clusters):
    cluster = clusters("ours", flags=LENIENT)
    first, old = cluster.members[0], grow(cluster)
    first.put(b"k", b"shared")
    cluster.same_hash()
    kill(cluster.members)
    first.flags.append(FORCE)
    first.start()
    spawn(old)
    wait_fenced(first)
    keep([first], "--yes")
    until(lambda: old[0].put(b"k", b"later"), old[0].log)
    until(lambda: first.metric("etcd_swift_split_brain") == 1, first.log)
    check_serve([first], b"shared")
    check_serve(old, b"later")


def test_the_log_does_not_offer_the_command_to_a_member_that_would_refuse_it(three, tmp_path):
    """All members were restored from the same snapshot, so the peers of the one that is restored again have its own history."""
    first, others = three.members[0], three.members[1:]
    snapshot = utl.save(first, tmp_path / "snapshot")
    kill(three.members)
    for member in three.members:
        restore(member, snapshot)
    spawn(three.members)
    until(lambda: first.put(b"k", b"v"), first.log)
    three.same_hash()
    kill([first])
    restore(first, snapshot)
    until(lambda: others[0].put(b"k", b"later"), others[0].log)
    first.spawn()
    # A message from before the peers' first answers may still offer the command.
    until(lambda: 'To keep the earlier data, stop this member, and replace it"' in first.log(), first.log)
    until(lambda: "own peers reject it" in keep([first], "--dry-run", code=1), first.log)


def test_an_image_that_was_taken_after_keep_is_fenced_by_the_cluster_that_has_grown_since(clusters, tmp_path):
    cluster = clusters("ours", flags=LENIENT)
    first = cluster.members[0]
    image = take_image(first, tmp_path / "image")
    discarded = grow(cluster)
    first.kill()
    boot(first, image)
    wait_fenced(first)
    kill(discarded)
    keep([first], "--yes")
    until(lambda: first.put(b"k", b"kept"), first.log)
    cluster.members[1:] = []
    later_image = take_image(first, tmp_path / "later-image")
    grown = grow(cluster)
    first.kill()
    until(lambda: grown[0].put(b"k", b"new"), cluster.tails)
    boot(first, later_image)
    wait_fenced(first)
    for member in discarded:
        member.close()
