"""The audit log: one line for each call of a client, without values or passwords."""

import json

import grpc
import pytest

from etcdtest.rpc import Client, authpb, kv, watch
from etcdtest.waiting import until


def test_calls_are_recorded_with_their_user_and_outcome(stopped):
    path = stopped.directory / "audit.json"
    stopped.flags += ["--audit-log", str(path), "--bcrypt-cost", "4"]
    stopped.start()
    client = Client(stopped.address)
    for name in ("root", "alice"):
        client.call("UserAdd", name=name, password="a secret password")
    client.call("RoleAdd", name="reader")
    client.call("RoleGrantPermission", name="reader", perm=authpb.Permission(permType=authpb.Permission.READWRITE, key=b"mine"))
    for user, role in (("root", "root"), ("alice", "reader")):
        client.call("UserGrantRole", user=user, role=role)
    client.call("AuthEnable")
    with pytest.raises(grpc.RpcError):
        client.call("Authenticate", name="alice", password="a wrong password")
    token = client.call("Authenticate", name="alice", password="a secret password").token
    alice = [("token", token)]
    client.call("Put", key=b"mine", value=b"a secret value", metadata=alice)
    client.call("Range", key=b"mine", metadata=alice)
    with pytest.raises(grpc.RpcError, match="permission denied"):
        client.call("Put", key=b"foreign", value=b"a secret value", metadata=alice)
    with pytest.raises(grpc.RpcError, match="user name is empty"):
        client.call("DeleteRange", key=b"a", range_end=b"b")
    for key in (b"mine", b"foreign"):
        requests = iter([watch.WatchRequest(create_request=watch.WatchCreateRequest(key=key))])
        call = client.channel.stream_stream(
            "/etcdserverpb.Watch/Watch", request_serializer=watch.WatchRequest.SerializeToString,
            response_deserializer=watch.WatchResponse.FromString)(requests, metadata=alice)
        assert next(call).canceled == (key == b"foreign")
        call.cancel()
    # What a proxy asks twice a second.
    assert client.channel.unary_unary("/etcdserverpb.Maintenance/Status")(bytes([0xC0, 0x3E, 1]))
    client.close()
    assert stopped.stop() == 0

    text = path.read_text()
    assert "secret" not in text and "wrong password" not in text and token not in text
    lines = [json.loads(line) for line in text.splitlines()]
    assert all(line["ts"].endswith("Z") and line["remote"].startswith("127.0.0.1:") for line in lines)
    told = [(line["call"], line.get("user"), line.get("keys", line.get("target_user")), line["outcome"]) for line in lines]
    after = told[told.index(("AuthEnable", None, None, "OK")) + 1:]
    assert after == [
        ("Authenticate", None, "alice", "InvalidArgument"),
        ("Authenticate", None, "alice", "OK"),
        ("Put", "alice", [{"use": "write", "key": "mine"}], "OK"),
        ("Range", "alice", [{"use": "read", "key": "mine"}], "OK"),
        ("Put", "alice", [{"use": "write", "key": "foreign"}], "PermissionDenied"),
        ("DeleteRange", None, [{"use": "delete", "key": "a", "range_end": "b"}], "InvalidArgument"),
        ("Watch", "alice", [{"use": "watch", "key": "mine"}], "OK"),
        ("Watch", "alice", [{"use": "watch", "key": "foreign"}], "PermissionDenied"),
    ]
    assert path.stat().st_mode & 0o777 == 0o600


def test_a_place_that_cannot_be_written_is_refused_at_the_start(stopped):
    stopped.flags += ["--audit-log", "/proc/none/audit.json"]
    stopped.spawn()
    assert stopped.wait_exit() == 1
    assert "--audit-log" in stopped.log() and "/proc/none/audit.json" in stopped.log()


def test_every_call_is_recorded_under_load(stopped):
    path = stopped.directory / "audit.json"
    stopped.flags += ["--audit-log", str(path)]
    stopped.start()
    client = Client(stopped.address)
    calls = [client.unary("Put").future(kv.PutRequest(key=b"%d" % n, value=b"v")) for n in range(5000)]
    for call in calls:
        call.result()
    until(lambda: path.read_text().count('"outcome":"OK"') == 5000, lambda: f"5000 lines, there are {path.read_text().count(chr(10))}")
    client.close()


def test_a_full_audit_log_goes_on_in_a_new_file(stopped):
    """With the limit and the number of earlier files that the operator has chosen."""
    path = stopped.directory / "audit.json"
    stopped.flags += ["--audit-log", str(path), "--audit-log-rotation-config-json", '{"maxsize": 1, "maxbackups": 2}']
    stopped.start()
    client = Client(stopped.address)
    earlier = lambda: sorted(stopped.directory.glob("audit-*.json"))
    keys = lambda: [json.loads(line)["keys"][0]["key"][:4] for file in [*earlier(), path] for line in file.read_text().splitlines()]
    expected = []

    def write():
        names = ["%04d" % number for number in range(len(expected), len(expected) + 100)]
        for call in [client.unary("Put").future(kv.PutRequest(key=name.encode() + b"k" * 2000)) for name in names]:
            call.result()
        expected.extend(names)

    while len(earlier()) < 2:
        assert len(expected) < 3000, "more than 6 MB are in two files"
        write()
        until(lambda: sorted(keys()) == expected, "the lines of all calls")
    assert all(file.stat().st_size <= 1 << 20 and file.stat().st_mode & 0o777 == 0o600 for file in [*earlier(), path])
    oldest = earlier()[0]
    for _ in range(10):
        write()
    until(lambda: not oldest.exists() and len(earlier()) == 2, "the removal of the oldest file")
    client.close()
