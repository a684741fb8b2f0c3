"""Ends a command or a member at a chosen step."""

import itertools
import pathlib
import subprocess
from collections.abc import Callable

from etcdtest.waiting import until

from .machine import Machine
from .world import Outcome, World

# With -D the command keeps its process id.
STRACE = ["strace", "-Dfqq", "--output=/dev/null"]
# Each message waits 40 ms, so that the day can act between two of them.
SLOWLY = [*STRACE, "--trace=write,writev,sendto,sendmsg", "--inject=write,writev,sendto,sendmsg:delay_enter=40000"]
_numbers = itertools.count(1)


class Command:
    """An `etcdctl site` command, which runs while the day goes on. With `dies_after`, it ends when it has printed so many times."""

    def __init__(self, world: World, at: list[Machine], *words: object, timeout: float = 10, is_slow: bool = False, dies_after: int = 0) -> None:
        self.world, self.title = world, f"etcdctl site {' '.join(map(str, words))} at {at}"
        self.output, self.errors = (world.directory / f"command-{next(_numbers)}.{stream}" for stream in ("out", "err"))
        # SIGKILL would come before the write. The command does not handle this signal.
        dying = [*STRACE, f"--trace-path={self.output}", "--trace=write", f"--inject=write:signal=USR1:when={dies_after}"]
        line = [*(dying if dies_after else SLOWLY * is_slow), *world.etcdctl_line(at, "site", *words, timeout=timeout)]
        with self.output.open("w") as output, self.errors.open("w") as errors:
            self.process = subprocess.Popen(list(map(str, line)), stdin=subprocess.DEVNULL, stdout=output, stderr=errors, cwd=world.directory)

    def lines(self) -> list[str]:
        return self.output.read_text().splitlines()

    def reach(self, step: Callable[[], object]) -> None:
        """Returns at the step, or when the command has ended without it."""
        until(lambda: step() or self.process.poll() is not None, f"{self.title} gets on", deadline=self.world.verdict.patience, pause=0.002)

    def kill(self) -> Outcome:
        self.process.kill()
        return self.wait()

    def wait(self) -> Outcome:
        outcome = Outcome(self.process.wait(self.world.verdict.patience + 60), self.output.read_text(), self.errors.read_text())
        self.world.verdict.note(f"{self.title}: exit {outcome.status}: {' | '.join((outcome.output + outcome.errors).splitlines())}")
        return outcome


class Trap:
    """Kills a member when one of its threads is about to make a system call for the `count`-th time."""

    def __init__(self, world: World, machine: Machine, calls: str, count: int) -> None:
        self.world, self.machine, self.trace = world, machine, world.directory / f"trap-{next(_numbers)}.log"
        machine.should_run, machine.was_troubled = False, True
        self.tracer = subprocess.Popen([
            "strace", "-fqqy", f"--output={self.trace}", f"--trace={calls}", f"--inject={calls}:signal=KILL:when={count}",
            f"--attach={machine.process.pid}"])
        threads = pathlib.Path(f"/proc/{machine.process.pid}/task")
        world.wait(lambda: self.has_sprung() or all("TracerPid:\t0" not in one.read_text() for one in threads.glob("*/status")), "strace attaches")

    def calls(self) -> list[str]:
        return [line for line in self.trace.read_text().splitlines() if "(" in line]

    def has_sprung(self) -> bool:
        return not self.machine.running()

    def remove(self) -> bool:
        """Returns whether it has killed the member, which then starts again."""
        self.tracer.terminate()
        self.tracer.wait()
        if has_sprung := self.has_sprung():
            assert self.machine.process.returncode == -9, f"{self.machine} has ended by itself: {self.machine.log_tail(3)}"
            self.world.verdict.note(f"{self.machine} is killed at {self.calls()[-1]}")
            self.machine.boot()
        self.machine.should_run = True
        return has_sprung
