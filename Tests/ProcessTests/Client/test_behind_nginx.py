"""JSON clients behind an nginx with its default settings."""

import contextlib
import http.client
import json
import subprocess

import pytest

from etcdtest.pair import http as ask
from etcdtest.server import free_port
from etcdtest.waiting import PATIENCE, until


@pytest.fixture
def nginx(member, tmp_path):
    """Its address."""
    address = f"127.0.0.1:{free_port()}"
    folders = "".join(f"{kind}_temp_path {kind}; " for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    # At its timeout, nginx would send what it has held back.
    server = f"server {{ listen {address}; location / {{ proxy_pass {member.endpoint}; proxy_read_timeout 1h; }} }}"
    (tmp_path / "nginx.conf").write_text(f"daemon off; master_process off; pid pid; events {{}} http {{ access_log off; {folders} {server} }}")
    with subprocess.Popen(["nginx", "-p", tmp_path, "-e", "stderr", "-c", "nginx.conf"]) as process:
        try:
            until(lambda: ask(f"http://{address}/version")[0] == 200, "an answer through nginx")
            yield address
        finally:
            process.kill()


def test_each_message_of_a_watch_is_passed_on_at_once(nginx, client):
    with contextlib.closing(http.client.HTTPConnection(nginx, timeout=PATIENCE)) as connection:
        connection.request("POST", "/v3/watch", json.dumps({"create_request": {"key": "aw=="}}))
        messages = connection.getresponse()
        assert json.loads(messages.readline())["result"]["created"]
        client.call("Put", key=b"k", value=b"v")
        assert json.loads(messages.readline())["result"]["events"][0]["kv"]["value"] == "dg=="
