"""What clients see, and what the log says, when the member stops."""

import queue
import signal
import time

import grpc
import pytest

from etcdtest.rpc import Client, kv, lease, watch
from etcdtest.waiting import PATIENCE, until
from h2raw import RawClient


def messages(server) -> list[str]:
    return [entry["msg"] for entry in server.log_entries()]


def test_the_log_reports_the_beginning_and_the_end_of_a_stop(member):
    assert member.stop() == 0
    said = messages(member)
    assert any("received signal" in message for message in said), said
    assert any("closed" in message for message in said), said


def test_open_streams_end_cleanly(member):
    """A watch and a keep-alive stream receive everything that happened before, and then end."""
    client = Client(member.address)
    client.call("LeaseGrant", TTL=60, ID=1)
    asked, beats = queue.Queue(), queue.Queue()
    asked.put(watch.WatchRequest(create_request=watch.WatchCreateRequest(key=b"a")))
    beats.put(lease.LeaseKeepAliveRequest(ID=1))
    watching = client.stream_stream("/etcdserverpb.Watch/Watch", watch.WatchRequest, watch.WatchResponse)(
        iter(asked.get, None), timeout=PATIENCE)
    keeping = client.stream_stream(
        "/etcdserverpb.Lease/LeaseKeepAlive", lease.LeaseKeepAliveRequest, lease.LeaseKeepAliveResponse)(
        iter(beats.get, None), timeout=PATIENCE)
    assert next(watching).created and next(keeping).TTL == 60
    client.call("Put", key=b"a", value=b"1")
    member.signal(signal.SIGTERM)
    assert next(watching).events[0].kv.value == b"1"
    for stream in (watching, keeping):
        with pytest.raises((grpc.RpcError, StopIteration)) as end:
            while True:
                next(stream)
        if isinstance(end.value, grpc.RpcError):
            assert end.value.code() in (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.CANCELLED), end.value
    assert member.wait_exit() == 0
    asked.put(None)
    beats.put(None)
    client.close()


def test_new_calls_are_refused_while_it_stops_and_the_next_member_takes_them(stopped):
    stopped.start()
    client = Client(stopped.address)
    client.call("Put", key=b"a", value=b"1")
    assert stopped.stop() == 0
    with pytest.raises(grpc.RpcError) as refused:
        client.call("Range", key=b"a")
    assert refused.value.code() in (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED)
    stopped.start()
    # The same channel connects to the member again.
    call = client.unary("Range")
    assert call(kv.RangeRequest(key=b"a"), timeout=PATIENCE, wait_for_ready=True).count == 1
    client.close()


@pytest.mark.parametrize("after", [0.0, 0.02, 0.1])
def test_a_stop_while_it_starts_ends_it_too(stopped, after):
    stopped.spawn()
    time.sleep(after)
    stopped.signal(signal.SIGTERM)
    # Before the member handles signals, the system's default applies.
    assert stopped.wait_exit() in (0, -signal.SIGTERM), stopped.log_tail()
    stopped.start()


# How long a stop waits for pending calls.
DRAIN_SECONDS = 5.0


def stop_with_a_call_under_way(server, signals: int) -> float:
    """Seconds from the last signal to the end. The call's message never arrives, so a normal stop waits for the whole time."""
    server.start()
    connection = RawClient(server)
    connection.open("/etcdserverpb.KV/Put")
    # This is answered after the headers of the pending call arrived on the same connection.
    assert connection.finish(ended_call(connection)).get("grpc-status") == "0"
    for number in range(signals):
        # Two signals of one kind that are not handled yet count as one.
        until(lambda: sum("received signal" in message for message in messages(server)) == number, "the signal in the log", pause=0.01)
        server.signal(signal.SIGTERM)
        began = time.monotonic()
    assert server.wait_exit() == 0, server.log_tail()
    took = time.monotonic() - began
    connection.close()
    return took


def ended_call(connection) -> int:
    stream = connection.open("/etcdserverpb.KV/Range")
    body = kv.RangeRequest(key=b"a").SerializeToString()
    connection.send(stream, len(body).to_bytes(5, "big") + body, end=True)
    return stream


@pytest.mark.timed
def test_a_second_signal_does_not_wait(stopped):
    """Only the fastest of several stops counts: a slow machine can delay any of them."""
    assert stop_with_a_call_under_way(stopped, 1) > DRAIN_SECONDS - 0.5, "the stop did not wait for the call"
    took = []
    while not took or min(took) > DRAIN_SECONDS - 1:
        assert len(took) < 8, f"stops after a second signal took {took} s"
        took.append(stop_with_a_call_under_way(stopped, 2))
