"""What many keys cost a member: restart, memory, snapshots, and how long a request waits while a compaction runs.

`bench.py` measures it. `Tests/Benchmark/StoreBench` has the same for our store alone.
"""

import contextlib
import os
import pathlib
import shutil
import subprocess
import time

import grpc

from etcdtest import paths
from etcdtest.rpc import UNARY, Client
from etcdtest.server import Server

import limits
from load import KEY, VALUE, key_name, load_keys, medians

VALUE_BYTES, OVERWRITTEN_BYTES = 256, 16
OVERWRITTEN_MAX = 10_000_000


def measure(program: pathlib.Path, keys: int, rounds: int) -> dict:
    # The default quota is too small for the reference's database.
    flags = ["--quota-backend-bytes", str(max(8 << 30, keys << 10))]
    with Server(program, label="keys", flags=flags) as server:
        server.start()
        with contextlib.closing(Client(server.address)) as client:
            load_keys(client, keys, VALUE_BYTES)
        figures = medians([snapshot(program, server) | restarts(server, keys) for _ in range(rounds)])
        figures |= {"memory_mb": server.rss_kib() * 1024 / 1e6, "own_mb": server.anonymous_kib() * 1024 / 1e6}
        with contextlib.closing(Client(server.address)) as client:
            load_keys(client, min(keys, OVERWRITTEN_MAX), OVERWRITTEN_BYTES)
            figures |= compaction(client)
        server.kill()
    return figures


def snapshot(program: pathlib.Path, server: Server) -> dict:
    """Saved and restored by the tools beside the program, or ours if there are none."""
    ctl, utl = (tool if (tool := program.with_name(own.name)).exists() else own for own in (paths.ETCDCTL, paths.OUR_UTL))
    file, restored = server.directory / "snapshot", server.directory / "restored"
    # Each of the three begins with its source in memory, as far as there is room.
    limits.read_seconds(server.data / "member/snap")
    figures = {"save_s": seconds(ctl, "--endpoints", server.address, "snapshot", "save", file, "--command-timeout", "1h")}
    limits.read_seconds(file)
    figures["digest_s"] = limits.digest_seconds(file)
    figures["copy_s"] = limits.copy_seconds(file)
    limits.read_seconds(file)
    figures["restore_s"] = seconds(utl, "snapshot", "restore", file, "--data-dir", restored)
    file.unlink()
    shutil.rmtree(restored)
    return figures


def seconds(*command) -> float:
    # What was written before would go to the disk first.
    os.sync()
    began = time.monotonic()
    subprocess.run([str(word) for word in command], check=True, capture_output=True)
    return time.monotonic() - began


def restarts(server: Server, keys: int) -> dict:
    """As after a start of the machine, when the files come from the disk, and as after an upgrade, when the kernel still has them."""
    server.stop(deadline=600)
    limits.forget(server.data)
    figures = {"cold_restart_s": start_seconds(server, keys)}
    server.stop(deadline=600)
    limits.forget(server.data)
    figures["cold_read_s"] = limits.read_seconds(server.data)
    figures["read_s"] = limits.read_seconds(server.data)
    return figures | {"restart_s": start_seconds(server, keys)}


def start_seconds(server: Server, keys: int) -> float:
    """From starting the program to an answered linearizable read."""
    began = time.monotonic()
    server.spawn()
    while True:
        # A new channel each time, because one that was refused waits a second before it tries again.
        with contextlib.closing(Client(server.address)) as client:
            try:
                answer = client.call("Range", key=key_name(0), range_end=key_name(keys), count_only=True)
                assert answer.count == keys, f"{keys} keys were put, and {answer.count} are there after the restart"
                return time.monotonic() - began
            except grpc.RpcError as error:
                if error.code() != grpc.StatusCode.UNAVAILABLE or not server.running():
                    raise AssertionError(f"no read after the restart:\n{server.log_tail()}") from error
                time.sleep(0.005)


def compaction(client: Client) -> dict:
    """The longest time that a client had to wait for a request, while all earlier revisions were removed."""
    requests = {"range": ("Range", {"key": KEY}), "put": ("Put", {"key": KEY, "value": VALUE})}
    longest = dict.fromkeys(requests, 0.0)
    revision = client.call("Range", key=KEY).header.revision
    os.sync()
    done = client.unary("Compact").future(UNARY["Compact"][1](revision=revision, physical=True), timeout=3600)
    while not done.done():
        for name, (method, fields) in requests.items():
            began = time.monotonic()
            client.call(method, **fields)
            longest[name] = max(longest[name], time.monotonic() - began)
    done.result()
    return {f"{name}_wait_ms": wait * 1000 for name, wait in longest.items()}
