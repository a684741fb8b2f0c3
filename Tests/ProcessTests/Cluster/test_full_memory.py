"""Three members in control groups are filled to the refusal, and then meet random operations and faults. The kernel must kill none of them.

MEMORY_LIMITS lists the limits in MiB, and STEPS is the number of random steps for each.
"""

import contextlib
import os
import random

import grpc
import pytest

from etcdtest.cluster import Cluster
from etcdtest.machine import memory_limit
from etcdtest.pair import SEED, http
from etcdtest.rpc import kv
from etcdtest.waiting import until

LIMITS = [int(text) for text in os.environ.get("MEMORY_LIMITS", "64").split()]
STEPS = int(os.environ.get("STEPS", "25"))
EVERYTHING = {"key": b"\0", "range_end": b"\0"}
BATCH = 128


class Run:
    def __init__(self, cluster: Cluster, groups: contextlib.ExitStack, megabytes: int):
        self.cluster, self.groups, self.megabytes = cluster, groups, megabytes
        self.random = random.Random(SEED + megabytes)
        self.key_bytes = self.random.choice([60, 120, 300])
        self.keys, self.leases, self.v2_keys, self.steps = 0, [], 0, []
        self.voters, self.absent = list(cluster.members), None

    def any_voter(self):
        return self.random.choice([member for member in self.voters if member is not self.absent])

    def limit(self, member) -> None:
        self.groups.enter_context(memory_limit(member, self.megabytes << 20))

    def check_alive(self) -> None:
        dead = [member for member in self.cluster.members if member is not self.absent and not member.running()]
        assert not dead, f"{dead} ended after {self.steps[-5:]}:\n{self.cluster.tails()}"

    def call(self, method: str, **fields):
        """The response, or None if a voter refuses the request for lack of memory. Other failures pass when the cluster has settled."""

        def attempt():
            self.check_alive()
            try:
                return [self.any_voter().call(method, **fields)]
            except grpc.RpcError as error:
                if "no memory for" in error.details() or error.code() in (grpc.StatusCode.NOT_FOUND, grpc.StatusCode.OUT_OF_RANGE):
                    return [None]
                self.steps.append(f"{method}: {error.details()}")
                return None

        return until(attempt, lambda: f"an answer to {method} after {self.steps[-5:]}")[0]

    def name(self, number: int) -> bytes:
        return (b"/k/%09d/" % number).ljust(self.key_bytes, b"x")

    def put(self, numbers, **fields) -> bool:
        operations = [kv.RequestOp(request_put=kv.PutRequest(key=self.name(number), **fields)) for number in numbers]
        return self.call("Txn", success=operations) is not None

    # Ways to fill. Each returns False if it was refused.

    def new_keys(self, lease=0) -> bool:
        self.keys += BATCH
        return self.put(range(self.keys - BATCH, self.keys), value=b"v", lease=lease)

    def history(self) -> bool:
        first = self.random.randrange(self.keys + 1)
        return self.put(range(first, min(first + BATCH, self.keys)), value=b"w")

    def keys_of_a_new_lease(self) -> bool:
        granted = self.call("LeaseGrant", TTL=3600)
        self.leases += [granted.ID] if granted else []
        return granted is not None and self.new_keys(granted.ID)

    def keys_of_the_first_lease(self) -> bool:
        return self.new_keys(self.leases[0]) if self.leases else self.keys_of_a_new_lease()

    def large_value(self) -> bool:
        return self.call("Put", key=b"/large/%d" % self.random.randrange(20), value=bytes(self.random.choice([10**4, 10**5, 10**6]))) is not None

    def v2_key(self) -> bool:
        self.v2_keys += 1
        with contextlib.suppress(OSError):
            return "no memory for" not in http(f"{self.any_voter().endpoint}/v2/keys/d/{self.v2_keys}", "PUT", b"value=" + b"x" * 20_000)[2]
        return True

    def fill(self, ways, weights) -> None:
        self.steps.append(f"fill {weights}")
        while self.random.choices(ways, weights)[0]():
            pass

    def fill_with_everything(self) -> None:
        ways = [self.new_keys, self.history, self.keys_of_a_new_lease, self.keys_of_the_first_lease, self.large_value, self.v2_key]
        self.fill(ways, [self.random.choice([1, 10, 40]) for _ in range(4)] + [1, 2])

    # Other steps

    def delete_a_range(self) -> None:
        first = self.random.randrange(self.keys)
        count = self.random.choice([1000, 20_000, self.keys])
        self.call("DeleteRange", key=self.name(first), range_end=self.name(first + count), prev_kv=count == 1000)

    def revoke(self) -> None:
        if self.leases:
            self.call("LeaseRevoke", ID=self.leases.pop(self.random.choice([0, -1])))

    def compact(self) -> None:
        self.call("Compact", revision=self.revision(), physical=True)

    def revision(self) -> int:
        return self.call("Range", key=b"none").header.revision

    def sort(self) -> None:
        self.call("Range", **EVERYTHING, sort_target="MOD", sort_order="DESCEND", limit=10, keys_only=True)

    def write_large_values_again(self) -> None:
        keys = [row.key for row in self.call("Range", key=b"/large/", range_end=b"/large0", keys_only=True).kvs]
        self.call("Txn", success=[kv.RequestOp(request_put=kv.PutRequest(key=key, ignore_value=True)) for key in keys])

    def snapshot(self) -> None:
        assert sum(len(part.blob) for part in self.cluster.leader().client.snapshot()) > 0

    def defragment(self) -> None:
        self.call("Defragment")

    def miss_some_steps(self, stop, go_on) -> None:
        member = self.random.choice(self.voters)
        stop(member)
        self.absent = member
        self.cluster.leader(among=self.cluster.others(member), other_than=member)
        steps = [self.delete_a_range, self.revoke, self.compact, self.write_large_values_again, self.fill_with_everything]
        for step in self.random.choices(steps, k=3):
            step()
        self.absent = None
        go_on(member)
        self.cluster.same_hash()

    def kill(self) -> None:
        self.miss_some_steps(lambda member: member.kill(), lambda member: member.start())

    def pause(self) -> None:
        self.miss_some_steps(lambda member: member.freeze(), lambda member: member.resume())

    def add_a_learner(self) -> None:
        learner = self.cluster.announce("ours", learner=True)
        self.limit(learner)
        learner.start()
        self.cluster.same_hash()
        self.check_alive()
        self.cluster.remove(learner)
        learner.kill()

    def empty(self) -> None:
        """As the refusal advises. None of this may be refused."""
        self.steps.append("empty")
        for first in range(0, self.keys, 1000):
            assert self.call("DeleteRange", key=self.name(first), range_end=self.name(first + 1000))
        assert self.call("DeleteRange", key=b"/large/", range_end=b"/large0")
        while self.leases:
            self.revoke()
        assert http(f"{self.cluster.leader().endpoint}/v2/keys/d?recursive=true", "DELETE")[0] in (200, 404)
        self.compact()
        assert self.call("Range", **EVERYTHING).count == 0
        self.keys = 0


