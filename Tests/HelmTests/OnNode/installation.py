"""The release `etcd` in a namespace of its own, what an operator does to it, and a client that writes meanwhile."""

import base64
import contextlib
import functools
import json
import pathlib
import secrets
import subprocess

import api
from chart import CHART, nested
from checking_client import CheckingClient

from etcdtest import paths
from etcdtest.waiting import until

# All tests share one small machine.
SMALL = {"resources.requests": {"cpu": "10m", "memory": "32Mi"}, "backup.resources.requests": {"cpu": "10m", "memory": "32Mi"}}
QUICK = {"extraEnvVars": [{"name": "ETCD_BCRYPT_COST", "value": "4"}]}
BACKUPS = {"backup.enabled": True, "backup.continuous": True}
STEP_SECONDS = 400
WAIT = ("--wait", f"--timeout={STEP_SECONDS}s")


class Installation:
    def __init__(self):
        self.state = api.state()
        self.namespace = f"test-{secrets.token_hex(4)}"
        self.helm_folder = "helm"
        self.kubectl("create", "namespace", self.namespace)
        self.kubectl("label", "namespace", self.namespace, "pod-security.kubernetes.io/enforce=restricted")
        self.client = CheckingClient()

    def _run(self, program, *arguments, text: str = "") -> str:
        command = [program, "--namespace", self.namespace, *map(str, arguments)]
        done = subprocess.run(command, input=text, capture_output=True, text=True, timeout=STEP_SECONDS + 60)
        assert done.returncode == 0, f"{command}\n{done.stderr}"
        return done.stdout

    def kubectl(self, *arguments, text: str = "") -> str:
        return self._run("kubectl", *arguments, text=text)

    def helm(self, *arguments, values: dict | None = None) -> str:
        given = [] if values is None else ["--values", "-"]
        # Helm 4 leaves a field alone that kubectl has set.
        forcing = ["--force-conflicts"] if self.helm_folder == "helm" and arguments[0] in ("upgrade", "rollback") else []
        return self._run(paths.BUILD / self.helm_folder / "bin/helm", *arguments, *given, *forcing, text=json.dumps(nested(values or {})))

    def get(self, resource: str) -> dict:
        group = "apis/apps/v1" if resource.startswith("statefulsets") else "api/v1"
        return api.get(f"{group}/namespaces/{self.namespace}/{resource}")

    # Steps

    def install(self, values: dict | None = None) -> None:
        self.helm("install", "etcd", CHART, *WAIT, values=SMALL | QUICK | (values or {}))
        self.connect()
        self.settle()

    def upgrade(self, values: dict, flags=WAIT) -> None:
        self.helm("upgrade", "etcd", CHART, "--reuse-values", *flags, values=values)

    def uninstall(self) -> None:
        self.client.address = ""
        self.helm("uninstall", "etcd")
        self.until(lambda: not self.get("pods")["items"], "all pods end")

    def rendered(self, values: dict | None = None) -> str:
        return self.helm("template", "etcd", CHART, values=SMALL | QUICK | (values or {}))

    def scale(self, count: int) -> None:
        self.kubectl("scale", "statefulset", "etcd", f"--replicas={count}")

    def delete_pods(self, *numbers: int, is_killed: bool = False) -> None:
        self.kubectl("delete", "pod", *(f"etcd-{number}" for number in numbers), "--wait=false", *(["--now"] if is_killed else []))

    def lose_volumes(self, *numbers: int) -> None:
        earlier = {self.pods()[number]["metadata"]["uid"] for number in numbers}
        self.kubectl("delete", "persistentvolumeclaim", *(f"data-etcd-{number}" for number in numbers), "--wait=false")
        self.delete_pods(*numbers, is_killed=True)
        self.until(lambda: not earlier & {pod["metadata"]["uid"] for pod in self.pods().values()}, "the pods end")

    def abandon(self, *numbers: int) -> None:
        """The manual's step for the pods of a node that is gone for good."""
        self.kubectl("delete", "persistentvolumeclaim", *(f"data-etcd-{number}" for number in numbers), "--wait=false")
        self.kubectl("delete", "pod", *(f"etcd-{number}" for number in numbers), "--force")

    def crash(self, number: int) -> None:
        """The member stays down until its pod is deleted."""
        self.kubectl("set", "image", f"pod/etcd-{number}", "etcd=busybox:local")
        self.until(lambda: not is_ready(self.pods()[number]), f"etcd-{number} is down")

    def await_backup(self, revision: int) -> dict:
        """Returns the values that select it."""
        cluster = self.name.split("-")[0]
        fetch = ("exec", "deployment/etcd-backup", "--", "etcd-backup", "fetch", f"--at=revision:{revision}", f"--cluster={cluster}", "/tmp/tried.db")
        until(lambda: self.kubectl(*fetch) is not None, f"revision {revision} is saved", STEP_SECONDS, pause=3)
        return {"startFromSnapshot.at": f"revision:{revision}", "startFromSnapshot.cluster": cluster}

    def restore(self) -> None:
        # The first backup may be yet to come.
        with self.client.paused():
            revision = self.client.revision
            selection = self.await_backup(revision)
        self.client.await_writes(2)
        with self.client.paused():
            self.upgrade({"recovery.restore": self.name} | selection)
            assert not self.client.forget_after(revision) & self.client.keys()

    def lose_majority(self, *numbers: int) -> None:
        with self.client.paused():
            # A write that only the lost members had may go.
            self.check()
            self.lose_volumes(*numbers)
            self.recover(numbers[0])

    def recover(self, number: int) -> None:
        """Waits until this pod reports the lost majority, and follows its advice."""
        self.await_event(number, f"recovery.lostCluster={self.name}")
        self.upgrade({"recovery.lostCluster": self.name, "replicaCount": self.replicas})

    # What it looks like

    @property
    def name(self) -> str:
        return self.get("configmaps/etcd-cluster")["data"]["cluster"]

    @property
    def replicas(self) -> int:
        return self.get("statefulsets/etcd")["spec"]["replicas"]

    def pods(self) -> dict[int, dict]:
        members = self.get("pods?labelSelector=statefulset.kubernetes.io/pod-name")["items"]
        return {int(pod["metadata"]["name"].rpartition("-")[2]): pod for pod in members}

    def placement(self) -> dict[int, str | None]:
        """Returns the worker of each pod."""
        return {number: pod["spec"].get("nodeName") for number, pod in self.pods().items()}

    def address(self, number: int) -> str:
        return self.pods()[number]["status"]["podIP"]

    def ask(self, number: int, path: str, body: dict) -> dict:
        return self.until(lambda: self.client.call(path, body, address=self.address(number)), f"etcd-{number} answers {path}")

    def member_ids(self) -> set[str]:
        return {member["ID"] for member in self.ask(0, "cluster/member/list", {"linearizable": True})["members"]}

    def peer_schemes(self) -> list[str]:
        """In the order of the pods."""
        members = self.ask(0, "cluster/member/list", {"linearizable": True})["members"]
        urls = [url.split("://") for member in members for url in member["peerURLs"]]
        return [scheme for scheme, _ in sorted(urls, key=lambda url: url[1])]

    def leader(self) -> int:
        def is_leader(number: int) -> bool:
            status = self.ask(number, "maintenance/status", {})
            return status.get("leader") == status["header"]["member_id"]
        return self.until(lambda: list(filter(is_leader, self.pods())), "there is a leader")[0]

    def volume(self, number: int) -> pathlib.Path:
        return self.state / "volumes" / self.get(f"persistentvolumeclaims/data-etcd-{number}")["spec"]["volumeName"]

    def until(self, condition, what: str):
        return until(condition, what, STEP_SECONDS, pause=1)

    def await_event(self, number: int, text: str) -> None:
        def messages():
            uid = self.pods()[number]["metadata"]["uid"]
            return [event["message"] for event in self.get(f"events?fieldSelector=involvedObject.uid={uid}")["items"]]
        self.until(lambda: any(text in message for message in messages()), f"etcd-{number} says {text!r}")

    def connect(self) -> None:
        if "ETCD_ROOT_PASSWORD" in json.dumps(self.get("statefulsets/etcd")["spec"]):
            stored = self.until(lambda: self.get("secrets/etcd")["data"]["etcd-root-password"], "there is a password")
            self.client.password = base64.b64decode(stored).decode()
        self.client.address = self.get("services/etcd")["spec"]["clusterIP"]

    def is_rolled_out(self) -> bool:
        members = self.get("statefulsets/etcd")
        pods = self.pods()
        revisions = {pod["metadata"]["labels"]["controller-revision-hash"] for pod in pods.values()}
        is_updated = revisions <= {members["status"]["updateRevision"]} or members["spec"]["updateStrategy"]["type"] == "OnDelete"
        is_seen = members["status"]["observedGeneration"] == members["metadata"]["generation"]
        return is_seen and is_updated and sorted(pods) == list(range(members["spec"]["replicas"])) and all(map(is_ready, pods.values()))

    def voters(self) -> list[str]:
        members = self.client.call("cluster/member/list", {"linearizable": True})["members"]
        return sorted("learner" if member.get("isLearner") else member["name"] for member in members)

    def settle(self) -> None:
        """Each pod becomes a ready voter with all acknowledged writes, and there is no other member."""
        names = [f"etcd-{number}" for number in range(self.replicas)]
        self.until(lambda: self.is_rolled_out() and (not names or self.voters() == names), f"{names} are the voters")
        if names:
            self.client.await_writes()
            self.check()
            # After a short outage of a node, the readiness above may have been out of date.
            self.until(self.is_rolled_out, f"{names} are ready")

    def check(self) -> None:
        self.client.check([functools.partial(self.address, number) for number in self.pods()])

    def diagnosis(self) -> str:
        records = self.get("configmaps?fieldSelector=metadata.name=etcd-cluster")["items"]
        lines = [self.namespace, *(json.dumps(record.get("data"), indent=1) for record in records)]
        for pod in self.get("pods")["items"]:
            lines.append(f"{pod['metadata']['name']} on {pod['spec'].get('nodeName')}: {pod['status']['phase']}, ready: {is_ready(pod)}")
        events = sorted(self.get("events?fieldSelector=type=Warning")["items"], key=lambda event: event["lastTimestamp"] or "")
        lines += [f"{event['lastTimestamp']} {event['involvedObject']['name']}: {event['message']}" for event in events[-12:]]
        for log in sorted(self.state.glob(f"log/*/pods/{self.namespace}_*/*/*.log")):
            # The kubelet removes the logs of deleted pods.
            with contextlib.suppress(FileNotFoundError):
                lines += [f"--- {log}", *log.read_text().splitlines()[-12:]]
        return "\n".join(lines)

    def close(self) -> None:
        self.client.close()
        self.kubectl("delete", "namespace", self.namespace, "--wait=false")
        self.kubectl("delete", "pod", "--all", "--now", "--wait=false")


def is_ready(pod: dict) -> bool:
    return api.readiness(pod) == "True" and "deletionTimestamp" not in pod["metadata"]
