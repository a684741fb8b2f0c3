"""No member has keys of two histories after a revert to a disk image. SEED selects the procedures, and DRAWS sets their number."""

import os
import random

import pytest

from etcdtest.pair import SEED
from etcdtest.partition import Unavailable
from procedures import reverts
from procedures.steps import text_of

pytestmark = pytest.mark.bounded(400)


@pytest.mark.parametrize("seed", random.Random(SEED).sample(range(1, 1001), int(os.environ.get("DRAWS", "3"))))
def test_a_revert_and_changes_of_the_members_mix_no_keys(seed):
    steps = reverts.draw(seed)
    try:
        fault = reverts.first_fault(steps)
    except Unavailable as reason:
        pytest.skip(f"no network namespaces here: {reason}")
    assert not fault, f"{fault}\n{text_of(steps)}"
