"""Finds the largest load that a member serves without an error in a control group with a memory limit, beside upstream etcd.

    capacity.py [--only TEXT] [--mebibytes N]… [--seconds S] [--ratio R] [OURS [OFFICIAL]]

The load grows by a quarter at each step, on the same member, and each step ends with a check that every client is served. It needs root and
cgroup v1.
"""

import argparse
import itertools
import os
import pathlib
import sys
import time
from collections.abc import Callable

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / folder) for folder in ("Support", "ProcessTests")]

import frames  # noqa: E402
from crowds import Crowd, Failed, allow_descriptors, watch_request  # noqa: E402
from etcdtest import paths  # noqa: E402
from etcdtest.certificates import Authority, Security  # noqa: E402
from etcdtest.machine import memory_limit, own_group  # noqa: E402
from etcdtest.server import Server, free_port  # noqa: E402

GROWTH = 1.25
# A server that has sent nothing for so long is stuck in reclaiming its own code.
PATIENCE_SECONDS = 15
KEY, LARGE_VALUE = b"setting", os.urandom(10**6)
WATCHES_PER_CLIENT, LEASES_AT_ONCE = 1000, 1000
# A LeaseGrantRequest with a TTL of one hour.
GRANT = frames.grpc_message(b"\x08\x90\x1c")


def add_connections(crowd: Crowd, present: int, wanted: int) -> None:
    crowd.add_watchers(wanted - present, KEY)
    crowd.put(KEY, b"new", events=wanted)


def add_large_value_watchers(crowd: Crowd, present: int, wanted: int) -> None:
    crowd.add_watchers(wanted - present, KEY)
    crowd.put(KEY, LARGE_VALUE, events=wanted)


def add_watches(crowd: Crowd, present: int, wanted: int) -> None:
    # The requests differ only in their keys, which have the same length.
    start = watch_request(bytes(16))[:-16]
    for first in range(present, wanted, WATCHES_PER_CLIENT):
        client = crowd.connect()
        stream = client.call("Watch/Watch", watch_request(KEY), is_unary=False)
        crowd.finish()
        numbers = range(first + 1, first + WATCHES_PER_CLIENT)
        client.send(stream, b"".join(start + b"/watched/%07x" % number for number in numbers), answers=len(numbers))
        crowd.finish()
    crowd.put(KEY, b"new", events=len(crowd.clients))


def add_leases(crowd: Crowd, present: int, wanted: int) -> None:
    client = crowd.clients[0] if crowd.clients else crowd.connect()
    for _ in range(present, wanted, LEASES_AT_ONCE):
        for _ in range(LEASES_AT_ONCE):
            client.call("Lease/LeaseGrant", GRANT)
        crowd.finish()
    crowd.put(KEY, b"new")


Step = Callable[[Crowd, int, int], None]
# The title, the step, the first load, the unit of the load, and the load for each connection.
LOADS: list[tuple[str, Step, int, int, int]] = [
    ("connections with a watch", add_connections, 400, 10, 1),
    ("watches", add_watches, 20_000, WATCHES_PER_CLIENT, WATCHES_PER_CLIENT),
    ("leases", add_leases, 20_000, LEASES_AT_ONCE, sys.maxsize),
    ("watchers of a 1 MB value", add_large_value_watchers, 20, 1, 1),
]


def search(server: Server, step: Step, first: int, unit: int, enough: int, most: int, seconds: float) -> tuple[int, str]:
    """Returns the largest load that was served, and what has ended the search."""
    served, wanted, began = 0, first, time.monotonic()
    with Crowd(server, PATIENCE_SECONDS) as crowd:
        while served < min(enough, most) and time.monotonic() - began < seconds:
            try:
                step(crowd, served, wanted)
            except Failed:
                return served, "refused" if is_alive(server) else "killed"
            served, wanted = wanted, min(most, enough, -(-int(wanted * GROWTH) // unit) * unit)
    return served, "descriptors" if served >= most else "enough" if served >= enough else "time"


def is_alive(server: Server) -> bool:
    """A killed process closes its sockets before it has ended."""
    end = time.monotonic() + 1
    while server.running() and time.monotonic() < end:
        time.sleep(0.05)
    return server.running()


def new_member(program: pathlib.Path, security: Security | None) -> Server:
    # On a port that also serves HTTP, etcd passes gRPC over TLS through Go's more expensive general server.
    flags = ["--listen-client-http-urls", f"https://127.0.0.1:{free_port()}"] if security else []
    return Server(program, security=security or False, flags=flags)


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("ours", nargs="?", type=pathlib.Path, default=paths.OURS)
    parser.add_argument("official", nargs="?", type=pathlib.Path, default=paths.REFERENCE)
    parser.add_argument("--only", default="", help="measures the rows that contain this text")
    parser.add_argument("--mebibytes", type=int, action="append", help="a memory limit (default: 128 and 512)")
    parser.add_argument("--seconds", type=float, default=60, help="no further step begins after this time")
    parser.add_argument("--ratio", type=int, default=5, help="the search ends at this multiple of upstream etcd's load")
    return parser.parse_args()


def main() -> int:
    given = arguments()
    if not own_group("memory"):
        sys.exit("capacity.py: cannot create a control group for memory. Run it as root, on a machine with cgroup v1.")
    connections_max = allow_descriptors(200_000) - 200
    authority = Authority()
    securities = {"no": None, "yes": Security(authority, authority.issue("server"))}
    print("| memory | TLS | load | etcd | ended by | etcd-swift | ended by | ratio |\n| --- | --- | --- | ---: | --- | ---: | --- | ---: |")
    for mebibytes, tls, (title, step, first, unit, per_connection) in itertools.product(given.mebibytes or [128, 512], securities, LOADS):
        row, loads = f"| {mebibytes} MiB | {tls} | {title} |", []
        if given.only not in row:
            continue
        for program in (given.official, given.ours):
            enough = max(first, loads[0] * given.ratio) if loads else sys.maxsize
            with new_member(program, securities[tls]) as server, memory_limit(server, mebibytes << 20):
                served, end = search(server.start(), step, first, unit, enough, connections_max * per_connection, given.seconds)
            loads.append(served)
            row += f" {served:,} | {end} |"
        print(f"{row} {loads[1] / max(1, loads[0]):.1f} |", flush=True)
    authority.close()
    return 0


if __name__ == "__main__":
    sys.exit(main())
