"""Start, stop, pause and restart."""

import pathlib
import signal
import threading
import time

import grpc
import pytest

from etcdtest import paths
from etcdtest.pair import http
from etcdtest.rpc import Client, kv, watch
from etcdtest.server import Server
from etcdtest.waiting import PATIENCE, until


def test_sigterm_ends_with_status_zero_and_keeps_the_data(stopped):
    server = stopped.start()
    client = Client(server.address)
    client.call("Put", key=b"k", value=b"v")
    client.close()
    assert server.stop() == 0
    server.start()
    client = Client(server.address)
    assert client.call("Range", key=b"k").kvs[0].value == b"v"
    client.close()


def test_client_threads_serve_as_one_and_end_together(stopped):
    """Each connection belongs to one of three threads. All see the same keys and events, and a stop drains all of them."""
    stopped.flags = ["--client-threads=3"]
    server = stopped.start()

    def threads():
        names = [path.read_text().strip() for path in pathlib.Path(f"/proc/{server.process.pid}/task").glob("*/comm")]
        return sorted(name for name in names if name.startswith("clients-"))
    # A thread takes its name when it first runs.
    until(lambda: threads() == ["clients-1", "clients-2"], lambda: f"two more threads for clients: {threads()}")
    clients = [Client(server.address) for _ in range(6)]
    create = watch.WatchRequest(create_request=watch.WatchCreateRequest(key=b"k", range_end=b"l"))
    streams = [
        c.stream_stream("/etcdserverpb.Watch/Watch", watch.WatchRequest, watch.WatchResponse)(iter([create]), timeout=PATIENCE)
        for c in clients]
    assert all(next(stream).created for stream in streams)
    for number, client in enumerate(clients):
        client.call("Put", key=b"k%d" % number, value=b"v")
        assert [next(stream).events[0].kv.key for stream in streams] == [b"k%d" % number] * len(streams)
    assert {client.call("Range", key=b"k", range_end=b"l").count for client in clients} == {len(clients)}
    assert server.stop() == 0
    for client in clients:
        client.close()


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
def test_a_stop_under_load_answers_the_accepted_requests(stopped, number):
    """Every put must be acknowledged or fail as unavailable, and acknowledged ones must exist afterwards."""
    server = stopped.start()
    client = Client(server.address)
    put = client.unary("Put")
    futures, halt = [], threading.Event()

    def load():
        n = 0
        while not halt.is_set():
            n += 1
            futures.append((b"k%d" % n, put.future(kv.PutRequest(key=b"k%d" % n, value=b"v"), timeout=PATIENCE)))
            if n % 20 == 0:
                time.sleep(0.002)
    thread = threading.Thread(target=load)
    thread.start()
    until(lambda: len(futures) > 500 and futures[500][1].done(), "answers to the load", pause=0.005)
    server.signal(number)
    status = server.wait_exit()
    halt.set()
    thread.join()
    assert status == 0, server.log_tail()
    acknowledged, codes = [], set()
    for key, future in futures:
        try:
            future.result()
            acknowledged.append(key)
        except grpc.RpcError as error:
            codes.add(error.code())
    client.close()
    assert acknowledged
    assert codes <= {grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.CANCELLED, grpc.StatusCode.DEADLINE_EXCEEDED}, codes
    server.start()
    client = Client(server.address)
    there = {pair.key for pair in client.call("Range", key=b"k", range_end=b"l", keys_only=True).kvs}
    client.close()
    assert not [key for key in acknowledged if key not in there]


def test_a_stop_ends_open_watches(stopped):
    server = stopped.start()
    client = Client(server.address)
    from etcdtest.rpc import watch
    hold = threading.Event()

    def requests():
        yield watch.WatchRequest(create_request=watch.WatchCreateRequest(key=b"a"))
        hold.wait(PATIENCE)
    call = client.stream_stream("/etcdserverpb.Watch/Watch", watch.WatchRequest, watch.WatchResponse)(requests())
    assert next(call).created
    server.signal(signal.SIGTERM)
    assert server.wait_exit() == 0
    with pytest.raises(grpc.RpcError):
        next(call)
    hold.set()
    client.close()


