"""A control-plane node that a real kubeadm sets up, with its own network, /etc, /run and /var/lib. Needs root.

No image can be pulled, so `Node.sync` stands in for the kubelet. It runs the manifests of etcd and the API server as processes, and publishes the
mirror pods on which kubeadm waits. The scheduler and the controller manager have mirror pods, but do not run.
"""

import hashlib
import json
import os
import pathlib
import shlex
import subprocess

import yaml
from kubeapi import PROGRAM, Object

from etcdtest import paths
from etcdtest.host import Host
from etcdtest.machine import in_namespace
from etcdtest.waiting import PATIENCE, until

# kubeadm refuses a loopback address. This one exists only in the node's network namespace.
NAME, ADDRESS = "node", "192.0.2.1"
API_VERSION = "kubeadm.k8s.io/v1beta4"
UPSTREAM, OURS = "images.test", "images.test/etcd-swift"
PROGRAMS = {f"{UPSTREAM}/etcd": paths.REFERENCE, f"{OURS}/etcd": paths.OURS, f"{UPSTREAM}/kube-apiserver": PROGRAM}


class Node:
    def __init__(self, directory: pathlib.Path) -> None:
        self.directory, self.host = directory, Host(directory)
        self.manifests = directory / "etc/kubernetes/manifests"
        self.processes: dict[str, subprocess.Popen] = {}
        # By component, the text of the manifest that was last started and last published.
        self.started: dict[str, str] = {}
        self.published: dict[str, str] = {}
        folders = ("etc", "run", "var/lib")
        for folder in folders:
            (directory / folder).mkdir(parents=True)
        self.prefix = ["nsenter", f"--net={self.host.namespace}", *in_namespace(*(f"mount -n --bind {folder} /{folder}" for folder in folders))]
        self.variables = {"PATH": f"{PROGRAM.parent}:{os.environ['PATH']}", "HOME": str(directory), "KUBECONFIG": "/etc/kubernetes/admin.conf"}

    def close(self) -> None:
        for name in list(self.processes):
            self.kill(name)
        self.host.close()

    def run(self, command: str, given: Object | None = None) -> str:
        done = subprocess.run([*self.prefix, *shlex.split(command)], input=json.dumps(given), cwd=self.directory, env=self.variables,
                              capture_output=True, text=True, timeout=4 * PATIENCE, check=False)
        assert done.returncode == 0, f"{command}: {done.stdout}{done.stderr}"
        return done.stdout

    def spawn(self, name: str, *words: str | pathlib.Path) -> subprocess.Popen:
        self.kill(name)
        with (self.directory / f"{name}.log").open("w") as log:
            self.processes[name] = subprocess.Popen(
                [*self.prefix, *words], cwd=self.directory, env=self.variables, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        return self.processes[name]

    def kill(self, name: str) -> None:
        if process := self.processes.pop(name, None):
            process.kill()
            process.wait()

    def tails(self) -> str:
        return "".join(f"\n--- {name}\n{self.host.log(name)[-2000:]}" for name in self.processes)

    def init(self, etcd: Object) -> None:
        """The phases of `kubeadm init` that need no container runtime. `etcd` is the configuration's `etcd.local`."""
        self.run(f"ip address add {ADDRESS}/32 dev lo")
        (self.directory / "init.yaml").write_text(yaml.safe_dump_all([
            {"apiVersion": API_VERSION, "kind": "InitConfiguration", "localAPIEndpoint": {"advertiseAddress": ADDRESS},
             "nodeRegistration": {"name": NAME}},
            {"apiVersion": API_VERSION, "kind": "ClusterConfiguration", "kubernetesVersion": self.run("kubeadm version -o short").strip(),
             "imageRepository": UPSTREAM, "encryptionAlgorithm": "ECDSA-P256", "etcd": {"local": etcd}}]))
        for phase in ("certs all", "kubeconfig all", "etcd local", "control-plane all", "kubelet-start"):
            self.run(f"kubeadm init phase {phase} --config init.yaml")
        self.sync(publishes=False)
        self.wait_ready()
        self.run("kubeadm init phase upload-config kubeadm --config init.yaml")
        self.run("kubectl create --validate=false -f -", {"apiVersion": "v1", "kind": "Node", "metadata": {"name": NAME}})
        self.run("kubeadm init phase upload-config kubelet --config init.yaml")
        self.sync()

    def wait_ready(self) -> None:
        until(lambda: self.run("kubectl get --raw /readyz"), self.tails, 4 * PATIENCE, 2)

    def sync(self, publishes: bool = True) -> None:
        """One turn of the kubelet. It ends a replaced pod with SIGKILL, which is the harder case for the next program."""
        for name in ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"):
            try:
                text = (self.manifests / f"{name}.yaml").read_text()
            except FileNotFoundError:
                continue
            pod = yaml.safe_load(text)
            (container,) = pod["spec"]["containers"]
            if self.started.get(name) != text and (program := PROGRAMS.get(container["image"].split(":")[0])):
                self.spawn(name, program, *container["command"][1:])
                self.started[name] = text
                if name == "etcd":
                    self._probe(container)
            if publishes and self.published.get(name) != text:
                until(lambda text=text: self._publish(text), self.tails, pause=1)
                self.published[name] = text

    def _probe(self, container: Object) -> None:
        ports = {port["name"]: port["containerPort"] for port in container.get("ports", [])}
        for kind in ("startupProbe", "livenessProbe", "readinessProbe"):
            probe = container[kind]["httpGet"]
            url = f"http://{probe['host']}:{ports.get(probe['port'], probe['port'])}{probe['path']}"
            until(lambda url=url: self.run(f"curl -fsS {url}"), self.tails, pause=0.5)

    def _publish(self, manifest: str) -> str:
        pod, digest = yaml.safe_load(manifest), hashlib.sha256(manifest.encode()).hexdigest()
        pod["metadata"]["name"] += f"-{NAME}"
        pod["metadata"].setdefault("annotations", {}).update({"kubernetes.io/config.hash": digest, "kubernetes.io/config.mirror": digest})
        pod["spec"]["nodeName"] = NAME
        self.run("kubectl delete --force --ignore-not-found -f -", pod)
        self.run("kubectl create --validate=false -f -", pod)
        return self.run(f"kubectl -n kube-system patch pod {pod['metadata']['name']} --subresource=status --patch-file=/dev/stdin",
                        {"status": {"phase": "Running"}})
