"""A member that cannot do its work says so, and lets others do it."""

import contextlib
import json
import os
import shutil

import grpc
import pytest

from etcdtest import paths, utl
from etcdtest.cluster import SHORT_LOG
from etcdtest.founders import answering_at
from etcdtest.pair import http
from etcdtest.rpc import Client, lease, watch
from etcdtest.server import Server
from etcdtest.waiting import PATIENCE, until
from test_stalled_disk import disk, frozen


def renew(client, lease_id):
    call = client.stream_stream("/etcdserverpb.Lease/LeaseKeepAlive", lease.LeaseKeepAliveRequest, lease.LeaseKeepAliveResponse)
    return next(call(iter([lease.LeaseKeepAliveRequest(ID=lease_id)]), timeout=PATIENCE)).TTL


def is_ready(member):
    return http(member.endpoint + "/readyz")[0] == 200


# A stalled disk


def test_a_leader_whose_disk_stalls_hands_over_and_no_lease_is_lost(clusters):
    """etcd 13527 and 15247. Its log lines go to the same disk."""
    cluster = clusters("ours", "ours", "ours", start=False)
    stalled, other = cluster.members[:2]
    folder = stalled.directory / "disk"
    with disk(folder):
        stalled.data = folder / "data"
        stalled.flags += ["--log-outputs", f"stderr,{folder}/etcd.log"]
        cluster.start()
        cluster.move_leader(stalled)
        held = other.call("LeaseGrant", TTL=30).ID
        other.put(b"owner", b"me", lease=held)
        request = watch.WatchRequest(create_request=watch.WatchCreateRequest(key=b"never"))
        events = stalled.client.stream_stream("/etcdserverpb.Watch/Watch", watch.WatchRequest, watch.WatchResponse)(iter([request]), timeout=PATIENCE)
        assert next(events).created
        with frozen(folder):
            until(lambda: other.put(b"k", b"1", timeout=2), "a write")
            assert renew(other.client, held) == 30
            cluster.leader(cluster.others(stalled), other_than=stalled)
            until(lambda: "disk does not answer" in http(stalled.endpoint + "/readyz")[2], "the member is not ready")
            assert http(stalled.endpoint + "/livez")[0] == 200
            assert "disk does not answer" in " ".join(stalled.call("Status").errors)
            until(lambda: "disk does not answer" in stalled.answer("Put", key=b"refused").details, "writes are refused")
            until(lambda: stalled.metric("etcd_swift_disk_stalled") == 1, "the metric")
            until(lambda: "write-ahead log stalls" in stalled.log(), "the reason in the log")
            with pytest.raises(grpc.RpcError, match="disk does not answer"):
                next(events)
        until(lambda: is_ready(stalled), "the member is ready again")
        assert stalled.get(b"owner") == b"me"
        stalled.kill()


def test_a_stalled_disk_under_the_database_alone_is_noticed_too(stopped):
    folder = stopped.directory / "disk"
    with disk(folder):
        stopped.data = folder / "data"
        stopped.flags = ["--wal-dir", str(stopped.directory / "wal")]
        client = Client(stopped.start().address)
        with frozen(folder):
            client.call("Put", key=b"k")
            until(lambda: "disk does not answer" in http(stopped.endpoint + "/readyz")[2], "the member is not ready")
            with pytest.raises(grpc.RpcError, match="disk does not answer"):
                client.call("Defragment")
        until(lambda: is_ready(stopped), "the member is ready again")
        client.close()
        stopped.kill()


def test_a_lease_does_not_end_while_its_only_member_is_paused(member, client):
    """A longer lease at another server tells when the time is up."""
    held = client.call("LeaseGrant", TTL=8).ID
    client.call("Put", key=b"owner", lease=held)
    member.pause()
    with Server(paths.OURS) as clock:
        timer = Client(clock.start().address)
        tick = timer.call("LeaseGrant", TTL=9).ID
        until(lambda: timer.call("LeaseTimeToLive", ID=tick).TTL < 0, "nine seconds")
        timer.close()
    member.resume()
    assert renew(client, held) == 8
    assert client.call("Range", key=b"owner").count == 1


# Files that are gone


def delete(path):
    shutil.rmtree(path) if path.is_dir() else path.unlink()


def replace_by_copy(data):
    shutil.copytree(data, data.with_name("copy"))
    data.rename(data.with_name("old"))
    data.with_name("copy").rename(data)


LOSSES = {
    "the directory is deleted": delete,
    "the log is deleted": lambda data: [delete(path) for path in data.glob("member/wal/*.wal")],
    "the database is deleted": lambda data: delete(data / "member/snap/lmdb"),
    "the directory is moved": lambda data: data.rename(data.with_name("moved")),
    "the directory is replaced": replace_by_copy,
}


