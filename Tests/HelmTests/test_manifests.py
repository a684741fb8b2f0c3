"""What the chart renders, read as Kubernetes and Prometheus read it."""

import base64
import json
import re
import shutil

import kubernetes_validate
import pytest
import yaml
from apiserver import holding
from chart import CHART, PARENT_VALUES, helm, nested, render

from etcdtest import paths
from etcdtest.prometheus import RULES, promtool

TEXT = "it's \"a\": {{ .b }} $(C) \\ #d\n---\nkind: Pod\t<ü😀> "
PAGES = [
    "docs/guide/kubernetes.md", "docs/reference/chart-values.md", "docs/reference/kubernetes-details.md", "docs/guide/backups.md",
    "docs/guide/restore.md", "docs/guide/recovery.md", "docs/reference/bitnami-chart.md",
]
MANUAL = "".join((paths.ROOT / page).read_text() for page in PAGES)
DEFAULTS = yaml.safe_load((CHART / "values.yaml").read_text())
MONITORED = {"metrics.enabled": True, "metrics.podMonitor.enabled": True, "backup.enabled": True}
RESTORE = {"startFromSnapshot.enabled": True, "auth.rbac.rootPassword": "x"}
EVERYTHING = MONITORED | {
    "replicaCount": 7, "nameOverride": "store", "clusterDomain": "example.test", "commonLabels": {"team": "1"}, "commonAnnotations": {"a": TEXT},
    "image": {"registry": "images.test:5000", "digest": "sha256:" + "0" * 64, "pullSecrets": ["one", {"name": "two"}]},
    "persistence": {"storageClass": "-", "size": "1.5Ti", "labels": {"a": "no"}, "annotations": {"a": TEXT}, "selector": {"matchLabels": {"a": "b"}}},
    "auth.rbac.rootPassword": TEXT, "auth.token": {"type": "jwt", "privateKey": {"existingSecret": "123"}},
    "auth.client": {"secureTransport": True, "existingSecret": "true", "enableAuthentication": True, "useAutoTLS": False},
    "auth.peer": {"secureTransport": True, "existingSecret": "null", "enableAuthentication": True},
    "service": {"type": "LoadBalancer", "ports": {"client": 443}, "annotations": {"b": TEXT}}, "pdb.minAvailable": "51%",
    "extraEnvVars": [{"name": "A", "value": TEXT}], "extraEnvVarsCM": "1", "extraEnvVarsSecret": "2", "podAnnotations": {"a": TEXT},
    "podLabels": {"app.kubernetes.io/component": "other"}, "nodeSelector": {"disk": "fast"}, "tolerations": [{"operator": "Exists"}],
    "topologySpreadConstraints": [{"maxSkew": 1, "topologyKey": "zone", "whenUnsatisfiable": "DoNotSchedule"}], "priorityClassName": "high",
    "podAntiAffinityPreset": "hard", "backup.serviceAccountName": "saver", "backup.extraEnvVars": [{"name": "A", "value": TEXT}],
}
NODES = {"nodeSelectorTerms": [{"matchExpressions": [{"key": "a", "operator": "Exists"}]}]}
VALUES = {
    "defaults": {},
    "everything": EVERYTHING,
    "stopped": {"replicaCount": 0, "backup.enabled": True},
    "bare": {
        "replicaCount": 1, "persistence.enabled": False, "auth.rbac.create": False, "pdb.create": False, "podAntiAffinityPreset": "",
        "podSecurityContext.enabled": False, "containerSecurityContext.enabled": False, "resources": None},
    "empty-keys": dict.fromkeys([
        "commonLabels", "commonAnnotations", "podLabels", "podAnnotations", "affinity", "tolerations", "extraEnvVars", "image.pullSecrets",
        "image.digest", "persistence.storageClass", "auth.rbac.rootPassword", "autoCompactionRetention", "pdb.minAvailable", "pdb.maxUnavailable",
        "metrics.podAnnotations", "backup.s3.url", "backup.extraEnvVars", "fullnameOverride", "scaleDownFrom", "logLevel"]) | MONITORED,
    "bucket": {"backup.enabled": True, "backup.s3": {"url": "s3://b/p", "endpoint": "https://s3.test", "region": "r", "existingSecret": "aws"}},
    "own-claim": {"backup.enabled": True, "backup.persistence.existingClaim": "mine", "auth.rbac.existingSecret": "root"},
    "restore": EVERYTHING | RESTORE | {"affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution": NODES},
    "restore-bucket": RESTORE | {"backup.s3.url": "s3://b", "startFromSnapshot.at": "3h ago", "startFromSnapshot.bumpRevision": 10**9},
    "restore-file": RESTORE | {"startFromSnapshot.existingClaim": "snapshots", "startFromSnapshot.snapshotFilename": TEXT},
    "no-role": MONITORED | {"rbac.create": False},
    "earlier-values": MONITORED | dict.fromkeys(["rbac", "serviceAccount", "recovery", "updateStrategy"]),
    "recovery": EVERYTHING | {"recovery": {"restore": "1-1", "autoRestore": True}, "startFromSnapshot.identitySecret": "1"},
    "recovery-file": {"recovery.restore": "1-1", "startFromSnapshot.existingClaim": "snapshots", "startFromSnapshot.snapshotFilename": TEXT},
} | PARENT_VALUES | {f"page-{number}": yaml.safe_load(text) for number, text in enumerate(re.findall(r"(?s)```yaml\n(?!apiVersion)(.*?)```", MANUAL))}


