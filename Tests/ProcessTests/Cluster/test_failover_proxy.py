"""The member that has a call of etcd-proxy fails, and the proxy's client gets the call's result. `KILLS=500` is the long run."""

import base64
import concurrent.futures
import contextlib
import json
import random
import time

import pytest

from counters import KILLS, Counters
from etcdtest import metrics, ops
from etcdtest.pair import SEED, answer, http
from etcdtest.proxy import Proxy
from etcdtest.relay import Relay, Trap
from etcdtest.rpc import UNARY
from etcdtest.waiting import until

# The proxy needs up to so long after a member's start until it can recover the calls to it.
COVERED_SECONDS = 1


class Front:
    """A cluster of three behind a proxy. With `relayed`, a relay between the proxy and each member can lose a call or its answer."""

    def __init__(self, cluster, stack: contextlib.ExitStack, relayed: bool):
        self.cluster = cluster
        self.relays = {stack.enter_context(contextlib.closing(Relay(member.client_port))): member for member in cluster.members if relayed}
        self.proxy = stack.enter_context(Proxy("grpc", [relay.address for relay in self.relays] or cluster)).start()
        self.client = stack.enter_context(contextlib.closing(self.proxy.connect()))
        self.covered_at = {}
        self.wait_serving(*cluster.members)

    def metric(self, name: str) -> float:
        return sum(metrics.values(self.proxy.get("/proxy/metrics")[2], name).values())

    @property
    def recovered(self) -> float:
        return self.metric("etcd_swift_proxy_calls_recovered_total")

    def wait_serving(self, *returned) -> None:
        self.cluster.wait_health()
        until(lambda: self.metric("etcd_swift_proxy_members_serving") == 3, self.proxy.log_tail, pause=0.02)
        self.covered_at |= dict.fromkeys(returned, time.monotonic() + COVERED_SECONDS)

    def covered(self) -> list:
        return [member for member, moment in self.covered_at.items() if moment <= time.monotonic()]

    def bring_back(self, member) -> None:
        member.resume() if member.running() else member.start()
        self.wait_serving(member)

    def interrupt(self, call, trap: Trap, has_run, freeze=False):
        """Makes the call, and kills or freezes the member that got it when `has_run(another member)` is true. Returns what the call returns."""
        until(lambda: len(self.covered()) == 3, "the proxy to know all members")
        for relay in self.relays:
            relay.trap = trap
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            result = pool.submit(call)
            victim = self.relays[until(lambda: trap.sprung_at, "the call to reach a member", pause=0.005)]
            until(lambda: has_run(self.cluster.others(victim)[0]), "the call to run", pause=0.005)
            victim.freeze() if freeze else victim.kill()
            concurrent.futures.wait([result])
        trap.sprung_at.break_connections()
        self.bring_back(victim)
        return result.result()

    def lose_answer(self, method: str, has_run, freeze=False, **fields):
        request = UNARY[method][1](**fields)
        return self.interrupt(lambda: self.client.call(method, request), Trap((request.SerializeToString(),)), has_run, freeze)


@pytest.fixture
def fronts(clusters):
    with contextlib.ExitStack() as stack:
        yield lambda relayed: Front(clusters("ours", "ours", "ours"), stack, relayed)


@pytest.fixture
def front(fronts):
    return fronts(relayed=True)


def leases(member) -> list[int]:
    return [one.ID for one in member.call("LeaseLeases").leases]


