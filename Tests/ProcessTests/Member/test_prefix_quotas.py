"""Quotas on prefixes: what members refuse and count, and `etcdctl quota`. `QUOTA_STEPS` sets the length of the random history."""

import base64
import collections
import contextlib
import json
import os
import random
import subprocess

import pytest

from etcdtest import metrics, ops, paths
from etcdtest.cluster import SHORT_LOG
from etcdtest.pair import answer, http
from etcdtest.proxy import Proxy
from etcdtest.rpc import kv
from etcdtest.users import READ, READWRITE, permission
from etcdtest.waiting import PATIENCE, until

RULES = b"__etcd/quota/"
EXCEEDED = "etcdserver: prefix quota exceeded: "


@pytest.fixture
def one(clusters):
    return clusters("ours", flags=["--unsafe-no-fsync", "--max-txn-ops", "4000", "--bcrypt-cost", "4"]).members[0]


def quota(at, *arguments, status=0) -> subprocess.CompletedProcess:
    command = [paths.ETCDCTL, f"--endpoints={at.address}", "--command-timeout=60s", "--dial-timeout=60s", "quota", *arguments]
    done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE, env={})
    assert done.returncode == status, done
    return done


def limit(member, prefix: bytes, **rule) -> None:
    member.put(RULES + prefix, json.dumps(rule).encode())


def refusal(member, method="Put", **fields) -> str:
    got = member.answer(method, **fields)
    assert got.code == "FAILED_PRECONDITION" and got.details.startswith(EXCEEDED), got
    return got.details.removeprefix(EXCEEDED)


def series(member, name: str) -> dict[str, float]:
    """By prefix, without those that are 0."""
    found = metrics.values(metrics.scrape(member), f"etcd_swift_prefix_quota_{name}")
    return {dict(labels)["prefix"]: value for labels, value in found.items()}


def stored(member) -> dict[bytes, bytes]:
    return {row.key: row.value for row in member.call("Range", key=b"\0", range_end=b"\0").kvs}


def usage(keys: dict[bytes, bytes], prefix: bytes) -> tuple[int, int]:
    sizes = [len(key) + len(value) for key, value in keys.items() if key.startswith(prefix) and not key.startswith(RULES)]
    return len(sizes), sum(sizes)


def wait_for_usage(member, expected: dict[bytes, tuple[int, int]]) -> None:
    def counted():
        keys, sizes = series(member, "used_keys"), series(member, "used_bytes")
        return {prefix: (keys.get(prefix.decode(), 0), sizes.get(prefix.decode(), 0)) for prefix in expected}
    until(lambda: counted() == expected, lambda: f"{expected} at {member}, which has {counted()}")


def at_once(member, method: str, requests) -> collections.Counter:
    calls = [member.client.unary(method).future(request, timeout=PATIENCE) for request in requests]
    return collections.Counter(call.code().name for call in calls)


def test_a_full_prefix_refuses_only_what_adds_to_it(one):
    for key in (b"/a/1", b"/a/2", b"/a/3"):
        one.put(key, b"123456")
    limit(one, b"/a/", keys=2, bytes=32)
    revision = one.revision
    assert refusal(one, key=b"/a/4") == '"/a/" holds 3 keys, its limit is 2, and the write would add 1'
    assert refusal(one, key=b"/a/1", value=b"123456789") == '"/a/" holds 30 bytes, its limit is 32, and the write would add 3'
    assert one.revision == revision and not one.call("Alarm").alarms
    until(lambda: series(one, "refused_total") == {"/a/": 2}, "two refusals")
    assert [series(one, name) for name in ("exceeded", "limit_keys", "limit_bytes")] == [{"/a/": 1}, {"/a/": 2}, {"/a/": 32}]

    one.put(b"/a/1", b"12345678")
    one.put(b"/a", b"beside it")
    one.put(b"/a/2", ignore_value=True)
    missing = ops.compare("VERSION", "EQUAL", b"/a/1", 0)
    assert not one.call("Txn", compare=[missing], success=[ops.put(b"/a/4")], failure=[ops.get(b"/a/1")]).succeeded
    refusal(one, "Txn", compare=[missing], failure=[ops.txn(success=[ops.put(b"/a/4")])])
    one.call("Txn", success=[ops.delete(b"/a/3"), ops.put(b"/a/4", b"123456")])
    # A key frees its room once, however often it is deleted, and not at all if it is put again.
    refusal(one, "Txn", success=[ops.delete(b"/a/4"), ops.delete(b"/a/3", b"/a/5"), ops.put(b"/a/5"), ops.put(b"/a/6")])
    refusal(one, "Txn", success=[ops.delete(b"/a/4", b"\0"), ops.put(b"/a/4"), ops.put(b"/a/0")])

    one.call("DeleteRange", key=b"\0", range_end=b"\0")
    one.put(b"/a/large", b"x" * 100)
    until(lambda: '\\"/a/\\" has no quota any more' in one.log(), "the warning that the quota went with all other keys")


