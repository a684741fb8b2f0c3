"""The verbs that stop members while a client writes: `make chaos` and `make upgrade`."""

import sys
import time
from collections.abc import Iterable

from building import build
from console import say, show, wait
from lifecycle import start_founders
from running_cluster import Cluster
from topology import Place
from writes import Writes

WRITES_BEFORE_THE_KILL: int = 20
WRITES_AFTER_THE_KILL: int = 40


def chaos(cluster: Cluster) -> None:
    """Writes numbered keys, kills the leader meanwhile, shows what the client noticed, and looks whether every acknowledged write is there."""
    cluster.need_members()
    # Otherwise the keys could go to another cluster.
    cluster.engine.check_ports()
    wait(10, cluster.engine.holds_its_ports, f"this cluster does not listen at {cluster.topology.url}; `make up` starts it there")
    members = cluster.list_members()
    victim = wait(
        30, cluster.leader, "no leader is found: `make status` shows the members, `make up` starts those that are down")
    votes, running = sum(not one.get("isLearner") for one in members), cluster.voters()
    if (len(running) - 1) * 2 <= votes:
        sys.exit(f"{len(running)} of {votes} voting members run: without the leader they would be no quorum; `make up` starts the others")
    say(f"{victim.name} leads. Writing, then killing it without warning.")
    with _writes(cluster, "chaos") as writes:
        wait(30, lambda: len(writes.acknowledged) >= WRITES_BEFORE_THE_KILL, "writes are not acknowledged; look at `make logs`")
        cluster.engine.kill(victim)
        goal = len(writes.acknowledged) + WRITES_AFTER_THE_KILL
        wait(60, lambda: len(writes.acknowledged) >= goal, "writes are not acknowledged after the leader was killed; look at `make logs`")
    found = wait(30, cluster.leader, "no leader is found after the writes")
    say(f"writes go on after the leader's end; {found.name} leads now")
    writes.print_pause_and_errors()
    is_whole = writes.all_are_there()
    say(f"{victim.name} comes back.")
    cluster.engine.start_again(victim)
    cluster.wait_healthy(victim)
    cluster.print_status()
    if not is_whole:
        sys.exit(1)


def _writes(cluster: Cluster, prefix: str) -> Writes:
    """Of a client, through the proxy."""
    command = [cluster.etcdctl, f"--endpoints={cluster.topology.url}"]
    show([*cluster.shown(command), "put", f"{prefix}/1", "…   # and so on"])
    return Writes(command, prefix)


def upgrade(cluster: Cluster, earlier: str) -> None:
    """Replaces the members' program, one member after the other, while a client writes. `earlier` is the program that they have now: an image,
    or the file of a local process. If there is no cluster, one is started with it, to try this out."""
    build(cluster)
    founders = cluster.topology.founders
    if earlier and not any(map(cluster.engine.has_data, founders)):
        start_founders(cluster, earlier)
        cluster.wait_healthy(*founders)
    elif earlier and not any(cluster.engine.runs(place, earlier) for place in founders):
        sys.exit(f"there is a cluster already, and no member of it runs {earlier}: `make upgrade` without FROM upgrades it, `make down VOLUMES=1` "
                 "removes it")
    if removed := cluster.removed_founders():
        sys.exit("\n".join(removed.values()) + "\nnothing was upgraded")
    silent = _silent(cluster, founders)
    if len(silent) == len(founders):
        sys.exit("no member answers; start the cluster with `make up`, or look at `make logs`")
    # While one is down, stopping another could take the quorum away.
    for place in silent:
        say(f"{place.name} does not answer, so it is upgraded first")
        cluster.engine.upgrade(place)
    cluster.wait_healthy(*founders)
    before = cluster.list_members()
    places = [place for place in cluster.topology.places if cluster.listed(place, before)]
    running, leader = cluster.engine.running(), cluster.leader()
    with _writes(cluster, "upgrade") as writes:
        # The leader comes last, so that the leadership moves once.
        for place in sorted(places, key=lambda place: (place in running, place == leader)):
            count = len(writes.acknowledged)
            cluster.engine.upgrade(place)
            cluster.wait_healthy(*places)
            wait(30, lambda count=count: len(writes.acknowledged) > count, "writes are no longer acknowledged; look at `make logs`")
    writes.print_pause_and_errors()
    if not writes.all_are_there():
        sys.exit(1)
    if {one["ID"] for one in before} != {one["ID"] for one in cluster.ask_for_members()}:
        sys.exit("the members are no longer the same; look at `make logs`")
    cluster.print_status()


def _silent(cluster: Cluster, places: Iterable[Place]) -> list[Place]:
    """Those that do not run, or do not answer for ten seconds."""
    end = time.monotonic() + 10
    silent = list(places)
    while True:
        running, answering = cluster.engine.running(), cluster.statuses(silent)
        silent = [place for place in silent if place not in answering]
        if not any(place in running for place in silent) or time.monotonic() > end:
            return silent
        time.sleep(0.2)
