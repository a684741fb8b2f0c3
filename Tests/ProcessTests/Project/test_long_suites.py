"""The scripts of the long suites must fail when they would not do what was asked."""

import importlib.util
import os
import subprocess
import sys

import pytest

from etcdtest import paths


@pytest.mark.parametrize(("name", "value"), [("MINUTES", "0"), ("MINUTES", "abc"), ("FUZZ_SECONDS", "2m"), ("TARGET", "nope"), ("TARGET", " ")])
def test_the_fuzzer_refuses_a_bad_variable_before_it_builds(name, value):
    done = subprocess.run([paths.ROOT / ".ci/fuzz.sh"], env={"PATH": os.defpath, name: value}, capture_output=True, text=True)
    assert (done.returncode, done.stdout) == (1, "")
    assert done.stderr.startswith(f"fuzz: {name} ") and value in done.stderr


def test_an_earlier_release_may_skip_only_for_a_listed_reason(tmp_path):
    spec = importlib.util.spec_from_file_location("released", paths.ROOT / "Tests/ReleasedTests/run.py")
    released = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(released)
    exception = ": ".join((released.HERE / "exceptions.tsv").read_text().splitlines()[1].split("\t")[2:])
    reasons = [exception, "only `make test-long` runs it", "no Docker engine here"]
    sample = f"import pytest\n@pytest.mark.parametrize('reason', {reasons!r})\ndef test_a(reason): pytest.skip(reason)\n"
    (tmp_path / "test_sample.py").write_text(sample)
    subprocess.run([sys.executable, "-m", "pytest", "--junitxml=report.xml", "test_sample.py"], cwd=tmp_path, check=True, capture_output=True)
    [complaint] = released.unlisted_skips(tmp_path / "report.xml")
    assert "no Docker engine here" in complaint
