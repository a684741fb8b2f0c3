"""`etcd-proxy grpc`: clients share what they have in common, and notice nothing else of the proxy."""

import contextlib
import json
import queue
import signal
import threading
import time

import grpc
import pytest

from etcdtest.metrics import scrape, values
from etcdtest.pair import http
from etcdtest.proxy import Proxy
from etcdtest.rpc import Client, election, kv, lease
from etcdtest.server import free_port
from etcdtest.waiting import PATIENCE, until


@pytest.fixture
def member(clusters):
    return clusters("ours").members[0]


@contextlib.contextmanager
def proxied(members, *flags):
    """A client of a new proxy for `members`."""
    with Proxy("grpc", [getattr(member, "address", member) for member in members], *flags).start() as proxy:
        client = Client(proxy.address)
        client.proxy = proxy
        try:
            yield client
        finally:
            client.close()


def started(member, method: str) -> float:
    """How many calls of a method the member has had."""
    counts = values(scrape(member), "grpc_server_started_total")
    return sum(count for labels, count in counts.items() if ("grpc_method", method) in labels)


def test_equal_reads_are_asked_once(member):
    member.put(b"k", b"v")
    with proxied([member]) as client:
        # Before the proxy knows that the answers are short it takes few calls of one connection at a time.
        for _ in range(50):
            client.call("Range", key=b"k")
        before = started(member, "Range")
        member.pause()
        calls = [client.unary("Range").future(kv.RangeRequest(key=b"k"), timeout=PATIENCE) for _ in range(200)]
        # The proxy answers this by itself, after it has read what was sent before.
        client.call("MemberList")
        member.resume()
        assert all(call.result().kvs[0].value == b"v" for call in calls)
        assert started(member, "Range") - before <= 50


def test_a_read_that_was_given_up_while_it_waited_is_not_sent_for_the_next_client(member):
    member.put(b"a", b"of a")
    member.put(b"b", b"of b")
    with proxied([member]) as client:
        client.call("Range", key=b"a")
        member.pause()
        first, second = (client.unary("Range").future(kv.RangeRequest(key=b"a"), timeout=PATIENCE) for _ in range(2))
        # The proxy answers this by itself, after it has read what was sent before.
        client.call("MemberList")
        second.cancel()
        client.call("MemberList")
        member.resume()
        assert first.result().kvs[0].value == b"of a"
        assert client.call("Range", key=b"b").kvs[0].value == b"of b"


def test_a_stream_that_no_member_answers_does_not_fill_the_memory(member):
    """`Observe` takes one request, and answers only when there is a leader."""
    done = threading.Event()

    def requests():
        for _ in range(200):
            yield election.LeaderRequest(name=bytes(1 << 20))
        done.set()

    with proxied([member]) as client:
        before = client.proxy.anonymous_kib()
        call = client.stream_stream("/v3electionpb.Election/Observe", election.LeaderRequest, election.LeaderResponse)(requests())
        assert done.wait(PATIENCE)
        client.call("MemberList")
        assert client.proxy.anonymous_kib() - before < 64 << 10
        call.cancel()


def test_a_client_never_reads_what_is_older_than_what_it_has_written(clusters):
    """Serializable reads, of which some are answered from memory, over three members that are not in step."""
    cluster = clusters("ours", "ours", "ours")
    with proxied(cluster.members) as client:
        read = kv.RangeRequest(key=b"k", serializable=True)
        for number in range(300):
            client.call("Put", key=b"k", value=b"%d" % number)
            assert [client.call("Range", read).kvs[0].value for _ in range(3)] == [b"%d" % number] * 3
        hits = values(http(client.proxy.endpoint + "/proxy/metrics")[2], "etcd_grpc_proxy_cache_hits_total")
        assert sum(hits.values()) >= 300


class KeepAlive:
    """One stream, as a client of its own has it."""

    def __init__(self, address: str):
        self.client = Client(address)
        self.requests = queue.Queue()
        method = "/etcdserverpb.Lease/LeaseKeepAlive"
        self.answers = self.client.stream_stream(method, lease.LeaseKeepAliveRequest, lease.LeaseKeepAliveResponse)(iter(self.requests.get, None))

    def send(self, *leases) -> None:
        for one in leases:
            self.requests.put(lease.LeaseKeepAliveRequest(ID=one))

    def close(self) -> None:
        self.requests.put(None)
        self.client.close()


def test_ten_thousand_leases_cost_the_member_one_stream_and_outlive_its_restart(member):
    grants = [member.client.unary("LeaseGrant").future(lease.LeaseGrantRequest(TTL=600), timeout=PATIENCE) for _ in range(10_000)]
    leases = [grant.result().ID for grant in grants]
    with proxied([member]) as client:
        before = started(member, "LeaseKeepAlive")
        streams = [KeepAlive(client.proxy.address) for _ in range(50)]
        for number, stream in enumerate(streams):
            stream.send(*leases[number::50])
        for number, stream in enumerate(streams):
            assert [next(stream.answers).ID for _ in range(200)] == leases[number::50]
        assert started(member, "LeaseKeepAlive") - before == 1
        member.call("LeaseRevoke", ID=leases[0])
        streams[0].send(leases[0], leases[50])
        assert [next(streams[0].answers).TTL for _ in range(2)] == [0, 600]
        # The clients' streams go on over the end of the member.
        member.signal(signal.SIGTERM)
        member.wait_exit()
        streams[1].send(leases[1])
        member.start()
        assert next(streams[1].answers).TTL == 600
        for stream in streams:
            stream.close()


