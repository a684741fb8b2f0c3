"""Data that does not belong together is never joined: members of different restores, and files of different members."""

import hashlib
import shutil

import pytest

from etcdtest import paths, utl
from etcdtest.founders import answering_at
from etcdtest.pair import http
from etcdtest.proxy import Proxy
from etcdtest.rpc import Client, watch
from etcdtest.server import Server
from etcdtest.waiting import PATIENCE, until
from test_bad_disk import contents
from test_proxy_watch import watching


def put(server, value, count=1):
    client = Client(server.address)
    for _ in range(count):
        revision = client.call("Put", key=b"k", value=value).header.revision
    client.close()
    return revision


def get(server):
    client = Client(server.address)
    found = client.call("Range", key=b"k").kvs
    client.close()
    return found[0].value if found else None


@pytest.fixture(scope="module")
def days(tmp_path_factory):
    """Snapshots of one cluster on two days."""
    folder = tmp_path_factory.mktemp("snapshots")
    with Server(paths.OURS) as server:
        server.start()
        for day in ("monday", "tuesday"):
            put(server, day.encode())
            utl.save(server, folder / day)
    return folder


def restore(member, snapshot, program=paths.OUR_UTL, *flags):
    member.initial_cluster = ",".join(f"{one.name}={one.peer_url}" for one in member.cluster.members)
    if snapshot:
        utl.run(
            program, "snapshot", "restore", snapshot, "--data-dir", member.data, "--name", member.name, "--initial-cluster", member.initial_cluster,
            "--initial-advertise-peer-urls", member.peer_url, "--initial-cluster-token", member.cluster.token, *flags)


def refusal(server):
    """Starts a member that must end without a change of its data. Returns its last lines."""
    def data():
        return {name: digest for name, digest in contents(server.data).items() if not name.endswith(("-lock", "layout", "incarnation"))}

    before = data()
    server.spawn()
    assert server.wait_exit() == 1, server.log_tail()
    assert data() == before
    return server.log_tail()


# Members


@pytest.mark.parametrize("program", [paths.OUR_UTL, paths.ETCDUTL], ids=["our etcdutl", "the official etcdutl"])
def test_a_member_of_another_snapshot_serves_nothing_until_it_is_restored_alike(clusters, days, program):
    """etcd 9096."""
    cluster = clusters("ours", "ours", "ours", start=False)
    first, second, odd = cluster.members
    alike = ["--bump-revision=0"]
    restore(first, days / "tuesday", paths.OUR_UTL, *alike)
    restore(second, days / "tuesday", program, *alike)
    restore(odd, days / "monday", program, *alike)
    cluster.spawn()
    until(lambda: first.put(b"other"), "a write")
    until(lambda: "began with other data" in odd.answer("Range", key=b"k", serializable=True).details, "a refusal")
    assert "began with other data" in http(odd.endpoint + "/health")[2]
    until(lambda: "restore the same snapshot" in odd.log() and "revision 2" in first.log(), "advice")
    until(lambda: first.metric("etcd_swift_members_of_other_origin") == 1, "the metric")

    odd.kill()
    odd.forget()
    restore(odd, days / "tuesday", paths.OUR_UTL, *alike)
    odd.start()
    assert until(lambda: odd.get(b"k"), "a read") == b"tuesday"
    until(lambda: first.metric("etcd_swift_members_of_other_origin") == 0, "the metric")


def test_empty_members_do_not_outvote_a_restored_one(clusters, days):
    cluster = clusters("ours", "ours", "ours", start=False, election=10_000)
    restored, *empty = cluster.members
    for member in cluster.members:
        restore(member, member is restored and days / "monday")
    restored.spawn()
    until(lambda: http(restored.endpoint + "/livez")[0] == 200, "the restored member runs")
    for member, other in (empty, empty[::-1]):
        with answering_at(other.peer_url, like=member):
            member.spawn()
            assert member.wait_exit() == 1
        assert "Restore the same snapshot for this member too" in member.log_tail()
    assert restored.running()


