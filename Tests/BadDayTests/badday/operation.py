"""What all operations have in common: the steps that a day takes with each, and the choice of a victim."""

import contextlib
import random

from .machine import Machine
from .rules.last_copy import Copies
from .session import Failed
from .world import World

# A rule passes as soon as all is well, so a fault first gets three election timeouts to take effect. A slow machine can only hide it.
EFFECT_SECONDS = 3


class Operation:
    """Something that goes wrong, or that an operator does. The other operation of its pair may have come first, or may come in between.

    So none of its steps may count on a quorum or on a running member. It tells the rules what it has done to a machine by `Machine.afflict`
    and `Machine.is_spoiled`. Members that it leaves spoiled or removed are replaced at the end of the day."""

    def __init__(self, world: World, copies: Copies, dice: random.Random) -> None:
        self.world, self.copies, self.dice = world, copies, dice
        self.note = world.verdict.note

    def prepare(self) -> None:
        """Before the cluster is founded."""

    def begin(self) -> None:
        raise NotImplementedError

    def check(self) -> None:
        """Checks of its own. From `begin` on, they run whenever the rules are checked."""

    def end(self) -> None:
        """Takes the cause away."""

    def victim(self, ours: bool = False, loses_data: bool = False) -> Machine:
        """Draws a role, so that a seed hits the same role whoever has won the election."""
        world = self.world
        role, place = self.dice.choice(["leader", "leader", "follower", "follower", "follower", "spare"]), self.dice.randrange(6)
        if world.shape.sites and self.dice.random() < 0.4:
            role = "standby"
        world.look()
        leader = world.leader()
        voters = [one for one in world.voters if not (one.is_official and (ours or loses_data))]
        followers = [one for one in voters if one is not leader]
        if loses_data and (spoiled := [one for one in voters if one.is_spoiled]):
            # No cluster survives the loss of a majority's data.
            return spoiled[0]
        if role == "standby":
            chosen = world.at(world.sites()[1])[place % 3]
        elif role == "spare" or (loses_data and len(world.voters) < 3):
            chosen = world.spare if not world.spare.is_official else world.joiner
        else:
            chosen = leader if (role == "leader" and leader in voters) or not followers else followers[place % len(followers)]
        self.note(f"the victim is {chosen}, drawn as {role}; {leader} leads")
        return chosen

    def kill_at_work(self, machine: Machine) -> None:
        """Kills the member just after it has acknowledged some writes, if it can."""
        if machine in self.world.reachable() and not machine.is_stray:
            with self.world.session(machine) as session, contextlib.suppress(Failed):
                for _ in range(12):
                    session.put(1)
        machine.kill()
