"""The console's files and API as members and proxies serve them, asked by plain HTTP."""

import base64
import contextlib
import gzip
import http.client
import json
import re
import subprocess
from typing import NamedTuple

import pytest

from etcdtest import paths
from etcdtest.certificates import Authority, Security
from etcdtest.contract import table
from etcdtest.proxy import Proxy
from etcdtest.server import Server, free_port
from etcdtest.waiting import PATIENCE, until

WEB = paths.ROOT / "Sources/Services/Console/Web"
FILES = {str(path.relative_to(WEB)): path.read_bytes() for path in WEB.rglob("*") if path.is_file()}
TYPES = {"html": "text/html; charset=utf-8", "css": "text/css; charset=utf-8", "js": "text/javascript; charset=utf-8", "svg": "image/svg+xml"}
PAGE = {"X-Etcd-Console": "1"}
FORM = {"Content-Type": "application/x-www-form-urlencoded"}
READS = {
    "kv/range", "watch", "lease/timetolive", "lease/leases", "cluster/member/list", "maintenance/status", "maintenance/snapshot",
    "auth/authenticate", "auth/status", "auth/user/get", "auth/user/list", "auth/role/get", "auth/role/list",
}


class Reply(NamedTuple):
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    @property
    def json(self):
        return json.loads(self.body)

    @property
    def refusal(self) -> tuple[int, int]:
        return self.status, self.json["code"]


def connect(server: Server, address=None):
    if server.security:
        return contextlib.closing(http.client.HTTPSConnection(server.address, timeout=PATIENCE, context=server.security.context))
    return contextlib.closing(http.client.HTTPConnection(address or server.address, timeout=PATIENCE))


def ask(server: Server, method: str, target: str, body=None, headers=None, address=None) -> Reply:
    """The target is sent as it is, and no redirect is followed."""
    with connect(server, address) as connection:
        connection.request(method, target, body, headers or {})
        response = connection.getresponse()
        return Reply(response.status, response.headers, response.read())


def get(server: Server, path: str, headers=None) -> Reply:
    return ask(server, "GET", "/ui/api/" + path, headers=PAGE | (headers or {}))


def post(server: Server, path: str, headers=None, **fields) -> Reply:
    return ask(server, "POST", "/ui/api/" + path, json.dumps(fields, default=b64), PAGE | (headers or {}))


def b64(data: bytes) -> str:
    return base64.b64encode(data).decode()


def value(server: Server, key: bytes) -> bytes | None:
    found = post(server, "v3/kv/range", key=key).json
    assert "header" in found, found
    return base64.b64decode(found["kvs"][0]["value"]) if "kvs" in found else None


@contextlib.contextmanager
def served(kind: str, *flags: str):
    """A member with these flags, or a proxy with them before a member that has no console."""
    with Server(paths.OURS, flags=flags if kind == "member" else ()) as member:
        member.start()
        if kind == "member":
            yield member
            return
        with Proxy(kind, [member.address], *flags) as proxy:
            yield proxy.start()


@pytest.fixture(scope="module", params=["member", "grpc", "http"])
def console(request):
    with served(request.param, "--enable-ui", "--host-whitelist", "*,Etcd.Example.com") as server:
        yield server


@pytest.fixture(scope="module", params=["member", "grpc"])
def read_only(request):
    with served(request.param, "--enable-ui", "--ui-read-only") as server:
        yield server


# The files

def test_the_list_of_embedded_files_is_the_folder():
    entry = r'\{"([^"]+)", \(const unsigned char\[\]\)\{\n#embed "\.\./\.\./Services/Console/Web/\1" suffix\(, 0\)\n'
    listed = (paths.ROOT / "Sources/CLibraries/CConsoleFiles/files.c").read_text()
    assert sorted(re.findall(entry, listed)) == sorted(FILES), "files.c needs one entry for each file of Web"
    for name, content in FILES.items():
        assert content.decode() and b"\0" not in content and name.rsplit(".")[-1] in TYPES, f"{name} is not text of a known type"
        assert not name.startswith("api/")


def test_all_files_together_take_at_most_200_kB_as_they_are_sent():
    assert sum(len(gzip.compress(content, 6)) for content in FILES.values()) <= 200_000


