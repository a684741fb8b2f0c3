"""`recovery.lostCluster` on members that are local processes. A small server stands for Kubernetes; `make test-helm` uses a real one."""

import http.server
import json
import os
import ssl
import threading
import uuid

import pytest

from etcdtest.certificates import Authority
from etcdtest.cluster import Member
from etcdtest.server import free_port
from etcdtest.waiting import until

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root can make the mount namespace that holds the service account")

ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"
MOUNT = f'mount -t tmpfs none /var/run && mkdir -p {ACCOUNT} && cp "$0"/* {ACCOUNT} && exec "$@"'


class Handler(http.server.BaseHTTPRequestHandler):
    def answer(self):
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        with self.server.lock:
            status, document = self.server.handle_call(self.command, *self.path.partition("?")[0].split("/")[-2:], body)
            text = json.dumps(document).encode()
        self.send_response(status)
        self.send_header("content-length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_PATCH = do_POST = answer

    def log_message(self, *_):
        pass


class StatefulSet(http.server.ThreadingHTTPServer):
    """Runs three pods, and serves the objects that they read and write."""

    def __init__(self, cluster, folder):
        super().__init__(("127.0.0.1", 0), Handler)
        self.lock, self.annotations, self.record, self.version = threading.Lock(), {}, {}, 1
        authority = Authority(folder)
        identity, context = authority.issue("kubernetes"), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(identity.certificate, identity.key)
        self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        (account := folder / "account").mkdir()
        for name, text in {"token": "token", "namespace": "default", "ca.crt": authority.certificate.read_text()}.items():
            (account / name).write_text(text)
        port = free_port()
        urls = [f"http://etcd-{number}.invalid:{port}" for number in range(3)]
        self.pods = [Member(cluster, "ours", f"etcd-{number}", host=f"127.0.0.{number + 1}") for number in range(3)]
        for pod, url in zip(self.pods, urls, strict=True):
            pod.peer_port, pod.prefix = port, ["unshare", "--mount", "sh", "-c", MOUNT, str(account)]
            pod.founding_flags = lambda: ["--join-stateful-set=etcd", f"--join={','.join(urls)}"]
            pod.flags += ["--initial-advertise-peer-urls", url, "--learner-auto-promote", "--learner-auto-promote-after=200ms"]
        cluster.members = self.pods
        self.uids = {}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_):
        """A killed pod breaks its connection."""

    def handle_call(self, method, kind, name, body):
        if kind == "statefulsets":
            ready = sum(map(self.is_ready, self.pods))
            return 200, {"metadata": {"annotations": self.annotations}, "spec": {"replicas": 3}, "status": {"readyReplicas": ready}}
        if kind == "pods" and name in self.uids:
            pod = self.pods[int(name[-1])]
            conditions = [{"type": "Ready", "status": str(self.is_ready(pod))}]
            return 200, {"metadata": {"uid": self.uids[name]}, "status": {"podIP": pod.host, "conditions": conditions}}
        if kind == "configmaps":
            if method == "PATCH":
                patch = json.loads(body)
                if patch["metadata"]["resourceVersion"] != str(self.version):
                    return 409, {}
                self.record = {key: value for key, value in (self.record | patch["data"]).items() if value}
                self.version += 1
            return 200, {"metadata": {"resourceVersion": str(self.version)}, "data": self.record}
        return (201 if name == "events" else 404), {}

    def is_ready(self, pod):
        return pod.name in self.uids and pod.ready_text in pod.log()

    def create(self, *pods):
        for pod in pods:
            uid = str(uuid.uuid4())
            pod.environment = {"POD_UID": uid, "KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": str(self.server_port)}
            pod.spawn()
            self.uids[pod.name] = uid

    def delete(self, *pods):
        for pod in pods:
            with self.lock:
                del self.uids[pod.name]
            pod.kill()


@pytest.fixture
def stateful_set(clusters, tmp_path):
    with StatefulSet(clusters("ours", start=False, flags=["--strict-reconfig-check=false"]), tmp_path) as made:
        yield made
        made.shutdown()


def test_a_lost_cluster_gives_out_no_revision_a_second_time(stateful_set):
    *lost, survivor = pods = stateful_set.pods
    cluster = survivor.cluster

    def await_voters():
        until(lambda: len(stateful_set.record.get("voters", "").split(",")) == 3 and "survivor" not in stateful_set.record, cluster.tails)

    stateful_set.create(*pods)
    await_voters()
    until(lambda: survivor.put(b"k", b"kept"), cluster.tails)
    stateful_set.delete(survivor)
    for _ in range(5):
        seen = until(lambda: lost[0].put(b"k", b"lost"), cluster.tails).header.revision
    stateful_set.delete(*lost)
    for pod in lost:
        pod.forget()
    stateful_set.annotations["etcd-swift/lost-cluster"] = stateful_set.record["cluster"]
    stateful_set.create(*pods)
    assert until(lambda: survivor.get(b"k"), cluster.tails) == b"kept"
    written = survivor.put(b"k", b"new").header.revision
    assert written > seen
    assert survivor.answer("Range", key=b"k", revision=seen).code == "OUT_OF_RANGE"

    # The new members replay the survivor's log, and so does the survivor at its next start.
    await_voters()
    stateful_set.delete(survivor)
    stateful_set.create(survivor)
    for pod in pods:
        assert until(lambda pod=pod: pod.call("Range", key=b"k"), cluster.tails).kvs[0].mod_revision == written
        assert "took over" not in pod.log()
    cluster.same_hash()
