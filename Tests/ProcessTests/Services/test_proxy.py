"""etcd-proxy: each of its modes in front of a real cluster, while members come and go."""

import contextlib
import json
import os
import queue
import signal
import socket
import subprocess
import threading
import time
import urllib.parse

import grpc
import pytest

from etcdtest import paths
from etcdtest.certificates import Authority, Security
from etcdtest.cluster import Watching, Writer
from etcdtest.dns import Names
from etcdtest.memory import little_memory
from etcdtest.metrics import values
from etcdtest.pair import http
from etcdtest.proxy import Proxy
from etcdtest.rpc import watch
from etcdtest.server import Server
from etcdtest.v2 import KEYS, Connection
from etcdtest.waiting import PATIENCE, until

MODES = ["grpc", "http", "gateway"]


@pytest.fixture
def proxies():
    made = []

    def start(mode, members, *flags, wait=True) -> Proxy:
        made.append(Proxy(mode, members, *flags))
        return made[-1].start() if wait else made[-1]
    yield start
    for proxy in made:
        if proxy.log_path.exists():
            print(f"--- {proxy.label}\n{proxy.log_tail()}")
        proxy.close()


def put_v2(address: str, key: str, value: str) -> int:
    return ask_put_v2(address, key, value)[0]


def ask_put_v2(address: str, key: str, value: str) -> tuple[int, str]:
    connection = Connection(address)
    try:
        status, _, text = connection.ask("PUT", f"{KEYS}/{key}", urllib.parse.urlencode({"value": value, "prevExist": "false"}))
        return status, text
    finally:
        connection.close()


class Reader(threading.Thread):
    """Reads one key again and again, and keeps every failure."""

    def __init__(self, read):
        super().__init__(daemon=True)
        self.read, self.count, self.failures, self.ending = read, 0, [], threading.Event()
        self.start()

    def run(self) -> None:
        while not self.ending.is_set():
            try:
                self.read()
                self.count += 1
            except Exception as error:
                self.failures.append(error)

    def wait_for(self, more: int) -> None:
        goal = self.count + more
        until(lambda: self.count >= goal or self.failures, f"{more} more reads")

    def check(self) -> None:
        self.ending.set()
        self.join(PATIENCE)
        assert not self.failures, f"{len(self.failures)} of {self.count} reads failed, such as {self.failures[0]!r}"


@pytest.mark.parametrize("mode", MODES)
def test_every_protocol_of_a_member_passes(clusters, proxies, mode):
    cluster = clusters("ours")
    proxy = proxies(mode, cluster)
    client = proxy.connect()
    requests = queue.Queue()
    requests.put(watch.WatchRequest(create_request=watch.WatchCreateRequest(key=b"a")))
    events = client.stream_stream("/etcdserverpb.Watch/Watch", watch.WatchRequest, watch.WatchResponse)(iter(requests.get, None))
    assert next(events).created
    revision = client.call("Put", key=b"a", value=b"1").header.revision
    event = next(events).events[0].kv
    assert (event.key, event.value, event.mod_revision) == (b"a", b"1", revision)
    assert client.call("Range", key=b"a").kvs[0].value == b"1"
    with pytest.raises(grpc.RpcError) as caught:
        client.call("Put", key=b"")
    assert (caught.value.code(), caught.value.details()) == (grpc.StatusCode.INVALID_ARGUMENT, "etcdserver: key is not provided")
    status, _, text = http(proxy.endpoint + "/v3/kv/range", "POST", json.dumps({"key": "YQ=="}).encode(), {"Content-Type": "application/json"})
    assert status == 200 and json.loads(text)["kvs"][0]["value"] == "MQ=="
    assert put_v2(proxy.address, "k", "v") == 201
    status, headers, text = proxy.get(f"{KEYS}/k")
    assert status == 200 and json.loads(text)["node"]["value"] == "v" and "X-Etcd-Index" in headers
    assert json.loads(proxy.get("/version")[2])["etcdserver"].startswith("3.")
    assert json.loads(proxy.get("/health")[2])["health"] == "true"
    requests.put(None)
    client.close()


