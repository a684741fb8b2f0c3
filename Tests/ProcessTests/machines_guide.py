"""Types the guide for several machines, with systemd or with Compose, while an application records every write that was acknowledged."""

import contextlib
import dataclasses
import json
import re
import shlex
import textwrap

import manual

FOUND = ["machines.md#found-the-cluster", "machines.md#add-machines", "machines.md#give-an-application-access"]
WITHOUT_A_PAUSE = ["recovery.md#replace-a-member-on-several-machines", "machines.md#rotate-the-ca"]
RESTORE, UNDO = "restore.md#restore-on-several-machines", "restore.md#undo-a-restore-on-several-machines"
REBUILD, REPLACE = "recovery.md#rebuild-on-several-machines", "machines.md#replace-a-machine"
SECTIONS = {*FOUND, *WITHOUT_A_PAUSE, RESTORE, UNDO, REBUILD, REPLACE}
# Only with systemd.
BACKUP_UNIT = "backups.md#schedule-backups-on-several-machines"
COMPOSE = dict(re.findall(r"(?m)^\| `(.*)` \| `(docker .*)` \|$", manual.PAGES["machines.md"].read_text()))
COMPOSE["systemctl stop etcd"] = "docker compose stop"
# `command` keeps it on the machine, also with Compose.
APPLICATION = (
    "command etcdctl --endpoints=https://10.0.0.1:2379,https://10.0.0.2:2379,https://10.0.0.3:2379 "
    "--cacert=ca.pem --user=patroni:$(cat patroni/password)")
WRITE = f"for n in $(seq 3000); do test -e stop && break; {APPLICATION} put /service/$n yes && echo /service/$n >> acknowledged; sleep 0.2; done"


def with_compose(command):
    return re.sub("^(?:" + "|".join(COMPOSE) + ")", lambda found: COMPOSE[found[0]], command)


@dataclasses.dataclass
class Operator:
    """Copies the invitations, and fills in the cluster's ID."""

    name: str
    terminals: dict
    cluster: str

    def run(self, command):
        if file := re.search(r"join (\S+\.invitation)", command):
            text = self.terminals["m1"].run(f"cat {file[1]}")[1]
            assert self.terminals[self.name].run(f"printf %s {shlex.quote(text)} > {file[1]}")[0] == 0
        status, printed = self.terminals[self.name].run(command.replace("8fd95ce30f013867", self.cluster or "none"))
        return status, printed.replace(self.cluster or "\0", "8fd95ce30f013867")

    def journal(self):
        return self.terminals[self.name].journal()


def follow(terminals, *steps, cluster=""):
    manual.follow({name: Operator(name, terminals, cluster) if name in terminals else None for name in manual.ADDRESSES}, *steps)


@contextlib.contextmanager
def application(terminals):
    def await_writes(count):
        follow(terminals, f"m1$ tail acknowledged >/dev/null && test $(wc -l < acknowledged) -ge {count}")

    follow(terminals, f"m1$ (flock writing bash -c {shlex.quote(WRITE)} >/dev/null 2>&1 &)")
    try:
        await_writes(1)
        yield
        await_writes(int(terminals["m1"].run("wc -l < acknowledged")[1]) + 2)
    finally:
        follow(terminals, "m1$ touch stop && flock writing true")
    follow(terminals, f"m1$ {APPLICATION} get /service/ --prefix --keys-only > stored && ! grep -vxFf stored acknowledged")


def live_through(terminals, prepare_m4=lambda: None):
    def all_have(value, names="m1,m2,m3"):
        return textwrap.dedent(f"""\
            {names}$ etcdctl get hello --print-value-only
            {value}
            m1$ etcdctl member list | grep -c 'started.*false'
            3""")

    follow(terminals, *FOUND, "m1$ etcd-admin save backup.db", "m2$ etcdctl user passwd root --interactive=false <<< changed")
    with application(terminals):
        follow(terminals, *WITHOUT_A_PAUSE, all_have("world"), "m1$ etcdctl put hello later")
    cluster = f"{json.loads(terminals['m1'].run('etcdctl endpoint status -w json')[1])[0]['Status']['header']['cluster_id']:x}"
    follow(terminals, RESTORE, all_have("world"), UNDO, all_have("later"), cluster=cluster)
    follow(terminals, "m2,m3$ systemctl stop etcd", REBUILD, all_have("later"), "m3$ systemctl stop etcd")
    prepare_m4()
    follow(terminals, REPLACE, all_have("later", "m1,m2,m4"))
