"""Random sequences that run concurrently, each with its own installation."""

import concurrent.futures
import traceback
from collections.abc import Callable

from operator_steps import Operator

from installation import Installation


class Batch:
    def __init__(self, seeds: range):
        self.operators = [Operator(Installation(), seed) for seed in seeds]
        self.failed_seeds: list[int] = []

    def each(self, action: Callable[[Operator], object]) -> None:
        """Runs the action for all sequences, and waits for them. A sequence that fails is reported and removed, and the others continue."""
        assert self.operators, f"all sequences have failed: {self.failed_seeds}"
        with concurrent.futures.ThreadPoolExecutor(len(self.operators)) as threads:
            calls = {threads.submit(action, operator): operator for operator in self.operators}
            for call in concurrent.futures.as_completed(calls):
                if error := call.exception():
                    self._fail(calls[call], error)

    def _fail(self, operator: Operator, error: BaseException) -> None:
        self.failed_seeds.append(operator.seed)
        print(f"seed {operator.seed} has failed:", "".join(traceback.format_exception(error)), operator.etcd.diagnosis(), sep="\n")
        self._remove(operator)

    def _remove(self, operator: Operator) -> None:
        print(f"seed {operator.seed} in {operator.etcd.namespace}:", *operator.history, sep="\n    ")
        self.operators.remove(operator)
        operator.etcd.close()

    def close(self) -> None:
        for operator in list(self.operators):
            self._remove(operator)
