"""Measures our etcd, the official one and the machine itself in one run, and prints one table.

    bench.py [--quick] [--only TEXT] [--keys N] [--gigabytes N] [--rounds N] [--seconds S] [--trials N] [--details] [PROGRAM…]

Programs take turns, and only one runs at a time. Without PROGRAM they are ours and the official etcd; to see what a change does, give a build
from before it and one from after it. The table goes to standard output and .build/bench/table.md, all figures to .build/bench/figures.json.
"""

import argparse
import dataclasses
import json
import os
import pathlib
import sys
import tempfile
import time
import typing

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Support"))

from etcdtest import cluster, paths  # noqa: E402
from etcdtest.certificates import Authority, Security  # noqa: E402
from etcdtest.server import Server, free_port  # noqa: E402

import catchup  # noqa: E402
import failover  # noqa: E402
import limits  # noqa: E402
import load  # noqa: E402
import scale  # noqa: E402
import watchers  # noqa: E402
from load import Load, medians  # noqa: E402

MEDIAN, RARE, CPU, RATE = "p50", "p99", "cpu", "rate"
# With more keys, restarts and snapshots take minutes, and are measured once.
ROUNDS_KEYS_MAX = 10_000_000
UNITS = {MEDIAN: "median, µs", RARE: "99 % within, µs", CPU: "CPU µs/request", RATE: "requests/s"}


@dataclasses.dataclass(frozen=True)
class Case:
    load: Load
    members: int = 1
    secure: bool = False
    # The figures that the table has without `--details`.
    shown: tuple = (CPU, RATE)

    def limit(self, figure: str, machine: dict) -> float | None:
        """A follower syncs while the leader does. Each of them gets the entry, and a read has to ask them whom they follow."""
        writes = load.CALLS[self.load.call][2]
        if figure in (MEDIAN, RARE):
            if writes:
                return machine[f"put_{self.members}_us"]
            return min(self.members, 2) * machine["trip_us"]
        if figure == CPU:
            return (self.members if writes else 1) * (machine["send_us"] + machine["receive_us"])
        return None


# Reads come first, and what writes most last: after that the disk is busy for a while.
CASES = {
    "range, 1 client": Case(Load("range", 1, 1), shown=(MEDIAN,)),
    "range, 1 client, beside a writer": Case(Load("range", 1, 1, beside_writer=True), shown=(MEDIAN,)),
    "range, 16 clients": Case(Load("range", 16, 1), shown=(MEDIAN,)),
    "put, 1 client": Case(Load("put", 1, 1), shown=(MEDIAN, RARE)),
    "put, 4 clients": Case(Load("put", 4, 1), shown=(MEDIAN,)),
    "put, 16 clients": Case(Load("put", 16, 1), shown=(MEDIAN,)),
    "put, 256 clients": Case(Load("put", 256, 1), shown=(MEDIAN,)),
    "range, 3 members, 1 client": Case(Load("range", 1, 1), 3, shown=(MEDIAN,)),
    "put, 3 members, 1 client": Case(Load("put", 1, 1), 3, shown=(MEDIAN, RARE)),
    "put, 3 members, 16 clients": Case(Load("put", 16, 1), 3, shown=(MEDIAN,)),
    "put, 3 members, 2,000/s": Case(Load("put", rate=2000), 3, shown=(RARE,)),
    "serializable range, full load": Case(Load("serializable range")),
    "range, full load": Case(Load("range")),
    "put, full load": Case(Load("put")),
    "transaction, full load": Case(Load("transaction")),
    "put, full load over TLS": Case(Load("put"), secure=True),
    "range, 3 members, full load": Case(Load("range"), 3),
    "put, 3 members, full load": Case(Load("put"), 3),
}


class Row(typing.NamedTuple):
    title: str
    # Name of a case, or of one of the measurements that run once.
    source: str
    figure: str
    form: str
    limit: typing.Callable[[dict], float | None]


