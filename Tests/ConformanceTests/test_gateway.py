"""JSON over HTTP: each path of the gateway is asked the same at both servers, and the answers are compared as JSON."""

import base64
import hashlib
import http.client
import json

import pytest

from differences import DIFFERENCES
from etcdtest.contract import table
from etcdtest.pair import WITH_USERS, Pair, connect, context_of, http as ask
from etcdtest.websocket import CLOSE, PING, PONG, TEXT, WebSocket

# Fields that depend on identity, place or time, and those that only 3.6 has.
OWN = {"cluster_id", "member_id", "raft_term", "leader", "raftIndex", "raftTerm", "raftAppliedIndex", "dbSize", "dbSizeInUse", "version", "token",
       "hash", "memberID", "clientURLs", "peerURLs"}
NEWER = {"storageVersion", "dbSizeQuota", "downgradeInfo", "hash_revision"}


def b64(text: str | bytes) -> str:
    return base64.b64encode(text.encode() if isinstance(text, str) else text).decode()


def plain(value, own=frozenset()):
    """The answer with the type of each value in OWN instead of the value. Members come in the order of their ids, which are random."""
    if isinstance(value, dict):
        if "message" in value:
            # Debian's build lacks these fields of upstream's 3.5. test_json_clients.py compares them.
            value = {k: v for k, v in value.items() if k not in ("error", "grpc_code", "http_code", "http_status")}
        found = {k: type(v).__name__ if k in OWN | own else plain(v, own) for k, v in value.items() if k not in NEWER}
        return found | ({"members": sorted(found["members"], key=repr)} if isinstance(found.get("members"), list) else {})
    return [plain(item, own) for item in value] if isinstance(value, list) else value


class Gateways:
    def __init__(self, pair: Pair):
        self.pair = pair
        self.asked = set()

    def post(self, path: str, body="{}", token=None, own=()) -> list:
        """Both answers, after they were found to be equal: status and JSON. `body` and `token` may be made for each side."""
        self.asked.add(path)
        answers = []
        for side in self.pair.sides:
            text = body(side) if callable(body) else body
            headers = {"Authorization": token(side)} if token else {}
            status, fields, answer = ask(
                side.server.endpoint + path, "POST", (text if isinstance(text, str) else json.dumps(text)).encode(), headers, context_of(side.server))
            assert fields["Content-Type"] == "application/json", (side.label, path, fields)
            answers.append((status, json.loads(answer)))
        self.pair.same(f"POST {path} {body}", *[(status, plain(answer, frozenset(own))) for status, answer in answers])
        return answers

    def ok(self, path: str, body="{}", **options) -> list:
        answers = self.post(path, body, **options)
        assert answers[0][0] == 200, answers
        return [answer for _, answer in answers]

    def lines(self, path: str, body, count: int | None = None, token=None) -> list[list]:
        """The first lines of a stream's answers, all without `count`."""
        self.asked.add(path)
        found = []
        for side in self.pair.sides:
            connection = http.client.HTTPConnection(side.server.address)
            connection.sock = connect(side.server)
            connection.request("POST", path, body if isinstance(body, str) else json.dumps(body), {"Authorization": token(side)} if token else {})
            response = connection.getresponse()
            got = [response.status]
            while count is None or len(got) <= count:
                line = response.readline()
                if not line:
                    break
                got.append(json.loads(line))
            connection.close()
            found.append(got)
        return found

    def same_lines(self, path: str, body, count: int | None = None, **options) -> list:
        found = self.lines(path, body, count, **options)
        self.pair.same(f"POST {path} {body}", *[plain(lines) for lines in found])
        return found[0]


    def messages(self, path: str, requests, count: int) -> list:
        """The first answers through a WebSocket, after they were found to be equal."""
        found = []
        for side in self.pair.sides:
            with WebSocket(side.server, path) as socket:
                assert socket.status == 101, (side.label, socket.status)
                for request in requests:
                    socket.send(request if isinstance(request, str) else json.dumps(request))
                frames = [socket.receive() for _ in range(count)]
                assert all(frame and frame[0] == TEXT and not frame[1].endswith(b"\n") for frame in frames), (side.label, frames)
                found.append([json.loads(text) for _, text in frames])
        self.pair.same(f"WebSocket {path} {requests}", *[plain(answers) for answers in found])
        return found[0]


@pytest.fixture(scope="module")
def gateways(nameless):
    pair = Pair(flags=[*WITH_USERS, "--unsafe-no-fsync", "--cors=*"], security=nameless).start()
    yield Gateways(pair)
    pair.close()


