"""What operators do, rightly or wrongly."""

import contextlib
import dataclasses
import itertools
import subprocess
import time

from etcdtest.certificates import Authority
from etcdtest.rpc import authpb

from .machine import Machine, Trouble
from .operation import EFFECT_SECONDS, Operation
from .record import Record
from .rules import complete, serving
from .session import Failed, failure
from .verdict import Rule
from .world import SPARE_AFTER_SECONDS


class AddLeftover(Operation):
    """The fourth member of an earlier cluster with the same flags still runs, and is added to this one as a learner."""

    def prepare(self) -> None:
        world, stray = self.world, self.world.joiner
        if stray.is_stray:
            return
        world.found(self.dice)
        world.join(stray)
        stray.wait_ready()
        if self.dice.random() < 0.5:
            world.promote(stray)
        stray.is_stray = stray.is_spoiled = True
        for machine in world.founders:
            machine.kill()
        for machine in world.founders:
            machine.wipe()
        world.listed = {}

    def begin(self) -> None:
        # This command can see the stray's data, and may refuse. The call below cannot.
        self.world.admin("add-learner", self.world.joiner.name)
        self.add()

    def end(self) -> None:
        """The cluster takes no member while a voter is missing, so the operator tries again when that may be over."""
        if self.add():
            time.sleep(EFFECT_SECONDS)

    def add(self) -> bool:
        world, stray = self.world, self.world.joiner
        serving.check_exits(world)
        if is_due := stray not in world.look() and stray.is_stray and world.healthy_voters == world.voters:
            world.insist("MemberAdd", peerURLs=[stray.peer_url], isLearner=True, done="already exists")
        # Its supervisor starts it again if it has ended.
        stray.boot()
        return is_due


class PromoteTwice(Operation):
    def begin(self) -> None:
        for verb in ("promote", "add-learner", "promote"):
            self.world.admin(verb, self.world.joiner.name)


class ReplaceOutOfOrder(Operation):
    """The spare is removed twice. Then the steps that add it again come in any order, and some of them twice."""

    def begin(self) -> None:
        world = self.world
        world.look()
        self.machine = world.spare
        self.machine.is_spoiled = True
        if entry := world.listed.get(self.machine):
            for _ in range(2):
                world.command("member", "remove", f"{entry.ID:x}")
        if self.machine in world.look():
            return
        steps = [self.add, self.add, self.start, self.start_empty, self.promote]
        self.dice.shuffle(steps)
        for step in steps:
            step()

    def add(self) -> None:
        self.world.command("member", "add", self.machine.name, "--learner", f"--peer-urls={self.machine.peer_url}")

    def start(self) -> None:
        serving.check_exits(self.world)
        self.machine.boot()

    def start_empty(self) -> None:
        self.machine.wipe()
        self.copies.forget_disk(self.machine.disk)
        self.world.prepare_to_join(self.machine)
        self.machine.boot()

    def promote(self) -> None:
        if entry := self.world.look().get(self.machine):
            self.world.command("member", "promote", f"{entry.ID:x}")


class StartTwice(Operation):
    """A second process is started with the flags of a member that runs. It gives up, and the first takes no harm."""

    def begin(self) -> None:
        if (machine := self.victim(ours=True)).running() and not machine.is_spoiled:
            with contextlib.suppress(subprocess.TimeoutExpired):
                done = subprocess.run(machine.arguments(), stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=5)
                self.note(f"the second process ends with {done.returncode}: {done.stderr.strip()[-300:]}")


class MaintainTwice(Operation):
    """The history is compacted, the databases are defragmented and the leader is moved, each twice and in any order."""

    def begin(self) -> None:
        world, heir = self.world, self.world.look().get(self.victim())
        commands = [("compaction", world.record.last().revision), ("defrag",), ("move-leader", f"{heir.ID if heir else 1:x}")] * 2
        self.dice.shuffle(commands)
        for command in commands:
            world.command(*command)


