"""`make test-upstream`: runs the Go tests of etcd and Kubernetes against our programs, and against the official etcd of the same release."""

import argparse
import os
import pathlib
import re
import sys

from attempt import Outcome
from exceptions import FAILS_ON_ETCD, kinds_by_test
from report import Report
from results import Results
from suites import BUILD, SUITES, UPSTREAM


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", default="", help="a regular expression for the names of the tests, such as ^e2e/ or TestKVPut$")
    parser.add_argument("--jobs", type=int, default=6, help="how many tests run at a time")
    parser.add_argument("--resume", action="store_true", help="keep the results of etcd-swift from the last run")
    return parser.parse_args()


def our_programs():
    folder = pathlib.Path(os.environ.get("ETCD_PROGRAMS") or BUILD / "dist").resolve()
    for name in ("etcd", "etcdctl", "etcdutl", "etcd-proxy"):
        if not (folder / name).exists():
            sys.exit(f"there is no {folder / name}: run make release, or set ETCD_PROGRAMS")
    return folder


def main():
    options = parse_options()
    if os.geteuid() != 0:
        sys.exit("each test gets its own network namespace: run this as root")
    kinds = kinds_by_test()
    all_tests = [test for suite in SUITES for test in suite.tests()]
    tests = [test for test in all_tests if re.search(options.only, test.name)]

    ours = Results("etcd-swift", our_programs())
    if not options.resume:
        ours.forget(tests)
    ours.complete(tests, expected_to_fail=set(kinds), jobs=options.jobs)

    # These results are kept until build.sh finds that their inputs have changed.
    etcd = Results("etcd", UPSTREAM / "sid/usr/bin")
    failing_on_etcd = {name for name, kind in kinds.items() if kind == FAILS_ON_ETCD}
    with_programs = [test for test in tests if ours.outcome(test) != Outcome.NO_PROGRAM]
    etcd.complete(with_programs, expected_to_fail=failing_on_etcd, jobs=options.jobs)

    for name in sorted(set(kinds) - {test.name for test in all_tests}):
        print(f"has a row, but does not exist: {name}")
    report = Report(tests, ours, etcd, kinds)
    print(*report.notes(), *report.counts(), sep="\n")
    failures = list(report.failures())
    for failure in failures:
        print(f"FAILED: {failure}")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
