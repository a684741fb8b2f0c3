"""`--keep-bbolt`: only the program of a member changes, in both directions and at any moment."""

import json
import os
import random
import shutil

import pytest

from etcdtest import ops, paths, utl
from etcdtest.cluster import PROGRAMS, SHORT_LOG, Writer
from etcdtest.pair import SEED, http
from etcdtest.sites import Sites, wait_shut_out
from etcdtest.waiting import until
from test_full_disk import small_disk

OFFICIAL = "3.5.16"
SWAPS = int(os.environ.get("SWAPS", "6"))
AGE = "etcd_swift_bbolt_checkpoint_age_seconds"


def become(member, kind: str, kills=True) -> None:
    member.kill() if kills else member.stop()
    member.binary, member.kind = PROGRAMS[kind], kind
    member.start()
    member.cluster.wait_health([member])


def etcdctl(member, *words, code=0, **variables) -> str:
    return utl.run(paths.ETCDCTL, "--endpoints", member.address, *words, code=code, env=variables).stdout


def everything(member) -> list:
    return list(member.call("Range", key=b"\0", range_end=b"\0").kvs)


def version(member) -> str:
    return json.loads(http(member.endpoint + "/version")[2])["etcdcluster"]


@pytest.fixture
def imported(clusters):
    [member] = clusters(OFFICIAL, flags=[*SHORT_LOG, "--enable-v2", "--bcrypt-cost=4"]).members
    utl.fill(member)
    become(member, "ours", kills=False)
    return member


@pytest.mark.parametrize("kills", [True, False])
def test_the_official_etcd_comes_back_with_keys_leases_users_and_v2_keys(imported, kills):
    etcdctl(imported, "user", "add", "alice:secret")
    etcdctl(imported, "set", "/colour", "red", ETCDCTL_API="2")
    imported.call("DeleteRange", key=b"late", range_end=b"latf")
    imported.call("Compact", revision=imported.put(b"k1").header.revision, physical=True)
    imported.call("Defragment")
    for number in range(120):
        imported.put(b"ours%d" % number, b"x" * 50 * number, lease=7)
    assert "A rollback of m1 is possible, to etcd 3.5." in etcdctl(imported, "cluster", "status")
    before = everything(imported), utl.hash_of(imported)
    for kind in (OFFICIAL, "ours", OFFICIAL):
        become(imported, kind, kills)
        assert (everything(imported), utl.hash_of(imported)) == before
        assert b"ours5" in imported.call("LeaseTimeToLive", ID=7, keys=True).keys and imported.call("UserList").users == ["alice"]
        assert etcdctl(imported, "get", "/colour", ETCDCTL_API="2") == "red\n"
    assert not list(imported.data.glob("member/snap/*damaged*"))


def test_the_checkpoint_alone_is_a_backup_and_does_not_outgrow_the_data(imported, tmp_path):
    checkpoint = imported.data / "member/snap/db"
    for _ in range(4):
        for _ in range(12):
            revision = imported.put(b"large", b"x" * 1_000_000).header.revision
        imported.call("Compact", revision=revision, physical=True)
    until(lambda: checkpoint.stat().st_size < 24_000_000, imported.log)
    revision = imported.put(b"last").header.revision

    def saved() -> int:
        copy = shutil.copy(checkpoint, tmp_path / "copy")
        return json.loads(utl.run(paths.REFERENCE.with_name("etcdutl"), "snapshot", "status", copy, "-w", "json").stdout)["revision"]

    until(lambda: saved() == revision and imported.metric(AGE) == 0, imported.log, pause=0.5)


@pytest.mark.parametrize(("during", "after"), [([], ["--keep-bbolt=false"]), (["--max-cluster-version=3.5"], [])])
def test_the_version_is_held_until_the_operator_finishes_the_move(imported, during, after):
    imported.flags = during
    become(imported, "ours")
    etcdctl(imported, "downgrade", "enable", "3.5")
    assert version(imported) == "3.5.0"
    imported.flags = after
    become(imported, "ours")
    until(lambda: version(imported) == "3.6.0", imported.log)
    assert not (imported.data / "member/snap/db").exists() and imported.metric(AGE) == -1


def test_the_checkpoint_gives_way_before_the_disk_is_full(clusters):
    cluster = clusters("ours", start=False, flags=["--keep-bbolt"])
    [member] = cluster.members
    with small_disk(member.data, 150):
        cluster.start()
        assert (member.data / "member/snap/db").exists()
        for number in range(100):
            member.put(b"%d" % number, b"x" * 300_000)
        until(lambda: "not possible, because the disk has no room" in etcdctl(member, "cluster", "status"), member.log)
        assert not (member.data / "member/snap/db").exists() and not member.call("Alarm").alarms


def test_a_lost_checkpoint_is_written_again(imported):
    imported.stop()
    (imported.data / "member/snap/db").unlink()
    for kind in ("ours", OFFICIAL):
        become(imported, kind)
    assert imported.get(b"late0")


