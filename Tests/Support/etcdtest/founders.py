"""Lets some initial members bootstrap a cluster while the others do not run."""

import contextlib
import http.server
import threading
import urllib.parse


class _OtherCluster(http.server.BaseHTTPRequestHandler):
    def do_GET(self):  # noqa: N802
        self.send_response(200 if self.path == "/members" else 503)
        self.send_header("X-Etcd-Cluster-ID", "1")
        self.send_header("Content-Length", "2")
        self.end_headers()
        self.wfile.write(b"[]")

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def answering_at(*peer_urls: str):
    """A member bootstraps only after each initial member's address has answered. Meanwhile, these addresses answer for another cluster."""
    servers = [http.server.ThreadingHTTPServer((url.hostname, url.port), _OtherCluster) for url in map(urllib.parse.urlsplit, peer_urls)]
    for server in servers:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
    try:
        yield
    finally:
        for server in servers:
            server.shutdown()
            server.server_close()
