"""The work during which calls fail. `prepare` runs once; each trial gets a copy of the files that it leaves."""

import contextlib
import copy
import pathlib
import shutil
from collections.abc import Iterator

from disk_trial import KEYS, LONG, Record, Trial
from etcdtest import paths
from etcdtest.cluster import patiently
from etcdtest.faultycalls import FAULTS, Fault, Injector
from etcdtest.machine import mounted
from etcdtest.pair import answer
from etcdtest.powerdisk import PowerDisk
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.utl import restore, run
from etcdtest.waiting import PATIENCE

QUICK_ELECTION = ["--heartbeat-interval=10", "--election-timeout=100"]
SHORT_LOG = ["--snapshot-count=4", "--snapshot-catchup-entries=1", "--max-wals=1", "--max-snapshots=1"]


def copy_files(source: pathlib.Path, target: pathlib.Path) -> None:
    run("cp", "-aT", "--sparse=always", source, target)


class Scenario:
    """Calls fail on the files below `disk`. `other` is a second member, whose disk is sound."""

    flags: list[str] = []

    def __init__(self, folder: pathlib.Path, launcher: pathlib.Path):
        self.folder, self.launcher = folder, launcher
        self.disk, self.template = folder / "disk", folder / "template"
        self.template.mkdir()
        self.member = Server(paths.OURS, directory=folder, security=False)
        self.member.data = self.disk / "data"
        self.other = Server(paths.OURS, security=False)
        self.record = Record()

    @contextlib.contextmanager
    def prepared(self) -> Iterator["Scenario"]:
        with self.other:
            with self.trial() as trial:
                self.prepare(trial)
                trial.stop()
                self.record = trial.record
                copy_files(self.disk, self.template)
            yield self
        shutil.rmtree(self.template)

    @contextlib.contextmanager
    def trial(self, fault: Fault = FAULTS[0], number: int = 0) -> Iterator[Trial]:
        with contextlib.ExitStack() as stack:
            self.disk.mkdir()
            stack.callback(shutil.rmtree, self.disk)
            power = stack.enter_context(PowerDisk(self.disk)) if fault.cuts_power else None
            copy_files(self.template, self.disk)
            if power:
                power.sync()
            self.member.flags = list(self.flags)
            self.member.log_path.write_text("")
            injector = stack.enter_context(Injector(self.launcher, self.disk, fault, number))
            yield stack.enter_context(contextlib.closing(Trial(self.member, copy.deepcopy(self.record), injector, power)))

    def prepare(self, trial: Trial) -> None:
        trial.start()
        self.fill(trial)

    def fill(self, trial: Trial) -> None:
        trial.write(KEYS)
        trial.write(KEYS[:4], LONG)
        trial.write(KEYS[2:], deletes=[0])
        trial.write([0], LONG, deletes=[11])

    def run(self, trial: Trial) -> None:
        """Arms the fault, does the work, and leaves the member started."""
        raise NotImplementedError


class Founding(Scenario):
    def prepare(self, trial):
        trial.start()
        trial.stop()
        shutil.rmtree(self.member.data)

    def run(self, trial):
        trial.arm()
        trial.start()
        trial.write(KEYS)


class Commits(Scenario):
    flags = ["--backend-batch-limit=1"]

    def run(self, trial):
        trial.start()
        trial.arm()
        trial.write(KEYS[4:8])
        trial.write([3, 4], LONG, deletes=[1])
        # A snapshot waits for the commit.
        trial.record.compare_snapshot(trial.save(self.folder / "early.db"))
        trial.write([5], LONG, deletes=[3])
        trial.record.compare_snapshot(trial.save(self.folder / "early.db"))


class Compaction(Scenario):
    flags = ["--compaction-batch-limit=12", "--compaction-sleep-interval=1ms"]

    def run(self, trial):
        trial.start()
        trial.arm()
        trial.compact()


class Defragmentation(Scenario):
    def run(self, trial):
        trial.start()
        trial.write([3], LONG)
        trial.arm()
        trial.call("Defragment")


class Rotation(Scenario):
    """A start, a new segment, a Raft snapshot, and the purge of the old segment and snapshot."""

    flags = SHORT_LOG

    def prepare(self, trial):
        trial.start()
        # A segment has 64,000,000 bytes.
        for _ in range(63):
            trial.write(padding=1_010_000)
        self.fill(trial)

    def run(self, trial):
        [first] = self.member.data.glob("member/wal/*.wal")
        trial.arm()
        trial.start()
        trial.write([1], padding=500_000)
        trial.wait(lambda: not first.exists() or trial.write([3]), "the purge of the first segment")


