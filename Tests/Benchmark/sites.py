"""What a standby costs the first site, and what clients notice of a planned move and of a takeover. It needs root.

    .build/venv/bin/python Tests/Benchmark/sites.py [--quick] [--only standby|move|takeover] [--rounds N] [--seconds S]

Each site is a network namespace with three members. Relays join them with a round trip of 30 ms; there is no delay inside a site. Figures are
medians of the rounds, in which the variants take turns. The tables go to standard output, and all figures to .build/bench/sites.json. The exit
status is 1 if a measurement could not be made, or a request has failed outside a takeover.
"""

import argparse
import collections
import contextlib
import functools
import json
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Support"))
sys.path.append(str(pathlib.Path(__file__).resolve().parent / "ordinary"))

import failover
import generator
import grpc
import load
import tools
from systems import Running

from etcdtest import ctl
from etcdtest.cluster import Cluster, Member
from etcdtest.sites import Sites
from etcdtest.waiting import PATIENCE

ROUND_TRIP_MS = 30
# For each connection. It is less than any of the loads writes.
SLOW_BYTES_PER_SECOND = 100_000
# The address from which the relays between the sites connect.
FAR = "127.0.0.2"
OTHER = {"east": "west", "west": "east"}
LOADS = {
    f"{pace}, {size:,} bytes": f"bytes={size} put {words}"
    for size in (256, 20_000) for pace, words in (("1 client", "concurrent=1"), ("1,000 puts/s", "rate=1000"))}
NONE, STANDBY, BROKEN, SLOW = VARIANTS = ("no standby", "standby", "broken link", "slow link")
LATER_SECONDS = 3
# Name -> whether the processes are killed rather than cut off, and the seconds until the command is given.
LOSSES = {
    f"{how}, {f'{pause} s later' if pause else 'at once'}": (how == "processes dead", pause)
    for how in ("packets dropped", "processes dead") for pause in (0, LATER_SECONDS)}
RATIO_GOAL, TAKEOVER_GOAL_SECONDS = 1.05, 2
Results = dict[str, list[dict]]


def ip(*words) -> None:
    done = subprocess.run(["ip", *map(str, words)], capture_output=True, text=True)
    if done.returncode:
        raise tools.Failed(f"ip {' '.join(map(str, words))}: {done.stderr.strip()}")


