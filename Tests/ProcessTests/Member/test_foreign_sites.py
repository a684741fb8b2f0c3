"""Web pages and host names that nobody has named: at members, through each mode of the proxy, and at the services beside a cluster."""

import contextlib
import json
import socket
import subprocess

import pytest

from etcdtest import paths
from etcdtest.certificates import Authority, Security
from etcdtest.pair import http
from etcdtest.proxy import Proxy
from etcdtest.server import Server, free_port
from etcdtest.waiting import PATIENCE, is_readable, until
from etcdtest.websocket import WebSocket

GOOD, FOREIGN = "http://good.test", "http://foreign.test"
JSON = {"Content-Type": "application/json"}
FORM = {"Content-Type": "application/x-www-form-urlencoded"}
KEY = json.dumps({"key": "YQ=="}).encode()
# All that a page can send, with and without asking first.
REQUESTS = [
    ("OPTIONS", "/v3/kv/put", None, {}), ("POST", "/v3/kv/put", KEY, JSON), ("POST", "/v3/kv/put", KEY, {"Content-Type": "text/plain"}),
    ("POST", "/v3beta/kv/put", KEY, FORM), ("POST", "/v2/keys/dir", b"value=1", FORM), ("GET", "/v2/keys/", None, {}),
    ("GET", "/debug/vars", None, {}),
]
BROWSER = {"User-Agent": "Mozilla/5.0"}
STRANGERS = [{"Origin": FOREIGN}, {"Host": "any.test"} | BROWSER]
CONTAINERS = ["proxy", "etcd-etcd0-1:2379", "etcd0.etcd_default", "host.docker.internal", "etcd.svc.local", "localhost", "[::1]:1", "10.0.0.1"]


def statuses(server: Server, fields: dict) -> set[int]:
    found = {http(server.endpoint + path, method, body, own | fields)[0] for method, path, body, own in REQUESTS}
    with WebSocket(server, "/v3/watch", fields | {"User-Agent": "Mozilla/5.0"}) as watching:
        return {200 if status in (101, 201) else status for status in found | {watching.status}}


def rebound(host: str) -> dict:
    return {"Host": host, "Origin": f"http://{host}"}


def serving(proxy: Proxy) -> Proxy:
    until(lambda: http(proxy.endpoint + "/v3/kv/range", "POST", KEY)[0] == 200, proxy.log_tail)
    return proxy


def before(member: Server, mode: str, *flags: str) -> Proxy:
    proxy = Proxy("http" if mode == "etcd --proxy" else "grpc" if mode == "etcd grpc-proxy" else mode, [member.address], *flags)
    if mode == "etcd grpc-proxy":
        proxy.binary, proxy.words = paths.OURS, ["grpc-proxy", "start"]
    elif mode == "etcd --proxy":
        words = ["--name=p", f"--data-dir={proxy.data}", "--proxy=on", f"--listen-client-urls={proxy.endpoint}",
                 f"--initial-cluster=m={member.peer_url}"]
        proxy.arguments = lambda: [str(paths.OURS), *words, *flags]
    return proxy


@pytest.fixture(scope="module")
def closed():
    metrics = f"http://127.0.0.1:{free_port()}"
    flags = ["--enable-ui", "--refuse-foreign-sites", "--cors", GOOD, "--host-whitelist", "*,good.test,*.wild.test", "--listen-metrics-urls", metrics]
    with Server(paths.OURS, flags=flags, security=False) as member:
        member.metrics_url = metrics + "/metrics"
        yield member.start()


@pytest.fixture(scope="module")
def plain():
    metrics = f"http://127.0.0.1:{free_port()}"
    with Server(paths.OURS, flags=["--listen-metrics-urls", metrics], security=False) as member:
        member.metrics_url = metrics + "/metrics"
        yield member.start()


