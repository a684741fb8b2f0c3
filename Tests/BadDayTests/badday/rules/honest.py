"""Rule 4: whatever shows a state does not call a broken thing healthy.

A member counts as broken if the day has done something to it, and it does not serve. So one that finds another way to its leader may call
itself healthy. Each report gets time to notice.
"""

import functools
import json
import time
from collections.abc import Callable

from ..machine import Machine, Trouble
from ..record import PREFIX
from ..session import Failed, failure
from ..verdict import Rule
from ..world import World
from .serving import side_by_side

# Findings that are true of this world, or of a busy machine.
ACCEPTED = "open-cluster,open-peer-port,mixed-versions,older-peers,slow-disk,slow-link"
REFUSALS = ("etcdserver: no leader", "etcdserver: request timed out")
COUNT_ATTEMPTS = 25


def check(world: World) -> None:
    world.look()
    checks = [functools.partial(_check_view, world, name, view) for name, view in VIEWS.items()]
    checks += [functools.partial(_check_member, world, one) for one in _suspects(world) if one in world.reachable() and not one.is_official]
    side_by_side(checks)


def check_whole(world: World) -> None:
    """All reports call a whole cluster healthy. Otherwise they would pass the other checks by never doing so."""
    def complaint(view: Callable, timeout: float) -> str | None:
        healthy, report = view(world, timeout)
        return report if healthy != {machine.name for machine in world.listed} else None

    def probes(machine: Machine, timeout: float) -> str | None:
        return f"{machine} shows only {signs}" if len(signs := _good_signs(world, machine, timeout)) < 3 else None

    checks = {f"{name} sees that all is well again": functools.partial(complaint, view) for name, view in VIEWS.items()}
    checks |= {f"{one} says that it is well again": functools.partial(probes, one) for one in world.voters if not one.is_official}
    side_by_side([functools.partial(world.verdict.eventually, Rule.HONEST, subject, check) for subject, check in checks.items()])


def _suspects(world: World) -> list[Machine]:
    """One that only its clients cannot reach may be a good member, and so may one that has not heard of a takeover."""
    excused = [one for one in world.listed if one.has(Trouble.HIDDEN) or (one.is_apart and one.running())]
    return [one for one in world.listed if not (one.is_healthy and world.has_majority) and one not in excused]


def _serves(world: World, machine: Machine, timeout: float) -> bool:
    if machine not in world.reachable():
        return False
    last = world.record.last()
    with world.session(machine) as session:
        try:
            if machine in world.voters or machine.site:
                return bool(session.call("Range", timeout, key=PREFIX))
            return session.call("Status", timeout).leader != 0 and (
                session.call("Range", timeout, key=PREFIX, serializable=True).header.revision >= (last.revision if last else 0))
        except Failed:
            return False


def _good_signs(world: World, machine: Machine, timeout: float) -> list[str]:
    def shows(sign: str) -> bool:
        with world.session(machine) as session:
            try:
                return session.http(sign, timeout)[0] == 200 if sign.startswith("/") else session.metric(sign, timeout) == 1
            except Failed:
                return False

    signs = ["/readyz", "/health", "etcd_server_has_leader"]
    return [sign for sign, is_good in zip(signs, side_by_side([functools.partial(shows, sign) for sign in signs]), strict=True) if is_good]


def _check_member(world: World, machine: Machine) -> None:
    def complaint(timeout: float) -> str | None:
        if _serves(world, machine, timeout):
            return None
        signs = _good_signs(world, machine, timeout)
        return f"{machine} does not serve, and is healthy by {signs}" if signs else None

    if world.verdict.eventually(Rule.HONEST, "a member that does not serve says so", complaint) and machine in world.voters:
        _check_refusals_count(world, machine)


def _check_refusals_count(world: World, machine: Machine) -> None:
    name = "etcd_server_proposals_failed_total"
    with world.session(machine) as session:
        try:
            before = session.metric(name, 5)
        except Failed:
            return
        process = machine.process
        errors = side_by_side([functools.partial(failure, session.put, 3)] * 10)
        refused = sum(any(words in (error or "") for words in REFUSALS) for error in errors)

        def complaint(timeout: float) -> str | None:
            try:
                counted = session.metric(name, timeout) - before
            except Failed as error:
                return str(error) if process.poll() is None else None
            return f"{machine} refused {refused} writes, and {name} rose by {counted:.0f}" if counted < refused else None

        world.verdict.note(f"{machine} refuses {refused} of {len(errors)} writes")
        # A member publishes its counts with a delay. The clients' writes that time out are counted too, and would make up the number in a long wait.
        for _ in range(COUNT_ATTEMPTS if refused else 0):
            if not (evidence := complaint(world.verdict.patience)):
                return
            time.sleep(0.2)
        if refused:
            world.verdict.violate(Rule.HONEST, "refused writes do not count as failed proposals", evidence)


def _check_view(world: World, name: str, view: Callable) -> None:
    def complaint(timeout: float) -> str | None:
        broken = {one.name for one in _suspects(world) if not _serves(world, one, timeout)}
        if not broken:
            return None
        healthy, report = view(world, timeout)
        if wrong := broken & healthy:
            world.look()
            return f"{sorted(wrong)} cannot serve: {report}"
        return None

    world.verdict.eventually(Rule.HONEST, f"{name} shows a broken member", complaint)


# Each view returns the names of the members that it calls healthy, and its report.

def _asked(world: World) -> list[Machine]:
    return world.healthy_voters or [one for one in world.reachable() if not one.is_stray] or world.founders


def _cluster_status(world: World, timeout: float) -> tuple[set[str], str]:
    outcome = world.etcdctl(_asked(world), "cluster", "status", "--write-out=json", timeout=timeout)
    return _healthy_in(json.loads(outcome.output)) if outcome.output.strip() else (set(), str(outcome))


def _console(world: World, timeout: float) -> tuple[set[str], str]:
    with world.session(next((one for one in _asked(world) if not one.is_official), world.joiner)) as session:
        try:
            return _healthy_in(session.json("/ui/api/cluster", timeout + 3, headers={"X-Etcd-Console": "1"}))
        except Failed as error:
            return set(), str(error)


def _healthy_in(report: dict) -> tuple[set[str], str]:
    health = {member["name"]: member["health"] for member in report["members"]}
    return {name for name, word in health.items() if word == "healthy"}, str(health)


def _doctor(world: World, timeout: float) -> tuple[set[str], str]:
    outcome = world.etcdctl(_asked(world), "doctor", "--write-out=json", "--observe=500ms", f"--ignore={ACCEPTED}", timeout=timeout)
    if outcome.status not in (0, 1) or not outcome.output.strip():
        return set(), str(outcome)
    findings: dict[str, list[str]] = {}
    for one in json.loads(outcome.output)["findings"]:
        findings.setdefault(one["name"], []).extend(member["name"] for member in one["members"])
    # It calls a member that has never started by its id.
    names = {word: one.name for one, entry in world.listed.items() for word in (one.name, f"{entry.ID:x}", *[""] * (not entry.name))}
    named = {names.get(word) for words in findings.values() for word in words}
    return set() if "no-quorum" in findings else set(names.values()) - named, f"exit {outcome.status}, findings {findings}"


VIEWS = {"etcdctl cluster status": _cluster_status, "etcdctl doctor": _doctor, "the console": _console}