def cores_of_sites() -> dict[str, list[int]]:
    """The standby gets a core for each three of the first site, and at least one. It shares the core of a machine that has only one."""
    cores = sorted(os.sched_getaffinity(0))
    count = max(1, len(cores) // 4)
    return {"east": cores[:-count] or cores, "west": cores[-count:]}


class TwoSites:
    """A running cluster. All members have the address 127.0.0.1: in a site's namespace, relays listen on the ports of the other site.

    This process reaches all client ports through relays without a delay. With `is_isolated`, west and the link keep off east's cores and disk."""

    def __init__(self, stack: contextlib.ExitStack, standbys: int = 3, bytes_per_second: int = 0, is_isolated: bool = False):
        self.stack = stack
        self.namespaces = {site: self._namespace(site) for site in OTHER}
        self.pinned = {site: ["taskset", "-c", ",".join(map(str, cores))] if is_isolated else [] for site, cores in cores_of_sites().items()}
        memory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="etcd-bench-", dir="/dev/shm")))
        self.cluster = stack.enter_context(Cluster(["ours"] * 3, flags=["--quota-backend-bytes", str(8 << 30)]))
        self.sites = Sites(self.cluster, standbys)
        self.members = {"east": self.sites.east, "west": self.sites.west}
        self.links: dict[str, subprocess.Popen] = {}
        for site, members in self.members.items():
            for member in members:
                member.prefix = self.inside(site)
                stack.callback(member.close)
                if is_isolated and site == "west":
                    member.data = memory / member.name
            if members:
                self._relay([], site, "127.0.0.1", 0, 0, [member.client_port for member in members])
            if standbys:
                self.links[site] = self._relay(self.inside(OTHER[site], "west"), site, FAR, ROUND_TRIP_MS, bytes_per_second, self.ports(site))
        self.sites.start().settle()

    def _namespace(self, site: str) -> str:
        name = f"bench{os.getpid()}{site}"
        ip("netns", "add", name)
        self.stack.callback(ip, "netns", "del", name)
        ip("-n", name, "link", "set", "lo", "up")
        # Makes room for the rules of `cut`, which must come before the one for local addresses.
        ip("-n", name, "rule", "add", "pref", 200, "lookup", "local")
        ip("-n", name, "rule", "del", "pref", 0)
        return name

    def _relay(self, prefix: list[str], site: str, source: str, round_trip_ms: int, bytes_per_second: int, ports: list[int]) -> subprocess.Popen:
        return self.stack.enter_context(tools.ready([
            *prefix, tools.program("relay"), "into", f"/run/netns/{self.namespaces[site]}", source, round_trip_ms * 500, bytes_per_second,
            *(word for port in ports for word in (port, port))]))

    def ports(self, site: str) -> list[int]:
        return [port for member in self.members[site] for port in (member.client_port, member.peer_port)]

    def inside(self, site: str, cores_of: str = "") -> list[str]:
        return ["ip", "netns", "exec", self.namespaces[site], *self.pinned[cores_of or site]]

    def clients(self, site: str, only: Member | None = None) -> Running:
        """For a load generator at this site."""
        members = self.members[site]
        ports = [member.client_port for member in ([only] if only else members)]
        return Running("etcd", [member.process.pid for member in members], ports, [], [], prefix=self.inside(site))

    def command(self, site: str, *words: str) -> contextlib.AbstractContextManager[subprocess.Popen]:
        """Starts etcdctl at this site, with the addresses of both."""
        return tools.started(
            [*self.inside(site), *self.sites.command(self.cluster.members, *words)], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, text=True, env=ctl.environment())

    def cut(self) -> None:
        """Drops every packet of the relays between the sites. So the members get neither data nor TCP's acknowledgements, and no error."""
        for site in ("west", "east"):
            rules = [f"from {FAR}", *(f"ipproto tcp sport {port}" for port in self.ports(OTHER[site]))]
            batch = "".join(f"rule add pref 100 {rule} blackhole\n" for rule in rules)
            subprocess.run(["ip", "-n", self.namespaces[site], "-batch", "-"], input=batch, text=True, check=True)

    def kill(self, site: str) -> None:
        """Its relay ends too, so that new connections are refused."""
        for member in self.members[site]:
            member.freeze()
        for member in self.members[site]:
            member.kill()
        self.links[site].kill()


@contextlib.contextmanager
def two_sites(**options) -> Iterator[TwoSites]:
    with contextlib.ExitStack() as stack:
        yield TwoSites(stack, **options)


def finish(command: subprocess.Popen) -> None:
    output = command.communicate(timeout=PATIENCE)[0]
    if command.returncode:
        raise tools.Failed(f"{' '.join(command.args)} ended with {command.returncode}:\n{output}")


def turns(variants, rounds: int) -> Iterator[str]:
    """Each round begins with another variant."""
    names = list(variants)
    for number in range(rounds):
        for name in names[number % len(names):] + names[:number % len(names)]:
            print(f"round {number + 1} of {rounds}: {name}", file=sys.stderr, flush=True)
            yield name


def median(rounds: list[dict], figure: str) -> float:
    return statistics.median(one[figure] for one in rounds)


def unanswered(rounds: list[dict]) -> int:
    return sum(one["failed"] + one["lost"] for one in rounds)


def verdict(is_met: bool) -> str:
    return "met" if is_met else "MISSED"


def print_table(titles: list[str], rows: list[list[str]]) -> None:
    widths = [max(map(len, column)) for column in zip(titles, *rows, strict=True)]
    print()
    for row in (titles, ["-" * width for width in widths], *rows):
        print("| " + " | ".join(cell.ljust(width) for cell, width in zip(row, widths, strict=True)) + " |")
    print()


# The cost of a standby