@pytest.mark.parametrize("mode", MODES)
def test_a_long_range_is_whole_as_json(clusters, proxies, mode):
    cluster = clusters("ours")
    for number in range(3):
        cluster.any().put(b"long/%d" % number, b"v" * 1_000_000)
    everything = json.dumps({"key": "AA==", "range_end": "AA=="}).encode()
    status, _, text = http(proxies(mode, cluster).endpoint + "/v3/kv/range", "POST", everything, {"Content-Type": "application/json"})
    assert status == 200 and [len(row["value"]) for row in json.loads(text)["kvs"]] == [1_333_336] * 3


def test_a_long_answer_costs_the_proxy_little_memory_or_counts_with_its_client(clusters, proxies):
    cluster = clusters("ours")
    client = cluster.any().connect()
    for number in range(100):
        client.call("Put", key=b"long/%d" % number, value=b"v" * 1_000_000)
    client.close()
    proxy = proxies("grpc", cluster)
    everything = json.dumps({"key": "AA==", "range_end": "AA=="}).encode()
    with little_memory(proxy):
        status, _, text = http(proxy.endpoint + "/v3/kv/range", "POST", everything, {"Content-Type": "application/json"})
    assert status == 200 and [len(row["value"]) for row in json.loads(text)["kvs"]] == [1_333_336] * 100

    # Its keys have to be changed before the length of the answer is known.
    proxy = proxies("grpc", cluster, "--namespace", "long/")
    client = proxy.connect()
    reader = Reader(lambda: client.call("Range", key=b"\0", range_end=b"\0"))
    kept = frozenset({("listener", "clients"), ("supply", "kept-bytes")})
    until(lambda: values(proxy.get("/proxy/metrics")[2], "etcd_swift_supply_used")[kept] > 16 << 20, "an answer that counts")
    reader.check()

    # What would cost the client its connection is refused instead.
    client.call("Put", key=b"more", value=b"v" * 1_000_000)
    with pytest.raises(grpc.RpcError) as caught:
        client.call("Range", key=b"\0", range_end=b"\0")
    assert caught.value.code() == grpc.StatusCode.RESOURCE_EXHAUSTED and "ask for fewer keys at once" in caught.value.details()
    assert client.call("Range", key=b"more").count == 1
    client.close()


@pytest.mark.parametrize("mode", ["grpc", "http"])
def test_no_read_fails_while_a_member_is_killed_and_started_again(clusters, proxies, mode):
    cluster = clusters("ours", "ours", "ours")
    cluster.any().put(b"a", b"1")
    proxy = proxies(mode, cluster)
    assert put_v2(proxy.address, "k", "v") == 201
    client = proxy.connect()
    readers = [Reader(lambda: client.call("Range", key=b"a", serializable=True, timeout=10).kvs[0]),
               Reader(lambda: json.loads(proxy.get(f"{KEYS}/k")[2])["node"])]
    for member in (cluster.followers()[0], cluster.leader()):
        for reader in readers:
            reader.wait_for(50)
        member.kill()
        for reader in readers:
            reader.wait_for(50)
        member.start()
        cluster.leader()
    for reader in readers:
        reader.check()
    client.close()


@pytest.mark.parametrize("mode", ["grpc", "http"])
def test_a_rolling_restart_fails_no_read_and_neither_loses_nor_repeats_a_write_or_an_event(clusters, proxies, mode):
    cluster = clusters("ours", "ours", "ours")
    cluster.any().put(b"a", b"1")
    proxy = proxies(mode, cluster)
    client = proxy.connect()
    reader = Reader(lambda: client.call("Range", key=b"a", timeout=30).kvs[0])
    watching = Watching(proxy, start=2)
    writer = Writer(proxy, pause=0.002)
    acknowledged, sent = {}, []

    def write_v2():
        key = f"w{len(sent)}"
        sent.append(key)
        # Not created twice: a repeated request would be refused because the key exists.
        status, text = ask_put_v2(proxy.address, key, "v")
        # As in etcd, a write that went to a leader which has just stopped has an unknown outcome.
        acknowledged[key] = "unknown" if status == 500 and "request timed out" in text else status
    writer_v2 = Reader(write_v2)
    for member in cluster.members:
        writer.wait_for(50)
        assert member.stop() == 0
        member.start()
        cluster.wait_health()
    writer.wait_for(50)
    reader.check()
    writer.stop()
    writer_v2.check()
    writer.check(cluster.any())
    rows = cluster.any().call("Range", key=b"w/", range_end=b"w0", keys_only=True).kvs
    assert all(row.version == 1 for row in rows)
    assert set(acknowledged.values()) <= {201, 502, 503, "unknown"}, acknowledged
    there = {node["key"][1:] for node in json.loads(http(cluster.any().endpoint + KEYS)[2])["node"]["nodes"]}
    assert {key for key, status in acknowledged.items() if status == 201} <= there
    truth = Watching(cluster.any(), start=2)
    for one in (watching, truth):
        one.wait(max(row.mod_revision for row in rows))
        one.close()
    assert watching.order == truth.order and watching.events == truth.events
    client.close()


