"""Users, roles and permissions: the same calls to both servers, by the same users."""

import functools
import random

import pytest

from differences import DIFFERENCES
from etcdtest import ops
from etcdtest.pair import WITH_USERS, SEED, Pair, answer
from etcdtest.repetitions import repetitions
from etcdtest.rpc import UNARY, authpb
from etcdtest.users import READ, READWRITE, WRITE, Users, permission


@pytest.fixture(scope="module")
def _pair(nameless):
    # A login at the default cost takes 60 ms.
    pair = Pair(flags=[*WITH_USERS, "--unsafe-no-fsync"], security=nameless).start()
    yield pair
    pair.close()


@pytest.fixture
def users(_pair, request):
    """Both servers without users, and with authentication disabled. A failed test may leave them different."""
    users = Users(_pair)
    yield users
    if getattr(request.node, "report_call", None) is None or request.node.report_call.failed:
        _pair.restart_fresh()
    else:
        users.clean()


def grant(call, role, perm):
    """The reference may keep an earlier entry for the range beside the new one, see `test_a_permission_is_lowered`. Such a one is revoked first."""
    entries = getattr(call("RoleGet", role=role).reply, "perm", []) if role != "root" else []
    same_start = [one for one in entries if one.key == perm.key]
    if perm.permType != READWRITE and any(one.range_end == perm.range_end and one.permType != perm.permType for one in same_start[1:]):
        call("RoleRevokePermission", role=role, key=perm.key, range_end=perm.range_end)
    call("RoleGrantPermission", name=role, perm=perm)


def test_every_call_without_authentication(users):
    call = users.pair.call
    call("AuthStatus")
    call("AuthEnable")
    for name, password in (("root", "r"), ("root", "again"), ("", "x"), ("alice", ""), ("bob", "b"), ("café", "c"), ("cafe\u0301", "c")):
        call("UserAdd", name=name, password=password)
    call("UserAdd", name="none", options=authpb.UserAddOptions(no_password=True))
    call("AuthEnable")
    for name in ("reader", "reader", "", "root", "writer", "a" * 300):
        call("RoleAdd", name=name)
    for user, role in (("alice", "reader"), ("alice", "reader"), ("alice", "writer"), ("alice", "no"), ("no", "reader"), ("bob", "root"), ("", "")):
        call("UserGrantRole", user=user, role=role)
    for name in ("alice", "bob", "no", ""):
        call("UserGet", name=name)
    call("UserList")
    call("RoleList")
    for role, key, end in (
        ("reader", b"a", b""), ("reader", b"a", b"c"), ("reader", b"a", b"c"), ("reader", b"a", b""), ("reader", b"b", b"\0"), ("reader", b"", b""),
        ("reader", b"", b"\0"), ("reader", b"c", b"a"), ("reader", b"c", b"c"), ("reader", b"\0", b"\0"), ("no", b"a", b""), ("root", b"a", b""),
    ):
        for kind in (READ, WRITE):
            grant(call, role, permission(kind, key, end))
    call("RoleGrantPermission", name="reader")
    call("RoleGet", role="reader")
    call("RoleGet", role="no")
    for role, key, end in (("reader", b"a", b"c"), ("reader", b"a", b"d"), ("no", b"a", b"")):
        call("RoleRevokePermission", role=role, key=key, range_end=end)
    call("RoleGet", role="reader")
    for name, role in (("alice", "reader"), ("alice", "reader"), ("no", "reader"), ("alice", "no")):
        call("UserRevokeRole", name=name, role=role)
    call("UserGrantRole", user="alice", role="reader")
    call("RoleDelete", role="reader")
    call("RoleDelete", role="reader")
    call("UserGet", name="alice")
    for name in ("bob", "no", ""):
        call("UserChangePassword", name=name, password="new")
    call("Authenticate", name="bob", password="new")
    call("UserDelete", name="bob")
    call("UserDelete", name="bob")
    call("AuthDisable")
    call("AuthStatus")


