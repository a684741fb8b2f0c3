"""Installs, updates and changes of the scale."""

import subprocess
import time
import urllib.error

import pytest
import yaml
from chart import CHART

from etcdtest.certificates import Authority
from installation import BACKUPS, SMALL, WAIT, is_ready


@pytest.mark.timed
def test_an_install_takes_less_than_a_minute_and_an_update_hardly_pauses_writes(etcd, each_helm):
    began = time.monotonic()
    etcd.install()
    installed = time.monotonic()
    earlier = {pod["metadata"]["uid"] for pod in etcd.pods().values()}
    etcd.upgrade({"logLevel": "warn"})
    assert etcd.is_rolled_out() and not earlier & {pod["metadata"]["uid"] for pod in etcd.pods().values()}
    etcd.kubectl("rollout", "restart", "statefulset/etcd")
    etcd.settle()
    pause = etcd.client.longest_pause(installed)
    print(f"the install took {installed - began:.0f} s, and the longest pause {pause:.2f} s")
    assert installed - began < 60 and pause <= 2


@pytest.mark.timed
def test_a_member_starts_and_serves_while_the_api_server_is_down(nodes, etcd):
    etcd.install({"replicaCount": 1})
    (container,) = etcd.pods()[0]["status"]["containerStatuses"]
    with nodes.api_server("frozen"):
        with etcd.client.paused():
            subprocess.run(["ctr", "tasks", "kill", "--signal=SIGKILL", container["containerID"].removeprefix("containerd://")], check=True)
        etcd.client.await_writes(5)
    etcd.until(lambda: etcd.pods()[0]["status"]["containerStatuses"][0]["restartCount"] == 1, "the kubelet reports the restart")
    etcd.settle()


def test_renderings_and_reinstalls_keep_the_data_and_the_password(etcd, each_helm):
    etcd.kubectl("apply", "--filename=-", text=etcd.rendered())
    etcd.connect()
    etcd.settle()
    password = etcd.client.password
    assert "Prune=false" in etcd.get("persistentvolumeclaims/data-etcd-2")["metadata"]["annotations"]["argocd.argoproj.io/sync-options"]
    secret = etcd.get("secrets/etcd")["metadata"]
    assert secret["labels"]["app.kubernetes.io/instance"] == "etcd"
    assert "Prune=false" in secret["annotations"]["argocd.argoproj.io/sync-options"]
    etcd.kubectl("apply", "--filename=-", text=etcd.rendered())
    etcd.kubectl("delete", "--filename=-", text=etcd.rendered())
    etcd.kubectl("delete", "persistentvolumeclaim", "data-etcd-0")
    etcd.install()
    assert etcd.client.password == password
    etcd.upgrade({"auth.rbac.rootPassword": password})
    etcd.settle()


def test_the_plain_file_needs_no_other_step(etcd):
    etcd.kubectl("apply", "--filename=-", text=(CHART.parent / "etcd.yaml").read_text().replace("cpu: 500m", "cpu: 10m"))
    etcd.connect()
    for count in (1, 3, 0, 1):
        etcd.scale(count)
        etcd.settle()
    assert etcd.peer_schemes() == ["https"]


def test_an_upgrade_turns_logins_on(etcd, each_helm):
    etcd.install({"auth.rbac.create": False, "replicaCount": 1})
    etcd.upgrade({"auth.rbac.create": True})
    with pytest.raises(urllib.error.HTTPError, match="400"):
        etcd.client.post("kv/put", {"key": "YQ=="}, address=etcd.pods()[0]["status"]["podIP"])
    etcd.connect()
    etcd.settle()


def test_an_update_waits_for_a_member_that_is_down(etcd):
    etcd.install()
    etcd.crash(0)
    etcd.kubectl("rollout", "restart", "statefulset/etcd")
    etcd.await_event(2, "the majority needs this member, so it waits for etcd-0")
    etcd.client.await_writes(5)
    etcd.delete_pods(0)
    etcd.settle()


def test_a_rollback_shrinks_beside_a_dead_pod_and_the_old_claims_serve_again(etcd, each_helm):
    etcd.install({"replicaCount": 1})
    etcd.upgrade({"replicaCount": 3})
    etcd.crash(2)
    etcd.helm("rollback", "etcd", 1, *WAIT)
    etcd.settle()
    etcd.scale(2)
    etcd.settle()
    assert len(list(etcd.volume(1).glob("data.until-*/member/wal"))) == 1
    etcd.crash(1)
    etcd.scale(1)
    etcd.settle()


def test_a_release_without_volumes_begins_empty_when_it_is_installed_again(etcd):
    values = {"persistence.enabled": False, "replicaCount": 2}
    etcd.install(values)
    etcd.uninstall()
    gone = etcd.client.forget_after(0)
    etcd.install(values)
    assert not gone & etcd.client.keys()


def test_members_with_wildcard_certificates_join_leave_and_are_saved(etcd, tmp_path):
    authority = Authority(tmp_path)
    made = authority.issue("", hosts=[f"*.etcd-headless.{etcd.namespace}.svc.cluster.local"])
    files = {"tls.crt": made.certificate, "tls.key": made.key, "ca.crt": authority.certificate}
    etcd.kubectl("create", "secret", "generic", "tls", *(f"--from-file={name}={path}" for name, path in files.items()))
    secure = {"secureTransport": True, "existingSecret": "tls", "enableAuthentication": True}
    etcd.helm("install", "etcd", CHART, *WAIT, values=SMALL | BACKUPS | {"auth.client": secure, "auth.peer": secure})
    etcd.upgrade({"replicaCount": 1, "logLevel": "warn"})
    etcd.until(etcd.is_rolled_out, "one pod is left")
    assert len(etcd.kubectl("exec", "etcd-0", "--", "etcdctl", "member", "list").splitlines()) == 1


def test_without_the_role_the_annotation_founds_the_cluster(etcd):
    manifests = yaml.safe_load_all(etcd.rendered({"auth.rbac.rootPassword": "given", "replicaCount": 1}))
    etcd.kubectl("apply", "--filename=-", text=yaml.safe_dump_all(one for one in manifests if one and one["kind"] != "Role"))
    etcd.until(lambda: "write the word new" in etcd.kubectl("logs", "etcd-0"), "the first pod waits")
    assert not is_ready(etcd.pods()[0])
    etcd.kubectl("annotate", "pod", "etcd-0", "initial-cluster-state=new")
    etcd.connect()
    etcd.settle()
