"""Counts system calls by thread with perf's tracepoints. /proc/PID/io would leave out those on sockets."""

import contextlib
import pathlib
import platform
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Iterator

import tools

KINDS = {
    "reads": ("read", "pread64", "recvfrom"), "writes": ("write", "writev", "pwrite64", "pwritev", "sendto", "sendmsg"),
    "syncs": ("fsync", "fdatasync"),
    "polls": ("epoll_wait", "epoll_pwait", "epoll_pwait2"), "futex": ("futex",)}
# Tracepoint -> column. Architectures differ in the system calls that they have.
EVENTS = {"raw_syscalls:sys_enter": "system calls"} | {
    f"syscalls:sys_enter_{call}": kind for kind, calls in KINDS.items() for call in calls
    if call != "epoll_wait" or platform.machine() == "x86_64"}
COLUMNS = ["system calls", *KINDS]


class Counter:
    def __init__(self, perf: subprocess.Popen, output: pathlib.Path):
        self.perf, self.output = perf, output

    def command(self, word: str) -> None:
        with contextlib.suppress(BrokenPipeError):
            self.perf.stdin.write(word.encode() + b"\n")
        if b"ack" not in self.perf.stdout.readline():
            raise tools.Failed(f"--threads needs the right to use tracepoints; perf said: {self.perf.stderr.read().decode().strip()}")

    def begin(self) -> None:
        self.command("enable")

    def end(self) -> dict[tuple, int]:
        """By thread name, column, and the thread with the tracepoint."""
        self.command("disable")
        self.perf.send_signal(signal.SIGINT)
        self.perf.wait()
        lines = [line.split(";") for line in self.output.read_text().splitlines() if ";" in line]
        return {(thread.rsplit("-", 1)[0], EVENTS[event], thread, event): int(count) for thread, count, _, event, *_ in lines if count.isdigit()}


@contextlib.contextmanager
def counter(pids: list[int]) -> Iterator[Counter]:
    if not shutil.which("perf"):
        raise tools.Failed("--threads needs perf; install Debian's package linux-perf")
    with tempfile.NamedTemporaryFile() as output:
        command = [
            "perf", "stat", "--per-thread", "--field-separator=;", "--delay=-1", "--control=fd:0,1", f"--output={output.name}",
            f"--event={','.join(EVENTS)}", f"--pid={','.join(map(str, pids))}"]
        with tools.started(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=0) as perf:
            made = Counter(perf, pathlib.Path(output.name))
            # It answers once it has attached.
            made.command("disable")
            yield made
