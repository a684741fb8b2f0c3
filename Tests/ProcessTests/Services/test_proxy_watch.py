"""Watches through `etcd-proxy grpc`: the guarantees are a member's, and members that fail are not noticed."""

import collections
import contextlib
import os
import queue
import resource
import socket
import threading
import time

import grpc
import pytest

from etcdtest import metrics
from etcdtest.cluster import Writer
from etcdtest.pair import http
from etcdtest.proxy import Proxy
from etcdtest.rpc import watch
from etcdtest.waiting import PATIENCE, until
from frames import DATA, END_HEADERS, HEADERS, call_headers, frame, grpc_message, hello, parse, read_until

METHOD = ("/etcdserverpb.Watch/Watch", watch.WatchRequest, watch.WatchResponse)
ALL = {"key": b"\0", "range_end": b"\0"}


class Watches:
    """Watches on one stream, with everything that they get. The stream must last as long as they do."""

    def __init__(self, server):
        self.client = server.connect()
        self.requests = queue.Queue()
        self.creations = queue.Queue()
        self.call = self.client.stream_stream(*METHOD)(iter(self.requests.get, None))
        # By watch id.
        self.options: dict[int, dict] = {}
        self.starts: dict[int, int] = {}
        self.events = collections.defaultdict(list)
        self.progress: dict[int, int] = {}
        self.canceled: list = []
        self.responses = 0
        self.end = None
        self.thread = threading.Thread(target=self._read, daemon=True)
        self.thread.start()

    def _read(self) -> None:
        try:
            for response in self.call:
                if response.created:
                    options, least = self.creations.get_nowait()
                    assert not response.canceled, response
                    assert response.header.revision >= least, "a watch from now on begins in the past"
                    self.options[response.watch_id] = options
                    self.starts[response.watch_id] = options.get("start_revision") or response.header.revision + 1
                elif response.canceled:
                    self.canceled.append(response)
                elif response.events:
                    self.events[response.watch_id] += response.events
                else:
                    self.progress[response.watch_id] = response.header.revision
                self.responses += 1
        except grpc.RpcError as error:
            self.end = error
        except AssertionError as error:
            self.end = error

    def add(self, count=1, least=0, **options) -> None:
        """`least`: a revision that was acknowledged before. A watch from now on must not get anything up to it."""
        for _ in range(count):
            self.creations.put((options, least))
            self.requests.put(watch.WatchRequest(create_request=watch.WatchCreateRequest(**options)))

    def wait_created(self, count: int) -> None:
        until(lambda: self.end or len(self.options) >= count, lambda: f"{count} watches, there are {len(self.options)}")
        assert self.end is None, self.end

    def check(self, history: list, last: int) -> None:
        """Every watch has got its part of the history, once and in order."""
        for watch_id, options in self.options.items():
            expected = [plain(event, options) for event in history if matches(event, options, self.starts[watch_id])]
            until(lambda: self.end or len(self.events[watch_id]) >= len(expected),
                  lambda: f"{len(expected)} events of {options}, there are {len(self.events[watch_id])}; the last revision is {last}")
            got = [plain(event, options) for event in self.events[watch_id]]
            wrong = next((pair for pair in zip(got, expected) if pair[0] != pair[1]), None)
            assert wrong is None and len(got) == len(expected), f"watch {options} from {self.starts[watch_id]}: {wrong}"
        assert self.end is None and not self.canceled, (self.end, self.canceled)

    def close(self) -> None:
        self.requests.put(None)
        self.call.cancel()
        self.thread.join(PATIENCE)
        self.client.close()


def matches(event, options, start) -> bool:
    key, end = options["key"], options.get("range_end", b"")
    inside = event.kv.key == key if not end else event.kv.key >= key and (end == b"\0" or event.kv.key < end)
    return inside and event.kv.mod_revision >= start and ["NOPUT", "NODELETE"][event.type] not in options.get("filters", ())


def plain(event, options) -> tuple:
    previous = event.prev_kv.SerializeToString() if options.get("prev_kv") else None
    return event.type, event.kv.SerializeToString(), previous


@contextlib.contextmanager
def watching(*servers):
    made = [Watches(server) for server in servers]
    try:
        yield made
    finally:
        for watches in made:
            watches.close()


