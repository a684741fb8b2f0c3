"""The metrics of our member beside those of the official etcd, after the same work."""

import pytest

from etcdtest.contract import table
from etcdtest.metrics import exposed, scrape, values
from etcdtest.pair import http
from etcdtest.rpc import kv, lease, watch
from etcdtest.waiting import until


def work(member) -> None:
    """A bit of everything. Streams stay open: one watch with events, one keep-alive."""
    version = [("client-api-version", "3.5")]
    for key in (b"a", b"b", b"c"):
        member.put(key, b"value", metadata=version)
    member.call("Range", key=b"a", range_end=b"d")
    member.call("Txn", success=[kv.RequestOp(request_put=kv.PutRequest(key=b"d")), kv.RequestOp(request_range=kv.RangeRequest(key=b"a"))])
    member.call("Txn", success=[kv.RequestOp(request_put=kv.PutRequest(key=b"e"))])
    member.answer("Put")
    member.call("LeaseGrant", TTL=60, ID=7)
    watching = member.client.stream_stream("/etcdserverpb.Watch/Watch", watch.WatchRequest, watch.WatchResponse)(
        iter([watch.WatchRequest(create_request=watch.WatchCreateRequest(key=b"a", range_end=b"z", start_revision=2))]), metadata=version)
    assert next(watching).created
    events = 0
    while events < 5:
        events += len(next(watching).events)
    renewing = member.client.stream_stream("/etcdserverpb.Lease/LeaseKeepAlive", lease.LeaseKeepAliveRequest, lease.LeaseKeepAliveResponse)(
        iter([lease.LeaseKeepAliveRequest(ID=7)]), metadata=version)
    assert [answer.TTL for answer in renewing] == [60]
    member.call("DeleteRange", key=b"b")
    member.call("Compact", revision=3, physical=True)
    member.call("Defragment")
    member.call("HashKV")
    assert sum(len(part.blob) for part in member.client.snapshot()) > 0
    http(member.endpoint + "/health")
    member.watching = watching


@pytest.fixture
def both_scraped(clusters):
    """Our text and the official one."""
    members = [clusters(kind, flags=["--metrics", "extensive"]).any() for kind in ("ours", "3.5.16")]
    for member in members:
        work(member)
    for member in members:
        # The last event and the replica's numbers arrive a moment later.
        assert [event.kv.key for event in next(member.watching).events] == [b"b"]
        until(lambda member=member: sum(values(scrape(member), "etcd_debugging_mvcc_events_total").values()) == 6, "the numbers")
    # A scrape is not atomic: the one that saw the last change may have read other metrics before it.
    yield [scrape(member) for member in members]
    for member in members:
        member.watching.cancel()


def test_names_types_and_labels_are_the_official_ones(both_scraped):
    """Except for what the tables list. The official program's members also show the metrics of its proxy, all zero."""
    ours, official = map(exposed, both_scraped)
    left_out = [row["name"] for list in ("differences.tsv", "not-built.tsv") for row in table(list) if row["table"] == "metrics.tsv"]
    differing = {
        name: (ours.get(name), found) for name, found in official.items()
        if ours.get(name) != found and not name.startswith("etcd_grpc_proxy_") and not any(name == pattern or pattern[-1] == "*" and name.startswith(pattern[:-1]) for pattern in left_out)
    }
    assert not differing


@pytest.mark.parametrize("name", [
    "grpc_server_started_total", "grpc_server_handled_total", "grpc_server_msg_received_total", "grpc_server_msg_sent_total",
    "grpc_server_handling_seconds_count", "etcd_mvcc_put_total", "etcd_mvcc_delete_total",
    "etcd_mvcc_txn_total", "etcd_debugging_mvcc_total_put_size_in_bytes", "etcd_debugging_mvcc_events_total",
    "etcd_debugging_mvcc_watch_stream_total", "etcd_debugging_mvcc_watcher_total", "etcd_debugging_lease_granted_total",
    "etcd_debugging_lease_ttl_total_bucket", "etcd_disk_backend_defrag_duration_seconds_count",
])
def test_the_same_work_gives_the_same_numbers(both_scraped, name):
    ours, official = both_scraped
    assert official and values(ours, name) == values(official, name)


def test_calls_are_counted_by_the_clients_release(both_scraped):
    """Ours asks each connection once, since a client does not change its release on the way. This one names it in some calls only."""
    sums = [
        {kind: sum(value for labels, value in values(text, "etcd_server_client_requests_total").items() if ("type", kind) in labels)
         for kind in ("unary", "stream")} for text in both_scraped]
    assert sums[0] == sums[1] and all(sums[0].values())
