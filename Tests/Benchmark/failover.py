"""What a client notices when the leader of three members with default flags fails, and whether a leader that works is left alone.

    make bench ONLY=failover                                # all rows
    make bench ONLY="leader killed, at a follower" TRIALS=5

One client puts one key after the other. Its wait is the longest time between two acknowledged puts. The cluster takes writes again when
it acknowledges the first of the puts that another client sends to the survivors every few milliseconds, from the failure on. The proxy
is the etcd-proxy beside the program, or else the program's own `grpc-proxy`.
"""

import concurrent.futures
import contextlib
import functools
import itertools
import pathlib
import random
import statistics
import subprocess
import threading
import time
import typing

import grpc
import load

from etcdtest import cluster
from etcdtest.proxy import Proxy
from etcdtest.relay import Links
from etcdtest.rpc import kv
from etcdtest.slowdisk import slow_syncs
from etcdtest.waiting import PATIENCE, until

# Longer than the 7 s after which a member gives a write up.
CLIENT_TIMEOUT_SECONDS = 10
# etcd-proxy needs so long after a member's start until it can recover the calls to it.
PROXY_READY_SECONDS = 1
# A cluster of the official etcd is idle for most of a trial, so several run at a time. Ours runs alone: there, milliseconds count.
OFFICIAL_CLUSTERS = 6
SYNC_SECONDS, LINK_SECONDS, JITTER_SECONDS = 0.3, 0.1, 0.05

# Name -> whether the leader is frozen rather than killed, and whether the client uses a proxy.
FAILURES = {
    f"failover, leader {how}, {where}": (how == "frozen", where == "through the proxy")
    for how in ("killed", "frozen") for where in ("at a follower", "through the proxy")}
FIGURES = {
    "resumed_median_ms": "cluster takes writes after, median, ms", "resumed_worst_ms": "cluster takes writes after, worst, ms",
    "wait_median_ms": "client waits, median, ms", "wait_worst_ms": "client waits, worst, ms",
    "errors": "errors in {} trials", "terms": "terms started in {} trials"}


class Trial(typing.NamedTuple):
    resumed_seconds: float
    wait_seconds: float
    errors: int
    terms: int


class Client(threading.Thread):
    """Puts one key after the other, until a put that it has begun after `finish` is acknowledged."""

    def __init__(self, server):
        super().__init__(daemon=True)
        self.connection = server.connect()
        self.acknowledged_at: list[float] = []
        self.errors = 0
        self.finishing = threading.Event()
        self.start()

    def run(self) -> None:
        with contextlib.closing(self.connection):
            for number in itertools.count():
                is_last = self.finishing.is_set()
                try:
                    self.connection.call("Put", key=b"failover/%d" % number, value=load.VALUE, timeout=CLIENT_TIMEOUT_SECONDS)
                except grpc.RpcError:
                    self.errors += 1
                    time.sleep(0.01)
                    continue
                self.acknowledged_at.append(time.monotonic())
                if is_last:
                    return

    def finish(self) -> None:
        self.finishing.set()
        self.join(PATIENCE)
        if self.is_alive():
            raise load.LoadFailed(f"the client's puts still fail {PATIENCE:.0f} s after the cluster has recovered")

    @property
    def longest_wait(self) -> float:
        return max(later - earlier for earlier, later in itertools.pairwise(self.acknowledged_at))


def seconds_until_a_write(members, failed_at: float) -> float:
    """A put that went to the lost leader may never be answered, so none waits for the one before. They come 2 ms apart at first, and later
    at 2 % of the time that has passed."""
    answered, sent, first = threading.Event(), [], []

    def note(future) -> None:
        if future.code() == grpc.StatusCode.OK:
            first.append(time.monotonic())
            answered.set()

    for member in itertools.cycle(members):
        sent.append(member.client.unary("Put").future(kv.PutRequest(key=b"probe"), timeout=PATIENCE))
        sent[-1].add_done_callback(note)
        passed = time.monotonic() - failed_at
        if answered.wait(max(0.002, passed / 50)):
            break
        if passed > PATIENCE:
            raise load.LoadFailed(f"no write is acknowledged {PATIENCE:.0f} s after the leader has failed")
    for future in sent:
        future.cancel()
    return min(first) - failed_at


def trial(running: cluster.Cluster, proxy: Proxy | None, is_frozen: bool) -> Trial:
    running.wait_health()
    if proxy:
        time.sleep(PROXY_READY_SECONDS)
    leader, term = running.leader(), running.term()
    survivors = running.others(leader)
    client = Client(proxy or random.choice(survivors))
    until(lambda: len(client.acknowledged_at) >= 20, "the client's first puts")
    # The failure comes at any moment between two heartbeats.
    time.sleep(random.uniform(0, 0.1))
    errors_before, failed_at = client.errors, time.monotonic()
    if is_frozen:
        leader.freeze()
    else:
        leader.kill()
    resumed = seconds_until_a_write(survivors, failed_at)
    client.finish()
    result = Trial(resumed, client.longest_wait, client.errors - errors_before, running.term(survivors) - term)
    if is_frozen:
        leader.resume()
    else:
        leader.start()
    return result