def test_members_that_join_a_restored_cluster_take_its_origin(clusters, days):
    cluster = clusters("ours", start=False)
    restore(cluster.members[0], days / "monday")
    cluster.start()
    new = cluster.join("ours")
    origin = new.data / "member/origin"
    until(lambda: origin.read_text() == (cluster.members[0].data / "member/origin").read_text(), "the origin")
    assert new.get(b"k") == b"monday"


# Files


@pytest.fixture
def twins(stopped):
    """Two directories that one member with the same settings has filled, one after the other. The second is the member's."""
    earlier = stopped.directory / "earlier"
    put(stopped.start(), b"earlier", 5)
    stopped.stop()
    stopped.data.rename(earlier)
    put(stopped.start(), b"later", 20)
    stopped.stop()
    return stopped, earlier


def test_the_database_of_an_earlier_cluster_with_the_same_settings_is_refused(twins):
    server, earlier = twins
    shutil.copy(earlier / "member/snap/lmdb", server.data / "member/snap/lmdb")
    assert "do not belong together" in refusal(server)


def test_a_snapshot_of_such_a_cluster_in_place_of_the_database_is_refused(twins, tmp_path):
    server, earlier = twins
    server.data, own = earlier, server.data
    utl.save(server.start(), tmp_path / "snapshot")
    server.stop()
    server.data = own
    shutil.copy(tmp_path / "snapshot", own / "member/snap/db")
    assert "is a snapshot, and this member has a database of its own" in refusal(server)
    (own / "member/snap/lmdb").unlink()
    assert "do not belong together" in refusal(server)


def test_a_restored_directory_with_the_old_log_is_refused_and_starts_with_its_own(stopped, days):
    old_log = ["--wal-dir", str(stopped.directory / "wal")]
    stopped.flags = old_log
    put(stopped.start(), b"old", 5)
    stopped.stop()
    shutil.rmtree(stopped.data)
    utl.restore(paths.OUR_UTL, days / "monday", stopped)
    assert "--wal-dir" in refusal(stopped)
    stopped.flags = []
    assert get(stopped.start()) == b"monday"


def test_the_log_of_an_earlier_restore_is_refused(stopped, days):
    stopped.flags = ["--wal-dir", str(stopped.directory / "wal")]
    utl.restore(paths.OUR_UTL, days / "monday", stopped, *stopped.flags)
    put(stopped.start(), b"old")
    stopped.stop()
    shutil.rmtree(stopped.data)
    utl.restore(paths.OUR_UTL, days / "tuesday", stopped)
    assert "the restore has written its log to" in refusal(stopped)
    stopped.flags = []
    assert get(stopped.start()) == b"tuesday"


def test_restored_files_may_take_the_place_of_a_member_s_own(stopped, days):
    utl.restore(paths.OUR_UTL, days / "monday", stopped)
    restored = stopped.data.rename(stopped.directory / "restored")
    put(stopped.start(), b"old")
    stopped.stop()
    for name in ("snap", "wal"):
        shutil.rmtree(stopped.data / "member" / name)
        (restored / "member" / name).rename(stopped.data / "member" / name)
    assert get(stopped.start()) == b"monday"


def test_a_backup_by_the_official_etcdutl_starts(stopped):
    with Server(paths.REFERENCE) as official:
        put(official.start(), b"saved")
        official.stop()
        utl.run(paths.ETCDUTL, "backup", "--data-dir", official.data, "--backup-dir", stopped.data, "--with-v3")
    stopped.flags = ["--force-new-cluster"]
    assert get(stopped.start()) == b"saved"


def test_a_v2_watcher_that_resumes_beyond_the_restored_index_is_told_to_read_anew(clusters, member, tmp_path):
    form = {"Content-Type": "application/x-www-form-urlencoded"}
    assert http(member.endpoint + "/v2/keys/a", "PUT", b"value=1", form)[0] == 201
    cluster = clusters("ours", "ours", start=False)
    utl.save(member, tmp_path / "saved")
    for one in cluster.members:
        restore(one, tmp_path / "saved")
    cluster.spawn()
    cluster.check_serving()
    for one in cluster.members:
        assert '"value":"1"' in http(one.endpoint + "/v2/keys/a")[2]
        assert '"errorCode":401' in http(one.endpoint + "/v2/keys/a?wait=true&waitIndex=5000")[2]


