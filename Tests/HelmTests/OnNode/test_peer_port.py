"""Who may use the peer port, and the certificates that the pods generate for it."""

import base64
import contextlib
import json
import re
import ssl
import subprocess
import textwrap
import time
import urllib.request

import pytest
import yaml
from chart import CHART
from test_earlier_releases import unpack_chart

from etcdtest import paths, releases
from etcdtest.certificates import Authority
from installation import BACKUPS, QUICK, SMALL, STEP_SECONDS, WAIT

SECRET = "etcd-peer-identity"
PAGE = (paths.ROOT / "docs/reference/kubernetes-details.md").read_text()
CLOSING_STEP = textwrap.dedent(re.search(r"(?ms)^    for pod in .*?^    done$", PAGE)[0])


def shared_authority(etcd) -> dict[str, bytes]:
    return {name: base64.b64decode(text) for name, text in etcd.get(f"secrets/{SECRET}")["data"].items()}


def answers(etcd, number: int, scheme: str, identity=None) -> bool:
    """Whether the peer port gives the member list to a client with these files for a certificate and its key."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    if identity:
        context.load_cert_chain(*identity)
    url = f"{scheme}://{etcd.address(number)}:2380/members"
    with contextlib.suppress(OSError), urllib.request.urlopen(url, timeout=10, context=context) as response:
        return bool(json.load(response))
    return False


def member_identity(etcd, folder):
    for name, text in shared_authority(etcd).items():
        (folder / name).write_bytes(text)
    (folder / "ca.crt").replace(folder / "ca.pem")
    subprocess.run([etcdutl(folder), "certificates", "--dir", folder, "--ca-key", folder / "ca.key", "member"], check=True, capture_output=True)
    return folder / "member.pem", folder / "member-key.pem"


def etcdutl(folder):
    if not (folder / "etcdutl").exists():
        (folder / "etcdutl").symlink_to(paths.BUILD / "dist/etcd-suite")
    return folder / "etcdutl"


def check_closed(etcd, folder):
    assert etcd.peer_schemes() == ["https"] * etcd.replicas
    stranger = Authority(folder, "stranger").issue("etcd-0", hosts=[f"etcd-0.etcd-headless.{etcd.namespace}.svc.cluster.local"])
    member = member_identity(etcd, folder)
    for number in range(etcd.replicas):
        etcd.until(lambda number=number: answers(etcd, number, "https", member), f"etcd-{number} admits a member's certificate")
        assert not answers(etcd, number, "http")
        assert not answers(etcd, number, "https")
        assert not answers(etcd, number, "https", (stranger.certificate, stranger.key))


def apply(etcd, manifests: str):
    etcd.kubectl("apply", "--filename=-", text=manifests)
    etcd.connect()
    etcd.settle()


def install_without_peer_tls(etcd, folder, values):
    unpack_chart(releases.COMMITS["project-etcd"], folder)
    apply(etcd, etcd.helm("template", "etcd", folder, values=SMALL | QUICK | values | {"image.tag": "last"}))
    assert answers(etcd, 0, "http")


def close_port(etcd, *numbers: int):
    """Runs the manual's commands for these pods."""
    script = CLOSING_STEP.replace("etcd-0 etcd-1 etcd-2", " ".join(f"etcd-{number}" for number in numbers))
    in_namespace = f'kubectl() {{ command kubectl --namespace {etcd.namespace} "$@"; }}\n'
    subprocess.run(["sh", "-c", in_namespace + script], check=True, timeout=STEP_SECONDS)
    etcd.settle()


def test_a_rendered_cluster_admits_only_members_also_after_a_reinstall_without_its_record(etcd, tmp_path):
    apply(etcd, etcd.rendered())
    check_closed(etcd, tmp_path)
    authority, members = shared_authority(etcd), etcd.member_ids()
    assert "Prune=false" in etcd.get(f"secrets/{SECRET}")["metadata"]["annotations"]["argocd.argoproj.io/sync-options"]
    etcd.client.disconnect()
    etcd.kubectl("delete", "--cascade=foreground", "--filename=-", text=etcd.rendered())
    etcd.kubectl("delete", "configmap/etcd-cluster", "persistentvolumeclaim/data-etcd-0")
    apply(etcd, etcd.rendered())
    check_closed(etcd, tmp_path)
    assert shared_authority(etcd) == authority and len(members & etcd.member_ids()) == 2


def test_a_node_whose_clock_is_behind_accepts_new_certificates(etcd, tmp_path):
    etcd.install({"replicaCount": 1})
    (tmp_path / "ca.crt").write_bytes(shared_authority(etcd)["ca.crt"])
    served = ssl.get_server_certificate((etcd.address(0), 2380))
    verify = ["openssl", "verify", "-attime", str(int(time.time()) - 12 * 3600), "-CAfile", tmp_path / "ca.crt"]
    subprocess.run(verify, input=served, text=True, check=True)


