"""Compares both programs on one sequence, and tells a fault from a race that either program can lose."""

import dataclasses

from etcdtest import paths

from . import cache
from .oracle import Outcome, run_on_etcd
from .steps import Step, text_of
from .trial import Fault, Result, run_on_ours

ATTEMPTS = 3
# In a repetition, etcd gets this many times as long to reach its lasting state.
SLOWNESS = 4


@dataclasses.dataclass
class Comparison:
    steps: list[Step]
    # Of each attempt. All but the last have a fault.
    results: list[Result]

    @property
    def fault(self) -> Fault | None:
        return self.results[-1].fault

    @property
    def is_unsteady(self) -> bool:
        return not self.fault and len(self.results) > 1

    def report(self) -> str:
        shown = self.results[0] if self.is_unsteady else self.results[-1]
        return "\n    ".join([f"'{text_of(self.steps)}'", *shown.trace])


def outcomes_of_etcd(steps: list[Step], is_repetition: bool = False) -> list[Outcome]:
    outcomes = None if is_repetition else cache.load(steps)
    if not outcomes:
        outcomes = run_on_etcd(steps, SLOWNESS if is_repetition else 1)
        cache.store(steps, outcomes)
    return outcomes


def compare(steps: list[Step], patience: float, attempts: int = ATTEMPTS, must_serve=()) -> Comparison:
    """A fault counts if each attempt shows one, against a new run of etcd. Who wins an election, for example, is chance in both."""
    logs = paths.BUILD / "failed" / f"procedure-{cache.digest(steps)}"
    comparison = Comparison(steps, [])
    for attempt in range(attempts):
        outcomes = outcomes_of_etcd(steps, is_repetition=attempt > 0)
        comparison.results.append(run_on_ours(steps, outcomes, patience, logs, must_serve))
        if not comparison.fault:
            break
    return comparison
