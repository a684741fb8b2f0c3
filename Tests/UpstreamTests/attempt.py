"""Runs one Go test once, in namespaces of its own, and reads the outcome from its output."""

import enum
import os
import subprocess
import tempfile

from suites import HERE, TREE

# Go's own timer does not cover what a suite does before and after its tests.
GRACE_SECONDS = 20
NAMESPACES = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]


class Outcome(enum.StrEnum):
    PASSED = "passed"
    FAILED = "failed"
    SKIPPED = "skipped"
    NO_PROGRAM = "started no program"


def attempt(test, programs, log):
    seconds = test.suite.test_seconds_max
    isolation = [*NAMESPACES, "sh", HERE / "isolate.sh", TREE, test.package, "timeout", "--signal=KILL", str(seconds + GRACE_SECONDS)]
    command = ["./suite.test", f"-test.run=^{test.function}$", "-test.v", "-test.parallel=1", f"-test.timeout={seconds}s"]
    if test.suite.name == "e2e":
        command.append(f"-bin-dir={programs}")
    # The folder's name is short, because the path of a Unix socket has at most 107 bytes.
    with tempfile.TemporaryDirectory(prefix="") as scratch, log.open("wb") as output:
        variables = environment(test.suite, programs, scratch)
        ended = subprocess.run(isolation + command, env=variables, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
    return outcome_of(test, ended.returncode, log.read_text(errors="replace"))


def environment(suite, programs, scratch):
    return {
        "PATH": os.environ["PATH"],
        "HOME": scratch,
        "TMPDIR": scratch,
        "SUITE_PROGRAMS": str(programs),
        "SUITE_THROUGH_PROXY": "1" if suite.through_proxy else "",
        # Debian's switch. The goroutines that it looks for are the test's own.
        "ETCD_TEST_NO_LEAK_DETECTION": "1",
    }


def outcome_of(test, status, output):
    began = f"=== RUN   {test.function}\n" in output
    if not began:
        return Outcome.FAILED
    if test.suite.launch_notice not in output:
        return Outcome.NO_PROGRAM
    if status != 0:
        return Outcome.FAILED
    skipped = f"--- SKIP: {test.function} " in output
    all_subtests_skipped = f"--- SKIP: {test.function}/" in output and f"--- PASS: {test.function}/" not in output
    return Outcome.SKIPPED if skipped or all_subtests_skipped else Outcome.PASSED
