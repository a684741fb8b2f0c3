"""After a change of users, the watch of a real client either continues or reports an error. It never goes silent."""

import contextlib
import itertools
import os
import pathlib
import subprocess
import sys

import pytest

from etcdtest import ctl, paths
from etcdtest.proxy import Proxy
from etcdtest.users import READ, permission
from etcdtest.waiting import until
from test_user_changes import CHEAP, add_users, login

CLIENTS = ("upstream etcdctl", "our etcdctl", "python-etcd3")


def command(client: str, server) -> list:
    if client == "python-etcd3":
        return [sys.executable, pathlib.Path(__file__).parent / "libraries/etcd3_watch.py", server.host, str(server.client_port), "app", "app"]
    program = paths.ETCDCTL if client == "our etcdctl" else paths.ETCDCTLS["3.5.16"]
    return [program, f"--endpoints={server.address}", "--user=app:app", "--dial-timeout=60s", "--command-timeout=60s", "watch", "a"]


class Watches:
    """One watch of each client on the key `a`."""

    def __init__(self, stack, member, server, folder):
        self.member = member
        self.root = login(member, "root")
        self.values = (f"value{number}." for number in itertools.count())
        self.outputs = {client: folder / client for client in CLIENTS}
        self.inputs = {}
        # The code that comes with etcd3 was generated for an earlier protobuf.
        environment = ctl.environment() | {"PATH": os.environ["PATH"], "PROTOCOL_BUFFERS_PYTHON_IMPLEMENTATION": "python"}
        for client, path in self.outputs.items():
            file = stack.enter_context(path.open("w"))
            process = stack.enter_context(subprocess.Popen(command(client, server), stdin=subprocess.PIPE, stdout=file, stderr=file, env=environment))
            stack.callback(process.kill)
            self.inputs[client] = process.stdin
        until(lambda: self.put() and all("value" in path.read_text() for path in self.outputs.values()), self.texts, pause=0.2)

    def texts(self) -> str:
        return str({client: path.read_text()[-500:] for client, path in self.outputs.items()})

    def change(self, method: str, **fields):
        return self.member.call(method, metadata=self.root, **fields)

    def put(self) -> str:
        value = next(self.values)
        self.change("Put", key=b"a", value=value.encode())
        return value

    def expect(self, text: str, *clients: str) -> None:
        until(lambda: all(text in self.outputs[client].read_text() for client in clients), self.texts)


@pytest.fixture(params=["member", "proxy"])
def watches(clusters, request, tmp_path):
    (member,) = clusters("ours", flags=[CHEAP]).members
    add_users(member, permission(READ, b"a"), permission(READ, b"b"))
    member.call("AuthEnable")
    with contextlib.ExitStack() as stack:
        server = member if request.param == "member" else stack.enter_context(Proxy("grpc", [member.address]).start())
        yield Watches(stack, member, server, tmp_path)


def test_the_same_password_changes_nothing(watches):
    token = login(watches.member, "app")
    revision = watches.change("AuthStatus").authRevision
    watches.change("UserChangePassword", name="app", password="app")
    watches.expect(watches.put(), *CLIENTS)
    assert watches.change("AuthStatus").authRevision == revision
    assert watches.member.call("Range", key=b"a", metadata=token).count == 1


def test_a_new_password_is_reported(watches):
    watches.change("UserChangePassword", name="app", password="another")
    value = watches.put()
    watches.expect("authentication failed", "upstream etcdctl", "our etcdctl")
    watches.expect("error", "python-etcd3")
    assert value not in watches.texts()


def test_python_etcd3_gets_an_error_again_if_it_retries_after_the_first(watches):
    watches.change("UserRevokeRole", name="app", role="app")
    until(lambda: watches.outputs["python-etcd3"].read_text().count("error") == 2, watches.texts)
    watches.inputs["python-etcd3"].write(b"\n")
    watches.inputs["python-etcd3"].flush()
    watches.expect("again:", "python-etcd3")


def test_a_lost_permission_is_reported(watches):
    watches.change("RoleRevokePermission", role="app", key=b"a")
    value = watches.put()
    watches.expect("permission denied", "upstream etcdctl", "our etcdctl")
    watches.expect("error", "python-etcd3")
    assert value not in watches.texts()


def test_a_client_with_credentials_resumes_when_authentication_is_enabled(watches):
    watches.change("AuthDisable")
    watches.member.call("AuthEnable")
    watches.root = login(watches.member, "root")
    watches.expect(watches.put(), "upstream etcdctl", "our etcdctl")
