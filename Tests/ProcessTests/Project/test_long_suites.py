"""The scripts of the long suites must fail when they would not do what was asked."""

import os
import subprocess

import pytest

from etcdtest import paths


@pytest.mark.parametrize(("name", "value"), [("MINUTES", "0"), ("MINUTES", "abc"), ("FUZZ_SECONDS", "2m"), ("TARGET", "nope"), ("TARGET", " ")])
def test_the_fuzzer_refuses_a_bad_variable_before_it_builds(name, value):
    done = subprocess.run([paths.ROOT / ".ci/fuzz.sh"], env={"PATH": os.defpath, name: value}, capture_output=True, text=True)
    assert (done.returncode, done.stdout) == (1, "")
    assert done.stderr.startswith(f"fuzz: {name} ") and value in done.stderr
