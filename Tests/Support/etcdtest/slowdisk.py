"""Slow and failing disks for running servers, by strace."""

import contextlib
import pathlib
import shutil
import subprocess

from .waiting import until


class Unavailable(Exception):
    """The reason why syncs can't be slowed down here."""


def slow_syncs(servers, seconds: float):
    return injected(servers, "fsync,fdatasync", f"delay_exit={seconds * 1e6:.0f}")


def slow_syncs_prefix(seconds: float) -> list[str]:
    """Goes before a program whose syncs are slow from its start. The program keeps its process ID, and its other calls keep their speed."""
    return [
        "strace", "--daemonize", "--follow-forks", "--seccomp-bpf", "--quiet=all", "--output=/dev/null", "--trace=fsync,fdatasync",
        f"--inject=fsync,fdatasync:delay_enter={seconds * 1e6:.0f}"]


@contextlib.contextmanager
def injected(servers, calls: str, fault: str, *options: str):
    assert shutil.which("strace"), "there is no strace program; `Sources/Scripts/setup.sh tests` installs it"
    pids = [server.process.pid for server in servers]
    command = [
        "strace", "--follow-forks", "--quiet=all", "--output=/dev/null", f"--trace={calls}", *options,
        f"--inject={calls}:{fault}", *(f"--attach={pid}" for pid in pids)]
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as tracer:
        try:
            until(lambda: tracer.poll() is not None or all(map(_is_traced, pids)), "strace to attach")
            if tracer.poll() is not None:
                raise Unavailable(tracer.stderr.read().strip())
            yield
        finally:
            tracer.terminate()


def _is_traced(pid: int) -> bool:
    return all("TracerPid:\t0\n" not in status.read_text() for status in pathlib.Path(f"/proc/{pid}/task").glob("*/status"))
