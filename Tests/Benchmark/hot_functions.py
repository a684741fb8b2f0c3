"""Writes Sources/Scripts/hot-functions.txt: the functions that a member needs for the request of a single client, callees behind their callers.

    hot_functions.py PROGRAM

`Sources/Scripts/release.sh` has the linker put them side by side. Between two requests a processor sleeps or does other things. The fewer pages it then has to find
again, the sooner the answer is there. PROGRAM is an executable with its symbols, such as .build/static/release/etcd. It runs under Valgrind.
"""

import collections
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Support"))

from etcdtest import cluster, paths  # noqa: E402

import load  # noqa: E402

LIST = paths.ROOT / "Sources/Scripts/hot-functions.txt"
# What happens less often belongs to the background.
CALLS_MIN = 300
SECONDS = 3
# Valgrind makes members some 50 times slower.
PATIENT = ["--heartbeat-interval", "1000", "--election-timeout", "10000"]


def profiles(program: pathlib.Path, folder: pathlib.Path) -> list[pathlib.Path]:
    """One for each of three members, which all serve a client in turn."""
    valgrind = shutil.which("valgrind") or sys.exit("hot_functions: valgrind is not installed (Debian: apt-get install valgrind)")
    # Debian's Valgrind gives up on the compiler's debug information, and needs only the symbols.
    lean = folder / "with-symbols"
    subprocess.run(["strip", "--strip-debug", "-o", lean, program], check=True)
    slow = folder / "etcd"
    slow.write_text(f'#!/bin/sh\nexec "{valgrind}" --tool=callgrind --demangle=no --instr-atstart=no --callgrind-out-file="{folder}/profile.%p" "{lean}" "$@"\n')
    slow.chmod(0o755)
    cluster.PROGRAMS["measured"] = slow
    with cluster.Cluster(["measured"] * 3, flags=PATIENT) as running:
        running.start()
        for member in running.members:
            # The start does not count.
            subprocess.run(["callgrind_control", "--instr=on", str(member.process.pid)], stdout=subprocess.DEVNULL, check=True)
        for member in running.members:
            for call in ("range", "put"):
                figures = load.measure(member, load.Load(call, 1, 1), SECONDS, running.members)
                print(f"{call}: {figures['rate']:.0f} requests/s", file=sys.stderr)
        running.stop()
    return sorted(folder.glob("profile.*"))


def read(profile: pathlib.Path, callees: dict[str, collections.Counter]) -> None:
    """Adds who calls what, and how often. Callgrind gives a number to each name and later writes only that; of a recursive function it counts the
    levels, as in `name'2`."""
    names: dict[str, str] = {}

    def name(text: str) -> str:
        number, _, new = text.partition(" ")
        if new:
            names[number] = re.sub(r"'\d+$", "", new)
        return names[number]

    caller = callee = ""
    for line in profile.read_text().splitlines():
        if line.startswith("fn="):
            caller = name(line[3:])
        elif line.startswith("cfn="):
            callee = name(line[4:])
        elif line.startswith("calls="):
            callees[caller][callee] += int(line[6:].split()[0])


def in_order(callees: dict[str, collections.Counter]) -> list[str]:
    calls = sum(callees.values(), collections.Counter())
    found: dict[str, None] = {}
    for root, called in callees.items():
        # The loop of a thread is called once. Those that are called most often come right behind their caller.
        ahead = [root] if calls[root] >= CALLS_MIN or max(called.values()) >= CALLS_MIN else []
        while ahead:
            function = ahead.pop()
            # Functions without a symbol have an address instead.
            if function not in found and not function.startswith("0x"):
                found[function] = None
                often = [(count, callee) for callee, count in callees[function].items() if count >= CALLS_MIN] if function in callees else []
                ahead += [callee for _, callee in sorted(often)]
    return list(found)


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    callees: dict[str, collections.Counter] = collections.defaultdict(collections.Counter)
    with tempfile.TemporaryDirectory(prefix="etcd-bench-") as folder:
        for profile in profiles(pathlib.Path(sys.argv[1]).resolve(), pathlib.Path(folder)):
            read(profile, callees)
    functions = in_order(callees)
    LIST.write_text("\n".join(functions) + "\n")
    print(f"{LIST}: {len(functions)} functions")


if __name__ == "__main__":
    main()
