"""What an earlier release stored opens whole: data directories, snapshots and backups.

The fixtures are those of the scenario `data` in Tests/Fixtures/make_stored_format.py. test_stored_states.py opens those of the other scenarios.
"""

import contextlib
import json
import subprocess
from unittest import mock

import pytest

from etcdtest import paths
from etcdtest.cluster import PROGRAMS
from etcdtest.pair import answer
from etcdtest.sites import Sites, wait_shut_out
from etcdtest.stored import Administrator, content
from etcdtest.utl import restore, run
from etcdtest.waiting import until

FIXTURES = paths.ROOT / "Tests/Fixtures"
# Of the database.
CURRENT_FORMAT = 3
WRITERS = sorted(path.parent.name for path in FIXTURES.glob("*/stopped.tar.xz"))
# The release that wrote format 1 had no etcd-backup.
WRITERS_OF_BACKUPS = [name for name in WRITERS if name != "format-1"]
# A restored cluster would end the stored alarm, which has no cause, before it is read.
KEEP_ALARM = "--auto-disarm-nospace=false"


def unpack(writer: str, part: str, server) -> dict:
    """Unpacks into the server's directory. Returns what the release that wrote it answered about the content."""
    archive = FIXTURES / writer / f"{part}.tar.xz"
    subprocess.run(["tar", "--extract", "--no-same-owner", "-f", archive, "-C", server.directory], check=True)
    return json.loads((server.directory / "content.json").read_text())


def check_whole(server, expected: dict, *flags: str) -> None:
    """The member has the content and takes a write, and has both after a kill and after a stop."""
    # Without the flag, the v2 API is closed while authentication is on. A short election timeout makes the starts quick.
    server.flags = ["--enable-v2", "--heartbeat-interval=10", "--election-timeout=100", *flags]
    with contextlib.closing(Administrator(server.start())) as root:
        check_content(root, expected)
        if "users" in expected:
            check_permissions(server)
        for alarm in root.call("Alarm").alarms:
            root.call("Alarm", action="DEACTIVATE", memberID=alarm.memberID, alarm=alarm.alarm)
        assert root.call("Put", key=b"written today", value=b"1", lease=3).header.revision == expected["keys"]["revision"] + 1
        written = content(root, expected)
    assert written["keys"]["events"][:-1] == expected["keys"]["events"]
    for end in (server.kill, server.stop):
        end()
        with contextlib.closing(Administrator(server.start())) as root:
            check_content(root, written)


def check_content(root: Administrator, expected: dict) -> None:
    for kind, found in content(root, expected).items():
        assert found == expected[kind], kind


def check_permissions(server) -> None:
    with contextlib.closing(Administrator(server)) as alice:
        alice.sign_in("alice")
        assert alice.call("Range", key=b"key/015").count == 1
        assert answer(lambda: alice.call("Range", key=b"txn/b")).code == "PERMISSION_DENIED"


@pytest.mark.parametrize("part", ["stopped", "killed"])
@pytest.mark.parametrize("writer", WRITERS)
def test_a_data_directory_opens_whole(stopped, writer, part):
    check_whole(stopped, unpack(writer, part, stopped))


@pytest.mark.parametrize("writer", WRITERS)
def test_a_snapshot_is_restored_whole(stopped, writer):
    expected = unpack(writer, "snapshot", stopped)
    restore(paths.OUR_UTL, stopped.directory / "snapshot.db", stopped, "--bump-revision=0")
    check_whole(stopped, expected, KEEP_ALARM)


@pytest.mark.parametrize("writer", WRITERS)
def test_a_snapshot_is_restored_by_default_with_its_latest_keys_at_a_raised_revision(stopped, writer):
    expected = unpack(writer, "snapshot", stopped)
    restore(paths.OUR_UTL, stopped.directory / "snapshot.db", stopped)
    stopped.flags = ["--enable-v2", "--heartbeat-interval=10", "--election-timeout=100", KEEP_ALARM]
    revision, rows = expected["keys"]["revision"] + 1_000_000_000, expected["keys"]["now"]
    keys = {"revision": revision, "compacted": revision, "hash": mock.ANY, "now": rows, "at the compaction": rows, "events": []}
    with contextlib.closing(Administrator(stopped.start())) as root:
        check_content(root, expected | {"keys": keys})