@pytest.mark.parametrize("has_users", [False, True])
def test_a_member_without_a_leader_leaves_the_rotation_and_comes_back(clusters, proxies, has_users):
    cluster = clusters("ours", "ours", "ours", flags=["--bcrypt-cost=4"])
    if has_users:
        # Then members tell the proxy less about themselves.
        for method, fields in (("UserAdd", {"name": "root", "password": "pw"}), ("UserGrantRole", {"user": "root", "role": "root"}), ("AuthEnable", {})):
            cluster.any().call(method, **fields)
    proxy = proxies("http", cluster)

    def listed():
        return len(json.loads(proxy.get("/v2/config/local/proxy")[2])["endpoints"])
    until(lambda: listed() == 3, proxy.log_tail)
    stopped = cluster.members[:2]
    for member in stopped:
        member.pause()
    until(lambda: listed() == 0, proxy.log_tail)
    assert "has no leader" in proxy.log() and "does not answer" in proxy.log()
    for member in stopped:
        member.resume()
    until(lambda: listed() == 3, proxy.log_tail)


def test_members_that_are_added_are_found_and_those_that_are_removed_forgotten(clusters, proxies):
    cluster = clusters("ours")
    proxy = proxies("http", cluster, "--endpoints-auto-sync-interval", "200ms")
    first, second = cluster.any(), cluster.join("ours")

    def listed():
        return sorted(json.loads(proxy.get("/v2/config/local/proxy")[2])["endpoints"])
    until(lambda: listed() == sorted([first.endpoint, second.endpoint]), proxy.log_tail)
    cluster.remove(first)
    until(lambda: listed() == [second.endpoint], proxy.log_tail)
    # The first may have led.
    cluster.leader()
    with contextlib.closing(proxy.connect()) as client:
        assert client.call("Put", key=b"a").header.member_id == second.id


@pytest.mark.timed
@pytest.mark.parametrize("mode", ["grpc", "http"])
def test_without_a_member_calls_wait_a_moment_and_then_fail_at_once(clusters, proxies, mode):
    cluster = clusters("ours")
    proxy = proxies(mode, cluster)
    member = cluster.any()
    with contextlib.closing(proxy.connect()) as client:
        client.call("Put", key=b"a", value=b"1")
        member.kill()
        waiting = Reader(lambda: client.call("Range", key=b"a", timeout=60).kvs[0])
        member.start()
        waiting.wait_for(1)
        waiting.check()
        member.kill()
        with pytest.raises(grpc.RpcError):
            client.call("Range", key=b"a", timeout=60)
        began = time.monotonic()
        with pytest.raises(grpc.RpcError) as caught:
            client.call("Range", key=b"a", timeout=60)
        assert caught.value.code() == grpc.StatusCode.UNAVAILABLE and "no member can be reached" in caught.value.details()
        assert time.monotonic() - began < 2
    assert proxy.get("/health")[0] == 503 and proxy.get(f"{KEYS}/k")[0] in (502, 503)
    assert json.loads(proxy.get("/proxy/health")[2])["health"] == "false"


def test_a_read_only_proxy_lets_no_write_pass(clusters, proxies):
    cluster = clusters("ours")
    cluster.any().put(b"a", b"1")
    proxy = proxies("http", cluster, "--readonly")
    with contextlib.closing(proxy.connect()) as client:
        assert client.call("Range", key=b"a").kvs[0].value == b"1"
        for method, fields in [("Put", {"key": b"a"}), ("DeleteRange", {"key": b"a"}), ("LeaseGrant", {"TTL": 5}), ("Compact", {"revision": 1})]:
            with pytest.raises(grpc.RpcError) as caught:
                client.call(method, **fields)
            assert caught.value.code() == grpc.StatusCode.PERMISSION_DENIED, method
    assert put_v2(proxy.address, "k", "v") == 501
    body = json.dumps({"key": "YQ==", "value": "Mg=="}).encode()
    assert http(proxy.endpoint + "/v3/kv/put", "POST", body, {"Content-Type": "application/json"})[0] == 403
    assert cluster.any().get(b"a") == b"1"


