"""What a release stored besides its keys keeps its meaning: checkpoints, fences, an operator's choice, kept copies, backups and the services' files.

The scenarios in Tests/Support/etcdtest/stored_scenarios.py say how each state came about. A test runs for each fixture that has its state.
"""

import json
import shutil
import subprocess
import sys
from unittest.mock import ANY

import pytest

from etcdtest import paths
from etcdtest.machines import Machines
from etcdtest.pair import http
from etcdtest.sites import SHUT_OUT
from etcdtest.stored_folder import Member, StoredFolder, kill, start, stop
from etcdtest.stored_scenarios import FORCE, certificates, keep, wait_split_brain, with_automatic_certificates
from etcdtest.waiting import until

ARCHIVES = sorted((paths.ROOT / "Tests/Fixtures").glob("written-by-*/*.tar.xz"))
BUMP = 1_000_000_000
# test_stored_formats.py opens these.
OF_DATA = {"stopped", "killed", "snapshot", "backup"}


def state_of(archive) -> str:
    return archive.name.removesuffix(".tar.xz")


def opens(*states: str, without=""):
    archives = [path for path in ARCHIVES if state_of(path) in states and path.parent.name != without]
    assert {state_of(path) for path in archives} == set(states)
    return pytest.mark.parametrize("archive", archives, ids=[f"{path.parent.name}/{state_of(path)}" for path in archives])


@pytest.fixture
def folder(archive, tmp_path):
    subprocess.run(["tar", "--extract", "--no-same-owner", "-f", archive, "-C", tmp_path], check=True)
    with StoredFolder(paths.OURS.parent, tmp_path) as made:
        yield made


@pytest.fixture
def facts(folder):
    """What the programs that wrote the fixture answered."""
    return json.loads((folder.path / "content.json").read_text())


def check(expected: dict, *members: Member) -> None:
    for member in members:
        own = {}
        if "members" in expected:
            [identity] = [identity for identity, name, *_ in expected["members"]["all"] if name == member.name]
            own = {"members": expected["members"] | {"own": identity}}
        assert member.content(expected) == expected | own, member.name


def check_continues(expected: dict, *members: Member) -> None:
    """The members have the content, accept a write, and have both after a kill."""
    start(*members)
    check(expected, *members)
    assert members[0].put(b"written today") > expected["keys"]["revision"]
    written = members[0].content(expected)
    assert written["keys"]["events"][:len(expected["keys"]["events"])] == expected["keys"]["events"]
    kill(*members)
    start(*members)
    check(written, *members)


def check_accepts_writes(members: list[Member]) -> None:
    revision = members[0].put(b"written today")
    assert [member.content()["keys"]["revision"] for member in members] == [revision] * len(members)


def check_restores(folder, source, expected: dict, *flags: str) -> None:
    """A restored cluster has new members."""
    member = folder.restore(source, Member(folder, "restored"), "--bump-revision=0", *flags).start()
    check({kind: found for kind, found in expected.items() if kind != "members"}, member)
    stop(member)
    shutil.rmtree(member.data)


def after_restore(saved: dict, archive, raised_to: int) -> dict:
    """The content of a restore that the fixture's writer has made. Later releases raise the revision and drop the history."""
    if archive.parent.name in ("written-by-337e6d72", "written-by-4ecbcca8"):
        return saved
    keys = {"revision": raised_to, "compacted": raised_to, "hash": ANY, "at the compaction": saved["keys"]["now"], "events": []}
    return saved | {"keys": saved["keys"] | keys}


def named(folder, *names: str) -> list[Member]:
    return [Member(folder, name) for name in names]


def spawn_fenced(*members: Member) -> None:
    for member in members:
        member.spawn()
    for member in members:
        member.wait_refusal("is fenced")


def test_every_archive_has_a_test():
    tests = [test for name, test in vars(sys.modules[__name__]).items() if name.startswith("test_")]
    opened = {path for test in tests for mark in getattr(test, "pytestmark", ()) if mark.args[0] == "archive" for path in mark.args[1]}
    assert opened == {path for path in ARCHIVES if state_of(path) not in OF_DATA}


def wait_version(member: Member, version: str) -> None:
    until(lambda: json.loads(http(member.endpoint + "/version")[2])["etcdcluster"] == version, member.log_tail)


@opens("checkpoints")
def test_a_checkpoint_for_scripts_stays_current_and_prepares_no_rollback(folder, facts):
    member = Member(folder, "file-only")
    check_restores(folder, member.data / "member/snap/db", facts["file-only"], "--skip-hash-check")
    check_continues(facts["file-only"], member)
    wait_version(member, "3.6.0")
    assert "rollback" not in folder.ctl([member], "cluster", "status")
    current = member.content()
    stop(member)
    check_restores(folder, member.data / "member/snap/db", current, "--skip-hash-check")


