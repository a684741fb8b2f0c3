"""With ETCD_ROOT_PASSWORD a member enables authentication by itself, and never serves data without a login."""

import base64
import contextlib
import json
import signal
import subprocess
import threading

import grpc
import pytest

from etcdtest import paths
from etcdtest.pair import http
from etcdtest.rpc import Client, watch
from etcdtest.waiting import PATIENCE, until
from etcdtest.websocket import WebSocket

PASSWORD, OTHER, VALUE = "pass-4711 of root", "other-4712", b"value-4713"
SET = {"ETCD_ROOT_PASSWORD": PASSWORD}
FAST = ["--bcrypt-cost", "4"]
RECONNECT = [(f"grpc.{name}_reconnect_backoff_ms", 100) for name in ("initial", "max")]
NO_USER = "etcdserver: user name is empty"
CALLS = {
    "Range": {"key": b"k", "serializable": True}, "Put": {"key": b"k", "prev_kv": True}, "DeleteRange": {"key": b"k"}, "Txn": {},
    "LeaseGrant": {"TTL": 60}, "LeaseTimeToLive": {"ID": 1, "keys": True}, "LeaseLeases": {}, "LeaseRevoke": {"ID": 1}, "HashKV": {},
    "MemberList": {}, "UserAdd": {"name": "guest", "password": OTHER}, "UserList": {}, "AuthDisable": {}, "Lock": {"name": b"lock"},
    "Leader": {"name": b"election"},
}


def login(client, password=PASSWORD):
    return [("token", client.call("Authenticate", name="root", password=password).token)]


def refusal(call) -> str:
    with pytest.raises(grpc.RpcError) as raised:
        call()
    return raised.value.details()


def basic(password):
    return {"Authorization": "Basic " + base64.b64encode(f"root:{password}".encode()).decode()}


def check_closed(member):
    """No way to the data is open without a login."""
    with contextlib.closing(Client(member.address)) as client:
        for method, fields in CALLS.items():
            assert refusal(lambda method=method, fields=fields: client.call(method, **fields)) == NO_USER, method
        assert refusal(lambda: next(client.snapshot())) == NO_USER
        create = watch.WatchRequest(create_request=watch.WatchCreateRequest(key=b"k", start_revision=1))
        stream = client.stream_stream("/etcdserverpb.Watch/Watch", watch.WatchRequest, watch.WatchResponse)(iter([create]), timeout=PATIENCE)
        try:
            assert NO_USER in next(stream).cancel_reason
        except grpc.RpcError as error:
            assert error.details() == NO_USER
        stream.cancel()
    status, _, body = http(member.endpoint + "/v3/kv/range", "POST", b'{"key":"aw==","serializable":true}')
    assert status == 400 and NO_USER in body
    with WebSocket(member, "/v3/watch") as socket:
        socket.send('{"create_request":{"key":"aw==","start_revision":1}}')
        assert NO_USER.encode() in socket.receive()[1]
    for method, path in (("GET", "/v2/keys/?recursive=true"), ("GET", "/v2/keys/k?wait=true&waitIndex=1"), ("PUT", "/v2/keys/k?value=x")):
        assert http(member.endpoint + path, method)[0] == 401, path
    assert http(member.endpoint + "/livez")[0] == 200


@contextlib.contextmanager
def readers_without_login(members):
    """They ask all the time, and none may get an answer."""
    done, served, refused = threading.Event(), [], set()

    def read(member):
        with contextlib.closing(Client(member.address, options=RECONNECT)) as client:
            while not done.wait(0.002):
                try:
                    served.append(client.call("Range", key=b"k", serializable=True, timeout=5))
                except grpc.RpcError as error:
                    if error.details() == NO_USER:
                        refused.add(member.name)

    threads = [threading.Thread(target=read, args=[member]) for member in members]
    for thread in threads:
        thread.start()
    try:
        yield
        until(lambda: len(refused) == len(members), "each member has refused a reader")
    finally:
        done.set()
        for thread in threads:
            thread.join()
    assert not served


