"""Measures the CPU time of every method, v2 verb and offline command, of ours and of upstream etcd, and prints the fourth table, worst row first.

    run.py [--only TEXT] [--rounds N]

--only selects groups of rows by "calls, GROUP, VARIANT, WAY", which are listed on standard error. Keys are written in random order.
The exit status is 1 if a method of Tests/Contract/rpc.tsv or a command of etcdutl has no row, and 3 if no group is selected.
"""

import argparse
import collections
import contextlib
import pathlib
import re
import statistics
import subprocess
import sys

sys.path[1:1] = [str(pathlib.Path(__file__).resolve().parents[2] / folder) for folder in ("Support", "Benchmark", "Benchmark/ordinary")]

import command_shapes  # noqa: E402, F401
import control_shapes  # noqa: E402, F401
from meter import SHAPES, Meter  # noqa: E402
from tools import positive  # noqa: E402

from etcdtest import paths  # noqa: E402

TOOLS = {"ours": paths.OUR_UTL, "3.5.16": paths.ETCDUTL}
WITHOUT_DATA = {"certificates", "completion", "help", "version"}


def missing(titles: list[str]) -> list[str]:
    methods = {line.split("\t")[1] for line in (paths.ROOT / "Tests/Contract/rpc.tsv").read_text().splitlines()[1:]} - {"-"}
    commands = set(re.findall(r"(?m)^  ([a-z]+) +[A-Z]", subprocess.check_output([paths.OUR_UTL, "--help"], text=True))) - WITHOUT_DATA
    wanted = methods | {f"etcdutl {name}" for name in commands} | {f"v2 {verb}" for verb in ("GET", "HEAD", "PUT", "POST", "DELETE")}
    return sorted(name for name in wanted if not any(re.match(rf"{name}\b", title) for title in titles))


def tenth(title: str) -> str:
    """The title of the same row with a tenth of the data."""
    return re.sub(r"; ([\d,]+) (?!k?B)", lambda found: f"; {int(found[1].replace(',', '')) // 10:,} ", title)


def print_table(found: dict[str, dict[str, list]]) -> None:
    def medians(column: int) -> list[dict[str, float]]:
        return [{title: statistics.median(one[column] for one in rounds) for title, rounds in found[kind].items()} for kind in TOOLS]

    (ours, etcd), (shares, _), (our_times, etcd_times) = map(medians, range(3))
    print("| call | ours, µs of CPU | etcd | ours ÷ etcd | the same, elapsed | ÷ a tenth of the data | replica thread |\n| --- |" + " ---: |" * 6)
    for title in sorted(ours, key=lambda title: -ours[title] / etcd.get(title, float("inf"))):
        ratio = f"{etcd[title]:,.0f} | {ours[title] / etcd[title]:.2f} | {our_times[title] / etcd_times[title]:.2f}" if title in etcd else " | | "
        growth = f"{ours[title] / ours[tenth(title)]:.1f}" if tenth(title) in ours.keys() - {title} else ""
        print(f"| {title} | {ours[title]:,.0f} | {ratio} | {growth} | {shares[title]:.0%} |")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", action="append", metavar="TEXT")
    parser.add_argument("--rounds", type=positive(int), default=3)
    given = parser.parse_args()
    groups = {f"calls, {one[0].__name__.replace('_', ' ')}, {one[1]}, {one[2] or 'directly'}": one for one in SHAPES}
    selected = [name for name in groups if any(text in name for text in "|".join(given.only or []).split("|"))]
    if not selected:
        print(f"bench: no row of the fourth table is selected by --only {given.only}; its groups are:", *groups, sep="\n  ", file=sys.stderr)
        return 3
    found = {kind: collections.defaultdict(list) for kind in TOOLS}
    try:
        for name in selected * given.rounds:
            print(name, file=sys.stderr, flush=True)
            function, variant, way, arguments = groups[name]
            for kind, tool in TOOLS.items():
                with contextlib.ExitStack() as stack:
                    meter = Meter(kind, tool, variant, stack, way)
                    function(meter, **arguments)
                for title, figures in meter.rows.items():
                    found[kind][title].append(figures)
    finally:
        print_table(found)
    if len(selected) == len(groups) and (names := missing(list(found["ours"]))):
        sys.exit(f"bench: add rows for {', '.join(names)} to Tests/Benchmark/calls")
    return 0


if __name__ == "__main__":
    sys.exit(main())
