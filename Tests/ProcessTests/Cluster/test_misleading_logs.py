"""A member's log points at the real cause of a failure, and suggests no fault during ordinary operations."""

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


@pytest.mark.parametrize("status, flags", [
    (404, []), (503, []), (None, []), (403, ["--initial-cluster-state=existing"]), (403, ["--initial-cluster-state=existing", "--join-when-added"])])
def test_a_web_proxy_that_does_not_reach_a_member_is_named(status, flags):
    class Refusing(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            """Without a status, it closes the connection."""
            if status:
                self.send_error(status)

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Refusing) as proxy:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        address = f"127.0.0.1:{proxy.server_port}"
        try:
            with Server(paths.OURS, environment={"HTTP_PROXY": f"http://user:secret@{address}", "NO_PROXY": "localhost"}) as member:
                member.founding_flags = lambda: [f"--initial-cluster=default={member.peer_url},other=http://other.test:2380", *flags]
                member.spawn()
                until(lambda: f"web proxy {address}" in member.log(), member.log)
                assert "secret" not in member.log()
        finally:
            proxy.shutdown()
