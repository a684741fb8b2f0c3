"""One history: a member, two recorders on one folder, and random steps of clients, faults and operators."""

import collections
import contextlib
import json
import pathlib
import random
import re
import shutil
import subprocess
import time

import grpc

from etcdtest import paths
from etcdtest.backup import Recorder
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.utl import restore, save
from etcdtest.waiting import PATIENCE, until

from .record import Copy, Record
from .state import State

STEPS = 14
# The default keeps all of so short a history. The other one removes as much as it may.
POLICIES = ([], ["--keep-hourly=1", "--keep-daily=0", "--keep-weekly=0", "--keep-changes=3s"])
# Of warnings, for the statistics of a run.
TOPICS = ("users", "leases", "pause", "recorded up to", "no changes are recorded", "lost data", "damaged")
KEYS = [b"/k%d" % number for number in range(5)]


class History(contextlib.ExitStack):
    def __init__(self, seed: int, directory: pathlib.Path) -> None:
        super().__init__()
        self.dice, self.directory, self.folder = random.Random(seed), directory, directory / "backups"
        self.is_official = seed % 2 == 1
        flags = ["--bcrypt-cost=4", "--heartbeat-interval=20", "--election-timeout=200"]
        self.member = self.enter_context(Server(paths.REFERENCE if self.is_official else paths.OURS, flags=flags, security=False))
        self.policy = self.dice.choice(POLICIES)
        self.recorders = [
            self.enter_context(Recorder(self.member.address, self.folder, f"--work-dir={directory}/work{number}", *self.policy))
            for number in range(2)]
        self.record, self.diary, self.outcomes = Record(), [f"official: {self.is_official}, policy: {self.policy}"], collections.Counter()
        self.client: Client | None = None
        self.callback(lambda: self.client and self.client.close())
        self.began, self.refusal, self.has_damage = int(time.time()), "", False
        # Earlier volumes and snapshots, to which the cluster may go back.
        self.volumes: list[pathlib.Path] = []
        self.snapshots: list[pathlib.Path] = []
        # A second at the end of each lost history that was recorded whole, and its state.
        self.ends: list[tuple[int, State]] = []

    def note(self, text: str) -> None:
        self.diary.append(f"{time.time():.3f} {text}")

    def report(self) -> str:
        files = sorted(path.name for path in self.folder.rglob("etcd-*"))
        return "\n".join([*self.diary, *files, *(one.log_path.read_text()[-6000:] for one in self.recorders if one.process)])

    def run(self) -> None:
        self.start_member(time.time())
        self.recorders[0].start().wait_backups()
        steps = {
            self.write: 8, self.change_users: 3, self.next_second: 3, self.toggle_recorder: 5, self.restart_member: 1, self.compact: 1,
            self.keep_volume: 2, self.keep_snapshot: 2, self.lose_data: 3, self.back_up_once: 2, self.damage_file: 0.5, self.check_some: 1}
        for step in self.dice.choices(list(steps), list(steps.values()), k=STEPS):
            self.note(f"{step.__name__} at revision {self.record.last.revision}")
            step()
        if not self.recorders[0].running():
            self.recorders[0].start()
        self.change("Put", key=b"/last")
        self.check_all()

    # What clients do.

    def change(self, method: str, **fields: object) -> None:
        since = time.time()
        try:
            self.client.call(method, **fields)
        except grpc.RpcError as error:
            # Such as a user who exists already.
            assert error.code() in (grpc.StatusCode.FAILED_PRECONDITION, grpc.StatusCode.NOT_FOUND, grpc.StatusCode.OUT_OF_RANGE), error
        self.record.add(State.of_cluster(self.client), since)

    def write(self) -> None:
        """Few keys and values, so that different histories come to have revisions that look the same."""
        dice = self.dice
        for _ in range(dice.randint(1, 4)):
            key, lease = dice.choice(KEYS), dice.randint(1, 3)
            method, fields = dice.choice([
                *[("Put", {"key": key, "value": dice.choice([b"a", b"b"])})] * 3, ("Put", {"key": key, "lease": lease}),
                ("DeleteRange", {"key": key, "range_end": dice.choice([b"", b"/l"])}),
                ("Txn", {"success": [{"request_put": {"key": name}} for name in dice.sample(KEYS, 2)]}),
                ("LeaseGrant", {"ID": lease, "TTL": 3000 + lease}), ("LeaseRevoke", {"ID": lease})])
            if fields.get("lease"):
                self.change("LeaseGrant", ID=lease, TTL=3000 + lease)
            self.change(method, **fields)
        if dice.random() < 0.7:
            self.change("Put", key=b"/heartbeat", value=b"alive")

    def change_users(self) -> None:
        user, role = self.dice.choice(["ann", "bob"]), self.dice.choice(["reader", "writer"])
        if user in self.record.last.users[0] and self.dice.random() < 0.6:
            return self.change("UserDelete", name=user)
        self.change("UserAdd", name=user, password="secret")
        self.change("RoleAdd", name=role)
        self.change("RoleGrantPermission", name=role, perm={"key": self.dice.choice(KEYS)})
        self.change("UserGrantRole", user=user, role=role)

    def compact(self) -> None:
        self.change("Compact", revision=self.record.last.revision, physical=True)

    def next_second(self) -> int:
        """Returns the second that has ended."""
        second = int(time.time())
        until(lambda: time.time() >= second + 1, "the next second")
        return second

    # What happens to the member.

    def start_member(self, since: float) -> None:
        self.member.start()
        if self.client:
            self.client.close()
        self.client = Client(self.member.address)
        self.record.add(until(lambda: State.of_cluster(self.client), self.member.log_tail), since)

    def restart_member(self) -> None:
        self.member.kill()
        self.next_second()
        self.start_member(time.time())

    def keep_volume(self) -> None:
        self.member.stop()
        self.volumes.append(self.directory / f"volume{len(self.volumes)}")
        subprocess.run(["cp", "-a", "--sparse=always", self.member.data, self.volumes[-1]], check=True)
        self.start_member(time.time())

    def keep_snapshot(self) -> None:
        self.snapshots.append(save(self.member, self.directory / f"saved{len(self.snapshots)}.db"))

    def lose_data(self) -> None:
        """The member comes back with the same ids: empty, from an earlier volume, or restored."""
        end = None
        if any(one.running() for one in self.recorders) and self.dice.random() < 0.6:
            self.wait_recorded()
            end = (self.next_second(), self.record.last)
        if self.dice.random() < 0.5:
            for recorder in self.recorders:
                recorder.stop()
        since = time.time()
        self.member.kill()
        shutil.rmtree(self.member.data)
        source = self.dice.choice([None, *self.volumes[-2:], *self.snapshots[-2:]])
        self.note(f"the member comes back from {source and source.name}")
        if source in self.volumes:
            subprocess.run(["cp", "-a", "--sparse=always", source, self.member.data], check=True)
        elif source:
            same_revision = [] if self.is_official else ["--bump-revision=0"]
            bump = self.dice.choice([[], same_revision, ["--bump-revision=5", "--mark-compacted"]])
            restore(paths.ETCDUTL if self.is_official else paths.OUR_UTL, source, self.member, *bump)
        self.start_member(since)
        states = [self.record.last]
        self.write()
        states += [one.state for one in self.record.entries if one.since >= since]
        # A history has not ended if the cluster has its last revision with the same keys again.
        if end and (end[1].revision, end[1].keys) not in [(state.revision, state.keys) for state in states]:
            self.ends.append(end)

    # What happens to the backups.

    def toggle_recorder(self) -> None:
        recorder = self.dice.choice([*self.recorders, self.recorders[0]])
        action = self.dice.choice([recorder.stop, recorder.kill]) if recorder.running() else recorder.start
        self.note(f"recorder {self.recorders.index(recorder)}: {action.__name__}")
        action()

    def back_up_once(self) -> None:
        done = self.command("--once", f"--endpoints={self.member.address}", f"--work-dir={self.directory}/work", *self.policy)
        assert done.returncode == 0, done.stderr

    def damage_file(self) -> None:
        with contextlib.suppress(FileNotFoundError), self.dice.choice(sorted(self.folder.rglob("etcd-*"))).open("r+b") as file:
            self.note(f"{file.name} is damaged")
            content = file.read()
            file.seek(len(content) // 2)
            file.write(bytes([content[len(content) // 2] ^ 1]))
        self.ends, self.has_damage = [], True
        # The recorder has checked that file already. A new snapshot is what the manual advises.
        self.back_up_once()

    # The checks.

    def command(self, *words: object) -> subprocess.CompletedProcess:
        done = subprocess.run([paths.BACKUP, *map(str, words), f"--to={self.folder}"], capture_output=True, text=True, timeout=PATIENCE)
        assert done.returncode in (0, 1), done
        return done

    def fetch(self, *flags: str, revision: int | None = None, second: int | None = None) -> Copy | None:
        """Nothing if it is refused. Every copy is judged."""
        path = self.directory / "copy.db"
        path.unlink(missing_ok=True)
        flags = [*flags, *([f"--at=revision:{revision}"] if revision else [f"--at=@{second}"] if second else [])]
        done = self.command("fetch", path, *flags)
        if done.returncode != 0:
            self.outcomes["refused"] += 1
            self.refusal = done.stderr
            return None
        warnings = "\n".join(line for line in done.stderr.splitlines() if line.startswith("Warning:"))
        copy = Copy(State.of_snapshot(path), warnings, done.stdout + done.stderr)
        complaint = self.record.complaint(copy, revision, second)
        assert not complaint, f"fetch {' '.join(flags)}: {complaint}\n{copy.output}"
        self.outcomes["warned" if warnings else "exact"] += 1
        self.outcomes.update(topic for topic in TOPICS if topic in warnings)
        return copy

    def fetch_after_empty_start(self) -> Copy | None:
        """Follows the advice of the last refusal, if that was about a history that began empty."""
        advice = re.search(r"for the newest state, take (--\w+) ([\w.-]+)", self.refusal)
        return advice and self.fetch(*advice.groups())

    def wait_recorded(self) -> None:
        """Unlike `until`, it lets the verdict on a wrong copy end the test."""
        end = time.monotonic() + PATIENCE
        while not (copy := self.fetch() or self.fetch_after_empty_start()) or copy.state != self.record.last:
            assert time.monotonic() < end, f"the newest backup is not {self.record.last}: {copy or self.refusal}"
            time.sleep(0.5)

    def check_some(self) -> None:
        self.fetch()
        self.fetch(second=int(time.time()) - 1)
        self.fetch(revision=self.dice.choice(self.record.entries).state.revision)

    def check_all(self) -> None:
        self.wait_recorded()
        seconds = range(self.began, self.next_second() + 1)
        for recorder in self.recorders:
            recorder.stop()
        for second in self.dice.sample(seconds, min(len(seconds), 20)):
            self.fetch(second=second)
        for revision in sorted({entry.state.revision for entry in self.record.entries}):
            self.fetch(revision=revision)
        for backup in json.loads(self.command("list", "-w", "json").stdout):
            self.fetch(f"--at={backup['name']}")
        verified = self.command("list", "--verify")
        assert self.has_damage or verified.returncode == 0, verified.stderr
        for second, state in self.ends:
            copy = self.fetch(second=second)
            assert copy and copy.state == state, f"the end of a lost history, at {second}, is gone: {state}\n{copy or self.refusal}"