@pytest.mark.parametrize("loss", LOSSES)
def test_a_member_ends_when_no_start_would_find_its_files(member, client, loss):
    """etcd 13521."""
    client.call("Put", key=b"k")
    LOSSES[loss](member.data)
    assert member.wait_exit() == 1
    assert str(member.data) in member.log_tail() and "No start would find" in member.log_tail()


def test_a_member_ends_when_its_log_is_overwritten_in_place(member, client):
    [segment] = member.data.glob("member/wal/*.wal")

    def overwrite():
        """Again and again, because the member compares with what it has seen there at its last look."""
        with segment.open("r+b") as file:
            file.write(os.urandom(1 << 16))
        return not member.running()

    until(overwrite, "the member ends", pause=0.2)
    assert member.wait_exit() == 1 and "No start would find" in member.log_tail()


def test_a_member_ends_when_the_file_system_of_its_log_is_unmounted(stopped):
    folder = stopped.directory / "disk"
    with disk(folder):
        stopped.flags = ["--wal-dir", str(folder / "wal")]
        stopped.start()
    assert stopped.wait_exit() == 1
    assert f"{folder}/wal/" in stopped.log_tail()


def test_the_database_of_a_member_that_lost_its_log_has_every_write(member, client, tmp_path):
    member.stop()
    member.flags = ["--backend-batch-interval", "1h"]
    member.start()
    until(lambda: client.call("Put", key=b"last", value=b"1"), "a write")
    delete(member.data / "member/wal")
    assert member.wait_exit() == 1
    (member.data / "member/snap/lmdb").rename(tmp_path / "lmdb")
    delete(member.data)
    utl.restore(paths.OUR_UTL, tmp_path / "lmdb", member, "--skip-hash-check")
    member.start()
    assert until(lambda: client.call("Range", key=b"last"), "a read").kvs[0].value == b"1"


# Log lines that nobody takes


def test_a_full_pipe_behind_the_log_holds_up_nothing(stopped):
    """etcd 22214 and 22326."""
    pipe = stopped.directory / "pipe"
    os.mkfifo(pipe)
    reader = os.open(pipe, os.O_RDONLY | os.O_NONBLOCK)
    stopped.flags = ["--log-outputs", f"stderr,{pipe}"]
    stopped.start()
    client = Client(stopped.address)

    def dropped():
        text = http(stopped.endpoint + "/metrics")[2]
        return float(next(line for line in text.splitlines() if line.startswith("etcd_swift_log_lines_dropped_total")).split()[1])

    filler = os.open(pipe, os.O_WRONLY | os.O_NONBLOCK)
    with contextlib.suppress(BlockingIOError):
        while True:
            os.write(filler, b"\n" * 4096)
    # Each snapshot makes two lines.
    until(lambda: [list(client.snapshot()) for _ in range(100)] and dropped(), "lines are dropped", pause=0)
    client.call("Put", key=b"k")
    assert http(stopped.endpoint + "/livez")[0] == 200

    text = bytearray()

    def told():
        with contextlib.suppress(BlockingIOError):
            while piece := os.read(reader, 1 << 20):
                text.extend(piece)
        return b"dropped log lines" in text and text.endswith(b"\n")

    until(told, "a line about the dropped ones")
    assert all(json.loads(line)["msg"] for line in text.splitlines() if line)
    with contextlib.suppress(BlockingIOError):
        while True:
            os.write(filler, b"\n" * 4096)
    client.close()
    assert stopped.stop() == 0
    for descriptor in (reader, filler):
        os.close(descriptor)


# A member that is new


def first_answers(member):
    """The revisions of the first answers to a status, a serializable range and a watch, asked from the moment at which the member listens."""
    client = member.connect()
    stream = client.stream_stream("/etcdserverpb.Watch/Watch", watch.WatchRequest, watch.WatchResponse)
    calls = [
        lambda: client.call("Status"), lambda: client.call("Range", key=b"k", serializable=True),
        lambda: next(stream(iter([watch.WatchRequest(create_request=watch.WatchCreateRequest(key=b"k"))]), timeout=PATIENCE)),
    ]
    revisions = [until(call, "an answer", pause=0).header.revision for call in calls]
    client.close()
    return revisions


@pytest.mark.parametrize("flags", [[], SHORT_LOG], ids=["from the log", "from a snapshot"])
def test_a_member_that_joins_answers_nothing_from_its_empty_store(clusters, flags):
    cluster = clusters("ours", flags=flags)
    revision = [cluster.any().put(b"k").header.revision for _ in range(100)][-1]
    new = cluster.join("ours", wait=False)
    assert first_answers(new) == [revision] * 3