def test_no_client_gets_the_rights_of_a_user_named_in_the_proxy_s_certificate(proxies):
    """Members take that name for a user. So the proxy needs a certificate without one, as the official one does."""
    with contextlib.closing(Authority()) as authority:
        def flags(name):
            identity = authority.issue(name)
            return ["--cacert", str(authority.certificate), "--cert", str(identity.certificate), "--key", str(identity.key)]
        with Server(paths.OURS, security=Security(authority, authority.issue("member"), client=authority.issue("root"))).start() as member:
            for path, body in (("users/root", b'{"user": "root", "password": "pw"}'), ("enable", b"")):
                status = http(f"{member.endpoint}/v2/auth/{path}", "PUT", body, {"Content-Type": "application/json"}, member.security.context)[0]
                assert status in (200, 201)
            for mode in ("official grpc", "grpc", "http"):
                refused = proxies(mode, [member.endpoint], *flags("root"), wait=False)
                refused.spawn()
                assert refused.wait_exit() == 1 and "cert has non empty Common Name (root)" in refused.log()
            for mode in ("grpc", "http"):
                proxy = proxies(mode, [member.endpoint], *flags(""))
                assert proxy.get("/v2/auth/users")[0] == 401
                with contextlib.closing(proxy.connect()) as client:
                    client.call("Put", key=b"a")


def test_a_long_poll_is_answered_when_the_key_changes(clusters, proxies):
    cluster = clusters("ours")
    proxy = proxies("http", cluster)
    connection = Connection(proxy.address)
    connection.send("GET", f"{KEYS}/news?wait=true")
    status, headers = connection.head()
    assert status == 200 and headers["transfer-encoding"] == "chunked"
    assert put_v2(proxy.address, "news", "1") == 201
    assert json.loads(connection.chunk())["node"]["value"] == "1"
    connection.close()


@pytest.mark.parametrize("mode", MODES)
def test_a_stop_lets_running_calls_finish(clusters, proxies, mode):
    cluster = clusters("ours")
    proxy = proxies(mode, cluster)
    with contextlib.closing(proxy.connect()) as client:
        client.call("Put", key=b"a")
        began = time.monotonic()
        assert proxy.stop() == 0
        assert time.monotonic() - began < 30
    with pytest.raises(OSError):
        socket.create_connection((proxy.host, proxy.client_port), timeout=1)


def test_the_gateway_keeps_a_direction_open_when_the_other_has_ended(proxies):
    """And takes no more from a side than the other reads."""
    listener = socket.create_server(("127.0.0.1", 0))
    proxy = proxies("gateway", [f"127.0.0.1:{listener.getsockname()[1]}"])
    client = socket.create_connection((proxy.host, proxy.client_port), timeout=PATIENCE)
    sent = bytes(range(256)) * (1 << 16)
    sender = threading.Thread(target=lambda: (client.sendall(sent), client.shutdown(socket.SHUT_WR)), daemon=True)
    sender.start()
    # The gateway's own questions come too, and perhaps the connection that found out whether it is ready.
    server = next(one for one, _ in iter(listener.accept, None) if one.recv(1, socket.MSG_PEEK) == sent[:1])
    server.settimeout(PATIENCE)
    # Nothing is read yet: the kernel's buffers fill, and the proxy's memory does not.
    until(lambda: proxy.rss_kib(), "memory")
    assert proxy.rss_kib() < 100_000
    received = b"".join(iter(lambda: server.recv(1 << 20), b""))
    assert received == sent
    server.sendall(b"answer")
    assert client.recv(100) == b"answer"
    server.close()
    assert client.recv(100) == b""
    sender.join(PATIENCE)
    listener.close()