def history(member, last: int) -> list:
    """All events up to a revision, from a member itself."""
    with watching(member) as [direct]:
        direct.add(**ALL, prev_kv=True, start_revision=1)
        until(lambda: direct.events[0] and direct.events[0][-1].kv.mod_revision >= last, f"the history up to {last}")
        return [event for event in direct.events[0] if event.kv.mod_revision <= last]


class Churn(threading.Thread):
    """Changes a few keys again and again, so that events have previous values and there are deletions."""

    def __init__(self, server):
        super().__init__(daemon=True)
        self.client, self.stopping, self.count = server.connect(), threading.Event(), 0
        self.start()

    def run(self) -> None:
        while not self.stopping.wait(0.02):
            key = b"churn/%d" % (self.count % 5)
            with contextlib.suppress(grpc.RpcError):
                if self.count % 7 == 3:
                    self.client.call("DeleteRange", key=key, timeout=3)
                else:
                    self.client.call("Put", key=key, value=b"%d" % self.count, timeout=3)
            self.count += 1

    def stop(self) -> None:
        self.stopping.set()
        self.join(PATIENCE)
        self.client.close()


def test_histories_through_two_proxies_are_whole_while_members_fail(clusters):
    cluster = clusters("ours", "ours", "ours")
    with Proxy("grpc", cluster).start() as one, Proxy("grpc", cluster).start() as other, watching(one, other, one, other) as streams:
        writers = [Writer(cluster, "direct", pause=0.03), Writer(one, "one", pause=0.03), Writer(other, "other", pause=0.03)]
        churn = Churn(one)

        def add_watches():
            # A put to a paused member takes the one that writes directly three seconds.
            for writer, puts in zip(writers, (2, 20, 20)):
                writer.wait_for(puts)
            for stream in streams:
                now = max(writers[0].acknowledged.values())
                stream.add(**ALL, least=now)
                stream.add(**ALL, prev_kv=True, start_revision=max(1, now - 50))
                stream.add(key=b"churn/1", prev_kv=True, least=now)
                stream.add(key=b"churn/", range_end=b"churn0", filters=["NOPUT"], start_revision=1)
                stream.add(key=b"one/", range_end=b"one0", start_revision=now + 5)
        add_watches()
        for member in (cluster.followers()[0], cluster.leader()):
            member.kill()
            add_watches()
            member.start()
            cluster.wait_health()
        for member in (cluster.leader(), cluster.followers()[0]):
            member.pause()
            add_watches()
            member.resume()
            cluster.wait_health()
        add_watches()
        churn.stop()
        for writer in writers:
            writer.stop()
        last = cluster.leader().put(b"one/last").header.revision
        truth = history(cluster.leader(), last)
        assert truth[-1].kv.key == b"one/last"
        for stream in streams:
            stream.wait_created(30)
            stream.check(truth, last)


def test_ten_thousand_watchers_of_one_key_cost_the_member_one_watch(clusters):
    cluster = clusters("ours")
    member = cluster.any()
    with Proxy("grpc", cluster).start() as proxy, watching(*[proxy] * 20) as streams:
        before = proxy.anonymous_kib()
        began = time.monotonic()
        for stream in streams:
            stream.add(500, key=b"k")
        for stream in streams:
            stream.wait_created(500)
        created = time.monotonic() - began
        assert member.metric("etcd_debugging_mvcc_watcher_total") == 1
        began = time.monotonic()
        revision = member.put(b"k", b"v").header.revision
        until(lambda: all(len(stream.events) == 500 for stream in streams), "an event for each")
        print(f"10,000 watches: created in {created:.2f} s, {proxy.anonymous_kib() - before} KiB, an event for all in {time.monotonic() - began:.2f} s")
        assert {event.kv.mod_revision for stream in streams for events in stream.events.values() for event in events} == {revision}
        for stream in streams:
            stream.close()
        until(lambda: member.metric("etcd_debugging_mvcc_watcher_total") == 0, "the member's watch to end")


