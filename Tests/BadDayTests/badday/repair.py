"""The end of a day: with all causes gone, an operator makes the cluster whole by the procedures of docs/recovery.md."""

import contextlib

from .machine import Machine
from .record import PREFIX
from .rules import serving
from .rules.last_copy import Copies
from .session import Failed
from .world import World


def make_whole(world: World, copies: Copies) -> None:
    serving.check_exits(world)
    for machine in world.machines:
        if not machine.is_spoiled:
            machine.boot()
    world.wait(lambda: _has_settled(world), "every member that was not damaged has caught up or was removed")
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
    world.wait(lambda: _has_settled(world), "all members have caught up")


def _fill_vacancy(world: World) -> None:
    learners = [machine for machine in world.look() if machine not in world.voters]
    if learners and len(world.voters) < 3:
        world.promote(learners[0])


def _has_settled(world: World) -> bool:
    """A spoiled member that has caught up has mended itself, and stays."""
    serving.check_exits(world)
    world.look()
    with world.session(world.healthy_voters[0]) as session:
        revision = session.call("Range", 5, key=PREFIX).header.revision
    behind = [machine for machine in world.listed if not _has_applied(world, machine, revision)]
    for machine in set(world.listed) - set(behind):
        machine.is_spoiled = False
    assert all(machine.is_spoiled for machine in behind), f"{behind} lack revision {revision}"
    return True


def _has_applied(world: World, machine: Machine, revision: int) -> bool:
    with world.session(machine) as session, contextlib.suppress(Failed):
        header = session.call("Range", 2, key=PREFIX, serializable=machine not in world.voters).header
        return not machine.is_stray and header.member_id == world.listed[machine].ID and header.revision >= revision
    return False
