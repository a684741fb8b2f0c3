"""The programs fit their bounds, threads and address space to what they are given (docs/reference/resources.md)."""

import base64
import contextlib
import json
import os
import signal
import socket
import struct

import pytest

import frames
from etcdtest import paths, utl
from etcdtest.machine import memory_limit, mock_groups
from etcdtest.memory import sampled_memory
from etcdtest.pair import http
from etcdtest.proxy import Proxy
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.waiting import until

MIB = 1 << 20
LIMIT = 256 * MIB
VALUE = b"v" * 10**6


def call(server, method, **fields):
    with contextlib.closing(Client(server.address)) as client:
        return client.call(method, **fields)


def fill(server, count, first=0):
    with contextlib.closing(Client(server.address)) as client:
        for number in range(first, first + count):
            client.call("Put", key=b"k%02d" % number, value=VALUE)


def limits(server) -> dict:
    return next(entry for entry in server.log_entries() if entry["msg"] == "found the limits of this process")


@pytest.mark.parametrize("own, files, source", [
    ("0::/", {"memory.max": LIMIT, "cpu.max": "50000 100000"}, "memory.max"),
    ("0::/a/b", {"a/b/memory.max": "max", "a/memory.max": 2 * LIMIT, "a/memory.high": LIMIT, "a/cpu.max": "100000 100000", "c/memory.max": 1},
     "a/memory.high"),
    ("4:memory:/a\n2:cpu,cpuacct:/b", {"memory/a/memory.limit_in_bytes": LIMIT, "memory/memory.limit_in_bytes": 2**63 - 4096,
                                       "cpu/b/cpu.cfs_quota_us": 90000, "cpu/b/cpu.cfs_period_us": 100000}, "memory/a/memory.limit_in_bytes"),
])
def test_the_log_says_which_limit_was_found(stopped, own, files, source):
    stopped.prefix = mock_groups(stopped.directory / "groups", files, own)
    found = limits(stopped.start())
    assert (found["memory-bytes"], found["memory-limit-from"], found["processors"]) == (LIMIT, f"/sys/fs/cgroup/{source}", 1)
    assert bound(stopped) == LIMIT / 8


def supply(server, metric: str) -> float:
    lines = http(server.endpoint + "/metrics")[2].splitlines()
    return next(float(line.split()[-1]) for line in lines if line.startswith(metric) and "unread-bytes" in line and '"clients"' in line)


def turned_away(server) -> float:
    lines = http(server.endpoint + "/metrics")[2].splitlines()
    return sum(float(line.split()[-1]) for line in lines if line.startswith("etcd_swift_turned_away_total"))


def bound(server) -> float:
    return supply(server, "etcd_swift_supply_bound")


def field(number: int, content: bytes) -> bytes:
    assert len(content) < 128
    return bytes([number << 3 | 2, len(content)]) + content


EVERYTHING = field(1, b"k") + field(2, b"l")
# With windows that let everything through, so that the kernel's buffers fill too.
OPEN = frames.PREFACE + frames.frame(frames.SETTINGS, struct.pack(">HI", 4, 2**30)) + frames.frame(frames.WINDOW_UPDATE, struct.pack(">I", 2**30))


def calls(path, message, count, hello=None, ends=True, length=None):
    head = frames.call_headers(f"/etcdserverpb.{path}")
    data = frames.grpc_message(message, length=length)
    return (hello or frames.hello()) + b"".join(
        frames.frame(frames.HEADERS, head, frames.END_HEADERS, stream)
        + b"".join(frames.frame(frames.DATA, data[at:at + 16384], frames.END_STREAM * ends, stream) for at in range(0, len(data), 16384))
        for stream in range(1, 2 * count, 2))


def post(path, body):
    text = json.dumps(body).encode()
    return b"POST %s HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s" % (path, len(text), text)


JSON_RANGE = {"key": base64.b64encode(b"k").decode(), "range_end": base64.b64encode(b"l").decode()}
PAGE = frames.block([(":method", "GET"), (":scheme", "http"), (":path", "/metrics"), (":authority", "x")])
# The number of connections, and what each sends.
CROWDS = {
    "single keys": (30, calls("KV/Range", field(1, b"k07"), 64)),
    "many connections": (600, calls("KV/Range", field(1, b"k07"), 2, OPEN)),
    "long ranges": (20, calls("KV/Range", EVERYTHING, 100, OPEN)),
    "transactions": (30, calls("KV/Txn", field(2, field(1, field(1, b"k07"))) * 3, 64)),
    "watches": (20, calls("Watch/Watch", field(1, EVERYTHING + b"\x18\x01"), 50, ends=False)),
    "snapshots": (20, calls("Maintenance/Snapshot", b"", 100)),
    "JSON ranges": (400, post(b"/v3/kv/range", JSON_RANGE)),
    "JSON watches": (100, post(b"/v3/watch", {"create_request": {**JSON_RANGE, "start_revision": 1}})),
    "pages": (3, frames.hello() + b"".join(frames.frame(frames.HEADERS, PAGE, 5, stream) for stream in range(1, 2000, 2))),
    "incomplete requests": (50, calls("KV/Put", bytes(60_000), 100, ends=False, length=10**6)),
}


@contextlib.contextmanager
def stays_within_limit(server):
    with sampled_memory(server) as peak:
        yield
    assert server.running(), server.log_tail()
    # The rest is for the kernel's buffers, and for code.
    assert max(peak) << 10 < LIMIT * 3 / 4


