"""Numbers that no other test process on this machine has, for things that exist once on it, such as addresses."""

import fcntl
import pathlib
import random
import tempfile

_held = []


def reserve(kind: str, count: int) -> int:
    """A number below `count`. It stays reserved until this process ends."""
    folder = pathlib.Path(tempfile.gettempdir()) / "etcd-test-reservations"
    folder.mkdir(exist_ok=True)
    for number in random.SystemRandom().sample(range(count), count):
        file = open(folder / f"{kind}-{number}", "w")
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            file.close()
            continue
        _held.append(file)
        return number
    raise AssertionError(f"all {count} numbers of the kind {kind} are reserved")