@opens("checkpoints")
@pytest.mark.parametrize(("name", "flags"), [("rollback", []), ("held", ["--max-cluster-version=3.5"]), ("migrated", [])])
def test_a_checkpoint_for_a_rollback_is_kept_without_the_flag(folder, facts, name, flags):
    member = Member(folder, name, *flags)
    check_continues(facts[name], member)
    until(lambda: f"A rollback of {name} is possible, to etcd 3.5" in folder.ctl([member], "cluster", "status"), member.log_tail)


@opens("checkpoints")
def test_a_checkpoint_for_a_held_version_is_removed_with_that_setting(folder, facts):
    member = Member(folder, "held").start()
    wait_version(member, "3.6.0")
    check(facts["held"], member)
    assert not (member.data / "member/snap/db").exists()


@opens("checkpoints")
def test_an_imported_database_and_its_former_file_have_the_data(folder, facts):
    member = Member(folder, "imported")
    check_continues(facts["imported"], member)
    check_restores(folder, member.data / "member/snap/bbolt.before-takeover", facts["imported"], "--skip-hash-check")


@opens("damaged")
def test_a_rebuilt_database_is_used_and_the_damaged_one_stays(folder, facts):
    member = Member(folder, "m1")
    damaged = (member.data / "member/snap/lmdb.damaged").read_bytes()
    check_continues(facts["m1"], member)
    assert (member.data / "member/snap/lmdb.damaged").read_bytes() == damaged


@opens("wiped")
def test_the_database_from_before_a_wipe_can_be_restored(folder, facts):
    member = Member(folder, "m1")
    check_continues(facts["m1"], member)
    check_restores(folder, shutil.copy(member.data / "member/snap/lmdb.before-wipe", folder.path), facts["before"], "--skip-hash-check")


@opens("added-again")
def test_the_data_from_before_a_member_was_added_again_can_be_restored(folder, facts):
    check_continues(facts["after"], *named(folder, "m1", "m2", "m3"))
    (kept,) = (folder.path / "m3").glob("removed-*")
    check_restores(folder, kept, facts["before"])


@opens("old-image")
def test_a_permanent_fence_holds_without_its_cause_until_an_operator_ends_it(folder, facts):
    first, *others = named(folder, "m1", "m2", "m3")
    spawn_fenced(first)
    folder.ctl([first], "cluster", "keep", "--yes")
    check(facts["image"], first)
    stop(first)
    check_continues(facts["grown"], *others)


@opens("refused-force")
def test_a_forced_start_that_was_refused_is_recognized(folder, facts):
    members = named(folder, "m1", "m2", "m3")
    members[2].flags.append(FORCE)
    start(*members)
    assert "it was also set at the previous start" in members[2].log()
    check(facts["old"], *members)


@opens("provisional")
def test_a_forced_member_without_a_write_yields_to_the_old_majority(folder, facts):
    forced, *old = named(folder, "m1", "m2", "m3")
    start(*old)
    check(facts["old"], *old)
    spawn_fenced(forced)
    check_accepts_writes(old)


@opens("fenced")
def test_fenced_members_know_the_other_side_and_have_their_data(folder, facts):
    forced, *old = named(folder, "m1", "m2", "m3")
    spawn_fenced(*old)
    assert f"The other side: {forced.peer_url}" in folder.ctl(old, "cluster", "keep", "--dry-run")
    keep(folder, old)
    check(facts["old"], *old)
    stop(*old)
    check(facts["forced"], forced.start())


# That release does not record whether the other side requires a login.
@opens("fenced", without="written-by-337e6d72")
def test_a_fence_by_a_side_with_a_login_is_not_ended_by_any_client(folder):
    old = named(folder, "m2", "m3")
    spawn_fenced(*old)
    assert "the other side requires a login" in folder.ctl(old, "cluster", "keep", "--yes", code=1)


@opens("choice", "split-brain")
def test_members_that_an_operator_has_kept_are_not_fenced_again(folder, facts):
    forced, *old = named(folder, "m1", "m2", "m3")
    forced.start()
    start(*old)
    wait_split_brain(forced, *old)
    check(facts["old"], *old)
    check(facts["forced"], forced)
    check_accepts_writes(old)


def at_sites(folder) -> list[Member]:
    return [Member(folder, site, f"--site={site}") for site in ("east", "west")]


def check_export_of_lost_writes(folder, member: Member) -> None:
    assert (folder.path / "lost.json.deleted").read_text() == "spare\n"
    folder.ctl([member], "import", "lost.json")
    assert member.client.call("Range", key=b"lost").kvs[0].value == b"only at east"


