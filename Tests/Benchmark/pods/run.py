"""Measures members that hold real pods, and prints the third table with its goals, one part at a time.

    run.py [--gigabytes S] [--only TEXT]… [--skip TEXT]… [--members 1|3] [--rounds N] [--keep-bbolt] [--without ours|etcd|floor]… [PROGRAM…]

The titles of the rows begin with "pods", "recovery", "sizes" or "100,000 nodes". Programs take turns, and only one runs at a time. Without
PROGRAM they are ours and the official etcd. The first is held against the goals, and the last stands for etcd in them. Data goes to TMPDIR.
The table goes to standard output and .build/bench/pods.md, all figures to standard error as they come and to .build/bench/pods.json.
The exit status is 1 if a measurement could not be made, and 3 if no row is selected.
"""

import argparse
import contextlib
import json
import os
import pathlib
import signal
import subprocess
import sys
from collections.abc import Iterator

sys.path[1:1] = [str(pathlib.Path(__file__).resolve().parents[2] / folder) for folder in ("Support", "Benchmark/ordinary")]

import churn  # noqa: E402
import grpc  # noqa: E402
import kept_bbolt  # noqa: E402
import kernel  # noqa: E402
import nodes  # noqa: E402
import recovery  # noqa: E402
import report  # noqa: E402
import rows  # noqa: E402
import sizes  # noqa: E402
import tools  # noqa: E402
from members import Figures, Members, say  # noqa: E402
from systems import System  # noqa: E402
from tools import positive  # noqa: E402

from etcdtest import paths  # noqa: E402

NO_ROW = 3
FAILURES = (tools.Failed, AssertionError, OSError, grpc.RpcError, subprocess.TimeoutExpired)
# Without and with --quick.
DEFAULTS = {"gigabytes": (1, 0.2), "rounds": (3, 1), "compactions": (10, 2), "seconds": (5, 1), "size_seconds": (1, 0.3), "idle_seconds": (15, 5)}


@contextlib.contextmanager
def attempt(figures: Figures, what: str) -> Iterator[None]:
    try:
        yield
    except FAILURES as failure:
        figures["missing"] = "; ".join(filter(None, (figures.get("missing"), f"{what} not measured: {failure}")))
        say(f"  {what} not measured: {failure}")


def measure_filled(members: Members, steps: set[str]) -> None:
    load = churn.Churn(members)
    if members.is_floor:
        load.measure_floor()
        return
    kernel.need_space(members.count * (1.5 * members.given.gigabytes + 0.5) * 1e9, "the members' data")
    if "failover" in steps:
        recovery.failover(members, "empty failover ms")
    load.fill()
    if "pods" in steps:
        load.measure()
    else:
        load.age()
    if steps - {"pods", "failover"}:
        recovery.baseline(members)
    for name, step in recovery.STEPS.items():
        if name in steps:
            with attempt(members.figures, name):
                step(members)


def measure_round(system: System, part: str, steps: set[str], given: argparse.Namespace) -> Figures:
    figures = {"error": ""}
    with attempt(figures, "the rest"), contextlib.ExitStack() as stack:
        members = Members(system, rows.PARTS[part], given, stack, figures)
        if part == "sizes":
            sizes.measure(members, steps)
        elif "nodes" in steps:
            nodes.measure(members)
        else:
            measure_filled(members, steps)
    return figures


def measure_part(programs: dict[str, System], part: str, steps: set[str], given: argparse.Namespace) -> report.Results:
    results = {label: {part: []} for label in programs}
    for number in range(given.rounds):
        for label, system in programs.items():
            # The floor has no database to recover, and no memory to give back.
            if system.program or steps - {*recovery.STEPS, "idle"}:
                say(f"round {number + 1} of {given.rounds}: {part}: {label}")
                results[label][part].append(measure_round(system, part, steps, given))
    return results


def remarks(results: report.Results) -> list[str]:
    return sorted({
        f"- {label}, {part}: {figures[name]}" for label, parts in results.items() for part, rounds in parts.items() for figures in rounds
        for name in ("missing", "note") if name in figures})


def heading(given: argparse.Namespace) -> str:
    limit = f"{given.memory_gigabytes:g} GB of memory for each member" if given.memory_gigabytes else "no memory limit"
    return (
        f"Pods of 2 to 70 kB, {given.gigabytes:g} GB at the peak, {limit}, {os.cpu_count()} processors and one disk. "
        f"Medians of {given.rounds} round(s).\n"
        f"Windows of {given.seconds:g} s have {given.rate:g} pods a second, {given.heartbeats:g} heartbeats for each, three watchers, "
        f"and in all {churn.lists_in_window(given)} lists of 500.\nCPU is that of all members, and bytes written are those of one.")