@pytest.mark.parametrize("writer", WRITERS_OF_BACKUPS)
def test_a_backup_is_listed_and_restored_whole(stopped, writer):
    expected = unpack(writer, "backup", stopped)
    backups, fetched = stopped.directory / "backups", stopped.directory / "fetched.db"
    [listed] = json.loads(run(paths.BACKUP, "list", "--to", backups, "-w", "json").stdout)
    assert listed["revision"] == expected["keys"]["revision"]
    run(paths.BACKUP, "fetch", "--to", backups, fetched)
    restore(paths.OUR_UTL, fetched, stopped, "--bump-revision=0")
    check_whole(stopped, expected, KEEP_ALARM)


@pytest.mark.parametrize("writer", WRITERS)
def test_long_values_of_this_release_and_of_an_earlier_one_share_a_database(stopped, writer):
    expected = unpack(writer, "stopped", stopped)
    stopped.flags = ["--enable-v2", "--heartbeat-interval=10", "--election-timeout=100"]
    earlier, later = b"".join(b"%d " % number for number in range(8000)), b"later" * 9000
    with contextlib.closing(Administrator(stopped.start())) as root:
        check_content(root, expected)
        for alarm in root.call("Alarm").alarms:
            root.call("Alarm", action="DEACTIVATE", memberID=alarm.memberID, alarm=alarm.alarm)
        for value in (later[1:], later):
            revision = root.call("Put", key=b"several pages too", value=value).header.revision
        root.call("Compact", revision=revision, physical=True)
    for _ in ("as it is", "defragmented"):
        assert stopped.stop() == 0
        assert b"etcd store format%d" % CURRENT_FORMAT in (stopped.data / "member/snap/lmdb").read_bytes()
        with contextlib.closing(Administrator(stopped.start())) as root:
            if "users" in expected:
                root.sign_in()
            assert [pair.value for pair in root.call("Range", key=b"several", range_end=b"severam").kvs] == [earlier, later]
            root.call("Defragment")


def test_a_takeover_opens_whole_at_both_sites(clusters):
    sites = Sites(clusters("ours", start=False), standbys=1)
    [old], [new] = sites.east, sites.west
    archive = FIXTURES / "sites-1.tar.xz"
    subprocess.run(["tar", "--extract", "--no-same-owner", "-f", archive, "-C", sites.cluster.directory], check=True)
    sites.cluster.members.append(new)
    for member in (old, new):
        member.initial_cluster = f"{member.name}={member.peer_url}"
    old.spawn()
    wait_shut_out(old)
    new.start()
    pairs = new.call("Range", key=b"a", range_end=b"z").kvs
    assert [(pair.key, pair.mod_revision > 10**12) for pair in pairs] == [(b"later", True), (b"shared", False)]
    assert [(one.name, one.isLearner) for one in sorted(new.call("MemberList").members, key=lambda one: one.name)] == [("m1", True), ("m2", False)]
    assert "m1 at site east is shut out" in sites.ctl([new], "cluster", "status", code=None).stdout


@pytest.fixture(params=[1, 2])
def histories(clusters, request):
    """A forced and a fenced member, of Tests/Fixtures/make_histories_fixture.py."""
    cluster = clusters("ours", "ours", start=False, flags=["--keep-bbolt"])
    archive = FIXTURES / f"histories-{request.param}.tar.xz"
    subprocess.run(["tar", "--extract", "--no-same-owner", "-f", archive, "-C", cluster.directory], check=True)
    for member in cluster.members:
        member.initial_cluster = f"{member.name}={member.peer_url}"
    return cluster.members


def stored_keys(member) -> list[bytes]:
    return [pair.key for pair in until(lambda: member.call("Range", key=b"a", range_end=b"z"), member.log).kvs]


def test_a_stored_checkpoint_is_restored_continued_and_opened_by_upstream_etcd(histories, stopped):
    member, _ = histories
    restore(paths.OUR_UTL, member.data / "member/snap/db", stopped, "--skip-hash-check")
    with contextlib.closing(Administrator(stopped.start())) as root:
        assert root.call("Range", key=b"shared").kvs[0].value == b"19 " * 3000

    assert stored_keys(member.start()) == [b"forced", b"later", b"shared"]
    member.put(b"today")
    expected = member.call("HashKV").hash
    member.stop()
    member.drop_client()
    member.binary, member.kind = PROGRAMS["3.5.16"], "3.5.16"
    member.flags.remove("--keep-bbolt")
    assert stored_keys(member.start()) == [b"forced", b"later", b"shared", b"today"]
    assert member.call("HashKV").hash == expected


def test_a_stored_fence_holds_and_keeps_the_data(histories):
    _, member = histories
    member.spawn()
    until(lambda: "is fenced" in str(member.answer("Range", key=b"lost", serializable=True, timeout=2)), member.log)
    member.kill()
    member.flags.append("--force-new-cluster")
    assert stored_keys(member.start()) == [b"lost", b"shared"]
