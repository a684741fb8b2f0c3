"""A member's log points at the real cause of a failure, and suggests no fault during ordinary operations."""

import contextlib
import http.server
import subprocess
import threading

import pytest

from etcdtest import paths
from etcdtest.server import Server, free_port
from etcdtest.waiting import until


def test_a_removed_leader_does_not_blame_the_data_of_the_others(clusters):
    cluster = clusters("ours", "ours", "ours", flags=["--strict-reconfig-check=false"])
    with cluster.leader() as leader:
        cluster.remove(leader)
        leader.wait_exit()
        assert "permanently removed" in leader.log() and "wrong data" not in leader.log()


def test_a_gateway_does_not_try_tls_with_a_plain_member(member, tmp_path):
    flags = [f"--listen-addr=127.0.0.1:{free_port()}", f"--endpoints={member.address}", "--ready-notice=is ready"]
    with (tmp_path / "output").open("w") as output, subprocess.Popen([paths.PROXY, "gateway", *flags], stdout=output) as gateway:
        try:
            until(lambda: "is ready" in (tmp_path / "output").read_text(), member.log)
        finally:
            gateway.kill()
    member.stop()
    assert "speaks TLS" not in member.log()


@contextlib.contextmanager
def refusing_web_proxy(status):
    class Refusing(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            """Without a status, it closes the connection."""
            if status:
                self.send_error(status)

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Refusing) as proxy:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        try:
            yield f"127.0.0.1:{proxy.server_port}"
        finally:
            proxy.shutdown()


@pytest.mark.parametrize("status, flags", [
    (404, []), (503, []), (None, []), (403, ["--initial-cluster-state=existing"]), (403, ["--initial-cluster-state=existing", "--join-when-added"])])
def test_a_web_proxy_that_does_not_reach_a_member_is_named(status, flags):
    with refusing_web_proxy(status) as address:
        with Server(paths.OURS, environment={"HTTP_PROXY": f"http://user:secret@{address}", "NO_PROXY": "localhost"}) as member:
            member.founding_flags = lambda: [f"--initial-cluster=default={member.peer_url},other=http://other.test:2380", *flags]
            member.spawn()
            until(lambda: f"web proxy {address}" in member.log(), member.log)
            assert "secret" not in member.log()


def test_a_web_proxy_that_does_not_reach_the_discovery_service_is_named():
    with refusing_web_proxy(503) as address, Server(paths.OURS, environment={"NO_PROXY": "localhost"}) as member:
        member.founding_flags = lambda: ["--discovery=http://discovery.test/token", f"--discovery-proxy=http://{address}"]
        member.spawn()
        until(lambda: f"web proxy {address}" in member.log(), member.log)


def test_a_web_proxy_that_does_not_reach_the_backup_storage_is_named():
    with refusing_web_proxy(403) as address:
        variables = {"HTTP_PROXY": address, "AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test"}
        command = [paths.BACKUP, "list", "--to=s3://bucket/prefix", "--s3-endpoint=http://s3.test:9000", "--s3-region=us-east-1"]
        done = subprocess.run(command, env=variables, capture_output=True, text=True)
    assert done.returncode != 0 and f"web proxy {address}" in done.stderr
