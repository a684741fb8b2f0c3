"""Damage costs a row: a single member whose log does not reach back to the beginning goes on from its intact rows."""

import shutil

import pytest

from etcdtest import ops, paths, utl
from etcdtest.pair import http
from etcdtest.waiting import until
from test_histories import restore

MARK = b"THE-DAMAGED-PLACE"


@pytest.mark.parametrize("size", [10, 6000])
@pytest.mark.parametrize("is_replaced", [True, False])
def test_a_flipped_bit_costs_no_other_write(clusters, tmp_path, size, is_replaced):
    [member] = clusters("ours", flags=["--backend-batch-interval=1h"]).members
    member.put(b"k", b"first")
    snapshot = utl.save(member, tmp_path / "snapshot")
    member.kill()
    restore(member, snapshot)
    member.start()
    member.cluster.wait_health()
    old = member.put(b"k", b"x" * size + MARK).header.revision
    if is_replaced:
        member.put(b"k", b"new")
    member.call("HashKV")
    last = member.put(b"only-in-the-log", b"1").header.revision
    member.kill()
    database = member.data / "member/snap/lmdb"
    database.write_bytes(database.read_bytes().replace(MARK, b"U" + MARK[1:]))
    if not is_replaced:
        member.spawn()
        assert member.wait_exit() == 1
        assert f"revision {old} is damaged" in utl.utl("snapshot", "salvage", tmp_path / "salvaged", "--data-dir", member.data).stderr
        restore(member, tmp_path / "salvaged")
    member.start()
    assert until(lambda: member.get(b"k"), member.log) == (b"new" if is_replaced else b"first")
    assert member.call("Range", key=b"only-in-the-log").kvs[0].mod_revision == last
    assert not is_replaced or "compacted" in member.answer("Range", key=b"k", revision=old).details


@pytest.fixture
def restored(clusters, tmp_path):
    """A single member whose database gets writes only at a stop, or with `commit`."""
    [member] = clusters("ours", flags=["--backend-batch-interval=1h", "--bcrypt-cost=4"]).members
    member.put(b"seed")
    snapshot = utl.save(member, tmp_path / "snapshot")
    member.kill()
    restore(member, snapshot)
    member.start().cluster.wait_health()
    return member


def commit(member) -> None:
    member.call("HashKV")


def overwrite(path, old: bytes, new: bytes) -> None:
    content = path.read_bytes()
    assert old in content
    path.write_bytes(content.replace(old, new))


def salvage(member, old: bytes, new: bytes) -> str:
    """Damages the database of the killed member, which then refuses to start, and starts it on what is salvaged. Returns the warnings."""
    member.kill()
    overwrite(member.data / "member/snap/lmdb", old, new)
    member.spawn()
    assert member.wait_exit() == 1
    saved = member.cluster.directory / "salvaged"
    warnings = utl.utl("snapshot", "salvage", saved, "--data-dir", member.data).stderr
    restore(member, saved)
    member.start()
    return warnings


def test_a_damaged_key_is_not_taken_for_the_compacted_version_of_another(restored):
    restored.call("Txn", success=[ops.put(b"item/2", b"precious"), ops.put(b"item/3")])
    restored.call("Compact", revision=restored.put(b"item/3", b"later").header.revision, physical=True)
    commit(restored)
    assert "only history" not in salvage(restored, b"item/2", b"item/3")


@pytest.mark.parametrize("is_last", [True, False])
@pytest.mark.parametrize("later", ["deleted", "updated", "untouched"])
def test_the_replay_behind_a_damaged_row_makes_the_revisions_that_clients_have_seen(restored, later, is_last):
    def update(key: bytes, revision: int) -> None:
        assert restored.call("Txn", compare=[ops.compare("MOD", "EQUAL", key, revision)], success=[ops.put(key, b"updated")]).succeeded

    revision = restored.put(b"victim", MARK).header.revision
    if not is_last:
        restored.put(b"neighbour")
    commit(restored)
    if later == "deleted":
        restored.call("DeleteRange", key=b"victim")
    elif later == "updated":
        update(b"victim", revision)
    update(b"other", restored.put(b"other").header.revision)
    expected = [one for one in restored.call("Range", key=b"\0", range_end=b"\0").kvs if one.value != MARK]
    salvage(restored, MARK, MARK.lower())
    assert list(until(lambda: restored.call("Range", key=b"\0", range_end=b"\0"), restored.log).kvs) == expected


def test_authentication_stays_on_when_its_row_is_lost(restored):
    for method, fields in (("UserAdd", {"name": "root", "password": "pw"}), ("UserGrantRole", {"user": "root", "role": "root"}), ("AuthEnable", {})):
        restored.call(method, **fields)
    restored.stop()
    assert "so it is on now" in salvage(restored, b"authEnabled", b"authEnablee")
    until(lambda: "user name is empty" in str(restored.answer("Range", key=b"seed")), restored.log)


def test_the_keys_of_a_lost_lease_get_it_back(restored):
    lease = int.from_bytes(b"LEASEMRK", "big")
    restored.call("LeaseGrant", ID=lease, TTL=900)
    restored.put(b"early", lease=lease)
    commit(restored)
    restored.put(b"late", lease=lease)
    assert f"lease {lease:x} is lost" in salvage(restored, b"LEASEMRK", b"LEASEMRL")
    assert sorted(until(lambda: restored.call("LeaseTimeToLive", ID=lease, keys=True), restored.log).keys) == [b"early", b"late"]


def test_a_lost_v2_directory_costs_what_was_in_it(restored):
    for key in ("DIRMARK/inside", "other/kept"):
        utl.run(paths.ETCDCTL, "--endpoints", restored.address, "set", key, "1", env={"ETCDCTL_API": "2"})
    restored.stop()
    assert '"inside" is left out' in salvage(restored, b"\x07DIRMARK", b"\x07DIRMARL")
    until(lambda: http(restored.endpoint + "/v2/keys/other/kept")[0] == 200, restored.log)
    assert restored.get(b"seed") == b""


@pytest.mark.parametrize("fault", ["an old entry is damaged", "the .snap file is gone"])
def test_the_printed_restore_has_the_writes_that_are_only_in_the_log(restored, tmp_path, fault):
    restored.put(b"old", MARK)
    if fault == "an old entry is damaged":
        commit(restored)
    restored.put(b"only-in-the-log", b"1")
    restored.kill()
    if fault == "an old entry is damaged":
        overwrite(next(restored.data.glob("member/wal/*.wal")), MARK, MARK.lower())
    else:
        next(restored.data.glob("member/snap/*.snap")).unlink()
    restored.spawn()
    assert restored.wait_exit() == 1 and "what is left of its log" in restored.log()
    restore(restored, shutil.copytree(restored.data, tmp_path / "old"))
    restored.start()
    assert [until(lambda key=key: restored.get(key), restored.log) for key in (b"old", b"only-in-the-log")] == [MARK, b"1"]
