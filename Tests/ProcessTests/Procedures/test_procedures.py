"""No procedure ends worse than with etcd. SEED selects a sample of the sequences that `make test-long` runs."""

import concurrent.futures
import random
import warnings

import pytest

from etcdtest.pair import SEED
from etcdtest.partition import Unavailable
from etcdtest.waiting import PATIENCE
from procedures.comparison import Comparison, compare
from procedures.drawing import draw
from procedures.network import in_own_network
from procedures.runbooks import RUNBOOKS

# A failing sequence is tried three times, and may wait behind others.
pytestmark = pytest.mark.bounded(900)

JOBS = 5
# In these, a recovery could be undone or ignored.
ALWAYS = {"openshift-quorum-restore/both-return", "etcd-guide/forced-later", "pacemaker/peer-lost-twice", "images-together/removed-members"}
BOOKS = [book for book in RUNBOOKS if book.name in ALWAYS]
BOOKS += random.Random(SEED).sample([book for book in RUNBOOKS if book.name not in ALWAYS], 6)
# Members that boot an image forget their votes, so that chance may decide who serves. Such seeds are left to the long test.
STEADY_SEEDS = [seed for seed in range(1, 501) if all(step.verb != "boot" for step in draw(seed))]
SEEDS = random.Random(SEED).sample(STEADY_SEEDS, 10)


@pytest.fixture(scope="module")
def comparisons(request):
    """A sequence mostly waits, so those of all selected tests run side by side."""
    try:
        in_own_network(lambda: None)
    except Unavailable as reason:
        pytest.skip(f"no network namespaces here: {reason}")
    pool = concurrent.futures.ThreadPoolExecutor(JOBS)
    futures = {}
    for parameters in [item.callspec.params for item in request.session.items if item.path == request.path]:
        if book := parameters.get("book"):
            futures[book] = pool.submit(compare, book.steps, PATIENCE, must_serve=book.serving.split())
        else:
            futures[parameters["seed"]] = pool.submit(compare, draw(parameters["seed"]), PATIENCE)
    yield futures
    pool.shutdown(cancel_futures=True)


def check(comparison: Comparison) -> None:
    assert not comparison.fault, f"replay it with compare_procedures.py --shrink {comparison.report()}"
    if comparison.is_unsteady:
        warnings.warn(f"passed only when repeated: {comparison.report()}", stacklevel=1)


@pytest.mark.parametrize("book", BOOKS, ids=lambda book: book.name)
def test_a_runbook_ends_with_its_members_serving(comparisons, book):
    check(comparisons[book].result())


@pytest.mark.parametrize("seed", SEEDS)
def test_a_drawn_sequence_ends_no_worse_than_with_etcd(comparisons, seed):
    check(comparisons[seed].result())
