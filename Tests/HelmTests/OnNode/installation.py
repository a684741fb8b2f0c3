"""The release `etcd` in a namespace of its own, what an operator does to it, and a client that writes meanwhile."""

import base64
import json
import os
import pathlib
import secrets
import ssl
import subprocess
import urllib.request

from chart import CHART, nested
from checking_client import CheckingClient

from etcdtest import paths
from etcdtest.waiting import until

# All tests share one small node.
SMALL = {"resources.requests": {"cpu": "30m", "memory": "32Mi"}, "backup.resources.requests": {"cpu": "10m", "memory": "32Mi"}}
QUICK = {"extraEnvVars": [{"name": "ETCD_BCRYPT_COST", "value": "4"}]}
BACKUPS = {"backup.enabled": True, "backup.continuous": True}
STEP_SECONDS = 400
WAIT = ("--wait", f"--timeout={STEP_SECONDS}s")


class Installation:
    def __init__(self):
        self.state = pathlib.Path(os.environ["ONE_NODE"])
        self.trust = ssl.create_default_context(cafile=self.state / "api.crt")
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
        """It costs far less than kubectl."""
        group = "apis/apps/v1" if resource.startswith("statefulsets") else "api/v1"
        token = (self.state / "tokens").read_text().split(",")[0]
        url = f"https://10.244.0.1:6443/{group}/namespaces/{self.namespace}/{resource}"
        with urllib.request.urlopen(urllib.request.Request(url, headers={"Authorization": f"Bearer {token}"}), context=self.trust) as response:
            return json.load(response)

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
            self.await_event(numbers[0], f"recovery.lostCluster={self.name}")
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

    def check(self) -> None:
        self.client.check([pod["status"]["podIP"] for pod in self.pods().values()])

    def diagnosis(self) -> str:
        records = self.get("configmaps?fieldSelector=metadata.name=etcd-cluster")["items"]
        lines = [self.namespace, *(json.dumps(record.get("data"), indent=1) for record in records)]
        lines += [f"{pod['metadata']['name']}: {pod['status']['phase']}, ready: {is_ready(pod)}" for pod in self.get("pods")["items"]]
        events = sorted(self.get("events?fieldSelector=type=Warning")["items"], key=lambda event: event["lastTimestamp"] or "")
        lines += [f"{event['lastTimestamp']} {event['involvedObject']['name']}: {event['message']}" for event in events[-12:]]
        for log in sorted(self.state.glob(f"log/pods/{self.namespace}_*/*/*.log")):
            lines += [f"--- {log}", *log.read_text().splitlines()[-12:]]
        return "\n".join(lines)

    def close(self) -> None:
        self.client.close()
        self.kubectl("delete", "namespace", self.namespace, "--wait=false")


def is_ready(pod: dict) -> bool:
    conditions = {condition["type"]: condition["status"] for condition in pod["status"].get("conditions", [])}
    return conditions.get("Ready") == "True" and "deletionTimestamp" not in pod["metadata"]
