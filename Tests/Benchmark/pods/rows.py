"""The rows of the third table with their goals, and how they are printed."""

import argparse
import dataclasses
import math
from collections.abc import Callable

import kept_bbolt
import recovery
import report
import sizes

# The bound of a row, from the first program's figures, and from etcd's and the floor's figure in this row.
Bound = Callable[[dict[str, float], float, float], float]
PARTS = {"1 member": 1, "3 members": 3, "sizes": 1, "100,000 nodes": 3}


@dataclasses.dataclass(frozen=True)
class Row:
    # The rows of a part are measured on the same members, and those of a step together.
    part: str
    step: str
    title: str
    figure: str
    rule: str = ""
    bound: Bound | None = None
    is_minimum: bool = False


def fixed(value: float) -> Bound:
    return lambda own, etcd, floor: value


def times(factor: float, figure: str) -> Bound:
    return lambda own, etcd, floor: factor * own[figure]


def cpu_goal(share: float) -> tuple[str, Bound]:
    def bound(own: dict[str, float], etcd: float, floor: float) -> float:
        return max((value for value in (share * etcd, 1.3 * floor) if not math.isnan(value)), default=math.nan)
    return f"≤ {share} × etcd, or 1.3 × floor", bound


def pod_rows(part: str, compactions: int) -> list[Row]:
    lines: list[tuple] = []
    for when, number in {"first": 1, "last": compactions}.items() if compactions > 1 else [("first", 1)]:
        lines += [(f"compaction {number}, {title}", f"{when} {figure}", *goal) for title, figure, *goal in (
            ("CPU for a pod, µs", "cpu_us", *cpu_goal(0.2)),
            ("CPU for a pod without compactions and keys-only ranges, µs", "load cpu_us"),
            ("bytes written for each byte, by the device", "device_write_bytes", "≤ 2.5", fixed(2.5)),
            ("bytes written for each byte, by the process", "process_write_bytes"),
            ("p99 of another client's put before it, ms", "p99_ms"),
            ("p99 of another client's put from its start, ms", "compaction p99_ms"),
            ("p99 of an event, ms", "event p99_ms"),
            ("its time, s", "compaction s"), ("its CPU, s", "compaction cpu_s"), ("what it reads from the disk, MB", "compaction read MB"),
            ("a keys-only range, s", "keys s"), ("CPU of a keys-only range, s", "keys cpu_s"),
            ("CPU of the generator, % of a core", "generator_cpu_percent"))]
    if compactions > 1:
        lines += [(f"in the end, {title}", f"last {figure}", "≤ 1.25 × the first", times(1.25, f"first {figure}")) for title, figure in (
            ("CPU for a pod, µs", "cpu_us"), ("p99 before a compaction, ms", "p99_ms"), ("p99 from its start, ms", "compaction p99_ms"))]
    lines += [
        ("CPU for a pod with the ageing, µs", "whole cpu_us"),
        ("bytes written for each byte with the ageing, by the device", "whole device_write_bytes", "≤ 2.5", fixed(2.5)),
        ("bytes written for each byte with the ageing, by the process", "whole process_write_bytes"),
        ("peak of data, GB", "peak GB"), ("file ÷ peak of data", "file / data", "≤ 1.3", fixed(1.3)),
        ("file ÷ peak of dbSizeInUse", "file / in use"), ("anonymous memory of the largest member, MiB", "memory_mib"),
        ("ageing at full speed, MB/s", "ageing MB/s")]
    return [Row(part, "pods", f"pods, {part}: {title}", *rest) for title, *rest in lines]


