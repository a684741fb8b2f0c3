"""A watch that is still permitted survives every change of users, roles and authentication, even if its last event has been compacted."""

import contextlib
import http.client
import itertools
import json
import subprocess

import pytest

from etcdtest import ctl, metrics, paths
from etcdtest.certificates import Authority, Security
from etcdtest.proxy import Proxy
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.users import READ, READWRITE, permission
from etcdtest.waiting import PATIENCE, until
from test_user_changes import CHEAP, add_users, login, signed

HARMLESS_CHANGES = [
    ("RoleAdd", {"name": "other"}), ("RoleGrantPermission", {"name": "other", "perm": permission(READWRITE, b"a")}),
    ("UserGrantRole", {"user": "app", "role": "other"}), ("RoleDelete", {"role": "app"}),
    ("RoleGrantPermission", {"name": "other", "perm": permission(READ, b"a")}), ("UserChangePassword", {"name": "app", "password": "app"}),
    ("AuthDisable", {}), ("AuthEnable", {}),
]


class Deployment:
    """A member whose user `app` may read the keys a, b and c. Authentication is still disabled."""

    def __init__(self, stack, folder, credential, through):
        self.stack, self.folder = stack, folder
        self.values = (f"value{number}." for number in itertools.count())
        self.is_enabled = False
        self.outputs = []
        self.variables = {"ETCDCTL_USER": "app:app"}
        security, proxy_flags = None, []
        flags = [CHEAP] if credential == "simple" else [CHEAP, signed(folder, "1h")]
        if credential == "certificate":
            authority = Authority(folder)
            security = Security(authority, authority.issue(""), authority.issue("app"))
            self.variables = security.variables
        if security and through == "proxy":
            identity, security = security.identity, None
            proxy_flags = [f"--cert-file={identity.certificate}", f"--key-file={identity.key}", f"--trusted-ca-file={authority.certificate}"]
            proxy_flags.append(flags[1])
        self.member = self.server = stack.enter_context(Server(paths.OURS, flags=flags, security=security or False).start())
        self.client = stack.enter_context(contextlib.closing(Client(self.server.address, credentials=security and security.credentials)))
        add_users(self.client, *(permission(READ, key) for key in (b"a", b"b", b"c")))
        if through == "proxy":
            self.server = stack.enter_context(Proxy("grpc", [self.server.address], *proxy_flags).start())

    def call(self, method, **fields):
        response = self.client.call(method, metadata=login(self.client, "root") if self.is_enabled else None, **fields)
        self.is_enabled = {"AuthEnable": True, "AuthDisable": False}.get(method, self.is_enabled)
        return response

    def put(self, key) -> str:
        value = next(self.values)
        self.call("Put", key=key, value=value.encode())
        return value

    def change_after_compaction(self, method, **fields):
        revisions = [self.call("Put", key=b"other").header.revision for _ in range(3)]
        self.call("Compact", revision=revisions[-1])
        self.call(method, **fields)

    def watch(self, *keys: bytes):
        """Upstream's etcdctl and ours each watch these keys on one stream."""
        self.start_watchers(b"".join(b"watch --rev=1 %s\n" % key for key in keys))
        for key in keys:
            self.expect(self.put(key))

    def watch_from_now(self, key: bytes):
        self.start_watchers(b"watch %s\n" % key)

        def count():
            if self.server is self.member:
                text, names = metrics.scrape(self.member), ["etcd_debugging_mvcc_watcher_total"]
            else:
                text, names = self.server.get("/proxy/metrics")[2], ["etcd_swift_proxy_member_watches", "etcd_grpc_proxy_watchers_coalescing_total"]
            return sum(sum(metrics.values(text, name).values()) for name in names)
        until(lambda: count() == 2, "both watches")

    def start_watchers(self, commands: bytes):
        for name, program in {"upstream": paths.ETCDCTLS["3.5.16"], "ours": paths.ETCDCTL}.items():
            self.outputs.append(self.folder / name)
            file = self.stack.enter_context(self.outputs[-1].open("w"))
            command = [program, f"--endpoints={self.server.address}", "--dial-timeout=60s", "watch", "-i"]
            process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=file, stderr=file, bufsize=0, env=ctl.environment() | self.variables)
            self.stack.enter_context(process)
            self.stack.callback(process.kill)
            process.stdin.write(commands)

    def texts(self) -> list[str]:
        return [path.read_text() for path in self.outputs]

    def expect(self, text, count=1):
        until(lambda: all(output.count(text) == count for output in self.texts()), lambda: f"{text} in {self.texts()}")


