"""A real kube-apiserver on our members, and the objects that the tests give it. No controller runs, so only the tests change objects."""

import base64
import http.client
import json
import pathlib
import re
import secrets
import ssl
import subprocess
import urllib.error
import urllib.request
from collections.abc import Sequence
from typing import Any

from etcdtest import paths
from etcdtest.certificates import Authority
from etcdtest.server import Server, free_port
from etcdtest.waiting import PATIENCE, until

PROGRAM = paths.BUILD / "kubernetes/bin/kube-apiserver"
NAMESPACE = "shop"
PASSWORD = "correct-horse-battery"
PASSWORD_BASE64 = base64.b64encode(PASSWORD.encode()).decode()
Object = dict[str, Any]


def _object(version: str, kind: str, name: str, metadata: Object | None = None, **rest: Any) -> Object:
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, **(metadata or {})}, **rest}


def _applied(thing: Object) -> Object:
    """With the annotation that `kubectl apply` adds."""
    notes = {"kubectl.kubernetes.io/last-applied-configuration": json.dumps(thing, separators=(",", ":")) + "\n", "owner": "team-a"}
    return thing | {"metadata": thing["metadata"] | {"annotations": notes}}


_SCHEMA = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
_DEFINITION = _object("apiextensions.k8s.io/v1", "CustomResourceDefinition", "widgets.example.com", spec={
    "group": "example.com", "scope": "Namespaced", "names": {"plural": "widgets", "kind": "Widget"},
    "versions": [{"name": "v1", "served": True, "storage": True, "schema": _SCHEMA}]})
_OWNER = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web", "uid": "0c0ffee0-0000-4000-8000-000000000001", "controller": True}
_POD = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [
    {"name": "nginx", "image": "nginx:1.27", "ports": [{"containerPort": 8080}], "resources": {"limits": {"cpu": "250m"}}}]}}

# By the folder of their keys: where they are served, and what is sent.
OBJECTS: dict[str, tuple[str, Object]] = {
    "configmaps": (f"/api/v1/namespaces/{NAMESPACE}/configmaps", _object(
        "v1", "ConfigMap", "settings", {"labels": {"app": "web"}, "ownerReferences": [_OWNER]},
        data={"greeting": "grüß dich", "app.conf": "port = 8080\nmode = fast\n"}, binaryData={"logo": "iVBORw0KGgoAAP8="})),
    "secrets": (f"/api/v1/namespaces/{NAMESPACE}/secrets", _applied(_object("v1", "Secret", "login", data={"password": PASSWORD_BASE64}))),
    "deployments": (f"/apis/apps/v1/namespaces/{NAMESPACE}/deployments", _object(
        "apps/v1", "Deployment", "web", spec={"replicas": 3, "selector": {"matchLabels": {"app": "web"}}, "template": _POD})),
    "example.com/widgets": (f"/apis/example.com/v1/namespaces/{NAMESPACE}/widgets", _object(
        "example.com/v1", "Widget", "gear", spec={"teeth": 12, "offset": -3, "ratio": 1.5, "oiled": True, "tags": ["a", "ü"]})),
}


def key_of(folder: str) -> str:
    return f"/registry/{folder}/{NAMESPACE}/{OBJECTS[folder][1]['metadata']['name']}"


def path_of(folder: str) -> str:
    collection, thing = OBJECTS[folder]
    return f"{collection}/{thing['metadata']['name']}"


