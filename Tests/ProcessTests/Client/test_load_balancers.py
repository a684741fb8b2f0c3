"""Long-running clients behind HAProxy and nginx, and what a member tells a load balancer or a misdirected client."""

import contextlib
import json
import subprocess

import grpc
import pytest

from etcdtest import ctl, paths
from etcdtest.backup import Recorder
from etcdtest.balancer import BALANCERS, Balancer
from etcdtest.cluster import patiently
from etcdtest.confd import Confd
from etcdtest.metad import Metad
from etcdtest.pair import http
from etcdtest.proxy import Proxy
from etcdtest.rpc import Client
from etcdtest.waiting import PATIENCE, until
from test_lasting_commands import running

SERVING, NOT_SERVING = 1, 2


class Clients:
    """One of each long-running client. Each knows only the balancer's address."""

    def __init__(self, stack, balancer, member, destination, folder):
        self.stack, self.balancer, self.destination, self.folder = stack, balancer, destination, folder
        self.commands = {}
        self.proxy = stack.enter_context(Proxy("grpc", [balancer.address], "--endpoints-auto-sync-interval=0").start())
        self.run("watch", "watch", "/app/key", "--rev=1")
        self.run("watch at the proxy", "watch", "/app/key", "--rev=1", server=self.proxy)
        self.run("mirror", "make-mirror", "--prefix=/app/", destination.address)
        self.run("keep-alive", "lease", "keep-alive", f"{member.call('LeaseGrant', TTL=24).ID:x}")
        self.run("holder", "lock", "--ttl=60", "mutex")
        self.run("leader", "elect", "office", "first")
        self.expect("holder", "mutex/")
        self.expect("leader", "first")
        self.run("waiter", "lock", "--ttl=60", "mutex")
        self.run("candidate", "elect", "office", "second")
        self.run("observer", "elect", "--listen", "office")
        until(lambda: member.call("Range", key=b"mutex/", range_end=b"office0").count == 4, "all contenders are queued")
        self.confd = stack.enter_context(Confd(folder, "-backend", "etcdv3", "-node", balancer.address))
        self.rendered = self.confd.resource("file", '{{getv "/app/key" ""}}', keys=["/app"])
        self.confd.start("-watch")
        self.metad = stack.enter_context(Metad(balancer.address).loaded())
        self.recorder = stack.enter_context(Recorder(balancer.address, folder / "backups")).start().wait_backups()

    def run(self, name, *words, server=None):
        self.commands[name] = self.stack.enter_context(running([server or self.balancer], self.folder / name, "--command-timeout=60s", *words))

    def output(self, name) -> str:
        return (self.folder / name).read_text()

    def expect(self, name, text, count=1):
        until(lambda: self.output(name).count(text) >= count or self.commands[name].poll() is not None, lambda: f"{name}: {self.output(name)}")
        assert self.commands[name].poll() is None, f"{name}: {self.output(name)}"

    def follow_a_write(self, value: str):
        with contextlib.closing(self.proxy.connect()) as client:
            revision = until(lambda: client.call("Put", key=b"/app/key", value=value.encode()), self.proxy.log_tail).header.revision
        self.expect("watch", value)
        self.expect("watch at the proxy", value)
        until(lambda: self.destination.get(b"/app/key") == value.encode(), lambda: self.output("mirror"))
        self.confd.wait_text(self.rendered, value)
        until(lambda: self.metad.manage("GET", "/v1/data/app/key").value == value, self.metad.log_tail)
        self.recorder.wait_stored(revision)


@pytest.mark.parametrize("kind", BALANCERS)
def test_long_running_clients_survive_the_crash_of_each_member(clusters, tmp_path, kind):
    cluster = clusters("ours", "ours", "ours")
    with Balancer(kind, cluster).start() as balancer, contextlib.ExitStack() as stack:
        clients = Clients(stack, balancer, cluster.any(), clusters("ours").any(), tmp_path)
        clients.follow_a_write("before the crashes")
        for member in cluster.members:
            member.kill()
            renewals = clients.output("keep-alive").count("keepalived")
            clients.follow_a_write(f"without {member.name}")
            member.start()
        clients.expect("keep-alive", "keepalived", renewals + 1)
        assert not {name: clients.output(name) for name, process in clients.commands.items() if process.poll() is not None}
        assert "mutex/" not in clients.output("waiter") and "second" not in clients.output("candidate")
        for name in ("holder", "leader"):
            clients.commands[name].terminate()
        clients.expect("waiter", "mutex/")
        clients.expect("candidate", "second")
        clients.expect("observer", "second")
        until(lambda: json.loads(http(f"http://{balancer.json_address}/health")[2])["health"] == "true", balancer.log_tail)


def test_a_learner_is_not_serving_until_it_is_promoted(clusters):
    cluster = clusters("ours")
    voter, learner = cluster.any(), cluster.join("ours", learner=True)
    until(lambda: http(learner.endpoint + "/health")[0] == 200, learner.log_tail)
    changes = learner.client.channel.unary_stream("/grpc.health.v1.Health/Watch")(b"", timeout=PATIENCE)
    assert next(changes)[1] == learner.call("Check").status == learner.call("List").statuses[0].value.status == NOT_SERVING
    assert learner.call("Check", service="liveness").status == SERVING
    patiently(lambda: voter.call("MemberPromote", ID=learner.id))
    assert next(changes)[1] == learner.call("Check").status == SERVING


def test_a_learner_that_serves_clients_is_serving(clusters):
    learner = clusters("ours").join("ours", learner=True, flags=["--learner-serves-clients"])
    until(lambda: learner.call("Check").status == SERVING, learner.log_tail)


def test_a_client_at_the_peer_port_is_told_so(member):
    with contextlib.closing(Client(f"{member.host}:{member.peer_port}")) as client, pytest.raises(grpc.RpcError, match="peer port"):
        client.call("Put", key=b"k", value=bytes(1 << 20))
    for words in (["get", "k"], ["watch", "k"], ["endpoint", "health"], ["lease", "keep-alive", "1"]):
        command = [paths.ETCDCTL, f"--endpoints={member.peer_url}", "--dial-timeout=60s", "--command-timeout=60s", *words]
        done = subprocess.run(command, env=ctl.environment(), capture_output=True, text=True, timeout=PATIENCE)
        assert done.returncode != 0 and "peer port" in done.stderr, done
    for path in ("/v3/kv/range", "/v2/keys/k", "/health"):
        status, _, text = http(member.peer_url + path)
        assert status == 404 and "peer port" in text