@opens("shut-out")
def test_a_member_that_is_shut_out_stays_so_and_rejoins_with_an_export_of_its_writes(folder, facts):
    east, west = at_sites(folder)
    east.spawn()
    east.wait_refusal(SHUT_OUT)
    check(facts["west"], west.start())
    folder.ctl([east, west], "site", "rejoin", "--output=lost.json")
    until(lambda: east.client.call("HashKV").hash == facts["west"]["keys"]["hash"], east.log_tail)
    check_export_of_lost_writes(folder, west)
    check_restores(folder, "west.db", facts["west"])


@opens("rejoined")
def test_a_member_that_has_rejoined_follows_and_has_kept_its_earlier_data(folder, facts):
    east, west = at_sites(folder)
    start(west, east)
    check(facts["west"], west)
    check_export_of_lost_writes(folder, west)
    until(lambda: east.client.call("Range", key=b"lost", serializable=True).count == 1, east.log_tail)
    [kept] = east.data.glob("shut-out-*")
    check_restores(folder, kept, facts["east"])


@opens("rejoined")
@pytest.mark.parametrize("name", ["copy", "restored-copy"])
def test_a_forced_copy_and_its_restored_snapshot_serve(folder, facts, archive, name):
    restored = after_restore(facts["copy"], archive, facts["copy"]["keys"]["revision"] + BUMP)
    check_continues(facts["copy"] if name == "copy" else restored, Member(folder, name))


@opens("restored")
def test_a_restore_on_one_machine_can_be_undone(folder, facts, archive):
    members = named(folder, "m1", "m2")
    # The second attempt has also exceeded the revision of the first.
    check_continues(after_restore(facts["saved"], archive, facts["later"]["keys"]["revision"] + 2 * BUMP), *members)
    stop(*members)
    assert folder.admin(members, "kept").startswith(f"{facts['kept']}: m1, m2")
    folder.admin(members, "put-back", facts["kept"])
    check_continues(facts["later"], *members)


@opens("interrupted-restore")
def test_an_interrupted_restore_stops_the_members_and_can_be_completed_and_undone(folder, facts):
    members = named(folder, "m1", "m2")
    for member in members:
        member.spawn()
        assert member.wait_exit() == 1 and "a restore was interrupted" in member.log()
    kept = (members[0].data / ".restore/replacing").read_text()
    assert f"is kept as {kept}" in folder.admin(members, "restore", "snapshot.db", "--bump-revision=0")
    check_continues(facts["saved"], *members)
    stop(*members)
    folder.admin(members, "put-back", kept)
    check_continues(facts["later"], *members)


@opens("restored-machine")
def test_a_restore_of_one_machine_can_be_undone(folder, facts, archive):
    member, kept = Member(folder, "m1"), f"cluster-{facts['later']['members']['cluster']:x}"
    check_continues(after_restore(facts["saved"], archive, facts["later"]["keys"]["revision"] + BUMP), member)
    stop(member)
    assert folder.admin_of_machine(member, "kept").startswith(f"{kept}: m1")
    folder.admin_of_machine(member, "put-back", kept)
    check_continues(facts["later"], member)


@opens("credentials")
def test_a_machine_keeps_its_credentials_its_rotation_and_its_first_password(folder, facts):
    """The certificates may have expired since, and are then renewed."""
    with Machines(folder.path, network=facts["network"]) as site:
        rebuilt, unstarted = site.machine(1).start(), site.machine(2).start()
        assert rebuilt.value("key") == "rebuilt"
        rebuilt.admin("rotate-ca", "finish")
        rebuilt.admin("put-back", f"cluster-{facts['cluster']}")
        assert rebuilt.value("key") == "first"
        assert unstarted.ctl(f"--user=root:{facts['password']}", "user", "list") == "root"


@opens("rotation-before", "rotation-introduced", "rotation-half-switched", "rotation-switched", "rotation-finished")
def test_machines_serve_in_each_stage_of_a_rotation_and_complete_it(folder, facts):
    with Machines(folder.path, network=facts["network"]) as site:
        machines = [site.machine(number).start() for number in (1, 2, 3)]
        assert [machine.value("key") for machine in machines] == ["first"] * 3
        authorities = [machine.data / "credentials/ca.pem" for machine in machines]
        if authorities[0].read_text().count("BEGIN") == 1:
            machines[1].admin("rotate-ca", "start")
        both = authorities[0].read_text()
        machines[1].admin("rotate-ca", "finish")
        machines[0].ctl("put", "key", "rotated")
        assert machines[1].value("key") == "rotated"
        assert [path.read_text() for path in authorities] == [both[both.rindex("-----BEGIN"):]] * 3
        (folder.path / "old.pem").write_text(both[:both.rindex("-----BEGIN")])
        for machine in machines:
            machine.ctl("--cacert=old.pem", *(f"--{flag}={machine.data}/credentials/root.pem" for flag in ("cert", "key")),
                        f"--endpoints=https://{machine.address}:2379", "get", "key")