def test_every_call_with_authentication(users):
    pair = users.pair
    users.enable()
    call = users.call
    call("root", "RoleAdd", name="root")
    call("root", "RoleAdd", name="reader")
    call("root", "UserAdd", name="alice", password="alice")
    call("root", "UserAdd", name="none", options=authpb.UserAddOptions(no_password=True))
    call("root", "UserGrantRole", user="alice", role="reader")
    for name, password in (("alice", "wrong"), ("alice", ""), ("no", "no"), ("", ""), ("none", ""), ("none", "x")):
        pair.call("Authenticate", name=name, password=password)
    users.log_in("alice")
    call("root", "AuthStatus")
    expected = DIFFERENCES["the status of authentication without the role root"]
    codes = [[a.code for a in users.answers(user, "AuthStatus")] for user in (None, "alice")]
    assert [list(side) for side in zip(*codes, strict=True)] == [expected.reference, expected.ours]
    calls = [
        ("AuthEnable", {}), ("UserList", {}), ("RoleList", {}), ("UserAdd", {"name": "x", "password": "x"}),
        ("UserGet", {"name": "alice"}), ("UserGet", {"name": "root"}), ("UserGet", {"name": ""}), ("UserGet", {"name": "no"}),
        ("RoleGet", {"role": "reader"}), ("RoleGet", {"role": "no"}), ("UserDelete", {"name": "root"}), ("UserDelete", {"name": "no"}),
        ("UserRevokeRole", {"name": "root", "role": "root"}), ("RoleDelete", {"role": "root"}), ("RoleAdd", {"name": "y"}),
        ("RoleGrantPermission", {"name": "reader", "perm": permission(READ, b"a")}), ("UserChangePassword", {"name": "x", "password": "z"}),
        ("RoleRevokePermission", {"role": "reader", "key": b"a"}), ("UserGrantRole", {"user": "x", "role": "y"}), ("RoleDelete", {"role": "y"}),
        ("AuthDisable", {}),
    ]
    for user in (None, "alice", "root"):
        for method, fields in calls:
            call(user, method, **fields)
    pair.call("AuthEnable")
    pair.call("Range", metadata=[("token", "abcdefghijklmnop.1")], key=b"a")
    users.log_in("root")


def test_tokens(users):
    users.enable()
    pair = users.pair
    for token in ("x", "abcdefghijklmnop.1", "abc.def.ghi", ".", "1", "a.b"):
        for key in ("token", "authorization"):
            for method, fields in (("Put", {"key": b"a"}), ("Range", {"key": b"a"}), ("Range", {"key": b"a", "serializable": True})):
                pair.call(method, metadata=[(key, token)], **fields)
    for key in ("token", "authorization"):
        got = pair.call("Range", metadata=lambda side: [(key, users.tokens[side.label, "root"])], key=b"a")
        assert got.code == "OK"
    expected = DIFFERENCES["a token behind the word Bearer"]
    answers = pair.answers("Range", metadata=lambda side: [("authorization", "Bearer " + users.tokens[side.label, "root"])], key=b"a")
    assert [a.code for a in answers] == [expected.reference, expected.ours]


def test_an_empty_token(users):
    users.enable()
    expected = DIFFERENCES["an empty token"]
    assert [a.code for a in users.pair.answers("Range", metadata=[("token", "")], key=b"a")] == [expected.reference, expected.ours]


def test_a_watch_of_all_later_keys_with_permission_for_one(users):
    """CVE-2026-73499, which the random cases found too."""
    users.enable()
    users.call("root", "UserAdd", name="alice", password="alice")
    users.call("root", "RoleAdd", name="reader")
    users.call("root", "RoleGrantPermission", name="reader", perm=permission(READ, b"a"))
    users.call("root", "UserGrantRole", user="alice", role="reader")
    users.log_in("alice")
    assert not users.watch("alice", b"a", b"").get("canceled")
    expected = DIFFERENCES["a watch of all later keys with permission for one"]
    assert [bool(first.get("canceled")) for first in users.watches("alice", b"a", b"\0")] == [expected.reference, expected.ours]


