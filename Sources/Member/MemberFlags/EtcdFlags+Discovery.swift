import CommandLine

/// How a member without data finds the others when `--initial-cluster` does not list them.
extension EtcdFlags {
    static let discovery: [FlagDefinition] = [
        .init(
            "join", .strings, "", section,
            "Peer URLs of a running cluster's members. A member without data adds itself there as a learner, in place of an earlier member that "
                + "had its address; not in etcd."),
        .init("join-user", .string, "", section, "Name:password of a user who may change the members, if the cluster has users."),
        .init(
            "join-founding-file", .string, "", section,
            "File for the word new. If there is no cluster to join, write it there while the members wait: the one with the first address of join "
                + "then bootstraps a cluster."),
        .init(
            "join-stateful-set", .string, "", section,
            "StatefulSet of Kubernetes in which this member runs. With join, its pods then bootstrap, scale, stop and recover by themselves."),
        .init(
            "join-when-added", .bool, "false", section,
            "Wait until another member of initial-cluster lists this one, instead of failing. If initial-cluster-state is not set, the members "
                + "of initial-cluster bootstrap the cluster, and any other member waits; not in etcd."),
        .init(
            "discovery-srv", .string, "", section,
            "Domain whose DNS records list the members: _etcd-server-ssl._tcp for those with TLS, _etcd-server._tcp for others."),
        .init("discovery-srv-name", .string, "", section, "Name that those records have behind _etcd-server or _etcd-server-ssl."),
        .init(
            "discovery-endpoints", .strings, "", section,
            "Members of another etcd cluster, or a discovery service, through which the members find each other (v3 protocol)."),
        .init("discovery-token", .string, "", section, "Name of the new cluster there; the same for all its members."),
        .init("discovery-user", .string, "", section, "Name or name:password to sign in with there."),
        .init("discovery-password", .string, "", section, "Password, if discovery-user is the name alone."),
        .init("discovery-cacert", .string, "", section, "Authorities that may sign the certificates there (PEM)."),
        .init("discovery-cert", .string, "", section, "Certificate to show there (PEM)."),
        .init("discovery-key", .string, "", section, "Private key of discovery-cert."),
        .init("discovery-insecure-transport", .bool, "true", section, "No TLS for discovery-endpoints without a scheme."),
        .init("discovery-insecure-skip-tls-verify", .bool, "false", section, "Trust any certificate there; for tests only."),
        .init("discovery-dial-timeout", .duration, "2s", section, "Longest wait for a connection there."),
        .init("discovery-request-timeout", .duration, "5s", section, "Longest wait for an answer there."),
        .init("discovery-keepalive-time", .duration, "2s", section, "Silence after which a connection there is tested (at least 10s)."),
        .init("discovery-keepalive-timeout", .duration, "6s", section, "Time that such a test may take."),
        .init(
            "discovery", .string, "", section, "URL with the token of the new cluster at a discovery service, or at an etcd with the v2 API."),
        .init("discovery-proxy", .string, "", section, "HTTP proxy on the way to that URL."),
        .init(
            "discovery-fallback", .oneOf(["exit", "proxy"]), "exit", section,
            "What to do when that cluster has all its members: end, or become a proxy for its clients."),
    ]

    private static let section = "Finding the other members"
}
