"""The offline tools apply the log of a killed member, ours or the official one, change none of its files, and say what may be missing."""

import contextlib
import dataclasses
import importlib
import json
import os
import pathlib
import random

import pytest

from etcdtest import paths
from etcdtest.cluster import PROGRAMS
from etcdtest.pair import SEED
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.utl import hash_of, restore, run, save, utl
from etcdtest.waiting import until
from test_etcdutl_inspect import KINDS, QUICK, append_entries, copy, database, fingerprint, overwrite, report, rows, stored, write_randomly

internal = importlib.import_module("internal_pb2")


def warnings(done) -> list[str]:
    return [line for line in done.stderr.splitlines() if line.startswith("Warning: ")]


def state(client: Client) -> dict:
    answer = client.call("Range", key=b"\0", range_end=b"\0")
    return {
        "revision": answer.header.revision, "keys": rows(answer.kvs), "leases": sorted(lease.ID for lease in client.call("LeaseLeases").leases),
        "users": list(client.call("UserList").users), "roles": list(client.call("RoleList").roles)}


def restored_state(source, *flags) -> dict:
    with Server(paths.OURS, flags=QUICK) as server:
        assert not warnings(restore(paths.OUR_UTL, source, server, *flags))
        with contextlib.closing(Client(server.start().address)) as client:
            return state(client)


def raised(before: dict) -> dict:
    """The state that a restore with the default flags must produce."""
    return before | {"revision": before["revision"] + 1_000_000_000}


@dataclasses.dataclass
class Killed:
    """A member whose database lacks most of what it has acknowledged, and its last answers."""

    data: pathlib.Path
    snapshot: pathlib.Path
    state: dict
    hash: tuple[int, int]
    early_revision: int


@pytest.fixture(scope="module", params=KINDS)
def killed(request):
    with Server(PROGRAMS[request.param], flags=[*QUICK, "--bcrypt-cost=4"]) as server:
        draw = random.Random(SEED)
        with contextlib.closing(Client(server.start().address)) as client:
            for lease in (7, 8):
                client.call("LeaseGrant", ID=lease, TTL=3000)
            client.call("Put", key=b"/leased", value=b"1", lease=8)
            client.call("UserAdd", name="gone", password="password")
            early_revision = write_randomly(client, draw, 5)
        server.stop()
        old = database(server.data).read_bytes()
        with contextlib.closing(Client(server.start().address)) as client:
            client.call("Compact", revision=write_randomly(client, draw, 10) - 3, physical=True)
            client.call("LeaseRevoke", ID=8)
            client.call("LeaseGrant", ID=9, TTL=3000)
            client.call("UserDelete", name="gone")
            client.call("UserAdd", name="new", password="password")
            client.call("RoleAdd", name="reader")
            write_randomly(client, draw, 10)
            client.call("Put", key=b"/late/first", value=b"the first late value")
            client.call("Put", key=b"/late/last", value=b"the last late value")
            made = Killed(server.data, save(server, server.directory / "snapshot.db"), state(client), hash_of(client), early_revision)
        server.kill()
        # As after a power loss, which takes back what the database has not synced.
        database(server.data).write_bytes(old)
        before = fingerprint(server.directory)
        yield made
        assert fingerprint(server.directory) == before


def test_a_restore_has_all_that_the_member_acknowledged(killed):
    assert restored_state(killed.data) == raised(killed.state)
    assert restored_state(database(killed.data), "--skip-hash-check") == raised(killed.state)


@pytest.mark.parametrize("killed", ["ours"], indirect=True)
def test_a_salvage_has_all_that_the_member_acknowledged(killed, tmp_path):
    data = copy(killed.data, tmp_path / "data")
    assert not warnings(utl("snapshot", "salvage", tmp_path / "saved.db", "--data-dir", data))
    assert restored_state(tmp_path / "saved.db") == raised(killed.state)


def test_inspect_diff_status_and_hashkv_show_all_that_the_member_acknowledged(killed, tmp_path):
    for path in (killed.data, killed.data / "member", database(killed.data)):
        assert stored(path) == killed.state["keys"]
    done = utl("diff", killed.data, killed.snapshot, "--history", env={"TMPDIR": str(tmp_path)})
    assert "is behind its log" in done.stderr and not warnings(done) and not list(tmp_path.iterdir())
    assert [user["name"] for user in report("inspect", "users", killed.data)["users"]] == ["new"]
    summary = report("inspect", killed.data)
    assert summary["requests_from_log"] >= 28 and (summary["uncommitted_requests"], summary["compact_revision"]) == (0, killed.hash[1])
    assert report("snapshot", "status", database(killed.data))["revision"] == killed.state["revision"]
    assert utl("hashkv", database(killed.data)).stdout == utl("hashkv", killed.snapshot).stdout


