"""The course of one day: a world starts, two operations overlap, the cluster is made whole, and the rules are checked in between."""

import pathlib
import time
import traceback

from . import repair, sites
from .clients import Clients
from .commands import LastingCommands
from .library import Application
from .operation import EFFECT_SECONDS, Operation
from .rules import complete, honest, last_copy, recovering, saved, serving
from .table import TABLE, Plan
from .verdict import Rule, Verdict
from .world import World


class Day:
    def __init__(self, plan: Plan, directory: pathlib.Path, verdict: Verdict) -> None:
        self.plan, self.verdict = plan, verdict
        self.world, self.copies = World(plan.shape, directory, verdict), last_copy.Copies()
        self.operations = [TABLE[name][0](self.world, self.copies, plan.dice(f"{place} {name}")) for place, name in enumerate(plan.pair)]
        self.begun: list[Operation] = []
        self.application: Application | None = None
        self.commands: LastingCommands | None = None

    def run(self) -> None:
        try:
            clients = self.morning()
            self.trouble()
            self.evening()
            if self.application:
                self.application.check_serving()
            if self.commands:
                self.commands.check_serving()
            clients.stop()
        except Exception:
            self.verdict.violate(Rule.SCRIPT, "the day was broken off", traceback.format_exc(limit=-6))

    def morning(self) -> Clients:
        world = self.world
        for operation in self.operations:
            operation.prepare()
        world.found(self.plan.dice("starts"))
        if world.shape.logins:
            world.enable_logins()
        world.start_services()
        for machine in world.machines[world.shape.voters:]:
            if not machine.is_stray:
                world.join(machine)
                machine.wait_ready()
        if world.shape.official:
            world.make_leader(world.founders[0 if world.shape.official_leads else 1])
        clients = Clients(world)
        clients.start()
        if not world.shape.sites:
            self.application = Application(world, clients.ending)
            self.application.start()
            self.commands = LastingCommands(world, clients.ending)
            self.commands.start()
        world.look()
        if backup := complete.check_backup(world, is_current=False):
            self.copies.backups.append(backup)
        return clients

    def trouble(self) -> None:
        dice = self.plan.dice("course")
        # The second operation meets a cluster that has settled, or one that is still reacting to the first.
        pause = dice.choice([None, None, 0, 0.5])
        for name, operation in zip(self.plan.pair, self.operations, strict=True):
            self.verdict.note(f"=== {name} begins")
            serving.check_exits(self.world)
            operation.begin()
            self.begun.append(operation)
            if pause is None or operation is self.operations[-1]:
                time.sleep(EFFECT_SECONDS)
                self.check()
            else:
                time.sleep(pause)
        for place in dice.sample(range(2), 2):
            self.verdict.note(f"=== {self.plan.pair[place]} ends")
            had_majority = self.world.has_majority
            self.operations[place].end()
            # The other operation has not been seen alone, or beside a majority.
            if self.world.has_majority and not had_majority and any(machine.troubles for machine in self.world.machines):
                self.check()
        recovering.check(self.world, "both operations have ended")

    def check(self) -> None:
        for rule in (serving, complete, honest):
            self.verdict.note(f"checking {rule.__name__.rpartition('.')[2]}; {self.world.healthy_voters} of {self.world.voters} are healthy")
            rule.check(self.world)
        for operation in self.begun:
            operation.check()

    def evening(self) -> None:
        world = self.world
        self.verdict.note("=== the cluster is made whole")
        if not (sites.make_whole(world) if world.shape.sites else repair.make_whole(world, self.copies)):
            return
        is_whole = world.healthy_voters == world.voters and len(world.listed) == len(world.machines)
        assert is_whole, f"{world.healthy_voters} are healthy of {world.listed}"
        self.check()
        self.verdict.note("checking the whole cluster and its copies")
        serving.side_by_side([
            complete.check_commands, complete.check_hashes, lambda _: complete.check_backup(world, is_current=True), honest.check_whole,
            lambda _: last_copy.check(world, self.copies), *[saved.check] * world.shape.sites], world)
        serving.check_exits(world)