def test_a_quota_that_warns_refuses_nothing_and_logs_once(one):
    limit(one, b"/w/", keys=1, warn=True)
    for number in range(20):
        one.put(b"/w/%d" % number)
    until(lambda: series(one, "exceeded") == {"/w/": 1}, "the metric")
    # Log messages keep their order.
    one.call("DeleteRange", key=RULES + b"/w/")
    until(lambda: "has no quota any more" in one.log(), "the last warning")
    assert one.log().count("prefix quota exceeded") == 1 and "holds 2 keys, its limit is 1; this quota only warns" in one.log()


def test_concurrent_writes_fill_a_prefix_exactly(one):
    limit(one, b"/k/", keys=50)
    limit(one, b"/b/", bytes=1000)
    limit(one, b"/s/", keys=1)
    assert at_once(one, "Put", [kv.PutRequest(key=b"/k/%03d" % n) for n in range(300)]) == {"OK": 50, "FAILED_PRECONDITION": 250}
    assert at_once(one, "Put", [kv.PutRequest(key=b"/b/%03d" % n, value=b"x" * 94) for n in range(100)])["OK"] == 10
    assert at_once(one, "Put", [kv.PutRequest(key=b"/s/same")] * 100) == {"OK": 100}
    # Each would fit, but only the first frees a key.
    assert at_once(one, "Txn", [kv.TxnRequest(success=[ops.delete(b"/s/same"), ops.put(b"/s/%d" % n)]) for n in range(50)])["OK"] == 1
    # A key that makes room for another one must not come back as an overwrite.
    for n in range(10):
        old = next(key for key in stored(one) if key.startswith(b"/s/"))
        assert at_once(one, "Txn", [
            kv.TxnRequest(success=[ops.delete(old), ops.put(b"/s/new%d" % n)]), *[kv.TxnRequest(success=[ops.put(old)])] * 5])["OK"] >= 1
    assert [usage(stored(one), prefix)[0] for prefix in (b"/k/", b"/b/", b"/s/")] == [50, 10, 1]


def test_a_write_goes_on_after_a_transaction_that_made_room_and_began_a_count(one):
    one.put(b"/a/1")
    limit(one, b"/a/", keys=1)
    one.call("Txn", success=[ops.delete(b"/a/1"), ops.put(b"/a/2"), ops.put(RULES + b"/b/", b'{"keys":1}')])
    one.put(b"/a/2", b"again")


def test_comparisons_that_a_deletion_turns_exceed_a_limit_only_once(clusters):
    member = clusters("ours").members[0]
    member.call("Txn", success=[ops.put(b"/a/%d" % n) for n in range(30)])
    limit(member, b"/a/", keys=30)
    for n in range(30):
        gone = ops.compare("VERSION", "EQUAL", b"/a/%d" % n, 0)
        refill = kv.TxnRequest(compare=[gone], success=[ops.put(b"/a/%d/%d" % (n, copy)) for copy in range(40)])
        deletion = member.client.unary("DeleteRange").future(kv.DeleteRangeRequest(key=b"/a/%d" % n), timeout=PATIENCE)
        at_once(member, "Txn", [refill])
        deletion.result()
    assert usage(stored(member), b"/a/")[0] <= 30 + 40
    # Below the limit, a branch that is left out counts for nothing again.
    member.call("DeleteRange", key=b"/a/", range_end=b"/a0")
    assert not member.call("Txn", compare=[ops.compare("VERSION", "EQUAL", b"/a/0", 1)], success=refill.success).succeeded


