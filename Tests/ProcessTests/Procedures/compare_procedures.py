"""Compares an operator's procedures on upstream etcd and on etcd-swift. It needs root, and PYTHONPATH=Tests/Support."""

import argparse
import collections
import concurrent.futures
import functools
import sys
import traceback

from etcdtest.waiting import PATIENCE
from procedures.comparison import ATTEMPTS, Comparison, compare, outcomes_of_etcd
from procedures.drawing import draw
from procedures.exceptions import REASONS
from procedures.runbooks import RUNBOOKS
from procedures.shrinking import shrink
from procedures.steps import Step, parse, text_of
from procedures.trial import Fault


def seeds(text: str) -> list[int]:
    ranges = [part.partition("..") for part in text.split(",")]
    return [seed for first, _, last in ranges for seed in range(int(first), int(last or first) + 1)]


def argument_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("sequences", nargs="*", help="as a failure prints them: 'static m0 m1; stop m1; force m0'")
    parser.add_argument("--seeds", type=seeds, default=[], help="drawn sequences, such as 1..500 or 7,9")
    parser.add_argument("--runbooks", nargs="?", const="", metavar="TEXT", help="all runbooks, or those with this text in their name")
    parser.add_argument("--jobs", type=int, default=16, help="sequences at a time; each takes up to 500 MB of disk")
    parser.add_argument("--patience", type=float, default=PATIENCE, help="seconds to wait for what etcd has achieved")
    parser.add_argument("--attempts", type=int, default=ATTEMPTS, help="how often a sequence must fail")
    parser.add_argument("--shrink", action="store_true", help="shrink each failing sequence")
    parser.add_argument("--etcd-only", action="store_true", help="only fill the cache of etcd's outcomes")
    parser.add_argument("--verbose", action="store_true", help="also print the sequences that pass")
    return parser


def selection(options: argparse.Namespace) -> list[tuple[str, list[Step], list[str]]]:
    """For each sequence its name, its steps and the members that must serve at its end."""
    selected = [(f"sequence {number}", parse(text), []) for number, text in enumerate(options.sequences, 1)]
    selected += [(f"seed {seed}", draw(seed), []) for seed in options.seeds]
    if options.runbooks is not None:
        selected += [(book.name, book.steps, book.serving.split()) for book in RUNBOOKS if options.runbooks in book.name]
    if not selected:
        raise ValueError("nothing is selected: give a sequence, --seeds or --runbooks")
    return selected


def status_of(comparison: Comparison) -> str:
    if comparison.fault:
        return f"FAILED ({comparison.fault})"
    if comparison.is_unsteady:
        return "passed only when repeated"
    return "passed" if comparison.results[-1].is_complete else "passed up to an exception"


def shows(fault: Fault, options: argparse.Namespace, steps: list[Step]) -> bool:
    return compare(steps, options.patience, options.attempts).fault == fault


def compare_all(pool: concurrent.futures.Executor, selected: list, options: argparse.Namespace) -> bool:
    names = {pool.submit(compare, steps, options.patience, options.attempts, serving): name for name, steps, serving in selected}
    statuses = collections.Counter()
    exceptions = collections.Counter()
    failed = {}
    for future in concurrent.futures.as_completed(names):
        if error := future.exception():
            print(f"{names[future]}: ERROR", *traceback.format_exception(error), flush=True)
            statuses["ERROR"] += 1
            continue
        comparison = future.result()
        statuses[status_of(comparison)] += 1
        exceptions.update(comparison.results[-1].exceptions)
        if comparison.results[0].fault or options.verbose:
            print(f"{names[future]}: {status_of(comparison)}: {comparison.report()}", flush=True)
        if comparison.fault:
            failed[names[future]] = comparison
    for name, count in exceptions.most_common():
        print(f"{count:4} with the exception {name}: {REASONS[name]}")
    print(", ".join(f"{count} {status}" for status, count in statuses.most_common()), flush=True)
    if options.shrink:
        for name, comparison in failed.items():
            begun = comparison.steps[:comparison.results[-1].steps_begun]
            smallest = shrink(begun, functools.partial(shows, comparison.fault, options), pool.map)
            print(f"{name} shrinks to '{text_of(smallest)}'", flush=True)
    return not failed and not statuses["ERROR"]


def main() -> int:
    parser = argument_parser()
    options = parser.parse_args()
    try:
        selected = selection(options)
    except ValueError as error:
        parser.error(str(error))
    with concurrent.futures.ProcessPoolExecutor(options.jobs) as pool:
        if options.etcd_only:
            futures = [pool.submit(outcomes_of_etcd, steps) for _, steps, _ in selected]
            for future in futures:
                future.result()
            return 0
        return 0 if compare_all(pool, selected, options) else 1


if __name__ == "__main__":
    sys.exit(main())
