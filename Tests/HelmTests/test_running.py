"""What the chart renders without the Role, run as local processes."""

import json
import os
import shutil
import subprocess

import pytest
from chart import render
from kubelet import Node, Pod

from etcdtest import paths, s3
from etcdtest.certificates import Authority
from etcdtest.waiting import PATIENCE, until

DOMAIN = "etcd-headless.default.svc.cluster.local"
QUICK = {"extraEnvVars": [{"name": "ETCD_LEARNER_AUTO_PROMOTE_AFTER", "value": "500ms"}, {"name": "ETCD_BCRYPT_COST", "value": "4"}]}
NO_ROLE = {"rbac.create": False}
PASSWORD = " a:b \"c\" 'd' $(POD_NAME) $$ {{ .e }} \\n #ü,\n"
LOGIN = ("ETCDCTL_USER", "ETCDCTL_PASSWORD")
CLIENT_TLS = {"auth.client.secureTransport": True, "auth.client.existingSecret": "clients"}
PEER_TLS = {"auth.peer.secureTransport": True, "auth.peer.existingSecret": "peers"}


@pytest.fixture
def node(tmp_path):
    node = Node(tmp_path)
    yield node
    node.close()


def certificates(authority: Authority) -> dict[str, bytes]:
    """A Secret as cert-manager makes it of the Certificate in docs/reference/kubernetes-details.md: without a common name."""
    made = authority.issue("", hosts=[f"*.{DOMAIN}", "etcd.default.svc.cluster.local"])
    return {"tls.crt": made.certificate.read_bytes(), "tls.key": made.key.read_bytes(), "ca.crt": authority.certificate.read_bytes()}


def ctl(pod: Pod, *words: str, **options) -> str:
    done = pod.run("etcdctl", *words, **options)
    assert done.returncode == 0, done.stderr
    return done.stdout


def value(pod: Pod) -> str:
    return ctl(pod, "get", "key", "--print-value-only").strip()


def voters(pod: Pod) -> dict[str, int]:
    return {one["name"]: one["ID"] for one in json.loads(ctl(pod, "member", "list", "-w", "json"))["members"] if not one.get("isLearner")}


def settle(pods: list[Pod]) -> list[Pod]:
    for pod in pods:
        pod.wait_ready()
    until(lambda: voters(pods[0]).keys() == {pod.name for pod in pods}, lambda: f"all vote:\n{pods[-1].log()[-3000:]}", pause=0.2)
    return pods


def start(node: Node, *settings: dict, **options) -> list[Pod]:
    node.apply(render(QUICK, NO_ROLE, *settings, **options))
    return [node.member(number).start() for number in range(node.manifests.one("StatefulSet")["spec"]["replicas"])]


def install(node: Node, *settings: dict, **options) -> list[Pod]:
    pods = start(node, *settings, **options)
    pods[0].wait_for("write the word new to")
    pods[0].annotate({"initial-cluster-state": "new"})
    return settle(pods)


def lose_volume(node: Node, pod: Pod) -> None:
    pod.delete()
    shutil.rmtree(node.claim(f"data-{pod.name}"))


def back_up(node: Node) -> Pod:
    service = node.pod_of("Deployment").start()
    until(lambda: service.run("etcd-backup", "fetch", "/tmp/newest.db").returncode == 0, service.log, pause=0.2)
    service.wait_ready()
    return service


def restore(node: Node, *settings: dict) -> Pod:
    assert start(node, *settings, {"startFromSnapshot.enabled": True}) == []
    job = node.pod_of("Job").start()
    job.process.wait(PATIENCE)
    return job


def test_the_defaults_make_a_cluster_that_demands_a_login_and_replaces_its_founder(node):
    pods = install(node, {"extraEnvVars": []})
    ctl(pods[1], "put", "key", "kept")
    assert "user name is empty" in pods[2].run("etcdctl", "get", "key", without=LOGIN).stderr
    assert not [line for pod in pods for line in pod.log().splitlines() if "unrecognized" in line or "unknown" in line and "variable" in line]
    before = voters(pods[1])
    lose_volume(node, pods[0])
    pods[0] = node.member(0).start()
    assert voters(settle(pods)[0])["etcd-0"] != before["etcd-0"]
    assert value(pods[0]) == "kept"


