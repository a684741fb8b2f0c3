"""What changes of users and roles do to the requests and watches of clients, and rights below root."""

import concurrent.futures
import contextlib
import json
import threading
import time
import types

import grpc
import pytest

from etcdtest import paths
from etcdtest.backup import Recorder
from etcdtest.certificates import Authority, Security, context
from etcdtest.pair import http
from etcdtest.proxy import Proxy
from etcdtest.rpc import Client, watch
from etcdtest.server import Server
from etcdtest.users import READ, READWRITE, permission
from etcdtest.v2 import AUTH, JSON, KEYS, Connection
from etcdtest.waiting import until
from etcdtest.watching import Stream

CHEAP = "--bcrypt-cost=4"


def add_users(client, *permissions) -> None:
    """The users root and app, whose passwords are their names."""
    for name in ("root", "app"):
        client.call("UserAdd", name=name, password=name)
        client.call("RoleAdd", name=name)
        client.call("UserGrantRole", user=name, role=name)
    for granted in permissions:
        client.call("RoleGrantPermission", name="app", perm=granted)


def login(client, name: str) -> list[tuple[str, str]]:
    return [("token", client.call("Authenticate", name=name, password=name).token)]


def signed(tmp_path, ttl: str) -> str:
    (tmp_path / "key").write_text("a secret for the signatures of tokens")
    return f"--auth-token=jwt,sign-method=HS256,priv-key={tmp_path / 'key'},ttl={ttl}"


def connect(stack: contextlib.ExitStack, through: str, members) -> Client:
    address = members[-1].address
    if through != "member":
        proxy = Proxy(through, [member.address for member in members], "--endpoints-auto-sync-interval=0")
        address = stack.enter_context(proxy.start()).address
    return stack.enter_context(contextlib.closing(Client(address)))


def open_stream(stack: contextlib.ExitStack, client: Client, metadata=None) -> Stream:
    return stack.enter_context(contextlib.closing(Stream(types.SimpleNamespace(client=client), metadata)))


def create(stream: Stream, key: bytes):
    stream.send(watch.WatchRequest(create_request={"key": key}))
    return stream.until(1)[0]


@pytest.mark.parametrize("through", ["member", "grpc", "http", "gateway"])
def test_watches_end_with_their_permission(through):
    with Server(paths.OURS, flags=[CHEAP], security=False).start() as member, contextlib.ExitStack() as stack:
        direct, client = connect(stack, "member", [member]), connect(stack, through, [member])
        add_users(direct, permission(READ, b"a"), permission(READ, b"b"))
        nobody = open_stream(stack, client)
        assert not create(nobody, b"a").canceled
        direct.call("AuthEnable")
        root, stream = login(direct, "root"), open_stream(stack, client, login(client, "app"))
        first, second = (create(stream, key).watch_id for key in (b"a", b"b"))
        direct.call("Put", key=b"a", metadata=root)
        assert nobody.until(1)[0].cancel_reason.endswith("user name is empty")
        assert stream.until(1)[0].events
        direct.call("RoleRevokePermission", role="app", key=b"a", metadata=root)
        for key in (b"a", b"b"):
            direct.call("Put", key=key, metadata=root)
        told = {response.watch_id: response for response in stream.until(2)}
        assert told[first].cancel_reason.endswith("permission denied") and told[second].events
        direct.call("UserDelete", name="app", metadata=root)
        direct.call("Put", key=b"b", metadata=root)
        assert stream.until(1)[0].canceled


@pytest.mark.parametrize("through", ["member", "grpc"])
def test_etcd_19296_a_stream_outlives_its_signed_token(tmp_path, through):
    with Server(paths.OURS, flags=[CHEAP, signed(tmp_path, "3s")], security=False).start() as member, contextlib.ExitStack() as stack:
        direct, client = connect(stack, "member", [member]), connect(stack, through, [member])
        add_users(direct, permission(READ, b"a", b"c"))
        direct.call("AuthEnable")

        def put(key):
            return until(lambda: direct.call("Put", key=key, metadata=login(direct, "root")), "a put")

        def opened():
            """A busy machine may need longer for this than the token lasts."""
            token = login(client, "app")
            stream = open_stream(stack, client, token)
            if create(stream, b"a").canceled:
                return None
            put(b"a")
            return any(response.events for response in stream.until(1)) and (token, stream)
        token, stream = until(opened, "a watch")

        def has_expired():
            try:
                direct.call("Range", key=b"a", metadata=token)
            except grpc.RpcError as error:
                return error.code() == grpc.StatusCode.UNAUTHENTICATED
        until(has_expired, "the token expires")
        assert not create(stream, b"b").canceled
        revision = put(b"b").header.revision
        assert stream.until(1)[0].events[0].kv.mod_revision == revision
        assert create(open_stream(stack, client, token), b"a").cancel_reason.endswith("invalid auth token")


@pytest.mark.parametrize("through, is_signed", [("member", False), ("member", True), ("grpc", False)])
def test_no_put_fails_while_roles_are_added_and_go_members_agree(clusters, tmp_path, through, is_signed):
    cluster = clusters("ours", "3.5.16", "ours", flags=[CHEAP, *([signed(tmp_path, "1h")] if is_signed else [])])
    first, official, last = cluster.members
    cluster.move_leader(first)
    with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor() as pool:
        add_users(first, permission(READWRITE, b"a"), permission(READ, b"__etcd/right/snapshot"))
        first.call("AuthEnable")
        client = connect(stack, through, [first, last])
        root, app, done = login(first, "root"), login(last, "app"), threading.Event()

        def add_roles():
            while not done.is_set():
                first.call("RoleAdd", name=f"role {time.monotonic_ns()}", metadata=root)
        adding = pool.submit(add_roles)
        try:
            for _ in range(100):
                client.call("Put", key=b"a", metadata=app)
        finally:
            done.set()
        adding.result()
        first.call("AuthDisable", metadata=root)
    assert until(lambda: official.call("Range", key=b"a"), "a read").kvs[0].version == 100
    cluster.same_hash()


