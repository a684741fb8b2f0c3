"""The chart as Helm renders it. `HELM` names another Helm than that of .ci/helm.sh."""

import json
import os
import pathlib
import subprocess
import tempfile

import yaml

from etcdtest import paths
from etcdtest.waiting import PATIENCE

CHART = paths.ROOT / "Configs/kubernetes/chart"
HELM = os.environ.get("HELM") or paths.BUILD / "helm/bin/helm"
# The keys that two parent charts pass to the bitnami chart.
PARENT_VALUES = {
    "apisix": {
        "image.registry": "docker.io", "image.repository": "bitnamilegacy/etcd", "prefix": "/gateway", "timeout": 30, "service.port": 2379,
        "auth.rbac.create": False, "auth.tls": {"enabled": False, "verify": True}, "containerSecurityContext.enabled": False},
    "milvus": {
        "name": "etcd", "image.repository": "milvusdb/etcd", "image.tag": "3.5.25-r1", "service.port": 2379, "service.peerPort": 2380,
        "auth.rbac": {"enabled": False, "create": False}, "auth.token.enabled": False, "persistence.accessMode": "ReadWriteOnce",
        "persistence.storageClass": None, "livenessProbe.enabled": True, "readinessProbe.periodSeconds": 20,
        "extraEnvVars": [{"name": "ETCD_QUOTA_BACKEND_BYTES", "value": "4294967296"}]},
}


class Refused(Exception):
    """Helm's message."""


def helm(*arguments: object, values: dict | None = None, server: str | None = None) -> str:
    """Helm sees none of the user's settings. Commands other than `template` and `lint` need `server`, or Helm tries a default address."""
    with tempfile.TemporaryDirectory() as home:
        file, config = pathlib.Path(home, "values.json"), pathlib.Path(home, "kubeconfig")
        file.write_text(json.dumps(values or {}, ensure_ascii=False))
        config.touch(0o600)
        if server:
            config.write_text(json.dumps({
                "clusters": [{"name": "it", "cluster": {"server": server}}], "contexts": [{"name": "it", "context": {"cluster": "it"}}],
                "current-context": "it"}))
        done = subprocess.run(
            [HELM, *map(str, arguments), "--values", file], env={"HOME": home, "KUBECONFIG": str(config)}, capture_output=True, text=True,
            timeout=PATIENCE)
    if done.returncode != 0:
        raise Refused(done.stderr + done.stdout)
    return done.stdout


class Manifests(list):
    def all(self, kind: str) -> list[dict]:
        return [manifest for manifest in self if manifest["kind"] == kind]

    def one(self, kind: str) -> dict:
        (found,) = self.all(kind)
        return found

    def pod(self, kind: str = "StatefulSet") -> dict:
        return self.one(kind)["spec"]["template"]["spec"]

    def variables(self, kind: str = "StatefulSet") -> dict[str, str | dict]:
        return {variable["name"]: variable.get("value") or variable["valueFrom"] for variable in self.pod(kind)["containers"][0]["env"]}


def nested(*settings: dict) -> dict:
    """Values from settings whose names have dots, as those of --set."""
    values: dict = {}
    for path, value in (item for some in settings for item in some.items()):
        *parents, name = path.split(".")
        place = values
        for parent in parents:
            place = place.setdefault(parent, {})
        place[name] = value
    return values


def render(*settings: dict, release: str = "etcd", namespace: str = "default", flags: tuple = (), server: str | None = None) -> Manifests:
    looking = ["--dry-run=server", "--disable-openapi-validation"] if server else []
    text = helm("template", release, CHART, "--namespace", namespace, *looking, *flags, values=nested(*settings), server=server)
    return Manifests(manifest for manifest in yaml.safe_load_all(text) if manifest)