@pytest.mark.parametrize("change", ["cut", "overwritten", "replaced"])
def test_a_checkpoint_that_another_program_changes_is_put_aside_and_given_up(imported, tmp_path, change):
    checkpoint = imported.data / "member/snap/db"
    earlier = shutil.copy(checkpoint, tmp_path / "earlier")
    imported.put(b"last", b"x" * 100_000)
    until(lambda: checkpoint.read_bytes()[:8192] != earlier.read_bytes()[:8192], imported.log)
    {"cut": lambda: os.truncate(checkpoint, 16384), "overwritten": lambda: shutil.copy(earlier, checkpoint),
     "replaced": lambda: os.replace(shutil.copy(earlier, checkpoint.with_name("other")), checkpoint)}[change]()
    until(lambda: "not possible, because another program" in etcdctl(imported, "cluster", "status"), imported.log)
    assert not checkpoint.exists() and checkpoint.with_name("db.damaged").exists()
    for kind in ("ours", OFFICIAL):
        become(imported, kind)
    assert len(imported.get(b"last")) == 100_000


def test_a_transaction_that_fails_has_no_effect_after_a_rollback(imported):
    revision = imported.put(b"mark").header.revision
    imported.call("Compact", revision=revision)
    assert imported.call("Txn", success=[ops.put(b"kept"), ops.get(b"mark", revision=revision)]).succeeded
    before = everything(imported), imported.call("Status").raftIndex
    for operations, error in (
            ([ops.put(b"refused"), ops.get(b"mark", revision=revision - 1)], "has been compacted"),
            ([ops.put(b"refused"), ops.txn(success=[ops.get(b"mark", revision=revision + 9)])], "future revision"),
            ([ops.delete(b"l", b"\0"), ops.put(b"mark", ignore_value=True)], "key not found")):
        assert error in str(imported.answer("Txn", success=operations))
    assert imported.call("Status").raftIndex == before[1]
    become(imported, OFFICIAL)
    assert everything(imported) == before[0]


def test_a_name_that_bbolt_cannot_store_is_refused(imported):
    assert "choose a shorter one" in str(imported.answer("RoleAdd", name="r" * 32_769))
    assert "choose a shorter one" in str(imported.answer("UserAdd", name="u" * 32_769, password="secret"))
    imported.call("RoleAdd", name="r" * 32_768)
    become(imported, OFFICIAL)
    assert imported.call("RoleList").roles == ["r" * 32_768]


def test_at_3_6_the_first_v2_write_waits_for_a_silent_member_and_ends_the_rollback_even_if_it_fails(clusters):
    cluster = clusters("ours", "ours", "ours", flags=["--keep-bbolt", "--max-cluster-version=3.6"])
    leader, (asked, silent) = cluster.leader(), cluster.followers()
    until(lambda: version(asked) == "3.6.0", asked.log)
    named = f"member {silent.id:x} does not answer"
    silent.kill()
    status, _, text = http(asked.endpoint + "/v2/keys/missing", method="DELETE")
    assert status == 500 and named in text
    silent.start()
    cluster.wait_health()
    assert "m1, m2, m3 is possible, to etcd 3.6" in etcdctl(leader, "cluster", "status")
    assert http(asked.endpoint + "/v2/keys/missing", method="DELETE")[0] == 404
    until(lambda: "m1, m2, m3 is not possible, because the v2 API" in etcdctl(leader, "cluster", "status"), leader.log)


def test_the_status_names_what_keeps_upstream_etcd_from_serving(imported):
    etcdctl(imported, "downgrade", "enable", "3.4")
    assert "not possible until etcdctl downgrade cancel" in etcdctl(imported, "cluster", "status")
    etcdctl(imported, "downgrade", "cancel")
    imported.cluster.announce("ours")
    assert "once the added voters have started" in etcdctl(imported, "cluster", "status")


def test_a_member_that_rejoins_after_a_forced_failover_keeps_its_checkpoint(clusters, tmp_path):
    sites = Sites(clusters("ours", start=False), standbys=1)
    [east] = sites.east
    east.flags.append("--keep-bbolt")
    sites.start().settle()
    east.flags.remove("--keep-bbolt")
    east.kill()
    sites.take_over(sites.west, "west")
    east.spawn()
    wait_shut_out(east)
    sites.rejoin(sites.east + sites.west, tmp_path / "lost.json")
    sites.settle()
    until(lambda: east.metric(AGE) == 0, east.log)
    assert (east.data / "member/snap/db").exists()