class Restore(Operation):
    """The cluster is restored from its newest backup, which discards the later writes."""

    def begin(self) -> None:
        world = self.world
        if not (backup := complete.check_backup(world, is_current=False)):
            return
        self.copies.backups.append(backup)
        flags = self.dice.choice([[], ["--bump-revision=0"], ["--bump-revision=1000000"]])
        serving.check_exits(world)
        before, owners = world.record, {machine: entry.ID for machine, entry in world.look().items() if machine.is_healthy}
        before.is_closed = True
        was_running = [machine for machine in world.machines if machine.running()]
        earlier = {machine: self.kept(machine) for machine in owners}
        is_done = world.admin("restore", backup.path, *flags).status == 0
        if is_done:
            for machine, member in owners.items():
                kept = min(self.kept(machine) - earlier[machine], default=machine.data / ".before-restore/nothing")
                self.copies.set_aside[kept] = before.writes(member)
            self.adopt(was_running)
        # Members end for a restore, also for one that fails later.
        for machine in was_running:
            with contextlib.suppress(subprocess.TimeoutExpired):
                machine.wait_exit(world.verdict.patience if is_done else 0)
            machine.boot()
        # The members have new ids, and none of them has acknowledged anything.
        writes = [dataclasses.replace(write, member=0) for write in before.writes(through=backup.revision)]
        world.record = Record(writes if is_done else before.writes())
        if is_done:
            for machine in world.founders:
                machine.boot()
            end = time.monotonic() + world.verdict.patience
            while world.reachable() and world.cluster_id == backup.cluster and time.monotonic() < end:
                world.look()
                time.sleep(0.1)

    def adopt(self, was_running: list[Machine]) -> None:
        """The founders are the voters again. The joiner is their learner if it ran, and else has no data."""
        world = self.world
        world.restores += 1
        for machine in world.machines:
            machine.is_stray = False
            machine.is_spoiled = machine is world.joiner and machine not in was_running

    @staticmethod
    def kept(machine: Machine) -> set:
        return set(machine.data.glob(".before-restore/*"))


class RestoreMember(Operation):
    """`etcd-admin restore-member` rebuilds a member from the newest backup, while the others serve."""

    def begin(self) -> None:
        world, machine = self.world, self.victim(loses_data=True)
        if not (backup := complete.check_backup(world, is_current=False)):
            return
        was_healthy, earlier = machine.is_healthy, Restore.kept(machine)
        writes = world.record.writes(world.listed[machine].ID) if machine in world.listed else []
        machine.is_spoiled = True
        if world.admin("restore-member", machine.name, backup.path).status != 0:
            return
        if was_healthy:
            self.copies.set_aside[min(Restore.kept(machine) - earlier, default=machine.data / ".before-restore/nothing")] = writes
        machine.kill()
        machine.is_spoiled = machine.is_stray = False
        machine.boot()


class ChangeUser(Operation):
    """A user gets another password, loses a role, or is deleted. What was taken away works nowhere afterwards, not even from a cache."""

    def begin(self) -> None:
        world = self.world
        self.user, self.token, self.restores = f"user{self.dice.randrange(1 << 30)}", "", world.restores
        self.change = self.dice.choice(["UserChangePassword", "UserRevokeRole", "UserDelete"])
        world.look()
        if not world.has_majority:
            return
        world.insist("UserAdd", name=self.user, password="old", done="already exists")
        world.insist("RoleAdd", name=self.user, done="already exists")
        world.insist("RoleGrantPermission", name=self.user, perm=authpb.Permission(permType=authpb.Permission.READ, key=b"secret"))
        world.insist("UserGrantRole", user=self.user, role=self.user)
        token = world.wait(self.log_in_and_read, f"{self.user} can read")
        watches = self.watch(token) if self.change != "UserChangePassword" else {}
        fields = {"UserChangePassword": {"password": "new"}, "UserRevokeRole": {"role": self.user}}.get(self.change, {})
        world.insist(self.change, name=self.user, **fields, done="not granted" if self.change == "UserRevokeRole" else "not found")
        self.note(f"{self.change} of {self.user}")
        self.token = token
        self.check_watches(watches)

    def watch(self, token: str) -> dict:
        """Watches of the user, at our healthy voters and through the proxies. A proxy may lead to the official etcd, which never ends one."""
        world, watches = self.world, {}
        for server in [one for one in world.healthy_voters if not one.is_official] + world.proxies * (not world.shape.official):
            session = world.session(server)
            with contextlib.suppress(Failed):
                watches[session] = session.watch_as(token, b"secret", world.verdict.patience)
        return watches

    def check_watches(self, watches: dict) -> None:
        """Each of them ends without the event of a write that follows the change."""
        self.world.insist("Put", key=b"secret", value=b"new")
        for session, responses in watches.items():
            with session:
                try:
                    complaint = "it gets an event" if any(response.events for response in itertools.islice(responses, 1)) else None
                except Failed as error:
                    complaint = "it does not end" if "DEADLINE_EXCEEDED" in str(error) else None
            if complaint:
                evidence = f"at {session.server.label}, after {self.change}: {complaint}"
                self.world.verdict.violate(Rule.COMPLETE, "a watch outlives its permission", evidence)

    def log_in_and_read(self) -> str:
        with self.world.session(self.world.healthy_voters[0]) as session:
            token = session.call_as("", "Authenticate", 5, name=self.user, password="old").token
            session.call_as(token, "Range", 5, key=b"secret")
        return token

    def check(self) -> None:
        def probe(server: Machine) -> None:
            with self.world.session(server) as session:
                if self.change != "UserRevokeRole" and not failure(session.call_as, "", "Authenticate", 1, name=self.user, password="old"):
                    self.world.verdict.violate(Rule.COMPLETE, "an old password works", f"at {server.label}, after {self.change}")
                if self.change != "UserChangePassword" and not failure(session.call_as, self.token, "Range", 1, key=b"secret"):
                    self.world.verdict.violate(Rule.COMPLETE, "a lost permission works", f"at {server.label}, after {self.change}")

        # A restore may bring the user back.
        if self.token and self.restores == self.world.restores:
            servers = [*(one for one in self.world.reachable() if not one.is_official), *self.world.proxies]
            serving.side_by_side([lambda server=server: probe(server) for server in servers])


