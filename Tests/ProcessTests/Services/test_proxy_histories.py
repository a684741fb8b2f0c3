"""A proxy uses the cluster that serves, and finds its way back to the members that have the data."""

import contextlib

from etcdtest.metrics import values
from etcdtest.proxy import Proxy
from etcdtest.rpc import Client
from etcdtest.server import free_port
from etcdtest.waiting import until
from test_histories import grow

STATUSES = 'grpc_server_started_total{grpc_method="Status",grpc_service="etcdserverpb.Maintenance",grpc_type="unary"}'


def wait_asked(proxy, members) -> None:
    """Until the proxy has had an answer of each member: it asks for the next status only then."""
    before = [member.metric(STATUSES) for member in members]
    until(lambda: all(member.metric(STATUSES) > count + 1 for member, count in zip(members, before, strict=True)), proxy.log)


@contextlib.contextmanager
def through_proxy(members):
    with Proxy("grpc", [member.endpoint for member in members], "--endpoints-auto-sync-interval=100ms").start() as proxy:
        wait_asked(proxy, members)
        with contextlib.closing(Client(proxy.address)) as client:
            yield proxy, client


def counts(proxy) -> list[float]:
    """The members that it knows, and those that get calls."""
    text = proxy.get("/proxy/metrics")[2]
    return [sum(values(text, "etcd_swift_proxy_members" + ending).values()) for ending in ("", "_serving")]


def test_the_proxy_follows_a_forced_cluster_and_then_one_that_is_created_anew(clusters):
    cluster = clusters("ours", "ours", "ours", flags=["--strict-reconfig-check=false"])
    first, *old = cluster.members
    with through_proxy(cluster.members) as (proxy, client):
        for member in cluster.members:
            member.kill()
        cluster.members = [first]
        try:
            first.flags.append("--force-new-cluster")
            first.start()
            forced = [first, *grow(cluster)]
        finally:
            cluster.members += old
        wait_asked(proxy, forced)
        until(lambda: counts(proxy) == [3, 3], proxy.log)
        for member in forced:
            member.kill()
        for member in (first, *old):
            member.forget()
        first.flags.remove("--force-new-cluster")
        for member in (first, *old):
            member.spawn()
        until(lambda: client.call("Put", key=b"order", value=b"1", timeout=5), proxy.log)
        assert first.get(b"order") == b"1"


def test_the_proxy_returns_from_a_wiped_first_member_to_those_with_the_data(clusters):
    cluster = clusters("ours", flags=["--strict-reconfig-check=false"])
    [first], others = list(cluster.members), grow(cluster)
    for number in range(20):
        first.put(b"k", b"%d" % number)
    with through_proxy(cluster.members) as (proxy, client):
        for member in cluster.members:
            member.kill()
        first.forget()
        # It would be fenced if the others reached it.
        first.flags += ["--listen-peer-urls", f"http://127.0.0.1:{free_port()}"]
        first.start()
        until(lambda: len(client.call("MemberList", linearizable=True).members) == 1, proxy.log)
        wait_asked(proxy, [first])
        for member in others:
            member.spawn()
        until(lambda: client.call("Range", key=b"k").count == 1, proxy.log)
