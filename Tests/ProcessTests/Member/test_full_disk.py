"""A member on a full disk, or above its quota, loses no acknowledged write, and accepts writes again when there is space."""

import contextlib
import os
import pathlib
import shutil
import signal
import subprocess

import grpc
import pytest

from etcdtest.pair import http
from etcdtest.rpc import UNARY, Client
from etcdtest.waiting import until


@contextlib.contextmanager
def small_disk(folder: pathlib.Path, megabytes: int):
    folder.mkdir()
    made = subprocess.run(
        ["mount", "-t", "tmpfs", "-o", f"size={megabytes}m", "tmpfs", str(folder)], capture_output=True, text=True)
    if made.returncode != 0:
        pytest.skip(f"cannot mount a small disk: {made.stderr.strip()}")
    try:
        yield
    finally:
        subprocess.run(["umount", "--lazy", str(folder)], check=True)


def write_until_refused(server, client, most=3000) -> tuple[dict[bytes, bytes], grpc.RpcError]:
    """The acknowledged puts, and the error that ended them."""
    acknowledged = {}
    for number in range(most):
        key, value = b"fill/%05d" % number, b"%05d" % number * 10_000
        try:
            client.call("Put", key=key, value=value)
        except grpc.RpcError as error:
            return acknowledged, error
        acknowledged[key] = value
    raise AssertionError(f"{most} puts of 50 kB fitted on the small disk")


@pytest.mark.parametrize("left", ["kept going", "restarted"])
def test_a_full_disk_loses_nothing(stopped, left):
    with small_disk(stopped.directory / "disk", 160):
        stopped.data = stopped.directory / "disk/data"
        ballast = stopped.directory / "disk/ballast"
        ballast.write_bytes(bytes(20 << 20))
        stopped.start()
        client = Client(stopped.address)
        acknowledged, error = write_until_refused(stopped, client)
        assert len(acknowledged) > 100
        assert error.code() in (grpc.StatusCode.RESOURCE_EXHAUSTED, grpc.StatusCode.UNAVAILABLE), error
        if error.code() == grpc.StatusCode.UNAVAILABLE:
            until(lambda: not stopped.running(), "the end of a member that said it is unavailable")
        if stopped.running():
            # The disk is full, but the member runs: it reports why, and still answers reads.
            assert error.code() == grpc.StatusCode.RESOURCE_EXHAUSTED, error
            assert client.call("Range", key=b"fill/00000", serializable=True).count == 1
        else:
            assert stopped.process.returncode > 0, f"crashed with {stopped.process.returncode}:\n{stopped.log_tail()}"
            assert says_full(stopped.log()), stopped.log_tail()
        client.close()
        if left == "restarted" or not stopped.running():
            stopped.kill()
            # On the full disk it starts, or reports why it can't.
            stopped.spawn()
            with contextlib.suppress(AssertionError):
                stopped.wait_ready()
            if not stopped.running():
                assert stopped.process.returncode > 0 and says_full(stopped.log()), stopped.log_tail()
            stopped.kill()
        ballast.unlink()
        there = until(lambda: rows_of_a_living_member(stopped), stopped.log_tail)
        client = Client(stopped.address)
        lost = [key for key, value in acknowledged.items() if there.get(key) != value]
        assert not lost, f"acknowledged and lost: {lost}"
        assert len(there) <= len(acknowledged) + 1
        # With free space and the alarm disarmed, it accepts writes again.
        until(lambda: takes_writes(client), "writes, though there is space and the alarm is disarmed", pause=0.2)
        client.close()
        stopped.kill()


def test_a_full_disk_of_one_member_of_three_stops_no_writes_and_is_shown(clusters):
    cluster = clusters("ours", "ours", "ours", start=False)
    full = cluster.members[0]
    with small_disk(full.directory / "disk", 100):
        full.data = full.directory / "disk/data"
        cluster.start()
        (full.directory / "disk/ballast").write_bytes(bytes(shutil.disk_usage(full.data).free - (4 << 20)))
        until(lambda: cluster.members[1].put(b"k") and full.metric("etcd_swift_disk_nearly_full") == 1, full.log_tail)
        for member in cluster.members:
            member.put(b"k", b"v")
        assert list(full.call("Status").errors) == ["etcdserver: this member's disk is nearly full"]
        cluster.members[1].kill()
        until(lambda: cluster.members[2].answer("Put", key=b"k").code == "RESOURCE_EXHAUSTED", cluster.tails)
        cluster.members[1].start()
        until(lambda: cluster.members[2].put(b"k"), cluster.tails)
        full.kill()


