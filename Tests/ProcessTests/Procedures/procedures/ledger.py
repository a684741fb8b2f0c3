"""Where the data of each of our members came from. These are the facts for the table of exceptions.

They follow from the steps and from what clients saw. A member's own reason for a refusal is never among them.
"""

import dataclasses
import enum

from .calls import View
from .fleet import Fleet
from .steps import MACHINES, RESTARTS, UNDOABLE, Step


class Origin(enum.Enum):
    BOOTSTRAP = enum.auto()
    EMPTY_START = enum.auto()
    RECOVERY = enum.auto()


@dataclasses.dataclass(eq=False)
class History:
    origin: Origin
    first_step: int
    keys: set[str]
    has_acknowledged: bool = False
    founders: set[str] = dataclasses.field(default_factory=set)
    # The history from which it was forced.
    parent: "History | None" = None

    def supersedes(self, other: "History") -> bool:
        """Whether this history, or one from which it was forced, is a later recovery that has acknowledged a write."""
        is_later_recovery = self.origin is Origin.RECOVERY and self.first_step > other.first_step
        if is_later_recovery and self.has_acknowledged:
            return True
        return self.parent is not None and self.parent.supersedes(other)


@dataclasses.dataclass
class Disk:
    history: History
    # What the member served last, or else what it began with.
    view: View
    was_last_start_forced: bool = False
    # If it comes from an image: the step that took the image.
    image_step: int | None = None
    # The name of an exception that lasts across restarts.
    fence: str | None = None


