"""Deployments of etcd's three proxy commands. Where upstream's program serves, the same test runs on it too."""

import contextlib
import json
import os
import pathlib
import socket
from collections.abc import Callable, Iterator

import pytest

from etcdtest import paths
from etcdtest.certificates import Authority, Security
from etcdtest.cluster import Cluster
from etcdtest.dns import Names
from etcdtest.etcd_proxies import EtcdProxy
from etcdtest.pair import http
from etcdtest.proxy import Proxy
from etcdtest.server import Server, free_port
from etcdtest.waiting import throughout, until

Clusters = Callable[..., Cluster]
pytestmark = pytest.mark.system
on_both = pytest.mark.parametrize("program", [paths.REFERENCE, paths.OURS], ids=["etcd", "ours"])


@pytest.fixture(scope="module")
def member() -> Iterator[Server]:
    with Server(paths.OURS, flags=["--max-request-bytes=10485760"], security=False) as server:
        yield server.start()


@pytest.fixture(scope="module")
def authority(tmp_path_factory: pytest.TempPathFactory) -> Authority:
    return Authority(tmp_path_factory.mktemp("authority"))


@pytest.fixture
def names() -> Iterator[Names]:
    if os.geteuid() != 0:
        pytest.skip("only root can give a program its own DNS server")
    with contextlib.closing(Names()) as server:
        yield server


def wait_for_health(proxy: EtcdProxy, status: int) -> None:
    urls = [f"http://{address}{path}" for address in (proxy.address, proxy.metrics_address) for path in ("/health", "/proxy/health")]
    for url in urls:
        until(lambda url=url: http(url)[0] == status, f"status {status} at {url}")


def enable_authentication(cluster: Cluster) -> None:
    cluster.any().call("UserAdd", name="root", password="secret")
    cluster.any().call("UserGrantRole", user="root", role="root")
    cluster.any().call("AuthEnable")


def test_each_program_restarts_from_the_data_directory_of_the_other(clusters: Clusters) -> None:
    cluster = clusters("ours", "ours", "ours")
    first = cluster.followers()[0]
    saved = json.dumps({"PeerURLs": sorted(one.peer_url for one in cluster.members)}, separators=(",", ":"))
    with EtcdProxy(paths.OURS, "--proxy", [first]) as ours, EtcdProxy(paths.REFERENCE, "--proxy", [first]) as upstream:
        for proxy in (ours, upstream):
            proxy.serve().stop()
            assert (proxy.data / "proxy/cluster").read_text() == saved
        first.kill()
        ours.binary, upstream.binary = upstream.binary, ours.binary
        for proxy in (ours, upstream):
            proxy.serve().stop()
            del proxy.options["--proxy"], proxy.options["--initial-cluster"]
            proxy.options["--discovery"] = f"{first.endpoint}/token"
            proxy.serve()
            assert not (proxy.data / "member").exists()


@on_both
def test_a_damaged_cluster_file_prevents_the_start(member: Server, program: pathlib.Path) -> None:
    with EtcdProxy(program, "--proxy", [member]) as proxy:
        (proxy.data / "proxy").mkdir(parents=True)
        (proxy.data / "proxy/cluster").write_text('{"PeerURLs":[')
        proxy.spawn()
        assert proxy.wait_exit() == 1


def test_peers_that_are_silent_or_list_nothing_are_skipped(member: Server) -> None:
    with EtcdProxy(paths.OURS, "--proxy", []) as proxy, socket.create_server(("127.0.0.1", 0)) as silent:
        proxy.options["--initial-cluster"] = f"a=http://127.0.0.1:{silent.getsockname()[1]},b={member.endpoint},c={member.peer_url}"
        proxy.serve()


@on_both
def test_the_members_decide_how_large_a_value_may_be(member: Server, program: pathlib.Path) -> None:
    with EtcdProxy(program, "--proxy", [member]) as proxy:
        assert proxy.serve().writes(b"x" * 3_000_000)
        assert http(proxy.endpoint + "/v2/keys/large?noValueOnSuccess=true", "PUT", b"value=" + b"x" * 3_000_000)[0] in (200, 201)


@pytest.mark.parametrize("kind", ["ours", "3.5.16"])
def test_a_token_in_use_stays_valid_on_every_member(clusters: Clusters, kind: str) -> None:
    lifetime = 8
    cluster = clusters(kind, kind, kind, flags=[f"--auth-token-ttl={lifetime}", "--bcrypt-cost=4"])
    with EtcdProxy(paths.OURS, "--proxy", cluster.members) as proxy:
        proxy.serve()
        enable_authentication(cluster)
        token = until(lambda: json.loads(proxy.post("/v3/auth/authenticate", name="root", password="secret")[1])["token"], "a token")
        throughout(lifetime + 2, lambda: proxy.post("/v3/kv/range", token, key=b"k")[0] != 401, "the token is valid", pause=3.5)
        for one in cluster.members:
            assert one.call("Range", key=b"k", metadata=[("token", token)]).count == 1