def watch_with_idle_clients(member) -> float:
    """Each has a connection of its own, and gets one event. There are 9,000, because descriptors are short on some machines. Returns KiB for each."""
    count = 9_000
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    assert hard >= count + 500, f"needs {count + 500} descriptors, the hard limit is {hard}"
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, count + 500), hard))
    create = watch.WatchRequest(create_request=watch.WatchCreateRequest(key=b"k")).SerializeToString()
    opening = hello() + frame(HEADERS, call_headers(METHOD[0]), END_HEADERS, 1) + frame(DATA, grpc_message(create), 0, 1)

    def messages(wanted: int):
        return lambda data: sum(kind == DATA for kind, *_ in parse(data)) >= wanted
    with Proxy("grpc", [member.address]).start() as proxy, contextlib.ExitStack() as held:
        before = proxy.anonymous_kib()
        connections = []
        for _ in range(count):
            connections.append(held.enter_context(socket.create_connection((proxy.host, proxy.client_port), timeout=PATIENCE)))
            connections[-1].sendall(opening)
        for connection in connections:
            assert messages(1)(read_until(connection, messages(1)))
        kib = (proxy.anonymous_kib() - before) / count
        member.put(b"k", b"v")
        for connection in connections:
            assert messages(1)(read_until(connection, messages(1)))
        return kib


def test_thousands_of_idle_clients_all_get_an_event(clusters):
    watch_with_idle_clients(clusters("ours").any())


def test_twenty_thousand_idle_clients_would_need_less_than_400_megabytes(clusters, monkeypatch):
    # AddressSanitizer holds back freed memory, which would count as the proxy's. The test above lets it do so, to find a use of such memory.
    monkeypatch.setenv("ASAN_OPTIONS", os.environ.get("ASAN_OPTIONS", "") + " quarantine_size_mb=0")
    kib = watch_with_idle_clients(clusters("ours").any())
    print(f"{kib:.1f} KiB for each idle client that watches")
    assert kib * 1024 * 20_000 < 400_000_000


def test_a_client_that_does_not_read_costs_little_and_misses_nothing(clusters):
    cluster = clusters("ours")
    member = cluster.any()
    with Proxy("grpc", cluster).start() as proxy, watching(proxy) as [reading], contextlib.closing(proxy.connect()) as client:
        requests = queue.Queue()
        silent = client.stream_stream(*METHOD)(iter(requests.get, None))
        requests.put(watch.WatchRequest(create_request=watch.WatchCreateRequest(key=b"k")))
        assert next(silent).created
        reading.add(key=b"k")
        reading.wait_created(1)
        before = proxy.anonymous_kib()
        revisions = [member.put(b"k", bytes([number]) * 1_000_000).header.revision for number in range(100)]
        until(lambda: len(reading.events[0]) == 100, "all events at the client that reads")
        assert proxy.anonymous_kib() - before < 50_000
        got = []
        while len(got) < 100:
            got += [event.kv.mod_revision for event in next(silent).events]
        assert got == revisions
        requests.put(None)
        silent.cancel()


@pytest.mark.parametrize("kind", ["ours", "3.5.1", "3.5.16"])
def test_a_compaction_and_progress_are_those_of_the_member(clusters, kind):
    cluster = clusters(kind)
    member = cluster.any()
    revisions = [member.put(b"k", b"%d" % number).header.revision for number in range(10)]
    with Proxy("grpc", cluster).start() as proxy, watching(proxy) as [stream]:
        stream.add(key=b"k", least=revisions[-1])
        stream.add(key=b"k", start_revision=revisions[3])
        until(lambda: len(stream.events[1]) == 7, "the history")
        stream.requests.put(watch.WatchRequest(progress_request=watch.WatchProgressRequest()))
        until(lambda: stream.progress.get(-1) == revisions[-1], "progress")
        member.call("Compact", revision=revisions[8], physical=True)
        stream.add(key=b"k", start_revision=2, prev_kv=True)
        until(lambda: stream.canceled, "the end of the watch from a compacted revision")
        assert [(end.watch_id, end.compact_revision) for end in stream.canceled] == [(2, revisions[8])]
        last = member.put(b"k", b"last").header.revision
        until(lambda: all(stream.events[number] and stream.events[number][-1].kv.mod_revision == last for number in (0, 1)), "the next event")
        assert len(stream.events[0]) == 1 and len(stream.events[1]) == 8