@pytest.mark.parametrize("way", ["member", "grpc", "http", "gateway", "etcd grpc-proxy", "etcd --proxy"])
def test_only_what_a_closed_member_names_gets_in_by_any_way(closed, way):
    with contextlib.ExitStack() as stack:
        server = closed if way == "member" else serving(stack.enter_context(before(closed, way)).start())
        assert statuses(server, {"Origin": FOREIGN}) == statuses(server, {"Origin": "null"}) == {403}
        assert statuses(server, {"Sec-Fetch-Site": "same-site"}) == {403}
        referred = [http(server.endpoint + "/v2/keys/", headers=BROWSER | {"Referer": page + "/a"})[0] for page in (FOREIGN, server.endpoint)]
        assert referred == [403, 200]
        assert statuses(server, rebound("foreign.test")) == statuses(server, {"Host": "foreign.test"} | BROWSER) == {421}
        assert statuses(server, rebound("nas")) == {421}
        assert statuses(server, {"Origin": GOOD}) == {200}
        assert http(server.endpoint + "/v3/kv/put", "OPTIONS", None, {"Origin": GOOD})[1]["Access-Control-Allow-Origin"] == GOOD
        for host in CONTAINERS:
            assert statuses(server, {"Host": host}) == {200}, host
        # A proxy for requests has host names of its own.
        for host in ("Good.test:2379", "a.wild.test"):
            assert statuses(server, rebound(host)) == ({200} if way in ("member", "gateway") else {421}), host
        with WebSocket(server, "/v3/watch", rebound("proxy:2379")) as of_library:
            assert of_library.status == 101


def check_that_only_browsers_are_refused(server: Server) -> None:
    for agent in ("Prometheus/2.53.0", "Mozilla/5.0 (Windows NT 10.0) PowerShell/7.4.0", "Mozilla/5.0+(compatible; UptimeRobot/2.0)"):
        for method, path, body, own in REQUESTS:
            assert http(server.endpoint + path, method, body, own | {"Host": "any.test", "User-Agent": agent})[0] in (200, 201), (agent, path)
    with WebSocket(server, "/v3/watch", rebound("any.test")) as of_library:
        assert of_library.status == 101
    assert statuses(server, rebound("any.test")) == statuses(server, {"Host": "any.test", "User-Agent": "Mozilla/5.0"}) == {421}
    assert statuses(server, {"Origin": FOREIGN}) == {403}
    for path in ("/health", "/readyz", "/version", "/metrics"):
        for fields in STRANGERS:
            status, headers, _ = http(server.endpoint + path, headers=fields)
            assert status == 200 and "Access-Control-Allow-Origin" not in headers, (path, fields)


@pytest.mark.parametrize("way", ["member", "grpc", "http", "gateway", "etcd grpc-proxy", "etcd --proxy"])
def test_by_default_only_browsers_are_kept_out(plain, way):
    with contextlib.ExitStack() as stack:
        check_that_only_browsers_are_refused(plain if way == "member" else serving(stack.enter_context(before(plain, way)).start()))


def test_a_proxy_keeps_pages_from_an_official_member_that_allows_all():
    with Server(paths.REFERENCE, flags=["--enable-v2"], security=False) as member, before(member.start(), "grpc") as proxy:
        assert statuses(serving(proxy.start()), {"Origin": FOREIGN}) == {403} and statuses(proxy, rebound("any.test")) == {421}


@pytest.mark.parametrize("path", ["/members", "/raft", "/raft/snapshot"])
def test_the_peer_port_refuses_pages_also_if_cors_lists_them(closed, path):
    method, body = ("GET", None) if path == "/members" else ("POST", b"message")
    asked = ({"Origin": GOOD}, rebound("any.test"))
    assert [http(closed.peer_url + path, method, body, fields)[0] for fields in asked] == [403, 421]
    assert http(closed.peer_url + "/members", headers={"Host": "any.test"})[0] == 200


@pytest.mark.parametrize("mode", ["grpc", "http", "etcd grpc-proxy", "etcd --proxy"])
def test_the_console_of_a_proxy_keeps_out_no_program(plain, mode):
    with before(plain, mode, "--enable-ui") as proxy:
        check_that_only_browsers_are_refused(serving(proxy.start()))
        assert http(proxy.endpoint + "/ui/", headers={"Host": "any.test"})[0] == 421