def test_a_changed_password_ends_the_tokens_of_the_user(users):
    users.enable()
    users.call("root", "UserAdd", name="alice", password="alice")
    users.log_in("alice")
    users.call("alice", "UserGet", name="alice")
    users.call("root", "UserChangePassword", name="alice", password="new")
    users.call("alice", "UserGet", name="alice")
    users.pair.call("Authenticate", name="alice", password="alice")
    users.log_in("alice", "new")
    users.call("root", "UserDelete", name="alice")
    users.call("alice", "UserGet", name="alice")


def test_signed_tokens(tmp_path):
    """Each server accepts the tokens of the other: members of a cluster share the key."""
    (tmp_path / "secret").write_text("a secret for the signatures of tokens")
    pair = Pair(flags=[*WITH_USERS, "--auth-token", f"jwt,sign-method=HS256,priv-key={tmp_path}/secret,ttl=10m"]).start()
    try:
        users = Users(pair)
        users.enable()
        for reader, writer in (("reference", "ours"), ("ours", "reference")):
            token = users.tokens[writer, "root"]
            assert token.count(".") == 2
            for side in pair.sides:
                if side.label == reader:
                    side.client.call("Put", key=b"a", metadata=[("token", token)])
        got = pair.call("Range", metadata=[("token", "a.b.c")], key=b"a")
        assert got.code == "UNAUTHENTICATED"
        # The token names the revision of the users for which it was made.
        users.call("root", "RoleAdd", name="r")
        expected = DIFFERENCES["a signed token after a change of other users"]
        assert [a.code for a in users.answers("root", "Range", key=b"a")] == [expected.reference, expected.ours]
        users.log_in("root")
        assert users.call("root", "Range", key=b"a").code == "OK"
    finally:
        pair.close()


def test_role_root(users):
    """Its permissions are not in its row."""
    pair = users.pair
    pair.ok("RoleAdd", name="root")
    expected = DIFFERENCES["the permissions of role root"]
    shown = [[(p.permType, p.key, p.range_end) for p in a.reply.perm] for a in pair.answers("RoleGet", role="root")]
    assert shown == [expected.reference, expected.ours]


def test_calls_about_the_cluster(users):
    """CVE-2026-33413. The reference asks for a user in few of them, and for some errors has no status in 3.5."""
    users.enable()
    users.call("root", "UserAdd", name="alice", password="alice")
    users.log_in("alice")
    users.call("root", "LeaseGrant", ID=9, TTL=1000)
    users.call("root", "Put", key=b"secret", lease=9)
    expected = DIFFERENCES["calls about the cluster without permission"]
    for method, fields in (
        ("Status", {}), ("MemberList", {}), ("Alarm", {}), ("Alarm", {"action": "DEACTIVATE", "alarm": "NOSPACE"}), ("Compact", {"revision": 1}),
        ("Defragment", {}), ("Hash", {}), ("HashKV", {}), ("MoveLeader", {"targetID": 5}), ("Downgrade", {"action": "VALIDATE", "version": "3.5"}),
        ("MemberAdd", {"peerURLs": ["http://127.0.0.1:1"]}), ("MemberRemove", {"ID": 1}), ("MemberPromote", {"ID": 1}), ("LeaseGrant", {"TTL": 100}),
        ("LeaseLeases", {}), ("LeaseRevoke", {"ID": 9}), ("LeaseTimeToLive", {"ID": 9, "keys": True}),
    ):
        name = method + ("" if not fields.get("action") == "DEACTIVATE" else " change")
        ours = [users.answers(user, method, **fields)[1].code for user in (None, "alice")]
        assert ours == list(expected.ours[name]), name


