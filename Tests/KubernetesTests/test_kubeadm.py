"""A real kubeadm upgrades its stacked etcd from upstream's 3.5 to ours, and upstream's comes back, as in docs/reference/managers.md.

The kubelet is a stand-in that runs processes instead of images: see kubenode.py.
"""

import base64
import json
import pathlib
import re
import signal
import subprocess
from collections.abc import Iterator

import pytest
import yaml
from kubenode import API_VERSION, OURS, UPSTREAM, Node

from etcdtest import paths
from etcdtest.waiting import PATIENCE, until

UPGRADE = "kubeadm upgrade node phase control-plane --certificate-renewal=false"
SAVE, RESTORE = "cp /etc/kubernetes/manifests/etcd.yaml etcd.upstream.yaml", "cp etcd.upstream.yaml /etc/kubernetes/manifests/etcd.yaml"
PAGE = (paths.ROOT / "docs/reference/managers.md").read_text()
TAGS = [tag.replace("VERSION", "0.1.0") for tag in sorted(set(re.findall(r"v3\.\d\.\d+-swift\.VERSION", PAGE)))]
UPSTREAM_TAG = "3.5.30-0"
SNAPSHOT_COUNT = 20


@pytest.fixture
def node(tmp_path: pathlib.Path) -> Iterator[Node]:
    node = Node(tmp_path)
    try:
        node.init({"imageTag": UPSTREAM_TAG, "extraArgs": [{"name": "snapshot-count", "value": str(SNAPSHOT_COUNT)}]})
        yield node
    finally:
        node.close()


def choose_image(node: Node, repository: str, tag: str) -> None:
    """What the operator does with `kubectl edit`."""
    stored = json.loads(node.run("kubectl -n kube-system get configmap kubeadm-config -o json"))
    configuration = yaml.safe_load(stored["data"]["ClusterConfiguration"])
    configuration["etcd"]["local"] |= {"imageRepository": repository, "imageTag": tag}
    node.run("kubectl replace --validate=false -f -", stored | {"data": {"ClusterConfiguration": yaml.safe_dump(configuration)}})


def finish(node: Node, kubeadm: subprocess.Popen, publishes: bool = True) -> int:
    until(lambda: node.sync(publishes) or kubeadm.poll() is not None, node.tails, 4 * PATIENCE, 0.5)
    return kubeadm.returncode


def upgrade(node: Node, repository: str, tag: str) -> None:
    choose_image(node, repository, tag)
    assert finish(node, node.spawn("kubeadm", *UPGRADE.split())) == 0, node.tails()


def runs(node: Node, program: pathlib.Path) -> bool:
    return program.samefile(f"/proc/{node.processes['etcd'].pid}/exe")


def create(node: Node, prefix: str, count: int) -> dict[str, int]:
    """The keys of new objects, with their revisions."""
    things = [{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": f"{prefix}-{number}"}} for number in range(count)]
    lines = node.run("""kubectl create --validate=false -f - -o 'jsonpath={.metadata.name} {.metadata.resourceVersion}{"\\n"}'""",
                     {"apiVersion": "v1", "kind": "List", "items": things})
    return {f"/registry/configmaps/default/{name}": int(revision) for name, revision in map(str.split, lines.splitlines())}


def write(node: Node, prefix: str) -> dict[str, int]:
    """Writes before and after a new .snap file: with one, upstream etcd no longer replays the whole log."""
    node.wait_ready()
    folder = node.directory / "var/lib/etcd/member/snap"
    earlier = set(folder.glob("*.snap"))
    written = create(node, prefix, 2 * SNAPSHOT_COUNT)
    until(lambda: set(folder.glob("*.snap")) - earlier, "a new .snap file")
    return written | create(node, f"{prefix}-last", 3)


def stored(node: Node, revision: int) -> list[dict]:
    """All of Kubernetes' keys, from etcd itself: the API server may answer from its cache."""
    pki = "/etc/kubernetes/pki/etcd"
    return json.loads(node.run(
        f"'{paths.ETCDCTL}' --endpoints https://127.0.0.1:2379 --cacert {pki}/ca.crt --cert {pki}/peer.crt --key {pki}/peer.key "
        f"--dial-timeout 60s --command-timeout 60s get --prefix /registry --rev {revision} -w json"))["kvs"]


def check_upstream_is_back(node: Node, written: dict[str, int], before: list[dict]) -> None:
    assert runs(node, paths.REFERENCE)
    assert stored(node, max(written.values())) == before
    assert written.items() <= {base64.b64decode(row["key"]).decode(): row["mod_revision"] for row in stored(node, 0)}.items()
    assert min(write(node, "back").values()) > max(written.values())


def test_kubeadm_upgrades_to_ours_and_the_old_manifest_brings_upstream_back_with_all_data(node: Node) -> None:
    assert all(command in PAGE for command in (SAVE, UPGRADE, RESTORE))
    written = write(node, "upstream")
    node.run(SAVE)
    upgrade(node, OURS, TAGS[0])
    assert runs(node, paths.OURS)
    # kubeadm does not go back to a lower tag, and exits with 0.
    upgrade(node, UPSTREAM, UPSTREAM_TAG)
    assert runs(node, paths.OURS)
    written |= write(node, "ours")
    before = stored(node, max(written.values()))
    node.run(RESTORE)
    node.sync()
    check_upstream_is_back(node, written, before)


def test_kubeadm_rolls_back_by_itself_with_all_data_if_the_pod_is_late(node: Node) -> None:
    written = write(node, "upstream")
    choose_image(node, OURS, TAGS[0])
    (node.directory / "upgrade.yaml").write_text(yaml.safe_dump({
        "apiVersion": API_VERSION, "kind": "UpgradeConfiguration", "node": {"certificateRenewal": False}, "timeouts": {"upgradeManifests": "20s"}}))
    kubeadm = node.spawn("kubeadm", *"kubeadm upgrade node phase control-plane --config upgrade.yaml".split())
    until(lambda: OURS in (node.manifests / "etcd.yaml").read_text(), node.tails)
    # However slow the machine is, ours takes its writes before kubeadm gives up.
    kubeadm.send_signal(signal.SIGSTOP)
    node.sync(publishes=False)
    assert runs(node, paths.OURS)
    written |= write(node, "ours")
    before = stored(node, max(written.values()))
    kubeadm.send_signal(signal.SIGCONT)
    assert finish(node, kubeadm, publishes=False) == 1 and "rolled back and is now available" in node.host.log("kubeadm"), node.tails()
    node.sync()
    check_upstream_is_back(node, written, before)


def test_kubeadm_takes_the_tags_for_later_releases_as_upgrades(node: Node) -> None:
    """Ours runs under upstream's tags here, because kubeadm reads only the tag."""
    for running, tag in zip(("3.6.14-0", "3.7.1-0"), TAGS[1:], strict=True):
        manifest = node.manifests / "etcd.yaml"
        manifest.write_text(re.sub(r"image: .*", f"image: {OURS}/etcd:{running}", manifest.read_text()))
        node.sync()
        upgrade(node, OURS, tag)
        assert f"image: {OURS}/etcd:{tag}\n" in node.started["etcd"]
