"""A member with the calls that the tests of `etcdctl export`, `import` and `undo` share."""

import contextlib
import json
import os
import pty
import subprocess
from collections.abc import Iterator

from . import ctl, paths
from .certificates import Security
from .rpc import Client, kv
from .server import Server
from .waiting import PATIENCE, until

KINDS = {"ours": paths.OURS, "official": paths.REFERENCE}


class Store(Server):
    def __init__(self, kind: str = "ours", *flags: str, security: Security | None = None) -> None:
        super().__init__(KINDS[kind], label=kind, flags=["--heartbeat-interval=10", "--election-timeout=100", *flags], security=security)
        self.start()
        self.client = self.connect()

    def connect(self) -> Client:
        return Client(self.address, credentials=self.security and self.security.credentials)

    def close(self) -> None:
        self.client.close()
        super().close()

    def emptied(self) -> "Store":
        self.client.call("DeleteRange", key=b"\0", range_end=b"\0")
        return self

    def put(self, pairs: dict[bytes, bytes], lease: int = 0) -> int:
        """Returns the revision after it."""
        puts = [kv.RequestOp(request_put=kv.PutRequest(key=key, value=value, lease=lease)) for key, value in pairs.items()]
        for start in range(0, len(puts), 128):
            self.client.call("Txn", success=puts[start:start + 128])
        return self.revision

    def delete(self, prefix: bytes) -> int:
        return self.client.call("DeleteRange", key=prefix, range_end=prefix[:-1] + bytes([prefix[-1] + 1])).header.revision

    def grant(self) -> int:
        return self.client.call("LeaseGrant", TTL=3600).ID

    @property
    def revision(self) -> int:
        return self.client.call("Range", key=b"\0").header.revision

    @property
    def pairs(self) -> dict[bytes, bytes]:
        return {pair.key: pair.value for pair in self.client.call("Range", key=b"\0", range_end=b"\0").kvs}

    @property
    def leases(self) -> dict[bytes, int]:
        return {pair.key: pair.lease for pair in self.client.call("Range", key=b"\0", range_end=b"\0").kvs}

    def command(self, words: tuple[object, ...], address: str | None = None) -> list[str | bytes]:
        options = [f"--endpoints={address or self.address}", "--command-timeout=60s", "--dial-timeout=60s", "--keepalive-timeout=60s"]
        if self.security:
            options += [f"--{name.removeprefix('ETCDCTL_').lower()}={path}" for name, path in self.security.variables.items()]
        return [str(paths.ETCDCTL), *options, *(word if isinstance(word, bytes) else str(word) for word in words)]

    def run(self, *words: object, status: int = 0, stdin: bytes = b"", address: str | None = None) -> str:
        """Standard output, and after a failure standard error too."""
        done = subprocess.run(self.command(words, address), input=stdin, capture_output=True, timeout=PATIENCE, env=ctl.environment())
        assert done.returncode == status, done
        return (done.stdout + (done.stderr if status else b"")).decode()

    def warnings(self, *words: object, stdin: bytes = b"") -> str:
        """Standard error of a command that succeeds."""
        done = subprocess.run(self.command(words), input=stdin, capture_output=True, timeout=PATIENCE, env=ctl.environment())
        assert done.returncode == 0, done
        return done.stderr.decode()

    def report(self, *words: object, stdin: bytes = b"") -> dict:
        return json.loads(self.run(*words, "-w", "json", stdin=stdin))

    @contextlib.contextmanager
    def asked(self, *words: object, answer: bytes = b"y\n", status: int = 0) -> Iterator[list[str]]:
        """The body runs while the command waits for its answer on a terminal. Afterwards the list has all that it printed."""
        keyboard, terminal = pty.openpty()
        log, printed = self.directory / "printed", []
        with open(log, "wb") as file:
            process = subprocess.Popen(self.command(words), stdin=terminal, stdout=file, stderr=file, env=ctl.environment())
        try:
            until(lambda: "[y/N]" in log.read_text(), log.read_text, pause=0.01)
            yield printed
            os.write(keyboard, answer)
            assert process.wait(PATIENCE) == status, log.read_text()
            printed += log.read_text().splitlines()
        finally:
            process.kill()
            process.wait()
            os.close(keyboard)
            os.close(terminal)


def numbered(prefix: bytes, count: int, value: bytes = b"v") -> dict[bytes, bytes]:
    return {prefix + b"%06d" % number: value + b"%d" % number for number in range(count)}


def keys(entries: list[dict]) -> list[str]:
    """Of a list in a report."""
    return [entry["key"] for entry in entries]
