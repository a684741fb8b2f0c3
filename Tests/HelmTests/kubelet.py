"""Runs the pods of rendered manifests as local processes, with their commands, variables, volumes and probes unchanged. Needs root.

Each pod has a network namespace and the files of the image, read-only, and runs as the user of its security context. A hosts file stands for
the cluster's DNS. Nothing is scheduled or restarted: tests start and end each pod.
"""

import base64
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import uuid

from chart import Manifests

from etcdtest import paths
from etcdtest.pair import http
from etcdtest.partition import Network
from etcdtest.waiting import PATIENCE, until

MEMBERS_MAX = 5


def expand(text: str, variables: dict[str, str]) -> str:
    """As Kubernetes does: $(NAME) is an earlier variable if there is one, and $$ is a dollar sign."""
    return re.sub(r"\$\$|\$\((\w+)\)", lambda found: variables.get(found[1], found[0]) if found[1] else "$", text)


class Node:
    """One namespace of Kubernetes on one machine. Secrets and claims outlast the pods and the releases."""

    def __init__(self, directory: pathlib.Path):
        self.directory, self.image = directory, directory / "image"
        subprocess.run([paths.ROOT / "docker/tree.sh", self.image], check=True)
        self.secrets: dict[str, dict[str, bytes]] = {}
        self.pods: list[Pod] = []
        self.manifests = Manifests()
        # The last address is for the backups and for Jobs.
        self.network = Network(MEMBERS_MAX + 1)

    def apply(self, manifests: Manifests) -> None:
        self.manifests = manifests
        for secret in manifests.all("Secret"):
            self.secrets[secret["metadata"]["name"]] = {key: base64.b64decode(text) for key, text in secret["data"].items()}
        for claim in manifests.all("PersistentVolumeClaim"):
            self.claim(claim["metadata"]["name"]).mkdir(parents=True, exist_ok=True)

    def claim(self, name: str) -> pathlib.Path:
        return self.directory / "claims" / name

    def hosts(self) -> str:
        """The names that the StatefulSet's Service gives to its pods, which it must select."""
        members = self.manifests.one("StatefulSet")
        (service,) = (one for one in self.manifests.all("Service") if one["metadata"]["name"] == members["spec"]["serviceName"])
        assert service["spec"]["selector"].items() <= members["spec"]["template"]["metadata"]["labels"].items()
        domain = "{name}.{namespace}.svc.cluster.local".format(**service["metadata"])
        return "".join(f"{self.network.addresses[n]} {members['metadata']['name']}-{n}.{domain}\n" for n in range(members["spec"]["replicas"]))

    def member(self, number: int) -> "Pod":
        """A new pod of the StatefulSet, not started."""
        members = self.manifests.one("StatefulSet")
        name, spec = f"{members['metadata']['name']}-{number}", self.manifests.pod()
        claims = {one["metadata"]["name"]: f"{one['metadata']['name']}-{name}" for one in members["spec"].get("volumeClaimTemplates", [])}
        for claim in claims.values():
            self.claim(claim).mkdir(parents=True, exist_ok=True)
        volumes = [{"name": volume, "persistentVolumeClaim": {"claimName": claim}} for volume, claim in claims.items()]
        return Pod(self, name, spec | {"volumes": spec["volumes"] + volumes}, number)

    def pod_of(self, kind: str) -> "Pod":
        return Pod(self, self.manifests.one(kind)["metadata"]["name"], self.manifests.pod(kind), MEMBERS_MAX)

    def close(self) -> None:
        for pod in self.pods:
            pod.delete()
        self.network.close()