def test_the_gateway_leaves_out_a_member_that_is_gone_and_finds_it_again(clusters, proxies):
    cluster = clusters("ours", "ours")
    proxy = proxies("gateway", cluster)
    gone, left = cluster.members
    gone.kill()

    def asked():
        return {json.loads(proxy.get("/v2/stats/self")[2])["name"] for _ in range(6)}
    assert asked() == {left.name}
    assert "deactivated endpoint" in proxy.log()
    gone.start()
    until(lambda: asked() == {gone.name, left.name}, proxy.log_tail)
    assert "activated" in proxy.log()


@pytest.mark.timed
@pytest.mark.skipif(os.geteuid() != 0, reason="only root gives a program a DNS server of its own")
def test_the_gateways_clients_hardly_wait_for_a_name_that_no_server_answers_for(clusters, proxies):
    """That of a container that has ended, on a machine without the internet."""
    cluster, names = clusters("ours"), Names()
    with contextlib.closing(names), socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as silent:
        silent.bind((names.address, 53))
        names.settings.write_text(f"nameserver {names.address}\n")
        proxy = proxies("gateway", ["gone.test:2379", cluster.any().address], wait=False)
        proxy.prefix = names.prefix
        proxy.start()
        began = time.monotonic()
        for _ in range(4):
            assert proxy.get("/health")[0] == 200
        assert time.monotonic() - began < 3


def spoken(log: list[dict], message: str) -> dict:
    """A line of the log, without what differs between two runs."""
    found = next(entry for entry in log if entry["msg"] == message)
    return {name: value for name, value in found.items() if name not in ("ts", "caller", "error", "interval")}


def test_the_gateway_says_what_the_official_one_says(clusters, proxies):
    cluster = clusters("ours")
    nobody = "127.0.0.1:1"
    endpoints = [cluster.any().address, nobody]
    # By default ours drops an endpoint that is no member, perhaps before it has tried it.
    ours, official = proxies("gateway", endpoints, "--endpoints-auto-sync-interval=0"), proxies("official gateway", endpoints)
    for proxy in (ours, official):
        until(lambda: [proxy.get("/health"), "deactivated endpoint" in proxy.log()][1], proxy.log_tail)
    for message in ("ready to proxy client requests", "deactivated endpoint"):
        assert spoken(ours.log_entries(), message) == spoken(official.log_entries(), message)


@pytest.mark.parametrize("flags", [
    ["--endpoints", "nonsense"], ["--listen-addr", "nonsense"], ["--listen-addr", "127.0.0.1:7", "--endpoints", "localhost:7"], ["--nonsense"],
    ["--retry-delay", "x"]])
def test_the_gateway_refuses_what_the_official_one_refuses(flags):
    def run(*command):
        return subprocess.run([*command, *flags], capture_output=True, text=True, timeout=PATIENCE)
    official, *others = run(paths.REFERENCE, "gateway", "start"), run(paths.PROXY, "gateway"), run(paths.OURS, "gateway", "start")
    for ours in others:
        assert ours.returncode == official.returncode
        words = (official.stdout + official.stderr).splitlines()
        said = next(line for line in words if not line.startswith("{") and line.strip())
        assert said[:25] in ours.stdout + ours.stderr, (said, ours.stderr)


@pytest.mark.parametrize("role", ["on", "readonly"])
def test_etcd_becomes_a_proxy(clusters, proxies, role):
    cluster = clusters("ours", "ours")
    proxy = proxies("http", [], wait=False)
    proxy.binary, proxy.endpoints = paths.OURS, []
    flags = ["--name", "p", "--data-dir", str(proxy.data), "--proxy", role, "--listen-client-urls", proxy.endpoint,
             "--initial-cluster", ",".join(f"{member.name}={member.peer_url}" for member in cluster.members)]
    proxy.arguments = lambda: [str(paths.OURS), *flags]
    proxy.start()
    until(lambda: len(json.loads(proxy.get("/v2/config/local/proxy")[2])["endpoints"]) == 2, proxy.log_tail)
    assert put_v2(proxy.address, "k", "v") == (201 if role == "on" else 501)
    assert proxy.get(f"{KEYS}/k")[0] == (200 if role == "on" else 404)
    assert 'etcd_proxy_requests_total{method="PUT"}' in proxy.get("/metrics")[2] or role == "readonly"
    assert proxy.stop() == 0
