"""etcd-backup on a bad day: a cluster that has lost data, damaged files, and arguments as people type them."""

import json
import re
import shutil
import subprocess
import time

import pytest

from etcdtest import bolt, paths
from etcdtest.backup import Backup, Recorder
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.utl import hash_of, restore, save
from etcdtest.waiting import until
from test_admin import Admin, kept_name
from test_backup import listed, run
from test_backup_continuous import copy, fetched, folder, identity, next_second, periods, put, put_stored, recorder, refusal  # noqa: F401

# ruff: noqa: F811
TIGHT = ("--keep-hourly", 1, "--keep-daily", 0, "--keep-weekly", 0, "--keep-changes", "1s")
KEEP_ALL = ("--keep-hourly", 0, "--keep-daily", 0, "--keep-weekly", 0)
FIXTURES = paths.ROOT / "Tests/Fixtures"


def once(member, folder, *flags) -> str:
    return run("--once", "--endpoints", member.address, "--to", folder, *flags).stderr


def come_back(member, source=None, *flags) -> Client:
    """With the same ids: empty, from a copy of its directory, or from a snapshot."""
    member.stop()
    shutil.rmtree(member.data)
    if source and source.is_dir():
        shutil.copytree(source, member.data)
    elif source:
        restore(paths.OUR_UTL, source, member, *flags)
    return Client(member.start().address)


