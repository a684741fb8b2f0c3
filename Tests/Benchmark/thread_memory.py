"""How a member's memory depends on the number of client threads and on malloc's arenas.

    PYTHONPATH=Tests/Support .build/venv/bin/python Tests/Benchmark/thread_memory.py .build/dist/etcd --threads 1 8 64 --arenas 0 1 512

The C library allows eight arenas for each processor, so `--arenas 512` imitates a machine with 64 processors. 0 leaves the choice to the member.
"""

import argparse
import concurrent.futures
import contextlib
import itertools
import os
import random
import time

from etcdtest.rpc import Client
from etcdtest.server import Server


def use(member: Server, seed: int) -> None:
    """One connection writes and reads values of 100 bytes to 800 kB."""
    sizes = random.Random(seed)
    with contextlib.closing(Client(member.address)) as client:
        for number in range(8):
            key = b"%d/%d" % (seed % 16, number)
            client.call("Put", key=key, value=bytes(int(100 * 2 ** sizes.uniform(0, 13))))
            client.call("Range", key=key)
        client.call("Range", key=b"%d/" % (seed % 16), range_end=b"%d0" % (seed % 16))


def measure(program: str, threads: int, arenas: int) -> str:
    environment = {"MALLOC_ARENA_MAX": str(arenas)} if arenas else {}
    with Server(os.path.abspath(program), flags=[f"--client-threads={threads}"], environment=environment) as member:
        member.start()
        kibibytes = [member.anonymous_kib()]
        with concurrent.futures.ThreadPoolExecutor(64) as pool:
            list(pool.map(lambda seed: use(member, seed), range(256)))
        kibibytes.append(member.anonymous_kib())
        # An idle member returns memory within two periods of five seconds.
        time.sleep(12)
        kibibytes.append(member.anonymous_kib())
        return f"{threads:7}{arenas:8}" + "".join(f"{size / 1024:12.0f}" for size in kibibytes) + f"{member.cpu_seconds():8.2f}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--threads", type=int, nargs="+", default=[1, 8, 64])
    parser.add_argument("--arenas", type=int, nargs="+", default=[0, 1, 512])
    options = parser.parse_args()
    print("threads  arenas   start MiB  loaded MiB    idle MiB   CPU s")
    for threads, arenas in itertools.product(options.threads, options.arenas):
        print(measure(options.program, threads, arenas), flush=True)


if __name__ == "__main__":
    main()
