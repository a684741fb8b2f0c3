"""Random procedures around a revert to a disk image, after each step of which no member may have keys of two histories.

Upstream etcd mixes them, so there is no comparison. Instead, the value of each key lists the keys that its writer has seen.
"""

import base64
import contextlib
import random

from etcdtest import paths

from . import calls
from .fleet import Fleet
from .network import in_own_network
from .steps import Step, parse

# A step that a cluster refuses for so long is left out. A slow machine can only hide a fault here.
STEP_SECONDS = 5
READ_SECONDS = 1
# The writes of a step `write`. The reverted side must be able to overtake the log of the other side.
WRITES = 4


def draw(seed: int) -> list[Step]:
    """The only voter has a learner when its image is taken. Both the cluster that continues and the reverted voter then change their members."""
    chance = random.Random(seed)
    lines = ["static m0", "add m1 at=m0 learner", "write m0", "image m0"]
    lines += chance.choice([["start m0"], ["start m0"], []])
    growth = ["promote m1 at=m0", "add m2 at=m0 learner", "promote m2 at=m0"][:chance.choice([0, 1, 3, 3])]
    others = "m1 m2" if len(growth) == 3 else "m1"
    lines += [*growth, "write m0", "stop m0"]
    if len(growth) == 3:
        lines += ["write m1", *chance.choice([[], [], ["remove m0 at=m1"]])]
    lines += chance.choice([["boot m0", "keep m0", f"stop {others}", "keep m0"], [f"stop {others}", "boot m0"]])
    lines += ["write m0"] * chance.randint(1, 6)
    lines += chance.choice([[], ["add m3 at=m0", "write m3"], ["add m3 at=m0", "write m3", "remove m0 at=m3"], ["start m0"]])
    for machine in chance.sample(others.split(), len(others.split())):
        lines += [f"start {machine}", "write m0", "write m3"]
    return parse("; ".join([*lines, "write m1", "write m0"]))


def _encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def _read(machine: str, is_local: bool) -> dict[str, list[str]]:
    """The keys in the order of their writes, each with the keys that its writer has seen."""
    request = {"key": "AA==", "range_end": "AA==", "serializable": is_local, "sort_target": "CREATE", "sort_order": "ASCEND"}
    pairs = calls.call(machine, "kv/range", request, READ_SECONDS).get("kvs", [])
    return {base64.b64decode(pair["key"]).decode(): base64.b64decode(pair.get("value", "")).decode().split() for pair in pairs}


class _Run:
    def __init__(self, fleet: Fleet):
        self.fleet = fleet
        self.acknowledged: set[str] = set()

    def write(self, machine: str, step_number: int) -> None:
        for number in range(WRITES):
            key = f"k{step_number}-{number}-{machine}"
            seen = calls.repeat(lambda: _read(machine, is_local=False), STEP_SECONDS)
            calls.call(machine, "kv/put", {"key": _encoded(key), "value": _encoded(" ".join(seen))}, STEP_SECONDS)
            self.acknowledged.add(key)

    def take(self, step: Step, number: int) -> None:
        if step.verb == "keep":
            calls.repeat(lambda: self.need_decision(step.asked), STEP_SECONDS)
            calls.keep_side(step.asked)
        elif step.verb != "write":
            self.fleet.do(step, "first", STEP_SECONDS)
        elif step.asked in self.fleet.running():
            self.write(step.asked, number)

    @staticmethod
    def need_decision(machine: str) -> None:
        if calls.service_status(machine, READ_SECONDS) != "fenced":
            raise calls.Refused(f"{machine} is not fenced")

    def mixture(self, machine: str) -> str | None:
        """A write that was not acknowledged may have been applied after the next writer's read."""
        keys = _read(machine, is_local=True)
        for position, (key, seen) in enumerate(keys.items()):
            earlier = set(list(keys)[:position])
            if strange := (set(seen) - earlier) | (earlier & self.acknowledged) - set(seen):
                return f"{machine} has {key}, but differs from the writer of that key in {' '.join(sorted(strange))}"
        return None

    def first_fault(self, steps: list[Step]) -> str | None:
        for number, step in enumerate(steps, 1):
            with contextlib.suppress(calls.Refused):
                self.take(step, number)
            for machine in self.fleet.running():
                with contextlib.suppress(calls.Refused):
                    if fault := self.mixture(machine):
                        return f"after step {number}, '{step}': {fault}"
        return None if self.acknowledged else "no write was acknowledged"


def first_fault(steps: list[Step]) -> str | None:
    def run() -> str | None:
        with contextlib.closing(Fleet(paths.OURS, paths.OUR_UTL)) as fleet:
            return _Run(fleet).first_fault(steps)

    return in_own_network(run)
