"""`etcd-confd` while members are killed, compacted and restored, and in front of a real nginx. `KILLS=200` is the long run."""
# ruff: noqa: F811

import contextlib
import http.server
import os
import random
import shutil
import signal
import subprocess
import threading

import grpc
import pytest

from confd_fixtures import Keys, confd, etcd, keys, new_server, repeating  # noqa: F401
from etcdtest import pair, paths
from etcdtest.confd import Confd
from etcdtest.rpc import kv
from etcdtest.server import free_port

KILLS = int(os.environ.get("KILLS", 10))
NAMES = ["/a/x", "/b/x", "/c/x"]
FILLER = "-" * 100_000
NGINX = """
daemon off;
pid nginx.pid;
events {}
http {
    access_log off;
    client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp; uwsgi_temp_path temp; scgi_temp_path temp;
    upstream services {
        {{range getvs "/services/*"}}server {{.}} max_fails=0;
        {{end}}
    }
    server {
        listen 127.0.0.1:PORT;
        location / { proxy_pass http://services; add_header X-Services "{{join (ls "/services") ","}}"; }
    }
}
"""


@pytest.mark.bounded(300 + 10 * KILLS)
@pytest.mark.parametrize("kind", ["ours", "3.5.16"])
def test_no_file_is_partial_mixed_or_stale_after_kills_and_compactions(tmp_path, clusters, kind):
    cluster, chance = clusters(kind, kind, kind, heartbeat=50, election=500), random.Random(pair.SEED)
    template = "".join(f'{{{{getv "{name}" "0"}}}} ' for name in NAMES) + FILLER
    faults, seen = [], [0]
    written = iter(range(1, 1 << 62))

    def write() -> tuple[int, int]:
        number = next(written)
        puts = [kv.RequestOp(request_put=kv.PutRequest(key=name.encode(), value=str(number).encode())) for name in NAMES]
        return number, chance.choice(cluster.running()).call("Txn", success=puts, timeout=2).header.revision

    def look(_):
        text = file.read_text()
        numbers = text.removesuffix(FILLER).split()
        if not text.endswith(FILLER) or len(numbers) != 3 or len(set(numbers)) != 1:
            faults.append(text[:100])
        seen[0] = int(numbers[0])
        threading.Event().wait(0.002)

    def write_more(_):
        with contextlib.suppress(grpc.RpcError):
            write()
        threading.Event().wait(0.01)

    with Confd(tmp_path, "etcd", *(f"--node={member.address}" for member in cluster.members), "--backend-timeout", "3s") as confd:
        file = confd.resource("a", template, keys=["/a", "/b", "/c"], reload_cmd="cp out/a loaded")
        confd.start("--watch")
        confd.wait(file.exists, "the first file")
        with repeating(look):
            for kill in range(KILLS):
                victim = chance.choice(cluster.members)
                with repeating(write_more):
                    before = seen[0]
                    confd.wait(lambda before=before: seen[0] > before, "the file follows the writes")
                    if kill % 5 == 4:
                        confd.stop(signal.SIGKILL)
                        confd.start("--watch")
                    # While it stands still, the history that its watches need is compacted.
                    if kill % 2:
                        confd.process.send_signal(signal.SIGSTOP)
                    victim.kill()
                for _ in range(3):
                    number, revision = confd.wait(write, "the cluster takes a write")
                with contextlib.suppress(grpc.RpcError):
                    cluster.any().call("Compact", revision=revision, timeout=5)
                confd.process.send_signal(signal.SIGCONT)
                # A write that has timed out may still come after this one.
                confd.wait(lambda: seen[0] == int(cluster.any().get(b"/a/x", timeout=2)), f"the file is up to date after kill {kill}")
                victim.start()
        confd.wait(lambda: (tmp_path / "loaded").read_text() == file.read_text() and os.listdir(confd.out) == ["a"], "the last file is loaded")
    assert not faults


@pytest.mark.parametrize("backend", ["etcdv3", "etcdv2"])
def test_the_file_follows_the_keys_while_a_member_hangs(tmp_path, three, backend):
    frozen, leader = three.followers()[0], three.leader()
    keys = Keys(leader, "")
    put = keys.put if backend == "etcdv3" else keys.put_v2
    put("/a", "first")
    with Confd(tmp_path, backend, "-node", frozen.address, "-node", leader.address) as confd:
        file = confd.resource("a", keys=["/a"])
        confd.start("-watch")
        confd.wait_text(file, "/a=first\n")
        frozen.freeze()
        put("/a", "second")
        confd.wait_text(file, "/a=second\n")
        frozen.resume()