def test_old_data_gets_a_login_and_keeps_its_password(stopped):
    stopped.flags += [*FAST, "--enable-v2", "--log-level", "debug", "--warning-apply-duration", "1ns"]
    stopped.start()
    with contextlib.closing(Client(stopped.address)) as client:
        client.call("Put", key=b"k", value=VALUE)
        client.call("UserAdd", name="root", options={"no_password": True})
    assert http(stopped.endpoint + "/v2/keys/k?value=old", "PUT")[0] == 201
    stopped.stop()
    stopped.environment |= SET
    with readers_without_login([stopped]):
        stopped.start()
    check_closed(stopped)
    assert http(stopped.endpoint + "/health")[0] == http(stopped.endpoint + "/readyz")[0] == 200
    assert http(stopped.endpoint + "/v2/keys/k", headers=basic(OTHER))[0] == 401
    assert json.loads(http(stopped.endpoint + "/v2/keys/k", headers=basic(PASSWORD))[2])["node"]["value"] == "old"
    with contextlib.closing(Client(stopped.address)) as client:
        root = login(client)
        assert client.call("Range", key=b"k", metadata=root).kvs[0].value == VALUE
        assert "while ETCD_ROOT_PASSWORD is set" in refusal(lambda: client.call("AuthDisable", metadata=root))
        client.call("UserChangePassword", name="root", password=OTHER, metadata=root)
    stopped.kill()
    stopped.start()
    check_closed(stopped)
    with contextlib.closing(Client(stopped.address)) as client:
        assert "authentication failed" in refusal(lambda: login(client))
        assert client.call("Range", key=b"k", metadata=login(client, OTHER)).count == 1
    stopped.stop()
    assert not [file for file in stopped.directory.rglob("*") if file.is_file() and PASSWORD.encode() in file.read_bytes()]


def test_the_guests_of_the_v2_api_are_refused_too(stopped):
    stopped.flags += FAST
    stopped.start()
    user = json.dumps({"user": "root", "password": OTHER}).encode()
    assert http(stopped.endpoint + "/v2/auth/users/root", "PUT", user, {"Content-Type": "application/json"})[0] == 201
    assert http(stopped.endpoint + "/v2/auth/enable", "PUT")[0] == 200
    assert http(stopped.endpoint + "/v2/keys/k?value=old", "PUT")[0] == 201
    stopped.stop()
    stopped.environment |= SET
    check_closed(stopped.start())
    assert http(stopped.endpoint + "/v2/keys/k", headers=basic(OTHER))[0] == 200


def test_a_restored_snapshot_without_authentication_gets_it(member, client):
    client.call("Put", key=b"k", value=VALUE)
    client.call("UserAdd", name="root", password=OTHER)
    snapshot = member.directory / "snapshot.db"
    snapshot.write_bytes(b"".join(part.blob for part in client.snapshot()))
    member.stop()
    member.data = member.directory / "restored"
    subprocess.run([paths.OUR_UTL, "snapshot", "restore", snapshot, "--data-dir", member.data], check=True, capture_output=True, timeout=PATIENCE)
    member.environment |= SET
    with readers_without_login([member]):
        member.start()
    with contextlib.closing(Client(member.address)) as restored:
        assert restored.call("Range", key=b"k", metadata=login(restored)).kvs[0].value == VALUE


def test_three_members_that_start_together(clusters):
    cluster = clusters("ours", "ours", "ours", start=False, flags=FAST)
    for member in cluster.members:
        member.environment |= SET
    with readers_without_login(cluster.members):
        cluster.spawn()
        for member in cluster.members:
            member.wait_ready()
    for member in cluster.members:
        check_closed(member)
        member.call("Put", key=b"k", metadata=login(member.client))


