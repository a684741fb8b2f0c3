"""All that a backup has to bring back, as a cluster tells it and as a snapshot file has it."""

import dataclasses
import pathlib

from etcdtest import bolt
from etcdtest.rpc import Client, authpb, lease, mvcc


@dataclasses.dataclass(frozen=True)
class State:
    revision: int
    # By key: the value, the revisions of its creation and last change, the version and the lease.
    keys: dict[bytes, tuple]
    # The roles of each user, and the permissions of each role.
    users: tuple[dict[str, list[str]], dict[str, list[bytes]]]
    # The granted time to live by id.
    leases: dict[int, int]

    @staticmethod
    def of_cluster(client: Client) -> "State":
        found = client.call("Range", key=b"\0", range_end=b"\0")
        users = {name: sorted(client.call("UserGet", name=name).roles) for name in client.call("UserList").users}
        roles = {name: sorted(one.key for one in client.call("RoleGet", role=name).perm) for name in client.call("RoleList").roles}
        leases = {one.ID: client.call("LeaseTimeToLive", ID=one.ID).grantedTTL for one in client.call("LeaseLeases").leases}
        return State(found.header.revision, {row.key: _fields(row) for row in found.kvs}, (users, roles), leases)

    @staticmethod
    def of_snapshot(path: pathlib.Path) -> "State":
        buckets, keys = bolt.buckets(path), {}
        revision = int.from_bytes(buckets["meta"].get(b"finishedCompactRev", b"")[:8], "big")
        for place, stored in sorted(buckets["key"].items()):
            row, revision = mvcc.KeyValue.FromString(stored), max(revision, int.from_bytes(place[:8], "big"))
            # The row of --bump-revision has no key.
            keys[row.key] = None if place[17:] == b"t" or not row.key else _fields(row)
        users = {name.decode(): sorted(authpb.User.FromString(row).roles) for name, row in buckets.get("authUsers", {}).items()}
        roles = {
            name.decode(): sorted(one.key for one in authpb.Role.FromString(row).keyPermission) for name, row in buckets.get("authRoles", {}).items()}
        # A stored lease begins with the same two fields as a checkpoint: its id and its time to live.
        leases = {one.ID: one.remaining_TTL for one in map(lease.LeaseCheckpoint.FromString, buckets.get("lease", {}).values())}
        return State(max(revision, 1), {key: fields for key, fields in keys.items() if fields}, (users, roles), leases)


def _fields(row) -> tuple:
    return row.value, row.create_revision, row.mod_revision, row.version, row.lease