def all_rows(given) -> list[Row]:
    rows = [
        Row(f"{name}: {unit}", name, figure, "{:,.2f}" if figure == CPU else "{:,.0f}", lambda machine, case=case, figure=figure: case.limit(figure, machine))
        for name, case in CASES.items() for figure, unit in UNITS.items()
        if figure in case.shown or given.details and (figure in (CPU, RATE) or case.load.streams == 1 or case.load.rate)]
    keys, watches = f"{given.keys / 1e6:g} M keys", f"{given.watches / 1e6:g} M watches"
    key_mb = len(load.key_name(0)) / 1e6
    return rows + [
        Row("idle: CPU, %", "idle", "cpu_percent", "{:.2f}", lambda machine: None),
        Row("idle: memory, MB", "idle", "memory_mb", "{:.0f}", lambda machine: None),
        Row(f"event to {watchers.WATCHERS:,} watchers: CPU µs each", "events", "cpu_us", "{:.2f}", lambda machine: machine["send_us"]),
        Row(f"{watches}: memory, MB", "watches", "memory_mb", "{:,.0f}", lambda machine: given.watches * key_mb),
        Row(f"{keys}: restart, s", "keys", "restart_s", "{:.2f}", lambda machine: machine["read_s"]),
        Row(f"{keys}: restart with all files on the disk alone, s", "keys", "cold_restart_s", "{:.2f}", lambda machine: machine["cold_read_s"]),
        Row(f"{keys}: memory, MB", "keys", "memory_mb", "{:,.0f}", lambda machine: given.keys * key_mb),
        Row(f"{keys}: memory without pages of files, MB", "keys", "own_mb", "{:,.0f}", lambda machine: given.keys * key_mb),
        Row(f"{keys}: snapshot saved, s", "keys", "save_s", "{:.2f}", lambda machine: machine["copy_s"]),
        Row(f"{keys}: snapshot restored, s", "keys", "restore_s", "{:.2f}", lambda machine: machine["copy_s"]),
        Row(f"{keys}, compaction: longest range, ms", "keys", "range_wait_ms", "{:.0f}", lambda machine: None),
        Row(f"{keys}, compaction: longest put, ms", "keys", "put_wait_ms", "{:.0f}", lambda machine: None),
        Row(f"{given.gigabytes:g} GB to a new member: puts meanwhile, 99 % within, ms", "catchup", "meanwhile_ms", "{:.1f}", lambda machine: machine["usual_ms"]),
    ] + [Row(title, source, figure, "{:,.0f}", lambda machine: None) for title, source, figure in failover.rows(given.trials)]


def measure_cases(program: pathlib.Path, cases: dict[str, Case], seconds: float) -> dict:
    cluster.PROGRAMS["measured"] = program
    figures = {}
    for count, secure in sorted({(case.members, case.secure) for case in cases.values()}):
        with tempfile.TemporaryDirectory(prefix="etcd-bench-") as folder:
            authority = Authority(folder) if secure else None
            security = authority and (lambda name: Security(authority, authority.issue(name)))
            with cluster.Cluster(["measured"] * count, secure=security) as running:
                if secure:
                    # On a shared port, etcd serves gRPC through Go's slower HTTP server. It advises against that set-up.
                    for member in running.members:
                        member.flags.append(f"--listen-client-http-urls=https://{member.host}:{free_port()}")
                running.start()
                for name, case in cases.items():
                    if (case.members, case.secure) == (count, secure):
                        figures[name] = load.measure(running.leader(), case.load, seconds, running.members)
    return figures


def idle(program: pathlib.Path, seconds: float) -> dict:
    with Server(program, label="idle").start() as server:
        time.sleep(2)
        cpu, began = load.cpu_seconds([server]), time.monotonic()
        time.sleep(seconds)
        share = sum((load.cpu_seconds([server]) - cpu).values()) / (time.monotonic() - began)
        return {"cpu_percent": share * 100, "memory_mb": server.rss_kib() * 1024 / 1e6}


def table(rows: list[Row], results: dict, machine: dict) -> list[str]:
    labels = list(results)
    compared = labels[1:2]
    cells = [["", *labels, "limit", *(f"{labels[0]} : {label}" for label in compared), f"{labels[0]} : limit"]]
    for row in rows:
        values = [results[label][row.source][row.figure] for label in labels]
        limit = row.limit(machine)
        ratios = [f"{values[0] / value:.{2 if values[0] < 10 * value else 0}f}" if value else "" for value in (*values[1:2], limit)]
        cells.append([row.title, *(row.form.format(value) for value in values), "" if limit is None else row.form.format(limit), *ratios])
    widths = [max(len(line[column]) for line in cells) for column in range(len(cells[0]))]
    lines = [f"| {line[0]:<{widths[0]}} | " + " | ".join(f"{cell:>{width}}" for cell, width in zip(line[1:], widths[1:])) + " |" for line in cells]
    lines.insert(1, "| " + "-" * widths[0] + " | " + " | ".join("-" * (width - 1) + ":" for width in widths[1:]) + " |")
    return lines


