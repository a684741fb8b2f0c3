"""A member without a quorum gives no outdated answer, and a call that fails there leaves no lock behind."""

import contextlib
import subprocess

import pytest

from etcdtest import paths
from etcdtest.rpc import UNARY
from etcdtest.v2 import KEYS, Connection
from etcdtest.waiting import PATIENCE, until


def status_v2(member, target):
    with contextlib.closing(Connection(member)) as connection:
        return connection.ask("GET", target)[0]


@contextlib.contextmanager
def frozen(members):
    for member in members:
        member.freeze()
    try:
        yield
    finally:
        for member in members:
            member.resume()


def test_a_leader_that_is_cut_off_answers_nothing_about_leases(parted):
    cluster, network = parted
    leader = cluster.leader()
    leader.call("LeaseGrant", ID=1, TTL=600)
    for member in cluster.others(leader):
        network.part(leader, member)
    assert leader.answer("LeaseTimeToLive", ID=2, timeout=20).code == "UNAVAILABLE"
    assert leader.answer("LeaseTimeToLive", ID=1, timeout=20).code == "UNAVAILABLE"
    assert leader.answer("LeaseLeases", timeout=20).code == "UNAVAILABLE"
    network.heal()
    assert [lease.ID for lease in until(lambda: leader.call("LeaseLeases"), leader.log).leases] == [1]


def test_a_v2_read_needs_a_quorum_unless_it_declines_one(three):
    member = three.followers()[0]
    assert status_v2(member, f"{KEYS}/") == 200
    with frozen(three.others(member)):
        assert status_v2(member, f"{KEYS}/?quorum=false") == 200
        for target in (f"{KEYS}/", "/v2/auth/users", "/v2/auth/enable"):
            assert status_v2(member, target) >= 500


@pytest.mark.parametrize("command", ["get", "ls"])
def test_a_v2_command_reads_through_a_quorum_unless_it_declines_one(three, command):
    member = three.followers()[0]
    words = [paths.ETCDCTL, f"--endpoints={member.endpoint}", command, "/missing"]

    def errors(*flags):
        return subprocess.run([*words, *flags], capture_output=True, text=True, timeout=PATIENCE, env={"ETCDCTL_API": "2"}).stderr
    until(lambda: "Key not found" in errors(), errors)
    with frozen(three.others(member)):
        assert "Key not found" in errors("--quorum=false")
        assert "Key not found" not in errors()


def keys_of_lock(member):
    return [pair.key for pair in member.call("Range", key=b"job/", range_end=b"job0").kvs]


@pytest.mark.parametrize("method", ["Lock", "Campaign"])
def test_a_call_that_fails_without_a_quorum_does_not_keep_the_lock(three, method):
    leader = three.leader()
    for lease in (1, 2):
        leader.call("LeaseGrant", ID=lease, TTL=600)
    with frozen(three.others(leader)):
        assert leader.answer(method, name=b"job", lease=1, timeout=60).code != "OK"
    until(lambda: leader.put(b"k"), leader.log)
    leader.call(method, name=b"job", lease=2)
    assert keys_of_lock(leader) == [b"job/2"]


def test_a_retry_with_the_same_lease_keeps_the_lock_that_it_wins(three):
    leader = three.leader()
    leader.call("LeaseGrant", ID=1, TTL=600)
    leader.call("LeaseGrant", ID=2, TTL=600)
    other = three.others(leader)[0]
    with frozen(three.others(leader)):
        assert leader.answer("Lock", name=b"job", lease=1, timeout=60).code != "OK"
    assert until(lambda: other.call("Lock", name=b"job", lease=1), other.log).key == b"job/1"
    assert leader.answer("Lock", name=b"job", lease=2, timeout=3).code == "DEADLINE_EXCEEDED"
    until(lambda: keys_of_lock(leader) == [b"job/1"], lambda: f"only the winner's key, not {keys_of_lock(leader)}")


def test_a_waiter_that_leaves_without_a_quorum_gives_up_its_place(three):
    member = three.followers()[0]
    for lease in (1, 2):
        member.call("LeaseGrant", ID=lease, TTL=600)
    member.call("Lock", name=b"job", lease=1)
    waiter = member.client.unary("Lock").future(UNARY["Lock"][1](name=b"job", lease=2))
    until(lambda: len(keys_of_lock(member)) == 2, "the waiter's key")
    with frozen(three.others(member)):
        until(lambda: "no leader" in member.answer("Put", key=b"k").details, "the member to give up its leader")
        waiter.cancel()
        assert member.answer("Put", key=b"k").code == "UNAVAILABLE"
    until(lambda: keys_of_lock(member) == [b"job/1"], "the waiter's key to be deleted")