def crowd(server, kind):
    count, request = CROWDS[kind]
    with stays_within_limit(server), contextlib.ExitStack() as sockets, contextlib.closing(Client(server.address)) as reader:
        before = turned_away(server)
        for _ in range(count):
            connection = sockets.enter_context(socket.create_connection((server.host, server.client_port)))
            with contextlib.suppress(ConnectionError):
                connection.sendall(request)

        def is_cleared():
            assert reader.call("Range", key=b"k01").kvs[0].value == VALUE
            # The proxy shares answers and events among its clients, and makes them wait.
            return isinstance(server, Proxy) or turned_away(server) > before

        for _ in range(5):
            until(is_cleared, "a client that is turned away")
        until(lambda: supply(server, "etcd_swift_supply_used") <= bound(server), "the end of the shortage")


@pytest.fixture(scope="module")
def small():
    with Server(paths.OURS, label="small", security=False) as server, memory_limit(server, LIMIT):
        fill(server.start(), 64)
        yield server


@pytest.mark.parametrize("kind", CROWDS)
def test_clients_that_do_not_read_cannot_fill_the_memory_of_a_member(small, kind):
    # The member is shared, and may still be working for the previous crowd.
    until(lambda: small.anonymous_kib() << 10 < LIMIT / 2, "the return of the previous crowd's memory")
    crowd(small, kind)


@pytest.mark.parametrize("kind", ["single keys", "many connections", "watches"])
def test_nor_that_of_a_proxy(small, kind):
    with Proxy("grpc", [small.address]) as proxy, memory_limit(proxy, LIMIT):
        crowd(proxy.start(), kind)


def test_a_client_that_reads_gets_more_than_the_bounds(small):
    with stays_within_limit(small), contextlib.closing(Client(small.address, options=[("grpc.max_receive_message_length", -1)])) as client:
        assert len(client.call("Range", key=b"k", range_end=b"l").kvs) == 64
        assert sum(len(part.blob) for part in client.snapshot()) > 64 * len(VALUE)


def test_the_log_in_memory_follows_the_limit(stopped):
    with memory_limit(stopped, LIMIT):
        with stays_within_limit(stopped.start()):
            fill(stopped, 300)
        stopped.kill()
        assert call(stopped.start(), "Range", key=b"k", range_end=b"l", count_only=True).count == 300


def test_the_map_follows_the_quota_also_when_that_is_raised(stopped, tmp_path):
    settings = stopped.directory / "etcd.env"
    settings.write_text(f"ETCD_QUOTA_BACKEND_BYTES={MIB}\n")
    stopped.flags = ["--environment-file", str(settings), "--client-threads", "1"]
    assert stopped.start().rss_kib("VmSize") << 10 < 1536 * MIB
    stopped.stop()
    stopped.prefix = ["prlimit", f"--as={1024 * MIB}"]
    stopped.start()
    settings.write_text(f"ETCD_QUOTA_BACKEND_BYTES={200 * MIB}\n")
    os.kill(stopped.process.pid, signal.SIGHUP)
    until(lambda: '"changed":["quota-backend-bytes"]' in stopped.log(), stopped.log_tail)
    fill(stopped, 80)
    until(lambda: "enlarged the map" in stopped.log(), stopped.log_tail)
    call(stopped, "Defragment")
    assert call(stopped, "Range", key=b"k79").kvs[0].value == VALUE
    snapshot = utl.save(stopped, tmp_path / "snapshot", paths.ETCDCTL)
    utl.run(*stopped.prefix, paths.OUR_UTL, "snapshot", "restore", snapshot, "--data-dir", tmp_path / "restored")
    # The database is larger than the quota now.
    stopped.stop()
    settings.write_text(f"ETCD_QUOTA_BACKEND_BYTES={MIB}\n")
    assert call(stopped.start(), "DeleteRange", key=b"k", range_end=b"l").deleted == 80


@pytest.mark.parametrize("flags", [[], ["--snapshot-count", "10", "--snapshot-catchup-entries", "5"]], ids=["log", "snapshot"])
def test_a_member_with_a_small_quota_takes_a_larger_database_from_the_leader(clusters, flags):
    cluster = clusters("ours", flags=flags)
    fill(cluster.leader(), 80)
    learner = cluster.join("ours", learner=True, flags=["--quota-backend-bytes", str(MIB)])
    until(lambda: call(learner, "Range", key=b"k79", serializable=True).count, learner.log_tail)
    until(lambda: (learner.data / "member/snap/lmdb").stat().st_size > 80 * len(VALUE), learner.log_tail)
    assert learner.running()


def test_a_follower_that_stalls_while_it_gets_the_database_cannot_fill_the_memory_of_the_leader(clusters):
    cluster = clusters("ours", start=False)
    leader = cluster.members[0]
    with memory_limit(leader, LIMIT):
        cluster.start()
        fill(leader, 64)
        learner = cluster.join("ours", learner=True, wait=False)
        until(lambda: "receiving database snapshot" in learner.log(), learner.log_tail, pause=0.001)
        learner.pause()
        with stays_within_limit(leader):
            fill(leader, 250, first=64)


def test_a_lost_database_comes_from_the_leader_when_the_log_does_not_fit_in_memory(clusters):
    cluster = clusters("ours", "ours", start=False)
    with memory_limit(cluster.members[0], LIMIT), memory_limit(cluster.members[1], LIMIT):
        cluster.start()
        for _ in range(4):
            fill(cluster.leader(), 62)
        follower = cluster.followers()[0]
        follower.stop()
        (follower.data / "member/snap/lmdb").unlink()
        follower.start()
        until(lambda: call(follower, "Range", key=b"k", range_end=b"l", count_only=True).count == 62, follower.log_tail)
        assert follower.snapshots_received == 1
