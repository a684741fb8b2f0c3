"""What clients see through two proxies and directly is one history, whatever fails between them. First, tests of the check itself."""

import contextlib

import pytest

from etcdtest.cluster import Watching
from etcdtest.pair import SEED
from etcdtest.partition import Network, Unavailable
from etcdtest.proxy import Proxy
from operations import Client, Operation, Violation, check


def put(revision, value, begun, ended, **fields):
    return Operation("c", "put", b"k", begun, value, revision=revision, ended=ended, changed=ended is not None, **fields)


def read(revision, value, begun, ended, kind="read", **fields):
    return Operation("c", kind, b"k", begun, value, revision=revision, ended=ended, **fields)


EVENTS = [(2, b"k", b"1"), (3, b"k", b"2"), (4, b"k", None)]
WRITES = [put(2, b"1", 1, 2), put(3, b"2", 3, 4), Operation("c", "delete", b"k", 5, revision=4, ended=6, changed=True)]


def test_a_history_with_answers_in_order_passes():
    check([*WRITES, read(2, b"1", 2.5, 9), read(4, None, 7, 8), read(2, b"1", 7, 8, "serializable", seen=2)], EVENTS)
    unanswered = [put(0, b"1", 1, None), *WRITES[1:]]
    check(unanswered, EVENTS)
    check([put(0, b"0", 1, None), *WRITES], EVENTS)


@pytest.mark.parametrize("operations, events", [
    ([*WRITES, read(2, b"1", 7, 8)], EVENTS),
    ([*WRITES, read(3, b"1", 3, 8)], EVENTS),
    ([*WRITES, read(2, b"1", 7, 8, "serializable", seen=3)], EVENTS),
    ([*WRITES, put(5, b"3", 7, 8)], EVENTS),
    (WRITES, [*EVENTS, (5, b"k", b"2")]),
    ([put(0, b"1", 1, None), *WRITES[1:]], [*EVENTS, (5, b"k", b"1")]),
    ([put(2, b"1", 5, 6), put(3, b"2", 3, 4), WRITES[2]], EVENTS),
    ([*WRITES, Operation("c", "swap", b"k", 1, b"3", expected=2, revision=5, ended=9, changed=True)], [*EVENTS, (5, b"k", b"3")]),
    ([*WRITES, Operation("c", "swap", b"k", 1, b"3", expected=2, revision=2, ended=9)], EVENTS),
], ids=["an old answer", "a wrong value", "back behind what the client has seen", "a lost write", "a repeated write",
        "a write repeated without an answer", "a write before its request", "a condition that did not hold", "a condition that held"])
def test_what_no_order_explains_is_found(operations, events):
    with pytest.raises(Violation):
        check(operations, events)


@pytest.fixture
def two_proxies(clusters):
    """A cluster of three and two proxies, each in a network namespace of its own, and the network between them."""
    try:
        network = Network(5)
    except Unavailable as reason:
        pytest.skip(f"no network namespaces here: {reason}")
    cluster = clusters("ours", "ours", "ours", start=False)
    with contextlib.ExitStack() as stack:
        stack.callback(network.close)
        network.inhabit(cluster.members)
        # Without the flag, a serializable read may go back in time when only a member that lags can be reached.
        proxies = [stack.enter_context(Proxy("grpc", cluster, "--experimental-serializable-ordering")) for _ in range(2)]
        for proxy, namespace, address in zip(proxies, network.namespaces[3:], network.addresses[3:], strict=True):
            proxy.host, proxy.prefix = address, ["ip", "netns", "exec", namespace]
        cluster.start()
        for proxy in proxies:
            proxy.start()
        yield cluster, proxies, network
        for member in cluster.members:
            member.close()


def test_clients_of_two_proxies_and_of_the_members_see_one_history(two_proxies):
    cluster, (one, other), network = two_proxies
    clients = [Client(f"{label}{number}", server, serializable, SEED + number)
               for label, server, serializable in (("one", one, True), ("other", other, True), ("direct", cluster.members[0], False))
               for number in range(2)]
    through_one, through_other, direct = clients[:2], clients[2:4], clients[4:]
    watches = [Watching(server, start=2) for server in (one, other)]

    def go_on(*groups):
        for client in [client for group in groups for client in group]:
            client.wait_for(15)

    go_on(through_one, through_other, direct)
    leader = cluster.leader()
    # Between a proxy and the member that leads, in both directions and in one.
    network.part(one, leader)
    network.cut(leader, other)
    go_on(through_one, through_other, direct)
    network.heal()
    # Between clients and a proxy, whose answers are lost.
    network.cut(one, network.machine)
    go_on(through_other, direct)
    network.heal()
    go_on(through_one)
    one.kill()
    go_on(through_other, direct)
    one.start()
    other.pause()
    go_on(through_one, direct)
    other.resume()
    go_on(through_other)
    # The member that the direct clients use stays.
    others = cluster.members[1:]
    others[0].kill()
    go_on(through_one, through_other, direct)
    others[0].start()
    cluster.wait_health()
    others[1].pause()
    go_on(through_one, through_other, direct)
    others[1].resume()
    # A member that answers, but has lost the others.
    for member in others[1:] + cluster.members[:1]:
        network.part(others[0], member)
    go_on(through_one, through_other, direct)
    network.heal()
    cluster.wait_health()
    go_on(through_one, through_other, direct)
    for client in clients:
        client.stop()
    last = cluster.leader().put(b"last").header.revision
    truth = Watching(cluster.leader(), start=2)
    for watching in (truth, *watches):
        watching.wait(last)
        watching.close()
    for watching in watches:
        assert watching.order == truth.order and watching.events == truth.events
    events = [(revision, key, None if kind else value) for revision, [(kind, key, value, *_)] in truth.events.items() if key != b"last"]
    operations = [operation for client in clients for operation in client.operations]
    check(operations, events)
    print(f"{len(operations)} operations, {sum(one.ended is not None for one in operations)} answered, {len(events)} events")