def check(manifests) -> None:
    """The schemas; and what they leave open: that selectors find their pods only, and that mounts have volumes."""
    for manifest in manifests:
        if not manifest["apiVersion"].startswith("monitoring."):
            for release in ("1.27", kubernetes_validate.latest_version()):
                kubernetes_validate.validate(manifest, release, strict=True)
    owners = [one for one in manifests if "template" in one.get("spec", {})]
    for manifest in manifests:
        if manifest["kind"] != "PersistentVolumeClaim" and (selector := manifest.get("spec", {}).get("selector")):
            wanted = selector.get("matchLabels", selector).items()
            found = [one["kind"] for one in owners if wanted <= one["spec"]["template"]["metadata"]["labels"].items()]
            is_backup = manifest["metadata"]["name"].endswith("-backup")
            assert found == (manifests.all("Deployment") and ["Deployment"] if is_backup else ["StatefulSet"]), manifest
    for owner in owners:
        pod = owner["spec"]["template"]["spec"]
        volumes = {one["name"] for one in pod["volumes"]} | {one["metadata"]["name"] for one in owner["spec"].get("volumeClaimTemplates", [])}
        assert volumes == {mount["name"] for one in pod["containers"] + pod.get("initContainers", []) for mount in one["volumeMounts"]}


@pytest.mark.parametrize("name", VALUES)
def test_the_manifests_pass_the_linter_and_fit_the_schemas_of_kubernetes(name):
    helm("lint", "--strict", CHART, values=nested(VALUES[name]))
    check(render(VALUES[name]))


def test_every_release_gets_names_of_its_own_that_kubernetes_takes():
    releases = ["etcd", "my", "true", "null", "123", "1e3", "0x1f", "a.b", "a-b", "9-etcd", "x" * 53, "x" * 52 + "y", "etcd" + "-x" * 24]
    names = []
    for release in releases:
        manifests = render(MONITORED, release=release, namespace="007")
        check(manifests)
        for manifest in manifests:
            assert re.fullmatch(r"[a-z]([-a-z0-9]{0,61}[a-z0-9])?", manifest["metadata"]["name"])
            assert (manifest["metadata"]["namespace"], manifest["metadata"]["labels"]["app.kubernetes.io/instance"]) == ("007", release)
        names.append(manifests.one("StatefulSet")["metadata"]["name"])
    assert names[:2] == ["etcd", "my-etcd"] and len(set(names)) == len(names) and max(map(len, names)) == 52