def test_the_members_agree_again_after_their_secret_is_deleted_or_changed(etcd, tmp_path):
    etcd.install()
    first = shared_authority(etcd)
    etcd.kubectl("delete", "secret", SECRET)
    etcd.until(lambda: shared_authority(etcd) == first, "a running pod stores the CA again")

    # A new pod that finds no Secret stores its own CA, and the running pods have to follow.
    other = tmp_path / "other"
    subprocess.run([etcdutl(tmp_path), "certificates", "--dir", other], check=True, capture_output=True)
    second = {"ca.crt": (other / "ca.pem").read_bytes(), "ca.key": (other / "ca-key.pem").read_bytes()}
    etcd.kubectl("patch", "secret", SECRET, "--patch", json.dumps({"stringData": {name: text.decode() for name, text in second.items()}}))
    etcd.lose_volumes(1)
    etcd.settle()
    check_closed(etcd, tmp_path)
    assert shared_authority(etcd) == second

    etcd.uninstall()
    etcd.kubectl("delete", "secret", SECRET)
    etcd.install()
    check_closed(etcd, tmp_path)
    assert shared_authority(etcd) not in (first, second)


def test_a_cluster_of_the_last_release_keeps_its_addresses(etcd, tmp_path):
    values = BACKUPS | {"replicaCount": 2}
    install_without_peer_tls(etcd, tmp_path, values)
    values["replicaCount"] = 3
    apply(etcd, etcd.rendered(values))
    etcd.lose_volumes(0)
    etcd.settle()
    assert etcd.peer_schemes() == ["http"] * 3
    with etcd.client.paused():
        earlier = etcd.name
        values |= {"recovery.restore": earlier} | etcd.await_backup(etcd.client.revision)
        etcd.kubectl("apply", "--filename=-", text=etcd.rendered(values))
        etcd.until(lambda: etcd.name != earlier, "the record names the restored cluster")
        # The replaced cluster accepts writes until its pods have read the record.
        restored = f"state=running cluster={etcd.name.split('-')[0]}"
        etcd.until(lambda: str(etcd.get("configmaps/etcd-cluster")["data"]).count(restored) == 3, "all pods run the restored cluster")
    etcd.settle()
    assert etcd.peer_schemes() == ["http"] * 3
    etcd.scale(0)
    etcd.settle()
    etcd.kubectl("delete", "configmap/etcd-cluster", "persistentvolumeclaim/data-etcd-2")
    etcd.scale(3)
    etcd.settle()
    assert etcd.peer_schemes() == ["http"] * 3


@pytest.mark.parametrize("count", [1, 3])
def test_the_manual_closes_the_port_of_a_cluster_of_the_last_release(etcd, tmp_path, count):
    install_without_peer_tls(etcd, tmp_path, {"replicaCount": count})
    apply(etcd, etcd.rendered({"replicaCount": count}))
    members = etcd.member_ids()
    close_port(etcd, 0)
    assert etcd.member_ids() == members
    if count > 1:
        etcd.lose_volumes(0)
        etcd.settle()
        assert etcd.peer_schemes() == ["https", "http", "http"]
        close_port(etcd, 1, 2)
    etcd.scale(count + 1)
    etcd.settle()
    check_closed(etcd, tmp_path)


def test_a_role_without_the_secret_is_reported_and_opens_no_port(etcd, tmp_path):
    roles = yaml.safe_dump_all(one for one in yaml.safe_load_all(etcd.rendered()) if one and one["kind"] in ("Role", "RoleBinding"))
    etcd.kubectl("apply", "--filename=-", text=roles.replace(SECRET, "another"))
    etcd.helm("install", "etcd", CHART, values=SMALL | QUICK | {"rbac.useExisting": True, "replicaCount": 2})
    etcd.await_event(1, f'secrets "{SECRET}" is forbidden')
    etcd.connect()
    assert etcd.until(etcd.peer_schemes, "the first member serves") == ["https"]
    apply(etcd, roles)
    check_closed(etcd, tmp_path)


def test_client_certificates_work_with_generated_and_then_with_own_peer_certificates(etcd, tmp_path):
    for side in ("client", "peer"):
        authority = Authority(tmp_path, side)
        made = authority.issue("", hosts=[f"*.etcd-headless.{etcd.namespace}.svc.cluster.local"])
        files = {"tls.crt": made.certificate, "tls.key": made.key, "ca.crt": authority.certificate}
        etcd.kubectl("create", "secret", "generic", side, *(f"--from-file={name}={path}" for name, path in files.items()))
    values = SMALL | QUICK | {"replicaCount": 2, "auth.client": {"secureTransport": True, "existingSecret": "client"}}
    etcd.helm("install", "etcd", CHART, *WAIT, values=values)
    members = etcd.kubectl("exec", "etcd-0", "--", "etcdctl", "member", "list")
    assert members.count(", started, ") == 2 and "http:" not in members
    assert not answers(etcd, 0, "https", (made.certificate, made.key))
    etcd.uninstall()
    etcd.helm("install", "etcd", CHART, *WAIT, values=values | {"auth.peer": {"secureTransport": True, "existingSecret": "peer"}})
    assert set(re.findall(r"(?m)^\w+", members)) == set(re.findall(r"(?m)^\w+", etcd.kubectl("exec", "etcd-0", "--", "etcdctl", "member", "list")))