@pytest.mark.parametrize("kind", ["ours", "official"])
def test_the_file_follows_a_restore_to_an_earlier_revision(tmp_path, kind):
    with new_server(kind) as server, Confd(tmp_path, "etcd", "--node", server.start().address) as confd:
        keys, file = Keys(server, ""), confd.resource("a", keys=["/"])
        keys.put("/a", "saved")
        subprocess.run([paths.ETCDCTL, "--endpoints", server.endpoint, "snapshot", "save", tmp_path / "db"], check=True, capture_output=True)
        confd.start("--watch")
        for number in range(20):
            keys.put("/b", number)
        confd.wait_text(file, "/a=saved\n/b=19\n")
        server.kill()
        shutil.rmtree(server.data)
        restore = [paths.OUR_UTL if kind == "ours" else paths.ETCDUTL, "snapshot", "restore", tmp_path / "db", "--data-dir", server.data]
        subprocess.run([*restore, *server.founding_flags(), "--initial-advertise-peer-urls", server.peer_url], check=True, capture_output=True)
        server.start()
        confd.wait_text(file, "/a=saved\n")
        Keys(server, "").put("/a", "new")
        confd.wait_text(file, "/a=new\n")


class Service(http.server.ThreadingHTTPServer):
    """Answers with its name, and is registered under a lease."""

    def __init__(self, keys: Keys, name: str):
        class Answer(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(200)
                self.send_header("X-Name", name)
                self.end_headers()

            def log_message(self, *_):
                pass
        super().__init__(("127.0.0.1", free_port()), Answer)
        threading.Thread(target=self.serve_forever, args=[0.01], daemon=True).start()
        self.keys, self.name = keys, name
        self.register(3600)

    def register(self, seconds: int) -> None:
        lease = self.keys.client.call("LeaseGrant", TTL=seconds).ID
        key, address = f"{self.keys.root}/services/{self.name}", f"127.0.0.1:{self.server_port}"
        self.keys.client.call("Put", key=key.encode(), value=address.encode(), lease=lease)

    def die(self) -> None:
        """Its key stays until the lease runs out."""
        self.register(1)
        self.shutdown()
        self.server_close()


def test_nginx_is_reconfigured_while_services_come_and_die_and_no_request_fails(confd, keys):
    nginx, port, failures, last = shutil.which("nginx") or "/usr/sbin/nginx", free_port(), [], {}
    words = [nginx, "-p", str(confd.directory), "-e", "stderr", "-c"]
    file = confd.resource("nginx.conf", NGINX.replace("PORT", str(port)), keys=["/services"], require_keys=True, check_cmd=[*words, "{{.src}}", "-t"])

    def request(_):
        try:
            status, headers, _ = pair.http(f"http://127.0.0.1:{port}/")
            assert status == 200, status
            last.update(headers)
        except (AssertionError, OSError) as error:
            failures.append(error)
        threading.Event().wait(0.005)

    def wait_services(services):
        names = ",".join(service.name for service in services)
        confd.wait(lambda: last.get("X-Services") == names and last["X-Name"] == services[-1].name, f"nginx uses {names}")

    services = [Service(keys, "s0")]
    confd.start("-watch", "-reload-signal", "HUP", "-stop-signal", "QUIT", "--", *words, file)
    confd.wait(lambda: pair.http(f"http://127.0.0.1:{port}/")[0] == 200, "nginx serves")
    with repeating(request):
        for number in range(1, 9):
            services.append(Service(keys, f"s{number}"))
            wait_services(services)
            if number % 4 == 0:
                # The first stays, because an old worker of nginx may still take a request with an earlier list.
                for _ in range(3):
                    services.pop(1).die()
                wait_services(services)
    # The check refuses a value that is no address, and nginx goes on with the last good file.
    good = file.read_text()
    keys.put("/services/bad", "no address")
    confd.wait_log("check_cmd failed")
    request(0)
    assert not failures and file.read_text() == good and "no address" not in confd.log()
    assert confd.stop() == 0
    for service in services:
        service.die()
