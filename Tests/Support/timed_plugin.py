"""The pytest plugin of a run of timed tests. It gives their processes and containers priority over other work on the machine, such as a build.

A lower priority for the other work is not enough: `nice` has no effect between control groups, and each container has its own group.
Without root, the tests run with their usual priority.
"""

import contextlib
import os
import pathlib
import subprocess

import pytest

CGROUPS = pathlib.Path("/sys/fs/cgroup")
IS_VERSION_2 = (CGROUPS / "cgroup.controllers").exists()
HIERARCHY = CGROUPS if IS_VERSION_2 else CGROUPS / "cpu"
# Twenty times the default. Other work still gets enough CPU time not to run into its timeouts.
WEIGHT_FILE, WEIGHT = ("cpu.weight", 2000) if IS_VERSION_2 else ("cpu.shares", 20480)
HAS_PRIORITY = pytest.StashKey[bool]()


def present_group() -> pathlib.Path:
    controller = "" if IS_VERSION_2 else "cpu"
    rows = [line.split(":", 2) for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines()]
    groups = [HIERARCHY / path.lstrip("/") for _, controllers, path in rows if controller in controllers.split(",")]
    # With version 1, a container sees its own group as the root.
    return next((group for group in groups if group.is_dir()), HIERARCHY)


def give_priority(group: pathlib.Path) -> None:
    group.mkdir(exist_ok=True)
    (group / WEIGHT_FILE).write_text(str(WEIGHT))


def move_into(group: pathlib.Path) -> None:
    (group / "cgroup.procs").write_text(str(os.getpid()))


def leave(group: pathlib.Path, destination: pathlib.Path) -> None:
    move_into(destination)
    # A process in the group may not have exited yet. An empty group that stays is harmless.
    with contextlib.suppress(OSError):
        group.rmdir()


def pytest_sessionstart(session):
    is_possible = os.geteuid() == 0 and os.access(HIERARCHY / "cgroup.procs", os.W_OK)
    has_priority = is_possible and subprocess.run(["sh", pathlib.Path(__file__).with_name("enable-cgroups.sh")]).returncode == 0
    session.config.stash[HAS_PRIORITY] = has_priority
    if has_priority:
        earlier = present_group()
        group = HIERARCHY / f"etcd-timed-{os.getpid()}"
        give_priority(group)
        move_into(group)
        session.config.add_cleanup(lambda: leave(group, earlier))


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_call(item):
    engine = item.funcargs.get("engine")
    if engine and item.config.stash[HAS_PRIORITY]:
        # The engine's --cgroup-parent.
        give_priority(HIERARCHY / engine.directory.name)