class SpareStepsIn(Operation):
    """A voter is down until the spare has its place. Then it returns with its data, has to end, and becomes the next spare."""

    def begin(self) -> None:
        world = self.world
        world.look()
        spare, leader = world.spare, world.leader()
        self.machine = self.dice.choice([one for one in world.voters if not one.is_official])
        self.machine.afflict(self, Trouble.DOWN)
        self.kill_at_work(self.machine)
        self.note(f"{self.machine} is down; {leader} led")
        if not (world.has_majority and spare.is_healthy and spare in world.listed and len(world.voters) == world.shape.voters):
            return
        time.sleep(SPARE_AFTER_SECONDS)
        if not world.verdict.eventually(Rule.SERVING, "the spare steps in", lambda _: self.waits(spare)):
            return
        self.end()
        if self.machine in world.voters:
            return self.note("the spare has replaced a voter that was down before")
        if world.verdict.eventually(Rule.HONEST, "a replaced member ends", lambda _: self.machine.is_healthy and self.machine.log_tail(2)):
            serving.check_exits(world)
            # The cluster takes no member while a voter is missing, and none joins from behind a firewall.
            if len(world.healthy_voters) == world.shape.voters and not self.machine.troubles:
                self.copies.forget_disk(self.machine.disk)
                world.join(self.machine)

    def waits(self, spare: Machine) -> str | None:
        self.world.look()
        return None if spare in self.world.voters else f"the voters are {self.world.voters}"

    def end(self) -> None:
        if self in self.machine.troubles:
            self.machine.relieve(self)
            self.machine.boot()


class JoinWithWrongCertificate(Operation):
    """The spare is set up anew, with a certificate of another authority, or trusting another one. It has to say so."""

    def begin(self) -> None:
        world = self.world
        world.look()
        machine = world.spare if not world.spare.is_official else world.joiner
        if machine in world.voters:
            return self.note("there is no spare")
        other = Authority(world.directory, f"other-{self.dice.randrange(1 << 30)}")
        wrong = self.dice.choice([{"authority": other}, {"identity": other.issue(machine.name, hosts=(machine.host,))}])
        machine.is_spoiled = True
        machine.wipe()
        self.copies.forget_disk(machine.disk)
        world.prepare_to_join(machine)
        right, machine.security = machine.security, dataclasses.replace(machine.security, **wrong)
        machine.boot()
        machine.security = right
        self.note(f"{machine} starts with another {next(iter(wrong))}")
        if machine.should_run and not machine.troubles and world.healthy_voters:
            world.verdict.eventually(Rule.HONEST, "a member that cannot join says why", lambda _: self.complaint(machine))

    @staticmethod
    def complaint(machine: Machine) -> str | None:
        """An operator reads the last thing that it complains about."""
        last = machine.last_complaint()
        return None if any(words in last for words in ("certificate", "unknown CA")) else f"{machine} says: {last}"