@opens("adoption")
def test_an_adopted_member_keeps_its_urls_and_its_demand_and_a_machine_its_own_address(folder, facts):
    with Machines(folder.path, network=facts["network"]) as site:
        adopted, behind_nat = site.machine(1).start(), site.machine(2).start()
        assert adopted.value("key") == "first" and behind_nat.members()[0]["peerURLs"] == ["https://198.51.100.2:2380"]
        files, login = adopted.data / "credentials", ["--user=root:secret", "get", "key"]
        assert "certificate required" in adopted.as_client(*login, cacert=files / "ca.pem", code=None).stderr
        certificate = [f"--{flag}={files}/member.pem" for flag in ("cert", "key")]
        adopted.as_client(*certificate, *login, cacert=files / "ca.pem", at=f"{adopted.address}:4001")


@opens("move")
def test_machines_complete_a_move_and_keep_their_ports_names_and_link(folder, facts):
    with Machines(folder.path, network=facts["network"]) as site:
        machines = [site.machine(number).start() for number in (1, 2, 3)]
        wanted = {f"https://{site.network}.1{number}:12380" for number in (1, 2, 3)}
        until(lambda: {member["peerURLs"][0] for member in machines[2].members()} == wanted, machines[2].log)
        (folder.path / "first.pem").write_text(facts["first CA"])
        assert "first" in machines[0].as_client(facts["login"], "get", "key", at=f"{site.network}.21:12379", cacert="first.pem").stdout


@opens("backups")
@pytest.mark.parametrize("packing", ["plain", "compressed", "encrypted", "both"])
def test_backups_are_verified_and_restored_from_before_and_after_a_loss(folder, facts, packing):
    source = [f"--to={packing}", "--identity=key.txt"]
    listed = json.loads(folder.run("etcd-backup", "list", "--verify", *source, "-w", "json").stdout)
    assert [one.get("beginsHistory", False) for one in listed] == [False, True]
    for name, at in (("recorded", [f"--at=revision:{facts['recorded']['keys']['revision']}"]), ("after the loss", [])):
        folder.run("etcd-backup", "fetch", *source, *at, f"{name}.db")
        check_restores(folder, f"{name}.db", facts[name])
    folder.run("etcd-backup", "fetch", f"--to={packing}", "without-key.db", code=0 if packing in ("plain", "compressed") else 1)


@opens("services")
def test_an_export_is_imported(folder, facts):
    member = Member(folder, "empty").start()
    member.client.call("LeaseGrant", ID=1, TTL=3600)
    folder.ctl([member], "import", "export.json")
    stored = Member(folder, "m1").start()
    check(facts["m1"], stored)
    pairs = [[(one.key, one.value) for one in each.client.call("Range", key=b"\0", range_end=b"\0").kvs] for each in (member, stored)]
    assert pairs[0] == pairs[1]


@opens("services")
def test_a_discovery_token_has_its_founders(folder, facts):
    service = folder.discovery()
    assert until(lambda: json.loads(http(f"{service.endpoint}/{facts['token']}")[2])["node"], service.log_tail) == facts["founders"]["node"]


@opens("services")
def test_a_proxy_finds_its_members_in_its_file(folder):
    member, proxy = Member(folder, "m1").start(), folder.proxy("--initial-cluster=gone=unix://gone:2380")
    assert until(lambda: json.loads(http(proxy.endpoint + "/v2/members")[2])["members"], proxy.log_tail)[0]["peerURLs"] == [member.peer_url]


@opens("services")
def test_confd_makes_up_for_a_pending_reload_once(folder):
    member, permit = Member(folder, "m1").start(), folder.path / "may-reload"
    for is_left in (False, True):
        permit.touch()
        folder.confd(member)
        assert permit.exists() == is_left


@opens("services")
def test_stored_private_keys_stay_in_use(folder, facts):
    assert len(facts["certificates"]) == 2
    assert certificates(with_automatic_certificates(folder)) == facts["certificates"]
    files = folder.path / "certificates"
    shutil.copy(files / "ca.pem", files / "stored-ca.pem")
    folder.run("etcdutl", "certificates", "m2")
    subprocess.run(["openssl", "verify", "-no_check_time", "-CAfile", "stored-ca.pem", "m2.pem"], cwd=files, check=True, capture_output=True)