def proxy_of(program: pathlib.Path, running: cluster.Cluster) -> Proxy:
    beside = program.with_name("etcd-proxy")
    proxy = Proxy("grpc" if beside.exists() else "official grpc", running)
    proxy.binary = beside if beside.exists() else program
    return proxy


def trials(program: pathlib.Path, name: str, count: int) -> list[Trial]:
    """With one cluster."""
    is_frozen, has_proxy = FAILURES[name]
    with cluster.Cluster(["measured"] * 3) as running:
        running.start()
        with proxy_of(program, running).start() if has_proxy else contextlib.nullcontext() as proxy:
            return [trial(running, proxy, is_frozen) for _ in range(count)]


def measure_failure(name: str, count: int, program: pathlib.Path) -> dict:
    cluster.PROGRAMS["measured"] = program
    clusters = 1 if b"etcd-swift" in subprocess.check_output([program, "--version"]) else min(OFFICIAL_CLUSTERS, count)
    shares = [len(range(first, count, clusters)) for first in range(clusters)]
    with concurrent.futures.ThreadPoolExecutor(clusters) as pool:
        done = [one for share in pool.map(functools.partial(trials, program, name), shares) for one in share]
    resumed, waits = [one.resumed_seconds * 1000 for one in done], [one.wait_seconds * 1000 for one in done]
    return {
        "resumed_median_ms": statistics.median(resumed), "resumed_worst_ms": max(resumed),
        "wait_median_ms": statistics.median(waits), "wait_worst_ms": max(waits),
        "errors": sum(one.errors for one in done), "terms": sum(one.terms for one in done)}


# Needless elections

def write_at_all(running: cluster.Cluster, seconds: float, clients: int, streams: int) -> None:
    """A put that fails does not end the run: it may be the result of an election, which is to be counted."""
    path, request, _ = load.CALLS["put"]
    body = running.directory / "body"
    body.write_bytes(load.grpc_frame(request))
    before = running.any().revision
    with concurrent.futures.ThreadPoolExecutor(len(running.members)) as pool:
        list(pool.map(lambda member: load.for_a_time(member.endpoint + path, body, seconds, clients, streams), running.members))
    if running.any().revision == before:
        raise load.LoadFailed("no put was made")


def under_full_load(running: cluster.Cluster, seconds: float) -> int:
    term = running.start().term()
    write_at_all(running, seconds, load.CONNECTIONS, load.STREAMS)
    return running.term() - term


def with_slow_disks(running: cluster.Cluster, seconds: float) -> int:
    term = running.start().term()
    with slow_syncs(running.members, SYNC_SECONDS):
        write_at_all(running, seconds, clients=4, streams=1)
    return running.term() - term


def over_slow_links(running: cluster.Cluster, seconds: float) -> int:
    with contextlib.closing(Links(running.members)) as links:
        term = running.start().term()
        links.slow_down(LINK_SECONDS, JITTER_SECONDS)
        write_at_all(running, seconds, clients=4, streams=1)
        return running.term() - term


STRAINS = {
    "no failover under full load": under_full_load,
    f"no failover with syncs of {SYNC_SECONDS * 1000:.0f} ms at all members": with_slow_disks,
    f"no failover over links of {LINK_SECONDS * 1000:.0f} ± {JITTER_SECONDS * 1000:.0f} ms each way": over_slow_links,
}


def measure_strain(name: str, seconds: float, program: pathlib.Path) -> dict:
    cluster.PROGRAMS["measured"] = program
    with cluster.Cluster(["measured"] * 3, flags=["--quota-backend-bytes", str(8 << 30)]) as running:
        return {"terms": STRAINS[name](running, seconds)}


# For bench.py

def rows(count: int) -> list[tuple[str, str, str]]:
    """Title, name of the measurement and figure of each row."""
    failures = [(f"{name}: {title.format(count)}", name, figure) for name in FAILURES for figure, title in FIGURES.items()]
    return failures + [(f"{name}: terms started", name, "terms") for name in STRAINS]


def measurements(count: int, seconds: float) -> dict[str, typing.Callable[[pathlib.Path], dict]]:
    """By name. Each failure has `count` trials, and each strain lasts `seconds`."""
    failures = {name: functools.partial(measure_failure, name, count) for name in FAILURES}
    return failures | {name: functools.partial(measure_strain, name, seconds) for name in STRAINS}
