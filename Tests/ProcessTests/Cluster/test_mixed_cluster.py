"""Clusters with members of ours and of the official etcd, 3.5.1 and 3.5.16.

`OPERATIONS=n` sets the number of random requests, `SEED=n` repeats the choices of a run. `CLUSTER_OF=3.5.16` runs the official
etcd in place of ours.
"""

import contextlib
import json
import os
import random
import threading
import time

import grpc
import pytest

from etcdtest import paths
from etcdtest.bolt import buckets
from etcdtest.cluster import KIND, SHORT_LOG, Watching, Writer, patiently
from etcdtest.ops import compare, delete, get, put
from etcdtest.pair import SEED, answer, http
from etcdtest.rpc import Client
from etcdtest.utl import run
from etcdtest.waiting import PATIENCE, until

OPERATIONS = int(os.environ.get("OPERATIONS", "10000"))
# Lets Go members of 3.5 join a cluster that our members founded.
LEVEL = {"ours": ["--max-cluster-version", "3.5"]} if KIND == "ours" else {}
# 3.5.1 has no flag for the entries that it keeps after a snapshot, so a leader of that release sends log entries instead.
SHORT_LOGS = {kind: [*SHORT_LOG, *LEVEL.get(kind, [])] for kind in {KIND, "3.5.16"}}

