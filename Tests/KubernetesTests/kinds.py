"""Objects of every kind that the API server stores, with as many types of fields as their validation lets through."""

import base64
import subprocess
import tempfile

from kubeapi import NAMESPACE, Object

LABELS = {"app": "web", "app.kubernetes.io/name": "web", "tier10": "1", "tier9": "true"}
SELECTOR = {"matchLabels": {"app": "web"}}
TIME, MICROTIME = "2026-03-04T05:06:07Z", "2026-03-04T05:06:07.080900Z"
SENTENCE = "Back-off restarting the failed container web in the pod, because its probe has failed three times in one minute and a half"

# Strings for which YAML needs quotes, escapes, blocks or line breaks.
TEXTS = [
    "", " ", "yes", "No", "null", "~", "007", "0x1F", "1e3", "1_000", "-1", ".5", "1.2.3", "12:30", "80:8080", "2026-03-04", TIME, "123e45678", "+",
    "-", "- a", "-a", "--flag=1", "---", "? a", "a: b", "a:b", "a:", "a #b", "a#b", "#a", "*", "&a", "!a", "%a", "@a", "`a", "|", ">", "[a]", "a[0]",
    "{a}", "a,b", "it's", "'a'", '"a"', 'a"b', "a\\b", " a", "a ", "a\tb", "a\r\nb", "\x1b[0m", "\x00", "grüß", "日本", "\U0001F600", "a\nb", "a\n",
    "a\n\n", "\n", "\na", " a\nb", "a \nb", "a\n\n  b\n", "a\n\tb\n", "a\nb ", SENTENCE, f"Error: {SENTENCE}", f"{SENTENCE}\t{SENTENCE}",
    SENTENCE.replace(" ", "  "), SENTENCE.replace(" ", "  ") + "\t", f"{SENTENCE}\n{SENTENCE}", "x" * 200,
]

_PROBE = {"httpGet": {"path": "/healthz", "port": "http", "httpHeaders": [{"name": "Accept", "value": "*/*"}]}, "initialDelaySeconds": 5}
_CONTAINER = {
    "name": "web", "image": "nginx:1.27", "command": ["sh", "-c"], "args": ["set -e\nexec nginx\n", "", "8080"],
    "ports": [{"name": "http", "containerPort": 8080}], "livenessProbe": _PROBE, "readinessProbe": {"tcpSocket": {"port": 8080}},
    "startupProbe": {"grpc": {"port": 9090}}, "lifecycle": {"preStop": {"sleep": {"seconds": 0}}},
    "env": [{"name": "EMPTY"}, {"name": "PIN", "valueFrom": {"secretKeyRef": {"name": "login", "key": "password", "optional": False}}},
            {"name": "CPU", "valueFrom": {"resourceFieldRef": {"resource": "limits.cpu"}}}],
    "envFrom": [{"configMapRef": {"name": "settings"}}], "resources": {"limits": {"cpu": "1", "memory": "1Gi"}, "requests": {"cpu": "250m"}},
    "securityContext": {"runAsUser": 0, "allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
    "volumeMounts": [{"name": "scratch", "mountPath": "/tmp", "readOnly": True}],
}
_TERM = {"matchExpressions": [{"key": "zone", "operator": "In", "values": ["a", "b"]}]}
_POD = {
    "containers": [_CONTAINER], "initContainers": [{"name": "side", "image": "busybox", "restartPolicy": "Always"}],
    "automountServiceAccountToken": False, "terminationGracePeriodSeconds": 0, "securityContext": {"supplementalGroups": [0, 5000000]},
    "tolerations": [{"key": "busy", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": -1}],
    "affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [_TERM]}}},
    "volumes": [{"name": "scratch", "emptyDir": {}}, {"name": "login", "secret": {"secretName": "login"}},
                {"name": "all", "projected": {"sources": [{"configMap": {"name": "settings"}}, {"serviceAccountToken": {"path": "token"}}]}}],
}
_TEMPLATE = {"metadata": {"labels": {"app": "web"}}, "spec": _POD}
_JOB = {"backoffLimit": 0, "podFailurePolicy": {"rules": [{"action": "FailJob", "onExitCodes": {"operator": "In", "values": [1, 42]}}]},
        "template": {"spec": _POD | {"restartPolicy": "Never"}}}
_CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}, "storageClassName": ""}
_RULE = {"apiGroups": ["nothing.example.com"], "apiVersions": ["*"], "operations": ["CREATE"], "resources": ["*"]}
_HOOK = {"name": "hook.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None", "failurePolicy": "Ignore", "rules": [_RULE],
         "clientConfig": {"service": {"namespace": NAMESPACE, "name": "web"}, "caBundle": "AAEC/w=="}}
_DEVICES = {"devices": {"requests": [{"name": "gpu", "exactly": {"deviceClassName": "sample"}}],
                        "config": [{"opaque": {"driver": "gpu.example.com", "parameters": {"shares": [1, 2.5], "on": True}}}]}}
_BINDING = {"roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view"}, "subjects": [{"kind": "User", "name": "a"}]}
_RIGHTS = {"rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get", "*"]}]}