def test_the_listeners_for_metrics_keep_out_no_scraper(plain):
    metrics = f"http://127.0.0.1:{free_port()}"
    with before(plain, "grpc", "--metrics-addr", metrics) as proxy:
        serving(proxy.start())
        for url in (plain.metrics_url, metrics + "/metrics"):
            assert [http(url, headers=fields)[0] for fields in STRANGERS] == [200, 200]
            assert [http(url, "POST", b"", fields)[0] for fields in STRANGERS] == [403, 421]


def test_a_name_of_the_proxy_opens_its_console(plain):
    with before(plain, "grpc", "--enable-ui", "--host-whitelist=*,own.test") as proxy:
        assert http(serving(proxy.start()).endpoint + "/ui/", headers=rebound("own.test") | BROWSER)[0] == 200


def test_another_site_may_link_to_the_console_and_load_nothing_of_it(closed):
    with before(closed, "grpc", "--enable-ui") as proxy:
        for server in (closed, serving(proxy.start())):
            asked = [{"Sec-Fetch-Site": "cross-site", "Sec-Fetch-Mode": mode} for mode in ("navigate", "no-cors")]
            assert [http(server.endpoint + "/ui/", headers=fields)[0] for fields in asked] == [200, 403]
        # Without --cors of its own, it serves the pages that the members name.
        assert statuses(proxy, {"Origin": GOOD}) == {200}


def test_a_star_names_all():
    with Server(paths.OURS, flags=["--enable-ui", "--cors=*", "--host-whitelist=*"], security=False) as member:
        assert http(member.start().endpoint + "/v3/kv/put", "POST", KEY, JSON | {"Origin": FOREIGN, "Host": "any.test"})[0] == 200
        assert http(member.endpoint + "/ui/", headers={"Host": "any.test"})[0] == 421
        with before(member, "grpc") as proxy:
            assert statuses(serving(proxy.start()), {"Origin": FOREIGN}) == {200}


@pytest.mark.parametrize("mode", ["grpc", "http", "etcd --proxy"])
def test_the_lists_of_a_proxy_are_enough_before_members_without_any(plain, mode):
    with before(plain, mode, "--refuse-foreign-sites", "--cors", GOOD, "--host-whitelist", "*,good.test") as proxy:
        assert statuses(serving(proxy.start()), {"Origin": FOREIGN}) == {403} and statuses(proxy, rebound("foreign.test")) == {421}
        assert statuses(proxy, {"Origin": GOOD} | BROWSER) == statuses(proxy, {"Host": "good.test"} | BROWSER) == {200}
        assert http(proxy.endpoint + "/v2/keys/", headers={"Origin": GOOD})[1]["Access-Control-Allow-Origin"] == GOOD


def test_a_variable_lists_the_pages_of_a_proxy(plain):
    with before(plain, "grpc") as proxy:
        proxy.environment["ETCD_PROXY_CORS"] = GOOD
        assert statuses(serving(proxy.start()), {"Origin": GOOD}) == {200} and statuses(proxy, {"Origin": FOREIGN}) == {403}


def test_the_lists_of_an_official_member_hold_and_so_do_those_after_its_restart():
    with Server(paths.REFERENCE, flags=["--cors", GOOD + ":80", "--host-whitelist", "127.0.0.1"], security=False) as member:
        with before(member.start(), "grpc") as proxy:
            def put(fields):
                return http(proxy.endpoint + "/v3/kv/put", "POST", KEY, JSON | fields)[0]
            serving(proxy.start())
            assert [put({"Origin": GOOD + ":80"}), put({"Origin": FOREIGN})] == [200, 403]
            assert [put(rebound("foreign.test")), put({"Host": "10.0.0.1"})] == [421, 200]
            member.stop()
            member.flags = ["--cors", "http://other.test:80"]
            member.start()
            serving(proxy)
            assert put({"Origin": GOOD + ":80"}) == 403


