"""How long `etcd-backup fetch` takes to add recorded changes to a snapshot, and how long a change takes to reach the folder.

    .build/venv/bin/python Tests/Benchmark/continuous.py [CHANGES]

Each change is a put of 128 bytes to a key of its own, and the cluster is compacted to the last of them, so that the replay has to track every key.
Each time is the median of three rounds.
"""

import json
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "Support"))

from load import load_keys

from etcdtest import paths
from etcdtest.backup import Recorder
from etcdtest.rpc import Client
from etcdtest.server import Server


def output(*command: object) -> str:
    return subprocess.run(list(map(str, command)), check=True, stdout=subprocess.PIPE, text=True).stdout


def delay(client: Client, recorder: Recorder) -> float:
    revision, began = client.call("Put", key=b"last").header.revision, time.monotonic()
    recorder.wait_stored(revision)
    return time.monotonic() - began


def fetch(*arguments: object) -> float:
    began = time.monotonic()
    output(paths.BACKUP, "fetch", *arguments)
    return time.monotonic() - began


def measure(changes: int, folder: pathlib.Path, packs: bool) -> None:
    identity, copy, place = folder / "key.txt", folder / "copy.db", folder / "backups"
    subprocess.run(["age-keygen", "-o", identity], check=True, capture_output=True)
    flags = ["--compress", "--encrypt-to", output("age-keygen", "-y", identity).strip()] if packs else []
    with Server(paths.OURS) as member, Recorder(member.start().address, place, *flags) as recorder:
        recorder.start().wait_backups()
        client = Client(member.address)
        load_keys(client, changes, 128)
        behind = delay(client, recorder)
        client.call("Compact", revision=recorder.revision, physical=True)
        idle = statistics.median(delay(client, recorder) for _ in range(3))
        wanted, used = client.call("HashKV").hash, f"{recorder.cpu_seconds():.1f} s of processor time and {recorder.rss_kib('VmHWM') // 1024} MiB"
    seconds = statistics.median(fetch("--to", place, "--identity", identity, copy) for _ in range(3))
    assert json.loads(output(paths.OUR_UTL, "hashkv", copy, "-w", "json"))["hash"] == wanted
    print(f"{'compressed and encrypted' if packs else 'plain'}: {changes:,} changes are replayed in {seconds:.2f} s; recording them took {used}")
    print(f"  a change is stored after {idle:.2f} s, and the last one of the load after {behind:.2f} s")


def main(changes: int = 1_000_000) -> None:
    for packs in (False, True):
        with tempfile.TemporaryDirectory() as folder:
            measure(changes, pathlib.Path(folder), packs)


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
