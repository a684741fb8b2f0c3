"""Follows docs/install.md and docs/systemd.md on the machines of debian.py. Whatever changes a machine is read from those pages."""

import concurrent.futures
import json
import os
import pathlib
import re
import subprocess
import textwrap

from etcdtest import paths
from etcdtest.waiting import until


def pack(folder, *options, **variables):
    """Runs what `make dist` runs after the compiler, with the system's Python."""
    return subprocess.run(["python3", paths.ROOT / ".ci/dist/build.py", folder, *options], env=os.environ | variables, capture_output=True, text=True)


def packages(folder, *options):
    """The folder with a release: that of `make dist` if PACKAGES names it, or else `folder`, newly filled."""
    if os.environ.get("PACKAGES"):
        return pathlib.Path(os.environ["PACKAGES"]).absolute()
    done = pack(folder, *options)
    assert done.returncode == 0, done.stderr
    return folder


def blocks(page, heading):
    """The blocks of commands between a heading and the next one."""
    section = re.search(rf"^#+ {heading}\n(.*?)(?=^#|\Z)", (paths.ROOT / "docs" / page).read_text(), re.M | re.S)
    assert section, f"{page} has no heading {heading}"
    found = [textwrap.dedent(block) for block in re.findall(r"(?<=\n\n)(?:    .*\n)+", "\n" + section[1])]
    assert found, f"{page} has no commands under {heading}"
    return found


def side_by_side(machines, script):
    with concurrent.futures.ThreadPoolExecutor(len(machines)) as pool:
        return "".join(pool.map(lambda machine: machine.run(script), machines))


def install(machines, heading):
    for block in blocks("install.md", "Check the files") + blocks("install.md", heading):
        side_by_side(machines, block)


def follow(machines, heading):
    """Each block of systemd.md says in its first line where it runs. Returns what was printed."""
    printed = ""
    for block in blocks("systemd.md", heading):
        names = re.match(r"# On (.*):\n", block)[1].split(", ")
        printed += side_by_side([machines[name] for name in names], block)
    return printed


def ask(machine, arguments):
    """A question to the machine's own member, which may just be electing a leader."""
    return until(lambda: json.loads(machine.run(f"etcdctl {arguments} --write-out json")), f"{machine.name} answers {arguments}")


def voters(machine):
    return {member.get("name"): member["ID"] for member in ask(machine, "member list")["members"] if not member.get("isLearner")}


def keys(machine):
    return ask(machine, "get '' --prefix").get("kvs", [])


def run_a_cluster(machines):
    """Three members start, a learner is promoted, a member that has lost its disk is restored, and a setting is reloaded."""
    first, second, third, fourth = machines.values()
    follow(machines, "Start three members")
    assert set(voters(first)) == {"m1", "m2", "m3"}
    written = keys(first)
    assert written and keys(second) == keys(third) == written

    follow(machines, "Add a learner and promote it")
    before = voters(first)
    assert set(before) == set(machines)
    assert keys(fourth) == written

    # Its disk is lost. If it was the leader, the others elect another before they answer.
    second.run("systemctl stop etcd; rm -r /var/lib/etcd/*")
    assert keys(first) == written
    restored = follow(machines, "Restore a member")
    assert "from backup.db, and the leader sends it the rest" in restored, restored
    assert keys(second) == written
    after = voters(second)
    assert after.pop("m2") != before.pop("m2") and after == before

    process = third.run("systemctl show etcd --property MainPID")
    follow(machines, "Change settings")
    until(lambda: "log-level" in third.run("journalctl --unit etcd"), third.journal)
    assert third.run("systemctl show etcd --property MainPID") == process