def test_a_namespace_shows_nothing_else(member):
    member.put(b"zoo", b"outside")
    with proxied([member], "--namespace", "app/") as client:
        client.call("Put", key=b"k", value=b"v")
        assert member.get(b"app/k") == b"v"
        everything = client.call("Range", key=b"\0", range_end=b"\0")
        assert [pair.key for pair in everything.kvs] == [b"k"]
        held = client.call("LeaseGrant", TTL=60).ID
        locked = client.call("Lock", name=b"lock", lease=held)
        assert locked.key == b"lock/%x" % held and member.get(b"app/" + locked.key) is not None
        member.put(b"other", b"", lease=held)
        assert client.call("LeaseTimeToLive", ID=held, keys=True).keys == [locked.key]
        client.call("Unlock", key=locked.key)
        assert client.call("DeleteRange", key=b"\0", range_end=b"\0").deleted == 1
        assert member.get(b"zoo") == b"outside"


def test_without_a_member_clients_learn_it_soon():
    with proxied([f"127.0.0.1:{free_port()}"]) as client:
        began = time.monotonic()
        with pytest.raises(grpc.RpcError) as failure:
            client.call("Put", key=b"k", timeout=PATIENCE)
        assert failure.value.code() == grpc.StatusCode.UNAVAILABLE and "connection refused" in failure.value.details()
        assert time.monotonic() - began < PATIENCE / 2


def test_proxies_register_as_the_official_one_does_and_see_each_other(member):
    flags = ["--resolver-prefix", "/proxies", "--resolver-ttl", "5", "--advertise-client-url"]
    official, ours = [Proxy(mode, [member.address], *flags) for mode in ("official grpc", "grpc")]
    for proxy in (official, ours):
        proxy.flags.append(proxy.address)
    with official.start(), ours.start():
        addresses = sorted([official.address, ours.address])

        def listed(proxy):
            client = Client(proxy.address)
            members = client.call("MemberList").members
            client.close()
            return sorted(url for one in members for url in one.clientURLs) == addresses and len({one.name for one in members}) == 1
        for proxy in (official, ours):
            until(lambda: listed(proxy), lambda: f"both proxies in the list of {proxy.label}:\n{proxy.log_tail()}")
        records = member.call("Range", key=b"/proxies/", range_end=b"/proxies0").kvs
        texts = {pair.value.replace(pair.key.removeprefix(b"/proxies/"), b"") for pair in records}
        assert len(texts) == 1 and json.loads(texts.pop())["Op"] == 0
        ours.kill()
        until(lambda: len(member.call("Range", key=b"/proxies/", range_end=b"/proxies0").kvs) == 1, "the record of a dead proxy ends")


def test_no_read_fails_while_all_members_restart(clusters):
    cluster = clusters("ours", "ours", "ours")
    with proxied(cluster.members) as client:
        client.call("Put", key=b"k", value=b"v")
        stopping = threading.Event()
        failures, reads = [], [0]

        def read():
            own = Client(client.proxy.address)
            while not stopping.is_set():
                try:
                    assert own.call("Range", key=b"k").kvs[0].value == b"v"
                    reads[0] += 1
                except grpc.RpcError as error:
                    failures.append(error)
            own.close()
        reader = threading.Thread(target=read)
        reader.start()
        for one in cluster.members:
            done = reads[0]
            one.signal(signal.SIGTERM)
            one.wait_exit()
            one.start()
            until(lambda: reads[0] > done + 20, "further reads")
            cluster.wait_health()
        stopping.set()
        reader.join()
        assert not failures, failures[0]


def test_the_pages_are_those_of_the_official_proxy(member):
    """On both listeners: health, the metrics of a member, and those of the proxy."""
    proxies = []
    with contextlib.ExitStack() as stack:
        for mode in ("official grpc", "grpc"):
            proxy = Proxy(mode, [member.address])
            proxy.scraped = f"http://127.0.0.1:{free_port()}"
            proxy.flags += ["--metrics-addr", proxy.scraped, "--advertise-client-url", proxy.address]
            proxies.append(stack.enter_context(proxy).start())

        def pages(proxy):
            found = {}
            for listener, url in (("clients", proxy.endpoint), ("metrics", proxy.scraped)):
                for path in ("/health", "/proxy/health", "/nothing"):
                    status, headers, text = http(url + path)
                    found[listener, path] = status, text.strip()
                for path in ("/metrics", "/proxy/metrics"):
                    text = http(url + path)[2]
                    found[listener, path] = "\netcd_server_has_leader 1\n" in text, "\netcd_grpc_proxy_cache_keys_total " in text
            return found
        official, ours = map(pages, proxies)
        assert ours["metrics", "/metrics"] == (True, False) and ours["metrics", "/proxy/metrics"] == (False, True)
        assert ours == official
