"""What an operator does with two sites, by docs/reference/sites.md: the planned move, the takeover and the way back."""

import concurrent.futures
import contextlib
import itertools
import re
import signal
import sys
import threading
from collections.abc import Iterator
from typing import Any

from etcdtest.server import Server

from .faults import RESET, Wall
from .interrupt import Command, Trap
from .machine import Machine, Trouble
from .operation import Operation
from .record import LEAP, PREFIX
from .rules import complete, recovering, serving
from .session import failure
from .verdict import Rule
from .world import Outcome, World

# Three promotions, a change of the leader and three demotions. The command prints a line for each.
MOVE_STEPS = 7


def is_calm(world: World) -> bool:
    return all(machine.is_healthy for machine in world.machines)


def command_timeout(world: World) -> float:
    """A command that may be refused because of a fault does not get long."""
    return 3 if any(machine.troubles for machine in world.machines) else world.verdict.patience / 3


def endpoints(world: World, site: str) -> list[Machine]:
    return [machine for machine in world.at(site) if not machine.troubles] or world.at(site)


def refusal(world: World, machine: Machine, timeout: float = 2) -> str | None:
    with world.session(machine) as session:
        return failure(session.call, "Range", timeout, key=PREFIX)


def wait_calm(world: World) -> bool:
    return world.verdict.eventually(Rule.SERVING, "the members of both sites serve", lambda timeout: "; ".join(
        f"{machine}: {error}" for machine in world.machines if (error := refusal(world, machine, timeout))))


def move(world: World, site: str) -> bool:
    """It has to succeed if the site's members are healthy. Otherwise it is given once, and may be refused."""
    def complaint(timeout: float) -> str | None:
        outcome = Command(world, endpoints(world, site), "move", site, timeout=2 * timeout).wait()
        world.look()
        if not (world.has_majority and all(machine.is_healthy for machine in world.at(site))):
            return None
        return None if outcome.status == 0 and world.voters == world.at(site) else f"{outcome}; the voters are {world.voters}"

    return world.verdict.eventually(Rule.SERVING, f"the cluster moves to site {site}", complaint)


def rejoin(world: World, site: str) -> bool:
    """It has to succeed if no fault is left. Otherwise it is given once. The file gets another name only if the command asks for that."""
    names = (f"lost-{number}.json" for number in itertools.count(1))
    name = next(names)

    def complaint(timeout: float) -> str | None:
        nonlocal name
        while "has other content" in (outcome := Command(world, endpoints(world, site), "rejoin", "-o", name, timeout=2 * timeout).wait()).errors:
            name = next(names)
        if any(machine.troubles for machine in world.machines):
            return None
        left = [machine for machine in world.machines if machine.is_apart or machine.is_shut_out]
        if outcome.status == 0 and left:
            world.verdict.violate(Rule.HONEST, "site rejoin succeeds and leaves members out", f"{left}: {outcome}")
        return None if outcome.status == 0 else str(outcome)

    return world.verdict.eventually(Rule.SERVING, "the old site rejoins", complaint)


def make_whole(world: World) -> bool:
    """The end of a day with sites. Returns false if the cluster has not recovered, which is a violation."""
    serving.check_exits(world)
    # After a takeover the cluster goes back to the old site, so that the members that have rejoined must serve alone.
    site = world.takeover.old if world.takeover else world.sites()[0]
    return (not world.takeover or rejoin(world, site)) and wait_calm(world) and move(world, site)


@contextlib.contextmanager
def no_request_fails(world: World) -> Iterator[None]:
    """Rule 6, if nothing else is wrong. These clients wait as long as a rule does, so that a busy machine fails none of their requests."""
    def requests(server: Server, count: float) -> str | None:
        with world.session(server) as session:
            calls = [session.put, lambda timeout: session.call("Range", timeout, key=PREFIX), session.put_json]
            for number, call in enumerate(itertools.cycle(calls)):
                if error := failure(call, world.verdict.patience):
                    return f"{server.label}: {error}"
                if number + 1 >= count or is_over.wait(0.02):
                    return None

    servers, is_over = (*world.machines, *world.proxies), threading.Event()
    if not is_calm(world):
        yield
        return
    with concurrent.futures.ThreadPoolExecutor(len(servers)) as pool:
        world.wait(lambda: not any(pool.map(requests, servers, itertools.repeat(3))), "all members and proxies serve before the move")
        errors = pool.map(requests, servers, itertools.repeat(sys.maxsize))
        try:
            yield
        finally:
            is_over.set()
        if evidence := "; ".join(filter(None, errors)):
            world.verdict.violate(Rule.MOVING, "requests fail during a move", evidence)