def test_the_database_of_another_restore_is_refused(stopped, days):
    utl.restore(paths.OUR_UTL, days / "monday", stopped)
    other = stopped.data.rename(stopped.directory / "other")
    utl.restore(paths.OUR_UTL, days / "tuesday", stopped)
    put(stopped.start(), b"wednesday")
    stopped.stop()
    shutil.copy(other / "member/snap/lmdb", stopped.data / "member/snap/lmdb")
    assert "different restores" in refusal(stopped)


def test_a_restored_member_needs_the_snap_file_of_its_own_restore(stopped, days):
    with Server(paths.OURS) as other:
        utl.restore(paths.OUR_UTL, days / "monday", other)
        utl.restore(paths.OUR_UTL, days / "monday", stopped)
        put(stopped.start(), b"tuesday")
        stopped.stop()
        (foreign,) = other.data.glob("member/snap/*.snap")
        shutil.copy(foreign, stopped.data / "member/snap")
    assert "names other members than the log" in refusal(stopped)
    (stopped.data / "member/snap" / foreign.name).unlink()
    assert ".snap file of that restore is missing" in refusal(stopped)


def test_the_database_of_another_member_of_the_same_cluster_belongs_to_the_log(three):
    one, other, _ = three.members
    one.put(b"k", b"1")
    three.same_hash()
    other.stop()
    until(lambda: one.put(b"k", b"2"), "a write")
    one.stop()
    shutil.copy(other.data / "member/snap/lmdb", one.data / "member/snap/lmdb")
    one.start()
    assert until(lambda: one.get(b"k"), "a read") == b"2"


# A Go member's database, and ours in its place


def test_after_a_takeover_no_file_under_a_name_of_etcd_is_outdated_and_the_way_back_stays(stopped):
    """etcd 10119."""
    stopped.binary, stopped.flags = paths.REFERENCE, []
    put(stopped.start(), b"before")
    stopped.stop()
    stopped.binary, stopped.flags = paths.OURS, ["--max-cluster-version", "3.5", "--keep-bbolt=false"]
    put(stopped.start(), b"after")
    stopped.stop()
    assert [path.name for path in stopped.data.glob("member/snap/*db")] == ["lmdb"]
    utl.utl("migrate", "--data-dir", stopped.data, "--target-version", "3.5")
    assert [path.name for path in (stopped.data / "member/snap").iterdir()] == ["db"]
    stopped.binary, stopped.flags = paths.REFERENCE, []
    assert get(stopped.start()) == b"after"


def test_our_database_file_is_taken_where_etcd_takes_its_own(member, tmp_path):
    revision = put(member, b"kept", 3)
    snapshot = utl.save(member, tmp_path / "snapshot")
    database = member.data / "member/snap/lmdb"
    assert "a member runs on" in utl.utl("snapshot", "status", database, code=1).stderr
    member.stop()
    (tmp_path / "alone").mkdir()
    copy = shutil.copy(database, tmp_path / "alone/copy")
    before = contents(tmp_path / "alone")
    for command in (["snapshot", "status"], ["hashkv"]):
        assert utl.utl(*command, copy).stdout == utl.utl(*command, snapshot).stdout
    assert f", {revision}, " in utl.utl("snapshot", "status", copy).stdout
    shutil.rmtree(member.data)
    assert "missing hash" in utl.restore(paths.OUR_UTL, copy, member, code=1).stderr
    utl.restore(paths.OUR_UTL, copy, member, "--skip-hash-check")
    assert contents(tmp_path / "alone") == before
    assert not list(member.data.rglob("etcd-snapshot-*"))
    assert get(member.start()) == b"kept"

    damaged = tmp_path / "damaged"
    damaged.write_bytes(copy.read_bytes().replace(b"kept", b"kelp"))
    assert "is damaged" in utl.utl("snapshot", "status", damaged, code=1).stderr


# Later releases


def with_version(snapshot, version, path):
    data = snapshot.read_bytes()[:-32]
    for row in (b"clusterVersion", b"storageVersion"):
        assert row + b"3.6.0" in data
        data = data.replace(row + b"3.6.0", row + version)
    path.write_bytes(data + hashlib.sha256(data).digest())
    return path


