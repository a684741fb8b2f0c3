"""Lists, gets, watches from an old revision and puts at one member, for each size of value, as fast as four clients get their answers."""

import time

import generator
import kernel
from members import Members

SIZES = {"500 B": 500, "16 kB": 16_000, "50 kB": 50_000, "100 kB": 100_000, "1 MB": 1_000_000}
# As the load generator names them.
CALLS = {"list": "range", "get": "get", "watch": "replay", "put": "put"}
CLIENTS, PAGE_VALUES, PAGE_BYTES_MAX = 4, 500, 50_000_000
WARM_SECONDS = 0.2
# Longer than a member keeps a write out of its database.
COMMIT_SECONDS = 1.2


def page_values(size: str) -> int:
    return 100 if size == "50 kB" else min(PAGE_VALUES, PAGE_BYTES_MAX // SIZES[size])


def shape(size: str) -> str:
    return f"pods=1 keys={page_values(size)} bytes={SIZES[size]} connections={CLIENTS} spread={CLIENTS}"


def measure_call(members: Members, call: str, size: str, revision: int = 0) -> None:
    is_page = call in ("list", "watch")
    words = f"{shape(size)} {CALLS[call]} concurrent={CLIENTS * (1 if is_page else members.given.outstanding)} from={revision}"
    # The warm-up is a run of its own, so that none of its large answers is under way when the count begins.
    members.load(words, min(WARM_SECONDS, members.given.size_seconds))
    found = members.load(words, members.given.size_seconds)
    values = found[f"{CALLS[call]} count"] * (page_values(size) if is_page else 1)
    members.record({
        "rate": values / found["seconds"], "cpu_us": found["cpu_s"] * 1e6 / values, "generator_cpu_percent": found["generator_cpu_percent"],
    }, f"{call} {size} ")


def measure(members: Members, steps: set[str]) -> None:
    """A step is a call and a size, or "idle". Puts come last, so that the work that they leave does not count for reads."""
    kernel.need_space(1e9 + 4e9 * members.given.size_seconds, "the puts of large values")
    for size in SIZES:
        if reads := [call for call in CALLS if call != "put" and f"{call} {size}" in steps]:
            revision = 0
            if not members.is_floor:
                # A list must not get keys of the size before.
                members.leader.call("DeleteRange", key=b"\0", range_end=b"\0")
                revision = members.leader.revision + 1
                members.load(f"{shape(size)} fill={page_values(size)}", 0)
                time.sleep(COMMIT_SECONDS)
            for call in reads:
                measure_call(members, call, size, revision)
    for size in SIZES:
        if f"put {size}" in steps:
            measure_call(members, "put", size)
    if "idle" in steps and not members.is_floor:
        pid = members.running().pids[0]
        busy = generator.anonymous_mib(pid)
        time.sleep(members.given.idle_seconds)
        members.record({"busy memory_mib": busy, "idle memory_mib": generator.anonymous_mib(pid)})
