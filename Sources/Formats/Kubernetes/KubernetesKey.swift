import EtcdBase
import TextFormats

/// What a key tells of its object: `/registry/[GROUP/]RESOURCE/[NAMESPACE/]NAME`, where `--etcd-prefix` may replace `/registry`.
struct KubernetesKey {
    /// The kinds of built-in resources, whose folder is their plural in lower case.
    private static let kinds = """
        APIService CertificateSigningRequest ClusterRole ClusterRoleBinding ConfigMap ControllerRevision CronJob CSIDriver CSINode \
        CustomResourceDefinition DaemonSet Deployment EndpointSlice Event FlowSchema HorizontalPodAutoscaler IngressClass IPAddress Job Lease \
        LimitRange MutatingWebhookConfiguration Namespace NetworkPolicy PersistentVolume PersistentVolumeClaim Pod PodDisruptionBudget PodTemplate \
        PriorityClass PriorityLevelConfiguration ReplicaSet ResourceQuota Role RoleBinding RuntimeClass Secret ServiceAccount ServiceCIDR \
        StatefulSet StorageClass ValidatingWebhookConfiguration VolumeAttachment
        """
    private static let kindsByFolder: [String: String] = {
        var table = [
            "minions": "Node", "controllers": "ReplicationController", "ingress": "Ingress", "services/specs": "Service",
            "services/endpoints": "Endpoints",
        ]
        for kind in kinds.split(separator: " ") {
            let name = kind.lowercased()
            table[name.hasSuffix("y") ? name.dropLast() + "ies" : name + (name.hasSuffix("s") ? "es" : "s")] = String(kind)
        }
        return table
    }()

    /// Of a custom resource the plural, since the key has nothing else.
    private(set) var kind: String?
    private(set) var name, namespace: String?
    /// It is in the folder of Secrets below one of the usual prefixes.
    private(set) var isSecret = false
    /// It would be that of a Secret with some prefix. A namespace may be called `secrets` too, but is next to last.
    private(set) var mayBeSecret = false

    init(_ key: [UInt8]) {
        let parts = key.split(separator: UInt8(ascii: "/")).map { ValueTree($0).label ?? "?" }
        let root = parts.firstIndex { $0 == "registry" || $0 == "kubernetes.io" }
        var rest = parts.dropFirst((root ?? 0) + 1)
        isSecret = root != nil && rest.first == "secrets"
        mayBeSecret = rest.first == "secrets" || parts.dropLast(2).last == "secrets"
        if root == nil, rest.count > 3, mayBeSecret { rest = rest.suffix(3) }
        if rest.first?.utf8.contains(UInt8(ascii: ".")) == true { rest.removeFirst() }
        guard var folder = rest.popFirst() else { return }
        if folder == "services", let part = rest.first, Self.kindsByFolder["services/" + part] != nil { folder += "/" + rest.removeFirst() }
        guard (1...2).contains(rest.count) else { return }
        (kind, name, namespace) = (Self.kindsByFolder[folder] ?? folder, rest.last, rest.dropLast().first)
    }
}
