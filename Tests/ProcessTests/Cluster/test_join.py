"""Members that add themselves to their cluster (`--join`), with the settings of Configs/kubernetes: each pod has a fixed name and address, and an
empty data directory when it is new or has lost its volume."""

import re

import kubernetes_validate
import pytest
import yaml

from etcdtest import paths
from etcdtest.certificates import Authority, Security
from etcdtest.cluster import Member, Writer
from etcdtest.pair import http
from etcdtest.server import free_port
from etcdtest.waiting import until

pytestmark = pytest.mark.bounded(240)

MANIFESTS = list(yaml.safe_load_all((paths.ROOT / "Configs/kubernetes/etcd.yaml").read_text()))
SET = next(manifest for manifest in MANIFESTS if manifest["kind"] == "StatefulSet")
CONTAINER = SET["spec"]["template"]["spec"]["containers"][0]


@pytest.mark.parametrize("release", ["1.27", kubernetes_validate.latest_version()])
def test_the_manifests_fit_the_schemas_of_kubernetes(release):
    for manifest in MANIFESTS:
        kubernetes_validate.validate(manifest, release, strict=True)


def environment(pod: str, places: dict[str, str]) -> dict[str, str]:
    """The container's variables as Kubernetes makes them, with this machine's addresses and folders from `places`."""
    made = {"metadata.name": pod, "metadata.namespace": "default", "metadata.uid": "1"}
    values: dict[str, str] = {}
    for variable in CONTAINER["env"]:
        text = variable.get("value") or made[variable["valueFrom"]["fieldRef"]["fieldPath"]]
        values[variable["name"]] = re.sub(r"\$\((\w+)\)", lambda name: values[name[1]], text)
    return {name: re.sub("|".join(map(re.escape, places)), lambda found: places[found[0]], text) for name, text in values.items()}


@pytest.fixture
def pods(clusters, tmp_path):
    """Makes pods that are not started, and the file with which the first one may found the cluster. Only running pods are members of the returned
    cluster."""
    every_pod: list[Member] = []

    def make(count: int, **options):
        cluster = clusters(*["ours"] * count, start=False, **options)
        made, founding = list(cluster.members), tmp_path / "initial-cluster-state"
        domain = "etcd-members.default.svc"
        # An address of a pod that is never started refuses connections.
        common = {f"etcd-{number}.{domain}:2380": f"127.0.0.1:{free_port()}" for number in range(count, 5)}
        for number, pod in enumerate(made):
            common |= {f"etcd-{number}.{domain}:{port}": f"127.0.0.1:{own}" for port, own in ((2379, pod.client_port), (2380, pod.peer_port))}
        for number, pod in enumerate(made):
            pod.name, pod.metrics_port = f"etcd-{number}", free_port()
            volume = pod.directory / "volume"
            volume.mkdir()
            pod.data = volume / pod.name
            own = {"0.0.0.0:2379": pod.address, "0.0.0.0:2380": f"127.0.0.1:{pod.peer_port}", "0.0.0.0:2381": f"127.0.0.1:{pod.metrics_port}"}
            folders = {"/etcd-data": str(volume), "/etc/pod/initial-cluster-state": str(founding)}
            pod.environment = environment(pod.name, common | own | folders) | {"ETCD_LEARNER_AUTO_PROMOTE_AFTER": "500ms"}
            if pod.security:
                pod.environment = {
                    name: text if "METRICS" in name else text.replace("http://", "https://") for name, text in pod.environment.items()}
            pod.arguments = lambda pod=pod: [str(pod.binary), *(pod.security.flags if pod.security else ()), *pod.flags]
            pod.flags = []
        every_pod.extend(made)
        cluster.members = []
        return cluster, made, founding
    yield make
    for pod in every_pod:
        pod.close()


def answers(pod: Member, probe: str) -> bool:
    """Whether Kubernetes would take this pod for started, alive or ready."""
    return http(f"http://127.0.0.1:{pod.metrics_port}{CONTAINER[probe]['httpGet']['path']}")[0] == 200


def scale(cluster, pods, founding=None) -> None:
    """Starts these pods in one moment, and waits until they vote. `founding` is the file with which the first one founds the cluster."""
    for pod in pods:
        cluster.members.append(pod)
        pod.spawn()
    if founding:
        waits(pods[0], "write the word new to")
        founding.write_text("new")
    for pod in pods:
        pod.wait_ready()
    until(lambda: len(voters(cluster)) == len(cluster.members), lambda: f"{pods} vote:\n{cluster.tails()}", pause=0.2)
    for pod in pods:
        until(lambda: all(answers(pod, probe) for probe in ("startupProbe", "livenessProbe", "readinessProbe")), f"{pod} is ready")


