"""Everything that a member stores, read through its API as plain values.

The fixtures of stored formats hold such a record from the release that wrote them. So what is read here may grow, but not change.
"""

import hashlib
import json
import queue

import grpc
from google.protobuf.json_format import MessageToDict

from .pair import http
from .rpc import Client, watch
from .server import Server
from .waiting import PATIENCE

PASSWORDS = {"root": "password of root", "alice": "password of alice"}


class Administrator:
    """A client of a running member, signed in as root if the member asks for that."""

    def __init__(self, server: Server):
        self.server, self.client, self.token = server, Client(server.address), ""
        try:
            self.sign_in()
        except grpc.RpcError as error:
            if error.code() != grpc.StatusCode.UNIMPLEMENTED and "authentication is not enabled" not in error.details():
                raise

    def sign_in(self, name="root") -> None:
        self.token = self.client.call("Authenticate", name=name, password=PASSWORDS[name]).token

    @property
    def metadata(self) -> list[tuple[str, str]]:
        return [("token", self.token)] if self.token else []

    def call(self, method: str, **fields):
        return self.client.call(method, metadata=self.metadata, **fields)

    def v2(self, method: str, path: str, body: str = "", kind="x-www-form-urlencoded"):
        status, _, text = http(f"{self.server.endpoint}/v2{path}", method, body.encode() or None, {"Content-Type": f"application/{kind}"})
        assert status in (200, 201), (method, path, status, text)
        return json.loads(text)

    def close(self) -> None:
        self.client.close()


def _row(kv) -> list:
    value = kv.value.hex() if len(kv.value) <= 32 else f"{len(kv.value)} bytes, SHA-256 {hashlib.sha256(kv.value).hexdigest()}"
    return [kv.key.hex(), value, kv.create_revision, kv.mod_revision, kv.version, kv.lease]


def _keys(root: Administrator) -> dict:
    now = root.call("Range", key=b"\0", range_end=b"\0")
    hashed = root.call("HashKV", revision=now.header.revision)
    oldest = root.call("Range", key=b"\0", range_end=b"\0", revision=hashed.compact_revision)
    return {
        "revision": now.header.revision, "compacted": hashed.compact_revision, "hash": hashed.hash,
        "now": [_row(kv) for kv in now.kvs], "at the compaction": [_row(kv) for kv in oldest.kvs],
        "events": _events(root, hashed.compact_revision + 1, now.header.revision),
    }


def _events(root: Administrator, first: int, last: int) -> list:
    requests = queue.Queue()
    requests.put(watch.WatchRequest(create_request=watch.WatchCreateRequest(key=b"\0", range_end=b"\0", start_revision=first)))
    stream = root.client.stream_stream("/etcdserverpb.Watch/Watch", watch.WatchRequest, watch.WatchResponse)
    call, events = stream(iter(requests.get, None), metadata=root.metadata, timeout=PATIENCE), []
    try:
        while (events[-1].kv.mod_revision if events else first - 1) < last:
            response = next(call)
            assert not response.canceled, response
            events += response.events
    finally:
        requests.put(None)
        call.cancel()
    return [[event.type, *_row(event.kv)] for event in events]


def _leases(root: Administrator) -> list:
    answers = [root.call("LeaseTimeToLive", ID=lease.ID, keys=True) for lease in root.call("LeaseLeases").leases]
    return sorted([one.ID, one.grantedTTL, sorted(key.hex() for key in one.keys)] for one in answers)


def _members(root: Administrator) -> dict:
    """Without the addresses for clients, which a member publishes anew at each start."""
    listed = root.call("MemberList")
    return {
        "cluster": listed.header.cluster_id, "own": listed.header.member_id,
        "all": sorted([one.ID, one.name, list(one.peerURLs), one.isLearner] for one in listed.members),
    }


def _alarms(root: Administrator) -> list:
    return sorted([alarm.memberID, alarm.alarm] for alarm in root.call("Alarm").alarms)


def _users(root: Administrator) -> dict:
    status = root.call("AuthStatus")
    return {
        "enabled": status.enabled, "revision": status.authRevision,
        "users": {name: list(root.call("UserGet", name=name).roles) for name in root.call("UserList").users},
        "roles": {name: [MessageToDict(one) for one in root.call("RoleGet", role=name).perm] for name in root.call("RoleList").roles},
    }


def _v2(root: Administrator) -> dict:
    def without_time_left(node: dict) -> dict:
        children = {"nodes": [without_time_left(child) for child in node["nodes"]]} if "nodes" in node else {}
        return {name: value for name, value in node.items() if name != "ttl"} | children

    trees = {path: without_time_left(root.v2("GET", f"/keys{path}?recursive=true&sorted=true")["node"]) for path in ("/", "/_hidden")}
    return trees | {name: root.v2("GET", f"/auth/{name}") for name in ("users", "roles")}


READERS = {"keys": _keys, "leases": _leases, "members": _members, "alarms": _alarms, "users": _users, "v2": _v2}


def content(root: Administrator, kinds) -> dict:
    """`kinds` are names in `READERS`."""
    return {kind: READERS[kind](root) for kind in kinds}
