"""`etcd-admin startup-check` on a cluster that does not serve. Its addresses always resolve, so only the members can tell whether they run."""

import os
import socket
import subprocess

from etcdtest import paths, utl
from etcdtest.server import free_port
from etcdtest.waiting import PATIENCE


def check(port, **variables):
    flags = [f"--founders=m1=http://127.0.0.1:{free_port()}", f"--endpoints=127.0.0.1:{port}"]
    command = [paths.OURS.with_name("etcd-admin"), "startup-check", *flags]
    return subprocess.Popen(command, stderr=subprocess.PIPE, text=True, env=os.environ | variables)


def test_a_member_that_is_still_starting_passes_and_one_that_has_exited_fails():
    # A member that reads its data listens, and does not answer.
    with socket.create_server(("127.0.0.1", 0)) as silent, check(silent.getsockname()[1]) as starting, check(free_port()) as exited:
        assert starting.wait(PATIENCE) == 0, starting.stderr.read()
        assert exited.wait(PATIENCE) == 1 and "do not keep running: m1" in exited.stderr.read()


def test_a_member_that_waits_for_discovery_passes_by_its_metrics_port(stopped):
    port = free_port()
    stopped.founding_flags = lambda: ["--discovery", f"http://127.0.0.1:{free_port()}/token", "--listen-metrics-urls", f"http://127.0.0.1:{port}"]
    stopped.spawn()
    with check(stopped.client_port, ETCD_LISTEN_METRICS_URLS=f"http://0.0.0.0:{port}") as waiting:
        assert waiting.wait(PATIENCE) == 0, waiting.stderr.read()


def test_a_new_cluster_fails_if_one_member_does_not_run(clusters):
    cluster = clusters("ours", "ours", "ours", start=False)
    founders = ",".join(f"{member.name}={member.peer_url}" for member in cluster.members)
    for member in cluster.members[1:]:
        member.initial_cluster = founders
        member.spawn()
    endpoints = ",".join(member.address for member in cluster.members)
    done = utl.run(paths.OURS.with_name("etcd-admin"), "startup-check", f"--founders={founders}", f"--endpoints={endpoints}", code=1)
    assert "do not keep running: m1\n" in done.stderr
