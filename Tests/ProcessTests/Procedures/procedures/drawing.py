"""Draws a sequence from a seed. It follows what the operator believes, only so that most steps have an effect."""

import random

from .steps import COPIES, MACHINES, UNDOABLE, Step, parse


def draw(seed: int) -> list[Step]:
    return _Drawing(random.Random(seed)).sequence()


class _Drawing:
    def __init__(self, chance: random.Random):
        self.chance = chance
        self.members = set(MACHINES[:chance.choice([1, 2, 3, 3, 3, 3, 3, 3])])
        self.learners: set[str] = set()
        self.installed = set(self.members)
        self.running = set(self.members)
        self.with_data = set(self.members)
        self.images: set[str] = set()
        self.snapshots: list[str] = []
        self.is_cut = False
        self.has_news = False
        self.has_second_cluster = False
        self.has_moved = False
        # The machines of the last step that can be undone, and the members and learners before that step.
        self.undoable: tuple[set[str], set[str], set[str]] | None = None
        self.lines: list[str] = []

    def sequence(self) -> list[Step]:
        self.emit(self.chance.choice(["static", "kubeadm"]), self.members)
        for backup in (self.snapshot, self.image):
            if self.chance.random() < 0.4:
                backup()
        if self.chance.random() < 0.25:
            self.emit("clients", set())
        if self.chance.random() < 0.2:
            self.second_cluster()
        for _ in range(self.chance.randint(4, 7)):
            weights = self.weights()
            self.chance.choices(list(weights), list(weights.values()))[0]()
        if self.stopped and self.chance.random() < 0.7:
            self.emit("start", self.stopped)
        if self.undoable and self.running and self.chance.random() < 0.3:
            self.emit("keep", {self.one(self.running)})
            self.power_cut()
        return parse("; ".join(self.lines))

    def weights(self) -> dict:
        has_quorum = 2 * len(self.serving) > len(self.members)
        # Without a quorum these are recoveries, and with one they are mostly mistakes.
        recovery = 1 if has_quorum else 8
        rows = [
            (self.stop, self.running, 6 if len(self.serving) > 1 else 1),
            (self.start, self.installed, 4 if self.stopped else 1),
            (self.wipe, self.with_data, 1.5),
            (self.force, self.with_data, recovery),
            (self.restore, self.snapshots, recovery + 1),
            (self.boot, self.images, 3),
            (self.image, self.with_data, 0.5),
            (self.cut, not self.is_cut and len(self.installed) > 1, 1.5),
            (self.heal, self.is_cut or self.has_moved, 2),
            (self.recover_behind_cut, has_quorum and not self.is_cut and len(self.serving) > 2, 1.5),
            (self.move, self.has_second_cluster and not self.has_moved, 12),
            (self.flag, self.with_data, 0.5),
            (self.power_cut, len(self.running) > 1, 1),
            (self.undo, self.undoable, 3),
        ]
        if has_quorum:
            rows += [
                (self.write, True, 20 if self.has_news else 2),
                (self.snapshot, True, 0.5),
                (self.add, self.outsiders, 5 if len(self.members) < 3 else 0.5),
                (self.promote, self.learners & self.running, 4),
                (self.remove, len(self.members) > 1, 1.5),
            ]
        return {move: weight for move, is_possible, weight in rows if is_possible}

    @property
    def serving(self) -> set[str]:
        return self.members & self.running & self.with_data

    @property
    def stopped(self) -> set[str]:
        return self.installed - self.running

    @property
    def outsiders(self) -> set[str]:
        return set(MACHINES[:4]) - self.members - self.learners

    def one(self, machines: set[str]) -> str:
        return self.chance.choice(sorted(machines))

    def some(self, machines: set[str]) -> set[str]:
        return set(self.chance.sample(sorted(machines), self.chance.randint(1, len(machines))))

    def maybe(self, option: str, probability: float) -> str:
        return option if self.chance.random() < probability else ""

    def emit(self, verb: str, machines: set[str], *options: str) -> None:
        self.lines.append(" ".join([verb, *sorted(machines), *options]))
        if verb in UNDOABLE:
            self.undoable = (set(machines), set(self.members), set(self.learners))

    def started_with_data(self, machines: set[str]) -> None:
        self.installed |= machines
        self.running |= machines
        self.with_data |= machines

    def recovered(self, machines: set[str], members: set[str]) -> None:
        self.started_with_data(machines)
        self.members = set(members)
        self.learners = set()
        self.has_news = True

    def stop(self) -> None:
        machines = self.some(self.running)
        self.emit("stop", machines)
        self.running -= machines

    def start(self) -> None:
        machines = self.some(self.stopped or self.installed)
        self.emit("start", machines, self.maybe("bare", 0.25 if machines <= self.with_data else 0))
        self.running |= machines

    def wipe(self) -> None:
        machines = self.chance.choice([{min(self.with_data)}, self.some(self.with_data)])
        self.emit("wipe", machines)
        self.running -= machines
        self.with_data -= machines

    def force(self) -> None:
        survivors = self.serving or self.with_data
        machine = self.one(self.chance.choice([survivors, survivors, self.with_data]))
        self.emit("force", {machine}, self.maybe("keep-flag", 0.3), self.maybe("bare", 0.15))
        self.recovered({machine}, {machine})

    def snapshot(self) -> None:
        self.snapshots.append(f"s{len(self.snapshots) + 1}")
        self.emit("snapshot", {self.one(self.serving)}, f"as={self.snapshots[-1]}")

    def restore(self) -> None:
        cluster = self.chance.choice([{self.one(self.installed)}, set(self.installed)])
        machines = self.chance.choice([cluster, self.some(cluster)])
        source = f"from={self.chance.choice(self.snapshots)}"
        listed = "" if machines == cluster else f"cluster={','.join(sorted(cluster))}"
        token = self.maybe(f"token=t{len(self.lines)}", 0.25)
        self.emit("restore", machines, source, listed, token, self.maybe("bump", 0.2), self.maybe("bare", 0.2))
        self.recovered(machines, cluster)

    def image(self) -> None:
        self.emit("image", self.with_data)
        self.images |= self.with_data
        self.has_news = True

    def boot(self) -> None:
        machines = self.some(self.images)
        self.emit("boot", machines)
        self.started_with_data(machines)

    def write(self) -> None:
        self.emit("write", {self.one(self.serving)})
        self.has_news = False

    def add(self) -> None:
        machine = self.one(self.outsiders)
        learner = self.maybe("learner", 0 if self.learners else 0.25)
        self.emit("add", {machine}, f"at={self.one(self.serving)}", learner)
        self.started_with_data({machine})
        (self.learners if learner else self.members).add(machine)

    def promote(self) -> None:
        machine = self.learners.pop()
        self.emit("promote", {machine}, f"at={self.one(self.serving)}")
        self.members.add(machine)

    def remove(self) -> None:
        asked = self.one(self.serving)
        machine = self.one(self.members - self.serving or self.members - {asked})
        self.emit("remove", {machine}, f"at={asked}")
        self.members.remove(machine)
        self.running.discard(machine)

    def cut(self) -> None:
        """No single link is cut both ways: who serves then depends on who happens to lead."""
        machine = self.one(self.installed)
        others = self.some(self.installed - {machine})
        self.is_cut = True
        match self.chance.choice(["outgoing", "incoming", "incoming", "all"]):
            case "outgoing":
                self.emit("cut", {machine}, f"to={','.join(sorted(others))}")
            case "incoming":
                self.emit("cut", others, f"to={machine}")
            case "all":
                self.emit("isolate", {machine})

    def heal(self) -> None:
        self.emit("heal", set())
        self.is_cut = False
        self.has_moved = False

    def recover_behind_cut(self) -> None:
        """The operator takes a member that is cut off for the last survivor."""
        machine = self.chance.choice([min(self.serving), self.one(self.serving)])
        self.emit("isolate", {machine})
        if self.snapshots:
            self.emit("restore", {machine}, f"from={self.chance.choice(self.snapshots)}")
        else:
            self.emit("force", {machine})
            self.recovered({machine}, {machine})
        self.emit("write", {machine})
        self.heal()

    def second_cluster(self) -> None:
        if self.snapshots:
            self.emit("drill", set(), f"from={self.snapshots[-1]}")
        else:
            self.emit("staging", {self.one(self.serving)})
        self.has_second_cluster = True

    def move(self) -> None:
        machine = self.one(self.installed)
        copy = self.chance.choice([COPIES[MACHINES.index(machine) % len(COPIES)], self.one(set(COPIES))])
        if self.chance.random() < 0.6:
            self.emit("move", {copy}, f"to={machine}")
        else:
            self.emit("move", {machine}, f"to={copy}")
            self.running.discard(machine)
        self.has_moved = True

    def flag(self) -> None:
        self.emit("flag", self.chance.choice([self.with_data, {self.one(self.with_data)}]))
        if self.running:
            self.power_cut()

    def power_cut(self) -> None:
        self.emit("stop", self.running)
        for machine in self.chance.sample(sorted(self.running), len(self.running)):
            self.emit("start", {machine})

    def undo(self) -> None:
        machines, self.members, self.learners = self.undoable
        self.undoable = None
        self.emit("undo", machines)
        self.started_with_data(machines)