class Move(Operation):
    """The cluster moves to the other site, and in the end back."""

    def begin(self) -> None:
        self.goal, away = self.world.sites()
        self.go(away)

    def go(self, site: str) -> None:
        with no_request_fails(self.world):
            if is_calm(self.world) and (outcome := self.start(site).wait()).status != 0:
                self.world.verdict.violate(Rule.MOVING, "the command site move fails", str(outcome))
            move(self.world, site)

    def start(self, site: str, **manner: Any) -> Command:
        return Command(self.world, endpoints(self.world, site), "move", site, timeout=command_timeout(self.world), **manner)

    def check(self) -> None:
        if not self.world.takeover and len(self.world.look()) and len(self.world.voters) < 3:
            self.world.verdict.violate(Rule.SERVING, "a move leaves fewer than three voters", str(self.world.voters))

    def end(self) -> None:
        self.go(self.goal)


class MoveInterrupted(Move):
    """The command is killed after a step, sometimes together with a member. Then the move is repeated or taken back.

    If nothing else is wrong, this happens at every step. The last interruption lasts until the end."""

    def begin(self) -> None:
        *steps, last = self.dice.sample(range(1, MOVE_STEPS + 1), MOVE_STEPS)
        for step in steps if is_calm(self.world) else []:
            self.interrupt(step)
            self.end()
        self.interrupt(last)

    def interrupt(self, step: int) -> None:
        world, sites = self.world, self.world.sites()
        self.goal, victim = self.dice.choice(sites), self.victim() if self.dice.random() < 0.4 else None
        self.note(f"the move is interrupted after step {step}, and will end at site {self.goal}")
        with contextlib.nullcontext() if victim else no_request_fails(world):
            outcome = self.start(sites[1], dies_after=step).wait()
        assert outcome.status == -signal.SIGUSR1 or not is_calm(world), f"the move has not come to step {step}: {outcome}"
        if victim and victim.is_healthy:
            victim.kill()
            victim.boot()
        world.look()


class MoveAtBoth(Move):
    """While a move runs, somebody at the first site moves the cluster there. Either command may fail, and both have to end."""

    def begin(self) -> None:
        sites, step = self.world.sites(), self.dice.randrange(1, MOVE_STEPS)
        self.goal, first = self.dice.choice(sites), self.start(sites[1], is_slow=True)
        # Before the first step the second command would find nothing to do.
        first.reach(lambda: len(first.lines()) >= step)
        for command in (self.start(sites[0], is_slow=True), first):
            command.wait()
        self.world.look()