def test_a_cluster_grows_and_shrinks_under_an_odd_name_and_password(node):
    settings, names = {"auth.rbac.rootPassword": PASSWORD}, {"release": "1.true", "namespace": "123"}
    (first,) = install(node, settings, {"replicaCount": 1}, **names)
    ctl(first, "--user=root", f"--password={PASSWORD}", "put", "key", "kept", without=LOGIN)
    template = node.manifests.pod()
    node.apply(render(QUICK, NO_ROLE, settings, {"replicaCount": 5}, **names))
    assert node.manifests.pod() == template
    (first.root / "etc/hosts").write_text(node.hosts())
    pods = settle([first, *(node.member(number).start() for number in range(1, 5))])
    assert value(pods[4]) == "kept"
    for pod in pods[:2:-1]:
        until(lambda pod=pod: ctl(first, "member", "remove", f"{voters(first)[pod.name]:x}"), f"{pod.name} is removed", pause=0.5)
    settle(pods[:3])


def test_a_lost_volume_founds_nothing_even_with_the_annotation_of_the_first_time(node):
    (pod,) = install(node, {"replicaCount": 1})
    pod.delete()
    shutil.rmtree(node.claim("data-etcd-0") / "data")
    pod.start().wait_for("since before this member started")
    pod.delete()
    node.member(0).start().wait_for("write the word new to")
    assert not (node.claim("data-etcd-0") / "data/member/wal").exists()


def test_one_member_without_a_volume_needs_no_annotation(node):
    settings = {"replicaCount": 1, "persistence.enabled": False, "auth.rbac.create": False}
    (pod,) = settle(start(node, settings, {"autoCompactionMode": "revision", "autoCompactionRetention": 1_000_000, "quotaBackendBytes": 2**33}))
    ctl(pod, "put", "key", "value")
    (quota,) = (line for line in pod.get("metrics", "/metrics")[2].splitlines() if line.startswith("etcd_server_quota_backend_bytes"))
    assert float(quota.split()[1]) == 2**33


def test_the_member_that_is_left_makes_a_new_cluster_which_the_others_join(node):
    pods = install(node)
    ctl(pods[2], "put", "key", "kept")
    for pod in pods[:2]:
        lose_volume(node, pod)
    pods[2].delete()
    waiting = [node.member(number).start() for number in range(2)]
    forced = node.member(2)
    forced.container = forced.container | {"env": [*forced.container["env"], {"name": "ETCD_FORCE_NEW_CLUSTER", "value": "true"}]}
    forced.start().wait_ready()
    forced.delete()
    assert value(settle([*waiting, node.member(2).start()])[0]) == "kept"


@pytest.mark.parametrize("settings", [
    CLIENT_TLS, PEER_TLS, CLIENT_TLS | PEER_TLS, CLIENT_TLS | PEER_TLS | {"auth.client.enableAuthentication": True},
    CLIENT_TLS | {"auth.client.enableAuthentication": True, "auth.rbac.create": False},
], ids=["clients", "peers", "both", "client-certificates", "client-certificates-without-users"])
def test_members_join_and_are_saved_with_tls(node, settings):
    demands = settings.get("auth.client.enableAuthentication")
    node.secrets |= {name: certificates(Authority(node.directory, name)) for name in ("clients", "peers")}
    pods = install(node, settings, {"replicaCount": 2, "backup.enabled": True})
    ctl(pods[1], "put", "key", "value")
    listed = ctl(pods[0], "member", "list")
    for port, side in ((2379, "client"), (2380, "peer")):
        assert (f"https://etcd-1.{DOMAIN}:{port}" in listed) == (f"auth.{side}.secureTransport" in settings)
    assert (pods[0].run("etcdctl", "get", "key", without=("ETCDCTL_CERT", "ETCDCTL_KEY")).returncode != 0) == bool(demands)
    assert "etcd_backup_age_seconds" in back_up(node).get("metrics", "/metrics")[2]


def test_secrets_with_other_keys_give_the_password_the_certificates_and_signed_tokens(node):
    made = certificates(Authority(node.directory))
    node.secrets = {
        "clients": {"cert.pem": made["tls.crt"], "key.pem": made["tls.key"], "ca.crt": made["ca.crt"]}, "login": {"secret": PASSWORD.encode()},
        "tokens": {"jwt-token.pem": subprocess.check_output(["openssl", "genrsa", "2048"])}}
    pods = install(node, CLIENT_TLS, {
        "replicaCount": 2, "backup.enabled": True, "auth.rbac.existingSecret": "login", "auth.rbac.existingSecretPasswordKey": "secret",
        "auth.client.certFilename": "cert.pem", "auth.client.certKeyFilename": "key.pem", "auth.client.caFilename": "",
        "auth.token.type": "jwt", "auth.token.privateKey.existingSecret": "tokens"})
    ctl(pods[1], "--user=root", f"--password={PASSWORD}", "put", "key", "value", without=LOGIN)
    back_up(node)


