"""The random node faults that all sequences of a batch share. Each operator reacts according to where its own pods run."""

import collections
import random
import time

from batch import Batch
from nodes import Nodes

from installation import Installation

FAULTS_PER_BATCH = 2


def pods_on(etcd: Installation, workers: list[str]) -> list[int]:
    return [number for number, worker in etcd.placement().items() if worker in workers]


def keeps_majority(etcd: Installation, workers: list[str]) -> bool:
    return len(pods_on(etcd, workers)) * 2 < etcd.replicas


def crowded_pods(etcd: Installation) -> list[int]:
    """Returns the pods that share a worker with another member."""
    placement = etcd.placement()
    counts = collections.Counter(placement.values())
    return [number for number, worker in placement.items() if counts[worker] > 1]


def spread(etcd: Installation) -> None:
    """Leaves one member on each worker. A pod can move only by giving up its local volume."""
    etcd.scale(3)
    etcd.settle()
    for _ in range(2):
        if crowded := crowded_pods(etcd):
            etcd.lose_volumes(crowded[-1])
            etcd.settle()
    assert not crowded_pods(etcd)


def prepare_for_drains(etcd: Installation) -> None:
    # An evicted pod cannot leave its local volume, so the disruption budget would never let a second member leave the same worker.
    if crowded_pods(etcd):
        spread(etcd)


def prepare_for_notice_without_api(etcd: Installation, workers: list[str]) -> None:
    # Without the API server, a member cannot tell a shutdown from an update. Once another member has stopped, it stays while the majority needs it.
    has_several_members = len(pods_on(etcd, workers)) > 1
    if has_several_members and not keeps_majority(etcd, workers):
        spread(etcd)


def prepare_for_loss(etcd: Installation, workers: list[str]) -> None:
    has_survivor = len(pods_on(etcd, workers)) < etcd.replicas
    if not has_survivor:
        spread(etcd)
    if not keeps_majority(etcd, workers):
        # A recovery may lose writes that only the lost members had, so the client stops until `replace_losses`.
        etcd.client.disconnect()
        etcd.check()


def check_survivors(etcd: Installation, workers: list[str]) -> None:
    if keeps_majority(etcd, workers):
        etcd.client.await_writes(3)
        etcd.client.check([etcd.address(number) for number, worker in etcd.placement().items() if worker not in workers])


def replace_losses(etcd: Installation, workers: list[str]) -> None:
    """Gives up all claims on these workers, including the backups' claim and claims beyond the scale."""
    claims = etcd.get("persistentvolumeclaims")["items"]
    lost_claims = {claim["metadata"]["name"] for claim in claims if claim["spec"].get("volumeName", "").endswith(tuple(workers))}
    lost_pods = [number for number in range(etcd.replicas) if f"data-etcd-{number}" in lost_claims]
    other_claims = lost_claims - {f"data-etcd-{number}" for number in lost_pods}
    if lost_pods:
        etcd.abandon(*lost_pods)
    if other_claims:
        etcd.kubectl("delete", "persistentvolumeclaim", *other_claims, "--wait=false")
    if "etcd-backup" in other_claims:
        replace_backup_claim(etcd)
    has_lost_majority = len(lost_pods) * 2 >= etcd.replicas
    if has_lost_majority:
        etcd.recover(lost_pods[0])
    etcd.connect()
    etcd.settle()


def replace_backup_claim(etcd: Installation) -> None:
    etcd.kubectl("delete", "pod", "--selector=app.kubernetes.io/component=backup", "--force")
    etcd.until(lambda: not etcd.get("persistentvolumeclaims?fieldSelector=metadata.name=etcd-backup")["items"], "the backups' claim is deleted")
    etcd.upgrade({"replicaCount": etcd.replicas}, flags=())


class NodeSteps:
    def __init__(self, nodes: Nodes, batch: Batch, seed: int):
        self.nodes = nodes
        self.batch = batch
        self.seed = seed
        self.random = random.Random(seed)

    def faults(self) -> list:
        """Consecutive seeds take their faults from the same shuffled list, so the seeds 3n to 3n + 2 cover all faults."""
        faults = [self.drain_in_turn, self.kill_node, self.cut_node, self.lose_node, self.give_spot_notice, self.lose_two_nodes]
        shuffle, first = divmod(self.seed * FAULTS_PER_BATCH, len(faults))
        random.Random(shuffle).shuffle(faults)
        return faults[first:first + FAULTS_PER_BATCH]

    def take(self, fault) -> None:
        workers = self.random.sample(self.nodes.workers(), 3)
        print(f"{time.strftime('%T')} {fault.__name__}, with the workers in the order {workers}")
        self.batch.each(lambda operator: operator.note(fault.__name__))
        fault(workers)
        self.each(Installation.settle)

    def each(self, action, *arguments) -> None:
        self.batch.each(lambda operator: action(operator.etcd, *arguments))

    def drain_in_turn(self, workers: list[str]) -> None:
        self.each(prepare_for_drains)
        for worker in workers:
            self.nodes.upgrade(worker)

    def kill_node(self, workers: list[str]) -> None:
        self.nodes.kill(workers[0])
        self.end_outage(workers[0])

    def cut_node(self, workers: list[str]) -> None:
        self.nodes.cut(workers[0])
        self.end_outage(workers[0])

    def give_spot_notice(self, workers: list[str]) -> None:
        api_state = self.random.choice(["running", "stopped", "frozen"])
        if api_state != "running":
            self.each(prepare_for_notice_without_api, workers[:1])
        with self.nodes.api_server(api_state):
            self.nodes.give_notice(workers[0])
        self.end_outage(workers[0])

    def end_outage(self, worker: str) -> None:
        self.each(check_survivors, [worker])
        is_long_outage = self.random.random() < 0.5
        if is_long_outage:
            self.nodes.await_eviction(worker)
        self.nodes.bring_back(worker)

    def lose_node(self, workers: list[str]) -> None:
        lost = workers[:1]
        self.each(prepare_for_loss, lost)
        self.nodes.replace(*lost)
        self.each(check_survivors, lost)
        self.nodes.delete(*lost)
        self.each(replace_losses, lost)

    def lose_two_nodes(self, workers: list[str]) -> None:
        lost = workers[:2]
        self.each(prepare_for_loss, lost)
        fault = self.random.choice([self.nodes.kill, self.nodes.cut])
        fault(*lost)
        self.nodes.await_eviction(*lost)
        self.each(replace_losses, lost)
        self.nodes.bring_back(*lost)
