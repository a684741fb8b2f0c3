"""`make test`'s own program: what it prints of suites that run side by side, and its closing line."""

import importlib.util
import sys

import pytest

from etcdtest import paths


@pytest.fixture
def runner(monkeypatch):
    spec = importlib.util.spec_from_file_location("run_tests", paths.ROOT / ".ci/run-tests.py")
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    # More lanes than this machine may have cores.
    monkeypatch.setattr(module.os, "cpu_count", lambda: 8)
    return module


def step(runner, name, lines, passed=0, failed=0, skipped=0, status=0, needed=False):
    """Prints its name `lines` times."""
    text = f"import sys, time\nfor _ in range({lines}): print('line of {name}'); time.sleep(0.002)\nsys.exit({status})"
    return runner.Step(name, [sys.executable, "-c", text], lambda output: (passed, failed, skipped), needed)


def test_the_output_of_suites_side_by_side_is_not_mixed(runner, capfd):
    lanes = [[step(runner, "a", 60, passed=1), step(runner, "b", 20, passed=2)], [step(runner, "c", 40, passed=3, skipped=1)], [step(runner, "d", 90, passed=4)]]
    assert runner.main([lanes]) == 0
    told = capfd.readouterr().out.splitlines()
    order = [line[-1] for line in told if line.startswith("line of")]
    assert len(order) == 210
    changes = [name for name, before in zip(order, [None, *order]) if name != before]
    assert sorted(changes) == ["a", "b", "c", "d"] and changes[:2] == ["a", "b"]
    assert told[-1] == "10 passed, 0 failed, 1 skipped"


def test_the_closing_line_counts_a_broken_step_as_a_failure(runner, capfd):
    stages = [[[step(runner, "suite", 1, passed=5, failed=2, status=1), step(runner, "crash", 1, passed=3, status=1)]]]
    assert runner.main(stages) == 1
    assert capfd.readouterr().out.splitlines()[-2:] == ["failed: suite, crash", "8 passed, 3 failed, 0 skipped"]


def test_nothing_runs_after_a_step_that_all_others_need(runner, capfd):
    stages = [[[step(runner, "build", 1, status=1, needed=True), step(runner, "suite", 1, passed=1)]], [[step(runner, "more", 1, passed=1)]]]
    assert runner.main(stages) == 1
    told = capfd.readouterr().out
    assert "line of suite" not in told and "line of more" not in told
    assert told.splitlines()[-1] == "0 passed, 1 failed, 0 skipped"


@pytest.mark.parametrize("status", [0, 1])
def test_a_step_waits_for_the_build_in_another_lane(runner, capfd, status):
    build, suite = step(runner, "build", 100, passed=1, status=status, needed=True), step(runner, "suite", 1, passed=1)
    suite.after = build
    assert runner.main([[[build], [suite]]]) == status
    assert ("line of suite" in capfd.readouterr().out) == (status == 0)


def test_a_suite_without_tests_is_a_failure(runner, capfd):
    assert runner.main([[[step(runner, "empty", 1)]]]) == 1
    assert capfd.readouterr().out.splitlines()[-1] == "0 passed, 1 failed, 0 skipped"


def test_a_passing_test_is_not_printed_for_the_word_error_in_its_name(runner):
    passing = runner.PassingTests()
    assert passing.has('◇ Test case passing 1 argument head → "HTTP/1.1 200 OK\n')
    assert passing.has(': x" to "a malformed head is an error" started.\n')
    assert not passing.has("Fatal error: stopped here\n")


def test_the_reasons_of_failures_are_repeated_at_the_end(runner, capfd, tmp_path):
    lines = [
        "◇ Test case passing 1 argument text → \"A: b", "A: c", "\" to \"reads\" started.",
        "✘ Test \"reads\" recorded an issue at ReadTests.swift:3:4: Issue recorded", "↳ it read nothing",
        "◇ Test case passing 1 argument text → \"A: b", "Fatal error: stopped here",
        "FAILED Tests/ProcessTests/Project/test_run_tests.py::test_y - AssertionError: 1 != 2",
    ]
    (tmp_path / "output").write_text("\n".join(lines) + "\n")
    suite = runner.Step("suite", ["sh", "-c", f"cat {tmp_path}/output; exit 1"], lambda output: (1, 2, 0))
    assert runner.main([[[suite]]]) == 1
    printed, closing = capfd.readouterr().out.split("=== suite: exit 1")
    assert "A: c" not in printed and "Fatal error: stopped here" in printed
    assert [line in closing for line in lines] == [False, False, False, True, True, False, False, True]