def test_a_log_that_is_elsewhere_is_missed_or_named(killed, tmp_path):
    data = copy(killed.data, tmp_path / "data")
    log = (data / "member/wal").rename(tmp_path / "log")
    (warning,) = warnings(utl("snapshot", "restore", data, "--data-dir", tmp_path / "restored"))
    assert "no log was found" in warning and "--from-wal-dir" in warning
    assert "no log was found" in report("snapshot", "status", database(data))["warning"]
    assert restored_state(data, "--from-wal-dir", log) == raised(killed.state)
    assert stored(data, "--wal-dir", log) == killed.state["keys"]


def test_a_damaged_log_is_applied_up_to_the_damage_with_a_warning(killed, tmp_path):
    data = copy(killed.data, tmp_path / "data")
    overwrite(next((data / "member/wal").glob("*.wal")), b"the last late value", b"the last late valuE")
    for command in (["inspect", "keys", data, "/late/"], ["snapshot", "restore", data, "--data-dir", tmp_path / "restored"]):
        (warning,) = warnings(utl(*command))
        assert "acknowledged writes may be missing" in warning and "damaged" in warning
    for path in (data, tmp_path / "restored"):
        assert utl("inspect", "keys", path, "/late/").stdout == "/late/first\n"


def test_a_log_that_is_cut_inside_a_record_is_not_taken_for_whole(killed, tmp_path):
    data = copy(killed.data, tmp_path / "data")
    segment = next((data / "member/wal").glob("*.wal"))
    os.truncate(segment, segment.read_bytes().index(b"the first late value"))
    (warning,) = warnings(utl("snapshot", "restore", data, "--data-dir", tmp_path / "restored"))
    assert "acknowledged writes may be missing" in warning


def test_the_log_of_another_member_is_not_applied(killed, stopped):
    stopped.flags += QUICK
    with contextlib.closing(Client(stopped.start().address)) as client:
        for number in range(60):
            client.call("Put", key=b"/foreign", value=b"%d" % number)
    stopped.kill()
    done = utl("inspect", killed.data, "--wal-dir", stopped.data / "member/wal", "-w", "json")
    assert json.loads(done.stdout)["revision"] == killed.early_revision and "does not belong" in warnings(done)[0]


@pytest.mark.parametrize("kind", KINDS)
def test_entries_that_were_not_known_to_be_committed_are_named_and_taken_on_request(clusters, kind, tmp_path):
    cluster = clusters(kind, kind, kind)
    member = cluster.leader()
    for key in (b"/certain", b"/next"):
        until(lambda key=key: member.put(key, b"1"), "a write")
    for one in cluster.members:
        one.kill()
    log = report("log", member.data, "--limit", 1)
    requests = [internal.InternalRaftRequest(put={"key": key, "value": b"1"}).SerializeToString() for key in (b"/replaced", b"/doubtful")]
    append_entries(member.data, [(log["term"], log["last_index"] + 1, requests[0]), (log["term"] + 1, log["last_index"] + 1, requests[1])])
    for restore_flags, flags, expected in ((["--with-uncommitted=false"], [], set()), ([], ["--with-uncommitted"], {"/doubtful"})):
        target = tmp_path / f"restored-{len(flags)}"
        (warning,) = warnings(utl("snapshot", "restore", member.data, "--data-dir", target, *restore_flags))
        assert "did not know to be committed" in warning and ("is included" if flags else "--with-uncommitted") in warning
        done = utl("inspect", "keys", member.data, *flags)
        assert warnings(done) == [warning] and done.stdout == utl("inspect", "keys", target).stdout
        # A member writes its commit index only with a later entry, so the last write may be in doubt too.
        assert set(done.stdout.split()) - (set() if flags else {"/next"}) == {"/certain", *expected, *(["/next"] if flags else [])}


def test_members_that_are_restored_from_one_killed_member_form_a_cluster(killed, clusters):
    cluster = clusters("ours", "ours", "ours", start=False)
    founders = ",".join(f"{member.name}={member.peer_url}" for member in cluster.members)
    for member in cluster.members:
        run(paths.OUR_UTL, "snapshot", "restore", killed.data, "--data-dir", member.data, "--name", member.name, "--initial-cluster", founders,
            "--initial-advertise-peer-urls", member.peer_url)
    cluster.start().same_hash()
    assert [until(lambda member=member: member.get(b"/late/last"), "a read") for member in cluster.members] == [b"the last late value"] * 3


@pytest.mark.parametrize("kind", KINDS)
def test_a_member_that_was_restored_and_has_made_snapshots_is_killed_right_after_its_writes(kind, killed):
    with Server(PROGRAMS[kind], flags=[*QUICK, "--snapshot-count=10"]) as server:
        restore(paths.OUR_UTL if kind == "ours" else paths.ETCDUTL, killed.snapshot, server)
        with contextlib.closing(Client(server.start().address)) as client:
            write_randomly(client, random.Random(SEED), 35)
            expected = state(client)
        server.kill()
        assert restored_state(server.data) == raised(expected)
