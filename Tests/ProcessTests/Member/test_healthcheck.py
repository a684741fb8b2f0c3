"""`etcd healthcheck`: the liveness check of container images, built into the executable."""

import os
import pathlib
import subprocess

import pytest

from etcdtest import paths
from etcdtest.certificates import Authority, Security
from etcdtest.server import Server
from etcdtest.waiting import until


def check(*arguments):
    return subprocess.run(
        [str(paths.OURS), "healthcheck", *arguments], capture_output=True, text=True, timeout=60)


def test_a_running_member_is_alive_and_a_stopped_one_is_not(stopped):
    stopped.start()
    alive = check("--endpoint", stopped.endpoint)
    assert (alive.returncode, alive.stderr) == (0, ""), alive
    stopped.kill()
    dead = check("--endpoint", stopped.endpoint)
    assert dead.returncode == 1 and "Connection refused" in dead.stderr, dead


def test_a_member_that_demands_a_certificate_is_alive():
    authority = Authority()
    try:
        with Server(paths.OURS, security=Security(authority, authority.issue("member"), client=authority.issue("user"))) as member:
            alive = check("--endpoint", member.start().endpoint)
            assert (alive.returncode, alive.stderr) == (0, ""), alive
    finally:
        authority.close()


def test_with_quorum_a_member_without_a_majority_fails(clusters):
    first, second = clusters("ours", "ours").members
    until(lambda: check("--quorum", "--endpoint", first.endpoint).returncode == 0, first.log_tail)
    second.kill()
    assert [check(*flags, "--endpoint", first.endpoint).returncode for flags in (["--quorum"], [])] == [1, 0]


def test_a_bad_endpoint_is_a_usage_error():
    bad = check("--endpoint", "nonsense")
    assert bad.returncode == 2 and "nonsense" in bad.stderr, bad


def test_the_check_reports_that_process_1_is_not_a_member():
    # On a machine, unlike in our container, process 1 is another program.
    other = check()
    assert other.returncode == 1 and "--endpoint" in other.stderr, other


def test_a_member_that_waits_for_its_cluster_is_alive(stopped):
    """Some orchestrators give a name only to containers that are healthy, and the others need the name to find it."""
    if os.geteuid() != 0:
        pytest.skip("only root can make a namespace in which the member is process 1")
    stopped.prefix = ["unshare", "--pid", "--fork", "--kill-child", "--mount-proc"]
    stopped.founding_flags = lambda: ["--join", "http://127.0.0.1:9"]
    stopped.spawn()
    until(lambda: "does not belong to a cluster yet" in stopped.log(), lambda: f"it waits: {stopped.log_tail()}")
    member = pathlib.Path(f"/proc/{stopped.process.pid}/task/{stopped.process.pid}/children").read_text().split()[0]
    inside = ["nsenter", f"--target={member}", "--pid", "--mount", str(paths.OURS), "healthcheck"]
    waiting = subprocess.run(inside, capture_output=True, text=True, timeout=60)
    assert waiting.returncode == 0 and "is starting" in waiting.stdout, waiting
    assert subprocess.run([*inside, "--quorum"], timeout=60).returncode == 1
