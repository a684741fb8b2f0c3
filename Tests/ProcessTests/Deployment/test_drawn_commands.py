"""The cluster of 3+1 under drawn commands. A test's name has its seed, which also chooses the bootstrap, TLS and the password.

DRAWS=n runs so many seeds from SEED on, with Docker and without. Twelve in a row have every combination.
"""

import contextlib
import os

import pytest

from command_sequence import CommandSequence
from etcdtest.topology import WAYS
from user_checkout import Checkout

FIRST = int(os.environ.get("SEED") or 0)
DRAWS = int(os.environ.get("DRAWS") or 0)
STEPS = int(os.environ.get("STEPS") or 3)


def seeds(usual):
    return range(FIRST, FIRST + DRAWS) if DRAWS else usual


def run(checkout, seed):
    round_number, position = divmod(seed, len(WAYS))
    with contextlib.closing(checkout):
        CommandSequence(checkout, list(WAYS)[position], has_password=round_number % 2 == 1, seed=seed).run(STEPS)


@pytest.mark.bounded(1500)
# This seed draws the second story, a deletion and a changed setting.
@pytest.mark.parametrize("seed", seeds([19728]))
def test_in_containers(engine, tmp_path, seed):
    run(Checkout(tmp_path / "clone", engine), seed)


@pytest.mark.bounded(1500)
@pytest.mark.parametrize("seed", seeds([6]))
def test_as_local_processes(tmp_path, seed):
    run(Checkout(tmp_path), seed)
