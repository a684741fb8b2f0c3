"""Types the guide for several machines, with systemd or with Compose, while an application records every write that was acknowledged.

Besides the methods of `manual.Terminal`, a terminal has `erase`, which destroys the member and its data, and `in_network`, which runs the tests' own
programs in the machine's network. `interface` is its network interface, and the command `reboot` starts the member again without waiting for it.
"""

import contextlib
import dataclasses
import json
import re
import shlex
import textwrap

import manual

FOUND = ["machines.md#found-the-cluster", "machines.md#add-machines", "machines.md#give-an-application-access"]
WITHOUT_A_PAUSE = ["recovery.md#replace-a-member-on-several-machines", "machines.md#add-names", "machines.md#rotate-the-ca"]
RESTORE, UNDO = "restore.md#restore-on-several-machines", "restore.md#undo-a-restore-on-several-machines"
REBUILD, REPLACE = "recovery.md#rebuild-on-several-machines", "machines.md#replace-a-machine"
CONNECT, MOVE, KEEP = "machines.md#connect-kubernetes-or-an-administrator", "machines.md#change-addresses", "machines.md#keep-the-ca"
REBUILD_ALL, ADOPT = "machines.md#rebuild-after-the-loss-of-all-machines", "machines.md#adopt-a-running-cluster"
SECTIONS = {*FOUND, *WITHOUT_A_PAUSE, RESTORE, UNDO, REBUILD, REPLACE, CONNECT, MOVE, KEEP, REBUILD_ALL, ADOPT}
# Only with systemd.
BACKUP_UNIT = "backups.md#schedule-backups-on-several-machines"
COMPOSE = dict(re.findall(r"(?m)^\| `(.*)` \| `(docker .*)` \|$", manual.PAGES["machines.md"].read_text()))
COMPOSE["systemctl stop etcd"] = "docker compose stop"
COMPOSE[manual.procedures()[KEEP][0].text] = re.search(r"`(docker compose cp .*?)`", manual.PAGES["machines.md"].read_text())[1]
NAMES = ["m1", "m2", "m3"]
# No rotation changes these files, so patroni keeps the first CA.
PASSWORD = "--cacert=patroni/ca.pem --user=patroni:$(cat patroni/password)"
CERTIFICATE = "--cacert=kube-apiserver/ca.pem --cert=kube-apiserver/cert.pem --key=kube-apiserver/key.pem"
OWN_CERTIFICATE = "--cacert=certificates/ca.pem --cert=certificates/root.pem --key=certificates/root-key.pem"
INVITATIONS_ARE_PRIVATE = "m1$ stat --format '%n %a' *invitation*\nm2.invitation 600\nm3.invitation 600"


def with_compose(command):
    return re.sub("(?:^|(?<=&& ))(?:" + "|".join(map(re.escape, COMPOSE)) + ")", lambda found: COMPOSE[found[0]], command)


def client(login, hosts=(1, 2, 3)):
    """`command` keeps it on the machine, also with Compose."""
    return f"command etcdctl --endpoints={','.join(f'https://10.0.0.{host}:2379' for host in hosts)} {login}"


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
def application(terminals, etcdctl):
    def await_writes(count):
        follow(terminals, f"m1$ tail acknowledged >/dev/null && test $(wc -l < acknowledged) -ge {count}")

    write = f"for n in $(seq 3000); do test -e stop && break; {etcdctl} put /service/$n yes && echo /service/$n >> acknowledged; sleep 0.2; done"
    follow(terminals, f"m1$ (flock writing bash -c {shlex.quote(write)} >/dev/null 2>&1 &)")
    try:
        await_writes(1)
        yield
        await_writes(int(terminals["m1"].run("wc -l < acknowledged")[1]) + 2)
    finally:
        follow(terminals, "m1$ touch stop && flock writing true")
    follow(terminals, f"m1$ {etcdctl} get /service/ --prefix --keys-only > stored && ! grep -vxFf stored acknowledged")


def all_have(value, names="m1,m2,m3"):
    return textwrap.dedent(f"""\
        {names}$ etcdctl get hello --print-value-only
        {value}
        m1$ etcdctl member list | grep -c 'started.*false'
        3""")