def test_each_file_is_served_with_its_type_also_compressed(console):
    for name, content in FILES.items():
        plain = ask(console, "GET", f"/ui/{name}")
        assert (plain.status, plain.headers["Content-Type"], plain.body) == (200, TYPES[name.rsplit(".")[-1]], content), name
        packed = ask(console, "GET", f"/ui/{name}", headers={"Accept-Encoding": "br, gzip"})
        assert (gzip.decompress(packed.body) if packed.headers["Content-Encoding"] == "gzip" else packed.body) == content, name
        assert len(content) < 1000 or len(packed.body) < len(content), name
    assert ask(console, "GET", "/ui/app.js", headers={"Accept-Encoding": "gzip;q=0"}).body == FILES["app.js"]


def test_the_entrance_leads_to_the_page_by_a_relative_address(console):
    entrance = ask(console, "GET", "/ui")
    assert (entrance.status, entrance.headers["Location"]) == (301, "ui/")
    assert ask(console, "GET", "/ui/?a=b").body == FILES["index.html"]
    head = ask(console, "HEAD", "/ui/")
    assert (head.status, head.headers["Content-Length"], head.body) == (200, str(len(FILES["index.html"])), b"")
    for target in ("/ui/none.js", "/ui/../version", "/ui//index.html", "/ui/lib", "/uix"):
        assert ask(console, "GET", target).status == 404, target
    assert ask(console, "POST", "/ui/").status == 405


def test_a_file_that_the_browser_has_is_not_sent_again(console):
    tag = ask(console, "GET", "/ui/").headers["ETag"]
    again = ask(console, "GET", "/ui/", headers={"If-None-Match": f'"other", {tag}'})
    assert (again.status, again.headers["ETag"], again.headers["Content-Length"], again.body) == (304, tag, None, b"")
    assert ask(console, "GET", "/ui/app.js", headers={"If-None-Match": tag}).status == 200


def test_every_answer_restricts_the_browser_and_none_lets_another_site_read(console):
    of_api = [get(console, "about"), get(console, "none"), post(console, "v3/kv/range", key=b"a"), post(console, "v3/kv/range")]
    of_api.append(get(console, "v2/keys/"))
    of_files = [ask(console, "GET", "/ui/"), ask(console, "GET", "/ui/none")]
    assert [reply.status for reply in of_api + of_files] == [200, 404, 200, 400, 200, 200, 404]
    for reply in of_api + of_files:
        policy = reply.headers["Content-Security-Policy"]
        assert "default-src 'none'" in policy and "frame-ancestors 'none'" in policy and "unsafe" not in policy
        assert (reply.headers["X-Content-Type-Options"], reply.headers["X-Frame-Options"]) == ("nosniff", "DENY")
        for name in ("Referrer-Policy", "Cross-Origin-Opener-Policy", "Cross-Origin-Resource-Policy"):
            assert reply.headers[name] == "same-origin"
        assert not [name for name in reply.headers if name.lower().startswith(("access-control", "set-cookie"))]
    assert [reply.headers["Cache-Control"] for reply in of_api + of_files] == ["no-store"] * 5 + ["no-cache"] * 2


# Who may ask

@pytest.mark.parametrize("headers", [
    {}, {"X-Etcd-Console": ""}, PAGE | {"Origin": "http://other.example"}, PAGE | {"Origin": "null"}, PAGE | {"Origin": "http://127.0.0.1:1"},
    PAGE | {"Origin": "http://rebound.example", "X-Etcd-Page": "http://rebound.example"},
    PAGE | {"Sec-Fetch-Site": "cross-site"}, PAGE | {"Sec-Fetch-Site": "same-site"},
])
def test_another_page_cannot_use_the_api(console, headers):
    assert ask(console, "POST", "/ui/api/v3/kv/put", json.dumps({"key": b64(b"foreign"), "value": "YQ=="}), headers).refusal == (403, 7)
    assert ask(console, "PUT", "/ui/api/v2/keys/foreign", "value=a", headers | FORM).refusal == (403, 7)
    assert ask(console, "GET", "/ui/api/about", headers=headers).refusal == (403, 7)
    assert value(console, b"foreign") is None and get(console, "v2/keys/foreign").status == 404