def test_keys_and_leases(gateways):
    ok, post = gateways.ok, gateways.post
    ok("/v3/lease/grant", {"ID": "77", "TTL": 600})
    ok("/v3/kv/put", {"key": b64("a"), "value": b64("1"), "lease": "77"})
    ok("/v3/kv/put", {"key": b64("a"), "value": "", "prevKv": True})
    ok("/v3/kv/put", {"key": b64("b\xff"), "value": b64(bytes(range(256))), "unknown": [{}], "ignore_lease": None})
    ok("/v3beta/kv/range", {"key": b64("a"), "rangeEnd": b64("z"), "sort_order": "DESCEND", "sortTarget": 3})
    ok("/v3/kv/range", {"key": "AA", "range_end": "AA==", "limit": "1", "keys_only": True})
    ok("/v3/kv/range?text=", {"key": b64("none")})
    ok("/v3/kv/txn", {
        "compare": [{"key": b64("a"), "target": "VERSION", "result": "GREATER", "version": "1"}],
        "success": [{"request_range": {"key": b64("a")}}, {"requestPut": {"key": b64("c"), "value": b64("2")}},
                    {"request_txn": {"failure": [], "success": [{"request_delete_range": {"key": b64("b"), "range_end": b64("c"), "prev_kv": True}}]}}]})
    ok("/v3/kv/deleterange", {"key": b64("c"), "prev_kv": True})
    ok("/v3/kv/compaction", {"revision": 3, "physical": True})
    for body in ({"revision": 3}, {"revision": 1000}, {}):
        post("/v3/kv/compaction", body)
    for path in ("/v3/lease/timetolive", "/v3/kv/lease/timetolive"):
        ok(path, {"ID": 77, "keys": True}, own=["TTL"])
    for path in ("/v3/lease/leases", "/v3/kv/lease/leases"):
        ok(path)
    post("/v3/lease/grant", {"ID": 77, "TTL": 600})
    ok("/v3/lease/revoke", {"ID": "77"})
    post("/v3/kv/lease/revoke", {"ID": "77"})


@pytest.mark.parametrize("body", ["", " ", "{bad", '{"key":"Zm9v"} rest', '{"key":"Zm9v"', "{}{", '{"key":"Zm9v",}', '{"key":null}'])
def test_bodies_that_are_no_request_or_more_than_one(gateways, body):
    gateways.post("/v3/kv/range", body)


@pytest.mark.parametrize("field", ['"limit":"x"', '"limit":1.5', '"key":"Z"', '"key":7', '"keys_only":"true"', '"limit":1,"limit":2'])
def test_values_of_another_kind(gateways, field):
    """The texts are the libraries' own."""
    answers = []
    for side in gateways.pair.sides:
        status, _, answer = ask(side.server.endpoint + "/v3/kv/range", "POST", ('{"key":"Zm9v",' + field + "}").encode())
        answers.append((status, json.loads(answer).get("code")))
    gateways.pair.same(field, *answers)


def test_an_unknown_name_of_an_enumeration_is_refused(gateways):
    expected = DIFFERENCES["an unknown name of an enumeration in JSON"]
    body = json.dumps({"compare": [{"key": b64("k"), "result": "not_equal"}]}).encode()
    reference, ours = (ask(side.server.endpoint + "/v3/kv/txn", "POST", body) for side in gateways.pair.sides)
    assert (reference[0], (ours[0], json.loads(ours[2]).get("code"))) == (expected.reference, expected.ours), expected.reason
    assert "NOT_EQUAL" in ours[2]


def test_an_enumeration_may_be_a_quoted_number_or_empty(gateways):
    endpoint = gateways.pair.sides[1].server.endpoint
    compares = [{"key": b64("missing"), "result": result, "version": 1} for result in ("2", "", "99")]
    answers = [ask(endpoint + "/v3/kv/txn", "POST", json.dumps({"compare": [compare]}).encode()) for compare in compares]
    assert [(status, json.loads(body).get("succeeded")) for status, _, body in answers] == [(200, True), (200, None), (400, None)]


def test_streams(gateways):
    lines = gateways.same_lines
    revision = int(gateways.ok("/v3/kv/put", {"key": b64("w"), "value": b64("1")})[0]["header"]["revision"])
    gateways.ok("/v3/kv/deleterange", {"key": b64("w")})
    create = {"create_request": {"key": b64("w"), "start_revision": revision, "filters": [], "prev_kv": True}}
    found = lines("/v3/watch", create, 2)
    assert [event.get("type") for event in found[2]["result"]["events"]] == [None, "DELETE"]
    lines("/v3/watch", '{"create_request":{"key":"bm9uZQ=="}} {"cancel_request":{"watch_id":0}}\n', 2)
    lines("/v3/watch", {"create_request": {"key": b64("w"), "start_revision": 1}}, 2)
    gateways.ok("/v3/lease/grant", {"ID": "78", "TTL": 600})
    lines("/v3/lease/keepalive", '{"ID":"78"}{"ID":79} ')
    lines("/v3/lease/keepalive", {"ID": 78})
    for got in gateways.lines("/v3/maintenance/snapshot", ""):
        assert got[0] == 200
        data = b"".join(base64.b64decode(line["result"]["blob"]) for line in got[1:])
        assert hashlib.sha256(data[:-32]).digest() == data[-32:]


