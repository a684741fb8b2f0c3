"""Compares etcd-swift with upstream etcd on slow links, on slow disks and with a CPU quota. Needs root.

The exit status is 1 if an operation finishes only with upstream etcd, or needs more than twice its time or traffic and is not in exceptions.tsv.
The logs of a failed run are kept in .build/failed/slow.
"""

import argparse
import concurrent.futures
import re
import sys
import time
from collections.abc import Callable

from etcdtest import machine
from slowmatrix import outcome
from slowmatrix.cells import CELLS
from slowmatrix.comparison import HEADING, Comparison

# Elections and lost packets are random, and the cells compete for processors. A cell therefore fails only by the medians of several rounds.
ROUNDS = 3


def run_ours(cell: str, options: argparse.Namespace) -> list[outcome.Outcome]:
    attempts = [outcome.run(cell, False, options.seed)]
    while attempts[-1].failure and len(attempts) < options.attempts:
        attempts.append(outcome.run(cell, False, options.seed))
    return attempts


def compare(cell: str, options: argparse.Namespace) -> Comparison:
    etcd = outcome.upstream(cell, options.seed, options.refresh)
    comparison = Comparison(cell, [etcd], [] if etcd.failure else run_ours(cell, options))
    print(comparison, flush=True)
    return comparison


def repeat(comparison: Comparison, options: argparse.Namespace) -> Comparison:
    for _ in range(ROUNDS - 1):
        if not comparison.is_unfinished:
            comparison.etcd.append(outcome.run(comparison.cell, True, options.seed))
            comparison.ours.extend(run_ours(comparison.cell, options))
    print(comparison, flush=True)
    return comparison


def concurrently(function: Callable[..., Comparison], arguments: list, options: argparse.Namespace) -> dict[str, Comparison]:
    # Each packet relay needs its own interpreter to be punctual.
    with concurrent.futures.ProcessPoolExecutor(min(options.jobs, len(arguments))) as pool:
        futures = []
        for argument in arguments:
            futures.append(pool.submit(function, argument, options))
            # Starting a cluster is the part that needs processors.
            time.sleep(0.3)
        return {future.result().cell: future.result() for future in futures}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("patterns", nargs="*", help="regular expressions that select cells by name (default: all cells)")
    parser.add_argument("--list", action="store_true", help="print the names of the selected cells, and exit")
    parser.add_argument("--jobs", type=int, default=20, help="the number of cells that run concurrently")
    parser.add_argument("--attempts", type=int, default=1, help="how often etcd-swift must fail before its cell fails")
    parser.add_argument("--seed", type=int, default=1, help="selects the packets that are lost")
    parser.add_argument("--refresh", action="store_true", help="run upstream etcd again, instead of using the results in .build/slow")
    options = parser.parse_args()
    cells = [cell for cell in CELLS if re.search("|".join(options.patterns), cell)]
    if not machine.own_group("cpu"):
        print("skipping the cells with a CPU quota, which need root and cgroup v1")
        cells = [cell for cell in cells if not CELLS[cell][0].processors]
    if not cells:
        parser.error("no cell matches; --list prints all names")
    if options.list:
        print("\n".join(cells))
        return 0
    print(HEADING, flush=True)
    comparisons = concurrently(compare, cells, options)
    if suspects := [comparison for comparison in comparisons.values() if comparison.excesses]:
        print(f"\nThe medians of {ROUNDS} rounds, for the cells with too much time or traffic:", HEADING, sep="\n", flush=True)
        comparisons |= concurrently(repeat, suspects, options)
    unfinished = sum(comparison.is_unfinished for comparison in comparisons.values())
    compared = sum(bool(comparison.ours) for comparison in comparisons.values())
    excessive = [cell for cell, comparison in comparisons.items() if comparison.excesses]
    print("\nIn the order of the matrix:", HEADING, *comparisons.values(), sep="\n")
    print(f"Of {len(cells)} cells, {compared} finish with etcd, and {unfinished} of these do not finish with etcd-swift.")
    if excessive:
        print(f"These need too much time or traffic: {', '.join(excessive)}.")
        print("Fix the cause, or add a row with the reason to Tests/ProcessTests/Slow/exceptions.tsv.")
    return 1 if unfinished or excessive or not compared else 0


if __name__ == "__main__":
    sys.exit(main())