def test_no_preflight_request_is_granted(console):
    asking = {"Origin": "http://other.example", "Access-Control-Request-Method": "POST", "Access-Control-Request-Headers": "x-etcd-console"}
    reply = ask(console, "OPTIONS", "/ui/api/v3/kv/put", headers=asking)
    assert reply.status == 403 and "Access-Control-Allow-Origin" not in reply.headers
    assert ask(console, "OPTIONS", "/v3/kv/put", headers=asking).status == 403


def test_the_own_page_may_ask_also_behind_a_reverse_proxy(console):
    assert get(console, "about", {"Origin": console.endpoint}).status == 200
    assert get(console, "about", {"Origin": "http://etcd.example.com", "Host": "etcd.example.com"}).status == 200
    assert get(console, "about", {"Origin": "https://front.example", "Sec-Fetch-Site": "same-origin"}).status == 200


def test_only_addresses_and_known_host_names_reach_the_console(console):
    for host in ("localhost:12379", "LOCALHOST", "10.1.2.3:80", "[::1]:2379", "[2001:db8::1]", "etcd.example.com:8443"):
        assert get(console, "about", {"Host": host}).status == 200, host
    for host in ("rebound.example:2379", "localhost.rebound.example", "127.0.0.1.rebound.example"):
        same_site = {"Host": host, "Origin": f"http://{host}"}
        for reply in (ask(console, "GET", "/ui/", headers=same_site), post(console, "v3/kv/range", same_site, key=b"a")):
            assert reply.status == 421 and f"--host-whitelist '*,{host.split(':')[0]}'" in reply.body.decode()
        assert ask(console, "GET", "/v2/keys/", headers={"Host": host}).status == 200
        assert ask(console, "GET", "/v2/keys/", headers={"Host": host, "User-Agent": "Mozilla/5.0"}).status == 421


@pytest.mark.parametrize("kind", ["member", "grpc"])
def test_a_whitelist_without_a_star_also_holds_for_addresses(kind):
    with served(kind, "--enable-ui", "--host-whitelist", "127.0.0.1") as server:
        assert get(server, "about").status == 200
        assert [ask(server, "GET", target, headers={"Host": "10.1.2.3"}).status for target in ("/ui/", "/version")] == [421, 421]


def test_the_advertised_name_is_known(stopped):
    stopped.flags += ["--enable-ui", "--advertise-client-urls", "http://etcd0.test:2379"]
    assert get(stopped.start(), "about", {"Host": "etcd0.test:12379"}).status == 200


# The API

def test_about_tells_who_serves(console):
    about = get(console, "about").json
    who = {"served_by": "proxy", "name": console.address} if isinstance(console, Proxy) else {"served_by": "member", "name": "default"}
    assert re.fullmatch(r"\d+\.\d+\.\d+.*", about.pop("version"))
    assert about == who | {"read_only": False, "needs_secret": False, "has_v2": True, "user": ""}
    assert post(console, "session", secret="a").refusal == (501, 12)
    until(lambda: f"{console.endpoint}/ui/" in [line.get("url") for line in console.log_entries()], console.log_tail)


def test_calls_and_streams_are_those_of_the_gateway(console):
    with connect(console) as watching:
        watching.request("POST", "/ui/api/v3/watch", json.dumps({"create_request": {"key": b64(b"watched")}}), PAGE)
        stream = watching.getresponse()
        assert json.loads(stream.readline())["result"]["created"]
        assert post(console, "v3/kv/put", key=b"watched", value=b"\xff").status == 200
        assert json.loads(stream.readline())["result"]["events"][0]["kv"]["value"] == b64(b"\xff")
    assert post(console, "v3/kv/none").refusal == (404, 5)
    assert get(console, "v3/kv/range").refusal == (405, 12)


def test_long_answers_of_the_console_and_the_gateway_do_not_disturb_each_other(console):
    for number in range(4):
        assert post(console, "v3/kv/put", key=b"long/%d" % number, value=bytes(1_000_000)).status == 200
    body = json.dumps({"key": b64(b"long/"), "range_end": b64(b"long0")})
    with connect(console) as one, connect(console) as other:
        one.request("POST", "/ui/api/v3/kv/range", body, PAGE)
        other.request("POST", "/v3/kv/range", body)
        assert [len(json.loads(connection.getresponse().read())["kvs"]) for connection in (one, other)] == [4, 4]