def flip(path) -> None:
    content = bytearray(path.read_bytes())
    content[len(content) // 2] ^= 1
    path.write_bytes(content)


@pytest.mark.parametrize("loss", ["empty", "overtaken", "deleted", "replaced", "bumped", "restored", "reverted"])
def test_the_last_backup_before_a_loss_stays(loss, member, client, folder, copy, tmp_path):
    put(client, b"first")
    snapshot = save(member, tmp_path / "snapshot.db")
    shutil.copytree(member.data, tmp_path / "image")
    for number in range(4):
        put(client, b"key%d" % number)
    assert "new history" not in once(member, folder, *TIGHT) + once(member, folder, *TIGHT)
    [good], wanted = listed("--to", folder), hash_of(client)
    if loss == "deleted":
        client.call("DeleteRange", key=b"key", range_end=b"kez")
    elif loss == "replaced":
        client.call("DeleteRange", key=b"\0", range_end=b"\0")
        for number in range(9):
            put(client, b"other%d" % number)
    else:
        source = {"bumped": (snapshot, "--bump-revision", 1000, "--mark-compacted"), "restored": (snapshot, "--bump-revision", 0),
                  "reverted": (tmp_path / "image",)}
        other = come_back(member, *source.get(loss, ()))
        for number in range(0 if loss == "empty" else 9):
            put(other, b"other%d" % number)
    assert "a new history begins" in once(member, folder, *TIGHT)
    assert "new history" not in once(member, folder, *TIGHT)
    assert [one.get("beginsHistory") for one in listed("--to", folder)] == [None, True, None]
    began_empty = loss in ("empty", "overtaken")
    for flags in ([], ["--at", "now"]):
        errors = run("fetch", "--to", folder, *flags, copy, code=int(began_empty)).stderr
        assert f"--at {good['name']}" in errors and copy.exists() != began_empty
    if began_empty:
        assert fetched(folder, copy, re.search(r"for the newest state, take --at ([\w.-]+)", errors)[1]) == hash_of(other)
    assert fetched(folder, copy, good["name"]) == wanted
    with Backup(member.address, folder) as service:
        service.start()
        [began] = until(lambda: service.metric("etcd_backup_history_break_timestamp_seconds"), service.log_tail).values()
        assert 0 <= time.time() - began < 3600


@pytest.mark.parametrize("keys", [[b"a", b"b", b"c", b"d"] * 3, [b"key0"] * 12, [b"heartbeat"] * 6 + [None] + [b"late"] * 2])
def test_an_emptied_cluster_is_refused_after_it_has_compacted_the_old_revision(keys, member, client, folder, copy):
    for number in (3, 2, 1, 0):
        put(client, b"key%d" % number)
    once(member, folder)
    other = come_back(member)
    for key in keys:
        put(other, key) if key else other.call("DeleteRange", key=b"heartbeat")
    other.call("Compact", revision=other.call("Status").header.revision, physical=True)
    once(member, folder)
    assert "began without the earlier data" in run("fetch", "--to", folder, copy, code=1).stderr


def test_a_large_deletion_is_fetched_after_a_compaction(member, client, folder, copy):
    for number in range(4):
        put(client, b"key%d" % number)
    once(member, folder)
    client.call("DeleteRange", key=b"key", range_end=b"kez")
    client.call("Compact", revision=put(client, b"other"), physical=True)
    assert "a new history begins" in once(member, folder)
    run("fetch", "--to", folder, copy)


@pytest.mark.parametrize("has_earlier_backup", [True, False])
def test_the_newest_backup_is_fetched_after_a_restore_was_undone(has_earlier_backup, clusters, folder, copy, tmp_path):
    cluster = clusters("ours")
    member, admin = cluster.any(), Admin(cluster, tmp_path)
    for key in (b"a", b"b", b"c"):
        member.put(key, b"saved")
    saved = admin.save(member)
    for key in (b"a", b"b", b"c"):
        member.put(key, b"later")
    if has_earlier_backup:
        once(member, folder, *KEEP_ALL)
    kept = kept_name(admin("restore", saved))
    admin.restart(member)
    once(member, folder, *KEEP_ALL)
    admin("put-back", kept)
    admin.restart(member)
    revision = member.put(b"new", b"v").header.revision
    member.call("Compact", revision=revision, physical=True)
    once(member, folder, *KEEP_ALL)
    assert f"revision {revision}," in run("fetch", "--to", folder, copy).stdout
    assert len(listed("--to", folder)) == 2 + has_earlier_backup


def test_a_copy_between_two_backups_of_the_original_is_no_undone_restore(member, client, folder, copy, tmp_path):
    put(client, b"key")
    once(member, folder, *KEEP_ALL)
    with Server(paths.OURS) as staging:
        restore(paths.OUR_UTL, save(member, tmp_path / "snapshot.db"), staging)
        once(staging.start(), folder, *KEEP_ALL)
    once(member, folder, *KEEP_ALL)
    assert "select a cluster with --cluster" in run("fetch", "--to", folder, copy, code=1).stderr


def test_an_upstream_member_that_was_reverted_to_a_disk_image_has_not_begun_empty(folder, copy, tmp_path):
    with Server(paths.REFERENCE) as upstream:
        for key in (b"a", b"b", b"c"):
            put(Client(upstream.start().address), key)
            upstream.stop()
            if key == b"b":
                shutil.copytree(upstream.data, tmp_path / "image")
        once(upstream.start(), folder)
        come_back(upstream, tmp_path / "image")
        once(upstream, folder)
    assert "revision 3," in run("fetch", "--to", folder, copy).stdout


def test_an_encrypted_backup_is_compared_without_its_key(member, client, folder, identity):
    flags = (*TIGHT, "--encrypt-to", identity.with_suffix(".pub"))
    put(client, b"key")
    assert "new history" not in once(member, folder, *flags) + once(member, folder, *flags)
    [good] = listed("--to", folder)
    other = come_back(member)
    for _ in range(3):
        put(other, b"heartbeat")
    assert "a new history begins" in once(member, folder, *flags)
    assert listed("--to", folder)[0] == good
    assert subprocess.run(["age", "-d", "-i", identity, folder / good["name"]], capture_output=True).returncode == 0


def test_a_damaged_backup_does_not_take_the_place_of_a_whole_one(member, client, folder, copy):
    put(client, b"key")
    for _ in range(2):
        once(member, folder, "--keep-hourly", 0, "--keep-daily", 0, "--keep-weekly", 0)
    (whole, damaged), wanted = listed("--to", folder), hash_of(client)
    flip(folder / damaged["name"])
    come_back(member).close()
    assert "a backup is damaged" in once(member, folder, *TIGHT)
    once(member, folder, *TIGHT)
    assert fetched(folder, copy, whole["name"]) == wanted


@pytest.mark.parametrize("is_restored", [False, True])
def test_fetch_names_the_cluster_that_had_another_id(is_restored, member, client, folder, copy, tmp_path):
    put(client, b"key")
    once(member, folder)
    earlier = client.call("Status").header.cluster_id
    with Server(paths.OURS) as other:
        if is_restored:
            restore(paths.OUR_UTL, save(member, tmp_path / "snapshot.db"), other)
        once(other.start(), folder)
        newest = Client(other.address).call("Status").header.cluster_id
    assert f"take --cluster {earlier:x}" in run("fetch", "--to", folder, copy, code=int(not is_restored)).stderr
    assert not run("fetch", "--to", folder, "--cluster", f"{newest:x}", copy).stderr


def test_recorded_changes_show_that_the_original_continues_beside_its_copy(member, client, recorder, folder, copy, tmp_path):
    put_stored(client, recorder, b"before")
    with Server(paths.OURS) as staging:
        restore(paths.OUR_UTL, save(member, tmp_path / "snapshot.db"), staging)
        once(staging.start(), folder)
    next_second()
    put_stored(client, recorder, b"after")
    assert "select a cluster with --cluster" in run("fetch", "--to", folder, copy, code=1).stderr


@pytest.mark.parametrize("is_encrypted", [False, True])
def test_histories_that_differ_in_one_old_value_are_not_joined(is_encrypted, member, folder, copy, identity, tmp_path):
    member.stop()
    shutil.copytree(member.data, tmp_path / "volume")
    client = Client(member.start().address)
    flags = ("--encrypt-to", str(identity.with_suffix(".pub"))) if is_encrypted else ()
    with Recorder(member.address, folder, *flags) as recorder:
        recorder.start().wait_backups()
        put(client, b"differs", b"a")
        put_stored(client, recorder, b"same")
        recorder.stop()
        other = come_back(member, tmp_path / "volume")
        for _ in range(5):
            other.call("LeaseGrant", TTL=600)
        put(other, b"differs", b"b")
        put(other, b"same")
        during = put(other, b"during")
        put(other, b"later")
        last = put_stored(other, recorder.start().wait_backups(), b"last")
    assert fetched(folder, copy, last, "--identity", identity) == hash_of(other)
    assert ("another history" if is_encrypted else "gap") in refusal(folder, copy, f"revision:{during}", "--identity", identity)


def test_users_and_leases_that_change_while_the_recorder_is_away_are_fetched(client, recorder, folder, copy):
    ended = client.call("LeaseGrant", TTL=600).ID
    put_stored(client, recorder, b"a")
    recorder.stop()
    client.call("UserAdd", name="ann", password="secret")
    client.call("LeaseRevoke", ID=ended)
    next_second()
    pause = next_second()
    recorder.start().wait_backups()
    granted = client.call("LeaseGrant", TTL=700).ID

    def is_exact():
        warnings = run("fetch", "--to", folder, copy).stderr
        return not warnings and list(bolt.buckets(copy)["lease"]) == [granted.to_bytes(8, "big")]
    until(is_exact, "a copy with the new lease alone")
    assert list(bolt.buckets(copy)["authUsers"]) == [b"ann"]
    assert "Warning: users and roles are as of" in run("fetch", "--to", folder, "--at", f"@{pause}", copy).stderr


def test_a_damaged_snapshot_is_found_and_passed_over(member, client, recorder, folder, copy):
    put_stored(client, recorder, b"a")
    client.call("RoleAdd", name="reader")
    last = put_stored(client, recorder.wait_backups(2), b"b")
    recorder.stop()
    assert [one["state"] for one in listed("--to", folder, "--verify")] == ["whole", "whole"]
    flip(folder / listed("--to", folder)[-1]["name"])
    assert [(one["state"], len(one["problems"])) for one in listed("--to", folder, "--verify", code=1)] == [("whole", 0), ("damaged", 1)]
    warnings = run("fetch", "--to", folder, copy).stderr
    assert "has been damaged" in warnings and "users and roles" in warnings
    assert fetched(folder, copy, last) == hash_of(client)
    first, second = (folder / one["name"] for one in listed("--to", folder))
    shutil.copy(first, second)
    assert "it has revision 1" in run("list", "--to", folder, "--verify", code=1).stderr


def test_two_recordings_of_one_history_are_no_ambiguity(member, client, recorder, folder, copy, tmp_path):
    with Recorder(member.address, tmp_path / "other") as second:
        last = put_stored(client, second.start().wait_backups(), b"a")
    recorder.wait_stored(last)
    recorder.stop()
    shutil.copytree(tmp_path / "other", folder, dirs_exist_ok=True)
    assert periods(folder) == [(1, last)] * 2
    assert fetched(folder, copy, last) == hash_of(client)


def test_arguments_mean_what_was_meant_or_are_refused(member, client, folder, copy, tmp_path):
    put(client, b"a")
    once(member, folder, "--compress")
    wanted = hash_of(client)
    put(client, b"b")
    once(member, folder, "--keep-hourly", 0, "--keep-daily", 0, "--keep-weekly", 0)
    old, new = listed("--to", folder)
    for at in (folder / old["name"], old["name"].removesuffix(".zst"), f" {old['name']}\r"):
        assert fetched(folder, copy, at) == wanted
    for cluster in (old["cluster"].upper(), "0x" + old["cluster"], int(old["cluster"], 16)):
        assert fetched(folder, copy, "latest", "--cluster", cluster) == hash_of(client)
    assert fetched(folder, copy, "now", "--compact-to", new["revision"])[1] == new["revision"]
    assert "revision 2," in run("fetch", "--to", folder, copy, ETCD_BACKUP_AT="revision:2").stdout
    assert "revision 2," in run("fetch", "--to", folder, tmp_path / old["name"].removesuffix(".zst")).stdout
    assert "is the place of a backup" in run("fetch", "--to", folder, folder / old["name"], code=1).stderr
    assert f"--cluster may be {old['cluster']}" in refusal(folder, copy, "now", "--cluster", "abc")
    assert "no backups of recording abc" in refusal(folder, copy, "now", "--recording", "abc")
    assert "in the future" in run("fetch", "--to", folder, "--at", "2199-01-01Z", copy).stderr
    assert "--at is empty" in run("fetch", "--to", folder, "--at", "", copy).stderr
    (folder / new["name"]).unlink()
    assert f"there is no backup {new['name']}" in refusal(folder, copy, new["name"])
    for place, words in (("~/backups", "$HOME"), ("s3:/bucket", "s3://bucket/prefix")):
        assert words in run("list", "--to", place, code=2).stderr


def test_what_an_earlier_release_has_recorded_stays_beside_a_new_history(member, client, folder, copy):
    shutil.copytree(FIXTURES / "changes-1", folder)
    [old] = listed("--to", folder)
    own = f"{client.call('Status').header.cluster_id:x}"
    for path in list(folder.rglob("etcd-*")):
        path.rename(path.with_name(path.name.replace(old["cluster"], own)))
    assert "a new history begins" in once(member, folder, *TIGHT)
    once(member, folder, *TIGHT)
    assert list(fetched(folder, copy, 7)) == json.loads((folder / "hash.json").read_text())


def test_the_format_with_users_and_leases_stays_readable(copy):
    fixture = FIXTURES / "changes-2"
    assert [one.get("beginsHistory") for one in listed("--to", fixture, "--verify", "--work-dir", copy.parent)] == [None, True]
    assert not run("fetch", "--to", fixture, "--at", "revision:4", copy).stderr
    assert list(fetched(fixture, copy, 4)) == json.loads((fixture / "hash.json").read_text())
    assert len(bolt.buckets(copy)["lease"]) == 2