def loads_of(variant: str, seconds: float) -> Iterator[tuple[str, dict]]:
    with two_sites(standbys=0 if variant == NONE else 3, bytes_per_second=SLOW_BYTES_PER_SECOND if variant == SLOW else 0, is_isolated=True) as both:
        leader, standbys = both.cluster.leader(), both.members["west"]
        processes = {"leader_ns": [leader.process], "standby_ns": [member.process for member in standbys], "relay_ns": both.links.values()}

        def probe() -> dict:
            return {name: sum(generator.cpu_ns(process.pid) for process in group) for name, group in processes.items()}

        if variant == BROKEN:
            both.cut()
        for name, words in LOADS.items():
            if variant == STANDBY:
                # Waits for the backlog of the load before.
                both.cluster.wait_health()
            figures = generator.measure(both.clients("east", leader), f"warm=0.1 keys=1000 {words}", seconds, probe=probe)
            behind = leader.revision - min(member.revision for member in standbys) if standbys else 0
            if variant == BROKEN and behind < figures["requests"] - unanswered([figures]):
                raise tools.Failed("the standby has got writes through the broken link")
            if leader.call("Status").leader != leader.id:
                raise tools.Failed(f"{variant}, {name}: the leader has changed\n{both.cluster.tails()}")
            yield name, figures | {"behind": behind} | {key[:-2] + "us": figures[key] / 1e3 / figures["requests"] for key in processes}


def standby(given: argparse.Namespace) -> Results:
    results = collections.defaultdict(list)
    for variant in turns(VARIANTS, given.rounds):
        for name, figures in loads_of(variant, given.seconds):
            results[f"{name}, {variant}"].append(figures)
    rows = []
    for name in LOADS:
        for title, figure, has_goal in (
                ("median, ms", "put p50_ms", True), ("p99, ms", "put p99_ms", False), ("first site's CPU for a put, µs", "cpu_us", True),
                ("the leader's part, µs", "leader_us", False)):
            alone = [one[figure] for one in results[f"{name}, {NONE}"]]
            base = statistics.median(alone)
            ratios = [median(results[f"{name}, {variant}"], figure) / base for variant in VARIANTS[1:]]
            rows.append([f"{name}: {title}", f"{base:.3f}" if "ms" in figure else f"{base:.0f}", f"{(max(alone) - min(alone)) / base:.0%}",
                         *(f"{ratio:.3f} ×" for ratio in ratios), verdict(max(ratios) <= RATIO_GOAL) if has_goal else ""])
    print_table(["a put at the leader", NONE, "its rounds differ by", *VARIANTS[1:], f"goal: {RATIO_GOAL} ×"], rows)
    print_table(
        ["the second site", "standby's CPU for a put, µs", "relays' CPU for a put, µs", *(f"revisions behind: {one}" for one in VARIANTS[1:])],
        [[name, *(f"{median(results[f'{name}, {STANDBY}'], figure):.0f}" for figure in ("standby_us", "relay_us")),
          *(f"{median(results[f'{name}, {variant}'], 'behind'):,.0f}" for variant in VARIANTS[1:])] for name in LOADS])
    cores = cores_of_sites()
    print(f"In all variants the first site and its client are pinned to the cores {cores['east']}. The standby and the relays are pinned to")
    print(f"{cores['west']}, and the standby's data is on tmpfs. Unlike a real second site, they still share the processor's caches, the memory and")
    print("the kernel with the first, and delay the disk's interrupts and kernel threads on their cores. The first site's CPU also includes the")
    print("kernel's work to deliver its packets to a relay, and to wake it. The slow link carries "
          f"{SLOW_BYTES_PER_SECOND:,} bytes/s on each connection.")
    return results


# A planned move

def move_under_load(both: TwoSites, site: str, seconds: float) -> dict:
    words = "warm=0.2 patience=10 fill=100 put rate=500 get rate=500"

    def run_command() -> dict:
        began = time.monotonic()
        with both.command(site, "site", "move", site) as command:
            finish(command)
        return {"command_seconds": time.monotonic() - began}

    def load_at_new_site() -> dict:
        return {"new": generator.measure(both.clients(site), words, seconds, meanwhile=run_command)}

    old = generator.measure(both.clients(OTHER[site]), words, seconds, meanwhile=load_at_new_site)
    new = old.pop("new")
    if both.sites.voters(both.members[site][0]) != set(both.members[site]):
        raise tools.Failed(f"the voters are not those of {site} after the move")
    return {figure: old[figure] + new[figure] for figure in ("requests", "failed", "lost")} | {
        "error": old["error"] or new["error"], "command_seconds": new["command_seconds"],
        "old_wait_ms": old["put and get max_ms"], "new_wait_ms": new["put and get max_ms"]}


