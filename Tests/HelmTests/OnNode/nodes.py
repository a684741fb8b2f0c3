"""Faults of the workers and of the API server. They affect every installation, so a test that causes them runs alone."""

import contextlib
import subprocess

import api

from etcdtest import paths
from etcdtest.waiting import until
from installation import STEP_SECONDS

NOTICE_SECONDS = 30


def _run(*command) -> str:
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=STEP_SECONDS + 60)
    assert done.returncode == 0, f"{command}\n{done.stderr}"
    return done.stdout


def _node_sh(*arguments) -> str:
    return _run(paths.ROOT / "Tests/HelmTests/node.sh", *arguments)


def _objects() -> dict[str, dict]:
    return {node["metadata"]["name"]: node for node in api.get("api/v1/nodes")["items"]}


def _is_usable(node: dict) -> bool:
    return api.readiness(node) == "True" and not node["spec"].get("taints")


class Nodes:
    def workers(self) -> list[str]:
        return _node_sh("workers").split()

    def run_on(self, worker: str, *command) -> str:
        return _node_sh("on", worker, *command)

    def runs_container_of(self, pod: dict) -> bool:
        """Asks the container runtime, because the API server forgets a pod that was deleted with --force."""
        selector = f'labels."io.kubernetes.pod.uid"=={pod["metadata"]["uid"]}'
        containers = self.run_on(pod["spec"]["nodeName"], "ctr", "containers", "list", "--quiet", selector).split()
        tasks = self.run_on(pod["spec"]["nodeName"], "ctr", "tasks", "list", "--quiet").split()
        return not set(containers).isdisjoint(tasks)

    # Faults

    def kill(self, *workers: str) -> None:
        _node_sh("kill", *workers)

    def cut(self, *workers: str) -> None:
        _node_sh("cut", *workers)

    def heal(self, *workers: str) -> None:
        _node_sh("heal", *workers)

    def give_notice(self, worker: str) -> None:
        """Shuts the worker down. Fails if a container is still running when the notice expires."""
        _node_sh("notice", worker, NOTICE_SECONDS)

    def replace(self, worker: str) -> str:
        """Destroys the worker with its volumes, and returns the name of the new worker."""
        return _node_sh("replace", worker).strip()

    @contextlib.contextmanager
    def api_server(self, state: str):
        """Keeps the API server `running`, `stopped` or `frozen` during the block."""
        _node_sh({"running": "start-api", "stopped": "stop-api", "frozen": "freeze-api"}[state])
        try:
            yield
        finally:
            _node_sh("start-api")

    # An operator's steps

    def drain(self, worker: str, seconds: int = STEP_SECONDS) -> None:
        _run("kubectl", "drain", worker, "--delete-emptydir-data", f"--timeout={seconds}s")

    def upgrade(self, worker: str) -> None:
        """Drains and reboots the worker. Like a Kubernetes upgrade, this does not wait for the evicted pods to become ready."""
        self.drain(worker)
        self.kill(worker)
        self.bring_back(worker)

    def delete(self, *workers: str) -> None:
        _run("kubectl", "delete", "node", *workers)

    def bring_back(self, *workers: str) -> None:
        _node_sh("start", *workers)
        self.heal(*workers)
        _run("kubectl", "uncordon", *workers)
        until(lambda: all(_is_usable(_objects()[worker]) for worker in workers), f"{workers} accept pods", STEP_SECONDS, pause=1)

    def repair(self) -> None:
        """Undoes all faults, so that three workers accept pods."""
        workers = set(self.workers())
        registered = set(_objects())
        if replaced := registered - workers:
            self.delete(*replaced)
        # A kubelet registers its node only when it starts.
        if unregistered := workers - registered:
            self.kill(*unregistered)
        self.bring_back(*workers)

    # Waiting

    def await_eviction(self, *workers: str) -> None:
        """Waits until Kubernetes has marked the workers as unreachable, and has begun to delete their pods."""
        def is_evicted(worker: str) -> bool:
            if api.readiness(_objects()[worker]) != "Unknown":
                return False
            pods = api.get(f"api/v1/pods?fieldSelector=spec.nodeName={worker}")["items"]
            return all("deletionTimestamp" in pod["metadata"] for pod in pods)
        until(lambda: all(map(is_evicted, workers)), f"the pods of {workers} are evicted", STEP_SECONDS, pause=1)

    def await_no_pods(self) -> None:
        until(lambda: not api.get("api/v1/pods?limit=1")["items"], "the pods of earlier tests are gone", STEP_SECONDS, pause=1)