@on_both
def test_json_requests_stay_on_one_member_until_it_fails(clusters: Clusters, program: pathlib.Path) -> None:
    cluster = clusters("ours", "ours", "ours")
    with EtcdProxy(program, "--proxy", cluster.members) as proxy:
        def responder() -> int:
            return int(json.loads(proxy.post("/v3/kv/range", key=b"k", serializable=True)[1])["header"]["member_id"])

        proxy.serve()
        until(lambda: len({responder() for _ in range(20)}) == 1, "one member serves all requests")
        {one.id: one for one in cluster.members}[responder()].kill()
        until(proxy.writes, proxy.log_tail)


@on_both
@pytest.mark.parametrize("server", [paths.REFERENCE, paths.OURS], ids=["etcd member", "our member"])
def test_members_may_have_a_separate_http_port(program: pathlib.Path, server: pathlib.Path) -> None:
    url = f"http://127.0.0.1:{free_port()}"
    with Server(server, flags=[f"--listen-client-http-urls={url}", f"--advertise-client-urls={url}"], security=False) as split:
        with EtcdProxy(program, "grpc-proxy", [split.start()]) as proxy:
            wait_for_health(proxy.serve(), 200)
        with EtcdProxy(program, "--proxy", [split]) as proxy:
            proxy.serve()


@on_both
def test_the_peer_certificate_is_used_if_there_is_no_client_certificate(authority: Authority, program: pathlib.Path) -> None:
    identity = authority.issue("member")
    flags = [f"--peer-cert-file={identity.certificate}", f"--peer-key-file={identity.key}", f"--peer-trusted-ca-file={authority.certificate}"]
    with (Server(paths.OURS, security=Security(authority, identity, client=identity)) as secure,
          EtcdProxy(program, "--proxy", [secure.start()], *flags, "--tls-min-version=TLS1.3") as proxy):
        proxy.serve()


@on_both
def test_the_grpc_proxy_is_healthy_under_nospace(clusters: Clusters, program: pathlib.Path) -> None:
    full = clusters("ours").any()
    full.call("Alarm", action="ACTIVATE", alarm="NOSPACE", memberID=full.id)
    with EtcdProxy(program, "grpc-proxy", [full]) as proxy:
        wait_for_health(proxy.start(), 200)


def test_with_authentication_the_health_follows_the_quorum(clusters: Clusters) -> None:
    cluster = clusters("ours", "ours", flags=["--bcrypt-cost=4"])
    enable_authentication(cluster)
    with EtcdProxy(paths.OURS, "grpc-proxy", cluster.members) as proxy:
        wait_for_health(proxy.start(), 200)
        cluster.any().kill()
        wait_for_health(proxy, 503)


def test_a_proxy_for_one_member_shows_that_members_outage(clusters: Clusters) -> None:
    cluster = clusters("ours", "ours", "ours")
    own = cluster.followers()[0]
    with contextlib.ExitStack() as stack:
        def started(command: str) -> list[EtcdProxy]:
            return [stack.enter_context(EtcdProxy(program, command, [own])).serve() for program in (paths.REFERENCE, paths.OURS)]

        relays, gateways = started("grpc-proxy"), started("gateway")
        with_reserves = stack.enter_context(Proxy("grpc", [own.address])).start()
        until(lambda: "etcd_swift_proxy_members 3" in with_reserves.get("/proxy/metrics")[2], with_reserves.log_tail)
        own.kill()
        until(lambda: with_reserves.get("/health")[0] == 200, with_reserves.log_tail)
        for proxy in (with_reserves, *relays):
            assert http(proxy.endpoint + "/metrics")[0] >= 500
        assert [http(proxy.endpoint + "/health")[0] for proxy in relays] == [503, 503]
        until(lambda: cluster.others(own)[0].put(b"k", b"v"), "the other members serve")
        assert [proxy.writes() for proxy in (*relays, *gateways)] == [False] * 4


