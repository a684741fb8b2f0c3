"""Who listens at the ports of this machine. An answer there does not tell: another etcd gives one too, perhaps with the same ids."""

import contextlib
import os
import pathlib
import socket

LISTENING: str = "0A"


def is_taken(port: int) -> bool:
    with socket.socket() as probe:
        probe.settimeout(2)
        return probe.connect_ex(("127.0.0.1", port)) == 0


def of_process(pid: int) -> set[int]:
    """Those at which it listens with IPv4 (proc_net(5))."""
    files = set()
    for link in pathlib.Path(f"/proc/{pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            files.add(os.readlink(link))
    rows = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]]
    return {int(row[1].partition(":")[2], 16) for row in rows if row[3] == LISTENING and f"socket:[{row[9]}]" in files}
