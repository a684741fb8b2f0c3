"""Counts the CPU time that the members of one cluster, or an offline command, spend on a row of the table."""

import collections
import contextlib
import os
import pathlib
import random
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator

import load

from etcdtest import ops
from etcdtest.cluster import Cluster, Member
from etcdtest.rpc import UNARY

# A commit to the database follows a write within this time.
FLAGS = ["--backend-batch-interval=100ms", "--max-txn-ops=20000", "--enable-v2", "--strict-reconfig-check=false", "--bcrypt-cost=6"]
SETTLE_SECONDS, QUIET_SHARE = 0.12, 0.05
ALL = {"key": b"k/", "range_end": b"k0"}
SHAPES: list[tuple[Callable, str, dict]] = []


def shape(*variants: tuple[str, dict]) -> Callable:
    """Each variant has a text for the titles of its rows, and the arguments of the function."""
    def register(function: Callable) -> Callable:
        SHAPES.extend((function, text, arguments) for text, arguments in variants or [("", {})])
        return function
    return register


def key(number: int) -> bytes:
    return b"k/%08d" % number


class Meter:
    def __init__(self, kind: str, tool: pathlib.Path, variant: str, stack: contextlib.ExitStack):
        self.kind, self.tool, self.variant, self.stack = kind, tool, variant, stack
        self.is_ours = kind == "ours"
        # Microseconds for each call, and the part of them that the replica's thread took.
        self.rows: dict[str, tuple[float, float]] = {}
        self.metadata = None

    def start(self, members: int = 1, **options) -> Member:
        """Returns the member that gets the calls: a follower if there is one."""
        self.cluster = self.stack.enter_context(Cluster([self.kind] * members, flags=FLAGS, **options))
        self.cluster.start()
        self.member = self.cluster.followers()[0] if members > 1 else self.cluster.any()
        return self.member

    def seconds(self) -> float:
        # The clock of another process, which also counts threads that have ended.
        return sum(time.clock_gettime(~member.process.pid << 3 | 2) for member in self.cluster.running())

    def settle(self) -> None:
        for _ in range(20):
            before = self.seconds()
            time.sleep(SETTLE_SECONDS)
            if self.seconds() - before < SETTLE_SECONDS * QUIET_SHARE:
                return

    def note(self, title: str, seconds: float, share: float = 0) -> None:
        self.rows[f"{title}; {self.variant}" if self.variant else title] = (seconds * 1e6, share)

    @contextlib.contextmanager
    def row(self, title: str, calls: int, writes: bool = True) -> Iterator[None]:
        threads, before = load.cpu_seconds(self.cluster.running()), self.seconds()
        yield
        if writes:
            self.settle()
        spent = self.seconds() - before
        self.note(title, spent / calls, (load.cpu_seconds(self.cluster.running()) - threads)["replica"] / spent)

    def send(self, method: str, requests: Iterable[dict], window: int) -> list:
        """Raises if a call fails. Long answers are not decoded."""
        path, request, response = UNARY[method]
        call = self.member.client.channel.unary_unary(path, response_deserializer=lambda body: len(body) > 1000 or response.FromString(body))
        waiting, answers = collections.deque(), []
        for fields in requests:
            waiting.append(call.future(request(**fields).SerializeToString(), timeout=120, metadata=self.metadata))
            if len(waiting) >= window:
                answers.append(waiting.popleft().result())
        return answers + [one.result() for one in waiting]

    def calls(self, title: str, requests: list[dict], window: int = 16, writes: bool = True) -> list:
        """The title begins with the method."""
        with self.row(title, len(requests), writes):
            return self.send(title.split(",")[0], requests, window)

    def reads(self, title: str, count: int, **fields) -> None:
        self.calls(title, [fields] * count, window=16 if count > 50 else 1, writes=False)

    def fill(self, keys: int, value_bytes: int, **options) -> None:
        """Writes the keys in random order."""
        dice, step = random.Random(1), max(1, min(500, 500_000 // value_bytes))
        order = dice.sample(range(keys), keys)
        self.send("Txn", (
            {"success": [ops.put(key(number), dice.randbytes(value_bytes), **options) for number in order[at:at + step]]}
            for at in range(0, keys, step)), 4)
        self.settle()

    def command(self, words: str, *arguments) -> None:
        self.run(f"etcdutl {words}", [self.tool, *words.split(), *arguments], b"")

    def client_command(self, words: str, text: bytes = b"") -> None:
        self.run(f"etcdctl {words}", [self.tool.with_name("etcdctl"), "--endpoints", self.member.address, *words.split()], text)

    def run(self, title: str, command: list, text: bytes) -> None:
        """`text` is the standard input."""
        with tempfile.TemporaryFile() as source:
            source.write(text)
            source.seek(0)
            process = subprocess.Popen(command, stdin=source, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
        errors = process.stderr.read()
        _, status, used = os.wait4(process.pid, 0)
        assert status == 0, f"{process.args}: {errors.decode()}"
        self.note(title, used.ru_utime + used.ru_stime)
