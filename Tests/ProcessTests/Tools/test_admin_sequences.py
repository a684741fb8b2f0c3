"""Random sequences of `etcd-admin` commands on three machines, with skipped, repeated and simultaneous steps, pauses, emptied disks and reboots.

At most one cluster accepts writes, a cluster keeps what it has acknowledged, no command deletes a member's data, and status 0 means done.
"""

import collections
import contextlib
import http.client
import json
import os
import random
import signal
import ssl

import pytest

from etcdtest.machines import Machines, await_voters, finish
from etcdtest.waiting import until
from test_drawn_commands import seeds

COMMANDS = ["restore", "rebuild", "join", "join", "join", "restore-member", "put-back", "invite", "rotate start", "rotate finish"]
COMMANDS += ["drop-links", "add-names", "certificate", "move", "move"]
FAULTS = ["none", "none", "none", "pause", "reboot", "lose data", "lose disk"]


def cluster_at(machine):
    """As its peer port tells, which needs no quorum. None if it does not answer."""
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    with contextlib.suppress(OSError, http.client.HTTPException):
        context.load_cert_chain(machine.data / "credentials/member.pem")
        with contextlib.closing(http.client.HTTPSConnection(machine.address, 2380, timeout=5, context=context)) as connection:
            connection.request("GET", "/members")
            return connection.getresponse().getheader("x-etcd-cluster-id")


