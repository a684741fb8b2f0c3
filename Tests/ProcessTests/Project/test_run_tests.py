"""`make test`'s own program: what it prints of suites that run side by side, and its closing line."""

import csv
import importlib.util
import os
import shutil
import signal
import subprocess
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


def test_no_step_starts_after_ctrl_c():
    script = """if True:
        import runpy, sys
        runner = runpy.run_path(".ci/run-tests.py")
        first = runner["Step"]("first", ["sh", "-c", "echo running; exec sleep 600"])
        sys.exit(runner["main"]([[[first, runner["Step"]("second", ["true"])]]]))"""
    with subprocess.Popen([sys.executable, "-c", script], cwd=paths.ROOT, stdout=subprocess.PIPE, text=True, start_new_session=True) as process:
        assert "running\n" in iter(process.stdout.readline, "")
        os.killpg(process.pid, signal.SIGINT)
        printed = process.stdout.read()
    assert process.returncode == 1 and "interrupted" in printed and "=== second" not in printed


def test_a_step_that_cannot_be_started_fails_the_run(runner, capfd, tmp_path):
    lanes = [[step(runner, "suite", 1, passed=1)], [runner.Step("missing", [str(tmp_path / "python")])]]
    assert runner.main([lanes]) == 1
    told = capfd.readouterr().out
    assert "FileNotFoundError" in told and "failed: missing" in told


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


@pytest.fixture
def suite(runner, tmp_path, capfd):
    """Runs a suite that consists of one test file and one other step. Returns the status and the summary."""
    (tmp_path / "Tests").mkdir()
    shutil.copy(paths.ROOT / "Tests/pytest.ini", tmp_path / "Tests")
    (tmp_path / "Tests/Support").symlink_to(paths.ROOT / "Tests/Support")
    runner.ROOT = tmp_path
    runner.LOGS = tmp_path / "log"

    def run(name, tests, is_rerun=False):
        (tmp_path / "Tests/test_sample.py").write_text(f"import pytest\n{tests}\n")
        runner.SUITES[name] = [[[runner.pytest_step("sample", "Tests/test_sample.py")], [step(runner, "other", 1, passed=10)]]]
        status = runner.run_suite(name, is_rerun)
        return status, capfd.readouterr().out.partition("This ran in")[2]
    return run


@pytest.mark.parametrize(("name", "reason", "expected"), [
    ("test", "no Docker engine", 0), ("test-system", "no Docker engine", 1), ("test-system", "only `make test-long` runs it", 0)])
def test_a_skip_is_reported_and_fails_the_system_tests_unless_it_is_listed(suite, name, reason, expected):
    status, summary = suite(name, f"def test_a(): pass\ndef test_b(): pytest.skip({reason!r})")
    assert status == expected and reason in summary


def test_an_unlisted_skip_of_a_swift_test_fails(runner):
    skipping = runner.Step("unit", ["echo", '➜ Test "imports" skipped: "needs upstream etcd"\nTest run with 2 tests'], runner.swift_counts)
    assert runner.main([[[skipping]]]) == 0
    assert runner.main([[[skipping]]], has_strict_skips=True) == 1


def test_a_rerun_repeats_only_the_failed_tests(suite, runner):
    status, summary = suite("test", "def test_a(): pass\ndef test_b(): assert False")
    assert status == 1 and "make test-failed" in summary
    assert (runner.LOGS / "times/sample.tsv").read_text().endswith("\ttest_sample.py\n")
    status, summary = suite("test", "def test_a(): pass\ndef test_b(): pass", is_rerun=True)
    assert (status, summary.splitlines()[-1]) == (0, "1 passed, 0 failed, 0 skipped")
    assert not runner.RunRecord.load(runner.LOGS / "test.json").remaining


def test_a_rerun_repeats_all_tests_of_an_interrupted_step(suite):
    assert suite("test", "def test_a(): assert False\ndef test_b(): raise KeyboardInterrupt")[0] == 1
    assert suite("test", "def test_a(): pass\ndef test_b(): pass", is_rerun=True)[1].endswith("\n2 passed, 0 failed, 0 skipped\n")


