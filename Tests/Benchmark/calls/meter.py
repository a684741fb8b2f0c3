"""Counts the CPU time that the members of one cluster, or an offline command, spend on a row of the table."""

import collections
import contextlib
import os
import pathlib
import random
import signal
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterable, Iterator

import load
from json_client import JSONClient

from etcdtest import ops, paths
from etcdtest.cluster import Cluster, Member
from etcdtest.etcd_proxies import EtcdProxy
from etcdtest.proxy import Proxy
from etcdtest.rpc import UNARY

# A commit to the database follows a write within this time.
FLAGS = ["--backend-batch-interval=100ms", "--max-txn-ops=20000", "--enable-v2", "--strict-reconfig-check=false", "--bcrypt-cost=6"]
SETTLE_SECONDS, QUIET_SHARE = 0.12, 0.05
ALL = {"key": b"k/", "range_end": b"k0"}
# A proxy is measured alone, in front of an etcd-swift member. The TCP proxy cannot tell calls apart, so only their size matters to it.
CALL_WAYS = ("", "as JSON", "in the gRPC proxy")
WAYS = (*CALL_WAYS, "in the TCP proxy")
V2_WAYS = ("", "in the HTTP proxy")
PROXY_MODES = {"in the gRPC proxy": "grpc", "in the TCP proxy": "gateway", "in the HTTP proxy": "http"}
SHAPES: list[tuple[Callable, str, str, dict]] = []


def shape(*variants: tuple[str, dict], ways: tuple[str, ...] = ("",)) -> Callable:
    """Each variant has a text for the titles of its rows, and the arguments of the function. It is run in each of the ways."""
    def register(function: Callable) -> Callable:
        SHAPES.extend((function, text, way, arguments) for way in ways for text, arguments in variants or [("", {})])
        return function
    return register


def key(number: int) -> bytes:
    return b"k/%08d" % number


class Meter:
    def __init__(self, kind: str, tool: pathlib.Path, variant: str, stack: contextlib.ExitStack, way: str = ""):
        self.kind, self.tool, self.variant, self.way, self.stack = kind, tool, variant, way, stack
        self.is_ours = kind == "ours"
        # Microseconds for each call, the part of them that the replica's thread took, and the elapsed microseconds.
        self.rows: dict[str, tuple[float, float, float]] = {}
        self.proxy: Proxy | EtcdProxy | None = None
        self.metadata = None
        self.has_ended = threading.Event()
        stack.callback(self.has_ended.set)

    def start(self, members: int = 1, **options) -> Member:
        """Returns the member that gets the calls: a follower if there is one."""
        self.cluster = self.stack.enter_context(Cluster(["ours" if self.way in PROXY_MODES else self.kind] * members, flags=FLAGS, **options))
        self.cluster.start()
        self.member = self.cluster.followers()[0] if members > 1 else self.cluster.any()
        self.client = JSONClient(self.member.address) if self.way == "as JSON" else self.member.client
        if (mode := PROXY_MODES.get(self.way)) == "http":
            self.proxy = self.stack.enter_context(EtcdProxy(paths.OURS if self.is_ours else paths.REFERENCE, "--proxy", [self.member])).serve()
        elif mode:
            self.proxy = self.stack.enter_context(Proxy(mode if self.is_ours else f"official {mode}", [self.member.address])).start()
            self.client = self.stack.enter_context(contextlib.closing(self.proxy.connect()))
            self.client.call("Status")
        return self.member

    def measured(self) -> list:
        return [self.proxy] if self.proxy else self.cluster.running()

    def seconds(self) -> float:
        # The clock of another process, which also counts threads that have ended.
        return sum(time.clock_gettime(~member.process.pid << 3 | 2) for member in self.measured())

    def settle(self) -> None:
        for _ in range(20):
            before = self.seconds()
            time.sleep(SETTLE_SECONDS)
            if self.seconds() - before < SETTLE_SECONDS * QUIET_SHARE:
                return

    def note(self, title: str, seconds: float, elapsed: float, share: float = 0) -> None:
        self.rows["; ".join(filter(None, [title, self.variant, self.way]))] = (seconds * 1e6, share, elapsed * 1e6)

    @contextlib.contextmanager
    def row(self, title: str, calls: int, writes: bool = True) -> Iterator[None]:
        threads, before, start = load.cpu_seconds(self.measured()), self.seconds(), time.monotonic()
        yield
        elapsed = time.monotonic() - start
        if writes:
            self.settle()
        spent = self.seconds() - before
        self.note(title, spent / calls, elapsed / calls, (load.cpu_seconds(self.measured()) - threads)["replica"] / spent)

    def send(self, method: str, requests: Iterable[dict], window: int, client=None) -> list:
        """Raises if a call fails. Long answers are not decoded."""
        client = client or self.client
        if isinstance(client, JSONClient):
            return client.send(method, requests, window, self.metadata)
        path, request, response = UNARY[method]
        call = client.channel.unary_unary(path, response_deserializer=lambda body: len(body) > 1000 or response.FromString(body))
        waiting, answers = collections.deque(), []
        for fields in requests:
            waiting.append(call.future(request(**fields).SerializeToString(), timeout=120, metadata=self.metadata))
            if len(waiting) >= window:
                answers.append(waiting.popleft().result())
        return answers + [one.result() for one in waiting]

    def kept_open(self, requests: list) -> Iterator:
        """The requests of a stream. Upstream's proxy cancels a stream whose client has closed its side."""
        yield from requests
        if self.way != "as JSON":
            self.has_ended.wait()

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
            for at in range(0, keys, step)), 4, self.member.client)
        self.settle()

    def command(self, words: str, *arguments) -> None:
        self.run(f"etcdutl {words}", [self.tool, *words.split(), *arguments], b"")

    def client_command(self, words: str, *arguments, text: bytes = b"", until: bytes | Callable = b"", api: int = 3) -> None:
        """The arguments are left out of the title."""
        command = ["env", f"ETCDCTL_API={api}", self.tool.with_name("etcdctl"), "--endpoints", self.member.endpoint, *words.split(), *arguments]
        self.run(f"etcdctl {'v2 ' if api == 2 else ''}{words}", command, text, until)

    def run(self, title: str, command: list, text: bytes, until: bytes | Callable = b"") -> None:
        """`text` is the standard input. A command with `until` is killed when it has printed that text, or when that function returns."""
        with tempfile.TemporaryFile() as source:
            source.write(text)
            source.seek(0)
            start = time.monotonic()
            process = subprocess.Popen(command, stdin=source, stdout=subprocess.PIPE if until else subprocess.DEVNULL, stderr=subprocess.PIPE)
        if callable(until):
            until()
        elif until:
            assert any(until in line for line in process.stdout), f"{process.args}: {process.stderr.read().decode()}"
        if until:
            os.kill(process.pid, signal.SIGKILL)
        errors = process.stderr.read()
        _, status, used = os.wait4(process.pid, 0)
        assert until or status == 0, f"{process.args}: {errors.decode()}"
        self.note(title, used.ru_utime + used.ru_stime, time.monotonic() - start)
