"""Installs a release on the machines of debian.py, and runs a cluster under the real systemd. The commands are read from the manual."""

import concurrent.futures
import json
import os
import pathlib
import re
import shutil
import subprocess
import textwrap

import manual
from etcdtest import paths
from etcdtest.waiting import PATIENCE, until

RESTORE_MEMBER = """m2$ etcd-admin restore-member m2 --founders m2=http://10.0.0.2:2380 --data-dirs /var/lib/etcd --owner $(id -u etcd):$(id -g etcd)
m2$ systemctl start etcd"""


def pack(folder, *options, **variables):
    """Runs what `make dist` runs after the compiler, with the system's Python."""
    command = ["python3", paths.ROOT / "Sources/Scripts/dist/build.py", folder, *options]
    return subprocess.run(command, env=os.environ | variables, capture_output=True, text=True)


def packages(folder, *options):
    """The folder with a release: that of `make dist` if PACKAGES names it, or else `folder`, newly filled."""
    if os.environ.get("PACKAGES"):
        return pathlib.Path(os.environ["PACKAGES"]).absolute()
    done = pack(folder, *options)
    assert done.returncode == 0, done.stderr
    return folder


def blocks(page, heading):
    """The blocks of commands between a heading and the next one."""
    section = re.search(rf"^#+ {heading}\n(.*?)(?=^#|\Z)", manual.PAGES[page].read_text(), re.M | re.S)
    assert section, f"{page} has no heading {heading}"
    found = [textwrap.dedent(block) for block in re.findall(r"(?<=\n\n)(?:    .*\n)+", "\n" + section[1])]
    assert found, f"{page} has no commands under {heading}"
    return found


def side_by_side(machines, script):
    with concurrent.futures.ThreadPoolExecutor(len(machines)) as pool:
        list(pool.map(lambda machine: machine.run(script), machines))


def install(machines, heading):
    for block in blocks("install.md", "Check the files") + blocks("install.md", heading):
        side_by_side(machines, block)


class Terminal:
    """Each command gets a new shell, so the variables that it has set are kept in a file."""

    interface, reboot = "eth0", "systemctl restart --no-block etcd"

    def __init__(self, name, machine):
        self.name, self.machine, self.journal = name, machine, machine.journal

    def run(self, command):
        file = f"/run/variables-of-{self.name}"
        done = self.machine.attempt(f"""
            known=$(compgen -v)
            test ! -e {file} || . {file}
            set +e
            {{ {command}
            }} 2>&1 || exit
            declare -p $(compgen -v | grep -vxF "$known" | grep '^[A-Z]') HOME >{file}""")
        return done.returncode, done.stdout + done.stderr

    def in_network(self, command):
        words = ["nsenter", f"--target={self.machine.first}", "--net", "sh", "-c", command]
        return subprocess.check_output(words, stdin=subprocess.DEVNULL, text=True, timeout=PATIENCE)

    def erase(self):
        """Leaves the machine as it was after the installation."""
        self.machine.run("systemctl disable --now etcd && rm -r /var/lib/etcd")
        (self.machine.home / "../etc/default/etcd").write_text((paths.ROOT / "Configs/etcd.env").read_text())


def follow(machines, *steps):
    """As `manual.follow`. The operator's commands run on m1."""
    terminals = {name: Terminal(name, machine) for name, machine in (machines | {"ops": machines["m1"]}).items()}
    manual.follow({name: terminals.get(name) for name in manual.ADDRESSES}, *steps)


def start_three_members(machines):
    follow(machines, "cluster.md#settings-of-a-member", "cluster.md#bootstrap-with-a-static-list")


def starts_at_boot(machine):
    return machine.attempt("systemctl is-enabled etcd").stdout == "enabled\n"


def ask(machine, arguments):
    """A question to the machine's own member, which may just be electing a leader."""
    return until(lambda: json.loads(machine.run(f"etcdctl {arguments} --write-out json")), f"{machine.name} answers {arguments}")


def voters(machine):
    return {member.get("name"): member["ID"] for member in ask(machine, "member list")["members"] if not member.get("isLearner")}


def keys(machine):
    return ask(machine, "get '' --prefix").get("kvs", [])


def run_a_cluster(machines):
    """The life of a cluster, on four machines."""
    start_three_members(machines)
    assert set(voters(machines["m1"])) == {"m1", "m2", "m3"}
    written = keys(machines["m1"])
    assert written and keys(machines["m2"]) == keys(machines["m3"]) == written
    follow(machines, "backups.md#save-a-snapshot")
    # The manual leaves open how the file is copied.
    for name in ("m2", "m3"):
        shutil.copy(machines["m1"].home / "backup.db", machines[name].home)
    ask(machines["m1"], "put later value")
    a_member_that_lost_its_disk_is_restored(machines, RESTORE_MEMBER)
    a_member_that_lost_its_disk_is_restored(machines, "recovery-details.md#replace-a-member-with-etcdctl")
    follow(machines, "backups-details.md#restoring-with-etcdutl")
    ask(machines["m1"], "put later value")
    follow(machines, "restore.md#restore-on-several-machines", "cluster.md#add-a-member")
    assert set(voters(machines["m1"])) == set(machines)
    assert all(keys(machine) == written and starts_at_boot(machine) for machine in machines.values())
    a_setting_is_reloaded(machines)


def a_member_that_lost_its_disk_is_restored(machines, procedure):
    lost = machines["m2"]
    written, before = keys(lost), voters(lost)
    lost.run("systemctl stop etcd; rm -r /var/lib/etcd/m2/*")
    follow(machines, procedure)
    assert keys(lost) == written
    after = voters(lost)
    assert after.pop("m2") != before.pop("m2") and after == before


def a_setting_is_reloaded(machines):
    first = machines["m1"]
    process = first.run("systemctl show etcd --property MainPID")
    assert "log-level" not in first.run("journalctl --unit etcd")
    follow(machines, "configuration.md#change-a-setting")
    assert "log-level" in first.run("journalctl --unit etcd")
    assert first.run("systemctl show etcd --property MainPID") == process
