"""A page of another site in a real browser, against the listeners of a member, a proxy and metad with their default settings."""

import contextlib
import http.server
import threading

import pytest
from playwright.sync_api import sync_playwright

from etcdtest import paths
from etcdtest.browser import ARGUMENTS, HEADLESS_SHELL
from etcdtest.pair import http as ask
from etcdtest.proxy import Proxy
from etcdtest.rpc import Client
from etcdtest.server import Server, free_port
from etcdtest.waiting import PATIENCE, until

# Returns all that the page could read. The first request of each kind needs no permission from the server.
SCRIPT = """async (base) => {
  const all = JSON.stringify({key: "AA==", range_end: "AA=="});
  const form = {"Content-Type": "application/x-www-form-urlencoded"};
  const requests = [["/v3/kv/range", "POST", all], ["/v3/kv/deleterange", "POST", all], ["/v2/keys/a", "GET"], ["/members", "GET"],
    ["/v2/keys/dir", "POST", "value=1", form], ["/v2/keys/a", "DELETE"], ["/v1/data", "GET"], ["/v1/data", "POST", '{"a": "page"}']];
  let read = "";
  for (const [path, method, body, headers] of requests) {
    for (const options of [{mode: "no-cors", headers}, {headers}, {headers: {"Content-Type": "application/json"}}]) {
      try {
        const response = await fetch(base + path, {method, body, ...options});
        if (response.ok) read += await response.text();
      } catch {}
    }
  }
  const socket = new WebSocket(base.replace("http", "ws") + "/v3/watch");
  return read + await new Promise((done) => { [socket.onopen, socket.onerror] = [() => done("watch"), () => done("")]; });
}"""


class Site(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Type", "text/html")
        self.end_headers()

    def log_message(self, *_):
        pass


@pytest.fixture(scope="module")
def site():
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Site) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


@pytest.fixture(scope="module")
def page():
    arguments = [word.replace("rules=", "rules=MAP rebound.test 127.0.0.1, ") for word in ARGUMENTS]
    with sync_playwright() as playwright:
        with contextlib.closing(playwright.chromium.launch(executable_path=HEADLESS_SHELL, args=arguments, timeout=2 * PATIENCE * 1000)) as browser:
            yield browser.new_page()


def test_a_foreign_page_and_a_rebound_one_read_and_change_nothing(member, client, page, site):
    client.call("Put", key=b"a", value=b"secret")
    ask(member.endpoint + "/v2/keys/a", "PUT", b"value=secret")
    with Proxy("grpc", [member.address]).start() as proxy, Server(paths.METAD, security=False) as metad:
        data = f"127.0.0.1:{free_port()}"
        metad.arguments = lambda: [str(paths.METAD), "--backend=local", f"--listen={data}", f"--listen_manage={metad.address}"]
        metad.spawn()

        def is_filled():
            with contextlib.suppress(OSError):
                return ask(metad.endpoint + "/v1/data", "POST", b'{"a": "secret"}')[0] == 200
        until(is_filled, metad.log_tail)
        for base in (member.endpoint, member.peer_url, proxy.endpoint, metad.endpoint, f"http://{data}"):
            page.goto(site)
            assert page.evaluate(SCRIPT, base) == "", base
            # After a rebinding, the page has the server's own origin.
            rebound = base.replace("127.0.0.1", "rebound.test")
            assert page.goto(rebound + "/page").status == 421
            assert page.evaluate(SCRIPT, rebound) == "", rebound
        assert "secret" in ask(metad.endpoint + "/v1/data")[2]
    assert client.call("Range", key=b"a").count == 1
    assert [ask(member.endpoint + "/v2/keys/" + key)[0] for key in ("a", "dir")] == [200, 404]


def test_a_listed_page_reads_and_writes(stopped, page, site):
    stopped.flags = ["--cors", site]
    with contextlib.closing(Client(stopped.start().address)) as client:
        client.call("Put", key=b"a", value=b"secret")
        page.goto(site)
        assert page.evaluate(SCRIPT, stopped.endpoint).endswith("watch")
        assert client.call("Range", key=b"a").count == 0
