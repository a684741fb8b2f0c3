"""An operator's steps and accidents in a drawn order. After each, every pod is a ready voter with all acknowledged writes.

DRAWS=n runs so many seeds from SEED on, each with STEPS steps. The seed also chooses Helm 3 or 4, and whether there are backups.
"""

import os
import random

import pytest

from installation import BACKUPS, WAIT

FIRST = int(os.environ.get("SEED") or 0)
DRAWS = int(os.environ.get("DRAWS") or 6)
STEPS = int(os.environ.get("STEPS") or 3)
SCALES = [1, 2, 3, 3, 3, 4, 5]


class Operator:
    def __init__(self, etcd, seed: int):
        self.etcd = etcd
        self.random = random.Random(seed)
        self.values = BACKUPS if seed % 3 == 0 else {}

    def choices(self) -> list:
        count = self.etcd.replicas
        steps = [self.upgrade, self.restart, self.scale, self.stop_and_start, self.roll_back, self.reinstall, self.delete_pods]
        if count > 1:
            steps += [self.lose_majority, self.shrink_beside_dead_pod]
        if count > 2:
            steps += [self.lose_minority, self.lose_volume_during_update]
        if self.values:
            steps += [self.restore, self.restore]
        return steps

    def some_pods(self, least: int, most: int) -> list[int]:
        return self.random.sample(range(self.etcd.replicas), self.random.randint(least, most))

    def upgrade(self):
        self.etcd.upgrade({"replicaCount": self.random.choice(SCALES), "logLevel": self.random.choice(["info", "warn"])})

    def restart(self):
        self.etcd.kubectl("rollout", "restart", "statefulset/etcd")

    def scale(self):
        self.etcd.scale(self.random.choice(SCALES))

    def stop_and_start(self):
        self.etcd.scale(0)
        self.etcd.settle()
        self.scale()

    def roll_back(self):
        self.etcd.upgrade({"replicaCount": self.random.choice(SCALES)}, flags=self.random.choice([WAIT, ()]))
        self.etcd.helm("rollback", "etcd", 1, *WAIT)

    def reinstall(self):
        count = self.etcd.replicas
        self.etcd.uninstall()
        self.etcd.install(self.values | {"replicaCount": count})

    def delete_pods(self):
        self.etcd.delete_pods(*self.some_pods(1, self.etcd.replicas), is_killed=self.random.random() < 0.5)

    def shrink_beside_dead_pod(self):
        count = self.etcd.replicas
        left = self.random.randrange(1, count)
        self.etcd.crash(self.random.randrange(left, count))
        self.etcd.scale(left)

    def lose_minority(self):
        self.etcd.lose_volumes(*self.some_pods(1, (self.etcd.replicas - 1) // 2))

    def lose_volume_during_update(self):
        self.restart()
        self.etcd.lose_volumes(0)

    def lose_majority(self):
        count = self.etcd.replicas
        self.etcd.lose_majority(*self.some_pods((count + 1) // 2, count - 1))

    def restore(self):
        self.etcd.restore()


@pytest.mark.parametrize("seed", range(FIRST, FIRST + DRAWS))
def test_no_order_of_steps_loses_a_write_or_a_voter(etcd, seed):
    etcd.helm_folder = "helm3" if seed % 2 else "helm"
    operator = Operator(etcd, seed)
    etcd.install(operator.values | {"replicaCount": operator.random.choice([1, 3, 3])})
    for _ in range(STEPS):
        step = operator.random.choice(operator.choices())
        print(f"with {etcd.replicas} pods: {step.__name__}")
        step()
        etcd.settle()
