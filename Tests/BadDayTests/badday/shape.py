"""The variations of the world."""

import dataclasses
import random


@dataclasses.dataclass(frozen=True)
class Shape:
    # With certificates for members and clients.
    tls: bool
    logins: bool
    # In place of simple tokens, which a member forgets when it restarts.
    signed_tokens: bool
    # The first voter is the official etcd.
    official: bool
    official_leads: bool
    # The spare steps in after seconds, and so during most faults of a voter. Otherwise it waits for longer than a day lasts.
    eager_spare: bool
    spare_serves: bool
    pre_vote: bool
    # As under kubeadm, the flags of the first voter name only itself, and the others join.
    grown: bool = False
    # Two more voters join, which the flags of the first three do not name.
    five: bool = False
    small_quota: bool = False
    # A standby of three at a second site, in place of the spare.
    sites: bool = False

    @classmethod
    def draw(cls, dice: random.Random, needs: dict[str, bool]) -> "Shape":
        # A new field comes last, so that each seed keeps its other fields.
        chances = {
            "tls": 0.75, "logins": 0.75, "signed_tokens": 0.5, "official": 0.25, "official_leads": 0.5, "eager_spare": 0.2,
            "spare_serves": 0.3, "pre_vote": 0.85, "grown": 0.3, "five": 0.2}
        return cls(**{name: dice.random() < chance for name, chance in chances.items()} | needs)

    @property
    def voters(self) -> int:
        return 5 if self.five else 3

    def __str__(self) -> str:
        implied = {"signed_tokens": self.logins, "official_leads": self.official}
        return ", ".join(name for name, is_on in vars(self).items() if is_on and implied.get(name, True))