@pytest.mark.bounded(300 + 5 * KILLS)
def test_counters_through_the_proxy_lose_nothing_and_get_no_error_while_any_member_is_killed_or_frozen(fronts):
    front, draw = fronts(relayed=False), random.Random(f"{SEED}/failover")
    # A freeze takes much longer than a kill.
    fates = ["killed"] * KILLS + ["frozen"] * max(2, KILLS // 20)
    draw.shuffle(fates)
    until(front.covered, "the proxy to know the members")
    with Counters(front.cluster, [front.proxy]) as counters:
        for number, fate in enumerate(fates):
            counters.go_on()
            # Every other time it is the leader, however long that has to be waited for.
            wanted = [front.cluster.leader()] if number % 2 else front.cluster.members
            victim = draw.choice(until(lambda wanted=wanted: [one for one in front.covered() if one in wanted], "a member that the proxy knows"))
            victim.kill() if fate == "killed" else victim.freeze()
            counters.go_on()
            assert not counters.errors, f"after failure {number + 1}: {victim} was {fate}\n{front.proxy.log_tail()}"
            front.bring_back(victim)
    counters.check()
    assert not counters.errors
    print(f"{front.recovered:.0f} calls were recovered")


def test_the_lost_answer_to_a_change_of_keys_comes_from_another_member(front):
    first = front.client.call("Put", key=b"key", value=b"first").header.revision
    put = front.lose_answer("Put", lambda member: member.get(b"key") == b"second", key=b"key", value=b"second", prev_kv=True)
    assert (put.header.revision, put.prev_kv.value) == (first + 1, b"first")
    swap = front.lose_answer(
        "Txn", lambda member: member.get(b"key") == b"third", freeze=True,
        compare=[ops.compare("VALUE", "EQUAL", b"key", b"second")], success=[ops.put(b"key", b"third"), ops.get(b"key")])
    assert swap.succeeded and swap.header.revision == first + 2 and swap.responses[1].response_range.kvs[0].version == 3
    deleted = front.lose_answer("DeleteRange", lambda member: member.get(b"key") is None, key=b"key", prev_kv=True)
    assert (deleted.header.revision, deleted.deleted, deleted.prev_kvs[0].value) == (first + 3, 1, b"third")
    assert front.cluster.same_hash() == first + 3 and front.recovered == 3


def test_the_lost_answer_to_any_other_change_comes_from_another_member(front):
    """A second execution of each of these calls would be an error, or have another result."""
    granted = front.lose_answer("LeaseGrant", leases, TTL=54321)
    assert granted.TTL == 54321 and leases(front.cluster.leader()) == [granted.ID]
    front.lose_answer("LeaseRevoke", lambda member: not leases(member), ID=granted.ID)
    front.lose_answer("RoleAdd", lambda member: member.call("RoleList").roles, name="a new role")
    for _ in range(2):
        revision = front.client.call("Put", key=b"key").header.revision
    front.lose_answer(
        "Compact", lambda member: member.answer("Range", key=b"key", revision=revision - 1).code == "OUT_OF_RANGE", revision=revision, physical=True)
    alarm = {"memberID": front.cluster.any().id, "alarm": "NOSPACE"}
    front.client.call("Alarm", action="ACTIVATE", **alarm)
    disarmed = front.lose_answer("Alarm", lambda member: not member.call("Alarm").alarms, action="DEACTIVATE", **alarm)
    assert [one.memberID for one in disarmed.alarms] == [alarm["memberID"]]
    assert front.recovered == 5


def test_the_lost_answer_to_a_json_call_comes_from_another_member(front):
    first = front.client.call("Put", key=b"key", value=b"first").header.revision
    key, old, new = (base64.b64encode(text).decode() for text in (b"key", b"first", b"second"))
    body = json.dumps({"key": key, "value": new, "prev_kv": True}).encode()
    status, _, text = front.interrupt(
        lambda: http(front.proxy.endpoint + "/v3/kv/put", "POST", body), Trap((b"second", new.encode())),
        lambda member: member.get(b"key") == b"second")
    assert status == 200, text
    assert (json.loads(text)["header"]["revision"], json.loads(text)["prev_kv"]["value"]) == (str(first + 1), old)
    assert front.cluster.same_hash() == first + 1


def test_a_call_that_the_member_never_read_runs_once_at_another(front):
    put = front.interrupt(lambda: front.client.call("Put", key=b"never read"), Trap((b"never read",), loses_request=True), lambda member: True)
    assert put.header.revision == front.cluster.same_hash() == 2


def test_an_answer_that_is_too_large_to_be_kept_is_an_error_and_nothing_runs_twice(front):
    first = front.client.call("Put", key=b"key", value=b"v" * 100_000).header.revision
    got = answer(lambda: front.lose_answer("Put", lambda member: member.get(b"key") == b"small", key=b"key", value=b"small", prev_kv=True))
    assert got.code == "UNAVAILABLE", got
    assert front.cluster.same_hash() == first + 1


def test_a_member_that_is_only_slow_gives_the_answer_that_no_other_has_kept(fronts):
    front = fronts(relayed=False)
    keys = [b"key%d" % number for number in range(3)]
    for key in keys:
        front.client.call("Put", key=key, value=b"v" * 100_000)
    until(lambda: len(front.covered()) == 3, "the proxy to know all members")
    slow = front.cluster.others(front.cluster.leader())[0]
    slow.freeze()
    # Members get the calls in turn, so the frozen one gets one of them.
    puts = [front.client.unary("Put").future(UNARY["Put"][1](key=key, value=b"small", prev_kv=True)) for key in keys]
    until(lambda: front.metric("etcd_swift_proxy_members_serving") == 2, "the proxy to leave the member out")
    slow.resume()
    assert [len(put.result().prev_kv.value) for put in puts] == [100_000] * 3
