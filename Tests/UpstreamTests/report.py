"""Compares the results of etcd-swift with those of etcd, and with the table of exceptions."""

import collections

from attempt import Outcome
from exceptions import FAILS_ON_ETCD
from suites import SUITES


class Report:
    def __init__(self, tests, ours, etcd, kinds):
        self.ours = ours
        self.etcd = etcd
        self.kinds = kinds
        judged = {Outcome.PASSED, Outcome.FAILED}
        self.counted = [test for test in tests if ours.outcome(test) in judged or etcd.outcome(test) in judged]
        self.uncounted = [test for test in tests if test not in self.counted]

    def counts(self):
        yield f"{'suite':12}{'tests':>7}{'etcd passes':>13}{'etcd-swift passes':>19}{'both pass':>11}  not counted"
        for suite in SUITES:
            tests = [test for test in self.counted if test.suite == suite]
            with_etcd = {test for test in tests if self.etcd.outcome(test) == Outcome.PASSED}
            with_ours = {test for test in tests if self.ours.outcome(test) == Outcome.PASSED}
            others = collections.Counter(self.ours.outcome(test) for test in self.uncounted if test.suite == suite)
            others_text = ", ".join(f"{count} {outcome}" for outcome, count in sorted(others.items()))
            yield f"{suite.name:12}{len(tests):7}{len(with_etcd):13}{len(with_ours):19}{len(with_etcd & with_ours):11}  {others_text}"

    def notes(self):
        for test in self.counted:
            passed = self.ours.outcome(test) == Outcome.PASSED
            if passed and test.name in self.kinds:
                yield f"passed although it has a row: {test.name}"
            if passed and Outcome.FAILED in self.ours.attempts(test):
                yield f"passed only when repeated: {test.name}"
            if passed and self.etcd.outcome(test) == Outcome.FAILED:
                yield f"failed only on etcd: {test.name}"

    def failures(self):
        if not self.counted:
            yield "no test has run against the programs"
        for test in self.counted:
            if self.ours.outcome(test) == Outcome.PASSED:
                continue
            kind = self.kinds.get(test.name)
            row_is_wrong = kind == FAILS_ON_ETCD and self.etcd.outcome(test) == Outcome.PASSED
            if kind is None or row_is_wrong:
                yield f"{test.name} {self.ours.outcome(test)}, and on etcd it {self.etcd.outcome(test)}: see {self.ours.folder / test.name}"
