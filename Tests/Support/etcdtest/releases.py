"""The earlier releases that tests compare with, from Tests/releases.tsv."""

import csv

from etcdtest import paths

with (paths.ROOT / "Tests/releases.tsv").open() as table:
    COMMITS = {row["name"]: row["commit"] for row in csv.DictReader(table, delimiter="\t")}
