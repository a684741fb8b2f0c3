"""A restore or a forced start that has acknowledged a write fences the members that have missed it, until it is undone."""

import json
import re
import shutil
import subprocess

import pytest

from etcdtest import ctl, paths, utl
from etcdtest.pair import http
from etcdtest.waiting import PATIENCE, throughout, until
from test_bad_disk import contents
from test_histories import FORCE, grow, restore, wait_fenced

LENIENT = ["--strict-reconfig-check=false"]


def kill(members) -> None:
    for member in members:
        member.kill()


def spawn(members) -> None:
    for member in members:
        member.spawn()


def findings(members) -> list[dict]:
    command = [paths.ETCDCTL, "--endpoints", ",".join(member.address for member in members), "doctor", "--observe=500ms", "-w", "json"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE, env=ctl.environment())
    return json.loads(done.stdout or "{}").get("findings", [])


def take_image(member, place):
    member.stop()
    image = shutil.copytree(member.data, place)
    member.start()
    return image


def boot(member, image) -> None:
    member.kill()
    member.forget()
    shutil.move(image, member.data)
    member.spawn()


@pytest.mark.parametrize("way", ["forced", "restored"])
def test_the_old_majority_is_fenced_after_the_first_write_and_doctor_names_what_only_it_has(clusters, tmp_path, way):
    cluster = clusters("ours", flags=LENIENT)
    first, old = cluster.members[0], grow(cluster)
    first.put(b"shared", b"v")
    snapshot = utl.save(first, tmp_path / "snapshot")
    first.kill()
    until(lambda: old[0].put(b"only-old"), cluster.tails)
    for member in old:
        member.stop()
    if way == "forced":
        first.flags.append(FORCE)
    else:
        restore(first, snapshot, "--bump-revision=1000", "--mark-compacted")
    first.start().put(b"k", b"new")
    first.kill()
    first.start()
    spawn(old)
    wait_fenced(*old)
    assert first.get(b"k") == b"new"

    def named() -> list[str]:
        return [one["evidence"] for one in findings([first, old[0]]) if one["name"] == "fenced" and "keys" in one["evidence"]]

    [evidence] = until(named, "the finding")
    assert "has taken precedence" in evidence and evidence.endswith('of the keys "only-old"')
    kill(cluster.members)
    spawn(old)
    wait_fenced(*old)


def test_requests_that_change_nothing_are_no_first_write_and_restarts_of_the_fenced_member_stop_nobody(three):
    first, *others = three.members
    revision = first.put(b"k", b"v").header.revision
    kill(three.members)
    first.flags.append(FORCE)
    first.start()
    first.flags.remove(FORCE)
    first.call("DeleteRange", key=b"missing")
    first.call("Compact", revision=revision)
    spawn(others)
    for _ in range(5):
        wait_fenced(first)
        first.kill()
        first.spawn()
    three.wait_health(others)


def test_upstream_members_exit_only_after_the_first_write(clusters):
    cluster = clusters("ours", "3.5.16", "3.5.16")
    first, second, _ = cluster.members
    first.put(b"k", b"v")
    kill(cluster.members)
    first.flags.append(FORCE)
    first.start()
    second.spawn()
    until(lambda: "is starting a new election" in second.log() or not second.running(), second.log)
    assert first.answer("Put", key=b"k", lease=7).code == "NOT_FOUND"
    assert second.running()
    first.put(b"k", b"new")
    second.wait_exit()
    assert "permanently removed" in second.log()


def test_a_forced_start_that_is_stopped_at_once_has_changed_no_file(three):
    first = three.members[0]
    first.put(b"k", b"v")
    three.stop()

    def is_stopped_in_time() -> bool:
        before = contents(first.data)
        first.spawn()
        until(lambda: http(first.peer_url + "/members")[0] == 200, first.log)
        first.stop()
        is_in_time = "has no data to save" in first.log()
        assert not is_in_time or contents(first.data) == before
        return is_in_time

    image = shutil.copytree(first.data, three.directory / "image")
    first.flags.append(FORCE)
    for _ in range(10):
        if is_stopped_in_time():
            return
        first.forget()
        shutil.copytree(image, first.data)
    pytest.fail(first.log())


def test_images_of_removed_members_exit_and_the_last_voter_goes_on(clusters, tmp_path):
    cluster = clusters("ours", flags=LENIENT)
    first, others = cluster.members[0], grow(cluster)
    images = [take_image(member, tmp_path / member.name) for member in others]
    cluster.move_leader(first)
    for member in others:
        until(lambda member=member: first.call("MemberRemove", ID=member.id), cluster.tails)
    first.put(b"k", b"new")
    kill(others)
    for member, image in zip(others, images, strict=True):
        boot(member, image)
    assert [member.wait_exit() for member in others] == [0, 0]
    assert first.get(b"k") == b"new"