def test_the_page_reads_and_writes_v2_keys_and_nothing_else_of_that_api(console):
    page = PAGE | {"Origin": console.endpoint, "Sec-Fetch-Site": "same-origin"}
    assert ask(console, "PUT", "/ui/api/v2/keys/dir/a%20b", "value=1", page | FORM).status == 201
    assert get(console, "v2/keys/dir/?recursive=true").json["node"]["nodes"][0]["key"] == "/dir/a b"
    assert ask(console, "DELETE", "/ui/api/v2/keys/dir?recursive=true", headers=page).status == 200
    assert get(console, "v2/keys/dir").json["errorCode"] == 100
    for path in ("members", "auth/users", "keysx", "keys/../members", "keys/%2e%2E%2Fmembers", "keys//a"):
        assert get(console, "v2/" + path).refusal == (404, 5), path


def test_the_members_cors_headers_do_not_pass_the_proxys_console(stopped):
    stopped.flags += ["--cors", "*"]
    with Proxy("grpc", [stopped.start().address], "--enable-ui") as proxy:
        page = {"Origin": "http://page.test"}
        assert ask(proxy.start(), "GET", "/v2/keys/", headers=page).headers["Access-Control-Allow-Origin"] == page["Origin"]
        reply = get(proxy, "v2/keys/")
        assert reply.status == 200 and "Access-Control-Allow-Origin" not in reply.headers


def test_a_secret_of_kubernetes_is_hidden_until_it_is_asked_for(console):
    secret = json.dumps({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "db", "namespace": "shop"}, "data": {"pw": "aHVudGVy"}}).encode()
    hidden = post(console, "decode", key=b"/registry/secrets/shop/db", value=secret)
    told = {name: hidden.json[name] for name in ("kubernetes", "api_version", "kind", "name", "namespace", "encoding", "is_secret")}
    assert list(told.values()) == [True, "v1", "Secret", "db", "shop", "json", True] and b"aHVudGVy" not in hidden.body
    shown = post(console, "decode", key=b"/registry/secrets/shop/db", value=secret, show_secrets=True).json
    assert "pw: aHVudGVy" in shown["text"] and json.loads(shown["json"]) == json.loads(secret)
    assert post(console, "decode", key=b"a", value=b"plain").json == {"kubernetes": False}
    assert post(console, "decode", value="no base64!").refusal == (400, 3)


@pytest.mark.parametrize("inner", ["[" + "1," * 30_000 + "1]", '"' + "a\\n" * 60_000 + '"'], ids=["fields", "lines"])
def test_the_text_of_a_deeply_nested_value_is_limited(read_only, inner):
    nested = '{"apiVersion":"v1","kind":"Pod","spec":' + '{"a":' * 90 + inner + "}" * 91
    decoded = post(read_only, "decode", value=nested.encode()).json
    assert len(decoded["text"]) < 4_200_000 and json.loads(decoded["json"]) == json.loads(nested)


def test_a_large_value_is_not_decoded(read_only):
    reply = post(read_only, "decode", value=bytes((2 << 20) + 1))
    assert reply.refusal == (400, 3) and "2097153 bytes" in reply.json["message"]
    assert ask(read_only, "POST", "/ui/api/decode", headers=PAGE | {"Content-Length": str(4 << 20)}).refusal == (400, 3)


# The read-only mode

def test_read_only_refuses_every_call_that_is_no_read(read_only):
    calls = {row["path"].removeprefix("/v3/") for row in table("gateway.tsv")}
    assert len(calls) > 40 and READS < calls and get(read_only, "about").json["read_only"]
    for call in sorted(calls - READS):
        assert post(read_only, "v3/" + call).json == {"code": 7, "message": "this console is read-only"}, call
    for call in sorted(READS - {"watch"} | {"usage/children", "usage/search"}):
        assert post(read_only, "v3/" + call).status in (200, 400), call
    assert post(read_only, "leader", target="1").refusal == (403, 7)
    for method in ("PUT", "DELETE"):
        assert ask(read_only, method, "/ui/api/v2/keys/a", "value=1", PAGE | FORM).refusal == (403, 7)
    assert get(read_only, "v2/keys/").status == 200


