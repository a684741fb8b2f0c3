"""Counts the instructions that one member runs for a put and a get, and compares builds with the first.

    instructions.py PROGRAM...

The member runs under Valgrind, so other load on the machine changes the counts little. Medians of three rounds.
"""

import pathlib
import re
import shutil
import statistics
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Support"))

import load  # noqa: E402

from etcdtest.rpc import kv  # noqa: E402
from etcdtest.server import Server  # noqa: E402

# Polling, ticks and commits would count by the time that passes.
FLAGS = ["--busy-poll-time=0", "--heartbeat-interval=1000", "--election-timeout=10000", "--backend-batch-interval=60s"]
# The size of the value, the requests in flight, and the requests of a round.
SHAPES = [(32, 1, 500), (32, 100, 5000), (16384, 1, 400)]


def instructions_since_last_call(server):
    subprocess.run(["callgrind_control", "--dump", str(server.process.pid)], capture_output=True, check=True)
    [profile] = server.directory.glob("profile.*")
    total = int(re.search(r"^(?:summary|totals): (\d+)", profile.read_text(), re.M)[1])
    profile.unlink()
    return total


def per_request(server, call, request, streams, requests):
    with tempfile.NamedTemporaryFile() as body:
        body.write(load.grpc_frame(request))
        body.flush()
        options = ["-c", "1", "-m", str(streams)]
        run = load.h2load(server.endpoint, load.CALLS[call][0], pathlib.Path(body.name), requests, deadline=300, options=options)
    # h2load counts a gRPC error, which has no message, as a success.
    assert run.data_bytes >= 20 * requests, f"{requests} requests got only {run.data_bytes} bytes of answers"
    return instructions_since_last_call(server) / requests


def measure(program):
    counts = {}
    with Server(pathlib.Path(program).absolute(), flags=FLAGS) as server:
        server.prefix = ["valgrind", "--tool=callgrind", "--callgrind-out-file=profile"]
        server.start()
        instructions_since_last_call(server)
        for size, streams, requests in SHAPES:
            calls = {"put": kv.PutRequest(key=load.KEY, value=b"v" * size), "range": kv.RangeRequest(key=load.KEY)}
            for call, request in calls.items():
                rounds = [per_request(server, call, request, streams, requests) for _ in range(3)]
                counts[f"{call}, {size} bytes, {streams} in flight"] = statistics.median(rounds)
    return counts


def main():
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    if not shutil.which("valgrind"):
        sys.exit("instructions: valgrind is not installed (Debian: apt-get install valgrind)")
    results = [measure(program) for program in sys.argv[1:]]
    for row, first in results[0].items():
        print(f"{row:36}", *(f"{counts[row]:10,.0f} ({counts[row] / first:.3f})" for counts in results))


if __name__ == "__main__":
    main()
