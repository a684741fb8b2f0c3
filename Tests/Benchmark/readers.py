"""Measures what long reads cost other clients, with ours and with upstream etcd.

    readers.py [--only waits|cache] [--rounds N]

waits: the longest wait of a get while one long read runs. cache: the p99 of puts without and with lists, when the data is four times the member's
memory limit, and for comparison when it fits.
That needs root and the memory controller of cgroup v1. Prints tables with the medians.
"""

import argparse
import concurrent.futures
import contextlib
import multiprocessing
import os
import pathlib
import random
import statistics
import sys
import time
from collections.abc import Iterator

sys.path[1:1] = [str(pathlib.Path(__file__).resolve().parents[1] / folder) for folder in ("Support", "Benchmark/calls")]

import grpc  # noqa: E402
import load  # noqa: E402
from catchup import rare_ms  # noqa: E402
from meter import ALL, Meter, key  # noqa: E402

from etcdtest import machine, ops  # noqa: E402
from etcdtest.cluster import Cluster  # noqa: E402
from etcdtest.rpc import UNARY, kv, watch  # noqa: E402

KINDS = ("ours", "3.5.16")
STORES = {"100,000 keys": (100_000, 200), "2,000 values of 25 kB": (2000, 25_000)}
READS: dict[str, dict] = {
    "nothing": {}, "Range, all": ALL, "Range, all with gzip": ALL, "Range, keys only": {**ALL, "keys_only": True},
    "Range, all by value": {**ALL, "sort_target": "VALUE", "sort_order": "ASCEND"},
    "Range, last 10 changed": {**ALL, "sort_target": "MOD", "sort_order": "DESCEND", "limit": 10},
    "Txn, compares all values": {"compare": [ops.compare("VALUE", "NOT_EQUAL", value=b"x", **ALL)]}, "HashKV": {}, "Watch, the whole history": {}}
MEMORY_BYTES = 256 << 20


def connect(address: str) -> grpc.Channel:
    return grpc.insecure_channel(address, options=[("grpc.max_receive_message_length", -1), ("grpc.enable_http_proxy", 0)])


def read(address: str, title: str, data_bytes: int) -> None:
    """In another process, so that the client with the gets does not wait for Python's lock. Answers are not decoded."""
    with connect(address) as channel:
        if title == "nothing":
            time.sleep(0.2)
        elif title.startswith("Watch"):
            request = watch.WatchRequest(create_request={**ALL, "start_revision": 1}).SerializeToString()
            stream = channel.stream_stream("/etcdserverpb.Watch/Watch")(iter([request]), timeout=120)
            while data_bytes > 0:
                data_bytes -= len(next(stream))
        else:
            path, message, _ = UNARY[title.split(",")[0]]
            compression = grpc.Compression.Gzip if title.endswith("gzip") else None
            channel.unary_unary(path)(message(**READS[title]).SerializeToString(), timeout=120, compression=compression)


def longest_waits(kind: str, keys: int, size: int, rounds: int, pool: concurrent.futures.Executor) -> dict[str, float]:
    found: dict[str, list[float]] = {title: [] for title in READS}
    with contextlib.ExitStack() as stack:
        meter = Meter(kind, pathlib.Path(), "", stack)
        member = meter.start()
        meter.fill(keys, size)
        get = member.client.channel.unary_unary("/etcdserverpb.KV/Range")
        request = kv.RangeRequest(key=b"other").SerializeToString()
        for title in list(READS) * rounds:
            work, longest = pool.submit(read, member.address, title, keys * size), 0.0
            while not work.done():
                began = time.monotonic()
                get(request, timeout=120)
                longest = max(longest, time.monotonic() - began)
                time.sleep(0.001)
            work.result()
            found[title].append(longest * 1000)
    return {title: statistics.median(waits) for title, waits in found.items()}


def list_pages(address: str, keys: int, seconds: float) -> int:
    dice, end, pages = random.Random(time.monotonic_ns()), time.monotonic() + seconds, 0
    with connect(address) as channel:
        while time.monotonic() < end:
            request = kv.RangeRequest(key=key(dice.randrange(keys)), range_end=ALL["range_end"], limit=500)
            channel.unary_unary("/etcdserverpb.KV/Range")(request.SerializeToString(), timeout=120)
            pages += 1
    return pages


def puts_beside_lists(size: int, memory_bytes: int, rounds: int, pool: concurrent.futures.Executor) -> Iterator[tuple[float, float, float]]:
    """Only ours: upstream etcd needs more memory than the limit."""
    keys, seconds = 4 * MEMORY_BYTES // size, 4
    with contextlib.ExitStack() as stack:
        meter = Meter("ours", pathlib.Path(), "", stack)
        meter.cluster = stack.enter_context(Cluster(["ours"], flags=["--max-txn-ops=500"]))
        [meter.member] = meter.cluster.members
        stack.enter_context(machine.memory_limit(meter.member, memory_bytes))
        if "cgroup.procs" not in meter.member.prefix[2]:
            sys.exit("readers.py: cannot make a memory cgroup here; give --only waits")
        meter.cluster.start()
        meter.fill(keys, size)
        os.sync()
        for _ in range(rounds):
            alone = rare_ms(load.put_times(meter.member, 500, seconds))
            lists = pool.submit(list_pages, meter.member.address, keys, seconds)
            yield alone, rare_ms(load.put_times(meter.member, 500, seconds)), lists.result() / seconds


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", choices=["waits", "cache"])
    parser.add_argument("--rounds", type=int, default=3)
    given = parser.parse_args()
    with concurrent.futures.ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as pool:
        pool.submit(time.sleep, 0).result()
        if given.only != "cache":
            print("| beside | longest wait of a get, ms | etcd |\n| --- | ---: | ---: |")
            for store, (keys, size) in STORES.items():
                ours, etcd = (longest_waits(kind, keys, size, given.rounds, pool) for kind in KINDS)
                print(*(f"| {title}; {store} | {ours[title]:.1f} | {etcd[title]:.1f} |" for title in READS), sep="\n", flush=True)
        if given.only != "waits":
            print("| values | memory | p99 of puts, ms | beside lists | lists/s |\n| --- |" + " ---: |" * 4)
            for size, memory in ((25_000, MEMORY_BYTES), (25_000, 16 * MEMORY_BYTES), (1500, MEMORY_BYTES)):
                rounds = zip(*puts_beside_lists(size, memory, given.rounds, pool), strict=True)
                print(f"| {size:,} B | {memory >> 20} MiB |", *(f"{statistics.median(column):.1f} |" for column in rounds), flush=True)


if __name__ == "__main__":
    main()
