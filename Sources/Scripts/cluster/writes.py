"""A client that writes while something happens to the members, and then looks for what was acknowledged."""

import collections
import statistics
import subprocess
import threading
import time

from console import output, quietly, say


class Writes:
    """Numbered keys below `prefix`, one after the other. `etcdctl` is the command with its flags."""

    def __init__(self, etcdctl: list, prefix: str):
        self.etcdctl = etcdctl
        self.prefix = prefix
        # Values of an earlier run are not taken for those of this one.
        self.run = int(time.time())
        self.tried = 0
        # One that is not acknowledged may have been made or not.
        self.acknowledged: dict[str, str] = {}
        # Seconds from each acknowledged write to the next, and how often etcdctl has printed each error.
        self.pauses: list[float] = []
        self.errors: collections.Counter[str] = collections.Counter()
        self._last = time.monotonic()
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._write_on, daemon=True)

    def put(self) -> bool:
        self.tried += 1
        key, value = f"{self.prefix}/{self.tried}", f"{self.run}-{self.tried}"
        done = quietly([*self.etcdctl, "--command-timeout=2s", "put", key, value], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
        if done.returncode != 0:
            self.errors[done.stderr.strip().rpartition("\n")[2] or f"etcdctl ended with status {done.returncode}"] += 1
            return False
        self.acknowledged[key] = value
        now = time.monotonic()
        self.pauses.append(now - self._last)
        self._last = now
        return True

    def _write_on(self) -> None:
        while not self._stopping.is_set():
            self.put()

    def __enter__(self) -> "Writes":
        """Writes in the background until the end of the `with`."""
        self._thread.start()
        return self

    def __exit__(self, *_) -> None:
        self._stopping.set()
        self._thread.join()

    def print_pause_and_errors(self) -> None:
        """Each write starts etcdctl, which takes longer than the write. So the usual pause is shown for comparison."""
        longest, usual = max(self.pauses) * 1000, statistics.median(self.pauses) * 1000
        say(f"the longest pause between two writes was {longest:.0f} ms; the usual one, with the start of etcdctl, {usual:.0f} ms")
        count = sum(self.errors.values())
        say(f"the client got {count or 'no'} error{'s' if count > 1 else ''}")
        for text, times in self.errors.most_common():
            say(f"  {times} × {text}")

    def all_are_there(self) -> bool:
        """Prints how many were acknowledged, and each that is lost."""
        printed = (output([*self.etcdctl, "--command-timeout=30s", "get", f"{self.prefix}/", "--prefix"]) or "").splitlines()
        # Keys and values, on a line each.
        found = dict(zip(printed[::2], printed[1::2]))
        lost = [key for key, value in self.acknowledged.items() if found.get(key) != value]
        for key in lost:
            say(f"LOST: {key}")
        say(f"{len(self.acknowledged)} of {self.tried} writes were acknowledged, {len(lost)} of them lost")
        return not lost