def test_a_rerun_does_not_wait_for_a_step_that_has_passed(runner, tmp_path):
    runner.LOGS = tmp_path
    for is_rerun, status in ((False, 1), (True, 0)):
        first, second = step(runner, "first", 1, passed=1), step(runner, "second", 1, passed=1, status=status)
        second.after = first
        runner.SUITES["test"] = [[[first], [second]]]
        assert runner.run_suite("test", is_rerun) == status


@pytest.mark.parametrize("suite", ["test", "test-system"])
def test_on_one_core_no_step_waits_for_a_later_one(runner, monkeypatch, suite):
    monkeypatch.setattr(runner.os, "cpu_count", lambda: 1)
    order = []
    monkeypatch.setattr(runner, "run_lane", lambda steps, say, results: order.extend(steps))
    runner.main(runner.SUITES[suite])
    assert [step.name for index, step in enumerate(order) if step.after not in (None, *order[:index])] == []


@pytest.mark.parametrize("workers", ["0", "1"])
def test_the_cpu_time_of_a_file_includes_its_running_and_exited_programs(tmp_path, workers):
    burn = "import time\nwhile time.process_time() < 0.5: pass\nprint(flush=True)\nimport sys\nsys.stdin.read()"
    start = f"subprocess.Popen([sys.executable, '-c', {burn!r}], stdin=subprocess.PIPE, stdout=subprocess.PIPE)"
    bodies = {"exited": f"{start}.communicate()", "running": f"sys.kept = {start}; sys.kept.stdout.readline()", "waiting": "time.sleep(0.5)"}
    for name, body in bodies.items():
        (tmp_path / f"test_{name}.py").write_text(f"import subprocess, sys, time\ndef test_a(): {body}\n")
    command = [sys.executable, "-m", "pytest", "-p", "ci_plugin", "-n", workers, "--file-times=times.tsv"]
    subprocess.run(command, cwd=tmp_path, env=os.environ | {"PYTHONPATH": str(paths.ROOT / "Tests/Support")}, check=True)
    with (tmp_path / "times.tsv").open() as table:
        busy = {row["file"] for row in csv.DictReader(table, delimiter="\t") if float(row["CPU seconds"]) >= 0.4}
    assert busy == {"test_exited.py", "test_running.py"}


@pytest.mark.parametrize("failing", ["test", "test-system", "neither"])
def test_ci_runs_both_suites_at_the_same_time_and_fails_if_one_fails(tmp_path, failing):
    for folder in (".ci", "Sources/Scripts"):
        (tmp_path / folder).mkdir(parents=True)
    shutil.copy(paths.ROOT / ".ci/run", tmp_path / ".ci")
    os.mkfifo(tmp_path / "pipe")
    # Opening the pipe blocks each suite until the other one runs.
    meet = 'if [ "$1" = test ]; then : >pipe; else : <pipe; fi'
    for name, text in {"make": f'{meet}\necho "ran $1."\n[ "$1" != {failing} ]', "Sources/Scripts/setup.sh": ""}.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{text}\n")
        (tmp_path / name).chmod(0o755)
    done = subprocess.run(["bash", tmp_path / ".ci/run"], env={"PATH": f"{tmp_path}:{os.defpath}"}, capture_output=True, text=True)
    assert "ran test.\nran test-system.\n" in done.stdout
    assert (done.returncode != 0, f"=== make {failing} has failed" in done.stdout) == (failing != "neither", failing != "neither")


@pytest.mark.parametrize("name", ["test", "test-system"])
def test_a_failed_setup_leaves_no_result_of_an_earlier_run(tmp_path, name):
    shutil.copy(paths.ROOT / "Makefile", tmp_path)
    for folder in ("Sources/Scripts", ".build/log"):
        (tmp_path / folder).mkdir(parents=True)
    (tmp_path / "Sources/Scripts/setup.sh").write_text("#!/bin/sh\nexit 1\n")
    (tmp_path / "Sources/Scripts/setup.sh").chmod(0o755)
    for suffix in ("json", "summary"):
        (tmp_path / f".build/log/{name}.{suffix}").touch()
    assert subprocess.run(["make", name], cwd=tmp_path, env={"PATH": os.defpath}, capture_output=True).returncode != 0
    assert list((tmp_path / ".build/log").iterdir()) == []
