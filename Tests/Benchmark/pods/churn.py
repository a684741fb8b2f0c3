"""Pods that are rewritten at random beside heartbeats, through compactions as Kubernetes makes them.

Half of the peak of data is live. A period is a quarter of it in written bytes, and each compaction goes to the revision of one period ago.
Most of a period is written as fast as the members take it. Measurements are made at a fixed rate, just before and during a compaction.
"""

import argparse
import math
import time
from collections.abc import Callable

import grpc
import kernel
from members import JOB_SECONDS_MAX, Figures, Members

POD_BYTES_MIN, POD_BYTES_MAX, HEARTBEAT_BYTES = 2_000, 70_000, 550
POD_BYTES_MEAN = POD_BYTES_MIN + (POD_BYTES_MAX - POD_BYTES_MIN) / 3
PODS_PER_NODE, NODES_MIN = 30, 5_000
# Kubernetes compacts every five minutes, and counts the keys every minute.
KEY_RANGES_PER_PERIOD = 5
OTHER_RATE, PROGRESS_RATE, WARM_SECONDS = 100, 10, 0.5
# A RangeRequest for the keys of all pods, without values. Its answer is not decoded.
PODS_FROM, PODS_TO = b"/registry/0000/", b"/registry/00000"
KEYS_ONLY = b"\x0a%c%s\x12%c%s\x40\x01" % (len(PODS_FROM), PODS_FROM, len(PODS_TO), PODS_TO)
WRITE_COUNTERS = ("device_write_bytes", "process_write_bytes")


def shape(members: Members, pods: int, nodes: int) -> str:
    """Three API servers have a connection to each member. The fourth connection is the other client's."""
    return (f"pods=1 keys={pods} nodes={nodes} bytes={POD_BYTES_MIN} bytes_max={POD_BYTES_MAX} connections=4 spread=3 "
            f"revisions={members.folder / 'revisions'}")


def steady(pod_rate: float, heartbeat_rate: float) -> str:
    heartbeats = f"heartbeat rate={heartbeat_rate}" if heartbeat_rate else ""
    return (f"warm={WARM_SECONDS} watches=3 previous=1 pod rate={pod_rate} {heartbeats} other rate={OTHER_RATE} connection=3 "
            f"progress rate={PROGRESS_RATE} connection=0")


def lists_in_window(given: argparse.Namespace) -> int:
    """An even number, so that a server with streamed lists gets as many as one without."""
    return 2 * math.ceil(given.lists * given.rate * given.seconds / 2000)


def has_range_stream(members: Members) -> bool:
    try:
        members.leader.client.raw("/etcdserverpb.KV/RangeStream", KEYS_ONLY)
    except grpc.RpcError as error:
        if error.code() != grpc.StatusCode.UNIMPLEMENTED:
            raise
        return False
    return True


