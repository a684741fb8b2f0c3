"""Measures the bytes that a nearly idle member writes to its device, beside upstream etcd.

    quiet.py [--seconds S] [PROGRAM…]

Each program gets a new ext4 file system on a loop device for each rate, and all of them run at the same time. It needs root.
"""

import argparse
import concurrent.futures
import contextlib
import os
import pathlib
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Support"))

from etcdtest import paths  # noqa: E402
from etcdtest.rpc import Client  # noqa: E402
from etcdtest.server import Server  # noqa: E402

PUTS_PER_SECOND = (0.05, 0.2, 1, 10)
VALUE_BYTES, SECTOR_BYTES, SECONDS_PER_DAY = 500, 512, 86_400


@contextlib.contextmanager
def new_file_system() -> Iterator[pathlib.Path]:
    with tempfile.TemporaryDirectory(prefix="etcd-bench-") as folder:
        image, place = pathlib.Path(folder, "image"), pathlib.Path(folder, "mounted")
        place.mkdir()
        subprocess.run(["truncate", "--size=1G", image], check=True)
        subprocess.run(["mkfs.ext4", "-q", "-E", "lazy_itable_init=0,lazy_journal_init=0", image], check=True)
        subprocess.run(["mount", "-o", "loop", image, place], check=True)
        try:
            yield place
        finally:
            subprocess.run(["umount", "--lazy", place], check=True)


def written_bytes(place: pathlib.Path) -> int:
    subprocess.run(["sync", "--file-system", place], check=True)
    device = place.stat().st_dev
    return int(pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat").read_text().split()[6]) * SECTOR_BYTES


def megabytes_per_day(program: pathlib.Path, rate: float, seconds: float) -> float:
    with new_file_system() as place, Server(program, security=False) as server:
        server.data = place / "data"
        with contextlib.closing(Client(server.start().address)) as client:
            for number in range(500):
                client.call("Put", key=b"k%08d" % number, value=os.urandom(VALUE_BYTES))
            # The member prepares its log in the first seconds.
            time.sleep(5)
            before, began, count = written_bytes(place), time.monotonic(), max(1, round(seconds * rate))
            for number in range(count):
                client.call("Put", key=b"heartbeat%d" % (number % 5), value=os.urandom(VALUE_BYTES))
                time.sleep(max(0.0, began + (number + 1) / rate - time.monotonic()))
            return (written_bytes(place) - before) / count * rate * SECONDS_PER_DAY / 1e6


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", nargs="*", type=pathlib.Path, default=[paths.OURS, paths.REFERENCE])
    parser.add_argument("--seconds", type=float, default=300, help="how long each rate is measured")
    given = parser.parse_args()
    if os.geteuid() != 0:
        sys.exit("quiet.py: only root can mount a loop device")
    with concurrent.futures.ThreadPoolExecutor(len(PUTS_PER_SECOND) * len(given.programs)) as pool:
        rows = {rate: [pool.submit(megabytes_per_day, program, rate, given.seconds) for program in given.programs] for rate in PUTS_PER_SECOND}
    print(f"| puts per second | {' | '.join(f'{program}, MB per day' for program in given.programs)} |")
    print("| --- |" + " ---: |" * len(given.programs))
    for rate, results in rows.items():
        print(f"| {rate} | {' | '.join(f'{result.result():,.0f}' for result in results)} |")
    return 0


if __name__ == "__main__":
    sys.exit(main())