class Takeover(Operation):
    """The site with the voters is killed or cut off, and the other takes over. In the end the old site is back, and is shut out."""

    old_site_runs = is_done = is_over = False

    def begin(self) -> None:
        self.lose_site(is_killed=self.dice.random() < 0.5)
        self.take_over()

    def lose_site(self, is_killed: bool) -> None:
        """The link fails in both cases, so that the old site acknowledges writes that the new one lacks."""
        world = self.world
        self.old, self.new = world.sites()
        shared = min(status.header.revision for machine, status in world.wait(self.standby_statuses, "the standby answers").items())
        world.record.gap = range(shared + 1, sys.maxsize)
        self.old_site_runs, world.takeover = not is_killed, self
        self.leave_behind(self.old)
        self.note(f"site {self.old} is {'killed' if is_killed else 'cut off'}, and site {self.new} has revision {shared}")
        for one, other in itertools.product(world.at(self.old), world.at(self.new)):
            world.network.part(one, other)
        if is_killed:
            self.keep_down(world.at(self.old))
        if backup := complete.check_backup(world, is_current=False):
            self.copies.backups.append(backup)

    def standby_statuses(self) -> dict | None:
        """Of a majority, so that every takeover finds one of them."""
        found = {machine: status for machine, status in self.world.statuses().items() if machine.site == self.new}
        return found if len(found) >= 2 else None

    def leave_behind(self, site: str) -> None:
        for machine in self.world.machines:
            machine.is_left_behind = machine.site == site

    def keep_down(self, machines: list[Machine]) -> None:
        for machine in machines:
            machine.afflict(self, Trouble.DOWN)
        self.kill_at_work(machines[0])
        for machine in machines[1:]:
            machine.kill()

    def start(self, site: str, *flags: str, at: list[Machine] | None = None, **manner: Any) -> Command:
        return Command(self.world, at or endpoints(self.world, site), "takeover", site, "--yes", *flags, **manner)

    def take_over(self, *earlier: Outcome) -> None:
        """Gives the command until it succeeds. From then on the cluster must have what the command has promised, and all new writes."""
        world, outcomes = self.world, list(earlier)

        def complaint(_: float) -> str | None:
            outcomes.append(self.start(self.new).wait())
            return None if outcomes[-1].status == 0 else str(outcomes[-1])

        assert world.verdict.eventually(Rule.SERVING, "the standby takes over", complaint)
        first = world.wait(lambda: self.leaps()[self.new], f"the revisions of site {self.new} leap")
        # A command's last plan is the one that it has carried out.
        plans = [re.findall(r"all writes up to revision (\d+)", one.output) for one in outcomes if one.status == 0]
        promised = [int(revisions[-1]) + 1 for revisions in plans if revisions]
        world.record.gap, self.is_done = range(max([world.record.gap.start, *promised]), first), True
        world.wait(lambda: world.look() and {voter.site for voter in world.voters} == {self.new}, f"all voters are at site {self.new}")
        recovering.check(world, "the takeover")

    def leaps(self) -> dict[str, int]:
        """The revision to which each site has leapt, or 0."""
        statuses = self.world.statuses()
        return {
            site: max((status.header.revision // LEAP * LEAP for machine, status in statuses.items() if machine.site == site), default=0)
            for site in (self.old, self.new)}

    def end(self) -> None:
        """The way back calls it too."""
        if self.is_over:
            return
        world, self.is_over = self.world, True
        if not self.is_done:
            self.take_over()
        world.network.heal()
        for machine in world.machines:
            if self in machine.troubles:
                machine.relieve(self)
                machine.boot()
        old = [machine for machine in world.at(self.old) if not machine.troubles]
        if world.verdict.eventually(Rule.SHUT_OUT, "the old site is shut out", lambda timeout: "; ".join(
                f"{machine}: {error}" for machine in old if (error := refusal(world, machine, timeout) or "it serves") and not machine.is_shut_out)):
            self.restart_alone(self.dice.choice(old))

    def restart_alone(self, machine: Machine) -> None:
        """No peer can tell it again that it is shut out."""
        machine.kill()
        wall = Wall(self.world, machine, [Wall.FROM_PEERS, Wall.TO_PEERS], RESET)
        machine.boot()
        complete.check_restarted(self.world, machine)
        self.world.verdict.eventually(Rule.SHUT_OUT, "a member is still shut out after a restart", lambda timeout: (
            None if "shut out" in (error := refusal(self.world, machine, timeout) or "it serves") else f"{machine}: {error}"))
        wall.remove()


class TakeoverInterrupted(Takeover):
    """The command is killed after its plan, and the next one at a later step. The takeover is repeated only in the end."""

    # The command is killed when a member has its order. Or the member that is to lead is killed after the plan, or at one of its next syncs.
    STEPS = ["order", "plan", 1, 2, 3]

    def begin(self) -> None:
        world, step = self.world, self.dice.choice(self.STEPS)
        self.lose_site(is_killed=self.dice.random() < 0.5)
        self.note(f"the takeover is interrupted at step {step}")
        name = world.wait(lambda: re.search(r"(\w+) leads first", self.start(self.new, dies_after=1).wait().output), "the command has a plan")[1]
        leader = next(machine for machine in world.machines if machine.name == name)
        trap = Trap(world, leader, "fsync,fdatasync", step) if isinstance(step, int) and leader.is_healthy else None
        asked = self.orders()
        command = self.start(self.new, is_slow=True)
        if trap:
            command.reach(trap.has_sprung)
            command.kill()
            # strace counts for each thread, so the sync may be that of a write after the takeover. Another fault may change who leads.
            world.wait(lambda: trap.has_sprung() or any(one.troubles for one in world.at(self.new)), f"{leader} comes to sync {step}")
            trap.remove()
        elif step == "plan" and leader.is_healthy:
            command.reach(command.lines)
            leader.kill()
            command.wait()
            leader.boot()
        else:
            command.reach(lambda: self.orders() > asked)
            command.kill()
        world.look()

    def orders(self) -> int:
        return sum(machine.log().count("was asked for") for machine in self.world.at(self.new))


class TakeoverTwice(Takeover):
    """Two people give the command at once, at two members of the standby."""

    def begin(self) -> None:
        self.lose_site(is_killed=self.dice.random() < 0.5)
        commands = [self.start(self.new, at=[machine]) for machine in self.dice.sample(endpoints(self.world, self.new), 2)]
        self.take_over(*(command.wait() for command in commands))


class TakeoverAtBoth(Takeover):
    """The link fails, and the first site loses two members. Both sites take over at once, and the one with the greater revisions goes on."""

    def begin(self) -> None:
        world = self.world
        self.lose_site(is_killed=False)
        survivor = self.dice.choice(endpoints(world, self.old))
        self.keep_down([machine for machine in world.at(self.old) if machine is not survivor])
        # A leader notices only after an election timeout that it has lost its voters. Until then the command waits.
        world.wait(lambda: (status := world.statuses().get(survivor)) is None or not status.leader, f"{survivor} has no leader")
        commands = {self.old: self.start(self.old, "--force"), self.new: self.start(self.new)}
        outcomes = {site: command.wait() for site, command in commands.items()}
        for site, flags in ((self.old, ["--force"]), (self.new, [])):
            world.wait(lambda site=site, flags=flags: self.leaps()[site] or self.start(site, *flags).wait() is None, f"site {site} takes over")
        leaps = self.leaps()
        if leaps[self.old] == leaps[self.new]:
            world.verdict.violate(Rule.COMPLETE, "both sites go on from the same revision", str(leaps))
        self.old, self.new = sorted(leaps, key=leaps.__getitem__)
        self.note(f"site {self.new} will go on: {leaps}")
        self.leave_behind(self.old)
        self.take_over(outcomes[self.new])


class Rejoin(Operation):
    """The way back. A takeover comes first, unless the other operation was one."""

    def begin(self) -> None:
        if not self.world.takeover:
            Takeover(self.world, self.copies, self.dice).begin()
        self.world.takeover.end()
        self.give()

    def give(self) -> None:
        rejoin(self.world, self.dice.choice(self.world.sites()))

    def start(self, site: str, name: str = "lost-1.json", **manner: Any) -> Command:
        return Command(self.world, endpoints(self.world, site), "rejoin", "-o", name, timeout=command_timeout(self.world), **manner)

    def end(self) -> None:
        rejoin(self.world, self.dice.choice(self.world.sites()))


class RejoinInterrupted(Rejoin):
    """The command is killed after the export, and then after each member. Each member is killed while it moves its data aside."""

    # The first rename stores that the member will rejoin. Then it renames its log, its database, its new log and its file of takeovers.
    RENAMES = range(2, 6)

    def give(self) -> None:
        world, site = self.world, self.dice.choice(self.world.sites())
        self.start(site, dies_after=1).wait()
        old = [machine for machine in world.machines if machine.is_shut_out and not machine.troubles]
        traps = [Trap(world, machine, "/^rename", count) for machine, count in zip(old, self.dice.sample(self.RENAMES, 3), strict=False)]
        while traps:
            command = self.start(site, is_slow=True)
            command.reach(lambda: any(trap.calls() for trap in traps))
            outcome = command.kill()
            if not (begun := [trap for trap in traps if trap.calls()]):
                assert any(machine.troubles for machine in world.machines), f"the repeated command lets no member rejoin: {outcome}"
                break
            for trap in begun:
                world.wait(trap.has_sprung, f"{trap.machine} comes to its trap")
                trap.remove()
                traps.remove(trap)
        for trap in traps:
            trap.remove()


class RejoinAtBoth(Rejoin):
    """The command is given at both sites at once, each with its own file. Either may fail."""

    def give(self) -> None:
        for command in [self.start(site, f"lost-{site}.json") for site in self.world.sites()]:
            command.wait()