@contextlib.contextmanager
def unread_snapshots(stopped):
    """A client, as many snapshots as the disk has room for, and the space that was free before."""
    with small_disk(stopped.directory / "disk", 200):
        stopped.data = stopped.directory / "disk/data"
        stopped.start()
        # On a busy machine the client would measure long round trips, and take whole files ahead of their reader.
        with contextlib.closing(Client(stopped.address, [("grpc.http2.bdp_probe", 0)])) as client:
            for number in range(10):
                client.call("Put", key=b"%d" % number, value=os.urandom(1_000_000))
            before = shutil.disk_usage(stopped.data).free
            readers = []
            with pytest.raises(grpc.RpcError, match="no room for a snapshot beside those that are being read"):
                for _ in range(20):
                    client.call("Put", key=b"k")
                    readers.append(client.snapshot(timeout=600))
                    next(readers[-1])
            yield client, readers, before
        stopped.kill()


def test_snapshots_that_clients_do_not_read_leave_half_of_the_disk(stopped):
    with unread_snapshots(stopped) as (_, readers, before):
        assert len(readers) > 2 and shutil.disk_usage(stopped.data).free > before // 2
        for reader in readers:
            reader.cancel()
        until(lambda: shutil.disk_usage(stopped.data).free > before * 9 // 10, "the files to go with their readers")


def test_clients_that_read_their_snapshots_slowly_make_room_for_others(stopped):
    with unread_snapshots(stopped) as (client, readers, _):
        def is_saved() -> bool:
            for reader in readers:
                with contextlib.suppress(grpc.RpcError):
                    next(reader, None)
            return sum(len(part.blob) for part in client.snapshot()) > 10_000_000

        until(is_saved, "a snapshot for another client", pause=2)
        line = next(line for line in stopped.log().splitlines() if "ended a snapshot that was read slowly" in line)
        assert '"remote-addr":"127.0.0.1:' in line


@contextlib.contextmanager
def client_of_member_on_small_disk(stopped, megabytes: int):
    with small_disk(stopped.directory / "disk", megabytes):
        stopped.data = stopped.directory / "disk/data"
        stopped.start()
        with contextlib.closing(Client(stopped.address)) as client:
            yield client
        stopped.kill()


def test_a_client_that_does_not_read_its_snapshot_leaves_room_for_another(stopped):
    with client_of_member_on_small_disk(stopped, 260) as client:
        # With two segments of the log, which take 62 MiB each, two files of this size fit in, and three do not.
        for number in range(32):
            client.call("Put", key=b"%d" % number, value=os.urandom(1_000_000))
        idle = client.snapshot()
        next(idle)
        client.call("Put", key=b"k")
        assert sum(len(part.blob) for part in client.snapshot()) > 32_000_000
        idle.cancel()


def test_a_lost_database_gives_way_before_writes_are_refused(stopped):
    with client_of_member_on_small_disk(stopped, 200) as client:
        client.call("Put", key=b"k")
        lost = stopped.data / "member/snap/lmdb.damaged"
        lost.write_bytes(bytes(shutil.disk_usage(stopped.data).free - (40 << 20)))
        for number in range(450):
            client.call("Put", key=b"%d" % number, value=os.urandom(100_000))
        assert not lost.exists()
        assert not client.call("Alarm", action="GET").alarms
    assert "a lost database is removed, because the disk has no room" in stopped.log()


def test_a_client_that_reads_its_snapshot_slowly_does_not_keep_others_from_writing(stopped):
    with client_of_member_on_small_disk(stopped, 220) as client:
        for number in range(25):
            client.call("Put", key=b"%d" % number, value=os.urandom(1_000_000))
        reader = client.snapshot(timeout=600)
        next(reader)
        (stopped.directory / "disk/ballast").write_bytes(bytes(shutil.disk_usage(stopped.data).free - (6 << 20)))

        def takes_a_write() -> bool:
            with contextlib.suppress(grpc.RpcError):
                next(reader, None)
            return client.call("Put", key=b"k") is not None

        assert "database space exceeded" in write_until_refused(stopped, client)[1].details()
        until(takes_a_write, "room for writes", pause=2)


def hash_after_storing(client, megabytes: int) -> int:
    for number in range(megabytes):
        client.call("Put", key=b"%d" % number, value=os.urandom(1_000_000))
    # Waits until the database has everything.
    return client.call("HashKV").hash


def test_a_defragmentation_leaves_room_for_the_commits_beside_it(stopped):
    with client_of_member_on_small_disk(stopped, 300) as client:
        before = hash_after_storing(client, megabytes=40)
        ballast = stopped.directory / "disk/ballast"
        ballast.write_bytes(bytes(shutil.disk_usage(stopped.data).free - client.call("Status").dbSizeInUse - (2 << 20)))
        with pytest.raises(grpc.RpcError, match="the new file needs .* free some space"):
            client.call("Defragment")
        assert not list(stopped.data.rglob("tmp-lmdb*"))
        ballast.unlink()
        client.call("Defragment")
        assert client.call("HashKV").hash == before


def test_a_defragmentation_gives_up_when_the_disk_fills_meanwhile(stopped):
    with client_of_member_on_small_disk(stopped, 600) as client:
        before = hash_after_storing(client, megabytes=100)
        copy = stopped.data / "member/snap/tmp-lmdb"

        def halted_in_the_first_half():
            done = client.unary("Defragment").future(UNARY["Defragment"][1](), timeout=60)
            while not copy.exists() and not done.done():
                os.sched_yield()
            stopped.process.send_signal(signal.SIGSTOP)
            os.waitid(os.P_PID, stopped.process.pid, os.WSTOPPED)
            if copy.exists() and copy.stat().st_size < 50_000_000:
                return done
            stopped.process.send_signal(signal.SIGCONT)
            done.result()
            return None

        done = until(halted_in_the_first_half, "a defragmentation that is under way")
        # The slice that has begun still fits.
        (stopped.directory / "disk/ballast").write_bytes(bytes(shutil.disk_usage(stopped.data).free - (20 << 20)))
        stopped.process.send_signal(signal.SIGCONT)
        with pytest.raises(grpc.RpcError, match="the new file needs .* free some space"):
            done.result()
        until(lambda: not copy.exists(), "the removal of the copy")
        assert client.call("HashKV").hash == before


def rows_of_a_living_member(server) -> dict[bytes, bytes]:
    """The rows of the member. A member whose disk was full may stop for that reason until it has noticed the free space."""
    if not server.running():
        assert server.process.returncode == -signal.SIGKILL or (server.process.returncode > 0 and says_full(server.log())), server.log_tail()
        server.start()
    client = Client(server.address)
    try:
        return {row.key: row.value for row in client.call("Range", key=b"fill/", range_end=b"fill0").kvs}
    finally:
        client.close()


def takes_writes(client) -> bool:
    """To be called after a disarm. Returns False if the member has not noticed the free space yet and has raised the alarm again.
    """
    for alarm in client.call("Alarm", action="GET").alarms:
        client.call("Alarm", action="DEACTIVATE", alarm="NOSPACE", memberID=alarm.memberID)
    try:
        client.call("Put", key=b"after", value=b"1")
        return True
    except grpc.RpcError as error:
        assert error.code() == grpc.StatusCode.RESOURCE_EXHAUSTED, error
        return False


def says_full(log: str) -> bool:
    """LMDB reports an incomplete write as an input/output error; the message then names its file."""
    return "o space left on device" in log or ("lmdb" in log and "Input/output error" in log)


def test_the_quota_raises_an_alarm_and_freed_space_allows_writes_again(stopped):
    stopped.flags = ["--quota-backend-bytes", str(16 << 20)]
    stopped.start()
    client = Client(stopped.address)
    acknowledged, error = write_until_refused(stopped, client)
    assert (error.code(), error.details()) == (grpc.StatusCode.RESOURCE_EXHAUSTED, "etcdserver: mvcc: database space exceeded")
    assert [alarm.alarm for alarm in client.call("Alarm", action="GET").alarms] == [1]
    status, _, body = http(stopped.endpoint + "/health")
    assert status == 503 and "NOSPACE" in body
    # Reads, deletions and compaction still work, also after a restart.
    stopped.kill()
    stopped.start()
    client.close()
    client = Client(stopped.address)
    there = [pair.key for pair in client.call("Range", key=b"fill/", range_end=b"fill0", keys_only=True).kvs]
    # As in etcd, the refused write has its effect if the database has grown between its admission and its turn.
    assert there in (list(acknowledged), [*acknowledged, b"fill/%05d" % len(acknowledged)])
    with pytest.raises(grpc.RpcError, match="database space exceeded"):
        client.call("Put", key=b"a", value=b"b")
    revision = client.call("DeleteRange", key=b"fill/", range_end=b"fill0").header.revision
    client.call("Compact", revision=revision, physical=True)
    client.call("Defragment")
    client.call("Alarm", action="DEACTIVATE", alarm="NOSPACE", memberID=client.call("Status").header.member_id)
    assert not client.call("Alarm", action="GET").alarms
    for number in range(20):
        client.call("Put", key=b"after/%d" % number, value=b"x" * 10_000)
    assert http(stopped.endpoint + "/health")[0] == 200
    client.close()


def test_writes_are_refused_before_the_disk_of_the_database_is_full_while_the_log_has_another(stopped):
    with small_disk(stopped.directory / "disk", 60):
        stopped.data = stopped.directory / "disk/data"
        stopped.flags = ["--wal-dir", str(stopped.directory / "log-disk")]
        with contextlib.closing(Client(stopped.start().address)) as client:
            acknowledged, error = write_until_refused(stopped, client)
            assert error.code() == grpc.StatusCode.RESOURCE_EXHAUSTED and len(acknowledged) > 100, error
            assert client.call("Range", key=max(acknowledged)).kvs[0].value == acknowledged[max(acknowledged)]
        warning = next(entry for entry in stopped.log_entries() if entry["msg"].startswith("the disk is nearly full"))
        assert warning["data-dir"] == str(stopped.data / "member/snap")
        assert stopped.stop() == 0