class Churn:
    def __init__(self, members: Members) -> None:
        self.members, self.given = members, members.given
        self.period_bytes = self.given.gigabytes * 1e9 / 4
        self.bytes_per_pod = POD_BYTES_MEAN + self.given.heartbeats * HEARTBEAT_BYTES
        self.pods = max(1, round(2 * self.period_bytes / POD_BYTES_MEAN))
        self.shape = shape(members, self.pods, max(NODES_MIN, self.pods // PODS_PER_NODE))
        self.mix = f"{self.shape} {steady(self.given.rate, self.given.rate * self.given.heartbeats)} {self.lists()}"
        # The revision and the written bytes at the end of each period, and the written bytes at the compacted revision.
        self.marks: list[tuple[int, int]] = []
        self.live_bytes = self.compacted_bytes = 0
        self.peaks = dict.fromkeys(("data", "in use", "file", "memory"), 0.0)

    def lists(self) -> str:
        if not self.given.lists:
            return ""
        every = self.given.seconds / lists_in_window(self.given)
        if self.members.is_floor or has_range_stream(self.members):
            return f"list every={2 * every} stream every={2 * every}"
        return f"list every={every}"

    def mark(self) -> None:
        self.marks.append((self.members.leader.revision, self.members.written_bytes))

    def fill(self) -> None:
        """Writes the live data and the first period, after which there is nothing to compact yet."""
        began = time.monotonic()
        self.members.load(f"{self.shape} fill={self.pods}", 0)
        self.live_bytes = self.compacted_bytes = self.members.written_bytes
        self.members.record({"fill MB/s": self.live_bytes / 1e6 / (time.monotonic() - began)})
        self.mark()
        self.age()
        self.mark()

    def age(self, spared_bytes: float = 0) -> None:
        """Writes the rest of the period, but for `spared_bytes`."""
        left = self.marks[-1][1] + self.period_bytes - spared_bytes - self.members.written_bytes
        if left > 0:
            heartbeats = f"heartbeat follows={self.given.heartbeats}" if self.given.heartbeats else ""
            found = self.members.load(f"{self.shape} megabytes={left / 1e6:f} pod concurrent=64 {heartbeats}", 0)
            self.peaks["memory"] = max(self.peaks["memory"], found["memory_mib"])
            self.members.record({"ageing MB/s": found["measured_bytes"] / 1e6 / found["seconds"]})

    def note_peaks(self) -> None:
        """A key keeps the size of its value, so each byte that is written adds one to the history."""
        leader = self.members.leader
        present = {
            "data": self.live_bytes + self.members.written_bytes - self.compacted_bytes, "in use": leader.call("Status").dbSizeInUse,
            "file": kernel.database_bytes(leader.data)}
        self.peaks |= {name: max(self.peaks[name], value) for name, value in present.items()}

    def compact(self) -> None:
        revision, self.compacted_bytes = self.marks[-2]
        self.members.leader.call("Compact", revision=revision, physical=True, timeout=JOB_SECONDS_MAX)

    def list_keys(self) -> None:
        self.members.leader.client.raw("/etcdserverpb.KV/Range", KEYS_ONLY, timeout=JOB_SECONDS_MAX)

    def beside_load(self, job: Callable[[], None], seconds: float, quiet: Figures) -> tuple[Figures, Figures]:
        """Returns the figures of the window, and the cost of the job: what the members used meanwhile, less what the load alone uses."""
        pids, cost = self.members.running().pids, {}

        def timed() -> Figures:
            before, began = kernel.counters(pids, self.members.folder), time.monotonic()
            job()
            after, cost["seconds"] = kernel.counters(pids, self.members.folder), time.monotonic() - began
            cost.update({name: max(0, after[name] - before[name] - quiet[name] * cost["seconds"] / quiet["seconds"]) for name in after})
            return {}

        return self.members.load(self.mix, seconds, timed), cost

    def written_per_byte(self, found: Figures, value_bytes: float) -> Figures:
        return {name: found[name] / value_bytes / self.members.count for name in WRITE_COUNTERS if name in found}

    def measure_quiet(self, prefix: str) -> Figures:
        quiet = self.members.load(self.mix, self.given.seconds)
        self.members.record({
            "load cpu_us": quiet["cpu_s"] * 1e6 / max(1, quiet["pod count"]), "p99_ms": quiet["other p99_ms"],
            "event p99_ms": quiet["event p99_ms"], "generator_cpu_percent": quiet["generator_cpu_percent"]}, prefix)
        return quiet

    def measure_compaction(self, prefix: str) -> None:
        """Ends a period. The costs of a pod include its share of the period's compaction and keys-only ranges."""
        self.age(self.given.rate * self.bytes_per_pod * (self.given.seconds + 2 * WARM_SECONDS))
        quiet = self.measure_quiet(prefix)
        _, keys = self.beside_load(self.list_keys, 0, quiet)
        self.mark()
        self.note_peaks()
        busy, compaction = self.beside_load(self.compact, self.given.seconds, quiet)
        self.peaks["memory"] = max(self.peaks["memory"], quiet["memory_mib"], busy["memory_mib"])
        share_us = (compaction["cpu_s"] + KEY_RANGES_PER_PERIOD * keys["cpu_s"]) * 1e6 * self.bytes_per_pod / self.period_bytes
        shares = self.written_per_byte(compaction, self.period_bytes)
        self.members.record({
            "cpu_us": self.members.figures[f"{prefix}load cpu_us"] + share_us,
            **{name: value + shares[name] for name, value in self.written_per_byte(quiet, quiet["measured_bytes"]).items()},
            "compaction p99_ms": busy["other p99_ms"], "compaction s": compaction["seconds"], "compaction cpu_s": compaction["cpu_s"],
            "compaction read MB": compaction["process_read_bytes"] / 1e6, "keys s": keys["seconds"], "keys cpu_s": keys["cpu_s"]}, prefix)

    def measure_floor(self) -> None:
        """The floor keeps no data, so one window stands for every size and age."""
        quiet = self.measure_quiet("first ")
        found = {name.removeprefix("first "): value for name, value in self.members.figures.items() if name.startswith("first ")}
        found |= {"cpu_us": found["load cpu_us"], **self.written_per_byte(quiet, quiet["measured_bytes"])}
        self.members.figures |= {prefix + name: value for prefix in ("first ", "last ") for name, value in found.items()}

    def measure(self) -> None:
        members, last = self.members, self.given.compactions
        pids = members.running().pids
        before, written = kernel.counters(pids, members.folder), members.written_bytes
        for number in range(1, last + 1):
            if number in (1, last) or self.given.every_compaction:
                self.measure_compaction("first " if number == 1 else "last " if number == last else f"compaction {number}: ")
            else:
                self.age()
                self.mark()
                self.note_peaks()
                self.compact()
            self.note_peaks()
            members.record({
                "compactions": number, "peak GB": self.peaks["data"] / 1e9, "file / data": self.peaks["file"] / self.peaks["data"],
                "file / in use": self.peaks["file"] / self.peaks["in use"], "memory_mib": self.peaks["memory"]})
        grown = {name: value - before[name] for name, value in kernel.counters(pids, members.folder).items()}
        members.record(self.written_per_byte(grown, members.written_bytes - written), "whole ")
        members.record({"whole cpu_us": grown["cpu_s"] * 1e6 * self.bytes_per_pod / (members.written_bytes - written)})
