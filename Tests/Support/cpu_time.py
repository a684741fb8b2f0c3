"""The CPU time of a process together with everything that it has started."""

import contextlib
import os
import pathlib

TICKS_PER_SECOND = os.sysconf("SC_CLK_TCK")


def _children(process: pathlib.Path) -> list[int]:
    found = []
    for thread in (process / "task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            found += map(int, (thread / "children").read_text().split())
    return found


def tree_seconds(pid: int) -> float:
    """Includes running and exited descendants, and the containers of a test's Docker engine. A daemon that has left its parent is missed."""
    process = pathlib.Path(f"/proc/{pid}")
    try:
        # proc_pid_stat(5): utime, stime, cutime and cstime are fields 14 to 17. The name in field 2 can contain spaces.
        ticks = (process / "stat").read_bytes().rpartition(b")")[2].split()[11:15]
        children = _children(process)
    except (FileNotFoundError, ProcessLookupError):
        return 0
    return sum(map(int, ticks)) / TICKS_PER_SECOND + sum(map(tree_seconds, children))
