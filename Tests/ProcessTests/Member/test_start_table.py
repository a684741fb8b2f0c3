"""A start has the outcome, the message and the files that start_table.tsv records."""

import pytest

from etcdtest import paths
from start_table import TABLE, record

WAITS = (
    "waits", "an initial member belongs to another cluster, so this member does not bootstrap cluster ID. {}", "+incarnation +layout")
# The recorded release founded a second cluster in these cases.
CHANGED = {
    ("empty", "new", "other cluster"): "That mem",
    ("empty", "new", "other cluster, waiting"): "The sett",
    ("empty", "new", "other cluster with its address"): "That mem",
}


@pytest.mark.system
def test_each_start_is_as_the_table_says():
    recorded = {tuple(row[:3]): tuple(row[3:]) for row in (line.split("\t") for line in TABLE.read_text().splitlines()[1:])}
    assert {recorded[case][0] for case in CHANGED} == {"founds"}
    expected = recorded | {case: tuple(text.format(advice) for text in WAITS) for case, advice in CHANGED.items()}
    assert {row[:3]: row[3:] for row in record(paths.OURS)} == expected
