"""The time and the memory of `etcdutl inspect`, `diff` and `log` on a stopped member and on its snapshot.

    .build/venv/bin/python Tests/Benchmark/inspect_files.py [KEYS] [VALUE_BYTES]

The keys look like those of Kubernetes, and are written in random order. Each time is the median of three rounds, with the files in the page cache
and the output discarded. Memory is the greatest resident size.
"""

import concurrent.futures
import contextlib
import hashlib
import os
import pathlib
import statistics
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "Support"))

from etcdtest import ops, paths
from etcdtest.rpc import Client
from etcdtest.server import Server

BATCH = 128
# A child inherits the greatest resident size of its parent. So a small process starts the command, and reports its memory.
MEASURE = "import os, sys; pid = os.posix_spawn(sys.argv[1], sys.argv[1:], os.environ); _, status, usage = os.wait4(pid, 0); " \
    "print(usage.ru_maxrss, file=sys.stderr); sys.exit(os.waitstatus_to_exitcode(status))"


def key(number: int) -> bytes:
    name = hashlib.md5(b"%d" % number).hexdigest()[:20]
    return f"/registry/{('pods', 'events', 'configmaps')[number % 3]}/namespace-{number % 500}/{name}".encode()


def fill(server: Server, keys: int, value: bytes) -> None:
    with contextlib.closing(Client(server.address)) as client, concurrent.futures.ThreadPoolExecutor(4) as pool:
        def write(start: int) -> None:
            client.call("Txn", success=[ops.put(key(number), value) for number in range(start, min(start + BATCH, keys))])
        list(pool.map(write, range(0, keys, BATCH)))


def measure(arguments: list[str]) -> tuple[float, int]:
    """Seconds, and KiB."""
    began = time.monotonic()
    command = [sys.executable, "-S", "-c", MEASURE, str(paths.OUR_UTL), *arguments]
    done = subprocess.run(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
    assert done.returncode == 0, done.stderr
    return time.monotonic() - began, int(done.stderr.split()[-1])


def main(keys: int = 1_000_000, value_bytes: int = 256) -> None:
    with Server(paths.OURS, flags=["--quota-backend-bytes", str(32 << 30), "--max-request-bytes", str(64 << 20)]) as server:
        fill(server.start(), keys, os.urandom(value_bytes))
        files = {"DIRECTORY": str(server.data), "SNAPSHOT": str(server.directory / "snapshot.db")}
        subprocess.run([paths.ETCDCTL, "--endpoints", server.address, "snapshot", "save", files["SNAPSHOT"]], check=True, capture_output=True)
        server.stop()
        print(f"{keys:,} keys with values of {value_bytes} bytes; the snapshot has {os.path.getsize(files['SNAPSHOT']) / 1e6:.0f} MB")
        questions = ["", "keys ", "space ", "largest ", "leases "]
        commands = [f"inspect {question}{name}" for question in questions for name in files]
        commands += ["inspect keys SNAPSHOT -w json", f"inspect history SNAPSHOT {key(0).decode()}", "diff DIRECTORY SNAPSHOT"]
        commands += ["inspect history SNAPSHOT / --prefix", "log DIRECTORY"]
        for command in [*commands, "inspect newest DIRECTORY", "log DIRECTORY /absent"]:
            times, sizes = zip(*(measure([files.get(word, word) for word in command.split()]) for _ in range(3)), strict=True)
            print(f"{command[:40]:40} {statistics.median(times):6.2f} s {max(sizes) * 1024 / 1e6:5.0f} MB", flush=True)


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
