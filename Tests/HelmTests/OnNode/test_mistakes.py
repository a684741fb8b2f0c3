"""Ordinary mistakes and a platform's restrictions lead to no dead end."""

import json
import subprocess

import pytest
import yaml
from chart import CHART

from installation import BACKUPS, QUICK, SMALL, is_ready

WRONG_IMAGE = SMALL | QUICK | {"image.tag": "mistyped", "image.pullPolicy": "Never"}
SINGLE = {"replicaCount": 1}


def install_wrong_image(etcd):
    etcd.helm("install", "etcd", CHART, values=WRONG_IMAGE)
    etcd.until(lambda: etcd.kubectl("get", "pods").count("ErrImageNeverPull") == 3, "no pod gets its image")


def container(etcd) -> dict:
    return etcd.pods()[0]["status"]["containerStatuses"][0]


def test_after_a_corrected_image_an_event_names_the_pods_to_delete(etcd):
    install_wrong_image(etcd)
    etcd.upgrade({"image.tag": "latest"}, flags=())
    etcd.await_event(2, "kubectl delete pod etcd-0 etcd-1")
    assert "recovery." not in json.dumps(etcd.get("events"))
    etcd.delete_pods(0, 1)
    etcd.connect()
    etcd.settle()


def test_a_failed_install_can_be_repeated(etcd):
    install_wrong_image(etcd)
    etcd.uninstall()
    etcd.install()


def test_a_given_password_replaces_the_generated_one(etcd, each_helm):
    etcd.install(BACKUPS | {"replicaCount": 2})
    etcd.upgrade({"auth.rbac.rootPassword": "chosen", "replicaCount": 3, "commonLabels.team": "storage"})
    etcd.connect()
    etcd.settle()
    assert etcd.client.post("auth/authenticate", {"name": "root", "password": "chosen"})["token"]
    with etcd.client.paused():
        etcd.await_backup(etcd.client.revision)
    etcd.helm("rollback", "etcd", 1)
    etcd.connect()
    etcd.settle()


def test_the_rollback_of_a_failed_upgrade_keeps_the_generated_password(etcd, each_helm):
    etcd.install(SINGLE)
    etcd.upgrade(WRONG_IMAGE | {"auth.rbac.rootPassword": "chosen"}, flags=())
    etcd.until(lambda: "ErrImageNeverPull" in etcd.kubectl("get", "pods"), "the new pod does not get its image")
    etcd.helm("rollback", "etcd", 1)
    etcd.await_event(0, "put back into the Secret")
    etcd.until(lambda: etcd.kubectl("exec", "etcd-0", "--", "etcdctl", "put", "a", "b"), "the pod can log in")
    assert etcd.client.post("auth/authenticate", {"name": "root", "password": etcd.client.password}, address=etcd.address(0))["token"]


def test_a_given_password_also_works_when_helm_cannot_read_the_secret(etcd):
    for values in ({}, {"auth.rbac.rootPassword": "first"}, {"auth.rbac.rootPassword": "chosen"}):
        etcd.kubectl("apply", "--filename=-", text=etcd.rendered(SINGLE | values))
        etcd.connect()
        etcd.settle()
    # The pod's specification is the same for both given passwords, so no rollout shows when the pod has restarted.
    etcd.until(lambda: etcd.client.post("auth/authenticate", {"name": "root", "password": "chosen"})["token"], "root has the new password")
    etcd.until(lambda: etcd.kubectl("exec", "etcd-0", "--", "etcdctl", "put", "a", "b"), "the pod can log in")


def test_root_gets_a_second_given_password_and_the_first_again_after_a_rollback(etcd):
    def has_password(password):
        etcd.connect()
        etcd.settle()
        return etcd.client.post("auth/authenticate", {"name": "root", "password": password})["token"]

    etcd.install(SINGLE | {"auth.rbac.rootPassword": "first"})
    etcd.upgrade({"auth.rbac.rootPassword": "second"})
    assert has_password("second")
    etcd.helm("rollback", "etcd", 1)
    assert has_password("first")