@pytest.fixture
def versioned(member, tmp_path):
    put(member, b"kept")
    until(lambda: '"etcdcluster":"3.6.0"' in http(member.endpoint + "/version")[2], "the cluster's version")
    snapshot = utl.save(member, tmp_path / "snapshot")
    member.stop()
    shutil.rmtree(member.data)
    return snapshot


@pytest.mark.parametrize("program", [paths.OUR_UTL, paths.ETCDUTL], ids=["our directory", "a Go member's directory"])
def test_a_member_starts_on_the_data_of_3_7_and_keeps_the_version(member, versioned, tmp_path, program):
    utl.restore(program, with_version(versioned, b"3.7.0", tmp_path / "3.7"), member)
    assert get(member.start()) == b"kept"
    put(member, b"later")
    assert '"etcdserver":"3.7.0","etcdcluster":"3.7.0"' in http(member.endpoint + "/version")[2]


def test_a_member_starts_on_a_restore_of_3_8_which_has_no_snap_file_and_lowers_the_version(member, versioned, tmp_path):
    utl.restore(paths.ETCDUTL, with_version(versioned, b"3.8.0", tmp_path / "3.8"), member)
    (file,) = member.data.glob("member/snap/*.snap")
    file.unlink()
    assert get(member.start()) == b"kept"
    until(lambda: '"etcdcluster":"3.7.0"' in http(member.endpoint + "/version")[2], "the cluster's version")
    member.stop()
    assert get(member.start()) == b"kept"


def test_a_snapshot_of_a_release_that_is_not_known_is_not_restored(member, versioned, tmp_path):
    said = utl.restore(paths.OUR_UTL, with_version(versioned, b"3.9.0", tmp_path / "3.9"), member, code=1).stderr
    assert "version 3.9.0" in said
    assert not (member.data / "member").exists()


# Watchers that have seen more


@pytest.mark.parametrize("has_keys", [True, False])
def test_a_watcher_that_resumes_beyond_the_restored_revision_is_told_to_list_anew(stopped, days, tmp_path, has_keys):
    """etcd 14303."""
    if not has_keys:
        with Server(paths.OURS) as empty:
            utl.save(empty.start(), tmp_path / "empty")
    utl.restore(paths.OUR_UTL, days / "monday" if has_keys else tmp_path / "empty", stopped)
    client = Client(stopped.start().address)
    revision = client.call("Range", key=b"k").header.revision

    def responses(start):
        request = watch.WatchRequest(create_request=watch.WatchCreateRequest(key=b"k", start_revision=start))
        call = client.stream_stream("/etcdserverpb.Watch/Watch", watch.WatchRequest, watch.WatchResponse)(iter([request]), timeout=PATIENCE)
        assert next(call).created
        return call

    up_to_date, ahead = responses(revision + 1), responses(revision + 200)
    end = next(ahead)
    assert (end.canceled, end.compact_revision) == (True, revision)
    put(stopped, b"fresh")
    assert next(up_to_date).events[0].kv.value == b"fresh"
    client.close()


def test_the_watchers_of_a_proxy_are_told_of_a_restore_too(member, tmp_path):
    restored = put(member, b"saved")
    utl.save(member, tmp_path / "saved")
    with Proxy("grpc", [member.address]).start() as proxy, watching(proxy) as [connected]:
        connected.add(key=b"k")
        connected.wait_created(1)
        lost = put(member, b"lost", 20)
        until(lambda: len(connected.events[0]) == 20, "the events")
        member.kill()
        shutil.rmtree(member.data)
        utl.restore(paths.OUR_UTL, tmp_path / "saved", member, "--bump-revision=0")
        member.start()
        until(lambda: connected.canceled, "the end of the watch that was open")
        assert connected.canceled[0].compact_revision == restored
    with Proxy("grpc", [member.address]).start() as proxy, watching(proxy) as [resuming]:
        resuming.add(key=b"k")
        resuming.add(key=b"k", start_revision=lost + 1)
        until(lambda: resuming.canceled, "the end of the watch that resumes")
        put(member, b"fresh")
        until(lambda: resuming.events[0], "an event for the watch of the present")
        assert [(end.watch_id, end.compact_revision) for end in resuming.canceled] == [(1, restored)]