def test_an_image_of_a_forced_member_does_not_stop_the_cluster_that_was_restored_from_it(clusters, tmp_path):
    cluster = clusters("ours", flags=LENIENT)
    [first] = cluster.members
    first.stop()
    first.flags.append(FORCE)
    first.start().put(b"k", b"old")
    first.flags.remove(FORCE)
    image = take_image(first, tmp_path / "image")
    snapshot = utl.save(first, tmp_path / "snapshot")
    first.kill()
    restore(first, snapshot)
    first.start().put(b"k", b"new")
    others = grow(cluster)
    boot(first, image)
    # If the others reach it only after it has entered service, they could be a copy of it.
    until(lambda: "serves no clients" in first.log() or "split brain" in first.log(), first.log)
    assert until(lambda: others[0].get(b"k"), cluster.tails) == b"new"


def test_images_of_both_followers_do_not_outvote_their_leader(clusters, tmp_path):
    cluster = clusters("ours", "ours", "ours", election=3000)
    leader, *others = cluster.members
    leader.put(b"k", b"old")
    cluster.move_leader(leader)
    images = [take_image(member, tmp_path / member.name) for member in others]
    leader.put(b"k", b"new")
    cluster.same_hash()
    kill(others)
    for member, image in zip(others, images, strict=True):
        # On a busy machine they would otherwise elect before the leader has reached them.
        member.flags.append("--initial-election-tick-advance=false")
        boot(member, image)
    assert until(lambda: others[0].get(b"k"), cluster.tails) == b"new"


def recover_while_the_others_are_down(clusters, tmp_path):
    """Returns the cluster, whose last two members are fenced, and the original directory of its first member."""
    # The members replay their writes while they are fenced.
    cluster = clusters("ours", flags=[*LENIENT, "--backend-batch-interval=1h"])
    first, old = cluster.members[0], grow(cluster)
    snapshot = utl.save(first, tmp_path / "snapshot")
    for member in cluster.members * 2:
        member.put(b"k", b"original")
    kill(cluster.members)
    original = shutil.copytree(first.data, tmp_path / "original")
    restore(first, snapshot)
    first.start().put(b"k", b"restored")
    spawn(old)
    wait_fenced(*old)
    return cluster, original


def test_a_fence_outlasts_a_stop_of_the_recovery_and_ends_when_the_original_directory_is_back(clusters, tmp_path):
    cluster, original = recover_while_the_others_are_down(clusters, tmp_path)
    first, *old = cluster.members
    first.kill()
    throughout(7, lambda: all(member.metric('etcd_swift_status{status="fenced"}') == 1 for member in old), cluster.tails, pause=0.5)
    boot(first, original)
    cluster.check_serving()
    assert [member.get(b"k") for member in cluster.members] == [b"original"] * 3
    cluster.same_hash()


def test_fenced_members_serve_again_by_the_advice_when_the_recovery_is_given_up(clusters, tmp_path):
    cluster, _ = recover_while_the_others_are_down(clusters, tmp_path)
    first, *old = cluster.members
    first.kill()
    assert "cluster keep" in old[0].log() and "cluster keep" in until(lambda: findings(old), "the finding")[0]["cure"]
    kill(old)
    spawn(old)
    for member in old:
        wait_fenced(member)
    throughout(20, lambda: old[0].answer("Range", key=b"k", timeout=1).code != "OK", "a fence that outlasts the recovered member", pause=1)
    utl.run(paths.ETCDCTL, "--endpoints", old[0].address, "cluster", "keep", "--yes", env=ctl.environment())
    assert until(lambda: old[0].get(b"k"), cluster.tails) == b"original"
    until(lambda: old[0].put(b"k", b"later"), cluster.tails)
    assert [until(lambda member=member: member.get(b"k"), cluster.tails) for member in old] == [b"later"] * 2


def test_the_design_notes_have_the_rules_of_the_code():
    source = (paths.ROOT / "Sources/Core/Histories/Rules/HistoryRule.swift").read_text()
    rules = re.findall(r'^    case \w+ = "(.*)"', source, re.M)
    notes = (paths.ROOT / "docs/develop/design.md").read_text()
    assert len(rules) > 10
    assert re.findall(r"^\| ([a-z ]+) \| (?:forced start|newcomer|any member) \|", notes, re.M) == rules