def test_a_compacted_watch_is_cancelled_at_the_member(clusters):
    cluster = clusters("ours")
    member = cluster.any()
    revisions = [member.put(b"k", b"v").header.revision for _ in range(3)]
    member.call("Compact", revision=revisions[-1], physical=True)

    def watchers() -> float:
        return sum(metrics.values(http(member.endpoint + "/metrics")[2], "etcd_debugging_mvcc_watcher_total").values())

    with Proxy("grpc", cluster).start() as proxy, watching(proxy) as [stream]:
        stream.add(key=b"keeps the stream open")
        for number in range(3):
            stream.add(key=b"%d" % number, start_revision=revisions[0])
        until(lambda: len(stream.canceled) == 3, "the end of the compacted watches")
        until(lambda: watchers() == 1, "the member to have only the running watch")


def test_a_watch_that_would_miss_a_previous_value_is_cancelled_and_resumes(clusters):
    cluster = clusters("ours")
    member = cluster.any()
    revisions = [member.put(b"k", b"%d" % number).header.revision for number in range(3)]
    member.call("Compact", revision=revisions[1], physical=True)
    with Proxy("grpc", cluster).start() as proxy, watching(proxy) as [stream]:
        stream.add(key=b"k", start_revision=revisions[1], prev_kv=True)
        until(lambda: stream.canceled, "the end of the watch")
        stream.add(key=b"k", start_revision=stream.canceled[0].compact_revision, prev_kv=True)
        until(lambda: stream.events[1], "the next event")
        assert not stream.events[0] and [event.prev_kv.value for event in stream.events[1]] == [b"1"]


def test_a_watch_leaves_a_member_that_is_cut_off_from_the_others(parted):
    cluster, network = parted
    with Proxy("grpc", cluster).start() as proxy, watching(proxy) as [stream]:
        stream.add(key=b"k")
        stream.wait_created(1)
        cut = until(lambda: next(member for member in cluster.members if member.metric("etcd_debugging_mvcc_watcher_total")), "the member's watch")
        rest = cluster.others(cut)
        for member in rest:
            network.part(cut, member)
        leader = cluster.leader(among=rest)
        revisions = [leader.put(b"k", b"%d" % number).header.revision for number in range(5)]
        until(lambda: len(stream.events[0]) == 5, "the events that the cut off member does not have")
        assert cut.call("Status").leader == 0 and stream.end is None
        network.heal()
        revisions.append(leader.put(b"k").header.revision)
        until(lambda: len(stream.events[0]) == 6, "an event after the cut")
        assert [event.kv.mod_revision for event in stream.events[0]] == revisions


def test_a_proxy_that_stops_tells_those_who_watch(clusters):
    cluster = clusters("ours")
    with Proxy("grpc", cluster).start() as proxy, watching(proxy) as [stream]:
        stream.add(key=b"k")
        stream.wait_created(1)
        assert proxy.stop() == 0
        until(lambda: stream.end, "the end of the stream")
        assert (stream.end.code(), stream.end.details()) == (grpc.StatusCode.UNAVAILABLE, "etcdserver: server stopped")


def test_a_stream_that_wants_a_leader_ends_without_one_and_others_go_on(clusters):
    cluster = clusters("ours", "ours", "ours")
    with Proxy("grpc", cluster).start() as proxy, watching(proxy) as [patient], contextlib.closing(proxy.connect()) as client:
        requests = queue.Queue()
        strict = client.stream_stream(*METHOD)(iter(requests.get, None), metadata=(("hasleader", "true"),))
        requests.put(watch.WatchRequest(create_request=watch.WatchCreateRequest(key=b"k")))
        assert next(strict).created
        patient.add(key=b"k")
        patient.wait_created(1)
        left, *others = cluster.members
        for member in others:
            member.kill()
        with pytest.raises(grpc.RpcError) as caught:
            next(strict)
        assert (caught.value.code(), caught.value.details()) == (grpc.StatusCode.UNAVAILABLE, "etcdserver: no leader")
        requests.put(None)
        for member in others:
            member.start()
        cluster.wait_health()
        revision = left.put(b"k").header.revision
        until(lambda: patient.events[0], "an event after the election")
        assert [event.kv.mod_revision for event in patient.events[0]] == [revision] and patient.end is None
