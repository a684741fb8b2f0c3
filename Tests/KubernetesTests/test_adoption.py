"""Upstream etcd with kubeadm's certificates is migrated and adopted by the steps that `etcd-admin init` prints, while a kube-apiserver writes."""

import contextlib
import json
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
from collections.abc import Callable

import kubeload
import yaml
from kubeapi import PROGRAM, APIServer
from kubeload import Load
from kubenode import API_VERSION

from etcdtest import paths
from etcdtest.machines import Machine, Machines
from etcdtest.waiting import PATIENCE, until

PHASES = ["etcd-ca", "etcd-server", "etcd-peer", "etcd-healthcheck-client", "apiserver-etcd-client"]


def pki(machine: Machine) -> pathlib.Path:
    return machine.folder / f"{machine.name}-pki"


def make_certificates(machine: Machine, first: Machine) -> None:
    """kubeadm refuses to advertise a loopback address, so the machine's address is a further name. It runs without a network."""
    (pki(machine) / "etcd").mkdir(parents=True)
    for file in ("ca.crt", "ca.key") if machine is not first else ():
        shutil.copy(pki(first) / "etcd" / file, pki(machine) / "etcd")
    version = subprocess.check_output([PROGRAM.with_name("kubeadm"), "version", "-o", "short"], text=True).strip()
    configuration = machine.folder / f"{machine.name}.yaml"
    configuration.write_text(yaml.safe_dump_all([
        {"apiVersion": API_VERSION, "kind": "InitConfiguration", "localAPIEndpoint": {"advertiseAddress": "192.0.2.1"},
         "nodeRegistration": {"name": machine.name, "criSocket": f"unix://{machine.folder}/none"}},
        {"apiVersion": API_VERSION, "kind": "ClusterConfiguration", "kubernetesVersion": version, "certificatesDir": str(pki(machine)),
         "etcd": {"local": {"serverCertSANs": [machine.address], "peerCertSANs": [machine.address]}}}]))
    for phase in PHASES:
        command = ["unshare", "--net", PROGRAM.with_name("kubeadm"), "init", "phase", "certs", phase, "--config", configuration]
        subprocess.run(command, check=True, timeout=PATIENCE)


def start_upstream(machine: Machine, machines: list[Machine]) -> None:
    """With the TLS settings of kubeadm's manifest, in a file as under systemd."""
    settings = {
        "NAME": machine.name, "DATA_DIR": machine.data, "SNAPSHOT_COUNT": 10000,
        "INITIAL_CLUSTER": ",".join(f"{one.name}=https://{one.address}:2380" for one in machines)}
    settings |= dict.fromkeys(("LISTEN_CLIENT_URLS", "ADVERTISE_CLIENT_URLS"), f"https://{machine.address}:2379")
    settings |= dict.fromkeys(("LISTEN_PEER_URLS", "INITIAL_ADVERTISE_PEER_URLS"), f"https://{machine.address}:2380")
    for side, name in (("", "server"), ("PEER_", "peer")):
        files = {"CERT_FILE": f"{name}.crt", "KEY_FILE": f"{name}.key", "TRUSTED_CA_FILE": "ca.crt"}
        settings |= {side + setting: pki(machine) / "etcd" / file for setting, file in files.items()} | {f"{side}CLIENT_CERT_AUTH": "true"}
    file = machine.folder / f"{machine.name}.env"
    file.write_text("".join(f"ETCD_{name}={value}\n" for name, value in settings.items()))
    path = {"PATH": machine.variables["PATH"]}
    machine.programs, machine.variables = paths.REFERENCE.parent, path | {f"ETCD_{name}": str(value) for name, value in settings.items()}
    machine.start()
    machine.programs, machine.variables = paths.OURS.parent, path | {"ETCD_ENVIRONMENT_FILE": str(file)}


def etcdctl(machine: Machine) -> Callable[..., str]:
    """As on a kubeadm node: upstream's program, with the certificate of the health check."""
    folder = pki(machine) / "etcd"
    login = [f"--cert={folder}/healthcheck-client.crt", f"--key={folder}/healthcheck-client.key", "--command-timeout=60s"]
    return lambda *words: machine.as_client(*login, *words, cacert=folder / "ca.crt", program=paths.ETCDCTLS["3.5.16"]).stdout


def leads(machine: Machine) -> bool:
    status = json.loads(etcdctl(machine)("endpoint", "status", "-w", "json"))[0]["Status"]
    return status["leader"] == status["header"]["member_id"]


def restart(machine: Machine, load: Load) -> list[str]:
    """Writes continue while the member is down. Returns the failures."""
    earlier = len(load.failures)
    machine.stop(signal.SIGTERM)
    load.await_writes()
    machine.start()
    until(lambda: etcdctl(machine)("endpoint", "health") is not None, machine.log)
    load.await_writes()
    return load.failures[earlier:]


def test_a_cluster_with_kubeadms_certificates_is_migrated_and_adopted_without_an_outage(tmp_path: pathlib.Path) -> None:
    with Machines(tmp_path) as site:
        m1, *_ = machines = [site.machine(number) for number in (1, 2, 3)]
        for machine in machines:
            make_certificates(machine, m1)
        for machine in machines:
            start_upstream(machine, machines)
        files = {"cafile": "etcd/ca.crt", "certfile": "apiserver-etcd-client.crt", "keyfile": "apiserver-etcd-client.key"}
        server = APIServer([f"https://{machine.address}:2379" for machine in machines], tmp_path, False,
                           [f"--etcd-{flag}={pki(m1) / file}" for flag, file in files.items()], ["env", "--ignore-environment"])
        site.callback(server.close)
        server.fill()
        load = site.enter_context(contextlib.closing(Load(server)))
        load.await_writes()
        members = etcdctl(m1)("member", "list")

        def init(machine: Machine, code: int) -> subprocess.CompletedProcess:
            return machine.admin("init", "--ca-key", pki(machine) / "etcd/ca.key", code=code)

        assert f"Name the key of the CA in {pki(m1)}/etcd/ca.crt with --ca-key" in m1.admin("init", code=1).stderr
        printed = init(m1, 1).stderr
        assert re.findall(r"(?m)^\d+\. (\w+ \w+)", printed) == ["Replace upstream", "Enable logins"]
        assert not (m1.data / "credentials").exists() and not load.failures

        # As "From etcd" says, the leader is last, and an upstream member may drop the write that is under way when it stops.
        for machine in sorted(machines, key=leads):
            assert len(restart(machine, load)) <= 1
            assert paths.OURS.samefile(f"/proc/{machine.process.pid}/exe")
        load.failures.clear()

        for _, *words in (shlex.split(line) for line in printed.splitlines() if line.startswith("    ")):
            # Without a terminal, root's password is an argument.
            etcdctl(m1)(*words, *(["--new-user-password=secret"] if words == ["user", "add", "root"] else []))
            load.await_writes(2)
        for machine in machines:
            assert f"Adopted the member {machine.name}" in init(machine, 0).stdout
            assert not restart(machine, load)
        load.close()
        assert not load.failures

        for machine in machines:
            # Without flags, the tool logs in with the member's credentials.
            assert load.acknowledged.items() <= kubeload.stored(machine.ctl).items()
            assert etcdctl(machine)("member", "list") == members
            assert machine.as_client("--user=root:secret", "get", "key", cacert=pki(m1) / "etcd/ca.crt", code=None).returncode
        # This needs the credentials on all members.
        m1.admin("add-names", "etcd.example.com")
