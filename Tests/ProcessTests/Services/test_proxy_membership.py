"""Every mode of the proxy follows the membership: new voters get calls, and learners, removed members and unfit ones do not."""

import contextlib
import http.client
import json
import os

import pytest

from etcdtest import pair
from etcdtest.certificates import Authority, Security
from etcdtest.cluster import patiently
from etcdtest.dns import Names
from etcdtest.metrics import scrape, values
from etcdtest.proxy import Proxy
from etcdtest.rpc import Client
from etcdtest.server import free_port
from etcdtest.waiting import PATIENCE, is_readable, until

MODES = ["grpc", "http", "gateway"]


@pytest.fixture(scope="module")
def authority():
    with contextlib.closing(Authority()) as new:
        yield new


def made(mode: str, members, *flags: str) -> Proxy:
    """With an address to advertise, the mode grpc would list itself as the only member."""
    return Proxy(mode, members, *flags, *(["--advertise-client-url="] if mode == "grpc" else []))


def connect(proxy: Proxy, security: Security | None = None) -> http.client.HTTPConnection:
    if security and proxy.mode == "gateway":
        return http.client.HTTPSConnection(proxy.address, timeout=PATIENCE, context=security.context)
    return http.client.HTTPConnection(proxy.address, timeout=PATIENCE)


def answering(connection: http.client.HTTPConnection) -> int | None:
    """The id of the member that answers; None if it refuses, as a learner does."""
    for path, body in (("cluster/member/list", {}), ("auth/authenticate", {"name": "root", "password": "pw"})):
        connection.request("POST", "/v3/" + path, json.dumps(body))
        answer = json.loads(connection.getresponse().read())
        if "user name is empty" not in answer.get("message", ""):
            break
    return int(answer["header"]["member_id"]) if "header" in answer else None


def in_use(proxy: Proxy, security: Security | None = None) -> set[int | None]:
    found = set()
    for _ in range(8):
        with contextlib.closing(connect(proxy, security)) as connection:
            try:
                found.add(answering(connection))
            except OSError:
                found.add(None)
    return found


def enable_users(member) -> None:
    for method, fields in (("UserAdd", {"name": "root", "password": "pw"}), ("UserGrantRole", {"user": "root", "role": "root"}), ("AuthEnable", {})):
        member.call(method, **fields)


@pytest.mark.parametrize("protection", ["none", "tls", "certificates"])
def test_all_modes_follow_a_voter_that_replaces_another(clusters, authority, protection):
    root = authority.issue("root") if protection == "certificates" else None
    security = None if protection == "none" else Security(authority, authority.issue("member"), root)
    cluster = clusters("ours", secure=security and (lambda name: security), flags=["--bcrypt-cost=4", "--strict-reconfig-check=false"])
    first, spare = cluster.any(), cluster.join("ours", learner=True)
    flags = ["--cacert", str(authority.certificate)] if security else []
    if root:
        enable_users(first)
        nameless = authority.issue("", file="nameless")
        flags += ["--cert", str(nameless.certificate), "--key", str(nameless.key)]
    with contextlib.ExitStack() as stack:
        # The gateway finds out by itself whether the members have TLS.
        proxies = [stack.enter_context(made(mode, [first.address], *(flags if root or mode != "gateway" else []))).start() for mode in MODES]
        proxies.append(stack.enter_context(Proxy("gateway", cluster, *(flags if root else []))).start())
        for proxy in proxies:
            until(lambda proxy=proxy: "following the cluster's list" in proxy.log(), proxy.log_tail)
            until(lambda proxy=proxy: not root or "is a learner" in proxy.log(), proxy.log_tail)
            until(lambda proxy=proxy: in_use(proxy, security) == {first.id}, proxy.log_tail)
        patiently(lambda: first.call("MemberPromote", ID=spare.id))
        for proxy in proxies:
            until(lambda proxy=proxy: in_use(proxy, security) == {first.id, spare.id}, proxy.log_tail)
        cluster.remove(first)
        for proxy in proxies:
            until(lambda proxy=proxy: in_use(proxy, security) == {spare.id}, proxy.log_tail)


@pytest.mark.parametrize("has_users", [False, True])
def test_all_modes_leave_the_chosen_members_only_while_none_of_them_serves(clusters, has_users):
    cluster = clusters("ours", "ours", "ours", flags=["--bcrypt-cost=4"])
    first, second = cluster.followers()
    everyone = {member.id for member in cluster.members}
    if has_users:
        enable_users(first)
    with contextlib.ExitStack() as stack:
        of_one, of_two = ([stack.enter_context(made(mode, given)).start() for mode in MODES]
                          for given in ([first.address], [first.address, second.address]))

        def use(proxies, ids):
            for proxy in proxies:
                until(lambda proxy=proxy: "the members have changed" in proxy.log() and in_use(proxy) == ids, proxy.log_tail)
        use(of_one, {first.id})
        use(of_two, {first.id, second.id})
        first.kill()
        use(of_one, everyone - {first.id})
        use(of_two, {second.id})
        first.spawn()
        use(of_one, {first.id})
        use(of_two, {first.id, second.id})