def test_a_member_without_a_quorum_serves_nothing_and_a_login_waits(clusters):
    cluster = clusters("ours", "ours", flags=FAST)
    first, second = cluster.members
    first.put(b"k", VALUE)
    for member in cluster.members:
        member.stop()
    first.environment |= SET
    first.spawn()
    until(lambda: http(first.endpoint + "/livez")[0] == 200, "the member is alive")
    check_closed(first)
    assert first.ready_text not in first.log()
    second.spawn()
    answers = []

    def is_logged_in():
        try:
            return login(first.client)
        except grpc.RpcError as error:
            answers.append(error.details())

    until(is_logged_in, lambda: str(answers))
    assert "etcdserver: authentication is not enabled" not in answers


def test_authentication_comes_back_when_an_official_member_disables_it(clusters):
    cluster = clusters("ours", "3.5.16", "3.5.16", start=False, flags=FAST)
    ours, official, _ = cluster.members
    ours.environment |= SET
    with readers_without_login([ours]):
        cluster.spawn()
        for member in cluster.members:
            member.wait_ready()
        root = login(official.client)
        official.call("Put", key=b"k", value=VALUE, metadata=root)
        official.call("AuthDisable", metadata=root)
        until(lambda: official.call("Range", key=b"k", metadata=login(official.client)).count == 1, "authentication is enabled again")
    assert refusal(lambda: official.get(b"k")) == NO_USER


@pytest.mark.parametrize("way", ["file", "environment-file", "config-file", "both files"])
def test_the_password_counts_however_the_member_is_configured(stopped, way):
    secret, variables, configuration = (stopped.directory / name for name in ("secret", "variables", "etcd.yaml"))
    secret.write_text(PASSWORD + "\n")
    variables.write_text(f'ETCD_ROOT_PASSWORD="{PASSWORD}"\n')
    words = stopped.arguments()[1:]
    configuration.write_text("".join(f"{flag[2:]}: {value}\n" for flag, value in zip(words[::2], words[1::2], strict=True)))
    stopped.environment |= {"file": {"ETCD_ROOT_PASSWORD_FILE": str(secret), "ETCD_ROOT_PASSWORD": OTHER}, "config-file": SET}.get(way, {})
    if way in ("environment-file", "both files"):
        stopped.flags += ["--environment-file", str(variables)]
    if way in ("config-file", "both files"):
        stopped.flags += ["--config-file", str(configuration)]
    check_closed(stopped.start())
    with contextlib.closing(Client(stopped.address)) as client:
        assert login(client)
    assert PASSWORD not in stopped.log() and "unrecognized" not in stopped.log()


@pytest.mark.parametrize(("content", "said"), [(None, "No such file"), (b"\n", "is empty"), (b"a\0b" * 4, "zero byte"), (b"short", "too short")])
def test_a_password_file_that_cannot_be_used_stops_the_start(stopped, content, said):
    secret = stopped.directory / "secret"
    if content is not None:
        secret.write_bytes(content)
    stopped.environment |= {"ETCD_ROOT_PASSWORD_FILE": str(secret), "ALLOW_NONE_AUTHENTICATION": "yes"}
    stopped.flags += ["--min-password-length", "8"]
    stopped.spawn()
    assert stopped.wait_exit() == 1
    assert all(text in stopped.log() for text in (said, str(secret), "ETCD_ROOT_PASSWORD_FILE")), stopped.log()
    assert not stopped.data.exists()


def test_a_password_that_is_added_while_the_member_runs_is_reported(stopped):
    variables = stopped.directory / "variables"
    variables.write_text("ETCD_BCRYPT_COST=4\n")
    stopped.flags += ["--environment-file", str(variables)]
    stopped.start()
    variables.write_text(f'ETCD_BCRYPT_COST=4\nETCD_ROOT_PASSWORD="{PASSWORD}"\n')
    stopped.signal(signal.SIGHUP)
    until(lambda: "ETCD_ROOT_PASSWORD has changed" in stopped.log(), "the warning")
    assert PASSWORD not in stopped.log()