def test_read_only_holds_for_other_spellings_and_methods(read_only):
    put = json.dumps({"key": b64(b"spelt"), "value": "YQ=="})
    for path in (
        "v3/kv/put?/kv/range", "v3/kv/range/../put", "v3/kv/%70ut", "v3//kv/put", "v3/kv/put/", "v3beta/kv/put", "V3/kv/put", "v3/kv/range;/put",
        "../../v3/kv/put", "v2/keys/../../v3/kv/put", "v2/keys/spelt?value=a",
    ):
        for method in ("POST", "GET", "PUT", "post"):
            reply = ask(read_only, method, "/ui/api/" + path, put, PAGE | {"X-HTTP-Method-Override": "PUT"})
            assert reply.status in (400, 403, 404, 405), (method, path, reply)
    upgrade = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13", "Sec-WebSocket-Key": b64(bytes(16))}
    for call in ("lease/keepalive", "watch"):
        assert get(read_only, "v3/" + call, upgrade).status == 405
    assert value(read_only, b"spelt") is None and get(read_only, "v2/keys/spelt").status == 404


def test_read_only_holds_with_http2(read_only):
    for version in ("--http2", "--http2-prior-knowledge"):
        for call, status in (("put", "403"), ("range", "200")):
            command = ["curl", "-s", "--noproxy", "*", version, "-H", "X-Etcd-Console: 1", "-d", '{"key":"aDI="}', "-w", "\n%{http_code}"]
            done = subprocess.run([*command, f"{read_only.endpoint}/ui/api/v3/kv/{call}"], capture_output=True, text=True, timeout=PATIENCE)
            assert done.stdout.splitlines()[-1] == status and "kvs" not in done.stdout, done


def test_read_only_leaves_the_ordinary_api_alone(read_only):
    assert ask(read_only, "POST", "/v3/kv/put", json.dumps({"key": b64(b"ordinary"), "value": b64(b"a")})).status == 200
    assert value(read_only, b"ordinary") == b"a"


# Users

def test_the_login_names_the_user_and_a_certificate_never_does(tmp_path):
    authority = Authority(tmp_path)
    security = Security(authority, authority.issue("member"), authority.issue("root"))
    audit = tmp_path / "audit.json"
    with Server(paths.OURS, security=security, flags=["--enable-ui", "--enable-v2", "--bcrypt-cost", "4", "--audit-log", str(audit)]) as member:
        member.start()
        root = json.dumps({"user": "root", "password": "root"})
        assert ask(member, "PUT", "/v2/auth/users/root", root, {"Content-Type": "application/json"}).status == 201
        assert ask(member, "PUT", "/v2/auth/enable").status == 200
        assert ask(member, "DELETE", "/v2/auth/roles/guest").status == 200
        assert (ask(member, "GET", "/v2/keys/").status, get(member, "v2/keys/").status) == (200, 401)
        login = "Basic " + b64(b"root:root")
        assert [get(member, "v2/keys/", {field: login}).status for field in ("X-Etcd-Login", "Authorization")] == [200, 403]

        for call, fields in (
            ("user/add", {"name": "root", "password": "root"}), ("user/grant", {"user": "root", "role": "root"}),
            ("user/add", {"name": "alice", "password": "alice"}), ("role/add", {"name": "a"}), ("user/grant", {"user": "alice", "role": "a"}),
            ("role/grant", {"name": "a", "perm": {"permType": "READWRITE", "key": b"mine"}}), ("enable", {}),
        ):
            assert post(member, "v3/auth/" + call, **fields).status == 200, call
        assert "user name is empty" in post(member, "v3/kv/put", key=b"mine").json["message"]
        alice = {"Authorization": post(member, "v3/auth/authenticate", name="alice", password="alice").json["token"]}
        assert post(member, "v3/kv/put", alice, key=b"mine").status == 200
        assert post(member, "v3/kv/put", alice, key=b"foreign").refusal == (403, 7)
        # With TLS, the certificate vouches for the host name.
        assert get(member, "about", {"Host": "any.example"}).status == 200
        assert member.stop() == 0
    puts = [line for line in map(json.loads, audit.read_text().splitlines()) if line["call"] == "Put"]
    assert [(line.get("user"), line["outcome"]) for line in puts] == [(None, "InvalidArgument"), ("alice", "OK"), ("alice", "PermissionDenied")]
    assert all(line["remote"].startswith("127.0.0.1:") for line in puts)


