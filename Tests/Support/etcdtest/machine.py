"""Gives a program another machine: a control group, mount points, a filter of system calls."""

import contextlib
import os
import pathlib
import shlex
import subprocess
from collections.abc import Iterator

from .server import Server
from .waiting import until


def in_namespace(*commands: str) -> list[str]:
    """Goes before a program, which then runs in a mount namespace of its own after these commands of the shell."""
    return ["unshare", "--mount", "sh", "-ec", "\n".join([*commands, 'exec "$@"']), "-"]


def mock_groups(folder: pathlib.Path, files: dict[str, object], own: str = "0::/\n") -> list[str]:
    """Goes before a program that is to see `files` under /sys/fs/cgroup, and `own` as /proc/self/cgroup. Nothing is enforced."""
    for name, content in {**files, "own": own}.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(f"{content}\n")
    quoted = shlex.quote(str(folder))
    return in_namespace(f"mount --bind {quoted} /sys/fs/cgroup", f"mount --bind {quoted}/own /proc/$$/cgroup")


def own_group(controller: str) -> pathlib.Path | None:
    """The control group of the tests, if they may create groups below it. Version 2 allows none below a group with processes."""
    groups = [line.split(":", 2) for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines()]
    folders = [pathlib.Path(f"/sys/fs/cgroup/{controller}{path}") for _, controllers, path in groups if controller in controllers.split(",")]
    return next((folder for folder in folders if os.access(folder, os.W_OK)), None)


@contextlib.contextmanager
def _in_group(server: Server, parent: pathlib.Path, setting: str, value: int) -> Iterator[pathlib.Path]:
    group = parent / f"etcd-test-{os.getpid()}-{server.client_port}"
    group.mkdir()
    try:
        (group / setting).write_text(str(value))
        server.prefix = ["sh", "-ec", f'echo $$ >{shlex.quote(str(group))}/cgroup.procs; exec "$@"', "-"]
        yield group / setting
    finally:
        server.kill()
        until(lambda: not (group / "cgroup.procs").read_text(), "the end of the group's processes")
        group.rmdir()


@contextlib.contextmanager
def memory_limit(server: Server, byte_count: int) -> Iterator[pathlib.Path]:
    """The server starts in a control group below that of the tests. Where there can be none, it sees a mock. Yields the file with the limit."""
    if parent := own_group("memory"):
        with _in_group(server, parent, "memory.limit_in_bytes", byte_count) as file:
            yield file
    else:
        server.prefix = mock_groups(server.directory / "groups", {"memory.max": byte_count})
        yield server.directory / "groups/memory.max"


def cpu_quota(server: Server, processors: float) -> contextlib.AbstractContextManager:
    """The server starts with a CPU quota, as with `docker run --cpus`. This replaces its prefix, and requires `own_group("cpu")`."""
    parent = own_group("cpu")
    assert parent, "a CPU quota needs root and cgroup v1"
    default_period_microseconds = 100_000
    return _in_group(server, parent, "cpu.cfs_quota_us", round(processors * default_period_microseconds))


@contextlib.contextmanager
def mounted(folder: pathlib.Path, kind: str = "tmpfs", options: str = "mode=700") -> Iterator[pathlib.Path]:
    """A new file system at `folder`, with the directory that a new ext4 has."""
    folder.mkdir(parents=True, exist_ok=True)
    subprocess.run(["mount", "-t", kind, "-o", options, "none", str(folder)], check=True)
    try:
        (folder / "lost+found").mkdir()
        yield folder
    finally:
        subprocess.run(["umount", "--lazy", str(folder)], check=True)
