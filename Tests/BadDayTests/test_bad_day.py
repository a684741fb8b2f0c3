"""The bad days of `make test-system`: as few seeds as have every operation. They are the same in each run, unless SEED names another first one."""

import os
import subprocess

import pytest
from badday import sandbox, table

from etcdtest.waiting import PATIENCE

FIRST_SEED = int(os.environ.get("SEED") or 0)


@pytest.mark.parametrize("plan", table.covering(FIRST_SEED), ids=lambda plan: f"{plan.seed}-{'+'.join(plan.pair)}")
def test_the_rules_hold(plan: table.Plan) -> None:
    done = subprocess.run(sandbox.command(plan, PATIENCE), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=20 * PATIENCE)
    if done.returncode != 0:
        pytest.fail(done.stdout, pytrace=False)
