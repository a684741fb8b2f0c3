"""When `compare_slow.py` fails a cell for its time or traffic."""

import re

import pytest

from slowmatrix import comparison
from slowmatrix.cells import CELLS
from slowmatrix.comparison import Comparison
from slowmatrix.outcome import Outcome

ETCD = [Outcome(10, 100_000)]


@pytest.mark.parametrize(("etcd", "ours", "excesses"), [
    (ETCD, [Outcome(20, 200_000)], []),
    (ETCD, [Outcome(21, 200_000)], ["time"]),
    (ETCD, [Outcome(20, 201_000)], ["traffic"]),
    ([Outcome(0.1, 5_000)], [Outcome(1, 24_000)], []),
    (ETCD, [Outcome(50, 1), Outcome(10, 1), Outcome(11, 1)], []),
    (ETCD, [Outcome(failure="timed out"), Outcome(21, 1)], ["time"]),
])
def test_more_than_twice_the_median_of_etcd_is_too_much(etcd, ours, excesses):
    assert Comparison("some/cell", etcd, ours).excesses == excesses


def test_a_row_allows_only_its_cells_measure_and_ratio(monkeypatch):
    monkeypatch.setattr(comparison, "EXCEPTIONS", [{"cells": "some/.*", "measure": "time", "highest ratio": "3"}])
    assert Comparison("some/cell", ETCD, [Outcome(30, 300_000)]).excesses == ["traffic"]
    assert Comparison("some/cell", ETCD, [Outcome(31, 100_000)]).excesses == ["time"]
    assert Comparison("other/cell", ETCD, [Outcome(30, 100_000)]).excesses == ["time"]


def test_each_row_names_cells_a_measure_and_a_reason():
    for row in comparison.EXCEPTIONS:
        assert any(re.fullmatch(row["cells"], cell) for cell in CELLS), row
        assert row["measure"] in comparison.NOISE and float(row["highest ratio"]) > comparison.RATIO_MAX and row["reason"], row