class History:
    """Random writes, with a model that knows which of them must be refused."""

    PREFIXES = (b"", b"/", b"/a", b"/a/", b"/a/a/", b"/ab", b"/b/", b"_")

    def __init__(self, member, seed: int):
        self.member, self.random = member, random.Random(seed)
        self.keys: dict[bytes, bytes] = {}
        self.rules: dict[bytes, dict] = {}
        self.outcomes: collections.Counter = collections.Counter()

    def key(self) -> bytes:
        return self.random.choice((b"/a", b"/a/", b"/a/a/", b"/ab", b"/b/", b"/c", b"__etcd/q")) + self.random.choice((b"", b"0", b"1", b"\xff"))

    def operations(self, keys: list[bytes], lease: int, depth=0) -> list:
        """No key is used twice."""
        made = []
        for _ in range(self.random.randint(0, 3)):
            kind = self.random.random()
            if kind < 0.2 and depth < 2:
                exists = ops.compare("VERSION", "GREATER", self.key(), 0)
                made.append(ops.txn([exists], self.operations(keys, lease, depth + 1), self.operations(keys, lease, depth + 1)))
            elif keys and kind < 0.45:
                made.append(ops.delete(keys.pop()))
            elif keys:
                made.append(ops.put(keys.pop(), self.random.randbytes(self.random.randrange(200)), lease=self.random.choice((0, lease))))
        return made

    def run(self, operations, after: dict[bytes, bytes]) -> dict[bytes, bytes]:
        for operation in operations:
            if operation.HasField("request_put"):
                after[operation.request_put.key] = operation.request_put.value
            elif operation.HasField("request_delete_range"):
                after.pop(operation.request_delete_range.key, None)
            else:
                nested = operation.request_txn
                self.run(nested.success if nested.compare[0].key in self.keys else nested.failure, after)
        return after

    def fits(self, after: dict[bytes, bytes]) -> bool:
        return not any(
            new > max(old, rule.get(name, new))
            for prefix, rule in self.rules.items() if not rule["warn"]
            for name, old, new in zip(("keys", "bytes"), usage(self.keys, prefix), usage(after, prefix), strict=True))

    def write(self, lease: int) -> None:
        operations = self.operations(list(dict.fromkeys(self.key() for _ in range(12))), lease)
        after = self.run(operations, dict(self.keys))
        if len(operations) == 1 and operations[0].HasField("request_put"):
            got = self.member.answer("Put", request=operations[0].request_put)
        else:
            got = self.member.answer("Txn", success=operations)
        assert got.code == ("OK" if self.fits(after) else "FAILED_PRECONDITION"), (got, operations, self.rules, self.keys)
        self.outcomes[got.code] += 1
        self.keys = after if got.code == "OK" else self.keys

    def change_rule(self) -> None:
        prefix = self.random.choice(self.PREFIXES)
        if self.rules.pop(prefix, None) and self.random.random() < 0.5:
            self.member.call("DeleteRange", key=RULES + prefix)
            return
        limits = {"keys": self.random.randrange(12), "bytes": self.random.randrange(1500)}
        self.rules[prefix] = dict(self.random.sample(sorted(limits.items()), self.random.randint(1, 2)), warn=self.random.random() < 0.2)
        limit(self.member, prefix, **self.rules[prefix])

    def round(self, steps: int) -> None:
        lease = self.member.call("LeaseGrant", TTL=3600).ID
        for _ in range(steps):
            if self.random.random() < 0.1:
                self.change_rule()
            else:
                self.write(lease)
        self.member.call("LeaseRevoke", ID=lease)
        self.member.call("DeleteRange", key=self.key(), range_end=b"/b0")
        self.member.answer("Compact", revision=self.member.revision)
        self.keys = stored(self.member)
        wait_for_usage(self.member, {prefix: usage(self.keys, prefix) for prefix in self.rules})


