"""Runs tests against one folder of programs, repeats those that fail, and keeps each attempt's outcome and log."""

import concurrent.futures

from attempt import Outcome, attempt
from suites import UPSTREAM

ATTEMPTS_MAX = 3
# Some tests skip themselves when the machine is too slow.
REPEATED = {Outcome.FAILED, Outcome.SKIPPED}


class Results:
    def __init__(self, name, programs):
        self.name = name
        self.programs = programs
        self.folder = UPSTREAM / "results" / name

    def attempts(self, test):
        record = self._record(test)
        lines = record.read_text().splitlines() if record.exists() else []
        return [Outcome(line) for line in lines]

    def outcome(self, test):
        """That of the last attempt, or None."""
        attempts = self.attempts(test)
        return attempts[-1] if attempts else None

    def forget(self, tests):
        for test in tests:
            for path in (self.folder / test.name).glob("*"):
                path.unlink()

    def complete(self, tests, expected_to_fail, jobs):
        """Makes the attempts that are still missing. Each round runs fewer tests at a time, because many tests assume an idle machine."""
        for earlier_attempts in range(ATTEMPTS_MAX):
            due = [test for test in tests if len(self.attempts(test)) == earlier_attempts]
            if earlier_attempts > 0:
                due = [test for test in due if self.outcome(test) in REPEATED and test.name not in expected_to_fail]
            if due:
                print(f"{self.name}: attempt {earlier_attempts + 1} of {len(due)} tests", flush=True)
            with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
                list(pool.map(self._attempt, due))
            jobs = max(1, jobs // 2)

    def _attempt(self, test):
        record = self._record(test)
        record.parent.mkdir(parents=True, exist_ok=True)
        number = len(self.attempts(test)) + 1
        outcome = attempt(test, self.programs, record.with_name(f"{number}.log"))
        with record.open("a") as lines:
            print(outcome, file=lines)

    def _record(self, test):
        return self.folder / test.name / "outcomes"