@pytest.fixture
def bucket(node):
    """The values for a storage that the pods reach."""
    with s3.storage(node.network.machine.host) as storage:
        node.secrets["aws"] = {name: text.encode() for name, text in storage.variables.items() if name != "AWS_REGION"}
        place = {"url": "s3://backups/$(ETCD_BACKUP_USER) it's", "endpoint": storage.endpoint, "region": s3.REGION, "existingSecret": "aws"}
        yield {"backup.s3": place}
        assert storage.names() and all(name.startswith("$(ETCD_BACKUP_USER) it's/") for name in storage.names())


def test_the_backup_service_reads_a_password_of_one_line_from_the_secret(node):
    password = PASSWORD.rstrip("\n") + " "
    pods = install(node, {"backup.enabled": True, "auth.rbac.rootPassword": password})
    ctl(pods[0], "put", "key", "value")
    back_up(node)


@pytest.mark.parametrize("place", ["volume", "bucket"])
def test_a_cluster_that_has_lost_all_volumes_comes_back_from_its_backups(node, place, request):
    settings = {"backup.enabled": True, "auth.rbac.rootPassword": PASSWORD} | (request.getfixturevalue(place) if place == "bucket" else {})
    pods = install(node, settings)
    ctl(pods[0], "put", "key", "saved")
    back_up(node).delete()
    earlier = json.loads(ctl(pods[0], "put", "key", "later", "-w", "json"))["header"]
    for pod in pods:
        lose_volume(node, pod)
    too_early = restore(node, settings, {"startFromSnapshot.at": "2 days ago"})
    assert too_early.process.returncode != 0 and not any(node.claim("data-etcd-0").iterdir()), too_early.log()
    which = {"at": "now", "cluster": f"{earlier['cluster_id']:x}", "bumpRevision": 1_000_000_000}
    job = restore(node, settings, {"startFromSnapshot": which})
    assert job.process.returncode == 0, job.log()
    pods = settle(start(node, settings))
    assert value(pods[2]) == "saved"
    header = json.loads(ctl(pods[2], "get", "key", "-w", "json"))["header"]
    assert header["revision"] > 1_000_000_000 and header["cluster_id"] != earlier["cluster_id"]


def test_a_snapshot_file_is_restored_and_never_over_data(node):
    (pod,) = install(node, {"replicaCount": 1, "auth.rbac.create": False}, release="earlier")
    ctl(pod, "put", "key", "saved")
    ctl(pod, "snapshot", "save", "/tmp/snapshot.db")
    pod.delete()
    name = "-it's \"$(POD_UID)\".db"
    node.claim("snapshots").mkdir()
    shutil.copy(pod.volumes["tmp"] / "snapshot.db", node.claim("snapshots") / name)
    settings = {"auth.rbac.rootPassword": "new", "startFromSnapshot.existingClaim": "snapshots", "startFromSnapshot.snapshotFilename": name}
    job = restore(node, settings)
    assert job.process.returncode == 0, job.log()
    again = restore(node, settings)
    assert again.process.returncode != 0 and "not empty" in again.log()
    assert value(settle(start(node, settings))[1]) == "saved"


def test_the_chart_goes_on_with_the_volumes_of_official_members_in_the_layout_of_the_bitnami_chart(node):
    settings = {"auth.rbac.rootPassword": "earlier"}
    node.apply(render(NO_ROLE, settings))
    earlier = [node.member(number) for number in range(3)]
    urls = {pod.name: f"http://{pod.name}.{DOMAIN}" for pod in earlier}
    for pod in earlier:
        shutil.copy(paths.ETCD_351, pod.root / "official")
        pod.spec = pod.spec | {"securityContext": {"fsGroup": 1001}}
        os.chown(pod.volumes["data"], 0, 1001)
        pod.container = pod.container | {
            "command": ["/official"], "volumeMounts": [{"name": "data", "mountPath": "/bitnami/etcd"}],
            "securityContext": pod.container["securityContext"] | {"runAsUser": 1001, "runAsGroup": 1001}, "env": [],
            "args": [
                f"--name={pod.name}", "--data-dir=/bitnami/etcd/data", "--listen-client-urls=http://0.0.0.0:2379",
                "--listen-peer-urls=http://0.0.0.0:2380", f"--advertise-client-urls={urls[pod.name]}:2379",
                f"--initial-advertise-peer-urls={urls[pod.name]}:2380",
                "--initial-cluster=" + ",".join(f"{name}={url}:2380" for name, url in urls.items())]}
        pod.start()
    until(lambda: ctl(earlier[0], "put", "key", "kept"), earlier[0].log, pause=0.2)
    before = voters(earlier[0])
    for words in ("user add root:earlier", "user grant-role root root", "auth enable"):
        ctl(earlier[0], *words.split())
    for pod in earlier:
        pod.delete()
    pods = settle(start(node, settings))
    assert value(pods[1]) == "kept" and voters(pods[1]) == before