def recovery_rows(part: str) -> list[Row]:
    lines: list[tuple] = []
    for step in recovery.COPIES:
        lines += [
            (step, "s", f"{step} s"),
            (step, "MB/s", f"{step} MB/s", "≥ half of the disk's", lambda own, etcd, floor: min(own["disk write"], own["disk read"]) / 2, True),
            (step, "the disk alone writes, MB/s", "disk write"),
            (step, "p99 of another client's put, ms", f"{step} p99_ms", "≤ 2 × without it", times(2, "alone p99_ms")),
            (step, "that p99 without it, ms", "alone p99_ms")]
    lines += [
        ("restart", "cold, s", "restart s", "≤ 15", fixed(15)), ("restart", "what it reads, MB", "restart read MB"),
        ("restart", "the disk alone reads, MB/s", "disk read")]
    if PARTS[part] > 1:
        lines += [("failover", "ms", "failover ms"), ("failover", "with an empty database, ms", "empty failover ms")]
    return [Row(part, step, f"recovery, {part}: {step}, {title}", *rest) for step, title, *rest in lines]


def size_rows() -> list[Row]:
    found = []
    for call in sizes.CALLS:
        for size in sizes.SIZES:
            step = f"{call} {size}"
            found += [
                Row("sizes", step, f"sizes: {step}, values/s", f"{step} rate", "≥ etcd", lambda own, etcd, floor: etcd, True),
                Row("sizes", step, f"sizes: {step}, CPU for a value, µs", f"{step} cpu_us", *cpu_goal(0.4)),
                Row("sizes", step, f"sizes: {step}, CPU of the generator, % of a core", f"{step} generator_cpu_percent")]
    return found + [
        Row("sizes", "idle", "sizes: anonymous memory after the load, MiB", "busy memory_mib"),
        Row("sizes", "idle", "sizes: anonymous memory once idle, MiB", "idle memory_mib")]


def node_rows(scale: float) -> list[Row]:
    part = "100,000 nodes"
    return [Row(part, "nodes", f"{part} × {scale:g}: {title}", *rest) for title, *rest in (
        ("held (1) or not (0)", "held", "held", fixed(1), True), ("p99 of pods or heartbeats, ms", "p99_ms"),
        ("cores of the leader", "leader cores"), ("cores of the busier follower", "follower cores"),
        ("cores of the leader, scaled to the full rate", "leader cores needed"),
        ("cores of a follower, scaled to the full rate", "follower cores needed"),
        ("anonymous memory of the largest member, MiB", "memory_mib"), ("CPU of the generator, % of a core", "generator_cpu_percent"))]


def rows(given: argparse.Namespace) -> list[Row]:
    filled = [row for part in ("1 member", "3 members") for row in (*pod_rows(part, given.compactions), *recovery_rows(part))]
    found = filled + size_rows() + node_rows(given.node_scale)
    if not given.keep_bbolt:
        return found
    return [dataclasses.replace(row, rule=f"≤ {factor} × without", bound=lambda own, without, floor, factor=factor: factor * without)
            for row in found if (factor := kept_bbolt.factor_max(row.figure))] + [
        dataclasses.replace(row, rule="≤ 4", bound=fixed(4)) for row in found if row.figure == "file / data"]


def table(shown: list[Row], results: report.Results) -> list[str]:
    """The first program is held against the goals, and the last etcd after it stands for the official one."""
    first, *others = results
    official = next((label for label in reversed(others) if label != "floor"), None)
    compared = [label for label in (official, "floor") if label in others]
    cells = [["", *results, *(f"{first} : {label}" for label in compared), "goal", "bound", "met"]]
    for row in shown:
        medians = {label: report.medians(parts[row.part]) for label, parts in results.items()}
        values = {label: figures[row.figure] for label, figures in medians.items()}
        marks = {label: "!" if report.has_trouble(parts[row.part]) else "" for label, parts in results.items()}
        bound = row.bound(medians[first], values.get(official, math.nan), values.get("floor", math.nan)) if row.bound else math.nan
        is_met = values[first] >= bound if row.is_minimum else values[first] <= bound
        met = "" if math.isnan(bound + values[first]) else "yes" if is_met and not marks[first] else "NO"
        cells.append([
            row.title, *(report.number(values[label]) + marks[label] for label in results),
            *(report.number(values[first] / values[label]) if values[label] else "" for label in compared), row.rule, report.number(bound), met])
    return report.markdown(cells)