def set_address(terminal, address):
    terminal.in_network(f"ip -4 address flush dev {terminal.interface} && ip address add {address}/24 dev {terminal.interface}")


def assert_all_show_the_names(terminals):
    for name in NAMES:
        shown = terminals[name].in_network(f"openssl s_client -connect {manual.ADDRESSES[name]}:2379 | openssl x509 -noout -ext subjectAltName")
        assert "DNS:etcd.example.com" in shown and "IP Address:10.0.0.100" in shown


def change_all_addresses(terminals):
    """m1 and m2 lose their addresses while they run. m3 also starts without its address, as after a boot."""
    for number, name in enumerate(NAMES, 11):
        set_address(terminals[name], f"10.0.0.{number}")
    follow(terminals, f"m3$ {terminals['m3'].reboot}", MOVE, all_have("later"), f"m1$ {client(PASSWORD, (11, 12, 13))} put /service/moved yes")


def lose_all_machines_and_rebuild(terminals):
    follow(terminals, KEEP, "m1$ stat --format %a ca-keys.pem\n600", "m1$ rm backup.db *.invitation && etcd-admin save backup.db")
    for name in NAMES:
        terminals[name].erase()
        set_address(terminals[name], manual.ADDRESSES[name])
    follow(terminals, REBUILD_ALL)
    # As a script for an earlier release does it.
    for name in NAMES[1:]:
        follow(terminals, f"m1$ umask 022 && etcd-admin invite {name} {manual.ADDRESSES[name]} > {name}.invitation")
    joining = [command for command in manual.procedures()[FOUND[1]] if " invite " not in command.text]
    follow(terminals, INVITATIONS_ARE_PRIVATE, *(f"{','.join(command.machines)}$ {command.text}\n{command.shown}" for command in joining))
    assert_all_show_the_names(terminals)
    for login in (PASSWORD, CERTIFICATE, "--cacert=ca.pem --user=root:changed"):
        follow(terminals, f"m1$ {client(login, [3])} get /service/moved --print-value-only\nyes")


def live_through(terminals, prepare_m4=lambda: None):
    follow(terminals, *FOUND, INVITATIONS_ARE_PRIVATE, "m1$ etcd-admin save backup.db")
    follow(terminals, "m2$ etcdctl user passwd root --interactive=false <<< changed")
    with application(terminals, client(PASSWORD)):
        follow(terminals, *WITHOUT_A_PAUSE, all_have("world"), "m1$ etcdctl put hello later", CONNECT, f"m1$ {client(CERTIFICATE)} user list")
    assert_all_show_the_names(terminals)
    cluster = f"{json.loads(terminals['m1'].run('etcdctl endpoint status -w json')[1])[0]['Status']['header']['cluster_id']:x}"
    follow(terminals, RESTORE, all_have("world"), UNDO, all_have("later"), cluster=cluster)
    follow(terminals, "m2,m3$ systemctl stop etcd", REBUILD, all_have("later"))
    change_all_addresses(terminals)
    lose_all_machines_and_rebuild(terminals)
    follow(terminals, "m3$ systemctl stop etcd")
    prepare_m4()
    follow(terminals, REPLACE, all_have("later", "m1,m2,m4"))


def adopt(terminals, value):
    """The cluster has TLS and logins, and `hello` has this value. m1 has the folder `certificates`, and all machines have ca-key.pem."""
    with application(terminals, client(OWN_CERTIFICATE)):
        follow(terminals, ADOPT, all_have(value))
    follow(
        terminals, "m2$ etcd-admin rotate-ca start", "m1$ etcd-admin add-application patroni /service/ --certificate",
        "m2$ etcd-admin rotate-ca finish --yes", all_have(value),
        f"m1$ {client('--cacert=certificates/ca.pem --cert=patroni/cert.pem --key=patroni/key.pem')} put /service/rotated yes",
        f"m1$ ! {client(OWN_CERTIFICATE)} --dial-timeout=1s --command-timeout=1s get hello")
