"""The random steps and accidents that affect a single installation."""

import random
import time

from installation import BACKUPS, WAIT

SCALES = [1, 2, 3, 3, 3, 4, 5]


class Operator:
    def __init__(self, etcd, seed: int):
        self.etcd = etcd
        self.seed = seed
        self.history: list[str] = []
        self.random = random.Random(seed)
        self.values = BACKUPS if seed % 3 == 0 else {}

    def install(self) -> None:
        self.etcd.helm_folder = "helm3" if self.seed % 2 else "helm"
        self.etcd.install(self.values | {"replicaCount": self.random.choice([1, 3, 3])})

    def take_steps(self, count: int) -> None:
        for _ in range(count):
            step = self.random.choice(self.choices())
            self.note(step.__name__)
            step()
            self.etcd.settle()

    def note(self, step: str) -> None:
        self.history.append(f"{time.strftime('%T')} {step}, with the pods {self.etcd.placement()}")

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