@pytest.mark.parametrize("kind", ["ours", "3.5.16"])
def test_no_mode_uses_a_learner_among_its_endpoints_when_logins_are_on(clusters, kind):
    cluster = clusters(kind, flags=["--bcrypt-cost=4"], kind_flags={"ours": ["--learner-serves-clients"]})
    voter = cluster.any()
    cluster.join(kind, learner=True)
    enable_users(voter)
    for mode in MODES:
        with made(mode, cluster, "--endpoints-auto-sync-interval=0").start() as proxy:
            until(lambda proxy=proxy: "is a learner" in proxy.log(), proxy.log_tail)
            assert in_use(proxy) == {voter.id}


@pytest.mark.parametrize("way", ["founded", "forced"])
def test_no_mode_uses_a_cluster_of_one_at_the_address_of_a_member(three, way):
    stranger, *others = three.members
    # Members that hold nothing would give way to it.
    stranger.put(b"k")
    three.same_hash()
    ids, endpoints = {member.id for member in others}, [member.endpoint for member in three.members]
    with contextlib.ExitStack() as stack:
        proxies = [stack.enter_context(made(mode, endpoints).start()) for mode in MODES]
        stranger.kill()
        if way == "founded":
            stranger.forget()
            stranger.initial_cluster = f"{stranger.name}={stranger.peer_url}"
        else:
            # It would be fenced if the others reached it.
            stranger.flags += ["--force-new-cluster", "--listen-peer-urls", f"http://127.0.0.1:{free_port()}"]
        stranger.spawn()
        stranger.wait_ready()
        three.wait_health(others)
        # One that starts now may get its first list from the stranger.
        proxies.append(stack.enter_context(made("grpc", endpoints, "--endpoints-auto-sync-interval=100ms").start()))
        for proxy in proxies:
            until(lambda proxy=proxy: "has another cluster or leader" in proxy.log(), proxy.log)
            until(lambda proxy=proxy: in_use(proxy) <= ids, proxy.log)
        # An operator who stops the others wants that one.
        for member in others:
            member.kill()
        for proxy in proxies:
            until(lambda proxy=proxy: in_use(proxy) == {stranger.id}, proxy.log)


def test_the_gateway_ends_the_connections_to_a_member_that_is_unfit_and_no_others(clusters):
    cluster = clusters("ours", "ours", "ours")
    frozen = cluster.followers()[0]
    with Proxy("gateway", cluster).start() as proxy, contextlib.ExitStack() as stack:
        held = {}

        def reaches_all():
            connection = stack.enter_context(contextlib.closing(connect(proxy)))
            held[answering(connection)] = connection
            return len(held) == 3
        until(reaches_all, proxy.log_tail)
        lost = held.pop(frozen.id)
        frozen.pause()
        assert is_readable(lost.sock, PATIENCE), proxy.log_tail()
        assert {answering(connection) for connection in held.values()} == set(held) == in_use(proxy)
        frozen.resume()
        until(lambda: frozen.id in in_use(proxy), proxy.log_tail)


def test_a_gateway_without_the_certificate_that_members_demand_serves_and_says_what_it_lacks(clusters, authority):
    security = Security(authority, authority.issue("member"), authority.issue("root"))
    cluster = clusters("ours", secure=lambda name: security)
    with Proxy("gateway", cluster).start() as proxy:
        until(lambda: "give the gateway --cert and --key" in proxy.log(), proxy.log_tail)
        assert in_use(proxy, security) == {cluster.any().id}


def test_a_proxy_does_not_go_around_an_endpoint_that_no_member_advertises(clusters):
    member = clusters("ours").any()
    with Proxy("grpc", [member.address], "--namespace=inner/", "--advertise-client-url=").start() as inner, Proxy("grpc", [inner.address]) as outer:
        def lists():
            counts = values(scrape(member), "grpc_server_handled_total")
            return sum(count for labels, count in counts.items() if ("grpc_method", "MemberList") in labels)
        outer.start()
        until(lambda: lists() >= 2, outer.log_tail)
        with contextlib.closing(outer.connect()) as client:
            client.call("Put", key=b"a", value=b"1")
        assert member.get(b"inner/a") == b"1" and "the members have changed" not in outer.log()


@pytest.mark.skipif(os.geteuid() != 0, reason="only root gives a program a DNS server of its own")
def test_voters_that_dns_does_not_list_get_calls(clusters):
    cluster = clusters("ours", "ours", start=False)
    for member in cluster.members:
        member.flags += ["--advertise-client-urls", f"http://{member.name}.etcd.test:{member.client_port}"]
    listed = cluster.start().members[0]
    with contextlib.closing(Names()) as names:
        names.serve([(f"{member.name}.etcd.test", member.host) for member in cluster.members],
                    [("_etcd-client._tcp.etcd.test", f"{listed.name}.etcd.test", listed.client_port)])
        for mode in MODES:
            with made(mode, [], "--discovery-srv=etcd.test", "--insecure-discovery") as proxy:
                proxy.prefix = names.prefix
                proxy.start()
                until(lambda proxy=proxy: in_use(proxy) == {member.id for member in cluster.members}, proxy.log_tail)


def test_a_proxy_with_only_a_learner_passes_its_refusal_on_without_repeating_the_call(clusters):
    cluster = clusters("3.5.16")
    cluster.join("3.5.16", learner=True)
    proxy = made("grpc", [cluster.members[-1].endpoint], "--endpoints-auto-sync-interval=0")
    with proxy.start(), contextlib.closing(Client(proxy.address)) as client:
        # Repetitions would go on until this deadline.
        until(lambda: "not supported for learner" in str(pair.answer(lambda: client.call("Range", key=b"k", timeout=3))), proxy.log_tail)
