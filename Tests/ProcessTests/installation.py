"""Follows docs/install.md and docs/systemd.md on the machines of debian.py. The commands are read from those pages."""

import concurrent.futures
import json
import os
import pathlib
import re
import shutil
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
        list(pool.map(lambda machine: machine.run(script), machines))


def install(machines, heading):
    for block in blocks("install.md", "Check the files") + blocks("install.md", heading):
        side_by_side(machines, block)


def run_block(machines, block):
    """A block of docs/systemd.md says in its first line where it runs."""
    names = re.match(r"# On (.*):\n", block)[1].split(", ")
    side_by_side([machines[name] for name in names], block)


def follow(machines, heading):
    for block in blocks("systemd.md", heading):
        run_block(machines, block)


def ask(machine, arguments):
    """A question to the machine's own member, which may just be electing a leader."""
    return until(lambda: json.loads(machine.run(f"etcdctl {arguments} --write-out json")), f"{machine.name} answers {arguments}")


def voters(machine):
    return {member.get("name"): member["ID"] for member in ask(machine, "member list")["members"] if not member.get("isLearner")}


def keys(machine):
    return ask(machine, "get '' --prefix").get("kvs", [])


def run_a_cluster(machines):
    """All of docs/systemd.md, on four machines."""
    follow(machines, "Start three members")
    assert set(voters(machines["m1"])) == {"m1", "m2", "m3"}
    written = keys(machines["m1"])
    assert written and keys(machines["m2"]) == keys(machines["m3"]) == written
    follow(machines, "Add a learner and promote it")
    assert set(voters(machines["m1"])) == set(machines)
    assert keys(machines["m4"]) == written
    a_member_that_lost_its_disk_is_restored(machines)
    the_cluster_goes_back_to_a_snapshot(machines)
    a_setting_is_reloaded(machines)


def a_member_that_lost_its_disk_is_restored(machines):
    lost = machines["m2"]
    written, before = keys(lost), voters(lost)
    lost.run("systemctl stop etcd; rm -r /var/lib/etcd/*")
    follow(machines, "Restore a member")
    assert keys(lost) == written
    after = voters(lost)
    assert after.pop("m2") != before.pop("m2") and after == before


def the_cluster_goes_back_to_a_snapshot(machines):
    first, *others = machines.values()
    written = keys(first)
    save, *restore = blocks("systemd.md", "Restore the cluster from a snapshot")
    run_block(machines, save)
    ask(first, "put later value")
    # The page leaves open how the file is copied.
    for other in others:
        shutil.copy(first.home / "backup.db", other.home)
    for block in restore:
        run_block(machines, block)
    assert all(keys(machine) == written for machine in machines.values())


def a_setting_is_reloaded(machines):
    third = machines["m3"]
    process = third.run("systemctl show etcd --property MainPID")
    assert "log-level" not in third.run("journalctl --unit etcd")
    follow(machines, "Change settings")
    until(lambda: "log-level" in third.run("journalctl --unit etcd"), third.journal)
    assert third.run("systemctl show etcd --property MainPID") == process