def test_text_stays_text():
    manifests = render(EVERYTHING)
    members = manifests.one("StatefulSet")["spec"]
    assert base64.b64decode(manifests.one("Secret")["data"]["etcd-root-password"]).decode() == TEXT
    for part in (*manifests, members["template"], members["volumeClaimTemplates"][0]):
        assert part["metadata"]["annotations"]["a"] == TEXT
    assert manifests.variables()["A"] == manifests.variables("Deployment")["A"] == TEXT


def test_the_defaults_are_those_of_the_plain_statefulset():
    plain = {one["kind"]: one.get("spec") or one.get("rules") for one in yaml.safe_load_all((CHART.parent / "etcd.yaml").read_text())}
    manifests = render()
    ours, theirs = manifests.one("StatefulSet")["spec"], plain["StatefulSet"]
    for field in ("podManagementPolicy", "updateStrategy", "persistentVolumeClaimRetentionPolicy", "volumeClaimTemplates"):
        assert ours[field] == theirs[field]
    ours, theirs = ours["template"]["spec"], theirs["template"]["spec"]
    for field in ("terminationGracePeriodSeconds", "enableServiceLinks", "automountServiceAccountToken"):
        assert ours[field] == theirs[field]
    (container,), (other,) = ours["containers"], theirs["containers"]
    for field in ("image", "imagePullPolicy", "ports", "startupProbe", "livenessProbe", "readinessProbe", "resources"):
        assert container[field] == other[field]
    assert ours["securityContext"] | container["securityContext"] == theirs["securityContext"] | other["securityContext"]
    assert manifests.one("PodDisruptionBudget")["spec"]["maxUnavailable"] == plain["PodDisruptionBudget"]["maxUnavailable"]
    assert render({"auth.rbac.create": False}).one("Role")["rules"] == plain["Role"]


def test_two_renderings_are_the_same():
    assert render(MONITORED) == render(MONITORED)


def test_only_the_members_role_gives_access_to_their_ca():
    manifests = render(MONITORED)
    roles = [one["metadata"]["name"] for one in manifests.all("Role") if "etcd-peer-identity" in str(one)]
    assert roles == ["etcd"] and manifests.variables()["POD_PEER_SECRET"] == "etcd-peer-identity"
    assert str(manifests).count("etcd-peer-identity") == 2
    for settings in ({"rbac.create": False}, {"auth.peer": {"secureTransport": True, "existingSecret": "peers"}}):
        assert "peer-identity" not in str(render(settings))


def test_a_restore_into_a_new_release_stores_an_address_with_tls():
    arguments = render(RESTORE, {"backup.enabled": True}).pod("Job")["containers"][0]["args"]
    assert "--initial-advertise-peer-urls=https://etcd-0.etcd-headless.default.svc.cluster.local:2380" in arguments


def test_what_the_data_needs_outlasts_the_release():
    manifests = render(RESTORE, {"backup.enabled": True})
    kept = manifests.all("Secret") + manifests.all("PersistentVolumeClaim")
    assert [one["metadata"]["annotations"]["helm.sh/resource-policy"] for one in kept] == ["keep"] * 3


@pytest.mark.parametrize("budget, expected", [
    ({"minAvailable": "51%"}, "51%"), ({"minAvailable": "3"}, 3), ({"maxUnavailable": 0}, 0), ({"maxUnavailable": 2}, 2)])
def test_the_budget_is_the_one_that_is_given(budget, expected):
    spec = render({"replicaCount": 5, "pdb": budget}).one("PodDisruptionBudget")["spec"]
    assert {field: value for field, value in spec.items() if field != "selector"} == dict.fromkeys(budget, expected)


