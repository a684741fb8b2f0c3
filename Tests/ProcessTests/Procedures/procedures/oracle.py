"""Runs a sequence on upstream etcd, and records who serves what after each step."""

import contextlib
import dataclasses
import os
import time

from etcdtest import paths
from etcdtest.waiting import PATIENCE

from . import calls
from .calls import PAUSE_SECONDS, View
from .fleet import Fleet
from .network import in_own_network
from .steps import BOOTSTRAPS, MEETINGS, REQUESTS, Step

# etcd dials every 0.1 s, and exits a second after it has heard that it was removed.
MEETING_SECONDS = 0.3
EXIT_SECONDS = 1.2
READ_SECONDS = 2
# The wait for a member that has a majority. Some never serve, for example because their logs do not match.
ELECTION_SECONDS = 8
# Above this load for each core, that wait grows with the load.
USUAL_LOAD = 8


@dataclasses.dataclass
class Outcome:
    """Of one step. One more follows the last step: exited members were restarted, and each history has taken a write."""

    is_done: bool
    views: dict[str, View]


def history_count(views: dict[str, View]) -> int:
    """Holds once each history has taken a write of its own."""
    return len({tuple(view.keys) for view in views.values()})


def has_last_write(view: View) -> bool:
    return any(key.startswith("last-") for key in view.keys)


def run_on_etcd(steps: list[Step], slowness: float) -> list[Outcome]:
    """`slowness` multiplies the waits."""
    def run() -> list[Outcome]:
        with contextlib.closing(Fleet(paths.REFERENCE, paths.ETCDUTL)) as fleet:
            oracle = _Oracle(fleet, slowness)
            outcomes = [oracle.take(step, f"k{number}") for number, step in enumerate(steps, 1)]
            return [*outcomes, oracle.finish()]

    return in_own_network(run)


class _Oracle:
    def __init__(self, fleet: Fleet, slowness: float):
        self.fleet = fleet
        self.slowness = slowness
        self.views: dict[str, View] = {}
        # Members that were waited for in vain since the last meeting.
        self.stuck: set[str] = set()

    def take(self, step: Step, key: str) -> Outcome:
        step = self.fleet.applicable(step)
        if not step or not self._is_possible(step):
            return Outcome(False, self.views)
        is_done = True
        try:
            self.fleet.do(step, key, self._election_seconds())
        except calls.Refused:
            if step.verb in BOOTSTRAPS:
                raise
            is_done = False
        if step.verb in MEETINGS:
            self._let_members_meet()
        if step.verb == "add":
            # A new member exits if it asks a peer that has not applied the change yet.
            self.fleet.restart_exited(step.machines)
        self._observe()
        return Outcome(is_done, self.views)

    def finish(self) -> Outcome:
        if set(self.fleet.running()) != set(self.views):
            time.sleep(EXIT_SECONDS)
        self.fleet.restart_exited()
        self._let_members_meet()
        self._observe()
        for name in self.views:
            view = calls.view(name, ELECTION_SECONDS)
            if view and not has_last_write(view):
                with contextlib.suppress(calls.Refused):
                    calls.put(name, f"last-{name}")
        self._observe()
        return Outcome(True, {name: view for name, view in self.views.items() if has_last_write(view)})

    def _election_seconds(self) -> float:
        """If etcd gets too little time, it seems to achieve less, and so less is asked of us."""
        overload = os.getloadavg()[0] / os.cpu_count() / USUAL_LOAD
        return min(PATIENCE, ELECTION_SECONDS * self.slowness * max(1, overload))

    def _is_possible(self, step: Step) -> bool:
        """No request goes to a member that does not serve: it could take effect at any later time."""
        if step.verb not in REQUESTS:
            return True
        view = self.views.get(step.asked)
        if not view:
            return False
        name = step.machines[0]
        match step.verb:
            case "add":
                return name not in view.members
            case "remove":
                return name in view.members
            case "promote":
                return name in view.members and name not in view.voters
        return True

    def _let_members_meet(self) -> None:
        self.stuck = set()
        self._memberships()
        time.sleep(MEETING_SECONDS * self.slowness)

    def _memberships(self) -> dict[str, tuple[str, dict]]:
        """Waits until each member has started or exited."""
        found = {}
        end = time.monotonic() + PATIENCE
        for name, machine in self.fleet.machines.items():
            while machine.running() and name not in found:
                assert time.monotonic() < end, f"etcd neither starts nor exits on {name}:\n{machine.log_tail()}"
                try:
                    found[name] = ("", {name: {}}) if machine.is_on_loopback else calls.stored_membership(name, ELECTION_SECONDS)
                except calls.Refused:
                    time.sleep(PAUSE_SECONDS / 2)
        return found

    def _candidates(self) -> set[str]:
        """The members that reach a majority and are not about to exit. Nobody else is worth a wait."""
        memberships = {name: found for name, found in self._memberships().items() if not self._is_exiting(name)}
        candidates = set()
        for name, (cluster_id, members) in memberships.items():
            voters = calls.voters_among(members)
            peers = [peer for peer, (peer_cluster_id, _) in memberships.items() if peer_cluster_id == cluster_id]
            reached = [peer for peer in peers if peer in voters and self.fleet.firewall.connects(name, peer)]
            is_voter_with_majority = name in voters and 2 * len(reached) > len(voters)
            if len(members) <= 1 or is_voter_with_majority:
                candidates.add(name)
        return candidates

    def _is_exiting(self, name: str) -> bool:
        return "the member has been permanently removed from the cluster" in self.fleet.machines[name].log()

    def _is_starting(self, name: str) -> bool:
        """Until its first election, a member may still replay its log, and list the members of an earlier time."""
        log = self.fleet.machines[name].log()
        has_started = "is starting a new election" in log or "elected leader" in log
        return not has_started and not self._is_exiting(name)

    def _observe(self) -> None:
        end = time.monotonic() + self._election_seconds()
        views = {}
        while True:
            starting = set(filter(self._is_starting, self.fleet.running()))
            candidates = self._candidates()
            for name in sorted(candidates - views.keys()):
                if view := calls.view(name, READ_SECONDS * self.slowness):
                    views[name] = view
            awaited = (starting | candidates) - views.keys()
            if awaited <= self.stuck or time.monotonic() > end:
                break
            time.sleep(PAUSE_SECONDS)
        self.stuck = awaited
        self.views = {name: views[name] for name in self.fleet.running() if name in views and not self._is_exiting(name)}
