"""Draws what people type, and holds each command against a record of what the cluster must have.

- A command that exits with 0 has done its job.
- One fails only if the record gives it a reason, and then it names that.
- A plain `up` brings back every voter and every acknowledged write, unless the user has asked to delete or restore.
"""

import json
import random
import re
import shlex

from etcdtest.topology import WAYS
from etcdtest.waiting import until

PASSWORD = "pa$s #w:rd"
MISTAKES = [("ETCD_QUOTA_BACKEND_BYTES", "8GB"), ("ETCD_LOG_LEVEL", "verbose"), ("ETCD_AUTO_COMPACTION_RETENTION", "1day")]
NOT_SERVING = r"make up|no majority|deadline exceeded|no leader|is not running|unhealthy cluster|timed out|not found|no such host|refused|in sync"


class CommandSequence:
    def __init__(self, checkout, way, has_password, seed):
        self.checkout = checkout
        self.way = way
        self.has_tls = bool(WAYS[way][1])
        self.has_password = has_password
        self.random = random.Random(seed)
        # The record. `fourth` is None, "learner" or "voter".
        self.keys = {}
        self.saved = None
        self.fourth = None
        self.is_whole = False
        self.operations_max = None
        self.has_backup_service = False
        # Only the files with TLS need -f, and therefore a name.
        self.project = f"{checkout.folder.name}-tls" if self.has_tls else checkout.folder.name
        if self.has_tls:
            checkout.name_project(checkout.folder.name)
        if has_password:
            checkout.set(ETCD_ROOT_PASSWORD=PASSWORD, ETCD_BCRYPT_COST=4)

    def run(self, count):
        steps = [self.up, self.down, self.delete, self.delete, self.kill, self.add, self.promote, self.second_story, self.second_story, self.save,
                 self.restore, self.restore, self.restore_member, self.other_verb, self.change_setting, self.mistype_setting, self.interrupt_start]
        if self.checkout.engine:
            steps += [self.stop, self.restart, self.other_bootstrap, self.start_backups, self.add_password]
        drawn = self.random.choices(steps, k=count)
        self.up()
        for step in drawn:
            step()
            if self.is_whole:
                self.check()
            # Otherwise the next command meets what this one has left.
            elif self.random.random() < 0.6:
                self.up()
        if not self.is_whole:
            self.up()

    # Typing

    @property
    def compose(self):
        return f"docker compose -f compose/{self.way}.yml" if self.has_tls else f"BOOTSTRAP={self.way} docker compose"

    @property
    def make(self):
        return "make BOOTSTRAP={} TLS={}".format(*WAYS[self.way])

    def either(self, of_compose, of_make):
        uses_compose = self.checkout.engine and self.random.random() < 0.7
        return f"{self.compose} {of_compose}" if uses_compose else f"{self.make} {of_make}"

    def admin(self, words):
        return f"run --rm etcd-admin {words}" + ("" if self.is_whole else " --wait=8s")

    def type(self, command, ctrl_c=None):
        print("$", command, "^C" if ctrl_c else "", flush=True)
        done = self.checkout.run(command, ctrl_c)
        assert "Traceback" not in done.stdout and PASSWORD not in done.stdout, done.stdout
        return done

    def succeeds(self, command, *causes):
        """`causes` are patterns for the reasons that it has to fail."""
        done = self.type(command)
        is_excused = any(cause and re.search(cause, done.stdout) for cause in causes)
        assert done.returncode == 0 or is_excused, f"{command}\n{done.stdout}\n{self.checkout.logs()}"
        return done.returncode == 0

    @property
    def outage(self):
        return "" if self.is_whole else NOT_SERVING

    def after_some_lines(self, most):
        count = self.random.randint(1, most)
        return lambda printed: printed.count("\n") >= count

    def interrupt_admin(self, _):
        """As a terminal does. Without one, Compose 2.26 ends on Ctrl-C and leaves the container running."""
        self.checkout.run("docker ps --quiet --filter name=admin | xargs -r docker kill --signal INT")
        return False

    # Looking

    def ctl(self, words, ports=None):
        endpoints = ",".join(f"{'https' if self.has_tls else 'http'}://127.0.0.1:{port}" for port in ports or [self.checkout.port])
        folder = "certificates" if self.checkout.engine else ".build/run/cluster/certificates"
        files = f"--cacert={folder}/ca.pem --cert={folder}/root.pem --key={folder}/root-key.pem" if self.has_tls else ""
        login = f"--user={shlex.quote('root:' + PASSWORD)}" if self.has_password else ""
        return f"etcdctl --endpoints={endpoints} --command-timeout=30s {files} {login} {words}"

    def ask(self, words, ports=None):
        return [line for line in self.checkout.do(self.ctl(words, ports)).splitlines() if not line.startswith('{"level"')]

    def check(self):
        key = f"key/{self.random.getrandbits(32)}"
        self.ask(f"put {key} written")
        self.keys[key] = "written"
        lines = self.ask("get --prefix key/")
        assert dict(zip(lines[::2], lines[1::2], strict=True)) == self.keys, f"{lines} instead of {self.keys}"
        roles = ["learner" if one.get("isLearner") else "voter" for one in json.loads(self.ask("member list -w json")[0])["members"]]
        assert sorted(roles) == sorted(filter(None, ["voter", "voter", "voter", self.fourth])), f"{roles} with {self.fourth}"
        ports = self.checkout.member_ports[:len(roles)]
        until(lambda: self.ask("endpoint status", ports), "every member answers", pause=0.5)

    def check_settings(self):
        if self.has_password:
            assert "Authentication Status: true" in self.ask("auth status")
        if self.operations_max:
            def transaction(count):
                return "printf '\\n" + "get a\\n" * count + "\\n\\n' | " + self.ctl("txn")

            self.checkout.do(transaction(self.operations_max))
            assert "too many operations" in self.checkout.refused(transaction(self.operations_max + 1))

    def check_backups(self):
        """A backup service that runs either saves the newest revision, or is unhealthy because it lacks the password."""
        container = f"{self.project}-backup-1"
        if not self.has_backup_service or container not in self.running():
            return
        revision = json.loads(self.ask("get key -w json")[0])["header"]["revision"]

        def is_honest():
            state = json.loads(self.checkout.do(f"docker inspect {container}"))[0]
            lacks_password = self.has_password and "ETCD_BACKUP_PASSWORD=" in state["Config"]["Env"] and not self.has_tls
            if lacks_password:
                return state["State"]["Health"]["Status"] == "unhealthy"
            return f"revision-{revision}.db" in self.checkout.do(f"docker exec {container} etcd-backup list")

        until(is_honest, self.checkout.logs, pause=1)

    def running(self):
        return self.checkout.do("docker ps --format '{{.Names}}'" if self.checkout.engine else "make status")

    # Steps

    def up(self, command=None):
        self.succeeds(command or self.either("up --detach --wait", "up"))
        if self.has_tls and self.checkout.engine:
            self.checkout.do(f"docker cp {self.project}-etcd0-1:/etc/etcd/. certificates")
        self.is_whole = True
        self.check()
        self.check_settings()
        self.check_backups()

    def down(self, of_compose="down", of_make="down"):
        self.succeeds(self.either(of_compose, of_make))
        self.is_whole = False
        assert not re.search(r"etcd\d|proxy", left := self.running()), f"these still run: {left}"

    def delete(self):
        self.down("down --volumes", "down VOLUMES=1")
        self.keys = {}
        self.fourth = None

    def some_services(self):
        """None stands for all."""
        return self.random.sample(["etcd0", "etcd1", "etcd2", "etcd3", "proxy"], self.random.randint(0, 2))

    def stop(self, verb="stop"):
        names = self.some_services()
        self.succeeds(f"{self.compose} {verb} {' '.join(names)}", self.outage and "no container|is not running")
        self.is_whole = False
        until(lambda: not re.search("|".join(names) or r"etcd\d|proxy", self.running()), self.running, pause=0.5)

    def kill(self):
        if self.checkout.engine:
            return self.stop("kill")
        for name in self.some_services() or ["etcd0", "etcd1", "etcd2"]:
            folder = self.checkout.folder / ".build/run/cluster" / name
            is_ours = f"[ /proc/$(cat {folder}/pid)/cwd -ef {folder} ]"
            self.type(f"{is_ours} && kill -9 $(cat {folder}/pid)")
            until(lambda is_ours=is_ours: self.checkout.run(is_ours).returncode != 0, f"{name} has ended")
        self.is_whole = False

    def restart(self):
        self.succeeds(f"{self.compose} restart {' '.join(self.some_services())}")
        self.is_whole = False

    def change_members(self, command, role, *causes):
        if self.succeeds(command, self.outage, *causes):
            self.fourth = role

    def add(self):
        self.change_members(self.either(self.admin("add-learner etcd3"), "learner"), self.fourth or "learner")

    def promote(self):
        self.change_members(self.either(self.admin("promote etcd3"), "promote"), "voter", "" if self.fourth else "there is no learner")

    def second_story(self):
        """With the start of the learner, which is not needed but has to work."""
        if not self.is_whole:
            self.up()
        self.add()
        if self.checkout.engine:
            self.succeeds(f"{self.compose} up --detach --wait etcd3")
        self.promote()

    def save(self):
        """Of a cluster that is whole, since a member without a quorum may be behind."""
        if not self.is_whole:
            self.up()
        self.ask("get key", self.checkout.member_ports[:1])
        self.succeeds(self.either(
            f"exec etcd0 etcdctl snapshot save /tmp/backup.db && {self.compose} cp etcd0:/tmp/backup.db backup.db", "snapshot FILE=backup.db"))
        self.saved = dict(self.keys)

    def restore(self):
        if self.saved is None and self.random.random() < 0.8:
            self.save()
            self.check()
        command = self.either("run --rm etcd-admin restore backup.db", "restore FILE=backup.db")
        if self.saved is None:
            assert not self.succeeds(command, "there is no file")
            return
        moment = self.after_some_lines(14) if command.startswith("make") else self.interrupt_admin
        ctrl_c = moment if self.random.random() < 0.5 else None
        done = self.type(command, ctrl_c)
        assert done.returncode == 0 or ctrl_c, f"{done.stdout}\n{self.checkout.logs()}"
        if done.returncode == 0 or re.search(r"Restored etcd0|the restore is finished", done.stdout):
            self.keys = dict(self.saved)
            self.fourth = "learner" if "etcd3 (as a learner)" in done.stdout else None
        else:
            has_not_begun = not command.startswith("make") and done.returncode == 130
            assert has_not_begun or "the restore is undone" in done.stdout, done.stdout
        self.is_whole = self.is_whole and not ctrl_c

    def restore_member(self):
        if not self.is_whole:
            self.up()
        name = f"etcd{self.random.randrange(4 if self.fourth else 3)}"
        if self.saved is None:
            self.succeeds(self.either(self.admin(f"restore-member {name}"), f"replace MEMBER={name}"))
        else:
            self.succeeds(self.either(self.admin(f"restore-member {name} backup.db"), f"restore MEMBER={name} FILE=backup.db"), "of another cluster")

    def other_verb(self):
        verbs = ["status", "logs", "chaos", "upgrade"] if self.is_whole else ["status", "logs"]
        self.succeeds(f"{self.make} {self.random.choice(verbs)}")

    def change_setting(self):
        self.operations_max = self.random.randint(10, 100)
        self.checkout.set(ETCD_MAX_TXN_OPS=self.operations_max)
        self.up()

    def mistype_setting(self):
        name, value = self.random.choice(MISTAKES)
        self.checkout.set(**{name: value})
        command = self.either("up --detach", "up")
        done = self.type(command)
        assert done.returncode != 0, done.stdout
        logs = "" if command.startswith("make") else f"{self.compose} logs"
        until(lambda: name in done.stdout + self.checkout.run(logs).stdout, done.stdout, pause=1)
        self.checkout.set(**{name: ""})
        self.up()

    def start_backups(self):
        self.checkout.set(ETCD_BACKUP_INTERVAL="10s")
        self.has_backup_service = True
        self.up(f"{self.compose} --profile backup up --detach --wait --force-recreate")

    def add_password(self):
        self.checkout.set(ETCD_ROOT_PASSWORD=PASSWORD, ETCD_BCRYPT_COST=4)
        self.has_password = True
        self.up()

    def interrupt_start(self):
        self.random.choice([self.down, self.delete])()
        command = self.either("up", "up")
        self.type(command, self.after_some_lines(8 if command.startswith("make") else 60))

    def other_bootstrap(self):
        self.way = self.random.choice([way for way in WAYS if way != self.way and bool(WAYS[way][1]) == self.has_tls])
        self.up(f"{self.compose} up --detach --wait")