def test_a_founder_that_starts_late_answers_nothing_from_its_empty_store(clusters):
    cluster = clusters("ours", "ours", "ours", start=False)
    *early, late = cluster.members
    for member in cluster.members:
        member.initial_cluster = ",".join(f"{one.name}={one.peer_url}" for one in cluster.members)
    for member in early:
        member.spawn()
    with answering_at(late.peer_url, like=early[0]):
        revision = until(lambda: early[0].put(b"k"), "a write").header.revision
    for member in early:
        member.kill()
    with answering_at(*(member.peer_url for member in early), like=late):
        late.spawn()
        until(lambda: late.answer("Status").details == "etcdserver: no leader", "a refusal")
    assert http(late.endpoint + "/livez")[0] == 200
    for member in early:
        member.spawn()
    assert first_answers(late) == [revision] * 3


# No leader


def test_a_member_that_has_long_had_no_leader_says_so_at_once(clusters):
    cluster = clusters("ours", "ours", "ours", heartbeat=20, election=200)
    alone = cluster.members[0]
    until(lambda: alone.put(b"k", b"1"), "a write")
    before = len(alone.log())
    for member in cluster.others(alone):
        member.kill()
    until(lambda: "the cluster has no leader" in alone.log()[before:], "the member gives up")
    # A request that is held ends with another error.
    for method, fields in [
        ("Put", {"key": b"k"}), ("Range", {"key": b"k"}), ("LeaseGrant", {"TTL": 5}), ("LeaseTimeToLive", {"ID": 1}),
        ("MemberList", {"linearizable": True}), ("Compact", {"revision": 1}), ("AuthStatus", {}),
        ("Txn", {"success": [{"request_put": {"key": b"k"}}]}),
    ]:
        refusal = alone.answer(method, **fields)
        assert (refusal.code, refusal.details) == ("UNAVAILABLE", "etcdserver: no leader"), method
    assert alone.get(b"k", serializable=True) == b"1"


# What Go members make of our answers


def post_as(sender, member, path, body):
    headers = {
        "X-Server-From": f"{sender.id:x}", "X-Server-Version": "3.5.16", "X-Min-Cluster-Version": "3.0.0",
        "X-Etcd-Cluster-ID": f"{member.call('Status').header.cluster_id:x}",
    }
    return http(member.peer_url + path, "POST", body, headers)


def varint(number):
    return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + varint(number >> 7)


def test_a_message_that_is_dropped_gets_the_only_status_that_go_accepts(clusters):
    cluster = clusters("3.5.16", "ours")
    go, ours = cluster.members
    heartbeat_response = b"\x08\x09\x10" + varint(ours.id) + b"\x18" + varint(go.id) + b"\x20\x01"
    status, headers, _ = until(lambda: post_as(go, ours, "/raft", heartbeat_response), "an answer")
    assert status == 204
    until(lambda: "X-Etcd-Swift-Dropped" in post_as(go, ours, "/raft", heartbeat_response)[1], f"the message is dropped: {headers}")


def test_a_go_member_whose_database_was_refused_is_made_to_dial_again(clusters):
    """Only then does it count our member as connected."""
    cluster = clusters("3.5.16", "ours")
    go, ours = cluster.members
    cluster.move_leader(go)

    def dials():
        return sum(entry["msg"].startswith("established") and "MsgApp" in entry.get("stream-reader-type", "") for entry in go.log_entries())

    before = until(dials, "the stream of appends")
    assert post_as(go, ours, "/raft/snapshot", b"no message")[0] >= 400
    until(lambda: dials() > before and go.metric("etcd_network_active_peers") == 1, "a new stream")
    until(lambda: ours.put(b"k"), "a write")


# Long work


def test_defragmentations_and_snapshots_leave_their_begin_and_end_in_the_log(member, client):
    client.call("Defragment")
    size = sum(len(piece.blob) for piece in client.snapshot()) - 32
    until(lambda: "successfully sent" in member.log(), "the end of the snapshot")
    lines = {entry["msg"]: entry for entry in member.log_entries()}
    assert lines["defragmenting"]["current-db-size-bytes"] > 0
    finished = lines["finished defragmenting directory"]
    assert finished["current-db-size-bytes"] == (member.data / "member/snap/lmdb").stat().st_size and finished["took"]
    assert lines["sending database snapshot to client"]["total-bytes"] == size
    assert lines["successfully sent database snapshot to client"]["took"]


def test_a_snapshot_that_its_client_gives_up_is_not_logged_as_sent(member, client):
    for number in range(40):
        client.call("Put", key=b"%d" % number, value=bytes(1 << 20))
    call = client.snapshot()
    next(call)
    call.cancel()
    until(lambda: "failed to send database snapshot to client" in member.log(), "the end of the snapshot")
    assert "successfully sent" not in member.log()
