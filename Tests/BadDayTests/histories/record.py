"""Every state that the cluster has had and when, and the verdict on a fetched copy."""

import dataclasses
import math
import time

from .state import State


@dataclasses.dataclass
class Entry:
    """The cluster may have had the state from `since` to `until`. Those of neighbours overlap by the duration of the call between them."""

    state: State
    since: float
    until: float = math.inf


@dataclasses.dataclass(frozen=True)
class Copy:
    state: State
    # The lines in which fetch says what the copy may lack.
    warnings: str
    output: str


class Record:
    def __init__(self) -> None:
        self.entries: list[Entry] = []

    @property
    def last(self) -> State:
        return self.entries[-1].state

    def add(self, state: State, since: float) -> None:
        if self.entries:
            if state == self.last:
                return
            self.entries[-1].until = time.time()
        self.entries.append(Entry(state, since))

    def complaint(self, copy: Copy, revision: int | None = None, second: int | None = None) -> str | None:
        """A warning excuses an earlier state, and other users or leases if it names them. Nothing excuses keys that never stood together."""
        found = copy.state
        if revision not in (None, found.revision):
            return f"it has revision {found.revision}"
        entries = [one for one in self.entries if (one.state.revision, one.state.keys) == (found.revision, found.keys)]
        if not entries:
            return f"the cluster never had these keys: {found}"
        if second is not None:
            # A backup of that second may have ended in the next one.
            # If the output says that the next revision was on its way then, that may have been made in the last half of the second.
            end = second + (0.5 if "seen just after that second" in copy.output else 1)
            entries = [one for one in entries if one.since < second + 2 and (copy.warnings or one.until >= end)]
            if not entries:
                return f"the cluster had revision {found.revision} at another time"
        for part, word in (("users", "user"), ("leases", "lease")):
            if word not in copy.warnings:
                had = [getattr(one.state, part) for one in entries]
                if not (entries := [one for one in entries if getattr(one.state, part) == getattr(found, part)]):
                    return f"it has the {part} {getattr(found, part)}, and the cluster had {had}"
        return None