def test_a_salvage_takes_from_the_checkpoint_only_what_a_checksum_confirms(imported, tmp_path):
    for key in (b"ONE-VALUE", b"OTHER-VALUE"):
        imported.put(key.lower(), key)
    imported.stop()
    for name, value in (("lmdb", b"ONE-VALUE"), ("db", b"OTHER-VALUE")):
        file = imported.data / "member/snap" / name
        file.write_bytes(file.read_bytes().replace(value, b"N" + value[1:]))
    assert "Warning" not in utl.utl("snapshot", "salvage", tmp_path / "saved", "--data-dir", imported.data).stderr
    assert all(value in (tmp_path / "saved").read_bytes() for value in (b"ONE-VALUE", b"OTHER-VALUE"))


def test_no_tool_takes_our_database_after_the_official_etcd_has_gone_on(imported):
    become(imported, OFFICIAL)
    for number in range(120):
        imported.put(b"later", b"%d" % number)
    imported.stop()
    assert "data directory of a Go etcd" in utl.utl("migrate", "--data-dir", imported.data, "--target-version=3.5", code=1).stderr
    assert "later" in utl.utl("inspect", "keys", imported.data).stdout
    [segment] = imported.data.glob("member/wal/*.wal")
    whole = segment.read_bytes()
    os.truncate(segment, whole.index(b"later"))
    assert "later" in utl.utl("inspect", "keys", imported.data).stdout
    segment.write_bytes(whole)
    become(imported, "ours")
    assert imported.get(b"later") == b"119"


@pytest.mark.parametrize("flags", [[], ["--keep-bbolt"]])
@pytest.mark.parametrize("first", ["member/wal/*.wal", "member/snap/*db"])
def test_a_copy_of_a_running_member_starts_whichever_files_are_the_oldest(clusters, tmp_path, flags, first):
    [member] = clusters("ours", flags=[*SHORT_LOG, *flags]).members
    utl.fill(member)
    member.put(b"early", b"1")
    member.freeze()
    early = shutil.copytree(member.data, tmp_path / "early")
    member.resume()
    for number in range(120):
        member.put(b"meanwhile%d" % number)
    member.call("HashKV")
    member.kill()
    copy = shutil.copytree(member.data, tmp_path / "copy")
    for file in early.glob(first):
        shutil.copy(file, copy / file.relative_to(early))
    member.forget()
    shutil.move(copy, member.data)
    become(member, "ours")
    assert "may lack writes" in member.log() and member.get(b"early") == b"1"
    member.put(b"after", b"1")
    become(member, "ours")
    assert "may lack writes" not in member.log() and member.get(b"after") == b"1"


def test_the_health_of_unstarted_members_and_learners_can_be_that_of_etcd(clusters):
    cluster = clusters("ours")
    learner = cluster.announce("ours", learner=True)
    etcdctl(cluster.any(), "endpoint", "--cluster", "health", code=1)
    etcdctl(cluster.any(), "endpoint", "--cluster", "health", ETCDCTL_SKIP_UNSTARTED="true")
    learner.start()
    until(lambda: learner.call("Range", key=b"health"), learner.log)
    assert "not supported for learner" in utl.run(paths.ETCDCTLS[OFFICIAL], "--endpoints", learner.address, "get", "health", code=1).stderr


def test_an_import_keeps_the_voters_that_etcd_has_promoted(clusters):
    cluster = clusters(OFFICIAL)
    first, second = cluster.any(), cluster.join(OFFICIAL, learner=True)
    until(lambda: first.call("MemberPromote", ID=second.id), cluster.tails)
    for kind in (OFFICIAL, "ours"):
        become(first, kind, kills=False)
    assert {(one.name, one.isLearner) for one in first.call("MemberList").members} == {("m1", False), ("m2", False)}


@pytest.mark.bounded(300 + 20 * SWAPS)
def test_random_members_change_their_program_under_load(clusters):
    dice = random.Random(SEED)
    cluster = clusters(OFFICIAL, OFFICIAL, OFFICIAL, flags=SHORT_LOG)
    until(lambda: all(version(member) == "3.5.0" for member in cluster.members), cluster.tails)
    writer = Writer(cluster, pause=0.01)
    try:
        for number in range(SWAPS):
            member = dice.choice(cluster.members)
            member.kill() if dice.random() < 0.7 else member.stop()
            leader = cluster.leader()
            # With many writes it needs the leader's database.
            for _ in range(dice.choice([1, 90])):
                key, size = b"k%d" % dice.randrange(30), dice.choice([10, 3000, 30_000])
                until(lambda key=key, size=size, leader=leader: leader.put(key, b"x" * size), cluster.tails)
            leader.answer("DeleteRange", key=b"k%d" % dice.randrange(30))
            if number % 3 == 2:
                leader.answer("Compact", revision=until(lambda leader=leader: leader.put(b"mark"), cluster.tails).header.revision)
            become(member, "ours" if member.kind == OFFICIAL else OFFICIAL)
            writer.wait_for(3)
            cluster.same_hash()
    finally:
        writer.stop()
    for member in cluster.members:
        writer.check(member)
