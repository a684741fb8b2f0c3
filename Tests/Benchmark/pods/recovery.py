"""What an operator waits for with a full database: a snapshot, a verified backup, a new member, a cold restart and a failover."""

import os
import pathlib
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable

import kernel
import tools
from members import JOB_SECONDS_MAX, Figures, Members, say

from etcdtest import cluster, paths
from etcdtest.waiting import until

OTHER_CLIENT = "warm=0.2 other rate=200"
DISK_PROBE_BYTES_MAX = 512e6
# A put that the dead leader has taken with it is given up after this time.
PUT_SECONDS_MAX = 0.1


def run(command: list[object]) -> None:
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, timeout=JOB_SECONDS_MAX)
    if done.returncode:
        raise tools.Failed(f"{command[0]} ended with {done.returncode}: {done.stderr[-500:].strip()}")


def wait_for(member: cluster.Member, condition: Callable[[], object], what: str) -> None:
    """Waits for a member that has just been started. The port comes first, because gRPC would pause between its attempts."""
    def listens() -> bool:
        socket.create_connection((member.host, member.client_port), timeout=1).close()
        return True

    member.drop_client()
    until(lambda: not member.running() or (listens() and condition()), what, JOB_SECONDS_MAX, pause=0.01)
    if not member.running():
        raise tools.Failed(f"{member} has ended:\n{member.log_tail()}")


def start_again(member: cluster.Member) -> None:
    member.spawn()
    wait_for(member, lambda: member.call("Range", key=b"any", timeout=5), "a linearizable read")


def copy(members: Members, name: str, job: Callable[[], None]) -> None:
    """Times a job that copies the database, beside the other client."""
    def timed() -> Figures:
        began = time.monotonic()
        job()
        return {"job s": time.monotonic() - began}

    # The disk may still be freeing the copy of the step before.
    os.sync()
    megabytes = members.leader.call("Status").dbSize / 1e6
    found = members.load(OTHER_CLIENT, 0.5, timed)
    members.record({"s": found["job s"], "MB/s": megabytes / found["job s"], "p99_ms": found["other p99_ms"]}, f"{name} ")


def need_copies(members: Members, count: int, purpose: str) -> None:
    kernel.need_space(1.05 * count * kernel.database_bytes(members.leader.data), purpose)


def baseline(members: Members) -> None:
    members.record(kernel.disk_speeds(members.folder, min(DISK_PROBE_BYTES_MAX, members.given.gigabytes * 1e9)))
    members.record({"alone p99_ms": members.load(OTHER_CLIENT, members.given.seconds)["other p99_ms"]})


def snapshot(members: Members) -> None:
    need_copies(members, 1, "a snapshot")
    etcdctl = members.program.with_name("etcdctl")
    etcdctl = etcdctl if etcdctl.exists() else paths.ETCDCTLS["3.5.16"]
    say(f"  the snapshot is saved by {etcdctl}")
    with tempfile.TemporaryDirectory(dir=members.folder) as folder:
        command = [etcdctl, f"--endpoints={members.leader.endpoint}", "snapshot", "save", pathlib.Path(folder) / "snapshot.db"]
        copy(members, "snapshot", lambda: run(command))


def backup(members: Members) -> None:
    program = members.program.with_name("etcd-backup")
    if not program.exists():
        members.figures["note"] = f"no backup was measured, because there is no {program}"
        return
    need_copies(members, 2, "a verified backup")
    endpoints = ",".join(member.endpoint for member in members.cluster.members)
    with tempfile.TemporaryDirectory(dir=members.folder) as folder:
        copy(members, "backup", lambda: run([program, "--once", "--endpoints", endpoints, "--to", folder]))


def new_member(members: Members) -> None:
    def join() -> None:
        learner.spawn()
        wait_for(learner, lambda: leader.revision <= learner.revision, "the new member to catch up")

    need_copies(members, 1, "a new member")
    leader, learner = members.leader, members.cluster.announce("measured", learner=True)
    learner.prefix = members.prefixes[-1]
    try:
        copy(members, "new member", join)
    finally:
        learner.close()
        members.cluster.remove(learner)
        learner.forget()


def restart(members: Members) -> None:
    """Of a follower, if there is one."""
    member = (members.cluster.followers() or [members.leader])[0]
    member.kill()
    kernel.drop_from_cache(member.data)
    began = time.monotonic()
    start_again(member)
    seconds = time.monotonic() - began
    members.record({"s": seconds, "read MB": kernel.counters([member.process.pid], members.folder)["process_read_bytes"] / 1e6}, "restart ")


def failover(members: Members, name: str = "failover ms") -> None:
    """From the leader's kill until a put at a follower succeeds."""
    leader, follower = members.leader, members.cluster.followers()[0]
    follower.put(b"failover")
    began = time.monotonic()
    leader.process.kill()
    until(lambda: follower.put(b"failover", timeout=PUT_SECONDS_MAX), "a put after the leader's end", pause=0.002)
    members.record({name: (time.monotonic() - began) * 1000})
    leader.process.wait()
    start_again(leader)


# In this order, so that the copies find the page cache as the load has left it.
STEPS = {"snapshot": snapshot, "backup": backup, "new member": new_member, "restart": restart, "failover": failover}
COPIES = ("snapshot", "backup", "new member")