def test_decisions_and_usage_agree_with_a_model_across_restarts(one):
    seed = int(os.environ.get("SEED", "1"))
    print(f"SEED={seed}")
    history = History(one, seed)
    for number in range(int(os.environ.get("QUOTA_STEPS", "900")) // 100):
        history.round(100)
        if number % 3 == 1:
            one.kill()
            one.start()
            until(lambda: stored(one) == history.keys, "the keys after a restart")
    assert min(history.outcomes["OK"], history.outcomes["FAILED_PRECONDITION"]) > 20, history.outcomes


def test_a_large_prefix_is_counted_in_slices_while_it_changes(one):
    for first in range(0, 24_000, 3000):
        one.call("Txn", success=[ops.put(b"/big/%05d" % n, b"0123456789") for n in range(first, first + 3000)])
    writes = [kv.PutRequest(key=b"/big/%05d" % (n * 7919 % 30_000), value=b"x" * (n % 30)) for n in range(300)]
    assert at_once(one, "Put", [kv.PutRequest(key=RULES + b"/big/", value=b'{"keys":1000000}'), *writes]) == {"OK": 301}
    wait_for_usage(one, {b"/big/": usage(stored(one), b"/big/")})
    one.call("DeleteRange", key=b"/big/03000", range_end=b"/big/17000")
    keys, size = usage(stored(one), b"/big/")
    wait_for_usage(one, {b"/big/": (keys, size)})
    shown = json.loads(quota(one, "get", "/big/", "-w", "json").stdout)
    assert (shown["keys"], shown["bytes"]) == (keys, size)
    # The first write comes before the count has ended, and waits for it.
    limit(one, b"/big", bytes=size)
    assert f"holds {size} bytes" in refusal(one, key=b"/big/new")


def test_locks_elections_and_the_gateway_are_refused_too(one):
    limit(one, b"/full/", keys=0)
    lease = one.call("LeaseGrant", TTL=3600).ID
    refusal(one, "Lock", name=b"/full/lock", lease=lease)
    refusal(one, "Campaign", name=b"/full/election", lease=lease, value=b"me")
    status, _, text = http(one.endpoint + "/v3/kv/put", "POST", json.dumps({"key": base64.b64encode(b"/full/json").decode()}).encode())
    assert status == 400 and json.loads(text)["message"].startswith(EXCEEDED)


@pytest.mark.parametrize("lists_itself", [True, False])
def test_the_proxy_passes_a_refusal_on_and_its_namespace_hides_a_quota(one, lists_itself):
    limit(one, b"/full/", keys=0)
    proxy = Proxy("grpc", one.cluster, "--namespace", "/full/")
    proxy.flags += [f"--advertise-client-url={proxy.address if lists_itself else ''}"]
    with proxy.start(), contextlib.closing(proxy.connect()) as client:
        got = answer(lambda: client.call("Put", key=b"proxied"))
        assert got.code == "FAILED_PRECONDITION" and got.details.startswith(EXCEEDED)
        quota(one, "delete", "/full/")
        assert "--namespace has no effect" in quota(proxy, "set", "inner/", "--keys=1").stderr


def test_permissions_come_before_quotas_and_guard_them(one):
    limit(one, b"/mine/", keys=0)
    limit(one, b"/theirs/", keys=0)
    one.call("RoleAdd", name="team")
    one.call("RoleGrantPermission", name="team", perm=permission(READWRITE, b"/mine/", b"/mine0"))
    one.call("RoleGrantPermission", name="team", perm=permission(READ, RULES, RULES[:-1] + b"0"))
    for name, role in (("root", "root"), ("ann", "team")):
        one.call("UserAdd", name=name, password=name)
        one.call("UserGrantRole", user=name, role=role)
    one.call("AuthEnable")
    ann = [("token", one.call("Authenticate", name="ann", password="ann").token)]
    refusal(one, key=b"/mine/1", metadata=ann)
    for key in (b"/theirs/1", RULES + b"/mine/"):
        assert one.answer("Put", key=key, metadata=ann).code == "PERMISSION_DENIED"
    assert one.answer("Txn", success=[ops.put(b"/mine/1"), ops.put(b"/theirs/1")], metadata=ann).code == "PERMISSION_DENIED"
    assert one.answer("Put", key=b"/mine/1").details == "etcdserver: user name is empty"
    assert "need a permission" in quota(one, "delete", "/mine/", "--user=ann:ann", status=1).stderr
    listed = json.loads(quota(one, "list", "-w", "json", "--user=ann:ann").stdout)
    assert [(row["prefix_text"], row.get("keys"), row["state"]) for row in listed] == [("/mine/", 0, "full"), ("/theirs/", None, "unknown")]
    assert quota(one, "set", "/mine/", "--keys=1", "--user=root:root").stderr == ""
    one.put(b"/mine/1", metadata=ann)


def test_a_quota_neither_tells_of_keys_nor_reads_them_for_a_user_who_may_not(one):
    one.put(b"/teams/red/secret", b"12345")
    limit(one, b"/teams/", keys=1)
    limit(one, b"/other/", keys=1000)
    one.call("RoleAdd", name="team")
    one.call("RoleGrantPermission", name="team", perm=permission(READWRITE, b"/teams/blue/", b"/teams/blue0"))
    for name, role in (("root", "root"), ("ann", "team")):
        one.call("UserAdd", name=name, password=name)
        one.call("UserGrantRole", user=name, role=role)
    one.call("AuthEnable")
    ann, root = ([("token", one.call("Authenticate", name=name, password=name).token)] for name in ("ann", "root"))
    assert refusal(one, key=b"/teams/blue/a", metadata=ann) == '"/teams/" has no room for more keys'
    assert "holds 1 key," in refusal(one, key=b"/teams/blue/a", metadata=root)
    # Nothing has bounded the cost of these comparisons, so the transaction is neither judged nor proposed.
    fields = {"compare": [ops.compare("VERSION", "GREATER", b"/teams/red/secret", 0)], "success": [ops.put(b"/other/a")]}
    assert one.answer("Txn", metadata=ann, **fields).code == "PERMISSION_DENIED"
    assert one.answer("Txn", **fields).details == "etcdserver: user name is empty"
    assert not one.call("Top", prefix=b"/other/", seconds=300, metadata=root).prefixes


def test_invalid_rules_and_too_many_are_refused(one):
    for value in (b"", b"10", b"{}", b'{"key":1}', b'{"keys":-1}', b'{"keys":1.5}', b'{"bytes":"1MB"}', b'{"keys":1} x', b'{"keys":1e30}'):
        got = one.answer("Put", key=RULES + b"/a/", value=value)
        assert got.code == "INVALID_ARGUMENT" and 'the key "__etcd/quota//a/" is no valid prefix quota' in got.details, (value, got)
    assert one.answer("Txn", failure=[ops.put(RULES + b"x" * 513, b'{"keys":1}')]).code == "INVALID_ARGUMENT"
    one.put(RULES + b"\xff" * 512, b'\xef\xbb\xbf{\r\n  "keys": 0,\r\n  "bytes": 9223372036854775807\r\n}\r\n')
    assert refusal(one, key=b"\xff" * 513).startswith('"' + "\\xff" * 512 + '" holds 0 keys')
    one.call("Txn", success=[ops.put(RULES + b"/%d/" % n, b'{"keys":0}') for n in range(999)])
    assert "at most 1000 prefix quotas" in quota(one, "set", "/more/", "--keys=1", status=1).stderr
    refusal(one, key=b"/998/a")
    limit(one, b"/998/", keys=1)
    one.put(b"/998/a")


def test_a_prefix_that_may_not_be_the_one_meant_is_questioned(one):
    one.put(b"/teams/blue/a", b"")
    for prefix in ("/teams/*", "/teams/blue/,/teams/red/"):
        assert "for one prefix" in quota(one, "set", prefix, "--keys=5", status=128).stderr
    assert quota(one, "set", "/teams/blue/", "--keys=5").stderr == ""
    assert "--keys 5 is gone" in quota(one, "set", "/teams/blue/", "--bytes=1MB").stderr
    for command in ("get", "delete"):
        assert 'did you mean "/teams/blue/"?' in quota(one, command, "/teams/blue", status=1).stderr
    assert 'did you mean "/teams/blue/"?' in quota(one, "set", "teams/blue/", "--keys=5").stderr
    assert 'the folder alone is "/teams/blue/"' in quota(one, "set", "/teams/blue", "--keys=5").stderr


def test_the_commands(one):
    assert (quota(one, "list").stdout, quota(one, "list", "-w", "json").stdout) == ("", "[]\n")
    done = quota(one, "set", "/a/", "--keys", "2", "--bytes", "10MB")
    assert (done.stdout, done.stderr) == ('Quota of "/a/" set (keys: 2, bytes: 10000000)\n', "")
    quota(one, "set", "", "--bytes", "1GiB", "--warn")
    quota(one, "set", b"\x1b\xff", "--keys", "0")
    one.put(b"/a/1", b"value")
    assert json.loads(quota(one, "get", "/a/", "-w", "json").stdout) == {
        "prefix": "L2Ev", "prefix_text": "/a/", "keys": 1, "key_limit": 2, "bytes": 9, "byte_limit": 10**7, "mode": "enforce", "state": "ok"}
    rows = [[cell.strip() for cell in line.split("|")[1:-1]] for line in quota(one, "list").stdout.splitlines() if line.startswith("|")]
    assert rows[1:] == [
        ['""', "1", "-", "9 B", "1.1 GB", "warn", "ok"], ['"\\x1b\\xff"', "0", "0", "0 B", "-", "enforce", "full"],
        ['"/a/"', "1", "2", "9 B", "10 MB", "enforce", "ok"]]
    for arguments in (["/a/"], ["--keys=1"], ["/a/", "--keys=-1"], ["/a/", "--bytes=10 parsecs"], [RULES + b"/a/", "--keys=1"]):
        quota(one, "set", *arguments, status=128)
    assert quota(one, "delete", "/a/").stdout == 'Quota of "/a/" deleted\n'
    for command in ("get", "delete"):
        assert '"/a/" has no quota' in quota(one, command, "/a/", status=1).stderr
    assert one.get(b"/a/1") == b"value"


def surely(member, key: bytes, value=b"") -> None:
    """A put that an election may interrupt."""
    until(lambda: member.put(key, value), f"a put at {member}")


def is_refused(member, key: bytes) -> bool:
    """Repeats only what an election has interrupted."""
    def decided():
        got = member.answer("Put", key=key)
        return got.code in ("OK", "FAILED_PRECONDITION") and got
    return until(decided, f"a decision of {member}").details.startswith(EXCEEDED)


def test_a_mixed_cluster_agrees_and_counts_what_go_members_let_through(clusters):
    cluster = clusters("ours", "ours", "3.5.16", kind_flags={"ours": SHORT_LOG})
    first, second, official = cluster.members
    warning = until(lambda: quota(official, "set", "/a/", "--keys=4").stderr, "a quota")
    assert 'the quota is not enforced by "m3":' in warning
    cluster.same_hash()
    # One client that changes between our members finds the limit exact, and the room that it has just made.
    assert [is_refused((first, second)[n % 2], b"/a/%d" % n) for n in range(6)] == [False] * 4 + [True] * 2
    until(lambda: official.call("DeleteRange", key=b"/a/0"), "a deletion")
    assert not is_refused(second, b"/a/4")

    # The second member gets what follows as a snapshot.
    second.kill()
    surely(official, RULES + b"/b/", b"ten keys")
    assert 'no answer from "m2"' in until(lambda: quota(first, "set", "/c/", "--bytes=100").stderr, "a quota")

    def gets_a_snapshot():
        """It gets none if the official member, which keeps a longer log, is elected meanwhile."""
        second.kill()
        for number in range(100):
            surely(official, b"/%c/%d" % (b"ac"[number % 2], number), b"value")
        cluster.move_leader(first)
        second.start()
        cluster.same_hash()
        return second.snapshots_received
    until(gets_a_snapshot, "a snapshot for the second member")
    for member in (first, second):
        wait_for_usage(member, {prefix: usage(stored(first), prefix) for prefix in (b"/a/", b"/c/")})
        assert is_refused(member, b"/c/more") and not is_refused(member, b"/b/1")
        until(lambda log=member.log: "is no valid prefix quota" in log(), "the warning about the invalid rule")
    listed = until(lambda: quota(official, "list", "-w", "json"), "the list")
    assert [row["state"] for row in json.loads(listed.stdout)] == ["exceeded", "invalid", "exceeded"] and "has no effect" in listed.stderr
    cluster.same_hash()
