"""Every fetch that exits 0 gives a state that the cluster had, or says what it lacks. HISTORIES=300 runs more; odd seeds have the official etcd."""

import os

import pytest
from histories.history import History

FIRST_SEED = int(os.environ.get("SEED") or 0)


@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + int(os.environ.get("HISTORIES", "4"))))
def test_a_fetched_copy_equals_the_record(seed: int, tmp_path, record_property) -> None:
    with History(seed, tmp_path) as history:
        try:
            history.run()
        except AssertionError as error:
            pytest.fail(f"{error}\nrepeat with SEED={seed} HISTORIES=1\n{history.report()}", pytrace=False)
        record_property("fetches", dict(history.outcomes))
