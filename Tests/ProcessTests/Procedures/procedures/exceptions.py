"""The deliberate exceptions: when our member may refuse clients although etcd's serves them, or the other way round.

None applies to a cluster in service (in_service.py), or excuses a member that serves without a write that its own history has acknowledged.
"""

import dataclasses
from collections.abc import Callable

from .in_service import protected
from .ledger import Ledger, Origin


def _holders_of_other_data(ledger: Ledger, name: str) -> list[str]:
    own = ledger.disks[name].history
    return [other for other, disk in ledger.neighbours(name).items() if disk.history is not own and disk.view.keys]


def _yields(ledger: Ledger, name: str) -> bool:
    history = ledger.disks[name].history
    is_questioned = history.origin is Origin.RECOVERY and not history.has_acknowledged
    rivals = [other for other in _holders_of_other_data(ledger, name) if not history.supersedes(ledger.disks[other].history)]
    return is_questioned and _is_counted_by_majority(ledger, name, rivals)


def _is_superseded(ledger: Ledger, name: str) -> bool:
    own = ledger.disks[name].history
    return any(disk.history.supersedes(own) for disk in ledger.neighbours(name).values())


def _is_recovery_undone(ledger: Ledger, name: str) -> bool:
    own = ledger.disks[name]
    peers = {other for other, disk in ledger.neighbours(name).items() if disk.history is own.history and ledger.fleet.firewall.can_dial(name, other)}
    return peers >= set(own.view.members) - {name}


def _holders_of_lost_data(ledger: Ledger, name: str) -> list[str]:
    began_empty = ledger.disks[name].history.origin is Origin.EMPTY_START
    return _holders_of_other_data(ledger, name) if began_empty else []


def _holders_of_newer_data(ledger: Ledger, name: str) -> list[str]:
    own = ledger.disks[name]
    if own.image_step is None:
        return []
    with_data = {other: disk for other, disk in ledger.neighbours(name).items() if disk.view.keys}
    related = {other: disk for other, disk in with_data.items() if disk.history.first_step >= own.history.first_step}
    return [other for other, disk in related.items() if disk.image_step is None or disk.image_step > own.image_step]


def _is_accident_beside_majority(ledger: Ledger, name: str) -> bool:
    rivals = _holders_of_lost_data(ledger, name) + _holders_of_newer_data(ledger, name)
    return _is_counted_by_majority(ledger, name, rivals)


def _is_counted_by_majority(ledger: Ledger, name: str, rivals: list[str]) -> bool:
    counting = [other for other in rivals if name in ledger.disks[other].view.members]
    return any(ledger.has_majority(other, without=[name]) for other in counting)


def _needs_other_history(ledger: Ledger, name: str) -> bool:
    own = ledger.disks[name]
    strangers = [other for other, disk in ledger.neighbours(name).items() if disk.history is not own.history]
    return any(other in own.view.voters for other in strangers) and not ledger.has_majority(name)


def _needs_peers_despite_flag(ledger: Ledger, name: str) -> bool:
    return ledger.disks[name].history in ledger.ignored_flags and not ledger.has_majority(name)


def _has_stayed_in_service(ledger: Ledger, name: str) -> bool:
    return ledger.disks[name].history in ledger.kept_in_service


def _is_forced_without_data(ledger: Ledger, name: str) -> bool:
    disk = ledger.disks[name]
    return ledger.fleet.machines[name].is_forced and disk.history.origin is Origin.EMPTY_START and not disk.view.keys


def _has_outlived_old_majority(ledger: Ledger, name: str) -> bool:
    history = ledger.disks[name].history
    is_restored_with_write = history.origin is Origin.RECOVERY and history.parent is None and history.has_acknowledged
    return is_restored_with_write and "superseded" in ledger.used_exceptions and not ledger.neighbours(name).keys() - in_doubt(ledger).keys()