pytestmark = pytest.mark.bounded(max(1200, OPERATIONS // 8))


def serve_alike(cluster) -> None:
    """Every member must accept writes that all others read, and must lead in turn."""
    for leader in cluster.running():
        cluster.move_leader(leader)
        for writer in cluster.running():
            key = f"{leader.name}/{writer.name}".encode()
            writer.put(key, leader.kind.encode())
            for reader in cluster.running():
                assert reader.get(key) == leader.kind.encode(), f"written at {writer}, read at {reader}, led by {leader}"
    cluster.same_hash()


def level(member) -> str:
    return json.loads(http(member.endpoint + "/version")[2])["etcdcluster"]


@pytest.mark.parametrize("kind", ["3.5.16", "3.5.1"])
def test_ours_joins_a_running_cluster_of_go_members(clusters, kind):
    cluster = clusters(kind, kind)
    for number in range(100):
        cluster.members[number % 2].put(b"k%03d" % number, b"v")
    cluster.members[0].call("LeaseGrant", TTL=5000, ID=9)
    cluster.members[0].put(b"leased", b"v", lease=9)
    ours = cluster.join(KIND)
    cluster.wait_health()
    assert ours.call("Range", key=b"k", range_end=b"l", count_only=True).count == 100
    assert list(ours.call("LeaseTimeToLive", ID=9, keys=True).keys) == [b"leased"]
    assert {level(member) for member in cluster.members} == {"3.5.0"}
    serve_alike(cluster)
    # It also restarts from its own disk.
    ours.kill()
    ours.start()
    serve_alike(cluster)
    for member in cluster.members:
        assert member.call("LeaseTimeToLive", ID=9).TTL > 4000


@pytest.mark.parametrize("kind", ["3.5.16", "3.5.1"])
def test_a_go_member_joins_ours(clusters, kind):
    cluster = clusters(KIND, KIND, kind_flags=LEVEL)
    for number in range(100):
        cluster.members[number % 2].put(b"k%03d" % number, b"v")
    cluster.members[0].call("LeaseGrant", TTL=5000, ID=9)
    cluster.members[0].put(b"leased", b"v", lease=9)
    joined = cluster.join(kind)
    cluster.wait_health()
    assert joined.call("Range", key=b"k", range_end=b"l", count_only=True).count == 100
    assert {level(member) for member in cluster.members} == {"3.5.0"}
    serve_alike(cluster)
    joined.stop()
    joined.start()
    serve_alike(cluster)
    for member in cluster.members:
        assert list(member.call("LeaseTimeToLive", ID=9, keys=True).keys) == [b"leased"]


def rows_about_users(member, path) -> dict:
    """From a snapshot of the member's database."""
    run(paths.ETCDCTLS["3.5.16"], "--endpoints", member.address, "--user", "root:root", "snapshot", "save", path)
    found = buckets(path)
    return {name: found[name] for name in ("auth", "authUsers", "authRoles")}


def test_all_kinds_of_members_have_the_same_users(clusters, tmp_path):
    """Changes, logins and checks of permissions in the log have the same effect everywhere, and so has a snapshot with users."""
    cluster = clusters("3.5.16", KIND, "3.5.16", kind_flags=SHORT_LOGS)
    go, ours, away = cluster.members
    everyone = {"root": go, "alice": ours}
    for number, (name, member) in enumerate(everyone.items()):
        member.call("UserAdd", name=name, password=name)
        member.call("RoleAdd", name=f"role{number}")
        for end in (b"", b"c", b"d", b"\0"):
            cluster.members[number].call(
                "RoleGrantPermission", name=f"role{number}", perm={"permType": "READWRITE", "key": b"a", "range_end": end})
    # From the thirteenth on, their order depends on how they are sorted.
    for number in range(40):
        cluster.members[number % 3].call(
            "RoleGrantPermission", name="role0",
            perm={"permType": number % 3, "key": b"%d" % (number * number % 4), "range_end": b"z%d" % (number % 7)})
    go.call("UserGrantRole", user="root", role="root")
    ours.call("UserGrantRole", user="alice", role="role1")
    ours.call("RoleRevokePermission", role="role1", key=b"a", range_end=b"\0")
    ours.call("AuthEnable")
    away.stop()
    tokens = {name: [("token", patiently(lambda: member.call("Authenticate", name=name, password=name)).token)]
              for name, member in everyone.items()}
    for number in range(300):
        # A token is valid at every member. Some of these requests are refused, everywhere.
        member, name = cluster.members[number % 2], "alice" if number % 3 else "root"
        with contextlib.suppress(grpc.RpcError):
            member.client.call("Put", key=b"abcdef"[number % 6:][:1], value=b"%d" % number, metadata=tokens[name])
    away.start()
    until(lambda: away.snapshots_received >= 1, lambda: f"a snapshot for the member that was away:\n{away.log_tail()}")
    rows = [rows_about_users(member, tmp_path / f"{member.name}.db") for member in cluster.members]
    assert rows[0] == rows[1] == rows[2]
    assert len(rows[0]["authUsers"]) == len(rows[0]["authRoles"]) == 2
    # A member knows no logins from before its snapshot.
    tokens = {name: [("token", member.call("Authenticate", name=name, password=name).token)] for name, member in everyone.items()}
    for member in cluster.members:
        for name, code in (("alice", "PERMISSION_DENIED"), ("root", "OK")):
            def put():
                return answer(lambda: member.client.call("Put", key=b"x", metadata=tokens[name])).code
            # A member knows the login once it has applied that log entry.
            until(lambda: put() != "UNAUTHENTICATED", f"{member} knows the login of {name}")
            assert put() == code


@pytest.mark.parametrize("sender, receiver", [(KIND, "3.5.16"), ("3.5.16", KIND), (KIND, "3.5.1")])
def test_a_snapshot_from_one_kind_to_another(clusters, sender, receiver):
    """A member that was away too long, and a new one, get the database from a leader of the other kind."""
    cluster = clusters(sender, sender, receiver, kind_flags=SHORT_LOGS | {"3.5.1": []})
    first, second, away = cluster.members
    cluster.move_leader(first)
    first.call("LeaseGrant", TTL=5000, ID=9)
    away.stop()
    for number in range(300):
        first.put(b"k%03d" % (number % 200), b"%d" % number, lease=9 if number % 5 == 0 else 0)
    first.call("DeleteRange", key=b"k01", range_end=b"k02")
    first.call("Compact", revision=150, physical=True)
    away.start()
    cluster.same_hash()
    assert away.snapshots_received >= 1, away.log_tail()
    assert away.call("LeaseTimeToLive", ID=9, keys=True).keys
    learner = cluster.join(receiver, learner=True)
    until(lambda: learner.revision >= 302, lambda: f"the learner's data:\n{learner.log_tail()}")
    assert learner.snapshots_received >= 1, learner.log_tail()
    patiently(lambda: first.call("MemberPromote", ID=learner.id))
    until(lambda: not learner.call("Status").isLearner, "the learner to know of its promotion")
    cluster.same_hash()
    # A member with an installed snapshot must survive a restart, and be able to lead.
    away.stop()
    away.start()
    cluster.move_leader(away)
    away.put(b"after", b"1")
    cluster.same_hash()


def test_a_watch_that_cannot_be_resumed_fails_the_test_with_the_reason(clusters):
    member = clusters(KIND).any()
    revisions = [member.put(b"k").header.revision for _ in range(3)]
    member.call("Compact", revision=revisions[-1])
    with contextlib.closing(Watching(member, start=revisions[0])) as watching:
        with pytest.raises(AssertionError, match=f"cancelled the watch .* compacted at revision {revisions[-1]}"):
            watching.wait(revisions[-1])


@pytest.mark.parametrize("compacts", [False, True])
def test_a_watch_at_3_5_1_goes_on_after_a_snapshot(clusters, compacts):
    """A slow machine can make a running member need a snapshot. Here it misses more messages than a leader sends ahead."""
    cluster = clusters(KIND, KIND, "3.5.1", kind_flags=SHORT_LOGS | {"3.5.1": []})
    leader, _, behind = cluster.members
    cluster.move_leader(leader)
    with contextlib.closing(Watching(behind, start=2)) as watching:
        # The watch has to have caught up before the next events, so that they are sent as they happen.
        watching.wait(leader.put(b"k").header.revision)
        for _ in range(5):
            last = leader.put(b"k").header.revision
        watching.wait(last)
        if compacts:
            behind.call("Compact", revision=last - 1)

        def missed_too_much():
            behind.pause()
            try:
                for _ in range(1000):
                    leader.put(b"k", b"x" * 20_000)
            finally:
                behind.resume()
            cluster.wait_health()
            return behind.snapshots_received >= 1
        until(missed_too_much, f"a snapshot for {behind}")
        last = leader.put(b"k").header.revision
        watching.wait(last)
    assert watching.order == list(range(2, last + 1))


def test_a_client_waits_for_a_member_that_is_slow_to_accept_it(clusters):
    member = clusters(KIND).any()
    member.pause()
    with contextlib.closing(member.connect()) as client:
        assert answer(lambda: client.call("Status", timeout=1)).code == "DEADLINE_EXCEEDED"
        member.resume()
        assert client.call("Status").leader == member.id


# Random load

KEYS = [f"{prefix}/{number:02}".encode() for prefix in ("a", "b", "c") for number in range(20)]


class RandomClient(threading.Thread):
    """Sends random requests to random members, one at a time, until all clients together have enough answers."""

    def __init__(self, cluster, number: int, budget, watches):
        super().__init__(daemon=True)
        self.cluster, self.random, self.budget = cluster, random.Random(f"{SEED}/mixed/{number}"), budget
        self.watches = watches
        self.leases = [10 * (number + 1) + n for n in range(4)]
        self.clients: dict[str, Client] = {}
        self.puts: list[int] = []
        self.failure = None
        self.start()

    def run(self) -> None:
        try:
            while self.budget.left():
                member = self.random.choice(self.cluster.members)
                client = self.clients.get(member.name) or self.clients.setdefault(member.name, Client(member.address))
                method, fields = self.draw()
                try:
                    answer = client.call(method, timeout=5, **fields)
                    self.budget.count(method)
                    if method == "Put":
                        self.puts.append(answer.header.revision)
                except grpc.RpcError as error:
                    if error.code().name in ("UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED", "UNKNOWN", "INTERNAL"):
                        # The member is killed, paused or without a leader; another one may answer.
                        self.random.random()
                        time.sleep(0.01)
                    elif error.code().name not in ("NOT_FOUND", "OUT_OF_RANGE", "FAILED_PRECONDITION"):
                        raise
                    else:
                        self.budget.count(method)
        except Exception as error:
            self.failure = error
        finally:
            for client in self.clients.values():
                client.close()

    def draw(self):
        source, key = self.random, self.random.choice(KEYS)
        value = source.randbytes(source.choice([0, 3, 30, 300, 2000]))
        held = source.choice([0, 0, 0, source.choice(self.leases)])
        kind = source.random()
        if kind < 0.45:
            return "Put", {"key": key, "value": value, "lease": held}
        if kind < 0.55:
            return "DeleteRange", {"key": key}
        if kind < 0.57:
            return "DeleteRange", {"key": key[:3], "range_end": key[:2] + b"9"}
        if kind < 0.75:
            other = source.choice([one for one in KEYS if one != key])
            return "Txn", {
                "compare": [compare("VERSION", source.choice(["EQUAL", "GREATER", "LESS"]), key, source.randrange(5))],
                "success": [put(key, value), delete(other), get(key)], "failure": [put(other, value, lease=held)]}
        if kind < 0.90:
            return "Range", {"key": key[:2], "range_end": key[:1] + b"0", "serializable": source.random() < 0.5}
        if kind < 0.94:
            # The shorter ones expire during the test.
            return "LeaseGrant", {"ID": source.choice(self.leases), "TTL": source.choice([2, 5, 600])}
        if kind < 0.96:
            return "LeaseRevoke", {"ID": source.choice(self.leases)}
        if kind < 0.98:
            return "LeaseTimeToLive", {"ID": source.choice(self.leases), "keys": True}
        received = min(watching.revision for watching in self.watches)
        if kind < 0.985 and self.puts and self.puts[0] < received:
            # At the revision of a put, because 3.5.1 keeps other rows of a deletion at the compacted revision than later
            # releases. Below what all watches have received, so that they can be resumed however long a member is away.
            old = [revision for revision in self.puts if revision < received]
            self.puts = self.puts[len(old):]
            return "Compact", {"revision": old[-1]}
        return "LeaseLeases", {}


class Budget:
    def __init__(self, operations: int):
        self.operations, self.done, self.by_method, self.lock = operations, 0, {}, threading.Lock()

    def left(self) -> bool:
        return self.done < self.operations

    def count(self, method) -> None:
        with self.lock:
            self.done += 1
            self.by_method[method] = self.by_method.get(method, 0) + 1

    def wait_for(self, more: int, cluster) -> None:
        goal = min(self.done + more, self.operations)
        until(lambda: self.done >= goal, lambda: f"{more} more answers:\n{cluster.tails()}", deadline=PATIENCE + more / 10)


def test_random_operations_leave_the_same_history_everywhere(clusters):
    """Members of each kind are restarted and lead in turn, after a transfer and after the leader's failure. (3.5.1 is only
    stopped, never killed, because its own database may be wrong after a kill under load, etcd #13766.)"""
    print(f"SEED={SEED}")
    draw = random.Random(f"{SEED}/mixed")
    cluster = clusters(KIND, "3.5.16", "3.5.1", kind_flags=SHORT_LOGS | {"3.5.1": []})
    cluster.members[0].call("LeaseGrant", TTL=6000, ID=1)
    cluster.members[0].put(b"long", b"lease", lease=1)
    watches = [Watching(member) for member in cluster.members]
    writer = Writer(cluster, pause=0.02)
    budget = Budget(OPERATIONS)
    clients = [RandomClient(cluster, number, budget, watches) for number in range(8)]
    led, restarted = set(), []
    steps = [(act, member) for act in ("lead", "restart", "lead", "die") for member in cluster.members]
    part = max(1, OPERATIONS // (len(steps) + 2))
    for act, member in draw.sample(steps, len(steps)):
        budget.wait_for(part, cluster)
        if act == "restart" or member.kind == "3.5.1":
            restarted.append(member.kind)
            assert member.stop() in (0, -15), member.log_tail()
        if act == "lead":
            if not member.running():
                member.start()
            cluster.leader()
            cluster.move_leader(member)
            led.add(member.kind)
        elif act == "die" and member.running():
            cluster.move_leader(member)
            led.add(member.kind)
            restarted.append(member.kind)
            member.kill()
        budget.wait_for(part // 4, cluster)
        if not member.running():
            member.start()
        cluster.wait_health()
    for client in clients:
        until(lambda: not client.is_alive(), lambda: f"the end of the clients, {budget.done} answers:\n{cluster.tails()}", deadline=300 + OPERATIONS / 20)
        if client.failure:
            raise client.failure
    writer.stop()
    print(f"{budget.done} operations {budget.by_method}, {len(writer.acknowledged)} watched puts; led: {sorted(led)}; restarted: {sorted(restarted)}")
    assert led == {member.kind for member in cluster.members} == set(restarted)
    # Expired leases are revoked one by one, so the histories are compared at one revision.
    revision = cluster.same_hash()
    for member in cluster.members:
        writer.check(member)
        assert list(member.call("LeaseTimeToLive", ID=1, keys=True).keys) == [b"long"]
    received = []
    for watching in watches:
        watching.wait(revision)
        watching.close()
        seen = [one for one in watching.order if one <= revision]
        assert seen == list(range(seen[0], revision + 1)), f"a gap, a repetition or a wrong order at {watching.member}"
        received.append({one: sorted(watching.events[one], key=lambda event: event[1]) for one in seen})
    first = max(min(events) for events in received)
    received = [{one: events[one] for one in events if one >= first} for events in received]
    assert received[0] == received[1] == received[2], "the members' watches received different events"
