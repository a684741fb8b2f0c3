"""Three members on three workers, while workers are drained, fail and disappear."""

import time
import urllib.request

import pytest
from checking_client import encoded
from nodes import NOTICE_SECONDS

from etcdtest import paths
from etcdtest.waiting import PATIENCE

PAUSE_SECONDS_MAX = 2


@pytest.fixture(autouse=True)
def _three_members(nodes, etcd):
    etcd.install()
    assert sorted(etcd.placement().values()) == sorted(nodes.workers())


def others(number: int) -> list[int]:
    return [other for other in range(3) if other != number]


def handovers_to(etcd, number: int) -> int:
    """Counts the elections that this member has won because the leader handed over."""
    with urllib.request.urlopen(f"http://{etcd.address(number)}:2379/debug/timeline", timeout=PATIENCE) as timeline:
        return timeline.read().count(b'"handed-over"')


def assert_serving(etcd, numbers: list[int]) -> None:
    etcd.client.await_writes(5)
    etcd.client.check([etcd.address(number) for number in numbers])


def assert_short_pauses(etcd, since: float) -> None:
    pause = etcd.client.longest_pause(since)
    print(f"the longest pause was {pause:.2f} s")
    assert pause <= PAUSE_SECONDS_MAX


def assert_one_history(etcd) -> None:
    with etcd.client.paused():
        etcd.check()
        request = {"revision": etcd.client.revision}
        answers = [etcd.ask(number, "maintenance/hashkv", request) for number in range(3)]
    assert len({(answer["header"]["cluster_id"], answer["hash"]) for answer in answers}) == 1


@pytest.mark.timed
def test_draining_the_nodes_in_turn_hardly_pauses_writes(nodes, etcd):
    members = etcd.member_ids()
    began = time.monotonic()
    for worker in nodes.workers():
        nodes.upgrade(worker)
    etcd.settle()
    assert_short_pauses(etcd, began)
    assert etcd.member_ids() == members


@pytest.mark.parametrize("fault", ["kill", "cut"])
def test_two_members_serve_while_the_leaders_node_is_away_and_its_member_rejoins(nodes, etcd, fault):
    members = etcd.member_ids()
    leader = etcd.leader()
    worker = etcd.placement()[leader]
    getattr(nodes, fault)(worker)
    assert_serving(etcd, others(leader))
    nodes.await_eviction(worker)
    assert_serving(etcd, others(leader))
    if fault == "cut":
        assert nodes.runs_container_of(etcd.pods()[leader])
    nodes.bring_back(worker)
    etcd.settle()
    assert etcd.member_ids() == members


@pytest.mark.parametrize("symptom", ["unreachable", "unschedulable"])
def test_an_event_names_the_step_that_replaces_the_member_of_a_node_that_is_gone(nodes, etcd, symptom):
    members = etcd.member_ids()
    lost = etcd.leader()
    worker = etcd.placement()[lost]
    replacement = nodes.replace(worker)
    if symptom == "unschedulable":
        # A cloud's controllers do this. The next pod cannot be scheduled, because its claim is bound to the lost node.
        nodes.delete(worker)
        etcd.kubectl("delete", "pod", f"etcd-{lost}", "--force")
    etcd.await_event(lost, f"kubectl delete persistentvolumeclaim data-etcd-{lost}")
    assert_serving(etcd, others(lost))
    if symptom == "unreachable":
        nodes.delete(worker)
    etcd.abandon(lost)
    etcd.settle()
    assert etcd.placement()[lost] == replacement
    assert len(etcd.member_ids() & members) == 2


def test_a_recovery_takes_precedence_over_two_members_that_kept_serving_while_cut_off(nodes, etcd):
    old_pods = [etcd.pods()[number] for number in (0, 1)]
    workers = [pod["spec"]["nodeName"] for pod in old_pods]
    with etcd.client.paused():
        etcd.check()
        nodes.cut(*workers)
    put = (paths.BUILD / "dist/etcdctl", f"--endpoints={etcd.address(0)}:2379", f"--user=root:{etcd.client.password}", "put", "written/apart", "yes")
    etcd.until(lambda: nodes.run_on(workers[0], *put), "the old majority accepts a write")
    nodes.delete(*workers)
    etcd.abandon(0, 1)
    etcd.recover(0)
    etcd.settle()
    assert all(map(nodes.runs_container_of, old_pods))
    nodes.heal(*workers)
    etcd.until(lambda: not any(map(nodes.runs_container_of, old_pods)), "the old members stop")
    nodes.repair()
    etcd.settle()
    assert_one_history(etcd)
    assert encoded("written/apart") not in etcd.client.keys()


def test_two_nodes_that_return_with_their_volumes_join_the_recovered_cluster(nodes, etcd):
    placement = etcd.placement()
    workers = [placement[1], placement[2]]
    with etcd.client.paused():
        etcd.check()
        nodes.kill(*workers)
    nodes.await_eviction(*workers)
    etcd.scale(1)
    etcd.kubectl("delete", "pod", "etcd-1", "etcd-2", "--force")
    etcd.recover(0)
    etcd.settle()
    nodes.bring_back(*workers)
    etcd.scale(3)
    etcd.settle()
    assert_one_history(etcd)
    for number in (1, 2):
        assert len(list(etcd.volume(number).glob("data.until-*/member/wal"))) == 1


@pytest.mark.timed
@pytest.mark.parametrize(("notice", "api_server"), [("drain", "running"), ("shutdown", "running"), ("shutdown", "frozen"), ("shutdown", "stopped")])
def test_the_leader_on_a_spot_node_hands_over_and_stops_within_the_notice(nodes, etcd, notice, api_server):
    leader = etcd.leader()
    worker = etcd.placement()[leader]
    survivor = others(leader)[0]
    handovers = {number: handovers_to(etcd, number) for number in others(leader)}
    # Without the API server, the Service keeps sending some connections to the lost node.
    etcd.client.address = etcd.address(survivor)
    with nodes.api_server(api_server):
        began = time.monotonic()
        if notice == "drain":
            nodes.drain(worker, NOTICE_SECONDS)
            nodes.kill(worker)
        else:
            nodes.give_notice(worker)
        print(f"the node was off after {time.monotonic() - began:.1f} s")
        etcd.client.await_writes(5)
        assert_short_pauses(etcd, began)
    assert any(handovers_to(etcd, number) > count for number, count in handovers.items())
    nodes.bring_back(worker)
    etcd.connect()
    etcd.settle()
