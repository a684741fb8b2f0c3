"""Answers at the peer URLs of initial members that do not run."""

import contextlib
import http.server
import json
import threading
import urllib.parse
import urllib.request


@contextlib.contextmanager
def answering(peer_url: str, listing, has_version: bool = False):
    """`listing` returns the cluster ID and the members."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):  # noqa: N802
            status, cluster, body = 503, 0, None
            if self.path == "/version" and has_version:
                status, body = 200, {"etcdserver": "3.6.0", "etcdcluster": "3.6.0"}
            with contextlib.suppress(OSError):
                if self.path == "/members":
                    status, (cluster, body) = 200, listing()
                text = json.dumps(body).encode()
                self.send_response(status)
                self.send_header("X-Etcd-Cluster-ID", f"{cluster:x}")
                self.send_header("Content-Length", str(len(text)))
                self.end_headers()
                self.wfile.write(text)

        def log_message(self, *_):
            pass

    url = urllib.parse.urlsplit(peer_url)
    with http.server.ThreadingHTTPServer((url.hostname, url.port), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()


@contextlib.contextmanager
def answering_at(*peer_urls: str, like):
    """A member bootstraps only after each initial member has answered. Meanwhile, these addresses repeat the answer of the member `like`."""
    def listing():
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(like.peer_url + "/members", timeout=2) as answer:
            return int(answer.headers["X-Etcd-Cluster-ID"], 16), json.load(answer)

    with contextlib.ExitStack() as stack:
        for url in peer_urls:
            stack.enter_context(answering(url, listing))
        yield