def test_a_stalled_process_continues(member, client):
    client.call("LeaseGrant", TTL=6000, ID=5)
    client.call("Put", key=b"k", value=b"v", lease=5)
    member.signal(signal.SIGSTOP)
    pending = client.unary("Put").future(kv.PutRequest(key=b"during", value=b"1"), timeout=PATIENCE)
    time.sleep(3)
    member.signal(signal.SIGCONT)
    pending.result()
    assert client.call("Range", key=b"\0", range_end=b"\0").count == 2
    assert client.call("LeaseTimeToLive", ID=5).TTL > 5000
    assert http(member.endpoint + "/health")[0] == 200


def test_a_lease_survives_a_restart_unshortened(stopped):
    server = stopped.start()
    client = Client(server.address)
    client.call("LeaseGrant", TTL=5000, ID=7)
    client.call("Put", key=b"k", value=b"v", lease=7)
    client.close()
    for end in (server.stop, server.kill):
        end()
        server.start()
        client = Client(server.address)
        answer = client.call("LeaseTimeToLive", ID=7, keys=True)
        assert answer.grantedTTL == 5000 and list(answer.keys) == [b"k"]
        assert 4500 <= answer.TTL <= 5001
        client.close()


def test_a_lease_expires_after_a_restart(stopped):
    server = stopped.start()
    client = Client(server.address)
    client.call("LeaseGrant", TTL=2, ID=8)
    client.call("Put", key=b"k", value=b"v", lease=8)
    client.close()
    server.kill()
    began = time.monotonic()
    server.start()
    client = Client(server.address)
    until(lambda: client.call("Range", key=b"k").count == 0, "the end of the lease")
    assert time.monotonic() - began >= 2, "it ended early"
    client.close()


def test_alarms_compaction_and_ids_survive_a_restart(stopped):
    server = stopped.start()
    client = Client(server.address)
    for n in range(5):
        client.call("Put", key=b"k", value=b"%d" % n)
    client.call("Compact", revision=4, physical=True)
    me = client.call("Status").header
    client.call("Alarm", action="ACTIVATE", alarm="NOSPACE", memberID=me.member_id)
    hash_before = client.call("HashKV").hash
    client.close()
    for end in (server.stop, server.kill):
        end()
        server.start()
        client = Client(server.address)
        now = client.call("Status").header
        assert (now.member_id, now.cluster_id) == (me.member_id, me.cluster_id)
        assert client.call("HashKV").hash == hash_before
        assert [a.alarm for a in client.call("Alarm", action="GET").alarms] == [1]
        with pytest.raises(grpc.RpcError, match="database space exceeded"):
            client.call("Put", key=b"k", value=b"x")
        with pytest.raises(grpc.RpcError, match="has been compacted"):
            client.call("Range", key=b"k", revision=3)
        client.close()


def test_an_idle_member_uses_little(member, client):
    client.call("Put", key=b"k", value=b"v")
    time.sleep(1)
    # The lowest of several samples, because on a busy machine the same work takes more processor time.
    used = 100.0
    for _ in range(4):
        before, began = member.cpu_seconds(), time.monotonic()
        time.sleep(3)
        used = min(used, (member.cpu_seconds() - before) / (time.monotonic() - began) * 100)
        if used <= 2.0:
            break
    assert used <= 2.0, f"{used:.2f} % CPU idle"
    assert member.rss_kib() <= 40 * 1024, f"{member.rss_kib()} KiB idle"


def test_two_members_cannot_share_a_directory(member):
    with Server(paths.OURS, label="second", directory=member.directory) as second:
        second.log_path = member.directory / "log2"
        second.spawn()
        try:
            status = second.wait_exit()
        except Exception:
            pytest.fail("a second member went on with the first one's directory")
        assert status != 0
        assert "lock" in second.log().lower() or "in use" in second.log().lower(), second.log_tail()
    assert member.running()
    assert http(member.endpoint + "/health")[0] == 200


def test_the_log_is_json_lines(member):
    member.stop()
    entries = member.log_entries()
    lines = [line for line in member.log().splitlines() if line.strip()]
    assert len(entries) == len(lines), "a line is not JSON"
    for entry in entries:
        assert {"level", "ts", "msg"} <= set(entry), entry
    assert any(entry["msg"] == "ready to serve client requests" for entry in entries)


def test_a_unix_socket_listener(stopped, tmp_path):
    path = tmp_path / "etcd.sock"
    server = stopped
    server.flags = ["--listen-client-urls", f"{server.endpoint},unix://{path}"]
    server.start()
    assert path.exists()
    client = Client(f"unix:{path}")
    client.call("Put", key=b"k", value=b"v")
    assert client.call("Range", key=b"k").count == 1
    client.close()
