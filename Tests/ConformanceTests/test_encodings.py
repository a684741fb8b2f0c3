"""Every valid encoding of a request means the same to an upstream member, which reads it from the log, as to the member that has proposed it."""

import random

import pytest

from etcdtest.encodings import WAYS, Encoder
from etcdtest.pair import SEED, WITH_USERS, answer
from etcdtest.rpc import UNARY
from etcdtest.users import READWRITE, permission
from etcdtest.waiting import until
from test_random import KEYS, Source

PROPOSED = ("Put", "DeleteRange", "Txn", "Compact", "LeaseGrant", "LeaseRevoke")
REQUESTS_PER_WAY = 50


def send(member, encoder: Encoder, method: str, **fields):
    path, request, response = UNARY[method]
    return answer(lambda: response.FromString(member.client.raw(path, encoder.encode(request(**fields)))))


def stored(member) -> list:
    return list(member.call("Range", key=b"\0", range_end=b"\0").kvs)


@pytest.fixture
def mixed(clusters):
    cluster = clusters("ours", "3.5.16", flags=WITH_USERS)
    cluster.move_leader(cluster.members[0])
    return cluster


def test_an_upstream_member_applies_every_encoding_as_ours_does(clusters, mixed):
    ours, upstream = mixed.members
    # This member gets the canonical encodings. Its setting makes it refuse the same failing transactions as a member of a mixed cluster.
    (plain,) = clusters("ours", flags=["--keep-bbolt"]).members
    for ways in [*([way] for way in WAYS), WAYS, WAYS]:
        source = Source(f"{SEED}/encodings/{ways}/{ours.revision}")
        encoder = Encoder(source.random, ways)
        for _ in range(REQUESTS_PER_WAY):
            source.revision = ours.revision
            method, fields, _ = source.request()
            if method not in PROPOSED:
                method, fields = "Put", {"key": source.random.choice(KEYS), "value": b"1"}
            if method == "LeaseGrant":
                fields["TTL"] = 3600
            assert send(ours, encoder, method, **fields).code == plain.answer(method, **fields).code, (ways, method, fields)
            assert stored(upstream) == stored(ours) == stored(plain), (ways, method, fields)
        # See the difference "the hash after a key was deleted and put in one revision".
        for member in (ours, plain):
            member.put(b"last")
        mixed.same_hash()


def test_users_and_roles_are_the_same_in_every_encoding(mixed):
    ours, upstream = mixed.members
    encoder = Encoder(random.Random(SEED))
    for name in (f"name{number}" for number in range(10)):
        changes = [
            ("RoleAdd", {"name": name}),
            ("UserAdd", {"name": name, "options": {"no_password": True}}),
            ("UserGrantRole", {"user": name, "role": name}),
            ("RoleGrantPermission", {"name": name, "perm": permission(READWRITE, b"a")}),
            ("RoleGrantPermission", {"name": name, "perm": permission(READWRITE, b"b", b"c")}),
            ("RoleRevokePermission", {"role": name, "key": b"a"})]
        for method, fields in changes:
            assert send(ours, encoder, method, **fields).code == "OK", (method, fields)
        for member in (ours, upstream):
            assert list(until(lambda member=member, name=name: member.call("RoleGet", role=name), name).perm) == [permission(READWRITE, b"b", b"c")]
            assert list(member.call("UserGet", name=name).roles) == [name]