def move(given: argparse.Namespace) -> Results:
    with two_sites() as both:
        rounds = [move_under_load(both, ("west", "east")[number % 2], given.seconds) for number, _ in enumerate(turns(["move"], given.rounds))]
    print_table(["a planned move", "median", "worst", "goal"], [
        ["requests in all rounds", f"{sum(one['requests'] for one in rounds):,}", "", ""],
        ["failures in all rounds", f"{unanswered(rounds):,}", "", f"0: {verdict(not unanswered(rounds))}"],
        *([title, format(median(rounds, figure), form), format(max(one[figure] for one in rounds), form), ""] for title, figure, form in (
            ("longest wait at the old site, ms", "old_wait_ms", ",.0f"), ("longest wait at the new site, ms", "new_wait_ms", ",.0f"),
            ("duration of the command, s", "command_seconds", ".2f")))])
    print("Clients at each site send 500 puts/s and 500 linearizable reads/s to its three members, and repeat nothing. The command runs at the new")
    print("site. Nothing is pinned, and both sites use the disk.")
    return {"move": rounds}


# A takeover

def lose_and_take_over(both: TwoSites, is_killed: bool, pause: float) -> dict:
    if is_killed:
        both.kill("east")
    else:
        both.cut()
    time.sleep(pause)
    began = time.monotonic()
    with both.command("west", "site", "takeover", "west", "--yes") as command:
        try:
            written = failover.seconds_until_a_write(both.members["west"], began)
        finally:
            finish(command)
    return {"write_seconds": written, "command_seconds": time.monotonic() - began}


def takeover(given: argparse.Namespace) -> Results:
    results = collections.defaultdict(list)
    for name in turns(LOSSES, given.rounds):
        with two_sites() as both:
            meanwhile = functools.partial(lose_and_take_over, both, *LOSSES[name])
            results[name].append(generator.measure(both.clients("west"), "warm=0.5 patience=0.2 put rate=1000", 0, meanwhile=meanwhile))
    print_table(["a takeover", "first write, s", "worst, s", "end of the command, s", f"goal: {TAKEOVER_GOAL_SECONDS} s"], [
        [name, f"{median(rounds, 'write_seconds'):.2f}", f"{max(one['write_seconds'] for one in rounds):.2f}",
         f"{median(rounds, 'command_seconds'):.2f}", verdict(median(rounds, "write_seconds") <= TAKEOVER_GOAL_SECONDS)]
        for name, rounds in results.items()])
    print("Times count from the start of etcdctl, which runs at the standby's site with the addresses of both. Clients there send 1,000 puts/s")
    print("throughout. The first write is that of another client, which tries every few milliseconds. Nothing is pinned; both sites use the disk.")
    return results


PARTS = {"standby": standby, "move": move, "takeover": takeover}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--quick", action="store_true", help="one short round, which only shows that all works")
    parser.add_argument("--only", choices=PARTS, action="append", help="measure only this part")
    parser.add_argument("--rounds", type=tools.positive(int), help="how often each variant runs (3)")
    parser.add_argument("--seconds", type=tools.positive(float), help="how long a load runs in a round; that of a takeover ends with it (4)")
    given = parser.parse_args()
    given.rounds = given.rounds or (1 if given.quick else 3)
    given.seconds = given.seconds or (0.5 if given.quick else 4)
    if os.geteuid():
        parser.error("only root makes network namespaces")
    results, troubles = {}, []
    for part in given.only or PARTS:
        began = time.monotonic()
        try:
            results[part] = PARTS[part](given)
        except (tools.Failed, load.LoadFailed, AssertionError, OSError, subprocess.SubprocessError, grpc.RpcError) as failure:
            troubles.append(f"{part}: not measured: {failure}")
        print(f"{part}: {time.monotonic() - began:.0f} s", file=sys.stderr)
    for part in ("standby", "move"):
        for name, rounds in results.get(part, {}).items():
            if unanswered(rounds):
                troubles.append(f"{name}: {unanswered(rounds)} requests failed or got no answer. {max(one['error'] for one in rounds)}")
    print("", *troubles, sep="\n")
    tools.OUTPUT.mkdir(parents=True, exist_ok=True)
    (tools.OUTPUT / "sites.json").write_text(json.dumps(results, indent=1) + "\n")
    return int(bool(troubles))


if __name__ == "__main__":
    sys.exit(main())