def test_another_cluster_domain_stops_the_update_at_the_first_pod_until_it_is_reverted(etcd):
    etcd.kubectl("apply", "--filename=-", text=etcd.rendered())
    etcd.connect()
    etcd.settle()
    untouched = [etcd.pods()[number]["metadata"]["uid"] for number in (0, 1)]
    etcd.kubectl("apply", "--filename=-", text=etcd.rendered({"clusterDomain": "corp.example"}))
    etcd.await_event(2, "svc.cluster.local:2380, but the pod is configured with")
    assert not is_ready(etcd.pods()[2])
    etcd.kubectl("apply", "--filename=-", text=etcd.rendered())
    etcd.settle()
    assert [etcd.pods()[number]["metadata"]["uid"] for number in (0, 1)] == untouched


def test_a_deleted_secret_is_never_replaced_with_another_password(etcd):
    etcd.install(SINGLE)
    password = etcd.client.password
    etcd.kubectl("delete", "secret", "etcd")
    with pytest.raises(AssertionError, match="only the running pods know"):
        etcd.upgrade({"auth.rbac.rootPassword": "chosen"})
    etcd.scale(0)
    etcd.settle()
    etcd.connect()
    assert etcd.client.password == password
    etcd.kubectl("delete", "secret/etcd", "configmap/etcd-cluster")
    etcd.scale(1)
    etcd.await_event(0, "kubectl create secret generic etcd")
    etcd.kubectl("create", "secret", "generic", "etcd", "--from-literal=etcd-root-password=wrong")
    etcd.await_event(0, "rejects the root password")
    etcd.settle()


def test_a_hung_member_is_restarted_before_the_pods_grace_period_expires(etcd):
    etcd.install(SINGLE)
    subprocess.run(["ctr", "tasks", "kill", "--signal", "SIGSTOP", container(etcd)["containerID"].partition("://")[2]], check=True)
    etcd.until(lambda: container(etcd)["restartCount"] == 1, "the member is restarted")
    etcd.settle()


def test_a_pod_that_has_stopped_its_member_for_a_recovery_passes_the_liveness_probe(etcd):
    etcd.install({"replicaCount": 2})
    etcd.crash(1)
    etcd.until(lambda: not is_ready(etcd.pods()[0]), "the majority is lost")
    etcd.upgrade({"recovery.lostCluster": etcd.name}, flags=())
    etcd.await_event(0, "the recovery waits")
    assert etcd.kubectl("get", "--raw", f"/api/v1/namespaces/{etcd.namespace}/pods/etcd-0:2381/proxy/livez") == "ok\n"
    etcd.delete_pods(1, is_killed=True)
    etcd.settle()
    assert container(etcd)["restartCount"] == 0


def test_the_pods_use_an_existing_role_report_refusals_and_label_their_objects(etcd):
    roles = [one for one in yaml.safe_load_all(etcd.rendered()) if one and one["kind"] in ("Role", "RoleBinding")]
    etcd.kubectl("apply", "--filename=-", text=yaml.safe_dump_all(roles))
    etcd.install(SINGLE | {"rbac.create": False, "rbac.useExisting": True, "commonLabels.team": "storage"})
    etcd.kubectl("apply", "--filename=-", text=yaml.safe_dump_all(roles).replace("etcd-cluster", "another"))
    etcd.await_event(0, 'cannot get resource "configmaps"')
    event = etcd.get("events?fieldSelector=reason=APICallRefused")["items"][0]
    for created in (etcd.get("configmaps/etcd-cluster"), etcd.get("secrets/etcd"), event):
        assert created["metadata"]["labels"] == etcd.get("statefulsets/etcd")["metadata"]["labels"]
    etcd.settle()


def test_other_ordinals_are_refused(etcd):
    manifests = etcd.rendered(SINGLE).replace("  podManagementPolicy:", "  ordinals: {start: 1}\n  podManagementPolicy:")
    etcd.kubectl("apply", "--filename=-", text=manifests)
    etcd.await_event(1, "spec.ordinals.start")