# Settings

@pytest.mark.parametrize("kind", ["member", "grpc"])
def test_without_the_flag_there_is_only_a_hint(kind):
    with served(kind) as server:
        reply = ask(server, "GET", "/ui")
        assert reply.status == 404 and reply.body.startswith(b"404 page not found\n") and b"--enable-ui" in reply.body
        assert (ask(server, "GET", "/ui/app.js").status, post(server, "v3/kv/range", key=b"a").status) == (404, 404)


def test_the_console_needs_neither_the_gateway_nor_v2_and_stays_off_the_metrics_listener(stopped):
    metrics = f"127.0.0.1:{free_port()}"
    stopped.environment["ETCD_ENABLE_UI"] = "true"
    stopped.flags += ["--enable-grpc-gateway=false", "--enable-v2=false", "--listen-metrics-urls", f"http://{metrics}"]
    member = stopped.start()
    assert (post(member, "v3/kv/range", key=b"a").status, ask(member, "POST", "/v3/kv/range", "{}").status) == (200, 404)
    assert not get(member, "about").json["has_v2"] and get(member, "v2/keys/").refusal == (501, 12)
    for target in ("/ui/", "/ui/api/about"):
        assert ask(member, "GET", target, headers=PAGE, address=metrics).body == b"404 page not found\n"


def test_the_proxys_namespace_applies_and_its_metrics_listener_has_no_console(member):
    metrics = f"127.0.0.1:{free_port()}"
    with Proxy("grpc", [member.address], "--enable-ui", "--namespace", "/team/", "--metrics-addr", f"http://{metrics}") as proxy:
        assert ask(member, "POST", "/v3/kv/put", json.dumps({"key": b64(b"/other/a")})).status == 200
        assert post(proxy.start(), "v3/kv/put", key=b"a").status == 200
        everything = {"key": b64(b"\0"), "range_end": b64(b"\0")}
        for reply, keys in (
            (post(proxy, "v3/kv/range", **everything), [b"a"]),
            (ask(member, "POST", "/v3/kv/range", json.dumps(everything)), [b"/other/a", b"/team/a"]),
        ):
            assert [base64.b64decode(one["key"]) for one in reply.json["kvs"]] == keys
        assert not get(proxy, "about").json["has_v2"] and get(proxy, "v2/keys/").refusal == (501, 12)
        assert ask(proxy, "GET", "/ui/", address=metrics).body == b"404 page not found\n"


def test_the_proxy_takes_the_settings_from_the_environment(member):
    with Proxy("grpc", [member.address]) as proxy:
        proxy.environment |= {"ETCD_PROXY_ENABLE_UI": "true", "ETCD_PROXY_UI_READ_ONLY": "true", "ETCD_PROXY_HOST_WHITELIST": "*,proxy,"}
        assert get(proxy.start(), "about", {"Host": "proxy:2379"}).json["read_only"]
        proxy.stop()
        proxy.environment["ETCD_PROXY_ENABLE_UI"] = "yes"
        proxy.spawn()
        assert proxy.wait_exit() != 0 and 'ETCD_PROXY_ENABLE_UI is "yes"' in proxy.log()


def test_a_read_only_proxy_has_a_read_only_console(member):
    with Proxy("http", [member.address], "--enable-ui", "--readonly") as proxy:
        assert get(proxy.start(), "about").json["read_only"]


def test_the_gateway_refuses_the_flag():
    with Proxy("gateway", [f"127.0.0.1:{free_port()}"], "--enable-ui") as proxy:
        proxy.spawn()
        assert proxy.wait_exit() != 0 and "--enable-ui" in proxy.log() and "etcd-proxy grpc" in proxy.log()
