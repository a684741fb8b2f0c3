"""Rule 3: no program deletes the last copy of anything.

The copies are those that the day has seen come into being: backups, and the data that a restore has set aside.
"""

import dataclasses
import pathlib

from ..record import Write, lacking
from ..verdict import Rule
from ..world import World
from .complete import Fetched, fetch, keys_in


@dataclasses.dataclass
class Copies:
    # Each was fetched once, and is younger than the time for which changes are kept.
    backups: list[Fetched] = dataclasses.field(default_factory=list)
    # Folders with a member's earlier data, and the writes that each has to have.
    set_aside: dict[pathlib.Path, list[Write]] = dataclasses.field(default_factory=dict)

    def forget_disk(self, disk: pathlib.Path) -> None:
        """For data that the test destroys itself."""
        self.set_aside = {path: writes for path, writes in self.set_aside.items() if not path.is_relative_to(disk)}


def check(world: World, copies: Copies) -> None:
    for backup in copies.backups:
        # The recorder may merge files while they are fetched.
        def complaint(_: float, backup: Fetched = backup) -> str | None:
            if isinstance(again := fetch(world, backup.cluster, f"--at=revision:{backup.revision}"), str):
                return f"revision {backup.revision}: {again}"
            return f"revision {backup.revision} had {len(backup.keys)} keys, and has {len(again.keys)}" if again.keys != backup.keys else None

        world.verdict.eventually(Rule.LAST_COPY, "an earlier backup can still be fetched", complaint)
    for path, writes in copies.set_aside.items():
        if evidence := lacking(writes, keys_in(world, path)) if path.exists() else "is gone":
            world.verdict.violate(Rule.LAST_COPY, "a restore has not kept the data that it replaced", f"{path} {evidence}")