def explanation(given, machine: dict) -> str:
    digest = f" (its SHA-256 alone takes {machine['digest_s']:.2f} s)" if "digest_s" in machine else ""
    return (
        f"{os.cpu_count()} processors, which also ran the clients; each load ran {given.rounds} × {given.seconds:g} s, and the medians are shown. Full load: "
        f"{load.CONNECTIONS} connections with {load.STREAMS} requests each. Members share one disk.\n"
        f"The limit is what the machine needs for the same: a put to programs that only sync (`fdatasync` alone takes {machine['sync_us']:.0f} µs); "
        f"round trips\nover a socket between processes that sleep meanwhile ({machine['trip_us']:.0f} µs); "
        f"processor time to move the same messages\nthrough sockets, many at once; `cp` and `sync` of the snapshot{digest}; "
        "reading the data directory; memory for the keys alone; what puts took before the new member came.")


def arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", nargs="*", type=pathlib.Path, metavar="PROGRAM", help="an etcd to measure")
    parser.add_argument("--quick", action="store_true", help="one short round, a tenth of the keys and watches, and three trials of failover")
    parser.add_argument("--only", default="", metavar="TEXT", help="measure only the rows that have this text in their titles; A|B: either")
    parser.add_argument("--details", action="store_true", help="show latency, CPU and rate of every load")
    parser.add_argument("--keys", type=int, help="how many are stored (1,000,000)")
    parser.add_argument("--gigabytes", type=float, help="how much a new member gets (1)")
    parser.add_argument("--rounds", type=int, help="how often each load runs (3)")
    parser.add_argument("--seconds", type=float, help="how long each load runs in a round (1.5)")
    parser.add_argument("--trials", type=int, help="how often the leader fails for each row about failover (50)")
    given = parser.parse_args()
    given.trials = given.trials or (3 if given.quick else 50)
    given.watches = 100_000 if given.quick else 1_000_000
    given.keys = given.keys or (100_000 if given.quick else 1_000_000)
    given.gigabytes = given.gigabytes or (0.1 if given.quick else 1)
    given.rounds = given.rounds or (1 if given.quick else 3)
    given.seconds = given.seconds or (0.5 if given.quick else 1.5)
    return given


def main() -> int:
    given = arguments()
    rows = [row for row in all_rows(given) if any(text in row.title for text in given.only.split("|"))]
    if not rows:
        print(f"bench: no row of the first table has {given.only!r} in its title", file=sys.stderr)
        return 3
    wanted = {row.source for row in rows}
    cases = {name: case for name, case in CASES.items() if name in wanted}
    programs = {str(program): program.absolute() for program in given.programs}
    programs = programs or {"ours": paths.OURS, "official": paths.REFERENCE}

    rounds, machine = {label: [] for label in programs}, []
    for number in range(given.rounds if cases else 1):
        machine.append(limits.measure())
        for label, program in programs.items():
            print(f"round {number + 1} of {given.rounds}: {label}", file=sys.stderr, flush=True)
            rounds[label].append(measure_cases(program, cases, given.seconds))
    results = {label: {name: medians([one[name] for one in measured]) for name in cases} for label, measured in rounds.items()}

    once = {
        "idle": lambda program: idle(program, 10 * given.seconds),
        "events": lambda program: {"cpu_us": watchers.event_cpu_us(program, puts=50 if given.quick else 200)},
        "watches": lambda program: {"memory_mb": watchers.memory_mb(program, given.watches)},
        "keys": lambda program: scale.measure(program, given.keys, given.rounds if given.keys <= ROUNDS_KEYS_MAX else 1),
        "catchup": lambda program: catchup.measure(program, given.gigabytes),
    } | failover.measurements(given.trials, seconds=5 if given.quick else 30)
    for name in (name for name in once if name in wanted):
        for label, program in programs.items():
            print(f"{name}: {label}", file=sys.stderr, flush=True)
            results[label][name] = once[name](program)
    report(given, rows, results, medians(machine))
    return 0


def report(given, rows: list[Row], results: dict, machine: dict) -> None:
    # Snapshots, restarts and new members have the limit that was measured with the first program.
    first = next(iter(results.values()))
    machine |= first.get("keys", {}) | first.get("catchup", {})
    text = "\n".join([*table(rows, results, machine), "", explanation(given, machine)])
    folder = paths.BUILD / "bench"
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "table.md").write_text(text + "\n")
    figures = [
        {"title": row.title, "limit": row.limit(machine)} | {label: results[label][row.source][row.figure] for label in results} for row in rows]
    (folder / "figures.json").write_text(json.dumps({"rows": figures, "all": results, "machine": machine}, indent=1) + "\n")
    print(text)


if __name__ == "__main__":
    sys.exit(main())
