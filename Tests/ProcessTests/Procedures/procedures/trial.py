"""Runs a sequence on our programs, and after each step waits for what etcd has achieved there.

Steps that etcd could not do are left out, so that both programs get the same requests.
"""

import contextlib
import dataclasses
import enum
import pathlib
import time

from etcdtest import paths

from . import calls, exceptions
from .calls import View
from .fleet import Fleet
from .in_service import protected
from .ledger import Ledger
from .network import in_own_network
from .oracle import Outcome, has_last_write, history_count
from .second_cluster import COPY_KEY
from .steps import MEETINGS, MEMBER_CHANGES, REQUESTS, Step

# How long members that disagree get to elect a leader and to dial each other. A slow machine can only hide a fault here.
MEETING_SECONDS = 3
RESTART_SECONDS = 3
PAUSE_SECONDS = 0.4
# The timeouts of a read at a member that must serve, and at any other.
READ_SECONDS = 3
GLANCE_SECONDS = 0.5


class Fault(enum.StrEnum):
    SPLIT = "split"
    SILENT_SPLIT = "unreported split brain"
    STOPPED = "stopped in service"
    MIXED = "mixed histories"
    LOST_WRITE = "lost write"
    NO_SERVICE = "no service"
    REFUSED_REQUEST = "refused request"


@dataclasses.dataclass
class Result:
    fault: Fault | None = None
    # A line for each step, with what both programs serve after it.
    trace: list[str] = dataclasses.field(default_factory=list)
    steps_begun: int = 0
    # False after a fault, and if an exception has kept a snapshot or a change of members from being made.
    is_complete: bool = False
    exceptions: set[str] = dataclasses.field(default_factory=set)
    views: dict[str, View] = dataclasses.field(default_factory=dict)


class _Failure(Exception):
    def __init__(self, fault: Fault, detail: str):
        super().__init__(f"{fault}: {detail}")
        self.fault = fault


class _Incomparable(Exception):
    """The remaining steps would mean something else to our members than to etcd's."""


def run_on_ours(steps: list[Step], outcomes: list[Outcome], patience: float, logs: pathlib.Path, must_serve=()) -> Result:
    """No exception excuses the members in `must_serve` at the end. After a fault, the members' logs are kept in `logs`."""
    def run() -> Result:
        with contextlib.closing(Fleet(paths.OURS, paths.OUR_UTL)) as fleet:
            result = _Trial(fleet, patience).run(steps, outcomes, must_serve)
            if result.fault:
                fleet.keep_logs(logs)
                result.trace.append(f"logs: {logs}")
            return result

    return in_own_network(run)


def _describe(views: dict[str, View]) -> str:
    groups: dict[str, list[str]] = {}
    for name, view in sorted(views.items()):
        groups.setdefault(" ".join(view.keys), []).append(name)
    return ", ".join(f"{' '.join(names)} [{keys}]" for keys, names in groups.items()) or "nobody"


def _keys(views: dict[str, View]) -> set[str]:
    return {key for view in views.values() for key in view.keys}