@pytest.fixture(params=["member", "proxy"])
def deployment(request, tmp_path, credential):
    with contextlib.ExitStack() as stack:
        yield Deployment(stack, tmp_path, credential, request.param)


@pytest.mark.parametrize("credential", ["simple", "jwt", "certificate"])
def test_only_the_watch_that_loses_its_permission_ends(deployment, credential):
    deployment.call("AuthEnable")
    deployment.watch(b"a", b"b")
    deployment.change_after_compaction("RoleRevokePermission", role="app", key=b"b")
    secret = deployment.put(b"b")
    deployment.expect("watch was canceled")
    deployment.expect(deployment.put(b"a"))
    new_password = [("UserChangePassword", {"name": "app", "password": "another"})] if credential == "certificate" else []
    for method, fields in HARMLESS_CHANGES + new_password:
        deployment.change_after_compaction(method, **fields)
        deployment.expect(deployment.put(b"a"))
    deployment.expect(secret, count=0)
    assert "permission denied" in deployment.texts()[1]


@pytest.mark.parametrize("credential", ["simple", "jwt", "certificate"])
def test_watches_survive_when_authentication_is_enabled(deployment):
    deployment.watch(b"a", b"forbidden", b"b", b"c")
    deployment.change_after_compaction("AuthEnable")
    secret = deployment.put(b"forbidden")
    deployment.expect("watch was canceled")
    for key in (b"a", b"b", b"c"):
        deployment.expect(deployment.put(key))
    deployment.expect(secret, count=0)
    assert "progress notify" not in deployment.texts()[1]


@pytest.mark.parametrize("credential", ["simple"])
def test_upstreams_client_gets_no_response_without_events_if_it_can_resume(deployment):
    deployment.watch(b"a")
    deployment.change_after_compaction("Put", key=b"other")
    deployment.expect(deployment.put(b"a"))
    deployment.call("Put", key=b"other")
    deployment.call("AuthEnable")
    deployment.expect(deployment.put(b"a"))
    assert "progress notify" not in deployment.texts()[0]


@pytest.mark.parametrize("credential", ["simple"])
def test_upstreams_client_gets_no_event_from_before_its_watch(deployment):
    before = deployment.put(b"a")
    deployment.watch_from_now(b"a")
    deployment.call("AuthEnable")
    deployment.expect(deployment.put(b"a"))
    deployment.expect(before, count=0)


def test_a_restart_behind_the_proxy_sends_upstreams_client_no_response_without_events(tmp_path):
    with contextlib.ExitStack() as stack:
        deployment = Deployment(stack, tmp_path, "simple", "proxy")
        # A member that replays the login from its log would still know the token.
        deployment.member.flags.append("--snapshot-count=1")
        deployment.member.stop()
        deployment.member.start()
        until(lambda: deployment.call("Put", key=b"other"), deployment.member.log)
        deployment.call("AuthEnable")
        deployment.watch(b"a")
        for _ in range(3):
            deployment.call("Put", key=b"other")
        deployment.member.stop()
        deployment.member.start()
        until(lambda: deployment.call("Put", key=b"other"), deployment.member.log)
        deployment.expect(deployment.put(b"a"))
        assert "progress notify" not in deployment.texts()[0]


@pytest.mark.parametrize("credential", ["simple"])
def test_a_client_that_loses_all_of_its_watches_reports_the_reason_for_each(deployment):
    deployment.call("AuthEnable")
    deployment.watch(b"a", b"b")
    deployment.change_after_compaction("UserRevokeRole", name="app", role="app")
    deployment.expect("permission denied", count=2)


@pytest.mark.parametrize("credential", ["simple", "jwt"])
def test_a_json_stream_keeps_its_permitted_watch(deployment):
    deployment.call("AuthEnable")
    body = "".join(json.dumps({"create_request": {"key": key}}) for key in "ab")
    with contextlib.closing(http.client.HTTPConnection(deployment.server.address, timeout=PATIENCE)) as connection:
        connection.request("POST", "/v3/watch?text=1", body, {"Authorization": login(deployment.client, "app")[0][1]})
        results = (json.loads(line)["result"] for line in connection.getresponse())
        assert next(results)["created"] and next(results)["created"]
        for key in (b"a", b"b"):
            assert deployment.put(key) == next(results)["events"][0]["kv"]["value"]
        deployment.change_after_compaction("RoleRevokePermission", role="app", key=b"b")
        deployment.put(b"b")
        assert next(results)["cancel_reason"].endswith("permission denied")
        for method, fields in HARMLESS_CHANGES:
            deployment.change_after_compaction(method, **fields)
            assert deployment.put(b"a") == next(results)["events"][0]["kv"]["value"]
