"""The time and memory that `etcdctl export`, `import` and `undo` take for many keys.

    .build/venv/bin/python Tests/Benchmark/transfer.py [KEYS]

Values have about 100 bytes. Each figure is the median of three rounds, each with a new member.
"""

import os
import pathlib
import statistics
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "Support"))

from etcdtest import ctl
from etcdtest.transfer import Store


def measure(store: Store, *words: object) -> tuple[float, float]:
    """Seconds, and the peak of resident memory in MB."""
    began = time.monotonic()
    process = subprocess.Popen(store.command(words), stdout=subprocess.DEVNULL, env=ctl.environment())
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    assert process.returncode == 0, words
    return time.monotonic() - began, usage.ru_maxrss * 1024 / 1e6


def one_round(count: int) -> dict[str, tuple[float, float]]:
    with Store() as store:
        file = store.directory / "keys.json"
        with open(file, "w") as text:
            text.write('{"keys": [\n')
            text.writelines(f'{{"key": "/app/{number:08d}", "value": "{number:0100d}"}},\n' for number in range(count))
            text.write("]}\n")
        figures = {"import": measure(store, "import", file), "import, no change": measure(store, "import", file)}
        figures["export"] = measure(store, "export", "/app/", "--output", file)
        figures["undo of their deletion"] = measure(store, "undo", "/app/", "--to", store.delete(b"/app/") - 1, "--yes")
        assert store.client.call("Range", key=b"/app/", range_end=b"/app0", count_only=True).count == count
        return figures


def main() -> None:
    count = int(sys.argv[1]) if len(sys.argv) > 1 else 300_000
    rounds = [one_round(count) for _ in range(3)]
    for name in rounds[0]:
        seconds, megabytes = map(statistics.median, zip(*(figures[name] for figures in rounds), strict=True))
        print(f"{name}: {count:,} keys in {seconds:.1f} s with {megabytes:.0f} MB")


if __name__ == "__main__":
    main()
