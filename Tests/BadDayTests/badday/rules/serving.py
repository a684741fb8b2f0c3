"""Rule 2: a healthy majority keeps serving, whatever a minority, a learner or a stranger does.

It is judged by progress: at some point a whole round of new clients has to succeed, on every way into the cluster.
"""

import concurrent.futures
import functools
import json
import pathlib
import threading
import time
from collections.abc import Callable

from etcdtest import paths
from etcdtest.proxy import Proxy
from etcdtest.server import Server

from ..machine import Machine
from ..record import Write, new_key, value_of
from ..session import failure
from ..verdict import Rule
from ..world import GO_ETCDCTL, World

# Enough that each member behind a proxy gets some.
CLIENTS_OF_A_PROXY = 12
# The time in which a proxy has to leave a broken member, on a machine that is not busy.
AVOIDING_SECONDS = 10
NO_SPACE = "database space exceeded"


def check(world: World) -> None:
    check_exits(world)
    world.look()
    if not _expect(world, "the healthy voters serve", lambda: [functools.partial(_write, world, one) for one in world.serving]):
        return
    checks = [functools.partial(_check_proxy, world, proxy) for proxy in world.proxies]
    for name, program in (("our", paths.ETCDCTL), ("the official", GO_ETCDCTL)):
        checks.append(functools.partial(
            _expect, world, f"{name} etcdctl is served", lambda program=program: [functools.partial(_etcdctl, world, program)] * 3))
    side_by_side(checks)
    check_exits(world)


def side_by_side(calls: list[Callable], *arguments: object) -> list:
    with concurrent.futures.ThreadPoolExecutor(len(calls) or 1) as pool:
        return list(pool.map(lambda call: call(*arguments), calls))


def _expect(world: World, subject: str, clients: Callable[[], list[Callable[[float], str | None]]]) -> bool:
    return world.verdict.eventually(Rule.SERVING, subject, lambda timeout: _round(world, clients(), timeout)) and world.has_majority


def _round(world: World, clients: list[Callable[[float], str | None]], timeout: float) -> str | None:
    if not world.has_majority:
        return None
    outcomes = side_by_side(clients, timeout)
    if not (errors := [outcome for outcome in outcomes if outcome]):
        return None
    # A spare may have stepped in meanwhile.
    check_exits(world)
    world.look()
    return f"{len(errors)} of {len(outcomes)} writes fail, with {world.healthy_voters} healthy of {world.voters}: {sorted(set(errors))[:3]}"


def _check_proxy(world: World, proxy: Proxy) -> None:
    """Some faults end when TCP gives up a connection, long before a rule's patience does. So a proxy has less time whenever the voters prove
    that the machine is quick: it may not fail two rounds in a row, during which they answer each direct write at once."""
    subject, rounds_lost = f"etcd-proxy {proxy.mode} serves", 0
    clients = [functools.partial(_write, world, proxy, is_json=number % 4 == 3) for number in range(CLIENTS_OF_A_PROXY)]

    def complaint(timeout: float) -> str | None:
        nonlocal rounds_lost
        began, is_over = time.monotonic(), threading.Event()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            were_quick = pool.submit(_voters_are_quick, world, is_over)
            try:
                evidence = _round(world, clients, timeout)
            finally:
                is_over.set()
        rounds_lost = rounds_lost + 1 if evidence and were_quick.result() else 0
        if rounds_lost >= 2 and (seconds := began - max(machine.changed_at for machine in world.machines)) > AVOIDING_SECONDS:
            world.verdict.violate(Rule.SERVING, subject, f"{seconds:.0f} s after the last change, while the voters answer at once: {evidence}")
            return None
        return evidence

    world.verdict.eventually(Rule.SERVING, subject, complaint)


def _voters_are_quick(world: World, is_over: threading.Event) -> bool:
    while True:
        began = time.monotonic()
        if any(_write(world, machine, 0.5) for machine in world.healthy_voters):
            return False
        if is_over.wait(0.2):
            return True
        if time.monotonic() - began > 0.7:
            return False


def _write(world: World, server: Server, timeout: float, is_json: bool = False) -> str | None:
    with world.session(server) as session:
        return (error := failure(session.put_json if is_json else session.put, timeout)) and f"{server.label}: {error}"


def _etcdctl(world: World, program: pathlib.Path, timeout: float) -> str | None:
    """Its endpoints are all healthy members, the learner first."""
    members = sorted((one for one in world.listed if one.is_healthy), key=lambda one: one in world.voters)
    key = new_key()
    outcome = world.etcdctl(members, "put", key.decode(), value_of(key).decode(), "--write-out=json", timeout=timeout, program=program)
    if outcome.status == 0:
        world.record.add(Write(key, json.loads(outcome.output)["header"]["revision"], 0))
        return None
    # No delay explains this one: the client tries another endpoint after Unavailable, and after nothing else.
    if program == GO_ETCDCTL and "not supported for learner" in outcome.errors and "code = Unavailable" not in outcome.errors:
        world.verdict.violate(Rule.SERVING, "the official etcdctl gives up at a learner", str(outcome))
        return None
    return str(outcome)


def check_exits(world: World) -> None:
    for machine in world.machines:
        if machine.should_run and not machine.running():
            machine.should_run = False
            evidence = f"{machine} has ended with {machine.process.returncode}: {machine.last_complaint(('error', 'fatal', 'panic'))}"
            world.verdict.note(evidence)
            if machine.process.returncode < 0 or not _may_end(machine):
                subject = "a member crashes" if machine.process.returncode < 0 else "a healthy member ends"
                world.verdict.violate(Rule.SERVING, subject, evidence)
    for service in (*world.proxies, world.recorder):
        if not service.running():
            world.verdict.violate(Rule.SERVING, f"{service.label} ends", service.log_tail(2))


def _may_end(machine: Machine) -> bool:
    if machine.was_troubled and any(words in machine.log() for words in ("permanently removed", "has been removed", "taken its place")):
        machine.is_spoiled = True
    return machine.is_spoiled or "no space left" in machine.log().lower()
