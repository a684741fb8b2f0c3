"""A cluster of `etcd-admin init` serves a real kube-apiserver behind HAProxy, Prometheus and a Go watcher through the guide's procedures.

The watcher and Prometheus keep the first ca.pem, and are never restarted. The API server is replaced only to get a new certificate.
"""

import contextlib
import json
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import time

import kubeload
from kubeapi import APIServer
from kubeload import COLLECTION, PREFIX, Load

from etcdtest import paths
from etcdtest.balancer import Balancer
from etcdtest.machine import in_namespace
from etcdtest.machines import Machine, Machines, await_voters
from etcdtest.prometheus import RULES, Prometheus
from etcdtest.waiting import PATIENCE, until

NAME = "etcd.example.com"
NO_LEADER, COMPACTED = "etcdserver: no leader", "etcdserver: mvcc: required revision has been compacted"
JOBS = re.findall(r"(?s)```yaml\n(.*?)```", (paths.ROOT / "docs/guide/monitoring.md").read_text())[0]


class Watcher:
    """Upstream's etcdctl. In its interactive mode, the process and its client outlive a watch that the cluster cancels."""

    def __init__(self, etcdctl: list[str], folder: pathlib.Path) -> None:
        self.output, self.errors = folder / "watcher.out", folder / "watcher.log"
        self.watches = 0
        with self.output.open("w") as output, self.errors.open("w") as errors:
            self.process = subprocess.Popen([*etcdctl, "watch", "-i", "-w", "json"], stdin=subprocess.PIPE, stdout=output, stderr=errors, text=True)

    def cancellations(self) -> list[str]:
        return re.findall(r"(?m)^watch was canceled \((.*)\)$", self.errors.read_text())

    def events(self) -> list[tuple[str, int]]:
        """Also starts the watch, and continues one that was cancelled, as an application does. etcdctl asks for that if there is no leader."""
        answers = [json.loads(line) for line in self.output.read_text().split("\n")[:-1]]
        events = [item for answer in answers for item in kubeload.revisions([event["kv"] for event in answer["Events"] or []]).items()]
        if self.watches == sum(answer["Canceled"] for answer in answers):
            first = max([1, *(revision + 1 for _, revision in events), *(answer["CompactRevision"] for answer in answers)])
            print(f"watch --prefix --rev {first} {PREFIX}", file=self.process.stdin, flush=True)
            self.watches += 1
        return events

    def close(self) -> None:
        self.process.kill()
        self.process.communicate()