class Installation(Scenario):
    """The member has missed entries that the leader no longer has. It is a learner, so the leader needs no third member."""

    def prepare(self, trial):
        self.other.name, self.other.flags = "leader", SHORT_LOG
        with self.leading(trial) as leader:
            leader.write([*KEYS, 50])
            patiently(lambda: leader.client.call("MemberAdd", peerURLs=[self.member.peer_url], isLearner=True))
            cluster = f"leader={self.other.peer_url},default={self.member.peer_url}"
            self.flags = self.member.flags = [f"--initial-cluster={cluster}", "--initial-cluster-state=existing"]
            trial.start()
            trial.catch_up()
            trial.stop()
            leader.write(deletes=[50])
            self.fill(leader)
            saved = self.other.log().count("saved snapshot")
            leader.wait(lambda: self.other.log().count("saved snapshot") > saved + 1 or leader.write(), "the leader's snapshots")
            leader.stop()
        self.other.flags = ["--strict-reconfig-check=false"]
        copy_files(self.other.data, self.other.directory / "template")

    @contextlib.contextmanager
    def leading(self, trial):
        with contextlib.closing(Trial(self.other, trial.record, trial.injector, None)) as leader:
            leader.start()
            yield leader

    def run(self, trial):
        self.other.kill()
        shutil.rmtree(self.other.data)
        copy_files(self.other.directory / "template", self.other.data)
        self.other.prefix = []
        self.other.start()
        trial.arm()
        trial.start()
        trial.catch_up()
        trial.injector.is_armed = False
        assert trial.injector.failed or "saved the leader's snapshot" in self.member.log()
        # Only a voter takes the requests of the checks.
        with contextlib.closing(Client(self.other.address)) as leader:
            trial.wait(lambda: self.promote(leader), "the promotion")
        trial.wait(lambda: not trial.call("Status").isLearner, "the member to know of its promotion")

    def promote(self, leader: Client) -> bool:
        learners = [one.ID for one in leader.call("MemberList").members if one.isLearner]
        if learners:
            answer(lambda: leader.call("MemberPromote", ID=learners[0]))
        return not learners


class Import(Scenario):
    def prepare(self, trial):
        self.member.flags = [*QUICK_ELECTION, "--snapshot-count=4"]
        trial.start(paths.REFERENCE)
        self.fill(trial)

    def run(self, trial):
        trial.arm()
        trial.start()


class Migrate(Scenario):
    flags = ["--max-cluster-version=3.5"]

    def run(self, trial):
        trial.arm()
        trial.command(paths.OUR_UTL, "migrate", "--data-dir", self.member.data, "--target-version=3.5", done="is the data directory of a Go etcd")
        self.member.flags = QUICK_ELECTION
        trial.start(paths.REFERENCE)
        trial.compare()
        trial.write([3])
        trial.stop()
        self.member.flags = self.flags
        trial.start()


class Restore(Scenario):
    def prepare(self, trial):
        super().prepare(trial)
        self.snapshot = trial.save(self.folder / "snapshot.db")
        trial.stop()
        shutil.rmtree(self.member.data)

    def run(self, trial):
        trial.arm()
        trial.command(
            paths.OUR_UTL, "snapshot", "restore", self.snapshot, "--data-dir", self.member.data, *self.member.founding_flags(),
            "--initial-advertise-peer-urls", self.member.peer_url, done="not empty")
        trial.record.revision += 1_000_000_000
        trial.start()


class Save(Restore):
    """`etcdctl snapshot save` replaces an earlier file, which must stay whole until then."""

    def prepare(self, trial):
        super().prepare(trial)
        restore(paths.OUR_UTL, self.snapshot, self.other, "--bump-revision=0")
        self.other.start()
        (self.disk / "saved.db").write_bytes(b"earlier")

    def run(self, trial):
        file = self.disk / "saved.db"
        trial.arm()
        trial.command(
            paths.ETCDCTL, "--endpoints", self.other.endpoint, f"--dial-timeout={PATIENCE}s", "snapshot", "save", file,
            between=lambda: file.read_bytes() == b"earlier" or trial.record.compare_snapshot(file))
        restore(paths.OUR_UTL, file, self.member, "--bump-revision=0")
        trial.start()


class Backup(Save):
    """The first backup in a new folder, with its trial restore."""

    def words(self) -> list:
        return [paths.BACKUP, "--once", "--endpoints", self.other.endpoint, "--to", self.disk / "backups"]

    def backups(self) -> list[pathlib.Path]:
        return sorted(self.disk.glob("backups/etcd-*.db"))

    def check_backups(self) -> None:
        for backup in self.backups():
            self.record.compare_snapshot(backup)

    def run(self, trial):
        before = self.backups()
        trial.arm()
        trial.command(*self.words(), between=self.check_backups)
        self.check_backups()
        assert set(self.backups()) - set(before), "exit status 0, and no new backup"
        run(paths.BACKUP, "fetch", "--to", self.disk / "backups", self.folder / "fetched.db")
        restore(paths.OUR_UTL, self.folder / "fetched.db", self.member, "--bump-revision=0")
        trial.start()


class Retention(Backup):
    """Of three old backups, two are to go. The trial restore is on another file system, so the new backup is copied."""

    @contextlib.contextmanager
    def prepared(self):
        with mounted(self.folder / "work"), super().prepared():
            yield self

    def words(self):
        return [*super().words(), "--work-dir", self.folder / "work", "--keep-hourly=0", "--keep-daily=0", "--keep-weekly=2"]

    def prepare(self, trial):
        super().prepare(trial)
        run(*self.words())
        [made] = self.backups()
        self.old = [made.with_name(f"etcd-2024-01-0{day}T{made.name.partition('T')[2]}") for day in (1, 2, 3)]
        for old in self.old:
            shutil.copy(made, old)
        made.unlink()

    def check_backups(self):
        super().check_backups()
        assert self.old[-1].exists(), "a backup that is to be kept is gone"

    def run(self, trial):
        super().run(trial)
        # A power cut may bring a removed backup back, whole. The next run removes it again.
        if trial.power:
            run(*self.words())
        assert not any(old.exists() for old in self.old[:-1]), "exit status 0, and a superfluous backup is left"


SCENARIOS = [Founding, Commits, Compaction, Defragmentation, Rotation, Installation, Import, Restore, Migrate, Save, Backup, Retention]
