"""Turns the figures of all rounds into the table, the list of errors, and the tables by thread."""

import collections
import math
import os
import statistics

import generator
import scenarios
import slow_member
from scenarios import Known, Row
from systems import Setting

# Label of a program -> name of a load -> the figures of each round.
Results = dict[str, dict[str, list[dict]]]
OTHERS = ("ZooKeeper", "floor")


def medians(rounds: list[dict]) -> dict[str, float]:
    names = {name for one in rounds for name, value in one.items() if not isinstance(value, str)}
    return collections.defaultdict(lambda: math.nan, {name: statistics.median(one[name] for one in rounds if name in one) for name in names})


def number(value: float) -> str:
    return "" if math.isnan(value) else f"{value:,.{0 if value >= 100 else 1 if value >= 10 else 2}f}"


def markdown(cells: list[list[str]]) -> list[str]:
    widths = [max(3, *(len(line[column]) for line in cells)) for column in range(len(cells[0]))]
    cells = [cells[0], ["-" * widths[0], *("-" * (width - 1) + ":" for width in widths[1:])], *cells[1:]]
    return ["| " + " | ".join([line[0].ljust(widths[0]), *map(str.rjust, line[1:], widths[1:])]) + " |" for line in cells]


def has_trouble(rounds: list[dict]) -> bool:
    return any(one.get("failed") or one.get("lost") or one["error"] for one in rounds)


def table(rows: list[Row], results: Results, probes: dict[str, list[dict]]) -> list[str]:
    """The first program is held against the goals, and the last etcd after it stands for the official one."""
    first, *others = (label for label in results if label not in OTHERS)
    official = others[-1] if others else None
    compared = [label for label in (official, "floor") if label in results]
    cells = [["", *results, *(f"{first} : {label}" for label in compared), "goal", "at most", "met"]]
    for row in rows:
        rounds = {label: loads.get(row.load, []) if row.has_floor or label != "floor" else [] for label, loads in results.items()}
        values = collections.defaultdict(lambda: math.nan, {label: medians(rounds[label])[row.figure] for label in results})
        probe = medians(probes.get(row.load, []))
        known = Known(values[official], values["floor"], medians(rounds[first]), probe["sync_ms"], probe["round_trip_ms"])
        goal = row.goal(known) if row.goal else math.nan
        met = "" if math.isnan(goal) else "yes" if values[first] <= goal and not has_trouble(rounds[first]) else "NO"
        cells.append([
            row.title, *(number(values[label]) + ("!" if has_trouble(rounds[label]) else "") for label in results),
            *(number(values[first] / values[label]) if values[label] else "" for label in compared), row.rule, number(goal), met])
    return markdown(cells)


def troubles(results: Results) -> list[str]:
    lines = []
    for label, loads in results.items():
        for name, rounds in loads.items():
            if has_trouble(rounds):
                requests, failed, lost = (sum(one.get(figure, 0) for one in rounds) for figure in ("requests", "failed", "lost"))
                counts = [f"of {requests:,} requests {failed:,} failed, and {lost:,} answers or events did not come"] if requests else []
                lines.append(f"- ! {label}, {name}: " + "; ".join([*counts, *sorted({one["error"] for one in rounds} - {""})]))
    return lines or ["No request failed, and no answer or event was lost."]


def by_thread(results: Results) -> list[str]:
    lines = []
    for label, loads in results.items():
        for name, rounds in loads.items():
            figures = medians(rounds)
            threads = {key[len("by thread/"):].rsplit("/", 1)[0] for key in figures if key.startswith("by thread/")} - {generator.PEERS}
            if not threads:
                continue
            values = {thread: [figures.get(f"by thread/{thread}/{figure}", 0) for figure in generator.COLUMNS] for thread in threads}
            values = {thread: line for thread, line in sorted(values.items(), key=lambda item: -item[1][0]) if any(line)}
            values["all"] = [sum(column) for column in zip(*values.values(), strict=True)]
            heading = [f"{label}, {name}, per {'request' if figures['requests'] else 'second'}", *generator.COLUMNS]
            packets, size = (number(figures[f"by thread/{generator.PEERS}/{figure}"]) for figure in ("packets", "bytes"))
            lines += ["", *markdown([heading, *([thread, *map(number, line)] for thread, line in values.items())])]
            lines += ["", f"Between members: {packets} TCP packets with data, {size} bytes."]
    return lines


def explanation(rounds: int, probes: dict[Setting, list[dict]]) -> list[str]:
    measured = [
        f"{'sync' if setting.sync_ms else 'round trip'} + {setting.sync_ms or setting.round_trip_ms:g} ms: a sync took "
        f"{medians(figures)['sync_ms']:.2f} ms and a round trip {medians(figures)['round_trip_ms']:.2f} ms" for setting, figures in probes.items()]
    return [
        f"Three members on {os.cpu_count()} processors and one disk, beside the load generator. Medians of {rounds} round(s); CPU is that of all "
        "members. Arrivals are a seeded Poisson",
        "process, and latency counts from the intended time; a failed or lost request counts with the whole time until the generator gave up.",
        "A lone request follows the answer to the last.",
        "",
        "- Ordinary day: 100 puts of 4 kB and 200 linearizable reads a second over all members, and a watcher at each. TLS is mutual, also "
        "between members.",
        "- Kubernetes mix, with TLS: 100 transactions on values of 1 to 8 kB, 100 reads, 50 lease renewals and a list of 5 × 100 keys a second; "
        "300 watches,",
        "  three for each key, on 30 connections; one compaction a round.",
        "- Slow syncs: seccomp holds each fsync and fdatasync back for the delay, and then the real one runs. Half of the 10,000 requests/s are "
        "puts.",
        "- 30 ms apart: a relay holds the bytes between members back for 15 ms each way. Puts go to the leader. Clients have no delay.",
        "- Watch beside ranges: its connection always has ten ranges of 5 MB under way. An event's time counts from its put, which goes to "
        "another member.",
        f"- Leases: beside the standing ones, {scenarios.LEASE_RATE:,} a second are granted and expire after "
        f"{scenarios.LEASE_SECONDS} s. They have no keys. The floor's do not expire.",
        f"- Slow member: each job is asked of a single voter just after it has begun to send its database to a learner, through a relay at "
        f"{slow_member.LINK_BYTES_PER_SECOND / 1e6:g} MB/s.",
        "- The floor makes only the system calls that replication needs, with TLS where the row has it, but without HTTP/2 and a store.",
        "- ZooKeeper is warmed up first. Its read is sync and getData, and its watchers fetch each value with getData.",
        *(f"- Measured for the goals with {text}." for text in measured)]
