"""`make help`, `make test MODULE=…`, and the scripts behind the longer recipes."""

import json
import os
import re
import shutil
import subprocess
import sys

import pytest

from etcdtest import paths, releases

# These tests run below another make, whose flags and variables must not reach the commands.
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith(("MAKE", "MFLAGS"))}


def run(*command, **variables):
    return subprocess.run(command, cwd=paths.ROOT, env=ENVIRONMENT | variables, capture_output=True, text=True)


def test_the_help_has_one_short_line_for_each_target_in_four_groups():
    lines = run("make", "help").stdout.splitlines()
    targets = re.findall(r"(?m)^([a-z0-9-]+):", (paths.ROOT / "Makefile").read_text())
    assert [line.split()[0] for line in lines if line.startswith("  ")] == [name for name in targets if name != "help"]
    assert [line for line in lines if line.isalpha()] == ["Run", "Test", "Release", "Maintain"]
    assert max(map(len, lines)) <= 90


def test_the_help_of_a_target_shows_only_its_own_variables():
    text = run("make", "help-restore").stdout
    assert re.findall(r"(?m)^  ([A-Z]+)=", text) == ["FILE", "AT", "MEMBER"]
    unknown = run("make", "help-nonsense")
    assert unknown.returncode != 0 and '"nonsense"' in unknown.stderr


@pytest.mark.parametrize(("name", "target"), [
    ("Raft", "RaftTests"), ("EtcdSystem", "PlatformTests"), ("Etcd", "EtcdTests"), ("EtcdClientCore", "ClientTests"), ("TOML", "FormatTests"),
    ("ProjectTests", "ProjectTests"),
])
def test_a_module_selects_its_test_target(name, target):
    assert run(sys.executable, ".ci/unit_test_target.py", name).stdout == f"{target}\n"


def test_an_unknown_module_fails_with_a_list_of_the_modules():
    done = run("make", "test", "MODULE=raft")
    assert done.returncode != 0 and 'MODULE is "raft"' in done.stderr
    folders = {folder.name for folder in (paths.ROOT / "Sources/Core").iterdir()}
    assert folders <= set(re.findall(r"\w+", done.stderr))


def test_a_module_without_unit_tests_fails():
    done = run("make", "test", "MODULE=DiscoveryService")
    assert done.returncode != 0 and "has no unit tests" in done.stderr


def test_the_build_of_one_test_target_has_only_what_it_imports(tmp_path):
    done = run("swift", "package", "--scratch-path", tmp_path, "dump-package", ETCD_ONLY_TEST_TARGET="LeaseTests")
    assert done.returncode == 0, done.stderr
    targets = {target["name"] for target in json.loads(done.stdout)["targets"] if target["type"] != "system"}
    assert targets == {"LeaseTests", "Lease", "EtcdWire", "EtcdWireAdmin", "EtcdWireCore", "EtcdBase"}


def test_scripts_and_tests_read_the_same_releases():
    assert "last" in releases.COMMITS
    for name, commit in releases.COMMITS.items():
        assert run(".ci/release-commit.sh", name).stdout == f"{commit}\n"
    unknown = run(".ci/release-commit.sh", "nonsense")
    assert unknown.returncode != 0 and '"nonsense"' in unknown.stderr


@pytest.mark.parametrize(("statuses", "expected"), [("0 0 0 0", 0), ("3 0 3 3", 0), ("3 3 3 3", 3), ("0 0 2 0", 1), ("2 0 0 0", 2)])
def test_the_benchmarks_fail_if_one_fails_or_none_has_a_selected_row(tmp_path, statuses, expected):
    scripts = ["bench.py", "ordinary/run.py", "pods/run.py", "calls/run.py"]
    cases = "".join(f"*/{script}) exit {status} ;;\n" for script, status in zip(scripts, statuses.split(), strict=True))
    python = tmp_path / "python"
    python.write_text(f'case "$1" in\n{cases}esac\nexit 99\n')
    assert run(".ci/bench.sh", PYTHON=f"sh {python}").returncode == expected


def test_a_module_in_the_environment_does_not_replace_the_whole_suite():
    done = run("env", "MODULE=Raft", "make", "--dry-run", "test")
    assert done.returncode == 0 and "python3 .ci/run-tests.py\n" in done.stdout and "unit_test_target" not in done.stdout


@pytest.mark.parametrize(("target", "needed"), [("up", 10), ("image", 10), ("install", 10), ("dist", 11), ("test", 11), ("test-system", 11)])
def test_an_old_python_is_refused_before_the_build(tmp_path, target, needed):
    shutil.copy(paths.ROOT / "Makefile", tmp_path)
    (tmp_path / "Sources/Scripts").mkdir(parents=True)
    shutil.copy(paths.ROOT / "Sources/Scripts/setup.sh", tmp_path / "Sources/Scripts")
    (tmp_path / "sitecustomize.py").write_text(f"import sys\nsys.version_info = (3, {needed - 1}, 18)\n")
    done = run("make", "-C", tmp_path, target, PYTHONPATH=str(tmp_path))
    assert done.returncode != 0 and f"needs Python 3.{needed} or later" in done.stderr
    assert "release.sh" not in done.stderr