class Run:
    def __init__(self, site, seed):
        self.random, self.machines, self.told = random.Random(seed), site.found(3), []
        self.acknowledged, self.marks = collections.defaultdict(set), collections.defaultdict(set)
        # What each machine's last `move` has asked for.
        self.addresses = {}
        self.machines[0].admin("save", "backup.db")

    def report(self):
        return "\n".join(self.told[:60] + [f"--- {machine.name}\n{machine.log()[-1500:]}" for machine in self.machines])

    def begin(self, command, machine, other):
        kept = (machine.admin("kept", code=None).stdout.splitlines() or ["none"])[-1].partition(":")[0] if command == "put-back" else ""
        if command == "invite":
            invitation = other.admin("invite", machine.name, machine.address, "--print", "--wait=2s", code=None).stdout
            (machine.folder / f"{machine.name}.invitation").write_text(invitation)
        if command == "move" and (machine.data / "credentials").exists():
            network, _, number = machine.address.rpartition(".")
            self.addresses[machine] = f"{network}.{(int(number) + 10) % 250}"
        words = {
            "restore": ["restore", "backup.db"], "rebuild": ["restore", f"/members/{machine.name}"], "join": ["join"],
            "restore-member": ["restore-member", machine.name], "put-back": ["put-back", kept], "invite": ["join", f"{machine.name}.invitation"],
            "rotate start": ["rotate-ca", "start"], "rotate finish": ["rotate-ca", "finish"], "drop-links": ["rotate-ca", "drop-links"],
            "add-names": ["add-names", f"name-{len(self.told)}.example"], "certificate": ["add-application", machine.name, "--root"],
            "move": ["move", f"{machine.name}={self.addresses.get(machine, machine.address)}"]}[command]
        return machine.begin("etcd-admin", "--wait=8s", "--command-timeout=2s", *words)

    def step(self):
        fault, (first, second, third) = self.random.choice(FAULTS), self.random.sample(self.machines, 3)
        commands = dict(zip((first, second), self.random.choices(COMMANDS, k=self.random.choice([1, 1, 2])), strict=False))
        victim = self.random.choice([first, third])
        if fault == "lose disk" and sum((one.data / "credentials").exists() for one in self.machines) == 1:
            fault = "reboot"
        self.told.append(f"{fault} {victim.name}")
        if fault == "pause":
            third.send(signal.SIGSTOP)
        elif fault == "reboot":
            victim.stop()
        elif fault != "none":
            part = "member" if fault == "lose data" else ""
            self.marks[victim] -= {path.name for path in (victim.data / part).rglob("mark-*")}
            victim.lose(part)
            victim.start()
        for machine in self.machines:
            if (machine.data / "member/wal").exists():
                (machine.data / "member" / (mark := f"mark-{len(self.told)}")).touch()
                self.marks[machine].add(mark)
        before = {machine: cluster_at(machine) for machine in commands}
        running = {machine: self.begin(command, machine, third) for machine, command in commands.items()}
        results = {machine: finish(process, None) for machine, process in running.items()}
        self.told += [f"  {machine.name} {commands[machine]}: {done.returncode} {done.stderr}{done.stdout}" for machine, done in results.items()]
        third.send(signal.SIGCONT)
        for machine in self.machines:
            machine.start()
        for machine, done in results.items():
            if commands[machine] == "move" and done.returncode == 0:
                machine.address = self.addresses[machine]
                if self.random.random() < 0.7:
                    self.tell_addresses()
        for machine, done in results.items():
            assert done.returncode in (0, 1, 2, 128), self.report()
            if done.returncode == 0:
                self.check_done(commands[machine], machine, before[machine], done.stdout)
        for machine, marks in self.marks.items():
            assert marks <= {path.name for path in machine.data.rglob("mark-*")}, self.report()
        self.write()

    def tell_addresses(self):
        for machine in self.machines:
            for moved in self.addresses:
                done = machine.admin("move", f"{moved.name}={moved.address}", code=None)
                self.told.append(f"  {machine.name} follows {moved.name}: {done.returncode} {done.stderr}")

    def check_done(self, command, machine, before, printed):
        if command in ("restore", "rebuild"):
            until(lambda: cluster_at(machine) not in (None, before), self.report)
        elif " joins cluster " in printed:
            until(lambda: f" joins cluster {cluster_at(machine)}" in printed, self.report)
        elif command == "rotate finish":
            holders = [one for one in self.machines if one.name in printed.partition(" now use")[0]]
            assert len({(one.data / "credentials/ca.pem").read_text() for one in holders}) == 1, self.report()
        elif command == "add-names":
            holders = [one for one in self.machines if one.name in printed.partition(" now have")[0]]
            assert all(".example" in (one.data / "credentials/ca-keys.pem").read_text() for one in holders), self.report()
        elif command == "move":
            until(lambda: cluster_at(machine) or not (machine.data / "member/wal").exists() or not machine.start().is_running, self.report)

    def write(self):
        """Returns the machines that have acknowledged a write."""
        key, quick = f"key-{len(self.told)}", ["--command-timeout=2s", "--dial-timeout=2s", "-w", "json"]
        running = {machine: machine.begin("etcdctl", "put", key, "1", *quick) for machine in self.machines if (machine.data / "credentials").exists()}
        results = {machine: finish(process, None) for machine, process in running.items()}
        clusters = {machine: json.loads(done.stdout)["header"]["cluster_id"] for machine, done in results.items() if done.returncode == 0}
        self.told.append(f"  serving: { {machine.name: f'{cluster:x}' for machine, cluster in clusters.items()} }")
        assert len(set(clusters.values())) <= 1, self.report()
        for machine, cluster in clusters.items():
            self.acknowledged[cluster].add(key)
            assert self.acknowledged[cluster] <= set(machine.ctl("get", "key-", "--prefix", "--keys-only").split()), self.report()
        return list(clusters)

    def recover(self):
        """One round of what the guide advises. Returns whether all machines serve."""
        self.tell_addresses()
        for machine in self.machines:
            machine.start()
        serving = self.write()
        if len(serving) == 3 and len(serving[0].voters()) == 3:
            return True

        def does(command, machine, other=None):
            done = finish(self.begin(command, machine, other), None)
            self.told.append(f"  recovery: {machine.name} {command}: {done.returncode} {done.stderr}")
            return done.returncode == 0

        holders = [machine for machine in self.machines if (machine.data / "credentials").exists()]
        source = serving[0] if serving else next((machine for machine in holders if does("restore", machine)), holders[0])
        for machine in self.machines:
            if machine in serving or machine is source:
                continue
            if machine not in holders:
                does("invite", machine, source)
            elif not (serving and does("restore-member", machine)):
                does("join", machine)
        return False


@pytest.mark.bounded(1200)
@pytest.mark.parametrize("seed", seeds([1, 2]))
def test_a_random_sequence_loses_nothing_and_can_be_recovered_from(tmp_path, seed):
    with Machines(tmp_path) as site:
        run = Run(site, seed)
        for _ in range(int(os.environ.get("STEPS", "5"))):
            run.step()
        until(run.recover, run.report, deadline=300)
        await_voters(*run.machines)
