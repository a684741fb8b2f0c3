"""Values that are unknown, impossible or without effect stop Helm, with a message that names them."""

import pytest
from chart import Refused, render

RESTORE = {"startFromSnapshot.enabled": True, "auth.rbac.rootPassword": "x"}
RULES = {"metrics.enabled": True, "metrics.prometheusRule.enabled": True}


@pytest.mark.parametrize("name, value", [
    ("replicas", 3), ("persistence.sise", "1Gi"), ("auth.rbac.enable", True), ("backup.s3.bucket", "b"), ("resources.memory", "1Gi"),
    ("replicaCount", -1), ("replicaCount", 10), ("replicaCount", 2.5), ("replicaCount", "3"), ("replicaCount", None), ("persistence", None),
    ("persistence.size", 8), ("persistence.size", "8GB"), ("persistence.size", "800m"), ("persistence.accessModes", ["ReadOnlyMany"]),
    ("persistence.enabled", "false"), ("auth.rbac.rootPassword", 1234), ("auth.rbac.existingSecret", "a\nb: c"), ("image.tag", 1.10),
    ("image.repository", "etcd-swift:latest"), ("fullnameOverride", "My_etcd"), ("fullnameOverride", "e" * 53), ("logLevel", "loud"),
    ("quotaBackendBytes", "2Gi"), ("autoCompactionRetention", "1d"), ("backup.interval", "0s"), ("backup.interval", "0 * * * *"),
    ("backup.s3.url", "bucket"), ("podLabels", {"a": "b c"}), ("podAnnotations", {"a": True}), ("extraEnvVars", [{"name": "A", "value": 1}]),
    ("pdb.minAvailable", "most"), ("pdb.minAvailable", 0), ("auth.token.signMethod", "RS256,ttl=1s"),
])
def test_the_schema_refuses(name, value):
    with pytest.raises(Refused, match=f"(?s)schema.*{name.split('.')[-1]}"):
        render({name: value})


@pytest.mark.parametrize("settings, message", [
    ({"disasterRecovery.enabled": True}, "set backup.enabled"),
    ({"networkPolicy.allowExternal": False}, "networkPolicy is a value of the bitnami chart only"),
    ({"extraVolumeMounts": [{"name": "a"}]}, "extraVolumeMounts is a value of the bitnami chart only"),
    ({"service.port": 2479}, "service.port is 2479, but this release has 2379"),
    ({"auth.rbac.enabled": True, "auth.rbac.create": False}, "auth.rbac.enabled needs auth.rbac.create"),
    ({"auth.tls.enabled": True}, "needs auth.client.secureTransport"),
    ({"recovery.autoRestore": True}, "needs backup.enabled"),
    ({"recovery.restore": "1-1"}, "or the place of the backups"),
    ({"recovery.lostCluster": "1-1", "rbac.create": False}, "recovery needs rbac.create"),
    ({"auth.rbac.create": False, "auth.rbac.allowNoneAuthentication": False}, "needs auth.rbac.allowNoneAuthentication"),
    ({"auth.rbac.create": False, "auth.rbac.rootPassword": "x"}, "rootPassword needs auth.rbac.create"),
    ({"auth.rbac.create": False, "auth.rbac.existingSecret": "x"}, "existingSecret needs auth.rbac.create"),
    ({"auth.rbac.rootPassword": "x", "auth.rbac.existingSecret": "x"}, "not both"),
    ({"auth.rbac.existingSecretPasswordKey": "x"}, "needs auth.rbac.existingSecret"),
    ({"auth.token.type": "jwt"}, "needs auth.token.privateKey.existingSecret"),
    ({"auth.token.privateKey.existingSecret": "x"}, "needs auth.token.type: jwt"),
    ({"auth.client.secureTransport": True}, "needs auth.client.existingSecret"),
    ({"auth.peer.existingSecret": "x"}, "needs auth.peer.secureTransport"),
    ({"auth.client.enableAuthentication": True}, "needs auth.client.secureTransport"),
    ({"auth.peer.useAutoTLS": True}, "auth.peer.useAutoTLS is not supported"),
    ({"auth.peer": {"secureTransport": True, "existingSecret": "x", "enableAuthentication": False}}, "enableAuthentication: false, not both"),
    ({"autoCompactionMode": "revision", "autoCompactionRetention": "1h"}, "a number of revisions"),
    ({"pdb.minAvailable": 2, "pdb.maxUnavailable": 1}, "not both"),
    ({"pdb.maxUnavailable": 2}, "leave 1 of 3 members"),
    ({"pdb.maxUnavailable": "34%"}, "leave 1 of 3 members"),
    ({"pdb.minAvailable": "50%", "replicaCount": 4}, "leave 2 of 4 members"),
    ({"metrics.podMonitor.enabled": True}, "needs metrics.enabled"),
    (RULES, "needs rules"),
    (RULES | {"metrics.prometheusRule.ruleFile": "Configs/prometheus-rules.yaml"}, "with --set-file"),
    ({"backup.s3.region": "x"}, "needs backup.s3.url"),
    ({"backup.s3.url": "s3://b", "backup.persistence.existingClaim": "x"}, "not both"),
    ({"extraEnvVars": [{"name": "ETCD_DATA_DIR", "value": "/tmp"}]}, "ETCD_DATA_DIR would replace"),
    ({"extraEnvVars": [{"name": "ETCD_FORCE_NEW_CLUSTER", "value": "true"}]}, "ETCD_FORCE_NEW_CLUSTER would replace"),
    ({"ordinals.start": 1}, "must be numbered from 0"),
    ({"podAnnotations.initial-cluster-state": "new"}, "on the running pod"),
    (RESTORE, "or the place of the backups"),
    (RESTORE | {"startFromSnapshot.existingClaim": "x"}, "needs startFromSnapshot.snapshotFilename"),
    (RESTORE | {"backup.enabled": True, "persistence.enabled": False}, "needs persistence.enabled"),
    ({"startFromSnapshot.enabled": True, "backup.enabled": True}, "keeps its root password"),
])
def test_the_templates_refuse(settings, message):
    with pytest.raises(Refused, match=message):
        render(settings)


def test_an_upgrade_does_not_restore():
    with pytest.raises(Refused, match="for helm install only"):
        render(RESTORE, {"backup.enabled": True}, flags=("--is-upgrade",))


def test_a_pinned_tag_or_digest_is_not_dropped_with_a_parent_charts_image():
    parent = {"image.repository": "bitnamilegacy/etcd", "image.registry": "images.test"}
    upstream_tags = {"3.5.21-debian-12-r6": "latest", "3.4.9-centos-7-r0": "latest", "3.3.13-ol-7-r21": "latest"}
    for given, used in {"0.1.0": "0.1.0", "v3.5.99-swift.0.1.0": "v3.5.99-swift.0.1.0", **upstream_tags}.items():
        assert render(parent, {"image.tag": given}).pod()["containers"][0]["image"] == f"images.test/etcd-swift:{used}"
    with pytest.raises(Refused, match=r"set image\.repository=etcd-swift"):
        render(parent, {"image.digest": "sha256:" + "0" * 64})
