"""Compares etcd-swift with upstream etcd on slow links, on slow disks and with a CPU quota. Needs root.

The exit status is 1 if an operation finishes only with upstream etcd. More than twice its time or traffic is marked, but is no failure.
The logs of a failed run are kept in .build/failed/slow.
"""

import argparse
import concurrent.futures
import dataclasses
import re
import sys
import time

from etcdtest import machine
from slowmatrix import outcome
from slowmatrix.cells import CELLS
from slowmatrix.outcome import Outcome

# Smaller differences come from polling, heartbeats and the machine's load.
NOISE = Outcome(seconds=1, byte_count=20_000)
HEADING = f"{'cell':48}{'etcd s':>8}{'ours s':>8}{'ratio':>7}{'etcd kB':>9}{'ours kB':>9}{'ratio':>7}"


@dataclasses.dataclass(frozen=True)
class Comparison:
    cell: str
    etcd: Outcome
    # All attempts. There are none if etcd does not finish.
    ours: list[Outcome]

    @property
    def has_failed(self) -> bool:
        return bool(self.ours and self.ours[-1].failure)

    def marks(self) -> list[str]:
        etcd, ours = self.etcd, self.ours[-1]
        applies = {
            "TIME": ours.seconds > etcd.seconds + max(etcd.seconds, NOISE.seconds),
            "TRAFFIC": ours.byte_count > etcd.byte_count + max(etcd.byte_count, NOISE.byte_count),
            "REPEATED": len(self.ours) > 1,
        }
        return [mark for mark in applies if applies[mark]]

    def __str__(self) -> str:
        if self.etcd.failure:
            return f"{self.cell:48}  etcd does not finish: {self.etcd.failure[:120]}"
        etcd, ours = self.etcd, self.ours[-1]
        if self.has_failed:
            return f"{self.cell:48}{etcd.seconds:8.1f}  FAILED: {ours.failure[:200]}"
        times = f"{etcd.seconds:8.1f}{ours.seconds:8.1f}{ours.seconds / etcd.seconds:7.1f}"
        traffic = f"{etcd.byte_count / 1000:9.0f}{ours.byte_count / 1000:9.0f}{ours.byte_count / etcd.byte_count:7.1f}"
        return "  ".join([f"{self.cell:48}{times}{traffic}", *self.marks()])


def compare(cell: str, options: argparse.Namespace) -> Comparison:
    comparison = Comparison(cell, outcome.upstream(cell, options.seed, options.refresh), [])
    for _ in range(0 if comparison.etcd.failure else options.attempts):
        comparison.ours.append(outcome.run(cell, False, options.seed))
        if not comparison.has_failed:
            break
    print(comparison, flush=True)
    return comparison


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
    # Each packet relay needs its own interpreter to be punctual.
    with concurrent.futures.ProcessPoolExecutor(min(options.jobs, len(cells))) as pool:
        futures = []
        for cell in cells:
            futures.append(pool.submit(compare, cell, options))
            # Starting a cluster is the part that needs processors.
            time.sleep(0.3)
        comparisons = [future.result() for future in futures]
    failed = sum(comparison.has_failed for comparison in comparisons)
    compared = sum(bool(comparison.ours) for comparison in comparisons)
    print("\nIn the order of the matrix:", HEADING, *comparisons, sep="\n")
    print(f"Of {len(cells)} cells, {compared} finish with etcd, and {failed} of these do not finish with etcd-swift.")
    return 1 if failed or not compared else 0


if __name__ == "__main__":
    sys.exit(main())
