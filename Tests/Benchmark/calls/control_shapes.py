"""Calls about users, members, locks and connections."""

import contextlib
import socket

import grpc
from data_shapes import watching
from meter import ALL, CALL_WAYS, Meter, key, shape

from etcdtest import certificates
from etcdtest.waiting import until


def add_root(meter: Meter) -> None:
    meter.member.call("UserAdd", name="root", password="a secret word")
    meter.member.call("UserGrantRole", user="root", role="root")


def log_in(meter: Meter, name: str) -> None:
    meter.metadata = [("token", meter.member.call("Authenticate", name=name, password="a secret word").token)]


@shape(("20 users", {"count": 20}), ("200 users", {"count": 200}), ways=CALL_WAYS)
def users(meter: Meter, count: int) -> None:
    meter.start()
    names = [f"name{number}" for number in range(count)]
    add_root(meter)
    meter.calls("UserAdd", [{"name": name, "password": "an earlier word"} for name in names])
    meter.calls("UserChangePassword", [{"name": name, "password": "a secret word"} for name in names])
    meter.calls("RoleAdd", [{"name": name} for name in names])
    meter.calls("RoleGrantPermission", [{"name": name, "perm": ALL} for name in names])
    meter.calls("UserGrantRole", [{"user": name, "role": name} for name in names])
    for method, fields in {"UserGet": {"name": "name0"}, "RoleGet": {"role": "name0"}, "UserList": {}, "RoleList": {}, "AuthStatus": {}}.items():
        meter.reads(method, 100, **fields)
    meter.calls("AuthEnable", [{}])
    meter.calls("Authenticate", [{"name": name, "password": "a secret word"} for name in names])
    log_in(meter, "root")
    meter.calls("AuthDisable", [{}])
    meter.metadata = None
    meter.calls("UserRevokeRole", [{"name": name, "role": name} for name in names])
    meter.calls("RoleRevokePermission", [{"role": name, **ALL} for name in names])
    meter.calls("RoleDelete", [{"role": name} for name in names])
    meter.calls("UserDelete", [{"name": name} for name in names])


@shape(("2,000 watches", {"count": 2000}), ("20,000 watches", {"count": 20_000}))
def watches(meter: Meter, count: int) -> None:
    member = meter.start()
    add_root(meter)
    member.call("UserAdd", name="reader", password="a secret word")
    member.call("RoleAdd", name="reader")
    member.call("RoleGrantPermission", name="reader", perm=ALL)
    member.call("UserGrantRole", user="reader", role="reader")
    member.call("AuthEnable")
    log_in(meter, "reader")
    with meter.row("Watch, creation", count):
        stream = watching(meter, [{"key": key(number)} for number in range(count)])
        assert not any(next(stream).canceled for _ in range(count))
    log_in(meter, "root")
    meter.calls("RoleGrantPermission, to the watcher", [{"name": "reader", "perm": {"key": b"other%d" % n}} for n in range(50)], window=1)


@shape(ways=CALL_WAYS)
def coordination(meter: Meter) -> None:
    member = meter.start()
    member.call("LeaseGrant", ID=1, TTL=600)
    claims = [{"name": key(number), "lease": 1} for number in range(300)]
    meter.calls("Unlock", [{"key": held.key} for held in meter.calls("Lock", claims)])
    leaders = [{"leader": won.leader} for won in meter.calls("Campaign", claims)]
    meter.calls("Proclaim", leaders)
    meter.reads("Leader", 300, name=key(0))
    with meter.row("Observe", 100):
        for number in range(100):
            assert next(meter.client.observe(key(number))).kv.lease == 1
    meter.calls("Resign", leaders)


@shape()
def members(meter: Meter) -> None:
    member, cluster = meter.start(3), meter.cluster
    for method in ("MemberList", "Status", "Alarm", "Check", *(["List"] if meter.is_ours else [])):
        meter.reads(method, 300)
    with meter.row("Downgrade, validation", 100, writes=False):
        for _ in range(100):
            assert member.answer("Downgrade", version="3.0.0").code == "INVALID_ARGUMENT"
    meter.calls("MemberUpdate", [{"ID": member.id, "peerURLs": [member.peer_url]}] * 20, window=1)
    with meter.row("MoveLeader", 1):
        cluster.move_leader(member)
    with meter.row("MemberAdd", 1):
        learner = cluster.announce(meter.kind, learner=True)
    [number] = [one.ID for one in member.call("MemberList").members if one.isLearner]
    learner.start()

    def promote() -> bool:
        meter.settle()
        try:
            return bool(meter.calls("MemberPromote", [{"ID": number}]))
        except grpc.RpcError:
            return False

    until(promote, "the learner to be ready")
    learner.kill()
    meter.calls("MemberRemove", [{"ID": number}])


@shape()
def handshakes(meter: Meter) -> None:
    authority = certificates.Authority()
    meter.stack.callback(authority.close)
    client = authority.issue("client")
    member = meter.start(secure=lambda name: certificates.Security(authority, authority.issue(name), client))
    context, (host, port) = certificates.context(authority, client), member.address.split(":")
    context.set_ecdh_curve("prime256v1")
    with meter.row("mutual-TLS handshake, P-256", 200, writes=False):
        for _ in range(200):
            with context.wrap_socket(socket.create_connection((host, port)), server_hostname=host) as connection:
                connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                connection.sendall(b"GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n")
                assert b" 200 " in connection.recv(4096)


@shape(("100 users and permissions", {"count": 100}), ("1,000 users and permissions", {"count": 1000}))
def shared_role(meter: Meter, count: int) -> None:
    meter.start()
    meter.member.call("RoleAdd", name="shared")
    meter.send("RoleGrantPermission", ({"name": "shared", "perm": {"key": key(number)}} for number in range(count)), 16)
    meter.send("UserAdd", ({"name": f"name{number}", "options": {"no_password": True}} for number in range(count)), 16)
    # Upstream etcd is so slow here that concurrent calls would time out.
    meter.calls("UserGrantRole, shared", [{"user": f"name{number}", "role": "shared"} for number in range(min(count, 300))], window=1)
    meter.calls("RoleGrantPermission, shared", [{"name": "shared", "perm": {"key": key(count + number)}} for number in range(5)], window=1)


@shape(("40,000 keys", {"keys": 40_000}), ("400,000 keys", {"keys": 400_000}))
def denied_deletion(meter: Meter, keys: int) -> None:
    meter.start()
    meter.fill(keys, 8)
    add_root(meter)
    meter.member.call("UserAdd", name="guest", password="a secret word")
    meter.member.call("AuthEnable")
    log_in(meter, "guest")
    with meter.row("DeleteRange, denied", 100):
        for _ in range(100):
            with contextlib.suppress(grpc.RpcError):
                meter.send("DeleteRange", [ALL], 1)
                raise AssertionError("the deletion was permitted")
