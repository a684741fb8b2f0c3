"""Measures what clusters cost at ordinary rates, on slow disks and over long links, and prints one table with the goals.

    run.py [--quick] [--only TEXT] [--rounds N] [--seconds S] [--scale X] [--threads] [--keep-bbolt] [--without zookeeper|floor]… [PROGRAM…]

Programs take turns, and only one runs at a time. Without PROGRAM they are ours and the official etcd. The first is held against the goals,
and the last stands for etcd in them. The table goes to standard output and .build/bench/ordinary.md, all figures to .build/bench/ordinary.json.
The exit status is 1 if a measurement could not be made, and 3 if no row has the text of --only.
"""

import argparse
import collections
import dataclasses
import json
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "Support"))

import generator  # noqa: E402
import grpc  # noqa: E402
import kept_bbolt  # noqa: E402
import report  # noqa: E402
import scenarios  # noqa: E402
import slow_member  # noqa: E402
import systems  # noqa: E402
import tools  # noqa: E402
from scenarios import Load, Scenario  # noqa: E402
from systems import Running, System  # noqa: E402
from tools import positive  # noqa: E402

from etcdtest import paths  # noqa: E402
from etcdtest.waiting import until  # noqa: E402

NO_ROW = 3
GRANT_STEP, GRANT_SECONDS_MAX = 10_000, 50
# Java compiles what it runs often. Without this, ZooKeeper's figures would be those of its interpreter and its compiler.
ZOOKEEPER_WARM_UP = "fill=100 watches=3 put concurrent=200 get concurrent=200"
FAILURES = (tools.Failed, AssertionError, OSError, grpc.RpcError)


def measure_load(running: Running, load: Load, given: argparse.Namespace) -> dict:
    by_thread = given.threads and running.protocol != "zookeeper"
    return generator.measure(running, f"seed={given.seed} {load.words}", given.seconds * load.length, by_thread, load.metric)


def grant_leases(running: Running, wanted: int) -> str:
    """Returns what is missing. The official etcd may need many minutes for them all, and is then measured with fewer."""
    generator.measure(running, "fill=100", 0)
    granted, began = 0, time.monotonic()
    while granted < wanted and time.monotonic() - began < GRANT_SECONDS_MAX:
        count = min(wanted - granted, GRANT_STEP)
        generator.measure(running, f"leases={count}", 0)
        granted += count
    return f"only {granted:,} standing leases were granted in {time.monotonic() - began:.0f} s" if granted < wanted else ""


def measure_scenario(system: System, scenario: Scenario, rounds: int, given: argparse.Namespace, results: dict[str, list[dict]]) -> None:
    """Adds `rounds` rounds on one cluster to `results`. A failure is recorded for every load that it has prevented."""
    waiting = collections.deque(load for _ in range(rounds) for load in scenario.loads if system.protocol in load.protocols)
    if not waiting:
        return
    try:
        with systems.start(system, scenario.setting) as running:
            if system.protocol == "zookeeper":
                generator.measure(running, ZOOKEEPER_WARM_UP, 3 * given.seconds)
            shortfall = grant_leases(running, scenario.standing_leases) if scenario.standing_leases and running.leader else ""
            while waiting:
                if running.leader:
                    # The last load may have left a backlog.
                    until(lambda: running.leader.put(b"settled"), "the leader to take a put")
                    running.leader.drop_client()
                figures = measure_load(running, waiting[0], given)
                results[waiting.popleft().name].append(figures | {"error": "; ".join(filter(None, (shortfall, figures["error"])))})
    except FAILURES as failure:
        for load in waiting:
            results[load.name].append({"error": f"not measured: {failure}"})


def measure_slow_member(system: System, given: argparse.Namespace) -> list[dict]:
    try:
        return slow_member.measure(system.program, max(30, round(100 * given.scale)), given.rounds)
    except FAILURES as failure:
        return [{"error": f"not measured: {failure}"}]