class Deployment(contextlib.ExitStack):
    def __init__(self, site: Machines) -> None:
        super().__init__()
        self.site, self.folder, self.machines = site, site.folder, site.found(3)
        self.m1 = self.machines[0]
        (self.folder / "hosts").write_text(f"127.0.0.1 localhost {NAME}\n")
        # Goes before a client, which then finds HAProxy by its name, and has no web proxy.
        self.resolving = [*in_namespace(f"mount --bind {self.folder}/hosts /etc/hosts"), "env", "--ignore-environment", f"--chdir={self.folder}"]
        # The acknowledged writes that the rebuild has lost.
        self.lost: dict[str, int] = {}

    def addresses(self) -> list[str]:
        return [f"{machine.address}:2379" for machine in self.machines]

    def start(self) -> None:
        self.balancer = self.enter_context(Balancer("haproxy", self.addresses(), {})).start()
        self.url = f"https://{NAME}:{self.balancer.client_port}"
        self.m1.admin("add-application", "watcher", PREFIX)
        password = (self.folder / "watcher/password").read_text().strip()
        etcdctl = [*self.resolving, str(paths.ETCDCTLS["3.5.16"]), f"--endpoints={self.url}", "--cacert=watcher/ca.pem", f"--user=watcher:{password}"]
        assert f"not {NAME}" in subprocess.run([*etcdctl, "get", PREFIX], capture_output=True, text=True, timeout=PATIENCE).stderr
        self.m1.admin("add-names", NAME)

        self.watcher = self.enter_context(contextlib.closing(Watcher([*etcdctl, "--dial-timeout=60s"], self.folder)))
        # No backup service runs.
        targets = {f'"10.0.0.{number}:2379"': f'"{address}"' for number, address in enumerate(self.addresses(), 1)} | {'["10.0.0.1:8089"]': "[]"}
        self.prometheus = self.enter_context(Prometheus(targets, "global: {scrape_interval: 1s}\n" + JOBS))
        for file in (RULES, self.folder / "ca.pem"):
            shutil.copy(file, self.prometheus.directory)
        self.prometheus.start()
        server = self.start_api_server(self.m1.admin("add-application", "kube-apiserver", "--root").stdout)
        server.fill()
        self.load = self.enter_context(contextlib.closing(Load(server)))

    def start_api_server(self, printed: str) -> APIServer:
        """With the flags that `add-application` has printed, and HAProxy instead of the members."""
        servers, *flags = re.search(r"(?m)^kube-apiserver: (.*)", printed)[1].split()
        assert sorted(servers.removeprefix("--etcd-servers=").split(",")) == [f"https://{address}" for address in self.addresses()]
        directory = self.folder / re.search(r"user delete (\S+)", printed)[1]
        directory.mkdir()
        server = self.enter_context(contextlib.closing(APIServer([self.url], directory, False, flags, self.resolving)))
        server.wait_ready()
        return server

    def check(self) -> None:
        """All clients work now, and no acknowledged write is missing from a member or from the watcher's events."""
        since = time.time()
        self.load.await_writes()
        acknowledged = self.load.acknowledged.items()
        for machine in self.machines:
            assert acknowledged - kubeload.stored(machine.ctl).items() == self.lost.items()
        until(lambda: acknowledged - self.lost.items() <= set(self.watcher.events()), lambda: self.watcher.errors.read_text()[-3000:], pause=0.5)
        seen = [revision for _, revision in self.watcher.events()]
        assert seen == sorted(set(seen)) and self.watcher.process.poll() is None
        # After the rebuild, the watcher has seen writes that no longer exist, and has to be told so.
        assert [cause for cause in self.watcher.cancellations() if cause != NO_LEADER] == [COMPACTED] * bool(self.lost)
        query = f'etcd_server_has_leader{{job="etcd"}} == 1 and timestamp(etcd_server_has_leader) > {since}'
        until(lambda: sorted(row["metric"]["instance"] for row in self.prometheus.query(query)) == self.addresses(),
              lambda: str([target["lastError"] for target in self.prometheus.ask("targets")["activeTargets"]]), pause=0.5)

    def rotate(self, machine: Machine) -> None:
        printed = machine.admin("rotate-ca", "start").stdout
        (_, *issuing), (_, *deleting) = [shlex.split(line) for line in printed.splitlines() if line.startswith("    ")]
        assert deleting[-1] in machine.admin("rotate-ca", "finish", code=1).stderr
        earlier, self.load.server = self.load.server, self.start_api_server(machine.admin(*issuing).stdout)
        self.load.await_writes()
        earlier.close()
        machine.ctl(*deleting)
        machine.admin("rotate-ca", "finish")
        self.load.await_writes()
        assert not self.load.failures

    def restart_members(self) -> None:
        """All at once, so that no client keeps a connection from before."""
        for machine in self.machines:
            machine.stop(signal.SIGTERM)
        await_voters(*[machine.start() for machine in self.machines])
        self.load.await_writes()
        self.load.failures.clear()

    def change_addresses(self, first: int) -> None:
        """Gives the machines new addresses, and tells HAProxy and Prometheus."""
        earlier = self.addresses()
        for number, machine in enumerate(self.machines, first):
            machine.address = f"{self.site.network}.{number}"
        for file in (self.balancer.configuration, self.prometheus.directory / "prometheus.yaml"):
            for old, new in zip(earlier, self.addresses(), strict=True):
                file.write_text(file.read_text().replace(old, new))
        self.balancer.kill()
        self.balancer.start()
        self.prometheus.signal(signal.SIGHUP)

    def move(self) -> None:
        self.change_addresses(11)
        for machine in self.machines:
            machine.admin("move", *(f"{one.name}={one.address}" for one in self.machines))
        wanted = [[f"https://{machine.address}:2380"] for machine in self.machines]
        until(lambda: sorted(member["peerURLs"] for member in self.m1.members()) == wanted, self.m1.log)

    def lose_all_machines_and_rebuild(self) -> None:
        m1, *others = self.machines
        shutil.copy(m1.data / "credentials/ca-keys.pem", self.folder)
        before = self.load.acknowledged
        m1.admin("save", "backup.db")
        saved = json.loads(m1.run("etcdutl", "snapshot", "status", "backup.db", "-w", "json").stdout)["revision"]
        assert max(before.values()) <= saved
        self.check()
        for machine in self.machines:
            machine.lose()
        self.change_addresses(21)
        m1.admin("init", m1.name, m1.address, "--ca", "ca-keys.pem")
        m1.admin("restore", "--yes", "backup.db")
        self.lost = {key: revision for key, revision in self.load.acknowledged.items() if revision > saved}
        assert self.lost
        m1.start()
        for machine in others:
            machine.join(m1.invite(machine))
            machine.start()
        await_voters(*self.machines)

    def assert_the_cache_is_current(self) -> None:
        self.load.close()
        stored = kubeload.stored(self.m1.ctl)

        def cached() -> dict[str, int]:
            items = [item["metadata"] for item in self.load.server.call("GET", f"{COLLECTION}?resourceVersion=0")[1]["items"]]
            return {PREFIX + item["name"][5:]: int(item["resourceVersion"]) for item in items if item["name"].startswith("load-")}

        until(lambda: cached() == stored, lambda: str(cached().items() ^ stored.items()), pause=0.5)


def test_clients_survive_two_rotations_a_move_and_a_rebuild(tmp_path: pathlib.Path) -> None:
    with Machines(tmp_path) as site, Deployment(site) as deployment:
        deployment.start()
        deployment.check()
        for machine in deployment.machines[:2]:
            deployment.rotate(machine)
            deployment.restart_members()
            deployment.check()
        deployment.move()
        deployment.check()
        deployment.lose_all_machines_and_rebuild()
        deployment.check()
        deployment.assert_the_cache_is_current()
        assert (tmp_path / "watcher/ca.pem").read_text() not in (deployment.m1.data / "credentials/ca.pem").read_text()
