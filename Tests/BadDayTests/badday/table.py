"""The table of operations, and what a seed draws from it."""

import dataclasses
import itertools
import random
from collections.abc import Iterator

from . import actions, dead_ends, faults, sites
from .operation import Operation
from .shape import Shape

# The name, the class, and the fields of `Shape` that the operation needs.
ONE_SITE: dict[str, tuple[type[Operation], dict[str, bool]]] = {
    "kill": (faults.Kill, {}),
    "kill-majority": (faults.KillMajority, {}),
    "kill-all": (faults.KillAll, {}),
    "restart-alone": (faults.RestartAlone, {}),
    "damage-log": (faults.DamageLog, {}),
    # The first voter of a grown cluster serves an empty store for as long as no other member reaches it.
    "lose-volume": (faults.LoseVolume, {"grown": False}),
    "freeze": (faults.Freeze, {}),
    "firewall": (faults.Firewall, {}),
    "close-peer-port": (faults.ClosePeerPort, {}),
    "close-way-to-peers": (faults.CloseWayToPeers, {}),
    "close-client-port": (faults.CloseClientPort, {}),
    "lose-two-leaders": (faults.LoseTwoLeaders, {"official": False}),
    "lose-official-leader": (faults.LoseTwoLeaders, {"official": True}),
    "fill-disk": (faults.FillDisk, {"official": False}),
    "add-leftover": (actions.AddLeftover, {"grown": False, "five": False}),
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
TWO_SITES: dict[str, type[Operation]] = {
    "move": sites.Move,
    "move-interrupted": sites.MoveInterrupted,
    "move-at-both": sites.MoveAtBoth,
    "takeover": sites.Takeover,
    "takeover-interrupted": sites.TakeoverInterrupted,
    "takeover-twice": sites.TakeoverTwice,
    "takeover-at-both": sites.TakeoverAtBoth,
    "rejoin": sites.Rejoin,
    "rejoin-interrupted": sites.RejoinInterrupted,
    "rejoin-at-both": sites.RejoinAtBoth,
}
TABLE = ONE_SITE | {name: (kind, {"sites": True, "official": False, "eager_spare": False, "five": False}) for name, kind in TWO_SITES.items()}
# Each hits one member, so that either site keeps a majority.
FAULTS_AT_SITES = ["kill", "restart-alone", "freeze", "firewall", "close-peer-port", "close-way-to-peers", "close-client-port"]
# The seeds from this one on have two sites.
FIRST_SITE_SEED = 2_000_000_000
# For `make test-system`. Most days have two of these operations, which saves time.
SITE_PAIRS = [
    ("move", "takeover-at-both"), ("move-interrupted", "rejoin"), ("takeover-interrupted", "rejoin-at-both"), ("takeover", "rejoin-interrupted"),
    ("kill", "takeover-twice"), ("move-at-both", "freeze")]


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
    if first in TWO_SITES and second in TWO_SITES:
        # A day loses a site only once.
        return first.startswith("move") or (first.startswith("takeover") and second.startswith("rejoin"))
    if first in TWO_SITES or second in TWO_SITES:
        return first in FAULTS_AT_SITES or second in FAULTS_AT_SITES
    return all(TABLE[second][1].get(field, value) == value for field, value in TABLE[first][1].items())


def draw(seed: int, pair: tuple[str, str] | None = None) -> Plan:
    """Successive seeds begin with each operation in turn, so that a short run meets all of them."""
    if pair is None and seed >= FIRST_SITE_SEED:
        name = list(TWO_SITES)[seed % len(TWO_SITES)]
        pair = random.Random(f"{seed} pair").choice([two for other in TABLE for two in ((name, other), (other, name)) if fit(*two)])
    elif pair is None:
        first = list(ONE_SITE)[seed % len(ONE_SITE)]
        pair = first, random.Random(f"{seed} pair").choice([name for name in ONE_SITE if fit(first, name)])
    return Plan(seed, pair, Shape.draw(random.Random(f"{seed} shape"), TABLE[pair[0]][1] | TABLE[pair[1]][1]))


def seeds(first: int) -> Iterator[int]:
    """After every third day with one site comes one with two."""
    for seed in itertools.count(first):
        yield seed
        if seed < FIRST_SITE_SEED and seed % 3 == 2:
            yield FIRST_SITE_SEED + seed // 3


def covering(first_seed: int) -> list[Plan]:
    """As few seeds as have every operation, from `first_seed` on. The days with sites are the longest, and so come first."""
    first_seed %= FIRST_SITE_SEED
    plans, left = [draw(FIRST_SITE_SEED + first_seed + place, pair) for place, pair in enumerate(SITE_PAIRS)], set(ONE_SITE)
    assert set(TWO_SITES) <= {name for pair in SITE_PAIRS for name in pair}
    for plan in map(draw, itertools.count(first_seed)):
        if not left:
            break
        # The last ones may not fit together.
        if len(left & set(plan.pair)) == 2 or (left & set(plan.pair) and not any(fit(*two) for two in itertools.combinations(left, 2))):
            plans.append(plan)
            left -= set(plan.pair)
    return plans