def measure(programs: dict[str, System], wanted: set[str], given: argparse.Namespace) -> tuple[report.Results, dict]:
    results = {label: collections.defaultdict(list) for label in programs}
    probes = collections.defaultdict(list)
    for whole in scenarios.scenarios(given.scale):
        scenario = dataclasses.replace(whole, loads=[load for load in whole.loads if load.name in wanted])
        setting = scenario.setting
        for number in range(given.rounds if scenario.loads else 0):
            print(f"round {number + 1} of {given.rounds}: {'; '.join(load.name for load in scenario.loads)}", file=sys.stderr, flush=True)
            if setting.sync_ms or setting.round_trip_ms:
                probes[setting].append({"sync_ms": tools.sync_ms(setting.sync_ms), "round_trip_ms": tools.round_trip_ms(setting.round_trip_ms)})
            for label, system in programs.items():
                # What is slow to prepare has all its rounds in one turn.
                is_kept = scenario.standing_leases or system.protocol == "zookeeper"
                measure_scenario(system, scenario, (0 if number else given.rounds) if is_kept else 1, given, results[label])
    for label, system in programs.items():
        if scenarios.SLOW_MEMBER in wanted and system.protocol == "etcd":
            print(f"{scenarios.SLOW_MEMBER}: {label}", file=sys.stderr, flush=True)
            results[label][scenarios.SLOW_MEMBER] = measure_slow_member(system, given)
    return results, probes


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", nargs="*", type=pathlib.Path, metavar="PROGRAM", help="an etcd to measure")
    parser.add_argument("--quick", action="store_true", help="one short round, with a tenth of the keys and leases")
    parser.add_argument("--only", default="", metavar="TEXT", help="measure only the rows that have this text in their titles; A|B: either")
    parser.add_argument("--rounds", type=positive(int), help="how often each load runs (3)")
    parser.add_argument("--seconds", type=positive(float), help="how long a load runs in a round; some take 0.3 to 2 times as long (2)")
    parser.add_argument("--scale", type=positive(float), help="multiplies the numbers of keys and leases, and the size of the database (1)")
    parser.add_argument("--seed", type=positive(int), default=1, help="of the arrivals, which are the same for every program and round (1)")
    parser.add_argument("--threads", action="store_true", help="also show CPU, context switches and system calls by thread, and peer traffic")
    parser.add_argument("--without", action="append", default=[], choices=["zookeeper", "floor"], help="leave this column out")
    parser.add_argument("--keep-bbolt", action="store_true", help=f"{kept_bbolt.HELP}, with --seconds {kept_bbolt.SECONDS}")
    given = parser.parse_args()
    given.rounds = given.rounds or (1 if given.quick else 3)
    given.seconds = given.seconds or (1 if given.quick else kept_bbolt.SECONDS if given.keep_bbolt else 2)
    given.scale = given.scale or (0.1 if given.quick else 1)
    for program in given.programs or (paths.OURS, paths.REFERENCE):
        if not program.is_file():
            parser.error(f"there is no program {program}; `make bench` builds ours and installs the official one")
    return given


def main() -> int:
    given, began = arguments(), time.monotonic()
    rows = [row for row in scenarios.rows(given.scale) if any(text in row.title for text in given.only.split("|"))]
    if given.keep_bbolt:
        rows = [row._replace(rule=f"{factor} × without", goal=lambda known, factor=factor: factor * known.etcd)
                for row in rows if (factor := kept_bbolt.factor_max(row.figure))]
    if not rows:
        print(f"bench: no row of the second table has {given.only!r} in its title", file=sys.stderr)
        return NO_ROW
    builds = {str(program): program.absolute() for program in given.programs} or {"ours": paths.OURS, "etcd": paths.REFERENCE}
    programs = {label: System("etcd", program) for label, program in builds.items()}
    programs |= {label: System(label.lower()) for label in report.OTHERS if label.lower() not in given.without}
    if given.keep_bbolt:
        programs = kept_bbolt.programs((given.programs or [paths.OURS])[0])
    results, probes = measure(programs, {row.load for row in rows}, given)

    by_load = {load.name: probes.get(scenario.setting, []) for scenario in scenarios.scenarios(given.scale) for load in scenario.loads}
    text = "\n".join([
        *report.table(rows, results, by_load), "", *report.troubles(results), "", *report.explanation(given.rounds, probes),
        *report.by_thread(results)])
    tools.OUTPUT.mkdir(parents=True, exist_ok=True)
    (tools.OUTPUT / "ordinary.md").write_text(text + "\n")
    (tools.OUTPUT / "ordinary.json").write_text(json.dumps({"rounds": results, "probes": by_load}, indent=1) + "\n")
    print(text)
    print(f"measured in {time.monotonic() - began:.0f} s", file=sys.stderr)
    return int(any("requests" not in one for loads in results.values() for rounds in loads.values() for one in rounds))


if __name__ == "__main__":
    sys.exit(main())