def test_transactions_with_hidden_requests(users):
    """CVE-2026-33343 and CVE-2026-44283."""
    users.enable()
    users.call("root", "UserAdd", name="alice", password="alice")
    users.call("root", "RoleAdd", name="writer")
    users.call("root", "RoleGrantPermission", name="writer", perm=permission(WRITE, b"w"))
    users.call("root", "UserGrantRole", user="alice", role="writer")
    users.call("root", "LeaseGrant", ID=9, TTL=1000)
    users.call("root", "Put", key=b"secret", lease=9)
    users.log_in("alice")
    expected = DIFFERENCES["permissions of requests inside transactions"]
    for operation in (ops.txn(success=[ops.get(b"secret")]), ops.put(b"w", prev_kv=True), ops.put(b"w", lease=9)):
        answers = users.answers("alice", "Txn", success=[operation])
        assert [a.code for a in answers] == [expected.reference, expected.ours], operation


def test_the_order_of_many_permissions(users):
    """It decides which permission a later grant changes, so that members of both kinds need the same."""
    draw = random.Random(f"{SEED}/permissions")
    pair = users.pair
    for role, keys in (("few keys", 3), ("many keys", 40)):
        pair.ok("RoleAdd", name=role)
        for _ in range(150):
            kind = draw.choice([READ, WRITE, READWRITE])
            perm = permission(kind, b"%02d" % draw.randrange(keys), b"z%d" % draw.randrange(30))
            grant(pair.call, role, perm)
        pair.ok("RoleGet", role=role)


def test_a_permission_is_lowered(users):
    """etcd #21845: the reference keeps the earlier entry if it is not the first with its start key."""
    users.pair.ok("RoleAdd", name="app")
    for kind, end in ((READ, b""), (READWRITE, b"b"), (READ, b"b")):
        users.pair.ok("RoleGrantPermission", name="app", perm=permission(kind, b"a", end))
    kinds = [[one.permType for one in found.reply.perm if one.range_end] for found in users.pair.answers("RoleGet", role="app")]
    assert kinds == [[READWRITE, READ], [READ]]
    users.pair.restart_fresh()


@pytest.mark.parametrize("number", repetitions(8))
def test_ranges_that_end_before_they_begin(users, number):
    """Whether the reference allows one depends on the shape of its tree of permissions."""
    draw = random.Random(f"{SEED}/backward/{number}")
    users.enable()
    users.call("root", "UserAdd", name="app", password="app")
    for role in ("r0", "r1", "r2"):
        users.call("root", "RoleAdd", name=role)
        users.call("root", "UserGrantRole", user="app", role=role)
        for start in draw.sample(range(30), 7):
            end = draw.choice([b"", b"%02d" % (start + 1), b"%02d" % (start + 4)])
            users.call("root", "RoleGrantPermission", name=role, perm=permission(draw.choice([READ, WRITE, READWRITE]), b"%02d" % start, end))
    users.log_in("app")
    for _ in range(150):
        end, key = sorted(b"%02d" % draw.randrange(33) for _ in range(2))
        users.call("app", draw.choice(["Range", "DeleteRange"]), key=key, range_end=end)


def test_a_name_that_is_not_utf_8(users):
    expected = DIFFERENCES["a name that is not UTF-8"]
    for method in ("UserAdd", "RoleAdd"):
        answers = users.pair.each(lambda side: answer(lambda: side.client.raw(UNARY[method][0], b"\x0a\x02a\xff")))
        assert [a.code for a in answers] == [expected.reference, expected.ours]
    # The official list has the name, which this program cannot read.
    users.pair.restart_fresh()


# Random cases.

KEYS = [b"a", b"a\0", b"aa", b"ab", b"b", b"ba", b"bb", b"c"]
WORLDS = 28
REQUESTS = 190