def not_negative(text: str) -> float:
    if not float(text) >= 0:
        raise argparse.ArgumentTypeError(f"{text} must be 0 or more")
    return float(text)


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("programs", nargs="*", type=pathlib.Path, metavar="PROGRAM", help="an etcd to measure")
    add("--quick", action="store_true", help="one short round, with 0.2 GB and two compactions")
    add("--only", action="append", default=[], metavar="TEXT", help="measure only the rows that have this text in their titles")
    add("--skip", action="append", default=[], metavar="TEXT", help="leave out the rows that have this text in their titles")
    add("--members", type=int, choices=[1, 3], help="measure only the parts with so many members")
    add("--without", action="append", default=[], choices=["ours", "etcd", "floor"], help="leave this column out; a PROGRAM always runs")
    add("--rounds", type=positive(int), help="how often each part runs (3)")
    add("--gigabytes", type=positive(float), help="the peak of data in each member, half live and half history (1)")
    add("--compactions", type=positive(int), help="how many there are; the first and the last are measured (10)")
    add("--every-compaction", action="store_true", help="measure the others too, for standard error and the JSON file")
    add("--seconds", type=positive(float), help="the length of a window at a fixed rate; it lasts at least as long as its compaction (5)")
    add("--rate", type=positive(float), default=300, help="pods a second in a window (300)")
    add("--heartbeats", type=not_negative, default=10, help="for each pod (10)")
    add("--lists", type=not_negative, default=1, help="lists of 500 pods for 1,000 written pods; half are streamed if the server can (1)")
    add("--memory-gigabytes", type=not_negative, default=0, help="limit each member's memory and page cache with a cgroup of its own")
    add("--size-seconds", type=positive(float), help="how long each call runs with each size of value (1)")
    add("--outstanding", type=positive(int), default=1, help="the gets or puts that each of the four clients has under way (1)")
    add("--idle-seconds", type=positive(float), help="how long the member is idle before its memory is read (15)")
    add("--node-scale", type=positive(float), default=1, help="multiplies the 100,000 nodes and their rates (1)")
    add("--seed", type=positive(int), default=1, help="of arrivals and keys, which are the same for every program and round (1)")
    add("--flag", action="append", default=[], help="a further flag for every member, as in --flag=--snapshot-count=1000")
    add("--tls", action="store_true", help="with mutual TLS")
    add("--keep", action="store_true", help="keep the members' data directories and logs")
    add("--keep-bbolt", action="store_true", help=f"{kept_bbolt.HELP}, with --seconds {kept_bbolt.SECONDS}")
    given = parser.parse_args()
    if given.keep_bbolt and not given.quick:
        given.seconds = given.seconds or kept_bbolt.SECONDS
    for name, values in DEFAULTS.items():
        setattr(given, name, getattr(given, name) or values[given.quick])
    usual = {label: program for label, program in (("ours", paths.OURS), ("etcd", paths.REFERENCE)) if label not in given.without}
    given.builds = {str(program): program.absolute() for program in given.programs} or usual
    for program in given.builds.values():
        if not program.is_file():
            parser.error(f"there is no program {program}; `make bench` builds ours and installs the official one")
    if not given.builds and "floor" in given.without:
        parser.error("--without leaves nothing to measure")
    return given


def main() -> int:
    given = arguments()
    # A run that is cut off still ends its members, and removes their data and cgroups.
    signal.signal(signal.SIGTERM, lambda number, frame: sys.exit(128 + number))
    selected = [
        row for row in rows.rows(given) if any(text in row.title for text in "|".join(given.only).split("|"))
        and not any(text in row.title for text in given.skip) and given.members in (None, rows.PARTS[row.part])]
    if not selected:
        say(f"bench: no row of the third table is selected by --only {given.only}, --skip {given.skip} and --members {given.members}")
        return NO_ROW
    programs = {label: System("etcd", program) for label, program in given.builds.items()}
    programs |= {} if "floor" in given.without else {"floor": System("floor")}
    if given.keep_bbolt:
        programs = kept_bbolt.programs((given.programs or [paths.OURS])[0])
    texts, everything = [heading(given)], {label: {} for label in programs}
    print(texts[0], flush=True)
    tools.OUTPUT.mkdir(parents=True, exist_ok=True)
    for part in rows.PARTS:
        if shown := [row for row in selected if row.part == part]:
            results = measure_part(programs, part, {row.step for row in shown}, given)
            texts.append("\n".join(["", *rows.table(shown, results), "", *report.troubles(results), *remarks(results)]))
            print(texts[-1], flush=True)
            everything = {label: everything[label] | results[label] for label in programs}
            (tools.OUTPUT / "pods.md").write_text("\n".join(texts) + "\n")
            (tools.OUTPUT / "pods.json").write_text(json.dumps(everything, indent=1) + "\n")
    return int(any("missing" in figures for parts in everything.values() for rounds in parts.values() for figures in rounds))


if __name__ == "__main__":
    sys.exit(main())
