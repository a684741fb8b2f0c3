"""Runs one bad day after the other. `make bad-day` passes its variables on."""

import argparse
import concurrent.futures
import itertools
import random
import subprocess
import sys
import threading
import time
from collections.abc import Iterator

from etcdtest.waiting import PATIENCE

from . import sandbox
from .table import TABLE, Plan, draw, fit, seeds


def pair(text: str) -> tuple[str, str]:
    first, _, second = text.partition("+")
    if first not in TABLE or second not in TABLE:
        raise argparse.ArgumentTypeError(f"write two of these with + between them: {', '.join(TABLE)}")
    if not fit(first, second):
        raise argparse.ArgumentTypeError(f"{first} and {second} do not fit together in this order")
    return first, second


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="badday", description=__doc__)
    parser.add_argument("--seed", type=int, help="the first seed, by default a new one; without --minutes, this one alone, with its diary")
    parser.add_argument("--pair", type=pair, help="these operations in place of the drawn ones, such as kill+restore")
    parser.add_argument("--minutes", type=float, help="begin further seeds for so long")
    parser.add_argument("--keep-going", action="store_true", help="go on after a seed has failed")
    parser.add_argument("--jobs", type=int, default=1, help="days that run side by side")
    parser.add_argument("--patience", type=float, default=PATIENCE, help="seconds for which a rule waits; less may raise false alarms")
    options = parser.parse_args()
    if options.jobs < 1:
        parser.error(f"--jobs is {options.jobs}: give 1 or more")
    return options


def main() -> int:
    options = arguments()
    first = random.randrange(1 << 30) if options.seed is None else options.seed
    end = time.monotonic() + 60 * (options.minutes or 0)
    plans: Iterator[Plan] = map(draw, seeds(first), itertools.repeat(options.pair))
    lock, passed, failed = threading.Lock(), [], []

    def next_plan() -> Plan | None:
        with lock:
            plan = next(plans)
            return plan if plan.seed == first or (time.monotonic() < end and (options.keep_going or not failed)) else None

    def work(_: int) -> None:
        while plan := next_plan():
            status = subprocess.run(sandbox.command(plan, options.patience, is_verbose=not options.minutes)).returncode
            (failed if status else passed).append(plan.seed)

    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        list(pool.map(work, range(options.jobs)))
    print(f"{len(passed) + len(failed)} seeds from {first}, {len(failed)} failed{': ' * bool(failed)}{' '.join(map(str, sorted(failed)))}")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