def test_the_alert_rules_are_those_of_the_project_and_take_only_members_for_members(tmp_path):
    own = {"alert": "Own", "expr": "up == 0", "annotations": {"summary": "{{ $labels.pod }}"}}
    manifests = render(
        MONITORED, {"metrics.prometheusRule": {"enabled": True, "rules": [own]}}, flags=("--set-file", f"metrics.prometheusRule.ruleFile={RULES}"))
    spec = manifests.one("PrometheusRule")["spec"]
    assert spec["groups"] == [*yaml.safe_load(RULES.read_text())["groups"], {"name": "etcd-own", "rules": [own]}]
    (tmp_path / "rules.json").write_text(json.dumps(spec))
    assert promtool("check", "rules", tmp_path / "rules.json").returncode == 0
    jobs = {one["metadata"]["name"]: one["spec"]["podMetricsEndpoints"][0]["relabelings"][0]["replacement"] for one in manifests.all("PodMonitor")}
    assert {name: "etcd" in job for name, job in jobs.items()} == {"etcd": True, "etcd-backup": False}


def test_the_chart_serves_as_a_dependency_with_global_values(tmp_path):
    shutil.copytree(CHART, tmp_path / "parent/charts/etcd-swift")
    dependency = {"name": "etcd-swift", "version": "*", "alias": "etcd", "condition": "etcd.enabled"}
    (tmp_path / "parent/Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": "p", "version": "1.0.0", "dependencies": [dependency]}))
    shared = {"imageRegistry": "images.test", "imagePullSecrets": ["pull"], "defaultStorageClass": "fast", "other": 1}
    text = helm("template", "app", tmp_path / "parent", values={"global": shared, "etcd": {"enabled": True}})
    (members,) = (one for one in yaml.safe_load_all(text) if one and one["kind"] == "StatefulSet")
    pod = members["spec"]["template"]["spec"]
    assert (members["metadata"]["name"], pod["containers"][0]["image"]) == ("app-etcd", "images.test/etcd-swift:latest")
    assert pod["imagePullSecrets"] == [{"name": "pull"}] and members["spec"]["volumeClaimTemplates"][0]["spec"]["storageClassName"] == "fast"


def test_a_parent_finds_the_secret_unless_it_has_bitnamis_library_for_that(tmp_path):
    def write(path: str, text: str) -> None:
        (tmp_path / path).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / path).write_text(text)
    shutil.copytree(CHART, tmp_path / "charts/etcd-swift")
    write("Chart.yaml", '{apiVersion: v2, name: p, version: 1.0.0, dependencies: [{name: etcd-swift, version: "*", alias: etcd}]}')
    write("templates/own.yaml", 'found: {{ template "common.names.fullname" .Subcharts.etcd }}')
    assert "found: my-etcd" in helm("template", "my", tmp_path, values={"etcd": {"anything": 1}})
    write("charts/a/Chart.yaml", "{apiVersion: v2, name: a, version: 1.0.0}")
    write("charts/a/charts/common/Chart.yaml", "{apiVersion: v2, name: common, version: 1.0.0}")
    write("charts/a/charts/common/templates/_names.tpl", '{{ define "common.names.fullname" }}theirs{{ end }}')
    assert "found: theirs" in helm("template", "my", tmp_path)


def test_the_notes_give_the_commands_for_this_release():
    with holding([]) as server:
        output = helm("install", "my", CHART, "--namespace", "data", "--dry-run=server", "--disable-openapi-validation", server=server)
    notes = output.split("NOTES:")[1]
    assert "kubectl --namespace data describe pod my-etcd-0" in notes
    assert "http://my-etcd.data.svc.cluster.local:2379" in notes


def test_the_page_names_every_value():
    def names(values: dict, schema: dict):
        for name, value in values.items():
            yield name
            if schema["properties"][name].get("additionalProperties") is False:
                yield from names(value, schema["properties"][name])
    written = set(re.findall(r"\w+", " ".join(re.findall(r"`([^`\n]+)`", MANUAL))))
    assert set(names(DEFAULTS, json.loads((CHART / "values.schema.json").read_text()))) - written == set()