@pytest.mark.parametrize("megabytes", LIMITS)
def test_a_full_cluster_survives_and_can_be_emptied_and_filled_again(megabytes):
    with contextlib.closing(Cluster(["ours"] * 3, flags=["--unsafe-no-fsync"])) as cluster, contextlib.ExitStack() as groups:
        run = Run(cluster, groups, megabytes)
        for member in cluster.members:
            run.limit(member)
        cluster.start()
        run.fill_with_everything()
        steps = [run.fill_with_everything, run.delete_a_range, run.revoke, run.compact, run.sort, run.write_large_values_again, run.snapshot,
                 run.defragment, run.kill, run.pause]
        for step in [run.add_a_learner, *run.random.choices(steps, k=STEPS), run.fill_with_everything]:
            run.steps.append(step.__name__)
            step()
        cluster.same_hash()
        run.empty()
        until(run.large_value, lambda: f"room after {run.steps[-5:]}")

        def is_filled_again():
            # A follower that lags behind causes refusals that pass.
            run.fill([run.new_keys], [1])
            return run.keys * (run.key_bytes + 70) > (megabytes << 20) // 4

        until(is_filled_again, lambda: f"more than {run.keys} keys fit")
        cluster.same_hash()
        run.check_alive()


def test_members_follow_a_limit_that_is_lowered_while_a_follower_is_stopped():
    with contextlib.closing(Cluster(["ours"] * 3, flags=["--unsafe-no-fsync"])) as cluster, contextlib.ExitStack() as groups:
        files = [groups.enter_context(memory_limit(member, 16 << 30)) for member in cluster.members]
        cluster.start()
        for file in files:
            file.write_text(str(128 << 20))
        for member in cluster.members:
            until(lambda member=member: member.metric("etcd_swift_memory_limit_bytes") == 128 << 20, "the lower limit")
        leader, stopped = cluster.leader(), cluster.followers()[0]
        stopped.freeze()
        for number in range(300):
            leader.put(b"%d" % (number % 10), bytes(10**6))
        stopped.resume()
        # A write at the follower may time out while it catches up.
        cluster.same_hash()
        cluster.check_serving()