def test_websockets(gateways):
    """Web pages get streams through them: one JSON value in each message."""
    messages = gateways.messages
    revision = int(gateways.ok("/v3/kv/put", {"key": b64("s"), "value": b64("x" * 70_000)})[0]["header"]["revision"])
    gateways.ok("/v3/kv/deleterange", {"key": b64("s")})
    found = messages("/v3/watch", [{"create_request": {"key": b64("s"), "start_revision": revision}}], 2)
    assert [event.get("type") for event in found[1]["result"]["events"]] == [None, "DELETE"]
    messages("/v3/watch", [{"create_request": {"key": b64("none")}}, {"cancel_request": {"watch_id": 0}}], 2)
    messages("/v3/watch", ['{"create_request":', '{"key":"bm9uZQ=="}}'], 1)
    gateways.ok("/v3/lease/grant", {"ID": "81", "TTL": 600})
    messages("/v3/lease/keepalive", [{"ID": "81"}, {"ID": 82}, {"ID": 81}], 3)
    for side in gateways.pair.sides:
        with WebSocket(side.server, "/v3/watch") as socket:
            socket.send("are you there", PING)
            assert socket.receive() == (PONG, b"are you there"), side.label
            socket.send(b"\x03\xe8", CLOSE)
            assert socket.receive() == (CLOSE, b"\x03\xe8"), side.label
            assert socket.receive() is None, side.label


def test_members_and_maintenance(gateways):
    ok, post = gateways.ok, gateways.post
    ok("/v3/cluster/member/list", own=["ID"])
    added = ok("/v3/cluster/member/add", {"peerURLs": ["http://127.0.0.1:1"], "isLearner": True}, own=["ID"])
    ids = {side.label: answer["member"]["ID"] for side, answer in zip(gateways.pair.sides, added)}
    ok("/v3/cluster/member/update", lambda side: {"ID": ids[side.label], "peerURLs": ["http://127.0.0.1:2"]}, own=["members"])
    post("/v3/cluster/member/promote", {"ID": "1"})
    ok("/v3/cluster/member/remove", lambda side: {"ID": ids[side.label]}, own=["ID"])
    post("/v3/cluster/member/remove", {"ID": "1"})
    ok("/v3/maintenance/alarm", {"action": "GET"})
    ok("/v3/maintenance/status")
    ok("/v3/maintenance/defragment")
    ok("/v3/maintenance/hash")
    ok("/v3/maintenance/hashkv", {"revision": 0}, own=["compact_revision"])
    post("/v3/maintenance/transfer-leadership", {"targetID": "18446744073709551615"})
    post("/v3/maintenance/downgrade", {"action": "VALIDATE", "version": "x"})


def test_locks_and_elections(gateways):
    ok, post = gateways.ok, gateways.post
    ok("/v3/lease/grant", {"ID": "80", "TTL": 600})
    held = ok("/v3/lock/lock", {"name": b64("l"), "lease": 80})[0]["key"]
    ok("/v3/lock/unlock", {"key": held})
    won = ok("/v3/election/campaign", {"name": b64("e"), "lease": 80, "value": b64("me")})
    leaders = dict(zip((side.label for side in gateways.pair.sides), (answer["leader"] for answer in won)))
    ok("/v3/election/proclaim", lambda side: {"leader": leaders[side.label], "value": b64("still me")})
    ok("/v3/election/leader", {"name": b64("e")})
    gateways.same_lines("/v3/election/observe", {"name": b64("e")}, 1)
    ok("/v3/election/resign", lambda side: {"leader": leaders[side.label]})
    post("/v3/election/leader", {"name": b64("e")})


