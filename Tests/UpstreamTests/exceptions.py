"""Reads exceptions.tsv: the tests that may fail with etcd-swift."""

import csv

from suites import HERE

FAILS_ON_ETCD = "fails on etcd"
KINDS = {
    "released",  # It expects something else than a behaviour that is intended and released.
    "wording",  # It waits for a text that etcd-swift words differently, or does not log.
    "internal",  # It opens etcd's bbolt file, or reads what a Go library logs.
    "fault",  # It has found a fault of etcd-swift.
    FAILS_ON_ETCD,
}


def kinds_by_test():
    with (HERE / "exceptions.tsv").open() as table:
        rows = list(csv.DictReader(table, delimiter="\t", quoting=csv.QUOTE_NONE))
    for row in rows:
        is_explained = row["kind"] in KINDS and row["reason"]
        if not is_explained:
            raise SystemExit(f"exceptions.tsv: {row['test']} needs a reason, and one of the kinds {sorted(KINDS)}")
    return {row["test"]: row["kind"] for row in rows}
