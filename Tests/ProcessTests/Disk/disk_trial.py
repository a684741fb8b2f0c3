"""One run of a scenario with one fault: the member, the record of what it has acknowledged, and the checks."""

import dataclasses
import hashlib
import pathlib
import random
import signal
import subprocess

import grpc

from etcdtest import bolt, ops, paths
from etcdtest.faultycalls import Injector
from etcdtest.powerdisk import PowerDisk
from etcdtest.rpc import Client, mvcc
from etcdtest.server import NotReady, Server
from etcdtest.waiting import PATIENCE, until

SHORT, LONG = 200, 20_000
KEYS = range(12)


class WrongData(AssertionError):
    """The data differs from what was acknowledged."""


@dataclasses.dataclass
class Record:
    """For each key: the revisions of its creation and last change, its version, and the digest of its value."""

    revision: int = 1
    rows: dict[bytes, tuple] = dataclasses.field(default_factory=dict)

    def note(self, changes: dict[bytes, bytes | None]) -> None:
        self.revision += 1
        for key, value in changes.items():
            created, _, version, _ = self.rows.pop(key, (self.revision, 0, 0, ""))
            if value is not None:
                self.rows[key] = (created, self.revision, version + 1, hashlib.sha1(value).hexdigest())

    def compare(self, what: str, revision: int, rows) -> None:
        found = {row.key: (row.create_revision, row.mod_revision, row.version, hashlib.sha1(row.value).hexdigest()) for row in rows}
        if (revision, found) != (self.revision, self.rows):
            wrong = sorted(key for key in self.rows if found.get(key) != self.rows[key])
            back = sorted(found.keys() - self.rows.keys())
            raise WrongData(f"{what} is at revision {revision} of {self.revision}; lost or changed: {wrong}; deleted and back: {back}")

    def compare_snapshot(self, path: pathlib.Path) -> None:
        content = path.read_bytes()
        assert hashlib.sha256(content[:-32]).digest() == content[-32:], f"{path.name} is incomplete"
        rows, revision = {}, 1
        for place, stored in sorted(bolt.buckets(path)["key"].items()):
            row, revision = mvcc.KeyValue.FromString(stored), int.from_bytes(place[:8], "big")
            rows[row.key] = row
            if place[17:] == b"t":
                del rows[row.key]
        # A restore that raises the revision writes a row without a key.
        rows.pop(b"", None)
        self.compare(path.name, revision, rows.values())


class Trial:
    """Acts as client and as service manager. Only the process that met the fault may end or return an error."""

    def __init__(self, member: Server, record: Record, injector: Injector, power: PowerDisk | None):
        self.member, self.record, self.injector, self.power = member, record, injector, power
        self.client: Client | None = None
        self.was_reported = False

    def close(self) -> None:
        self.member.kill()
        if self.client:
            self.client.close()

    def arm(self) -> None:
        self.injector.is_armed = True

    def _ended(self, process: subprocess.Popen, output: str) -> None:
        status = process.returncode
        assert process.pid == self.injector.victim, f"exit status {status} without a fault:\n{output}"
        assert status == -signal.SIGKILL if self.injector.fault.kills else status > 0, f"exit status {status} after the fault:\n{output}"
        self.was_reported = True
        if self.power and self.injector.fault.kills:
            self.power.cut()

    def start(self, binary: pathlib.Path = paths.OURS) -> None:
        self.close()
        self.member.binary, self.member.prefix = binary, self.injector.prefix if binary == paths.OURS else []
        self.client = Client(self.member.address)
        try:
            self.member.start()
        except NotReady:
            if not self.revive():
                raise

    def revive(self) -> bool:
        if self.member.running():
            return False
        self._ended(self.member.process, self.member.log_tail(4))
        self.start()
        return True

    def stop(self) -> None:
        self.client.close()
        if self.member.stop() not in (0, -signal.SIGTERM):
            self._ended(self.member.process, self.member.log_tail(4))

    def cut_power(self) -> None:
        self.close()
        self.power.cut()

    def command(self, *words, done: str | None = None, between=lambda: None) -> None:
        """Repeats the command if it fails. The repetition may refuse with the text `done`: the work must then be complete, as after status 0."""
        for is_repeated in (False, True):
            with subprocess.Popen([*self.injector.prefix, *words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
                try:
                    output = process.communicate(timeout=PATIENCE)[0]
                finally:
                    process.kill()
            if process.returncode == 0:
                if self.power:
                    self.power.cut()
                break
            if is_repeated and done and done in output:
                break
            self._ended(process, output)
            between()
        self.injector.is_armed = False

    def wait(self, attempt, what: str):
        """Repeats `attempt` until it returns something, and restarts the member if it ends."""
        errors = [""]

        def once():
            try:
                self.revive()
                return attempt()
            except grpc.RpcError as error:
                errors.append(error.details())
                # A busy machine causes such errors too.
                is_passing = error.code() in (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED)
                self.was_reported |= not is_passing
                return None if is_passing or self.member.process.pid == self.injector.victim else error
            except AssertionError as error:
                return error
        result = until(once, lambda: f"{what}: {errors[-1]}\n{self.member.log_tail(4)}", pause=0.01)
        if isinstance(result, Exception):
            raise result
        return result

    def call(self, method: str, **fields):
        return self.wait(lambda: self.client.call(method, **fields), method)

    def write(self, puts=(), size=SHORT, deletes=(), padding=0) -> None:
        """The comparison makes a repeated request take effect only once. `padding` bytes reach only the log."""
        dice = random.Random(self.record.revision)
        changes = {b"key/%d" % key: dice.randbytes(size) for key in puts} | {b"key/%d" % key: None for key in deletes} | {b"writes": b""}
        _, _, version, _ = self.record.rows.get(b"writes", (0, 0, 0, ""))
        answer = self.call(
            "Txn", compare=[ops.compare("VERSION", "EQUAL", b"writes", version)],
            success=[ops.delete(key) if value is None else ops.put(key, value) for key, value in changes.items()],
            failure=[ops.get(b"p" * (padding + 1))])
        self.record.note(changes)
        if answer.header.revision != self.record.revision:
            raise WrongData(f"a write was answered at revision {answer.header.revision} of {self.record.revision}")

    def compact(self) -> None:
        def attempt():
            try:
                return self.client.call("Compact", revision=self.record.revision, physical=True)
            except grpc.RpcError as error:
                # An attempt without an answer has taken effect.
                if error.code() == grpc.StatusCode.OUT_OF_RANGE and "compacted" in error.details():
                    return True
                raise
        self.wait(attempt, "a compaction")

    def catch_up(self) -> None:
        self.wait(lambda: self.call("Range", key=b"a", serializable=True).header.revision >= self.record.revision, "the leader's revision")

    def compare(self) -> None:
        answer = self.call("Range", key=b"\0", range_end=b"\0")
        self.record.compare("the member", answer.header.revision, answer.kvs)

    def save(self, path: pathlib.Path) -> pathlib.Path:
        path.write_bytes(self.wait(lambda: b"".join(part.blob for part in self.client.snapshot()), "a snapshot"))
        return path

    def go_on_and_check(self) -> None:
        """A member that has survived works on before it restarts, because a restart could repair what it has forgotten."""
        self.injector.is_armed = False
        self.compare()
        self.write([100], LONG, deletes=KEYS[::2])
        self.write([101])
        if self.power:
            self.cut_power()
            self.start()
            self.compare()
        self.compact()
        self.stop()
        self.start()
        self.compare()
        self.record.compare_snapshot(self.save(self.member.directory / "last.db"))