class APIServer:
    """With `is_hardened` it encrypts Secrets, and stores custom resources as CBOR. `members` may be URLs. `prefix` goes before the command."""

    def __init__(self, members: Server | Sequence[Server | str], directory: pathlib.Path, is_hardened: bool, more_flags: Sequence[str] = (),
                 prefix: Sequence[str] = ()) -> None:
        endpoints = ",".join(one if isinstance(one, str) else one.endpoint for one in ([members] if isinstance(members, Server) else members))
        authority = Authority(directory)
        serving = authority.issue("apiserver")
        self.port, self.token, self.log = free_port(), secrets.token_hex(16), directory / "apiserver.log"
        self.kubectl_flags = [f"--server=https://127.0.0.1:{self.port}", f"--certificate-authority={authority.certificate}", f"--token={self.token}",
                              f"--cache-dir={directory / 'cache'}", "--kubeconfig=/dev/null", f"--namespace={NAMESPACE}"]
        context = ssl.create_default_context(cafile=authority.certificate)
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))
        (directory / "tokens.csv").write_text(f"{self.token},admin,admin,system:masters\n")
        flags = [
            f"--etcd-servers={endpoints}", "--bind-address=127.0.0.1", f"--secure-port={self.port}", "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/24", f"--cert-dir={directory}",
            f"--tls-cert-file={serving.certificate}", f"--tls-private-key-file={serving.key}", f"--token-auth-file={directory / 'tokens.csv'}",
            "--service-account-issuer=https://localhost", f"--service-account-key-file={serving.certificate}",
            f"--service-account-signing-key-file={serving.key}", "--authorization-mode=RBAC", *more_flags]
        if is_hardened:
            provider = {"aescbc": {"keys": [{"name": "key1", "secret": base64.b64encode(secrets.token_bytes(32)).decode()}]}}
            (directory / "encryption.json").write_text(json.dumps({
                "apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration",
                "resources": [{"resources": ["secrets"], "providers": [provider]}]}))
            flags += [f"--encryption-provider-config={directory / 'encryption.json'}", "--feature-gates=CBORServingAndStorage=true"]
        with self.log.open("wb") as log:
            self.process = subprocess.Popen([*prefix, PROGRAM, *flags], stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def close(self) -> None:
        self.process.kill()
        self.process.wait()

    def open(self, method: str, path: str, body: Object | None = None, timeout: float | None = PATIENCE) -> http.client.HTTPResponse:
        request = urllib.request.Request(
            f"https://127.0.0.1:{self.port}{path}", json.dumps(body).encode() if body else None, method=method,
            headers={"Authorization": f"Bearer {self.token}", "Content-Type": "application/json", "User-Agent": "tests"})
        return self.opener.open(request, timeout=timeout)

    def call(self, method: str, path: str, body: Object | None = None) -> tuple[int, Object]:
        """The status is 0 if nothing listens."""
        try:
            with self.open(method, path, body) as response:
                return response.status, json.load(response) if response.headers.get_content_type() == "application/json" else {}
        except urllib.error.HTTPError as error:
            return error.code, {"message": error.read().decode()}
        except OSError as error:
            return 0, {"message": str(error)}

    def kubectl(self, *arguments: str, given: Object | None = None) -> str:
        command = [PROGRAM.with_name("kubectl"), *self.kubectl_flags, *arguments]
        done = subprocess.run(command, input=json.dumps(given), capture_output=True, text=True, timeout=4 * PATIENCE, env={}, check=False)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def add(self, things: list[Object]) -> None:
        """With their statuses, which take a request of their own."""
        self.kubectl("create", "-f", "-", "--validate=false", given={"apiVersion": "v1", "kind": "List", "items": things})
        for thing in things:
            if "status" in thing:
                patch = json.dumps({"status": thing["status"]})
                self.kubectl("patch", thing["kind"], thing["metadata"]["name"], "--subresource=status", "--type=merge", "-p", patch)

    def yaml(self, kind: str, name: str) -> str:
        """Without the resource version, which is not stored in the value."""
        return re.sub(r"^  resourceVersion: .*\n", "", self.kubectl("get", kind, name, "-o", "yaml"), count=1, flags=re.M)

    def create(self, collection: str, thing: Object) -> None:
        """A new kind is served a moment after its definition."""
        until(lambda: self.call("POST", collection, thing)[0] in (201, 409), lambda: f"{thing['kind']}: {self.call('POST', collection, thing)}")

    def wait_ready(self) -> None:
        until(lambda: self.process.poll() is not None or self.call("GET", "/readyz")[0] == 200,
              lambda: self.log.read_text()[-3000:], 4 * PATIENCE, 0.5)
        assert self.process.poll() is None, self.log.read_text()[-3000:]

    def fill(self) -> None:
        self.wait_ready()
        self.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", _DEFINITION)
        self.create("/api/v1/namespaces", _object("v1", "Namespace", NAMESPACE))
        for collection, thing in OBJECTS.values():
            self.create(collection, thing)
