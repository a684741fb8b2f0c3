"""The writes of 100,000 nodes at three members, or a share of them, and the cores that all of them would need."""

import churn
import kernel
from members import Members

NODES, HEARTBEAT_RATE, POD_RATE = 100_000, 10_000, 1_000
PODS = 4_000
# Kubernetes' objective for the p99 of a write. A backlog that grows shows earlier in the time that the last answers need.
P99_MS_MAX, OVERRUN_MAX = 1000, 0.05


def measure(members: Members) -> None:
    scale, seconds = members.given.node_scale, members.given.seconds
    kernel.need_space(2e9 + 12 * POD_RATE * scale * seconds * churn.POD_BYTES_MEAN, "the load of the nodes")
    shape = churn.shape(members, PODS, max(1, round(NODES * scale)))
    if not members.is_floor:
        members.load(f"{shape} fill={PODS}", 0)
    found = members.load(f"{shape} tick=0.0005 {churn.steady(POD_RATE * scale, HEARTBEAT_RATE * scale)}", seconds)
    p99_ms = max(found["pod p99_ms"], found["heartbeat p99_ms"])
    is_held = not found["failed"] and not found["lost"] and p99_ms <= P99_MS_MAX and found["seconds"] <= seconds * (1 + OVERRUN_MAX)
    cores = [found[f"cpu_s {number}"] / seconds for number in range(members.count)]
    members.record({
        "held": int(is_held), "p99_ms": p99_ms, "leader cores": cores[0], "follower cores": max(cores[1:]),
        "leader cores needed": cores[0] / scale, "follower cores needed": max(cores[1:]) / scale, "memory_mib": found["memory_mib"],
        "generator_cpu_percent": found["generator_cpu_percent"]})
