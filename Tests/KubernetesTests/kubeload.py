"""A steady load on a kube-apiserver, which records the writes that were acknowledged."""

import base64
import json
import threading

from kubeapi import NAMESPACE, APIServer

from etcdtest.waiting import until

COLLECTION, PREFIX = f"/api/v1/namespaces/{NAMESPACE}/configmaps", f"/registry/configmaps/{NAMESPACE}/load-"
WRITES_MAX, PAUSE_SECONDS = 20_000, 0.05


def revisions(pairs: list[dict]) -> dict[str, int]:
    """Of the keys and values in etcdctl's JSON."""
    return {base64.b64decode(pair["key"]).decode(): pair["mod_revision"] for pair in pairs}


def stored(call) -> dict[str, int]:
    """Asks etcd with this function for etcdctl, because the API server may answer from its cache."""
    return revisions(json.loads(call("get", PREFIX, "--prefix", "--keys-only", "-w", "json")).get("kvs", []))


class Load:
    """Creates one ConfigMap at a time, and never repeats a request. `server` can be replaced at any time."""

    def __init__(self, server: APIServer) -> None:
        self.server, self.failures = server, list[str]()
        self._acknowledged: dict[str, int] = {}
        self._is_closed = threading.Event()
        self._thread = threading.Thread(target=self._write, daemon=True)
        self._thread.start()

    def _write(self) -> None:
        for number in range(WRITES_MAX):
            status, answer = self.server.call("POST", COLLECTION, {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": f"load-{number}"}})
            if status == 201:
                self._acknowledged[f"{PREFIX}{number}"] = int(answer["metadata"]["resourceVersion"])
            else:
                self.failures.append(f"{status} {answer['message']}")
            if self._is_closed.wait(PAUSE_SECONDS):
                return

    @property
    def acknowledged(self) -> dict[str, int]:
        """The keys in etcd, with their revisions."""
        return self._acknowledged.copy()

    def await_writes(self, count: int = 10) -> None:
        goal = len(self._acknowledged) + count
        until(lambda: len(self._acknowledged) >= goal, lambda: f"writes: {self.failures[-3:]}\n{self.server.log.read_text()[-3000:]}")

    def close(self) -> None:
        self._is_closed.set()
        self._thread.join()
