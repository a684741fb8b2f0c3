"""One or three members of an etcd or of the floor, and the load generator's runs against them."""

import argparse
import contextlib
import itertools
import os
import sys
from collections.abc import Callable

import generator
import kernel
import systems
import tools
from systems import Running, Setting, System

from etcdtest import cluster

# By name. "error", "requests", "failed" and "lost" are as in the second table.
Figures = dict
# Seconds after which an answer is lost, and after which a job on the whole database has failed.
ANSWER_SECONDS_MAX, JOB_SECONDS_MAX = 30, 3600


def say(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


class Members:
    """They end with `stack`. `figures` collects the results of one round, so that a failure leaves the earlier ones."""

    def __init__(self, system: System, count: int, given: argparse.Namespace, stack: contextlib.ExitStack, figures: Figures) -> None:
        self.program, self.count, self.given, self.stack, self.figures = system.program, count, given, stack, figures
        self.seeds = itertools.count(given.seed)
        # Bytes of values, in all runs of the generator.
        self.written_bytes = 0
        # The removal of the last members' data would otherwise delay the first syncs.
        os.sync()
        site = systems.Site(Setting(tls=given.tls), stack)
        self.site, self.folder = site, site.folder
        if self.is_floor:
            self.floor = self._start_floor(site)
        else:
            self._start_etcd(system.flags)
        say(f"  process IDs, the leader's first: {' '.join(map(str, self.running().pids))}")

    @property
    def is_floor(self) -> bool:
        return self.program is None

    def _start_floor(self, site: systems.Site) -> Running:
        if self.count > 1:
            running = systems.start_floor(site, has_thread=False)
            running.pids.reverse()
            return running
        command = [tools.program("floor"), 0, site.folder / "log", "inline", site.client_ports[0], 0, 0, *site.tls_files]
        process = self.stack.enter_context(tools.ready(command))
        return Running("floor", [process.pid], site.client_ports[:1], [], site.tls_files)

    def _start_etcd(self, flags: tuple[str, ...]) -> None:
        # The last is for a new member. They are made first, because a cgroup can be removed only after its processes.
        limit = int(self.given.memory_gigabytes * 1e9)
        self.prefixes = [self.stack.enter_context(kernel.memory_limit(limit)) if limit else [] for _ in range(self.count + 1)]
        cluster.PROGRAMS["measured"] = self.program
        quota = int((4 * self.given.gigabytes + 8) * 1e9)
        self.cluster = cluster.Cluster(
            ["measured"] * self.count, flags=[f"--quota-backend-bytes={quota}", *flags, *self.given.flag], secure=lambda name: self.site.security)
        self.stack.callback(self._close)
        for member, prefix in zip(self.cluster.members, self.prefixes, strict=False):
            member.prefix = prefix
        self.cluster.start()

    def _close(self) -> None:
        if not self.given.keep:
            self.cluster.close()
            return
        for member in self.cluster.members:
            member.close()
        say(f"  the data stays in {self.cluster.directory}")

    def running(self) -> Running:
        if self.is_floor:
            return self.floor
        leader = self.cluster.leader(self.cluster.members[:self.count])
        voters = sorted(self.cluster.members[:self.count], key=lambda member: member is not leader)
        return Running("etcd", [member.process.pid for member in voters], [member.client_port for member in voters], [], self.site.tls_files, leader)

    @property
    def leader(self) -> cluster.Member:
        return self.running().leader

    def load(self, words: str, seconds: float, meanwhile: Callable[[], Figures] | None = None) -> Figures:
        """One run of the generator, with the growth of the kernel's counters. Each run has its own seed."""
        running = self.running()
        found = generator.measure(
            running, f"seed={next(self.seeds)} patience={ANSWER_SECONDS_MAX} {words}", seconds, meanwhile=meanwhile,
            probe=lambda: kernel.counters(running.pids, self.folder))
        self.written_bytes += found["written_bytes"]
        for name in ("requests", "failed", "lost"):
            self.figures[name] = self.figures.get(name, 0) + found[name]
        self.figures["error"] = self.figures["error"] or found["error"]
        return found

    def record(self, found: Figures, prefix: str = "") -> None:
        """Prints them too, for a run that is cut off."""
        self.figures |= {prefix + name: value for name, value in found.items()}
        say("  " + prefix + "; ".join(f"{name} {value:,.{0 if value >= 100 else 2}f}" for name, value in found.items()))
