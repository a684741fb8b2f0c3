"""Measures the time from the start of a put until `etcd-confd --watch` has replaced the file, with its default settings.

Beside it are the put alone, and the floor of any such program on this disk: a plain write, fsync and rename.

    confd.py [--puts N] [--keys N] [--rounds N]

Prints a table. Each figure is the median of the rounds.
"""

import argparse
import ctypes
import os
import pathlib
import select
import statistics
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Support"))

from etcdtest import paths  # noqa: E402
from etcdtest.confd import Confd  # noqa: E402
from etcdtest.rpc import Client  # noqa: E402
from etcdtest.server import Server  # noqa: E402
from etcdtest.waiting import PATIENCE  # noqa: E402

IN_MOVED_TO = 0x80


def renames(directory: pathlib.Path) -> int:
    """A descriptor that is readable when a file has been renamed in the directory."""
    libc = ctypes.CDLL(None)
    descriptor = libc.inotify_init()
    assert libc.inotify_add_watch(descriptor, bytes(directory), IN_MOVED_TO) >= 0
    return descriptor


def plain_replacement(path: pathlib.Path, contents: bytes) -> float:
    began = time.perf_counter()
    with open(path.with_suffix(".new"), "wb", buffering=0) as file:
        file.write(contents)
        os.fsync(file.fileno())
    path.with_suffix(".new").rename(path)
    return time.perf_counter() - began


def one_round(program: pathlib.Path, puts: int, keys: int) -> dict[str, list[float]]:
    with Server(program) as server, tempfile.TemporaryDirectory() as folder, Confd(pathlib.Path(folder), "etcd", "-n", server.address) as confd:
        client = Client(server.start().address)
        for number in range(keys):
            client.call("Put", key=f"/services/{number}".encode(), value=f"10.0.0.{number}:80".encode())
        file = confd.resource("upstreams", keys=["/services"])
        confd.start("--watch")
        confd.wait_log("wrote the file")
        events = renames(confd.out)
        times: dict[str, list[float]] = {"from a put to the new file": [], "the put alone": [], "write, fsync and rename": []}
        for number in range(puts):
            time.sleep(0.02)
            began = time.perf_counter()
            client.call("Put", key=b"/services/0", value=f"change-{number}".encode())
            answered = time.perf_counter()
            assert select.select([events], [], [], PATIENCE)[0], confd.log()
            replaced = time.perf_counter()
            os.read(events, 4096)
            contents = file.read_bytes()
            assert f"=change-{number}\n".encode() in contents
            time.sleep(0.01)
            floor = plain_replacement(confd.directory / "floor", contents)
            for row, seconds in zip(times.values(), (replaced - began, answered - began, floor), strict=True):
                row.append(seconds)
        os.close(events)
        return times


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name, default in (("puts", 100), ("keys", 100), ("rounds", 3)):
        parser.add_argument(f"--{name}", type=int, default=default)
    options = parser.parse_args()
    print("| server | time | median, ms | 95th percentile, ms |\n| --- | --- | --- | --- |")
    for label, program in (("ours", paths.OURS), ("official", paths.REFERENCE)):
        rounds = [one_round(program, options.puts, options.keys) for _ in range(options.rounds)]
        for row in rounds[0]:
            middle, high = (statistics.median(sorted(times[row])[int(share * options.puts)] for times in rounds) for share in (0.5, 0.95))
            print(f"| {label} | {row} | {middle * 1000:.1f} | {high * 1000:.1f} |")


if __name__ == "__main__":
    main()
