"""The loads, and the rows of the table with their goals."""

import dataclasses
import typing
from collections.abc import Callable

from systems import Setting

ALL, WITH_FLOOR, ETCD = ("etcd", "zookeeper", "floor"), ("etcd", "floor"), ("etcd",)
CLEAR, TLS, FAR = Setting(), Setting(tls=True), Setting(round_trip_ms=30)
SLOW_MEMBER = "database to a slow member"
LEASES, LEASE_RATE, LEASE_SECONDS = 500_000, 5000, 2


@dataclasses.dataclass(frozen=True)
class Load:
    name: str
    # Arguments of load.c. Member 0 is the leader.
    words: str
    # In multiples of --seconds.
    length: float = 1
    protocols: tuple[str, ...] = ALL
    # A counter of etcd's leader, whose growth in a second becomes the figure "metric_per_s".
    metric: str = ""


@dataclasses.dataclass(frozen=True)
class Scenario:
    """Loads that run one after the other on one cluster. What may overload it comes last."""

    setting: Setting
    loads: list[Load]
    # They take so long to grant that the cluster is kept for all rounds.
    standing_leases: int = 0


class Known(typing.NamedTuple):
    """What a goal may depend on. A figure that was not measured is NaN."""

    etcd: float
    floor: float
    # The other figures of the first program under the same load.
    own: dict
    sync_ms: float
    round_trip_ms: float


class Row(typing.NamedTuple):
    load: str
    text: str
    figure: str
    rule: str = ""
    goal: Callable[[Known], float] | None = None
    has_floor: bool = True

    @property
    def title(self) -> str:
        return f"{self.load}: {self.text}"


def scenarios(scale: float) -> list[Scenario]:
    """`scale` shrinks the data, but not the rates."""
    day = "warm=0.5 keys=200 fill=200 bytes=4096 watches=3 put rate=100 get rate=200"
    keys = max(2, round(30 * scale)) * 100
    kubernetes = (
        f"warm=1 connections=10 keys={keys} fill={3 * keys} groups=100 bytes=1024 bytes_max=8192 watches=300 previous=1 leases=100 "
        "txn rate=100 get rate=100 renew rate=50 list rate=1 compact")
    ranges = "warm=0.3 keys=1000 fill=1000 bytes=5000 watches=1 range concurrent=10 member=0 put rate=200 member=1"
    lone_put, busy = "warm=0.1 put concurrent=1 member=0", "warm=0.5 patience=2 tick=0.0002 connections=4 groups=4"
    leases = (
        f"warm={LEASE_SECONDS + 0.5} patience=2 tick=0.0002 connections=2 grant rate={LEASE_RATE} ttl={LEASE_SECONDS} connection=1 "
        "put rate=100 connection=0 get rate=200 connection=0")
    return [
        Scenario(CLEAR, [Load("idle cluster", "warm=0.5", 1.5), Load("ordinary day", day, 1.5), Load("watch beside ranges", ranges, 1, ETCD)]),
        Scenario(TLS, [Load("ordinary day, TLS", day, 1.5)]),
        Scenario(TLS, [Load("Kubernetes mix", kubernetes, 2, WITH_FLOOR)]),
        *(Scenario(Setting(sync_ms=delay), [
            Load(f"sync of {delay} ms, lone put", lone_put, 0.3),
            Load(f"sync of {delay} ms, 10,000/s", f"{busy} fill=100 put rate=5000 get rate=5000", 0.75)]) for delay in (2, 10)),
        Scenario(FAR, [
            Load("30 ms apart, lone put", lone_put, 0.3),
            Load("30 ms apart, lone read at a follower", "warm=0.1 keys=1 fill=1 get concurrent=1 member=1", 0.3),
            Load("30 ms apart, 200 reads/s at a follower", "warm=0.1 keys=1 fill=1 get rate=200 member=1", 0.3),
            Load("30 ms apart, 20,000 puts/s", f"{busy} put rate=20000 member=0", 0.75)]),
        Scenario(
            CLEAR, [Load(f"{LEASES * scale:,.0f} leases", leases, 1.5, WITH_FLOOR, "etcd_debugging_lease_revoked_total")],
            standing_leases=round(LEASES * scale)),
    ]


def rows(scale: float) -> list[Row]:
    cpu = ("CPU µs/request", "cpu_us", "0.2 × etcd or 1.3 × floor", lambda known: max(0.2 * known.etcd, 1.3 * known.floor))
    far_put = ("1.1 × (round trip + sync)", lambda known: 1.1 * (known.round_trip_ms + known.sync_ms))
    far_read = ("median, ms", "get p50_ms", "1.1 × round trip", lambda known: 1.1 * known.round_trip_ms)
    half = ("0.5 × etcd", lambda known: 0.5 * known.etcd)
    leases = f"{LEASES * scale:,.0f} leases"
    return [
        Row("ordinary day", *cpu),
        Row("ordinary day", "99 % within, ms", "put and get p99_ms"),
        Row("ordinary day, TLS", *cpu),
        Row("Kubernetes mix", *cpu),
        Row("Kubernetes mix", "anonymous MiB, largest member", "memory_mib", "0.4 × etcd", lambda known: 0.4 * known.etcd, has_floor=False),
        Row("idle cluster", "CPU ms/s", "cpu_ms_per_s", "0.1 × etcd", lambda known: 0.1 * known.etcd),
        *(row for delay in (2, 10) for row in (
            Row(f"sync of {delay} ms, lone put", "median, ms", "put p50_ms", "sync + round trip + 0.5",
                lambda known: known.sync_ms + known.round_trip_ms + 0.5),
            Row(f"sync of {delay} ms, 10,000/s", "99 % within, ms", "put and get p99_ms", "2.5 × sync + 2",
                lambda known: 2.5 * known.sync_ms + 2))),
        Row("30 ms apart, lone put", "median, ms", "put p50_ms", *far_put),
        Row("30 ms apart, 20,000 puts/s", "median, ms", "put p50_ms", *far_put),
        Row("30 ms apart, 20,000 puts/s", "99 % within, ms", "put p99_ms"),
        Row("30 ms apart, lone read at a follower", *far_read),
        Row("30 ms apart, 200 reads/s at a follower", *far_read),
        Row("watch beside ranges", "events' median, ms", "event p50_ms", *half),
        Row("watch beside ranges", "99 % of events within, ms", "event p99_ms", *half),
        Row("watch beside ranges", "events later than 150 ms, %", "event late_percent"),
        Row("watch beside ranges", "median of the ranges, ms", "range p50_ms"),
        Row(leases, "99 % of other requests within, ms", "put and get p99_ms", "50", lambda known: 50),
        Row(leases, "leases ended/s", "metric_per_s"),
        *(row for job in ("compaction", "hash", "snapshot") for row in (
            Row(SLOW_MEMBER, f"{job} before, ms", f"{job} alone"),
            Row(SLOW_MEMBER, f"{job} meanwhile, ms", job, "1.5 × before + 10", lambda known, job=job: 1.5 * known.own[f"{job} alone"] + 10))),
    ]