def test_members_with_tls_judge_the_host_names_of_a_proxy_without():
    with contextlib.closing(Authority()) as authority:
        with Server(paths.OURS, flags=["--host-whitelist=127.0.0.1"], security=Security(authority, authority.issue("m"))) as member:
            with before(member.start(), "grpc", "--cacert", str(authority.certificate)) as proxy:
                assert http(serving(proxy.start()).endpoint + "/v3/kv/range", "POST", KEY, {"Host": "foreign.test"})[0] == 421


@pytest.mark.parametrize("protocol", ["--http1.1", "--http2", "--http2-prior-knowledge"])
def test_a_request_that_waits_for_the_members_loses_nothing_of_its_body(plain, protocol, tmp_path):
    (tmp_path / "put").write_text(json.dumps({"key": "YQ==", "value": "YWJj" * 100_000}))
    with before(plain, "grpc") as proxy:
        def curl(host, path, body):
            words = ["curl", "--silent", "--noproxy", "*", protocol, "-H", f"Host: {host}", "--data-binary", body, proxy.endpoint + path]
            return json.loads(subprocess.run(words, capture_output=True, timeout=PATIENCE).stdout)
        serving(proxy.start())
        assert "header" in curl("one.test", "/v3/kv/put", f"@{tmp_path}/put")
        assert curl("two.test", "/v3/lease/keepalive", '{"ID": 7}')["result"]["ID"] == "7"
        assert curl("three.test", "/v3/kv/range", KEY.decode())["kvs"][0]["value"] == "YWJj" * 100_000


def test_a_page_is_not_served_while_no_member_answers_and_its_client_may_leave():
    with socket.create_server(("127.0.0.1", 0)) as silent, Proxy("grpc", [f"127.0.0.1:{silent.getsockname()[1]}"]).start() as proxy:
        with socket.create_connection((proxy.host, proxy.client_port)) as leaving:
            leaving.sendall(f"GET /version HTTP/1.1\r\nHost: {proxy.address}\r\nOrigin: {FOREIGN}\r\n\r\n".encode())
            assert not is_readable(leaving, 0)
        status, _, text = http(proxy.endpoint + "/v3/kv/put", "OPTIONS", None, {"Origin": FOREIGN})
        assert status == 503 and "no member tells" in text
        with WebSocket(proxy, "/v3/watch", rebound("rebound.example.com") | BROWSER) as watching:
            assert watching.status == 421


@pytest.mark.parametrize("program", ["metad", "discovery", "backup"])
def test_the_other_services_read_the_members_variables(plain, program, tmp_path):
    with Server(paths.OURS, security=False) as service:
        words = {
            "metad": [paths.METAD, "--backend=local", f"--listen=127.0.0.1:{free_port()}", f"--listen_manage={service.address}"],
            "discovery": [paths.DISCOVERY, f"--listen-urls={service.endpoint}", f"--data-dir={tmp_path}/data"],
            "backup": [paths.BACKUP, f"--listen-urls={service.endpoint}", f"--endpoints={plain.endpoint}", f"--to={tmp_path}"],
        }[program]
        service.arguments = lambda: list(map(str, words))
        service.environment |= {"ETCD_HOST_WHITELIST": "*,proxy, good.test"}
        service.spawn()

        def ask(path, fields):
            with contextlib.suppress(OSError):
                return http(service.endpoint + path, headers=fields)[0]
        until(lambda: ask("/metrics", {}) == 200, service.log_tail)
        assert [ask("/metrics", fields) for fields in STRANGERS] == [200, 200]
        assert [ask("/v1/data", fields) for fields in STRANGERS] == [403, 421]
        assert ask("/v1/data", rebound("good.test")) == ask("/v1/data", {"Host": "any.test"}) == ask("/v1/data", {})


def test_no_path_of_the_metadata_is_open_to_pages():
    with Server(paths.METAD, security=False) as service:
        service.arguments = lambda: [str(paths.METAD), "--backend=local", f"--listen={service.address}", f"--listen_manage=127.0.0.1:{free_port()}"]
        service.spawn()

        def ask(fields):
            with contextlib.suppress(OSError):
                return http(service.endpoint + "/version", headers=fields)[0]
        until(lambda: ask({}), service.log_tail)
        assert [ask(fields) for fields in STRANGERS] == [403, 421]