class Ledger:
    def __init__(self, fleet: Fleet):
        self.fleet = fleet
        self.step_number = 0
        self.disks: dict[str, Disk] = {}
        self.images: dict[str, Disk] = {}
        self.originals: dict[str, Disk] = {}
        # The members that served before the present step, and that the step has not stopped.
        self.undisturbed: set[str] = set()
        self.snapshots: dict[str, list[str]] = {}
        self.latest_histories: dict[tuple, History] = {}
        self.acknowledged: set[str] = set()
        # The histories in which a force flag met a majority.
        self.ignored_flags: set[History] = set()
        # The histories that have stayed in service through a step after which etcd's members served nothing, or other data.
        self.kept_in_service: set[History] = set()
        self.used_exceptions: set[str] = set()

    @property
    def has_diverged(self) -> bool:
        """Whether our members may have other data or other peers than etcd's, on purpose."""
        return bool(self.used_exceptions or self.ignored_flags or self.kept_in_service)

    def switched_on(self) -> list[str]:
        return [name for name, machine in self.fleet.machines.items() if machine.is_on]

    def neighbours(self, name: str) -> dict[str, Disk]:
        """The other running members that this one can meet."""
        found = {}
        for other in self.switched_on():
            is_listed = other in self.disks[name].view.members or name in self.disks[other].view.members
            is_reachable = other != name and self.fleet.firewall.connects(name, other)
            if is_listed and is_reachable:
                found[other] = self.disks[other]
        return found

    def meets_second_cluster(self, name: str) -> bool:
        moved = self.fleet.firewall.moved
        return name in moved.values() or any(member in moved for member in self.disks[name].view.members if member != name)

    def has_majority(self, name: str, without=()) -> bool:
        """Whether the member reaches a majority of its voters in its own history."""
        own = self.disks[name]
        peers = {other for other, disk in self.neighbours(name).items() if disk.history is own.history}
        present = {name, *peers}.intersection(own.view.voters).difference(without)
        return 2 * len(present) > len(own.view.voters)

    def note_step(self, step: Step, key: str, serving_before) -> None:
        self.step_number += 1
        stopped = step.machines if step.verb in {*RESTARTS, "remove"} else ()
        self.undisturbed = {name for name in serving_before if name not in stopped and self.disks[name].history.has_acknowledged}
        for name in step.machines:
            if name in MACHINES:
                self._note_data(step, name, key)
        if step.verb in ("start", "force", "boot", "undo"):
            for name in step.machines:
                self.note_start(name)

    def note_write(self, name: str, key: str) -> None:
        self.acknowledged.add(key)
        self.disks[name].history.keys.add(key)
        self.disks[name].history.has_acknowledged = True

    def note_kept(self, names: list[str]) -> None:
        """A side that the operator has kept may serve where etcd's members do not."""
        self.kept_in_service.update(self.disks[name].history for name in names)

    def note_clients(self) -> None:
        for name in self.switched_on():
            if self.fleet.clients.has_written(self.fleet.machines[name]):
                self.disks[name].history.has_acknowledged = True

    def note_views(self, views: dict[str, View], in_doubt) -> None:
        for name, view in views.items():
            disk = self.disks[name]
            has_dropped_peers = view.members == [name] and len(disk.view.members) > 1
            if has_dropped_peers and disk.was_last_start_forced:
                self._note_force(name)
            self.disks[name].view = view
        for name in views.keys() & in_doubt:
            for other in views.keys() - in_doubt:
                has_rejoined = views[name] == views[other]
                if has_rejoined:
                    self.disks[name] = dataclasses.replace(self.disks[other], was_last_start_forced=self.disks[name].was_last_start_forced)

    def _note_data(self, step: Step, name: str, key: str) -> None:
        if step.verb in UNDOABLE:
            _put_copy(self.originals, name, self.disks.get(name))
        match step.verb:
            case "undo":
                self._note_undo(name)
            case "static" | "kubeadm":
                self._begin(name, Origin.BOOTSTRAP, step.cluster, [key])
                self.note_write(name, key)
            case "write":
                self.note_write(name, key)
            case "wipe":
                self.disks.pop(name, None)
            case "snapshot":
                self.snapshots[step.options["as"]] = self.disks[name].view.keys
            case "restore":
                self._begin(name, Origin.RECOVERY, step.cluster, self.snapshots[step.options["from"]], step.options["from"])
            case "image":
                _put_copy(self.images, name, self.disks.get(name), image_step=self.step_number)
            case "boot":
                _put_copy(self.disks, name, self.images.get(name))
            case "copy":
                _put_copy(self.disks, name, self.disks.get(step.options["from"]))
            case "add" | "remove":
                self._note_member_change(step, name)
        if self.fleet.machines[name].is_on and name not in self.disks:
            self._begin(name, Origin.EMPTY_START, self.fleet.machines[name].unit.cluster, [])

    def _note_undo(self, name: str) -> None:
        """If the member has continued in the same history, as after a refused forced start, its original data is an old image by now."""
        original = self.originals.get(name)
        if original and name in self.disks and self.disks[name].history is original.history:
            original.image_step = original.image_step or self.step_number
        _put_copy(self.disks, name, original)

    def _begin(self, name: str, origin: Origin, cluster: tuple[str, ...], keys: list[str], snapshot: str = "") -> None:
        """Members that begin alike share a history, until one of them begins in that way again."""
        way = (origin, cluster, snapshot, self.fleet.machines[name].unit.token)
        history = self.latest_histories.get(way)
        if not history or name in history.founders:
            history = History(origin, self.step_number, set(keys))
            self.latest_histories[way] = history
        history.founders.add(name)
        self.disks[name] = Disk(history, View(keys, list(cluster), list(cluster)))

    def _note_member_change(self, step: Step, name: str) -> None:
        asked = self.disks[step.asked]
        members = set(asked.view.members) - {name}
        voters = set(asked.view.voters) - {name}
        if step.verb == "add":
            members.add(name)
            if "learner" not in step.options:
                voters.add(name)
        asked.view = View(asked.view.keys, sorted(members), sorted(voters))
        if step.verb == "add":
            _put_copy(self.disks, name, asked, was_last_start_forced=False, image_step=None)

    def note_start(self, name: str) -> None:
        disk = self.disks[name]
        is_forced = self.fleet.machines[name].is_forced
        has_data = bool(disk.view.keys)
        if is_forced and has_data:
            if not (self.fleet.machines[name].has_ignored_force() and self._may_ignore_flag(name)):
                self._note_force(name)
            elif len(disk.view.members) > 1:
                self.ignored_flags.add(disk.history)
        self.disks[name].was_last_start_forced = is_forced

    def _may_ignore_flag(self, name: str) -> bool:
        """The member meets a cluster that works, or a peer that has the flag too. Or the flag was refused before, and the data is stale."""
        disk = self.disks[name]
        if disk.was_last_start_forced and disk.fence == "superseded" and disk.history in self.ignored_flags:
            return True
        meets_cluster = any(self.has_majority(other) or self.fleet.machines[other].is_forced for other in self.neighbours(name))
        return meets_cluster or self.meets_second_cluster(name) or self.has_majority(name)

    def _note_force(self, name: str) -> None:
        keys = self.disks[name].view.keys
        history = History(Origin.RECOVERY, self.step_number, set(keys), parent=self.disks[name].history)
        self.disks[name] = Disk(history, View(keys, [name], [name]), was_last_start_forced=True)


def _put_copy(disks: dict[str, Disk], name: str, source: Disk | None, **changes) -> None:
    if source:
        disks[name] = dataclasses.replace(source, **changes)
    else:
        disks.pop(name, None)
