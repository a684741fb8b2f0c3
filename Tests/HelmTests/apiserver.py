"""As much of Kubernetes' API as Helm needs to look up objects while it renders."""

import contextlib
import http.server
import json
import threading
import urllib.parse

KINDS = {
    "v1": {"Secret": "secrets", "Service": "services", "PersistentVolumeClaim": "persistentvolumeclaims", "ConfigMap": "configmaps",
           "ServiceAccount": "serviceaccounts"},
    "rbac.authorization.k8s.io/v1": {"Role": "roles", "RoleBinding": "rolebindings"},
    "apps/v1": {"StatefulSet": "statefulsets", "Deployment": "deployments"},
    "batch/v1": {"Job": "jobs"},
    "policy/v1": {"PodDisruptionBudget": "poddisruptionbudgets"},
}


def _pages(objects: list[dict]) -> dict[str, dict]:
    groups = [{"name": version.split("/")[0], "versions": [{"groupVersion": version, "version": "v1"}]} for version in KINDS if "/" in version]
    pages = {"/version": {"major": "1", "minor": "34", "gitVersion": "v1.34.0"}, "/api": {"versions": ["v1"]}, "/apis": {"groups": groups}}
    for version, kinds in KINDS.items():
        base = f"/apis/{version}" if "/" in version else f"/api/{version}"
        resources = [{"name": plural, "kind": kind, "namespaced": True, "verbs": ["get", "list"]} for kind, plural in kinds.items()]
        pages[base] = {"groupVersion": version, "resources": resources}
        for kind, plural in kinds.items():
            items, path = [one for one in objects if one["kind"] == kind], f"{base}/namespaces/default/{plural}"
            pages[path] = {"apiVersion": version, "kind": f"{kind}List", "items": items}
            pages |= {f"{path}/{one['metadata']['name']}": one for one in items}
    return pages


@contextlib.contextmanager
def holding(objects: list[dict]):
    """The URL of a server that has these objects in the namespace `default`, as those of the release `etcd`."""
    owner = {"meta.helm.sh/release-name": "etcd", "meta.helm.sh/release-namespace": "default"}
    pages = _pages([one | {"metadata": one["metadata"] | {"annotations": one["metadata"].get("annotations", {}) | owner}} for one in objects])

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            page = pages.get(urllib.parse.urlsplit(self.path).path)
            self.send_response(200 if page else 404)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            self.wfile.write(json.dumps(page or {"apiVersion": "v1", "kind": "Status", "reason": "NotFound", "code": 404}).encode())

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.02,)).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
