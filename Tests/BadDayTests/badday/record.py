"""The test's own record of what was acknowledged, against which the rules judge every answer."""

import dataclasses
import itertools
import threading
from collections.abc import Collection

# All recorded writes are below this prefix. Each has a key of its own, which is never changed or deleted.
PREFIX, PREFIX_END = b"data/", b"data0"
# A takeover goes on from a multiple of this revision.
LEAP = 10**12
_numbers = itertools.count(1)


def new_key() -> bytes:
    return PREFIX + b"%07d" % next(_numbers)


def value_of(key: bytes) -> bytes:
    """Long enough that a few writes fill a sector of the log."""
    return key[len(PREFIX):] * 20


@dataclasses.dataclass(frozen=True)
class Write:
    key: bytes
    revision: int
    # The id of the member that acknowledged it to a client of its own, or 0 if a proxy was between them.
    member: int

    def __str__(self) -> str:
        return f"{self.key.decode()} at revision {self.revision}"


class Record:
    """One history of the cluster. A restore closes it, and the world goes on with another. Any thread may use it.

    To judge an answer, take what it must have before the call is sent. An answer that arrives after the record is closed is not judged."""

    def __init__(self, writes: Collection[Write] = ()) -> None:
        self.is_closed = False
        self._lock = threading.Lock()
        self._by_revision = {write.revision: write for write in writes}
        # For each key with a lease: until when it has to exist, by the monotonic clock.
        self.promises: dict[bytes, float] = {}
        # Those of these keys whose deletion a watcher has seen.
        self.expired: set[bytes] = set()
        # The revisions that a takeover may have left behind. Only `all_writes` and `at` have their writes.
        self.gap = range(0)

    def add(self, write: Write) -> Write:
        """Returns the write that has this revision, which is another one if the revision was given out twice."""
        with self._lock:
            return self._by_revision.setdefault(write.revision, write)

    def at(self, revision: int) -> Write | None:
        return self._by_revision.get(revision)

    def all_writes(self) -> list[Write]:
        with self._lock:
            return list(self._by_revision.values())

    def writes(self, member: int | None = None, through: int | None = None) -> list[Write]:
        """All, or those that one member acknowledged, or those through a revision. The oldest is first."""
        gap = self.gap
        found = [write for write in self.all_writes() if member in (None, write.member) and write.revision not in gap]
        return sorted((write for write in found if through is None or write.revision <= through), key=lambda write: write.revision)

    def last(self, member: int | None = None) -> Write | None:
        return next(reversed(self.writes(member)), None)


def lacking(writes: list[Write], keys: Collection[bytes]) -> str | None:
    """Describes the writes that are not among the keys."""
    missing = [write for write in writes if write.key not in keys]
    return f"lacks {len(missing)} of {len(writes)} acknowledged writes, from {missing[0]} to {missing[-1]}" if missing else None