@on_both
def test_the_endpoint_may_be_a_metrics_listener(program: pathlib.Path) -> None:
    url = f"http://127.0.0.1:{free_port()}"
    with Server(paths.OURS, flags=[f"--listen-metrics-urls={url}"], security=False) as scraped, EtcdProxy(program, "grpc-proxy", []) as proxy:
        scraped.start()
        proxy.options["--endpoints"] = url
        proxy.start()
        until(lambda: "etcd_server_has_leader 1" in http(f"http://{proxy.metrics_address}/metrics")[2], proxy.log_tail)


@contextlib.contextmanager
def member_in_dns(names: Names, authority: Authority, certified_name: str) -> Iterator[Server]:
    with Server(paths.OURS, security=Security(authority, authority.issue("member", hosts=(certified_name, "127.0.0.1")))) as server:
        names.serve([("m.etcd.test", server.host)], [("_etcd-client-ssl._tcp.etcd.test", "m.etcd.test", server.client_port)])
        yield server.start()


def discovering(program: pathlib.Path, command: str, names: Names, *flags: str) -> EtcdProxy:
    proxy = EtcdProxy(program, command, [], "--discovery-srv=etcd.test", *flags)
    proxy.prefix = names.prefix
    return proxy


@on_both
@pytest.mark.parametrize("certified_name", ["m.etcd.test", "etcd.test"])
def test_a_certificate_must_match_the_host_in_the_srv_record(names: Names, authority: Authority, program: pathlib.Path, certified_name: str) -> None:
    identity = authority.issue("")
    flags = [f"--cacert={authority.certificate}", f"--cert={identity.certificate}", f"--key={identity.key}"]
    with member_in_dns(names, authority, certified_name) as server:
        with discovering(program, "grpc-proxy", names, *flags) as proxy:
            if certified_name == "m.etcd.test":
                proxy.serve()
            else:
                proxy.start()
                until(lambda: "not m.etcd.test" in http(proxy.endpoint + "/health")[2] + proxy.log(), proxy.log_tail)
        with discovering(program, "gateway", names, f"--trusted-ca-file={authority.certificate}") as proxy:
            assert http(f"https://{proxy.start().address}/version", context=server.security.context)[0] == 200


def test_the_gateway_verifies_discovered_members_if_it_has_a_ca(names: Names, authority: Authority, member: Server) -> None:
    with member_in_dns(names, authority, "other.test") as server, discovering(paths.OURS, "gateway", names) as proxy:
        assert http(f"https://{proxy.start().address}/version", context=server.security.context)[0] == 200
        proxy.kill()
        proxy.options |= {"--trusted-ca-file": str(authority.certificate), "--endpoints": member.address}
        assert "failed to validate discovered endpoint" in proxy.serve().log()


@pytest.mark.parametrize("mode", ["grpc", "gateway"])
def test_etcd_proxy_requires_the_domain_and_logs_the_remedy(names: Names, authority: Authority, mode: str) -> None:
    flags = ["--discovery-srv=etcd.test", "--endpoints=", f"--cacert={authority.certificate}"]
    with member_in_dns(names, authority, "m.etcd.test") as server, Proxy(mode, [], *flags) as proxy:
        proxy.prefix = names.prefix
        proxy.spawn()
        until(lambda: "add that name to them, or set --insecure-discovery" in proxy.log(), proxy.log_tail)
        proxy.kill()
        proxy.flags.append("--insecure-discovery")
        url = f"{'https' if mode == 'gateway' else 'http'}://{proxy.start().address}/version"
        until(lambda: http(url, context=server.security.context)[0] == 200, proxy.log_tail)


@on_both
@pytest.mark.parametrize("command", ["grpc-proxy", "gateway"])
def test_the_endpoints_replace_srv_records_without_tls(names: Names, member: Server, program: pathlib.Path, command: str) -> None:
    names.serve([("m.etcd.test", member.host)], [("_etcd-client._tcp.etcd.test", "m.etcd.test", free_port())])
    with discovering(program, command, names) as proxy:
        proxy.options["--endpoints"] = member.address
        proxy.serve()


def test_etcd_proxy_lists_the_address_that_the_client_has_used(member: Server) -> None:
    with Proxy("grpc", [member.address]) as proxy:
        def listed(host: str) -> list[str]:
            text = http(proxy.endpoint + "/v3/cluster/member/list", "POST", b"{}", {"Host": host})[2]
            return [url for one in json.loads(text)["members"] for url in one["clientURLs"]]

        proxy.start()
        assert listed("10.0.0.9:4001") == ["http://10.0.0.9:4001"]
        assert listed("localhost") == [proxy.endpoint]
        proxy.host = "localhost"
        with contextlib.closing(proxy.connect()) as client:
            assert client.call("MemberList").members[0].clientURLs == [proxy.address]