class Draw:
    """Draws users, roles and requests over few keys, so that permissions and requests often touch."""

    def __init__(self, seed):
        self.random = random.Random(seed)

    def interval(self) -> tuple[bytes, bytes]:
        """Never an end before its beginning: see `test_ranges_that_end_before_they_begin`."""
        draw = self.random
        start = draw.randrange(len(KEYS))
        kind = draw.random()
        if kind < 0.45 or start == len(KEYS) - 1:
            return KEYS[start], b""
        if kind < 0.6:
            return KEYS[start], b"\0"
        return KEYS[start], draw.choice(KEYS[start + 1:])

    def permission(self):
        return permission(self.random.choice([READ, WRITE, READWRITE, READWRITE]), *self.interval())

    def operation(self):
        """Nothing that the reference does not check in a transaction, see `test_transactions_with_hidden_requests`."""
        key, end = self.interval()
        kind = self.random.random()
        if kind < 0.4:
            return ops.put(key, b"t")
        if kind < 0.8:
            return ops.get(key, end)
        return ops.delete(key, end, prev_kv=self.random.random() < 0.5)

    def request(self):
        draw = self.random
        key, end = self.interval()
        kind = draw.random()
        if kind < 0.3:
            return "Range", {"key": key, "range_end": end, "serializable": draw.random() < 0.5}
        if kind < 0.5:
            return "Put", {"key": key, "value": b"v", "prev_kv": draw.random() < 0.3, "lease": draw.choice([0, 0, 0, 501, 502])}
        if kind < 0.65:
            return "DeleteRange", {"key": key, "range_end": end, "prev_kv": draw.random() < 0.4}
        if kind < 0.88:
            compare = [ops.compare("VERSION", "GREATER", self.interval()[0], 0)] if draw.random() < 0.4 else []
            branches = [[self.operation()] if draw.random() < 0.7 else [] for _ in range(2)]
            return "Txn", {"compare": compare, "success": branches[0], "failure": branches[1]}
        if kind < 0.91:
            return "LeaseRevoke", {"ID": draw.choice([501, 502])}
        if kind < 0.94:
            return "LeaseGrant", {"ID": draw.choice([501, 502]), "TTL": 1000}
        # See `test_a_watch_of_all_later_keys_with_permission_for_one`.
        return "Watch", {"key": key, "range_end": b"" if end == b"\0" else end}


def change(draw, users):
    """An administrator changes a role or a user in the middle of everything."""
    kind = draw.random.random()
    role, user = draw.random.choice(["r0", "r1", "r2"]), draw.random.choice(["u0", "u1", "u2", "u3"])
    if kind < 0.4:
        grant(functools.partial(users.call, "root"), role, draw.permission())
    elif kind < 0.6:
        key, end = draw.interval()
        users.call("root", "RoleRevokePermission", role=role, key=key, range_end=end)
    elif kind < 0.8:
        users.call("root", "UserGrantRole", user=user, role=role)
    else:
        users.call("root", "UserRevokeRole", name=user, role=role)


@pytest.mark.parametrize("number", repetitions(WORLDS))
def test_random_permissions(users, number):
    draw = Draw(f"{SEED}/users/{number}")
    users.enable()
    for role in ("r0", "r1", "r2"):
        users.call("root", "RoleAdd", name=role)
        for _ in range(draw.random.randint(0, 4)):
            grant(functools.partial(users.call, "root"), role, draw.permission())
    names = ["u0", "u1", "u2", "u3"]
    for name in names:
        users.call("root", "UserAdd", name=name, password=name)
        for role in draw.random.sample(["r0", "r1", "r2"], draw.random.randint(0, 2)):
            users.call("root", "UserGrantRole", user=name, role=role)
        users.log_in(name)
    allowed = 0
    for _ in range(REQUESTS):
        if draw.random.random() < 0.06:
            change(draw, users)
        user = draw.random.choice([*names, *names, *names, "root", None])
        method, fields = draw.request()
        if method == "Watch":
            allowed += not users.watch(user, **fields).get("canceled")
        elif user is None and method in ("LeaseGrant", "LeaseRevoke"):
            continue  # test_calls_about_the_cluster
        else:
            allowed += users.call(user, method, **fields).code == "OK"
    # Neither may be the only answer: the cases would show nothing.
    assert 0.05 * REQUESTS < allowed < 0.95 * REQUESTS, allowed