# By API version and kind: all but the metadata. A status is written in a request of its own.
_BODIES: dict[str, dict[str, Object]] = {
    "v1": {
        "ServiceAccount": {"imagePullSecrets": [{"name": "login"}], "automountServiceAccountToken": False},
        "ConfigMap": {"data": {f"text{index}": text for index, text in enumerate(TEXTS)} | {"9": "", "10": "", "_": "", "A": "", "k" * 140: "a"}},
        "Secret": {"stringData": {"empty": "", "lines": "a\nb\n"}, "data": {"raw": "AP8="}, "immutable": False},
        "Pod": {"spec": _POD | {"serviceAccountName": "sample"}, "status": {
            "phase": "Running", "startTime": TIME, "podIPs": [{"ip": "10.1.0.7"}],
            "conditions": [{"type": "Ready", "status": "False", "lastTransitionTime": TIME, "message": SENTENCE}],
            "containerStatuses": [{"name": "web", "image": "nginx:1.27", "imageID": "", "ready": False, "restartCount": 0,
                                   "state": {"terminated": {"exitCode": -1, "finishedAt": TIME}}}]}},
        "PodTemplate": {"template": _TEMPLATE},
        "ReplicationController": {"spec": {"replicas": 0, "template": _TEMPLATE}},
        "Service": {"spec": {"type": "NodePort", "selector": {"app": "web"}, "sessionAffinity": "ClientIP",
                             "ports": [{"name": "a", "port": 80, "targetPort": "http"}, {"name": "b", "port": 443}]}},
        "Endpoints": {"subsets": [{"addresses": [{"ip": "10.1.0.7"}], "ports": [{"port": 80}]}]},
        "Event": {"involvedObject": {"kind": "Secret", "namespace": NAMESPACE, "name": "login"}, "message": SENTENCE, "eventTime": MICROTIME,
                  "reportingComponent": "example.com/a", "reportingInstance": "a", "action": "Read", "reason": "Failed", "type": "Warning"},
        "LimitRange": {"spec": {"limits": [{"type": "PersistentVolumeClaim", "max": {"storage": "1.5Ti"}}]}},
        "Node": {"spec": {"taints": [{"key": "busy", "effect": "NoExecute", "timeAdded": TIME}], "podCIDRs": ["10.1.0.0/24"]},
                 "status": {"capacity": {"cpu": "2"}, "images": [{"sizeBytes": 5 << 32}], "daemonEndpoints": {"kubeletEndpoint": {"Port": 10250}}}},
        "PersistentVolume": {"spec": {"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"}, "nfs": {"server": "nas", "path": "/a"}}},
        "PersistentVolumeClaim": {"spec": _CLAIM, "status": {"phase": "Bound", "capacity": {"storage": "2Gi"}}},
        "ResourceQuota": {"spec": {"hard": {"count/nothings.example.com": "1k"}}},
    },
    "apps/v1": {
        "Deployment": {"spec": {"selector": SELECTOR, "template": _TEMPLATE, "strategy": {"rollingUpdate": {"maxSurge": 0, "maxUnavailable": "5%"}}}},
        "DaemonSet": {"spec": {"selector": SELECTOR, "template": _TEMPLATE}},
        "ReplicaSet": {"spec": {"selector": SELECTOR, "template": _TEMPLATE}},
        "StatefulSet": {"spec": {"selector": SELECTOR, "template": _TEMPLATE, "volumeClaimTemplates": [{"metadata": {"name": "a"}, "spec": _CLAIM}]}},
        "ControllerRevision": {"revision": 0, "data": {"spec": {"template": {"$patch": "replace", "list": [[1, 2], [], {}, None]}}}},
    },
    "batch/v1": {"Job": {"spec": _JOB}, "CronJob": {"spec": {"schedule": "*/5 * * * *", "suspend": False, "jobTemplate": {"spec": _JOB}}}},
    "autoscaling/v2": {"HorizontalPodAutoscaler": {"spec": {
        "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}, "maxReplicas": 5,
        "metrics": [{"type": "Pods", "pods": {"metric": {"name": "load"}, "target": {"type": "AverageValue", "averageValue": "1500m"}}}]}}},
    "policy/v1": {"PodDisruptionBudget": {"spec": {"minAvailable": "50%", "selector": {}}, "status": {"disruptedPods": {"web": TIME}}}},
    "coordination.k8s.io/v1": {"Lease": {"spec": {"holderIdentity": "", "renewTime": MICROTIME, "acquireTime": "9999-12-31T23:59:59.000000Z"}}},
    "discovery.k8s.io/v1": {"EndpointSlice": {"addressType": "IPv4", "endpoints": [{"addresses": ["10.1.0.7"], "conditions": {"ready": False}}]}},
    "networking.k8s.io/v1": {
        "Ingress": {"spec": {"rules": [{"host": "*.example.com", "http": {"paths": [
            {"path": "/", "pathType": "Prefix", "backend": {"service": {"name": "web", "port": {"number": 80}}}}]}}, {"host": "example.com"}]}},
        "IngressClass": {"spec": {"controller": "example.com/ingress"}},
        "NetworkPolicy": {"spec": {"podSelector": {}, "ingress": [{}], "egress": [{"ports": [{"port": 53, "endPort": 54}]}]}},
    },
    "rbac.authorization.k8s.io/v1": {"Role": _RIGHTS, "ClusterRole": {}, "RoleBinding": _BINDING, "ClusterRoleBinding": _BINDING},
    "storage.k8s.io/v1": {
        "StorageClass": {"provisioner": "example.com/disk", "parameters": {"iops": "3000"}, "allowVolumeExpansion": True},
        "CSIDriver": {"spec": {"attachRequired": False, "tokenRequests": [{"audience": ""}]}},
        "CSINode": {"spec": {"drivers": [{"name": "disk.example.com", "nodeID": "a", "allocatable": {"count": 0}}]}},
        "CSIStorageCapacity": {"storageClassName": "sample", "capacity": "10Gi"},
        "VolumeAttachment": {"spec": {"attacher": "disk.example.com", "nodeName": "a", "source": {"persistentVolumeName": "sample"}}},
        "VolumeAttributesClass": {"driverName": "disk.example.com", "parameters": {"tier": "fast"}},
    },
    "node.k8s.io/v1": {"RuntimeClass": {"handler": "runc", "overhead": {"podFixed": {"memory": "10Mi"}}}},
    "scheduling.k8s.io/v1": {"PriorityClass": {"value": -10, "description": SENTENCE}},
    "admissionregistration.k8s.io/v1": {
        "MutatingWebhookConfiguration": {"webhooks": [_HOOK]}, "ValidatingWebhookConfiguration": {"webhooks": [_HOOK]},
        "ValidatingAdmissionPolicy": {"spec": {"matchConstraints": {"resourceRules": [_RULE]}, "validations": [{"expression": "1 < 2 && true"}]}},
        "ValidatingAdmissionPolicyBinding": {"spec": {"policyName": "sample", "validationActions": ["Warn"]}},
    },
    "resource.k8s.io/v1": {
        "DeviceClass": {"spec": {"selectors": [{"cel": {"expression": 'device.driver == "gpu.example.com"'}}]}},
        "ResourceClaim": {"spec": _DEVICES}, "ResourceClaimTemplate": {"spec": {"spec": _DEVICES}},
        "ResourceSlice": {"spec": {"driver": "gpu.example.com", "nodeName": "a", "pool": {"name": "a", "generation": 0, "resourceSliceCount": 1},
                                   "devices": [{"name": "a", "attributes": {"cores": {"int": 0}}, "capacity": {"memory": {"value": "8Gi"}}}]}},
    },
}


def samples() -> list[Object]:
    """Each is called `sample`. The API server makes those of the other kinds itself."""
    with tempfile.TemporaryDirectory() as directory:
        command = ["openssl", "req", "-new", "-newkey", "ed25519", "-nodes", "-subj", "/CN=a", "-keyout", f"{directory}/key"]
        request = base64.b64encode(subprocess.run(command, capture_output=True, check=True).stdout).decode()
    signing = {"spec": {"request": request, "signerName": "example.com/signer", "usages": ["client auth"]}}
    bodies = _BODIES | {"certificates.k8s.io/v1": {"CertificateSigningRequest": signing}}
    return [{"apiVersion": version, "kind": kind, "metadata": {"name": "sample", "labels": LABELS}, **body}
            for version, kinds in bodies.items() for kind, body in kinds.items()]
