"""Clusters that an earlier chart, or the bitnami chart, has made."""

import json
import os
import shutil
import subprocess

import pytest
from chart import CHART, PARENT_VALUES

from etcdtest import paths, releases
from installation import BACKUPS, QUICK, SMALL, WAIT, is_ready

EARLIER = releases.COMMITS["earlier-deployment"]
# Without --join-stateful-set, today's programs act as that commit's. This names an image with the real ones, if the node has it.
EARLIER_TAG = os.environ.get("EARLIER_TAG") or "latest"


def unpack_chart(commit: str, folder) -> None:
    archive = subprocess.check_output(["git", "archive", f"{commit}:Configs/kubernetes/chart"], cwd=paths.ROOT)
    subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)


@pytest.mark.parametrize(("release", "scheme"), [("project-etcd", "http"), ("last", "https")])
def test_a_release_of_the_last_chart_is_upgraded_in_place(etcd, each_helm, tmp_path, release, scheme):
    """run.sh makes the image `last` from the folder LAST_PROGRAMS, or else from today's programs."""
    def identity():
        return etcd.name, etcd.client.password, etcd.member_ids(), [etcd.volume(number) for number in range(3)]
    unpack_chart(releases.COMMITS[release], tmp_path)
    etcd.helm("install", "etcd", tmp_path, *WAIT, values=SMALL | QUICK | BACKUPS | {"image.tag": "last"})
    etcd.connect()
    etcd.settle()
    earlier = identity()
    etcd.upgrade({"image.tag": "latest"})
    etcd.connect()
    etcd.settle()
    assert {pod["spec"]["containers"][0]["image"] for pod in etcd.pods().values()} == {"etcd-swift:latest"}
    assert identity() == earlier and etcd.peer_schemes() == [scheme] * 3
    with etcd.client.paused():
        etcd.await_backup(etcd.client.revision)


def test_a_release_of_the_earlier_chart_is_upgraded_in_place_and_rolled_back(etcd, each_helm, tmp_path):
    unpack_chart(EARLIER, tmp_path)
    etcd.helm("install", "etcd", tmp_path, values=SMALL | QUICK | {"image.tag": EARLIER_TAG})
    etcd.until(lambda: "write the word new" in etcd.kubectl("logs", "etcd-0"), "the first pod waits")
    etcd.kubectl("annotate", "pod", "etcd-0", "initial-cluster-state=new")
    etcd.connect()
    etcd.settle()
    password = etcd.client.password
    etcd.upgrade({"image.tag": "latest"})
    etcd.connect()
    etcd.settle()
    assert etcd.name and etcd.client.password == password
    etcd.helm("rollback", "etcd", 1)
    etcd.delete_pods(1)
    etcd.settle()


def test_with_on_delete_an_upgrade_replaces_no_pod(etcd):
    etcd.install({"replicaCount": 1})
    earlier = etcd.pods()[0]["metadata"]["uid"]
    etcd.upgrade({"updateStrategy.type": "OnDelete", "logLevel": "warn"})
    etcd.settle()
    assert etcd.pods()[0]["metadata"]["uid"] == earlier


def bitnami_objects(namespace: str) -> dict:
    """Official members with the names, the user and the data directory of the bitnami chart."""
    labels = {"chart": "bitnami"}
    domain = f"etcd-headless.{namespace}.svc.cluster.local"
    founders = ",".join(f"etcd-{number}=http://etcd-{number}.{domain}:2380" for number in range(3))
    container = {
        "name": "etcd", "image": "official:local", "volumeMounts": [{"name": "data", "mountPath": "/bitnami/etcd"}],
        "env": [{"name": "POD", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}],
        "readinessProbe": {"httpGet": {"path": "/health", "port": 2379}, "periodSeconds": 2},
        "command": [
            "etcd", "--name=$(POD)", "--data-dir=/bitnami/etcd/data", "--listen-client-urls=http://0.0.0.0:2379", "--listen-peer-urls=http://0.0.0.0:2380",
            f"--advertise-client-urls=http://$(POD).{domain}:2379", f"--initial-advertise-peer-urls=http://$(POD).{domain}:2380",
            f"--initial-cluster={founders}"]}
    pod = {"containers": [container], "enableServiceLinks": False, "securityContext": {"runAsUser": 1001, "runAsGroup": 1001, "fsGroup": 1001}}
    claim = {"metadata": {"name": "data"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "8Gi"}}}}
    members = {
        "replicas": 3, "serviceName": "etcd-headless", "podManagementPolicy": "Parallel", "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": pod}, "volumeClaimTemplates": [claim]}
    names = {"clusterIP": "None", "publishNotReadyAddresses": True, "selector": labels}
    return {"apiVersion": "v1", "kind": "List", "items": [
        {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "etcd-headless"}, "spec": names},
        {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "etcd"}, "spec": members}]}


def test_the_chart_takes_the_place_of_bitnamis_with_a_parents_values_on_the_old_volumes(etcd, tmp_path):
    etcd.kubectl("label", "--overwrite", "namespace", etcd.namespace, "pod-security.kubernetes.io/enforce=baseline")
    earlier = json.dumps(bitnami_objects(etcd.namespace))
    etcd.kubectl("apply", "--filename=-", text=earlier)
    etcd.until(lambda: sum(map(is_ready, etcd.pods().values())) == 3, "the official members serve")
    etcd.client.address = etcd.pods()[0]["status"]["podIP"]
    etcd.client.await_writes(5)
    etcd.client.address = ""
    etcd.kubectl("delete", "--cascade=foreground", "--filename=-", text=earlier)
    shutil.copytree(CHART, tmp_path / "charts/etcd-swift")
    dependency = {"name": "etcd-swift", "version": "*", "alias": "etcd"}
    (tmp_path / "Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": "parent", "version": "1.0.0", "dependencies": [dependency]}))
    for values in PARENT_VALUES.values():
        etcd.helm("install", "etcd", tmp_path, *WAIT, values={f"etcd.{name}": value for name, value in (values | SMALL).items()})
        etcd.connect()
        etcd.settle()
        assert etcd.peer_schemes() == ["http"] * 3
        etcd.uninstall()
