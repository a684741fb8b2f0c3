"""The table of operations, and what a seed draws from it."""

import dataclasses
import itertools
import random

from . import actions, dead_ends, faults
from .operation import Operation
from .shape import Shape

# The name, the class, and the fields of `Shape` that the operation needs.
TABLE: dict[str, tuple[type[Operation], dict[str, bool]]] = {
    "kill": (faults.Kill, {}),
    "kill-majority": (faults.KillMajority, {}),
    "kill-all": (faults.KillAll, {}),
    "restart-alone": (faults.RestartAlone, {}),
    "damage-log": (faults.DamageLog, {}),
    "lose-volume": (faults.LoseVolume, {}),
    "freeze": (faults.Freeze, {}),
    "firewall": (faults.Firewall, {}),
    "close-peer-port": (faults.ClosePeerPort, {}),
    "close-way-to-peers": (faults.CloseWayToPeers, {}),
    "close-client-port": (faults.CloseClientPort, {}),
    "lose-two-leaders": (faults.LoseTwoLeaders, {"official": False}),
    "lose-official-leader": (faults.LoseTwoLeaders, {"official": True}),
    "fill-disk": (faults.FillDisk, {"official": False}),
    "add-leftover": (actions.AddLeftover, {}),
    "promote-twice": (actions.PromoteTwice, {}),
    "replace-out-of-order": (actions.ReplaceOutOfOrder, {}),
    "start-twice": (actions.StartTwice, {}),
    "maintain-twice": (actions.MaintainTwice, {}),
    "restore": (actions.Restore, {"official": False}),
    "restore-member": (actions.RestoreMember, {"official": False}),
    "raise-quota": (dead_ends.RaiseQuota, {"official": False, "small_quota": True}),
    "compact-like-kubernetes": (dead_ends.CompactLikeKubernetes, {"official": False, "small_quota": True}),
    "mistype-member": (dead_ends.MistypeMember, {}),
    "maintain-cluster": (dead_ends.MaintainCluster, {}),
    "change-user": (actions.ChangeUser, {"logins": True}),
    "spare-steps-in": (actions.SpareStepsIn, {"official": False, "eager_spare": True}),
    "wrong-certificate": (actions.JoinWithWrongCertificate, {"tls": True}),
}


@dataclasses.dataclass(frozen=True)
class Plan:
    seed: int
    pair: tuple[str, str]
    shape: Shape

    def dice(self, purpose: str) -> random.Random:
        """Each purpose has its own, so that what one of them draws does not shift the others."""
        return random.Random(f"{self.seed} {purpose}")

    def __str__(self) -> str:
        return f"seed {self.seed}: {' + '.join(self.pair)} ({self.shape})"


def fit(first: str, second: str) -> bool:
    return all(TABLE[second][1].get(field, value) == value for field, value in TABLE[first][1].items())


def draw(seed: int, pair: tuple[str, str] | None = None) -> Plan:
    """Successive seeds begin with each operation in turn, so that a short run meets all of them."""
    if pair is None:
        first = list(TABLE)[seed % len(TABLE)]
        pair = first, random.Random(f"{seed} pair").choice([name for name in TABLE if fit(first, name)])
    return Plan(seed, pair, Shape.draw(random.Random(f"{seed} shape"), TABLE[pair[0]][1] | TABLE[pair[1]][1]))


def covering(first_seed: int) -> list[Plan]:
    """As few seeds as have every operation, from `first_seed` on."""
    plans, left = [], set(TABLE)
    for plan in map(draw, itertools.count(first_seed)):
        if not left:
            break
        # The last ones may not fit together.
        if len(left & set(plan.pair)) == 2 or (left & set(plan.pair) and not any(fit(*two) for two in itertools.combinations(left, 2))):
            plans.append(plan)
            left -= set(plan.pair)
    return plans
