"""Runs the load generator against a cluster, and reads from the kernel what its members have used meanwhile."""

import collections
import contextlib
import json
import os
import pathlib
import re
import subprocess
import time
from collections.abc import Callable

import system_calls
import tools
from systems import Running

# Files of a thread in /proc, and the figures in them.
THREAD_FIGURES = {
    "CPU µs": ("schedstat", r"^(\d+)", 1e-3),
    "sleeps": ("status", r"\nvoluntary_ctxt_switches:\s+(\d+)", 1),
    "preemptions": ("status", r"nonvoluntary_ctxt_switches:\s+(\d+)", 1),
}
COLUMNS = [*THREAD_FIGURES, *system_calls.COLUMNS]
PEERS = "between members"


def cpu_ns(pid: int) -> int:
    """By the process's CPU clock (clock_getcpuclockid(3)), which includes threads that have ended."""
    return time.clock_gettime_ns(~pid << 3 | 2)


def anonymous_mib(pid: int) -> float:
    return int(re.search(r"RssAnon:\s+(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1]) / 1024


def counters(running: Running) -> dict[tuple, float]:
    """By thread name or PEERS, figure, and the thread or socket."""
    found = {}
    for thread in (thread for pid in running.pids for thread in pathlib.Path(f"/proc/{pid}/task").iterdir()):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            name = (thread / "comm").read_text().strip()
            for figure, (file, pattern, scale) in THREAD_FIGURES.items():
                found[name, figure, thread.name] = int(re.search(pattern, (thread / file).read_text())[1]) * scale
    wanted = " or ".join(f"sport = :{port}" for port in running.peer_ports)
    for line in subprocess.run(["ss", "-tinOH", "state", "established", wanted], capture_output=True, text=True, check=True).stdout.splitlines():
        for figure, pattern in (("packets", r"data_segs_(?:in|out):(\d+)"), ("bytes", r"bytes_(?:sent|received):(\d+)")):
            found[PEERS, figure, *line.split()[2:4]] = sum(map(int, re.findall(pattern, line)))
    return found


def growth(before: dict, after: dict, divisor: float) -> dict[str, float]:
    sums = collections.Counter()
    for key, value in after.items():
        sums[f"by thread/{key[0]}/{key[1]}"] += (value - before.get(key, 0)) / divisor
    return sums


def measure(running: Running, words: str, seconds: float, by_thread: bool = False, metric: str = "",
            meanwhile: Callable[[], dict] | None = None, probe: Callable[[], dict] = dict) -> dict:
    """`words` are arguments of load.c. Its figures are returned as "put p99_ms" and the like, beside those of the members.

    The load lasts at least until `meanwhile` has returned its own figures. `probe` reads counters, whose growth is returned."""
    tls = ["tls", *running.tls_files] if running.tls_files else []
    ports = [f"port={port}" for port in running.ports]
    command = [*running.prefix, tools.program("load"), running.protocol, *tls, *ports, f"seconds={seconds}", *words.split()]
    command += ["hold=1"] if meanwhile else []
    with (system_calls.counter(running.pids) if by_thread else contextlib.nullcontext() as calls,
          tools.started(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process):
        line = process.stdout.readline()
        if line == "measuring\n":
            counted = running.leader.metric(metric) if metric and running.leader else None
            if calls:
                calls.begin()
            before = counters(running) if calls else {}
            cpu, own_cpu, began = sum(map(cpu_ns, running.pids)), cpu_ns(process.pid), time.monotonic()
            probed, more = probe(), {}
            if meanwhile:
                more = meanwhile()
                with contextlib.suppress(BrokenPipeError):
                    os.write(process.stdin.fileno(), b"\n")
            line = process.stdout.readline()
        if not line.startswith("{"):
            raise tools.Failed((line + process.communicate()[0]).strip())
        cpu, own_cpu, elapsed = sum(map(cpu_ns, running.pids)) - cpu, cpu_ns(process.pid) - own_cpu, time.monotonic() - began
        more |= {name: value - probed[name] for name, value in probe().items()}
        after = counters(running) | calls.end() if calls else {}
        rate = {} if counted is None else {"metric_per_s": (running.leader.metric(metric) - counted) / elapsed}
        memory = max(map(anonymous_mib, running.pids))
    tallies = json.loads(line)
    error, totals = tallies.pop("error"), tallies.pop("totals")
    requests = sum(tally["count"] for name, tally in tallies.items() if name not in ("event", "put and get"))
    return {f"{name} {figure}": value for name, tally in tallies.items() for figure, value in tally.items()} | {
        "requests": requests, "failed": sum(tally["failed"] for tally in tallies.values()),
        "lost": sum(tally["lost"] for tally in tallies.values()), "error": error, "memory_mib": memory,
        "cpu_us": cpu / 1e3 / max(requests, 1), "cpu_ms_per_s": cpu / 1e6 / elapsed, "generator_cpu_percent": own_cpu / 1e7 / elapsed,
        "seconds": elapsed,
    } | totals | more | rate | growth(before, after, requests or elapsed)