class _Trial:
    def __init__(self, fleet: Fleet, patience: float):
        self.fleet = fleet
        self.patience = patience
        self.ledger = Ledger(fleet)
        self.result = Result(exceptions=self.ledger.used_exceptions)
        self.theirs: dict[str, View] = {}
        self.ours: dict[str, View] = {}
        self.must_serve: set[str] = set()

    def run(self, steps: list[Step], outcomes: list[Outcome], must_serve) -> Result:
        try:
            for number, (step, outcome) in enumerate(zip(steps, outcomes[:-1], strict=True), 1):
                self.result.steps_begun = number
                if outcome.is_done:
                    with self._traced(f"{number}. {step}"):
                        self._take(self.fleet.applicable(step), f"k{number}", outcome)
                else:
                    self.result.trace.append(f"{number}. {step}: not possible in etcd")
            self.must_serve = set(must_serve)
            with self._traced("the end"):
                self._finish(outcomes[-1])
            self.result.is_complete = True
        except _Incomparable:
            self.result.trace.append("an exception keeps this step from being done, so the comparison ends here")
            if must_serve:
                self.result.fault = Fault.REFUSED_REQUEST
        except _Failure as failure:
            self.result.fault = failure.fault
            self.result.trace.append(str(failure))
        self.result.views = self.ours
        return self.result

    @contextlib.contextmanager
    def _traced(self, title: str):
        try:
            yield
        finally:
            excuses = "".join(f"; {name}: {exception}" for name, exception in sorted(self._excuses_in_use().items()))
            self.result.trace.append(f"{title:<36} etcd: {_describe(self.theirs)} | ours: {_describe(self.ours)}{excuses}")

    def _take(self, step: Step, key: str, outcome: Outcome) -> None:
        if self._do(step, key):
            self.ledger.note_step(step, key, self.ours)
        elif step.verb != "write":
            raise _Incomparable
        self.theirs = outcome.views
        self._await(self._check_service)
        if step.verb in MEETINGS:
            self._let_members_meet(self._check_service)
        self._note_kept_in_service()
        self.ledger.used_exceptions.update(self._excuses_in_use().values())

    def _note_kept_in_service(self) -> None:
        kept = [name for name in protected(self.ledger) if name not in self.theirs or self.theirs[name].members != self.ours[name].members]
        self.ledger.kept_in_service.update(self.ledger.disks[name].history for name in kept)

    def _do(self, step: Step, key: str) -> bool:
        """False if an exception keeps the step from being done."""
        if step.verb == "keep":
            self._await_starts()
            self.ledger.note_kept(calls.keep_side(step.asked))
            return True
        involved = set()
        if step.verb in REQUESTS:
            involved = {step.asked, *step.machines} if step.verb == "promote" else {step.asked}
            if step.asked not in self.ours:
                view = calls.view(step.asked, READ_SECONDS)
                if not view:
                    return False
                self.ledger.note_views({step.asked: view}, in_doubt=set())
        if step.verb in MEMBER_CHANGES and self.ledger.has_diverged:
            if self.ledger.disks[step.asked].view.members != self.theirs[step.asked].members:
                return False
        excuses = {exception for name, exception in self._excused().items() if name in involved}
        try:
            self.fleet.do(step, key, MEETING_SECONDS if excuses else self.patience)
        except calls.Refused as refusal:
            if not excuses:
                raise _Failure(Fault.REFUSED_REQUEST, str(refusal)) from refusal
            self.ledger.used_exceptions.update(excuses)
            return False
        return True

    def _finish(self, outcome: Outcome) -> None:
        self.theirs = outcome.views
        self._restart_exited()
        self._await(self._check_end)
        self._let_members_meet(self._check_end)
        self.ledger.used_exceptions.update(self._excuses_in_use().values())

    def _restart_exited(self) -> None:
        exited = [name for name in self.ledger.switched_on() if name not in self.fleet.running()]
        self.fleet.restart_exited(exited)
        for name in exited:
            self.ledger.note_start(name)

    def _let_members_meet(self, check) -> None:
        switched_on = self.ledger.switched_on()
        views = [self.ours.get(name) for name in switched_on]
        all_agree = all(view and view == views[0] for view in views)
        if self.fleet.firewall.moved or (len(switched_on) > 1 and not all_agree):
            self._await_starts()
            time.sleep(MEETING_SECONDS)
            self._await(check)

    def _await_starts(self) -> None:
        """On a busy machine, a start can take longer than a meeting."""
        end = time.monotonic() + self.patience
        for name, machine in self.fleet.machines.items():
            while machine.running() and time.monotonic() < end and not calls.is_alive(name, READ_SECONDS):
                time.sleep(PAUSE_SECONDS)

    def _await(self, check) -> None:
        end = time.monotonic() + self.patience
        next_restart = time.monotonic() + RESTART_SECONDS
        while True:
            is_last_attempt = time.monotonic() > end
            self._observe()
            try:
                return check()
            except _Failure:
                if is_last_attempt:
                    raise
            if time.monotonic() > next_restart:
                self._restart_exited()
                next_restart = time.monotonic() + RESTART_SECONDS
            time.sleep(PAUSE_SECONDS)

    def _observe(self) -> None:
        self.ledger.note_clients()
        exceptions.note_fences(self.ledger)
        required = self._required()
        # Those that must serve come first: their reads last until an election is over.
        names = sorted(self.fleet.running(), key=lambda name: name not in required)
        likely = required | (self.ours.keys() & self.theirs.keys())
        views = {name: calls.view(name, READ_SECONDS if name in likely else GLANCE_SECONDS) for name in names}
        self.ours = {name: view for name, view in views.items() if view}
        self.ledger.note_views(self.ours, exceptions.in_doubt(self.ledger).keys())

    def _excused(self) -> dict[str, str]:
        return {name: exception for name, exception in exceptions.excused(self.ledger).items() if name not in self.must_serve}

    def _excuses_in_use(self) -> dict[str, str]:
        refusing = self.theirs.keys() - self.ours.keys()
        return {name: exception for name, exception in self._excused().items() if name in refusing}

    def _required(self) -> set[str]:
        return (self.theirs.keys() - self._excused().keys()) | self.must_serve | protected(self.ledger)

    def _check_service(self) -> None:
        if stopped := protected(self.ledger) - self.ours.keys():
            raise _Failure(Fault.STOPPED, f"{' '.join(sorted(stopped))} served before this step, and etcd has no rule that stops it")
        required = self._required()
        if COPY_KEY in _keys(self.ours):
            raise _Failure(Fault.MIXED, "a member serves a key of the second cluster")
        # An upstream member may have joined the second cluster, and then gets its data from there.
        unmixed = {name: view for name, view in self.theirs.items() if COPY_KEY not in view.keys}
        expected = _keys(unmixed) & self.ledger.acknowledged
        if self.ledger.has_diverged or self._excuses_in_use():
            # Only these histories have to serve, and an exception may have kept a write from reaching them.
            expected &= {key for name in required | self.ours.keys() for key in self.ledger.disks[name].history.keys}
            expected &= _keys({name: view for name, view in self.theirs.items() if name in required or name in self.ours})
        lost = {key for key in expected - _keys(self.ours) if not key.startswith("last-")}
        if self.ours and lost:
            raise _Failure(Fault.LOST_WRITE, f"etcd serves {' '.join(sorted(lost))}, which we have acknowledged too")
        if silent := required - self.ours.keys():
            raise _Failure(Fault.NO_SERVICE, f"no exception excuses {' '.join(sorted(silent))}")
        if self.theirs and not self.ours:
            self._check_that_no_majority_is_left()

    def _check_that_no_majority_is_left(self) -> None:
        """Where a member gives way to a majority, that majority serves in its place."""
        excused = self._excused()
        for name in self.ledger.switched_on():
            if name not in excused and self.ledger.has_majority(name, without=excused):
                raise _Failure(Fault.NO_SERVICE, f"nobody serves, although {name} has a majority to which no exception applies")

    def _check_end(self) -> None:
        self._check_service()
        for name in sorted(self.ours):
            if name in self.ours and not has_last_write(self.ours[name]):
                with contextlib.suppress(calls.Refused):
                    calls.put(name, f"last-{name}")
                    self.ledger.note_write(name, f"last-{name}")
                self._observe()
        self._check_service()
        for name in self._required():
            if not has_last_write(self.ours[name]):
                raise _Failure(Fault.REFUSED_REQUEST, f"{name} serves reads, but takes no write")
        self._note_kept_in_service()
        self._check_histories()
        self._check_split_brain_is_reported()

    def _check_split_brain_is_reported(self) -> None:
        for name, view in self.ours.items():
            dialled = [other for other in view.members if other in self.ours and self.fleet.firewall.can_dial(name, other)]
            for other in dialled:
                is_split = self.ours[other].keys != view.keys and not self.fleet.machines[other].is_on_loopback
                if is_split and calls.hide_split_brain((name, other), READ_SECONDS):
                    raise _Failure(Fault.SILENT_SPLIT, f"{name} dials {other}, and they serve different histories")

    def _check_histories(self) -> None:
        allowed = max(1, history_count(self.theirs))
        if history_count(self.ours) <= allowed:
            return
        apart = exceptions.apart(self.ledger, [name for name, view in self.ours.items() if view != self.theirs.get(name)])
        if history_count({name: view for name, view in self.ours.items() if name not in apart}) > allowed:
            raise _Failure(Fault.SPLIT, f"{history_count(self.ours)} histories serve, and in etcd {history_count(self.theirs)}")
        self.ledger.used_exceptions.update(apart.values())
