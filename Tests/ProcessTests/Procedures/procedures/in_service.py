"""The members that must keep serving through a step, whatever etcd does. No exception applies to them."""

from .ledger import Disk, Ledger, Origin
from .steps import MACHINES


def protected(ledger: Ledger) -> set[str]:
    """A cluster in service may be stopped only for a cause for which etcd stops it."""
    untouched = {name for name in ledger.undisturbed if not _is_stopped_as_in_etcd(ledger, name)}
    return {name for name in untouched if ledger.has_majority(name, without=set(MACHINES) - untouched) and _reaches_all(ledger, name, untouched)}


def _reaches_all(ledger: Ledger, name: str, serving: set[str]) -> bool:
    """Otherwise the member may be cut off from its leader."""
    return all(ledger.fleet.firewall.connects(name, other) for other in serving & set(ledger.disks[name].view.voters) - {name})


def _is_stopped_as_in_etcd(ledger: Ledger, name: str) -> bool:
    own = ledger.disks[name]
    is_single_accident = own.view.voters == [name] and (own.history.origin is Origin.EMPTY_START or own.image_step is not None)
    for other, disk in ledger.neighbours(name).items():
        is_overwritten = is_single_accident and name in disk.view.members and ledger.has_majority(other, without=[name])
        if is_overwritten or (other in own.view.voters and _has_removed(disk, own, name)):
            return True
    return False


def _has_removed(voter: Disk, own: Disk, name: str) -> bool:
    if voter.history is own.history:
        return name not in voter.view.members or own.image_step is not None
    ancestor = voter.history.parent
    while ancestor and ancestor is not own.history:
        ancestor = ancestor.parent
    return ancestor is not None and voter.history.has_acknowledged
