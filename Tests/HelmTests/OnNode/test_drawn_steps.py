"""An operator's steps, accidents and node faults in a random order. After each, every pod is a ready voter with all acknowledged writes.

DRAWS=n runs n seeds, starting at SEED. A seed selects STEPS steps, Helm 3 or 4, and whether there are backups.
Node faults affect every installation, so BATCH sequences run concurrently, and wait for each other before each of their two shared faults.
NODE_SEED selects the faults of the first batch. The seeds do not determine the timing, or where the scheduler places the pods.
"""

import contextlib
import os

import pytest
from batch import Batch
from node_steps import NodeSteps
from operator_steps import Operator

FIRST = int(os.environ.get("SEED") or 0)
DRAWS = int(os.environ.get("DRAWS") or 6)
STEPS = int(os.environ.get("STEPS") or 3)
BATCH = int(os.environ.get("BATCH") or 10)
# Starting at a multiple of three, three batches cover all node faults.
FIRST_NODE_SEED = int(os.environ.get("NODE_SEED") or 3 * FIRST)
SEEDS = range(FIRST, FIRST + DRAWS)
BATCHES = [SEEDS[start:start + BATCH] for start in range(0, DRAWS, BATCH)]


def take_steps(batch: Batch, count: int) -> None:
    batch.each(lambda operator: operator.take_steps(count))


@pytest.mark.parametrize(("node_seed", "seeds"), list(enumerate(BATCHES, FIRST_NODE_SEED)), ids=[f"{seeds[0]}-{seeds[-1]}" for seeds in BATCHES])
def test_no_order_of_steps_loses_a_write_or_a_voter(nodes, node_seed, seeds):
    print(f"to repeat the sequence of seed n: SEED=n NODE_SEED={node_seed} STEPS={STEPS} DRAWS=1")
    with contextlib.closing(Batch(seeds)) as batch:
        node_steps = NodeSteps(nodes, batch, node_seed)
        batch.each(Operator.install)
        remaining = STEPS
        for fault in node_steps.faults():
            count = node_steps.random.randint(0, remaining)
            take_steps(batch, count)
            remaining -= count
            node_steps.take(fault)
        take_steps(batch, remaining)
    assert batch.failed_seeds == []