def test_a_signed_token_outlives_a_restart_and_not_its_password(tmp_path):
    with Server(paths.OURS, flags=[CHEAP, signed(tmp_path, "1h")], security=False).start() as member, contextlib.ExitStack() as stack:
        client = connect(stack, "member", [member])
        add_users(client, permission(READWRITE, b"a"))
        client.call("AuthEnable")
        root, app = login(client, "root"), login(client, "app")
        client.call("RoleAdd", name="other", metadata=root)
        member.stop()
        client = connect(stack, "member", [member.start()])
        client.call("Put", key=b"a", metadata=app)
        client.call("UserChangePassword", name="app", password="app", metadata=root)
        client.call("Put", key=b"a", metadata=app)
        client.call("UserChangePassword", name="app", password="another", metadata=root)
        with pytest.raises(grpc.RpcError, match="revision of auth store is old"):
            client.call("Put", key=b"a", metadata=app)


@pytest.mark.parametrize("through", ["member", "grpc"])
def test_continuous_backups_need_only_the_right_to_take_snapshots(tmp_path, through):
    with Server(paths.OURS, flags=[CHEAP], security=False).start() as member, contextlib.ExitStack() as stack:
        client = connect(stack, "member", [member])
        add_users(client, permission(READ, b"__etcd/right/snapshot"))
        client.call("LeaseGrant", ID=7, TTL=1000)
        client.call("Put", key=b"leased", lease=7)
        client.call("AuthEnable")
        root, app = login(client, "root"), login(client, "app")
        source = member if through == "member" else stack.enter_context(Proxy(through, [member.address]).start())
        with Recorder(source.address, tmp_path / "backups", "--user", "app", "--password", "app") as recorder:
            recorder.start().wait_backups()
            recorder.wait_stored(client.call("Put", key=b"a", metadata=root).header.revision)
            client.call("RoleAdd", name="other", metadata=root)
            recorder.wait_backups(2)
            assert "permission denied" not in recorder.log()
        assert [lease.ID for lease in client.call("LeaseLeases", metadata=app).leases] == [7]


def test_a_v2_watch_ends_when_its_user_is_deleted():
    with Server(paths.OURS, flags=[CHEAP], security=False).start() as member, contextlib.ExitStack() as stack:
        admin, waiting = (stack.enter_context(contextlib.closing(Connection(member.address))) for _ in range(2))
        root, user = "Authorization: Basic cm9vdDpyb290\r\n", "Authorization: Basic YXBwOmFwcA==\r\n"
        for name in ("root", "app"):
            assert admin.ask("PUT", f"{AUTH}/users/{name}", json.dumps({"user": name, "password": name, "roles": ["root"]}), JSON)[0] == 201
        assert admin.ask("PUT", f"{AUTH}/enable")[0] == 200
        waiting.send("GET", f"{KEYS}/a?wait=true&stream=true", "", user)
        assert waiting.head()[0] == 200
        assert admin.ask("DELETE", f"{AUTH}/users/app", "", root)[0] == 200
        assert admin.ask("PUT", f"{KEYS}/a", "value=1", root)[0] == 201
        assert not waiting.chunk()


@pytest.mark.parametrize("through", ["member", "grpc"])
def test_json_cert_auth_logs_in_programs_and_no_other_site(tmp_path, through):
    with contextlib.ExitStack() as stack:
        authority = stack.enter_context(contextlib.closing(Authority()))
        own, root = authority.issue("server"), authority.issue("root")
        flags = ["--json-cert-auth", "--cors=https://named.example"]
        if through == "member":
            server = stack.enter_context(Server(paths.OURS, flags=[CHEAP, *flags], security=Security(authority, own, root)).start())
        else:
            member = stack.enter_context(Server(paths.OURS, flags=[CHEAP, signed(tmp_path, "1h")], security=False).start())
            flags += ["--cert-file", str(own.certificate), "--key-file", str(own.key), "--trusted-ca-file", str(authority.certificate)]
            server = stack.enter_context(Proxy(through, [member.address], signed(tmp_path, "1h"), *flags).start())
        client = stack.enter_context(contextlib.closing(Client(server.address, credentials=Security(authority, own, root).credentials)))
        add_users(client, permission(READWRITE, b"a"))
        client.call("AuthEnable")
        app = context(authority, authority.issue("app"))

        def put(key: str, headers: dict[str, str]) -> str:
            status, _, text = http(f"https://{server.address}/v3/kv/put", "POST", json.dumps({"key": key}).encode(), headers, app)
            return "OK" if status == 200 else json.loads(text)["message"]
        as_json = {"Content-Type": "application/json"}
        assert put("YQ==", {}) == put("YQ==", as_json | {"Origin": f"https://{server.address}", "Sec-Fetch-Site": "same-origin"}) == "OK"
        assert put("Yg==", {}) == "etcdserver: permission denied"
        for headers in (as_json | {"Origin": "https://named.example"}, as_json | {"Origin": f"http://{server.address}"},
                        {"User-Agent": "Mozilla/5.0"}, {"X-Forwarded-For": "10.0.0.9"}):
            assert put("YQ==", headers) == "etcdserver: user name is empty", headers
        for headers in ({"Origin": "https://other.example"}, {"Origin": "null"}, {"Sec-Fetch-Site": "cross-site"}, {"Sec-Fetch-Site": "same-site"}):
            assert put("YQ==", as_json | headers) != "OK", headers
