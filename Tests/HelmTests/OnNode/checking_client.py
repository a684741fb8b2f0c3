"""A client of the Service that writes one new key after the other, and remembers which were acknowledged."""

import base64
import contextlib
import http.client
import itertools
import json
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Callable

from etcdtest.waiting import until


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


class CheckingClient:
    def __init__(self):
        self.address = ""
        self.password = ""
        self.token = ""
        # The key, its revision and the time.
        self.acknowledged: list[tuple[str, int, float]] = []
        self.faults: list[str] = []
        self.turn = threading.Lock()
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self._write, daemon=True)
        self.thread.start()

    def post(self, path: str, body: dict, token: str = "", timeout: float = 10, address: str = "") -> dict:
        headers = {"Authorization": token} if token else {}
        request = urllib.request.Request(f"http://{address or self.address}:2379/v3/{path}", json.dumps(body).encode(), headers)
        with urllib.request.urlopen(request, timeout=timeout) as response:
            return json.load(response)

    def call(self, path: str, body: dict, **options) -> dict:
        if self.password and not self.token:
            self.token = self.post("auth/authenticate", {"name": "root", "password": self.password}, **options)["token"]
        try:
            return self.post(path, body, self.token, **options)
        except (urllib.error.HTTPError, TimeoutError):
            self.token = ""
            raise

    def _write(self) -> None:
        for number in itertools.count():
            if self.ended.wait(0.2):
                return
            key = encoded(f"written/{number}")
            with self.turn, contextlib.suppress(OSError, http.client.HTTPException):
                if not self.address:
                    continue
                revision = int(self.call("kv/put", {"key": key}, timeout=1)["header"]["revision"])
                if self.acknowledged and revision <= self.revision:
                    self.faults.append(f"the revision went from {self.revision} to {revision}")
                self.acknowledged.append((key, revision, time.monotonic()))

    @property
    def revision(self) -> int:
        return self.acknowledged[-1][1]

    def paused(self):
        return self.turn

    def disconnect(self) -> None:
        """Waits for the current write, and stops writing until `address` is set again."""
        with self.turn:
            self.address = ""

    def forget_after(self, revision: int) -> set[str]:
        """Returns the keys that must be gone."""
        later = {key for key, written, _ in self.acknowledged if written > revision}
        self.acknowledged = [write for write in self.acknowledged if write[0] not in later]
        self.token = ""
        return later

    def await_writes(self, count: int = 1) -> None:
        wanted = len(self.acknowledged) + count
        until(lambda: len(self.acknowledged) >= wanted, "the Service takes writes")

    def keys(self, address: str | Callable[[], str] = "") -> set[str]:
        """A function in place of the address is called for each attempt, because a pod's address changes when its node restarts."""
        locate = address if callable(address) else lambda: address
        everything = {"key": encoded("written/"), "range_end": encoded("written0"), "keys_only": True}
        answer = until(lambda: self.call("kv/range", everything, address=locate()), lambda: f"{locate()} answers", pause=0.5)
        return {row["key"] for row in answer.get("kvs", [])}

    def check(self, addresses: list[str | Callable[[], str]]) -> None:
        expected = {key for key, _, _ in self.acknowledged}
        for address in addresses:
            assert expected - self.keys(address) == set(), f"{address} lacks acknowledged writes"
        assert self.faults == []

    def longest_pause(self, since: float) -> float:
        times = [since, *(at for _, _, at in self.acknowledged if at > since), time.monotonic()]
        return max(later - earlier for earlier, later in itertools.pairwise(times))

    def close(self) -> None:
        self.ended.set()
        self.thread.join()
