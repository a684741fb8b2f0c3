"""How long `etcdctl du` and `find` take, and what another client notices of them.

    .build/venv/bin/python Tests/Benchmark/usage.py [--keys N] [--seconds S]

Each figure is the median of three rounds. The times include the start of etcdctl.
"""

import argparse
import contextlib
import json
import pathlib
import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Iterator

sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "Support"))

import load

from etcdtest import paths
from etcdtest.rpc import Client
from etcdtest.server import Server

ROUNDS = 3
VALUE_BYTES = 256
FLAT = load.key_name(0).rsplit(b"/", 1)[0].decode() + "/"
COMMANDS = {
    "du of all keys": ["du"],
    "du of a prefix whose keys are all its children": ["du", FLAT],
    "find in keys": ["find", "--in=keys", "absent"],
    "find in keys and values": ["find", "absent"],
    "find in keys and values, ignoring case": ["find", "-i", "absent"],
}


class Measured(Server):
    def connect(self) -> Client:
        return Client(self.address)


def ctl(member: Server, words: list[str]) -> float:
    began = time.monotonic()
    done = subprocess.run([str(paths.ETCDCTL), "--endpoints", member.address, "--command-timeout=60s", "-w", "json", *words], capture_output=True)
    took = time.monotonic() - began
    assert done.returncode == (7 if words[0] == "find" else 0) and json.loads(done.stdout)["revision"] > 1, done
    return took


@contextlib.contextmanager
def repeating(member: Server, words: list[str] | None) -> Iterator[None]:
    """Keeps the member at this command's call. It is made from this process, because starting etcdctl again and again would take a processor."""
    is_over = threading.Event()

    def repeat(words: list[str]) -> None:
        with contextlib.closing(Client(member.address)) as client:
            start = b""
            while not is_over.is_set():
                if words[0] == "du":
                    client.call("Children", prefix=words[1].encode(), limit=100)
                else:
                    start = client.call("Search", text=words[1].encode(), start=start).next

    thread = threading.Thread(target=repeat, args=(words,)) if words else None
    if thread:
        thread.start()
    try:
        yield
    finally:
        is_over.set()
        if thread:
            thread.join()


def neighbour(member: Server, call: str, seconds: float) -> None:
    def p99(words: list[str] | None) -> float:
        with repeating(member, words):
            return float(load.measure(member, load.Load(call, 1, 1), seconds)["p99"])

    rounds = [[p99(words) for words in (None, ["du", FLAT], ["find", "absent"])] for _ in range(ROUNDS)]
    alone, du, find = map(statistics.median, zip(*rounds, strict=True))
    for name, beside in (("du", du), ("find", find)):
        print(f"p99 of a {call}: {alone:,.0f} µs alone, {beside:,.0f} µs beside {name}: {beside / alone:.2f} times")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--keys", type=int, default=1_000_000)
    parser.add_argument("--seconds", type=float, default=2, help="of each round under load")
    given = parser.parse_args()
    with Measured(paths.OURS) as member, contextlib.closing(member.start().connect()) as client:
        load.load_keys(client, given.keys, VALUE_BYTES)
        print(f"{given.keys:,} keys with values of {VALUE_BYTES} bytes")
        for name, words in COMMANDS.items():
            print(f"{name}: {statistics.median(ctl(member, words) for _ in range(ROUNDS)) * 1000:,.0f} ms")
        for call in ("range", "put"):
            neighbour(member, call, given.seconds)


if __name__ == "__main__":
    main()