def _needs_excused_peer(ledger: Ledger, name: str) -> bool:
    refusing = in_doubt(ledger)
    has_cause = ledger.has_diverged or bool(refusing.keys() & ledger.disks[name].view.voters)
    return has_cause and not ledger.has_majority(name, without=refusing)


def _is_forced_apart(ledger: Ledger, name: str) -> bool:
    was_forced = ledger.disks[name].history.parent is not None
    return was_forced and not any(ledger.has_majority(other) for other in ledger.neighbours(name))


@dataclasses.dataclass(frozen=True)
class Row:
    name: str
    applies: Callable[[Ledger, str], object]
    reason: str


# These last until the member is forced or gets other data, or the recovery is undone.
FENCES = [
    Row("yielded", _yields, "Until its first write, a forced or restored member yields to a running majority that counts it."),
    Row("superseded", _is_superseded, "A recovery with a write stops the members that were out of service. A forced voter stops its peers."),
    Row("second-cluster", Ledger.meets_second_cluster, "A member that is not in service cannot tell a copy at a moved address from a recovery."),
    Row("accident", _is_accident_beside_majority, "An empty start or an old image yields to a running majority that counts it."),
]
# These end with their cause.
REFUSALS = [
    Row("empty", _holders_of_lost_data, "An empty start displaces no data: it need not serve while a member with the data runs."),
    Row("old-image", _holders_of_newer_data, "An old image displaces no data: it need not serve while a member with a later state runs."),
    Row("forced-empty", _is_forced_without_data, "A forced start without data is refused: an empty cluster would replace the lost one."),
]
# Nothing is wrong with the member itself, but it lacks a quorum that it has in etcd.
LOST_QUORUMS = [
    Row("no-mixing", _needs_other_history, "Members that began with different data form no quorum, even if their ids match."),
    Row("flag-ignored", _needs_peers_despite_flag, "A force flag is ignored if the member meets a working cluster, so the member keeps its peers."),
    Row("peer-excused", _needs_excused_peer, "The quorum needs a member to which another exception applies or has applied."),
]
# The only cases in which a member that does not serve in etcd may serve one more history.
APART = [
    Row("in-service", _has_stayed_in_service, "Two histories in service both keep serving. If they meet, they must report split brain."),
    Row("forced-apart", _is_forced_apart, "Forcing works even on a removed member, unlike in etcd. No majority meets it then."),
    Row("restore-kept", _has_outlived_old_majority, "A restore with a write outlives the old majority, unlike in etcd. No later cluster meets it."),
]
REASONS = {row.name: row.reason for row in [*FENCES, *REFUSALS, *LOST_QUORUMS, *APART]}


def _first(rows: list[Row], ledger: Ledger, name: str) -> str | None:
    return next((row.name for row in rows if row.applies(ledger, name)), None)


def _out_of_service(ledger: Ledger) -> set[str]:
    return set(ledger.switched_on()) - protected(ledger)


def apart(ledger: Ledger, names) -> dict[str, str]:
    """Those of these members that may serve one more history, each with its exception."""
    found = {name: _first(APART, ledger, name) for name in names}
    return {name: exception for name, exception in found.items() if exception}


def note_fences(ledger: Ledger) -> None:
    in_service = protected(ledger)
    for name in ledger.switched_on():
        disk = ledger.disks[name]
        if disk.fence == "superseded" and _is_recovery_undone(ledger, name):
            disk.fence = None
        disk.fence = None if name in in_service else disk.fence or _first(FENCES, ledger, name)


def in_doubt(ledger: Ledger) -> dict[str, str]:
    """The members whose own data is the reason, each with its exception."""
    found = {name: ledger.disks[name].fence or _first(REFUSALS, ledger, name) for name in _out_of_service(ledger)}
    return {name: exception for name, exception in found.items() if exception}


def excused(ledger: Ledger) -> dict[str, str]:
    """All members that may refuse clients now, each with its exception."""
    found = {name: _first(LOST_QUORUMS, ledger, name) for name in _out_of_service(ledger)}
    return {name: exception for name, exception in found.items() if exception} | in_doubt(ledger)
