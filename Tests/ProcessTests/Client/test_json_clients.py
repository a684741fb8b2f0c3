"""Programs that speak to etcd by JSON over HTTP: the client library etcd3gw, and the ways in which Patroni and APISIX call."""

import base64
import http.client
import json

import etcd3gw
import pytest
from etcd3gw.exceptions import Etcd3Exception

from etcdtest import paths
from etcdtest.certificates import Authority, Security
from etcdtest.pair import http as ask
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.waiting import PATIENCE, until
from h2raw import RawClient


@pytest.fixture(scope="module")
def authority():
    authority = Authority()
    yield authority
    authority.close()


def b64(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def enable_users(member, context=None) -> None:
    """The administrator root, and alice, who may read and write what begins with a."""
    for path, body in (
        ("user/add", {"name": "root", "password": "root"}), ("user/add", {"name": "alice", "password": "alice"}),
        ("role/add", {"name": "root"}), ("role/add", {"name": "a"}), ("user/grant", {"user": "root", "role": "root"}),
        ("user/grant", {"user": "alice", "role": "a"}),
        ("role/grant", {"name": "a", "perm": {"permType": "READWRITE", "key": b64("a"), "range_end": b64("b")}}), ("enable", {}),
    ):
        status, _, answer = ask(f"{member.endpoint}/v3/auth/{path}", "POST", json.dumps(body).encode(), context=context)
        assert status == 200, answer


def log_in(member, name, context=None) -> str:
    body = json.dumps({"name": name, "password": name}).encode()
    return json.loads(ask(f"{member.endpoint}/v3/auth/authenticate", "POST", body, context=context)[2])["token"]


@pytest.fixture(params=["plain", "TLS and a login"])
def gateway(request, authority):
    """etcd3gw, connected."""
    security = None if request.param == "plain" else Security(authority, authority.issue("member"))
    with Server(paths.OURS, label="ours", flags=["--bcrypt-cost", "4"], security=security).start() as member:
        ca = str(authority.certificate) if security else None
        client = etcd3gw.client(host=member.host, port=member.client_port, protocol=member.scheme, ca_cert=ca, timeout=PATIENCE)
        # Else variables of this machine about proxies and authorities would count.
        client.session.trust_env = False
        if security:
            enable_users(member, security.context)
            with pytest.raises(Etcd3Exception):
                client.get("a")
            client.session.headers["Authorization"] = log_in(member, "root", security.context)
        yield client


def test_etcd3gw_keeps_keys(gateway):
    for number in range(3):
        assert gateway.put(f"a/{number}", f"é{number}")
    # The library sends text as Latin-1.
    assert gateway.get("a/1") == [b"\xe91"]
    assert [value.decode("latin-1") for value, _ in gateway.get_prefix("a/", sort_order="descend", sort_target="key")] == ["é2", "é1", "é0"]
    assert gateway.create("a/1", "x") is False and gateway.create("a/3", "x") is True
    assert gateway.replace("a/3", "x", "y") is True and gateway.replace("a/3", "x", "z") is False
    assert gateway.delete("a/0") and not gateway.delete("a/0")
    assert gateway.delete_prefix("a/") and gateway.get_all() == []
    assert gateway.status()["header"]["member_id"] == gateway.members()[0]["ID"]
    with pytest.raises(Etcd3Exception):
        gateway.put("", "x")


def test_etcd3gw_holds_leases_and_locks(gateway):
    lease = gateway.lease(ttl=600)
    gateway.put("leased", "x", lease=lease)
    assert lease.refresh() == 600 and 0 < lease.ttl() <= 600
    assert lease.keys() == [b"leased"]
    assert lease.revoke() and gateway.get("leased") == []
    with gateway.lock("l", ttl=600) as held:
        assert held.is_acquired() and held.refresh() == 600
        assert gateway.lock("l", ttl=600).acquire() is False
    assert gateway.lock("l", ttl=600).acquire() is True


def test_etcd3gw_watches(gateway):
    events, cancel = gateway.watch_prefix("w/")
    # The events of one revision, and those that are there when the watch begins, come at once.
    gateway.transaction({"success": [{"request_put": {"key": b64(f"w/{n}"), "value": b64(str(n))}} for n in range(3)]})
    gateway.delete("w/0")
    seen = [next(events) for _ in range(4)]
    assert [(event["kv"]["key"], event.get("type")) for event in seen] == [(b"w/0", None), (b"w/1", None), (b"w/2", None), (b"w/0", "DELETE")]
    cancel()
    first = int(seen[0]["kv"]["mod_revision"])
    assert gateway.watch_once("w/1", timeout=PATIENCE, start_revision=first)["kv"]["value"] == b"1"


class Stream:
    """A streaming call whose answers are read chunk by chunk, as lua-resty-etcd does. The body may go on."""

    def __init__(self, member, path, *requests, ends=True):
        self.connection = http.client.HTTPConnection(member.address, timeout=PATIENCE)
        self.connection.putrequest("POST", path)
        self.connection.putheader("Transfer-Encoding", "chunked")
        self.connection.endheaders()
        # http.client lets go of the socket when the server announces that it will close it.
        self.socket = self.connection.sock.dup()
        for request in requests:
            self.send(request)
        if ends:
            self.socket.sendall(b"0\r\n\r\n")
        self.response = None

    def send(self, request) -> None:
        text = json.dumps(request).encode()
        self.socket.sendall(b"%x\r\n%s\r\n" % (len(text), text))

    def chunk(self) -> dict | None:
        """The next one, which has to be one JSON value; None at the end."""
        self.response = self.response or self.connection.getresponse()
        size = int(self.response.fp.readline(), 16)
        text = self.response.fp.read(size + 2)[:-2]
        return json.loads(text) if size else None

    def close(self) -> None:
        self.connection.close()
        self.socket.close()


def test_a_watch_as_patroni_and_apisix_make_it_ends_when_the_member_stops(member, client):
    revision = client.call("Put", key=b"/service/leader", value=b"a").header.revision
    client.call("Put", key=b"/service/config", value=b"{}")
    watch = Stream(member, "/v3/watch", {"create_request": {
        "key": b64("/service/"), "range_end": b64("/service0"), "start_revision": str(revision), "filters": []}})
    assert watch.chunk()["result"]["created"]
    events = watch.chunk()["result"]["events"]
    assert [base64.b64decode(event["kv"]["key"]) for event in events] == [b"/service/leader", b"/service/config"]
    client.call("Put", key=b"/service/leader", value=b"b")
    assert watch.chunk()["result"]["events"][0]["kv"]["value"] == b64("b")
    assert member.stop() == 0
    assert watch.chunk() == {
        "error": {"code": 14, "message": "etcdserver: server stopped", "grpc_code": 14, "http_code": 503, "http_status": "Service Unavailable"}}
    assert watch.chunk() is None
    watch.close()


def test_a_lease_is_renewed_while_the_request_goes_on(member, client):
    client.call("LeaseGrant", ID=7, TTL=600)
    stream = Stream(member, "/v3beta/lease/keepalive", {"ID": 7}, ends=False)
    for _ in range(3):
        assert stream.chunk()["result"]["TTL"] == "600"
        stream.send({"ID": "7"})
    stream.close()


def test_a_watcher_that_does_not_read_costs_little_and_misses_nothing(stopped):
    # So that the log's entries do not stay in memory.
    stopped.flags += ["--snapshot-count", "10", "--snapshot-catchup-entries", "5"]
    member = stopped.start()
    client = Client(member.address)
    watch = Stream(member, "/v3/watch", {"create_request": {"key": b64("k")}})
    assert watch.chunk()["result"]["created"]
    before = member.anonymous_kib()
    for number in range(200):
        client.call("Put", key=b"k", value=b"%03d" % number + b"x" * 1_000_000)
    grown = member.anonymous_kib() - before
    client.close()
    seen = []
    while len(seen) < 200:
        seen += [int(base64.b64decode(event["kv"]["value"])[:3]) for event in watch.chunk()["result"]["events"]]
    watch.close()
    assert seen == list(range(200)) and grown < 100 << 10, f"{grown} KiB more"


def test_http2_serves_the_same(member):
    raw = RawClient(member)
    stream = raw.open("/v3/kv/put?text=1", content_type="application/json")
    raw.send(stream, b'{"key":"a","value":"b","prev_kv":true}', end=True)
    assert raw.finish(stream)[":status"] == "200" and json.loads(raw.data[stream])["header"]["revision"] == "2"
    watch = raw.open("/v3/watch?text=1", content_type="application/json")
    raw.send(watch, b'{"create_request":{"key":"a","start_revision":2}}')
    until(lambda: raw.pump(PATIENCE) and raw.data.get(watch, b"").count(b"\n") == 2, "the event")
    assert json.loads(raw.data[watch].splitlines()[1])["result"]["events"][0]["kv"]["value"] == "b"
    raw.send(watch, b"{bad", end=True)
    assert raw.finish(watch)[":status"] == "200" and json.loads(raw.data[watch].splitlines()[2])["error"]["code"] == 3
    raw.close()


def test_cve_2018_16886_a_certificate_makes_nobody_a_user(authority):
    """CVE-2018-16886. The name in the certificate is the administrator's. Over gRPC it counts, over JSON only a token does."""
    security = Security(authority, authority.issue("member"), client=authority.issue("root"))
    with Server(paths.OURS, label="ours", flags=["--bcrypt-cost", "4"], security=security).start() as member:
        enable_users(member, security.context)
        client = Client(member.address, credentials=security.credentials)
        assert client.call("Put", key=b"z", value=b"by root").header.revision == 2
        client.close()

        def put(key, **headers):
            body = json.dumps({"key": b64(key)}).encode()
            status, _, answer = ask(member.endpoint + "/v3/kv/put", "POST", body, headers, security.context)
            return status, json.loads(answer).get("message")
        assert put("z") == (400, "etcdserver: user name is empty")
        token = log_in(member, "alice", security.context)
        assert put("z", Authorization=token) == (403, "etcdserver: permission denied")
        assert put("a", Authorization=token) == (200, None)
        assert put("a", Authorization="no") == (401, "etcdserver: invalid auth token")


def test_errors_have_all_fields_of_upstream_3_5(clusters):
    def errors(kind: str) -> list[dict]:
        [member] = clusters(kind, flags=["--bcrypt-cost=4"]).members
        member.call("UserAdd", name="root", password="root")
        member.call("UserGrantRole", user="root", role="root")
        member.call("AuthEnable")
        unary = ask(member.endpoint + "/v3/kv/put", "POST", b'{"key": "YQ=="}')[2]
        stream = ask(member.endpoint + "/v3/maintenance/snapshot", "POST", b"{}", {"Grpc-Metadata-token": "wrong"})[2]
        return [json.loads(unary), json.loads(stream)["error"]]

    (our_unary, our_stream), (unary, stream) = errors("ours"), errors("3.5.1")
    assert our_unary == unary and our_stream.keys() == stream.keys() | {"code"} and our_stream["grpc_code"] == our_stream["code"]
