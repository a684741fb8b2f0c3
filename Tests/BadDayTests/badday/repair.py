"""The end of a day: with all causes gone, an operator makes the cluster whole by the procedures of docs/guide/recovery.md."""

import contextlib
import functools

from .machine import Machine
from .record import PREFIX
from .rules import serving
from .rules.last_copy import Copies
from .session import Failed
from .verdict import Rule
from .world import World


def make_whole(world: World, copies: Copies) -> bool:
    """Returns false if the cluster has not recovered, which is a violation."""
    serving.check_exits(world)
    for machine in world.machines:
        if not machine.is_spoiled:
            machine.boot()
    if not world.verdict.eventually(Rule.SERVING, "the undamaged members recover", functools.partial(_unsettled, world)):
        return False
    # The cluster takes no new member while another one is missing.
    broken = [machine for machine in world.machines if machine.is_spoiled or machine not in world.listed]
    for machine in broken:
        world.verdict.note(f"{machine} is replaced")
        machine.kill()
        machine.is_spoiled = True
    for machine in broken:
        if machine in world.look():
            world.insist("MemberRemove", ID=world.listed[machine].ID, done="not found")
    for machine in broken:
        _fill_vacancy(world)
        copies.forget_disk(machine.disk)
        world.join(machine)
        machine.wait_ready(world.verdict.patience)
    _fill_vacancy(world)
    return world.verdict.eventually(Rule.SERVING, "the replaced members catch up", functools.partial(_unsettled, world))


def _fill_vacancy(world: World) -> None:
    learners = [machine for machine in world.look() if machine not in world.voters]
    if learners and len(world.voters) < world.shape.voters:
        world.promote(learners[0])


def _unsettled(world: World, timeout: float) -> str | None:
    """A spoiled member that has caught up has mended itself, and stays."""
    serving.check_exits(world)
    world.look(timeout)
    if not world.healthy_voters:
        return f"none of {world.voters} is left"
    with world.session(world.healthy_voters[0]) as session:
        try:
            revision = session.call("Range", timeout, key=PREFIX).header.revision
        except Failed as error:
            return f"{session.server}: {error}"
    behind = [machine for machine in world.listed if not _has_applied(world, machine, revision, timeout)]
    for machine in set(world.listed) - set(behind):
        machine.is_spoiled = False
    return "; ".join(f"{one} lacks revision {revision}: {one.last_complaint()}" for one in behind if not one.is_spoiled)


def _has_applied(world: World, machine: Machine, revision: int, timeout: float) -> bool:
    with world.session(machine) as session, contextlib.suppress(Failed):
        header = session.call("Range", timeout, key=PREFIX, serializable=machine not in world.voters).header
        return not machine.is_stray and header.member_id == world.listed[machine].ID and header.revision >= revision
    return False