def voters(cluster) -> set[str]:
    return {member.name for member in cluster.any().call("MemberList", linearizable=True).members if not member.isLearner}


def lose_volumes(*pods: Member) -> list[int]:
    """Returns the ids that the pods have had."""
    before = [pod.id for pod in pods]
    for pod in pods:
        pod.kill()
        pod.forget()
    return before


def waits(pod: Member, reason: str) -> None:
    said = lambda: any(reason in entry.get("reason", "") for entry in pod.log_entries())
    until(lambda: said() or not pod.running(), lambda: f"{reason!r}:\n{pod.log_tail()}")
    assert pod.running() and not (pod.data / "member/wal").exists(), pod.log_tail()


def test_pods_become_a_cluster_that_grows_and_survives_lost_volumes(pods):
    cluster, made, founding = pods(5)
    # Nothing is founded before somebody says so, and then by the first pod alone.
    for pod in made[:2]:
        pod.spawn()
    waits(made[0], "write the word new to")
    waits(made[1], "the member with the first address")
    founding.write_text("new\n")
    cluster.members = made[:2]
    for pod in cluster.members:
        pod.wait_ready()
    writer = Writer(cluster, pause=0.01)
    scale(cluster, made[2:])
    writer.wait_for(20)
    # One of the two is the founder, whose file still says "new".
    lost, cluster.members = made[:2], made[2:]
    before = lose_volumes(*lost)
    writer.wait_for(20)
    scale(cluster, lost)
    assert not {pod.id for pod in lost} & set(before), "a pod without its data has taken its old id"
    writer.wait_for(20)
    writer.stop()
    cluster.wait_health()
    cluster.same_hash()
    for pod in made:
        writer.check(pod)


def test_without_a_majority_pods_wait_and_found_nothing(pods):
    cluster, (lost, left), founding = pods(2)
    scale(cluster, [lost, left], founding)
    left.put(b"key", b"value")
    # After a power cut, the pod without its volume comes first. The file still says "new".
    lose_volumes(lost)
    left.kill()
    lost.spawn()
    waits(lost, "since before this member started")
    left.spawn()
    waits(lost, "asking for the members: ")
    # What an operator does then: the member that is left makes a new cluster of its data, and the other joins that.
    left.kill()
    left.flags.append("--force-new-cluster")
    left.start()
    cluster.members = [left, lost]
    until(lambda: voters(cluster) == {lost.name, left.name}, lambda: f"both vote again:\n{cluster.tails()}", pause=0.2)
    assert lost.get(b"key") == b"value"


def test_a_removed_pod_stays_out_until_its_volume_is_deleted(pods):
    cluster, (first, second), founding = pods(2)
    scale(cluster, [first, second], founding)
    cluster.remove(second)
    assert second.wait_exit() == 0, second.log_tail()
    second.spawn()
    assert second.wait_exit() is not None and "removed" in second.log(), second.log_tail()
    assert voters(cluster) == {first.name}
    second.forget()
    scale(cluster, [second])


def test_a_pod_with_another_ones_address_is_refused(pods):
    cluster, made, founding = pods(2)
    scale(cluster, made[:1], founding)
    twin = made[1]
    # Its listener is its own, but it claims the address of the first pod.
    twin.environment["ETCD_INITIAL_ADVERTISE_PEER_URLS"] = made[0].peer_url
    twin.spawn()
    waits(twin, "another member answers at")
    assert [member.ID for member in made[0].call("MemberList").members] == [made[0].id]


@pytest.mark.parametrize("by_certificate, refusal", [(False, "asking for the members: etcdserver: user name is empty"), (True, "user name not found")])
def test_pods_join_a_cluster_with_tls_and_users(pods, tmp_path, by_certificate, refusal):
    authority = Authority(tmp_path)
    client = authority.issue("root") if by_certificate else None
    cluster, made, founding = pods(2, secure=lambda name: Security(authority, authority.issue(name), client=client))
    first, second = made
    for pod in made:
        pod.flags += ["--bcrypt-cost", "4"]
    scale(cluster, [first], founding)
    first.call("UserAdd", name="root", password="secret")
    first.call("UserGrantRole", user="root", role="root")
    first.call("AuthEnable")
    second.spawn()
    waits(second, refusal)
    assert second.stop() == 0
    second.environment["ETCD_JOIN_USER"] = "root:secret"
    second.start()
    assert "secret" not in second.log()
    token = first.call("Authenticate", name="root", password="secret").token
    listed = lambda: first.client.call("MemberList", metadata=[("token", token)]).members
    until(lambda: len(listed()) == 2 and not any(member.isLearner for member in listed()), "both vote", pause=0.2)
