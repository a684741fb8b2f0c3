"""Rule 5: when the cause is gone, writes succeed within 10 s without an operator.

Time counts only while the healthy voters answer a simple question at once. So a member that is still starting, or a busy machine, uses up none.
"""

import contextlib
import functools
import time

from ..machine import Machine
from ..session import Failed, failure
from ..verdict import Rule
from ..world import World
from .serving import check_exits, side_by_side

SECONDS = 10
QUICK_SECONDS = 0.3


def check(world: World, cause: str) -> None:
    began, counted = time.monotonic(), 0.0
    while time.monotonic() - began < world.verdict.patience:
        check_exits(world)
        round_began = time.monotonic()
        if not world.has_majority:
            return
        outcomes = side_by_side([functools.partial(_try, world, one) for one in world.healthy_voters])
        if not all(error for error, _ in outcomes):
            return world.verdict.note(f"a write succeeds {time.monotonic() - began:.1f} s after {cause}")
        time.sleep(0.2)
        if all(is_quick for _, is_quick in outcomes):
            counted += time.monotonic() - round_began
        if counted > SECONDS:
            evidence = f"{counted:.0f} s after {cause}: {sorted({error for error, _ in outcomes})}"
            return world.verdict.violate(Rule.RECOVERING, "writes still fail", evidence)
        # A spare may have stepped in.
        world.look(QUICK_SECONDS)


def _try(world: World, machine: Machine) -> tuple[str | None, bool]:
    """Why a write fails, and whether the member is quick before and after it."""
    with world.session(machine) as session:
        def is_quick() -> bool:
            began = time.monotonic()
            with contextlib.suppress(Failed):
                return session.http("/version", QUICK_SECONDS)[0] == 200 and time.monotonic() - began < QUICK_SECONDS
            return False

        was_quick = is_quick()
        return failure(session.put, 1.5), was_quick and is_quick()