class Pod:
    def __init__(self, node: Node, name: str, spec: dict, place: int):
        self.node, self.name, self.spec, self.container = node, name, spec, spec["containers"][0]
        self.namespace, self.address = node.network.namespaces[place], node.network.addresses[place]
        namespace = node.manifests.one("StatefulSet")["metadata"]["namespace"]
        self.fields = {"metadata.name": name, "metadata.namespace": namespace, "metadata.uid": str(uuid.uuid4())}
        self.directory = node.directory / f"{name}-{self.fields['metadata.uid']}"
        self.root = self.directory / "root"
        shutil.copytree(node.image, self.root, copy_function=os.link)
        (self.root / "etc/hosts").write_text("127.0.0.1 localhost\n" + node.hosts())
        (self.root / "proc").mkdir()
        self.process: subprocess.Popen | None = None
        self.volumes = {volume["name"]: self._make(volume) for volume in spec["volumes"]}
        self.annotate({})
        node.pods.append(self)

    def _make(self, volume: dict) -> pathlib.Path:
        if "persistentVolumeClaim" in volume:
            folder = self.node.claim(volume["persistentVolumeClaim"]["claimName"])
        else:
            folder = self.directory / volume["name"]
            folder.mkdir()
        for item in volume.get("secret", {}).get("items", []):
            (folder / item["path"]).write_bytes(self.node.secrets[volume["secret"]["secretName"]][item["key"]])
        group = self.spec["securityContext"]["fsGroup"]
        if folder.stat().st_gid != group:
            for path in (folder, *folder.rglob("*")):
                os.chown(path, -1, group)
                path.chmod(path.stat().st_mode | (0o2770 if path.is_dir() else 0o660))
        return folder

    def annotate(self, annotations: dict[str, str]) -> None:
        for volume in self.spec["volumes"]:
            for item in volume.get("downwardAPI", {}).get("items", []):
                key = re.fullmatch(r"metadata\.annotations\['(.*)'\]", item["fieldRef"]["fieldPath"])[1]
                (self.volumes[volume["name"]] / item["path"]).write_text(annotations.get(key, ""))

    def _variables(self, container: dict) -> dict[str, str]:
        made = {key: text.decode() for source in container.get("envFrom", []) for key, text in self.node.secrets[source["secretRef"]["name"]].items()}
        for variable in container["env"]:
            match variable:
                case {"value": text}:
                    made[variable["name"]] = expand(text, made)
                case {"valueFrom": {"secretKeyRef": secret}}:
                    stored = self.node.secrets[secret["name"]]
                    if secret["key"] in stored or not secret.get("optional"):
                        made[variable["name"]] = stored[secret["key"]].decode()
                case _:
                    made[variable["name"]] = self.fields[variable["valueFrom"]["fieldRef"]["fieldPath"]]
        return made

    def _launch(self, container: dict, words: tuple = (), **options) -> subprocess.Popen:
        """Each program replaces the one before it, so the process is that of the container's command."""
        variables, security = self._variables(container), container["securityContext"]
        steps = [["mount", "--bind", self.root, self.root], ["mount", "-t", "proc", "proc", self.root / "proc"]]
        for mount in container["volumeMounts"]:
            target = self.root / mount["mountPath"].lstrip("/")
            target.mkdir(parents=True, exist_ok=True)
            steps.append(["mount", "-o", "bind,ro" if mount.get("readOnly") else "bind", self.volumes[mount["name"]], target])
        if security["readOnlyRootFilesystem"]:
            steps.append(["mount", "-o", "remount,bind,ro", self.root])
        words = words or [expand(word, variables) for word in container["command"] + container.get("args", [])]
        steps.append([
            "exec", "env", "-i", "PATH=/usr/local/bin", *(f"{name}={text}" for name, text in variables.items()), shutil.which("chroot"),
            f"--userspec={security['runAsUser']}:{security['runAsGroup']}", f"--groups={self.spec['securityContext']['fsGroup']}", self.root, *words])
        script = " && ".join(shlex.join(map(str, step)) for step in steps)
        command = ["nsenter", f"--net=/run/netns/{self.namespace}", "unshare", "--mount", "sh", "-c", script]
        return subprocess.Popen(command, stdin=subprocess.DEVNULL, text=True, **options)

    def start(self) -> "Pod":
        """Also starts the container again, in the same pod. Returns early if an init container fails."""
        with open(self.directory / "log", "w") as log:
            for container in self.spec.get("initContainers", []):
                self.process = self._launch(container, stdout=log, stderr=log)
                if self.process.wait(PATIENCE) != 0:
                    return self
            self.process = self._launch(self.container, stdout=log, stderr=log)
        return self

    def run(self, *words: str, without: tuple[str, ...] = ()) -> subprocess.CompletedProcess:
        """As `kubectl exec`, but `without` some of the variables."""
        container = self.container | {"env": [variable for variable in self.container["env"] if variable["name"] not in without]}
        with self._launch(container, words, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
            try:
                output, errors = process.communicate(timeout=PATIENCE)
            finally:
                process.kill()
        return subprocess.CompletedProcess(words, process.returncode, output, errors)

    def get(self, port: str, path: str) -> tuple[int, dict, str]:
        (number,) = (one["containerPort"] for one in self.container["ports"] if one["name"] == port)
        return http(f"http://{self.address}:{number}{path}")

    def wait_ready(self) -> None:
        probes = [self.container[name]["httpGet"] for name in ("startupProbe", "livenessProbe", "readinessProbe") if name in self.container]
        self._wait(lambda: all(self.get(probe["port"], probe["path"])[0] == 200 for probe in probes), "is ready")

    def wait_for(self, text: str) -> None:
        self._wait(lambda: text in self.log(), f"logs {text!r}")

    def _wait(self, condition, what: str) -> None:
        until(lambda: self.process.poll() is not None or condition(), lambda: f"{self.name} {what}:\n{self.log()[-3000:]}", pause=0.2)
        assert self.process.poll() is None, f"{self.name} has ended:\n{self.log()[-3000:]}"

    def log(self) -> str:
        return (self.directory / "log").read_text()

    def delete(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()