def test_users(gateways):
    ok, post, pair = gateways.ok, gateways.post, gateways.pair
    ok("/v3/auth/status")
    post("/v3/auth/enable")
    for name in ("root", "alice"):
        ok("/v3/auth/user/add", {"name": name, "password": name})
    ok("/v3/auth/role/add", {"name": "root"})
    ok("/v3/auth/role/add", {"name": "reader"})
    ok("/v3/auth/role/grant", {"name": "reader", "perm": {"permType": "READ", "key": b64("a"), "range_end": b64("b")}})
    ok("/v3/auth/user/grant", {"user": "root", "role": "root"})
    ok("/v3/auth/user/grant", {"user": "alice", "role": "reader"})
    post("/v3/auth/authenticate", {"name": "root", "password": "root"})
    ok("/v3/auth/enable")

    def log_in(name):
        answers = ok("/v3/auth/authenticate", {"name": name, "password": name})
        tokens = {side.label: answer["token"] for side, answer in zip(pair.sides, answers)}
        return lambda side: tokens[side.label]

    post("/v3/auth/authenticate", {"name": "root", "password": "no"})
    root, alice = log_in("root"), log_in("alice")
    ok("/v3/kv/range", {"key": b64("a")}, token=alice)
    gateways.messages("/v3/watch", [{"create_request": {"key": b64("a")}}], 1)
    for key, is_allowed in (("a", True), ("x", False)):
        # The official gateway passes the word Bearer on as a part of the token, so that it refuses all.
        with WebSocket(pair.ours.server, "/v3/watch", {"Sec-WebSocket-Protocol": f"Bearer, {alice(pair.ours)}"}) as socket:
            socket.send(json.dumps({"create_request": {"key": b64(key)}}))
            assert json.loads(socket.receive()[1])["result"].get("canceled", False) != is_allowed
    for token in (None, alice, lambda side: "no"):
        post("/v3/kv/put", {"key": b64("a")}, token=token)
        post("/v3/auth/user/list", token=token)
        gateways.same_lines("/v3/watch", {"create_request": {"key": b64("x")}}, 1, token=token)
    for path, body in (
        ("user/get", {"name": "alice"}), ("user/list", {}), ("role/get", {"role": "reader"}), ("role/list", {}),
        ("user/changepw", {"name": "alice", "password": "new"}), ("user/revoke", {"name": "alice", "role": "reader"}),
        ("role/revoke", {"role": "reader", "key": b64("a"), "range_end": b64("b")}), ("role/delete", {"role": "reader"}),
        ("user/delete", {"name": "alice"}), ("disable", {}),
    ):
        ok("/v3/auth/" + path, body, token=root)


def test_every_path_was_asked(gateways, request):
    if request.session.testsfailed or len(gateways.asked) < 40:
        pytest.skip("not all tests of this file ran to their end")
    assert not {row["path"] for row in table("gateway.tsv")} - gateways.asked


def test_headers_for_browsers(gateways):
    """The preflight of every path, and what tells a browser that a page may read the answer."""
    # With TLS the official gateway repeats its own answer's headers under this prefix.
    shown = ("Access-Control", "Content-Type", *([] if gateways.pair.security else ["Grpc-"]))
    for method, path, fields in (
        ("OPTIONS", "/v3/kv/put", {"Origin": "http://a"}), ("OPTIONS", "/none", {}), ("GET", "/version", {"Origin": "http://a"}),
        ("POST", "/v3/kv/range", {"Content-Type": "application/json", "Origin": "http://a"}), ("GET", "/v3/kv/range", {}), ("POST", "/v3/none", {}),
    ):
        answers = []
        for side in gateways.pair.sides:
            status, headers, _ = ask(side.server.endpoint + path, method, None if method != "POST" else b"{}", fields)
            answers.append((status, {k: v for k, v in headers.items() if k.startswith(shown)}))
        gateways.pair.same(f"{method} {path} {fields}", *answers)


def test_listed_origins_and_hosts():
    """`--cors` and `--host-whitelist`."""
    pair = Pair(flags=["--cors", "http://good.example:80,http://b.example:80", "--host-whitelist", "127.0.0.1,good.example"]).start()
    try:
        for host in ("127.0.0.1:1", "good.example", "evil.example:2379"):
            for origin in ("http://good.example:80", "http://evil.example", None):
                fields = {"Host": host, "Content-Type": "application/json"} | ({"Origin": origin} if origin else {})
                answers = []
                for side in pair.sides:
                    status, headers, _ = ask(side.server.endpoint + "/v3/kv/range", "POST", b'{"key":"YQ=="}', fields)
                    answers.append((status, headers.get("Access-Control-Allow-Origin")))
                if origin == "http://evil.example" and answers[0][0] == 200:
                    expected = DIFFERENCES["a web page that --cors does not list"]
                    assert answers == [(expected.reference, None), (expected.ours, None)], expected.reason
                    continue
                pair.same(str(fields), *answers)
                # With TLS the certificate protects a browser from other names for this address.
                assert answers[0][0] == (421 if "evil" in host and not pair.ours.server.security else 200)
        # Browsers open WebSockets for every page that asks. The official etcd serves all.
        with WebSocket(pair.ours.server, "/v3/watch", {"Origin": "http://evil.example"}) as socket:
            assert socket.status == 403
    finally:
        pair.close()
