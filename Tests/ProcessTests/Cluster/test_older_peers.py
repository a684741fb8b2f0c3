"""A member does not begin to serve beside an upstream release that checks fewer permissions, if some user could tell the difference."""

import pytest

import following
from etcdtest.cluster import PROGRAMS
from etcdtest.waiting import until
from test_doctor import finds

OLDER = "3.5.16"
QUICK = {"heartbeat": 50, "election": 500, "flags": ["--bcrypt-cost=4", "--strict-reconfig-check=false"]}
RISK = f"reports etcd {OLDER}"
ALLOW = {"ETCD_UNSAFE_ALLOW_OLDER_PEERS": "true"}


def add_users(member, role_of_app="app", enables=True):
    member.call("RoleAdd", name="app")
    for name, role in (("root", "root"), ("app", role_of_app)):
        member.call("UserAdd", name=name, password=name)
        member.call("UserGrantRole", user=name, role=role)
    if enables:
        member.call("AuthEnable")


def as_root(member, method, **fields):
    return until(lambda: member.call(method, metadata=[("token", member.call("Authenticate", name="root", password="root").token)], **fields),
                 member.log_tail)


def install(member, kind):
    member.stop()
    member.drop_client()
    member.binary, member.kind = PROGRAMS[kind], kind


def files(member) -> dict:
    return {path: (path.stat().st_mtime_ns, path.is_file() and path.read_bytes()) for path in [member.data, *member.data.rglob("*")]}


def check_refusal(member):
    message = following.refusal(member, RISK)
    assert all(way in message for way in ("3.4.44, 3.5.30 or 3.6.11", "replace them with etcd-swift together", *ALLOW)), message


def test_a_refused_import_changes_no_file_and_the_setting_accepts_the_risk(clusters):
    cluster = clusters(OLDER, OLDER, OLDER, **QUICK)
    first, second, last = cluster.members
    add_users(last)
    install(last, "ours")
    before = files(last)
    check_refusal(last)
    assert files(last) == before
    install(last, OLDER)
    as_root(last.start(), "Put", key=b"k")

    install(last, "ours")
    last.environment = dict(ALLOW)
    as_root(last.start(), "Put", key=b"k")
    # A member that has served needs the setting no more.
    last.stop()
    last.environment = {}
    following.said(last.start(), RISK)
    finds([last], {"older-peers": "m1 m2", "mixed-versions": "m3"}, "--user=root:root", seconds=5)

    # Our members report 3.6.0, and are no older peers.
    for member in (first, second):
        install(member, "ours")
    for member in (first, second):
        member.spawn()
    for member in (first, second):
        member.wait_ready()
        assert "reports etcd" not in member.log()
    until(lambda: last.metric("etcd_swift_older_peers") == 0, last.log_tail)


def test_a_silent_peer_blocks_nothing(clusters):
    cluster = clusters(OLDER, OLDER, OLDER, **QUICK)
    silent, *others = cluster.members
    add_users(silent)
    for member in others:
        as_root(member, "Put", key=b"k")
    silent.freeze()
    for member in others:
        # Without a quorum, upstream etcd can hang when it is asked to stop.
        member.kill()
        install(member, "ours")
    for member in others:
        member.spawn()
    for member in others:
        member.wait_ready()
    as_root(others[0], "Put", key=b"k")
    silent.resume()
    following.said(others[0], RISK)
    as_root(others[0], "Put", key=b"k")


@pytest.mark.parametrize("role_of_app, enables", [("root", True), ("app", False)])
def test_nothing_is_refused_if_every_user_may_do_everything(clusters, role_of_app, enables):
    cluster = clusters(OLDER, OLDER, **QUICK)
    imported, joining = cluster.members[1], cluster.announce("ours", learner=True)
    add_users(imported, role_of_app, enables)
    install(imported, "ours")
    for member in (imported, joining):
        assert "reports etcd" not in member.start().log()


@pytest.mark.parametrize("learner", [False, True])
def test_a_member_that_joins_is_refused_at_each_start_until_it_has_served(clusters, learner):
    cluster = clusters(OLDER, OLDER, **QUICK)
    joining = cluster.announce("ours", learner)
    # The entry that adds the member comes before the users.
    add_users(cluster.members[0])
    for _ in range(2):
        check_refusal(joining)
    joining.environment = dict(ALLOW)
    joining.start().stop()
    joining.environment = {}
    following.said(joining.start(), RISK)


def test_an_import_that_has_missed_the_users_is_refused_when_it_has_caught_up(clusters):
    # A member that finds no leader for three election timeouts serves what it has, so these timeouts are not shortened.
    cluster = clusters(OLDER, OLDER, OLDER, flags=QUICK["flags"])
    late = cluster.followers()[0]
    install(late, "ours")
    add_users(cluster.leader())
    for _ in range(2):
        check_refusal(late)
    install(late, OLDER)
    as_root(late.start(), "Put", key=b"k")


def test_an_import_whose_peers_start_later_is_refused_at_each_start_until_it_has_served(clusters):
    cluster = clusters(OLDER, OLDER, OLDER, **QUICK)
    early, *others = cluster.members
    add_users(early)
    for member in others:
        member.stop()
    install(early, "ours")
    early.spawn()
    until(lambda: '"to":"serving"' in early.log(), early.log_tail)
    for member in others:
        member.spawn()
    assert early.wait_exit() != 0 and RISK in early.log()
    check_refusal(early)
    early.environment = dict(ALLOW)
    as_root(early.start(), "Put", key=b"k")
    until(lambda: early.metric("etcd_swift_older_peers"), early.log_tail)
    early.stop()
    early.environment = {}
    as_root(early.start(), "Put", key=b"k")
