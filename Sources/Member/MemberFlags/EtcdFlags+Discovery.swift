import CommandLine

/// How a member without data finds the others when `--initial-cluster` does not list them.
extension EtcdFlags {
    static let discovery: [FlagDefinition] = [
        .init(
            "join", .strings, "", section,
            "Peer URLs of a running cluster's members. A member without data adds itself to that cluster as a learner, and replaces any earlier "
                + "member with the same address. Only in etcd-swift."),
        .init(
            "join-user", .string, "", section,
            "Credentials (name:password) of a user who may change the membership, if the cluster uses authentication."),
        .init(
            "join-founding-file", .string, "", section,
            "File that permits bootstrapping. If there is no cluster to join, write the word new to this file while the members are waiting. The "
                + "member with the first address in --join then bootstraps a cluster."),
        .init(
            "join-stateful-set", .string, "", section,
            "Kubernetes StatefulSet in which this member runs. With --join, its pods bootstrap, scale, stop and recover automatically."),
        .init(
            "join-when-added", .bool, "false", section,
            "Instead of failing, wait until another member in --initial-cluster reports that this member has been added. If --initial-cluster-state "
                + "is not set, the members in --initial-cluster bootstrap the cluster, and any other member waits. A member without a name and "
                + "addresses waits for etcd-admin init or join. Only in etcd-swift."),
        .init(
            "discovery-srv", .string, "", section,
            "Domain whose DNS records list the members: _etcd-server-ssl._tcp for members with TLS, _etcd-server._tcp for others."),
        .init("discovery-srv-name", .string, "", section, "Suffix that follows _etcd-server or _etcd-server-ssl in the names of the SRV records."),
        .init(
            "discovery-endpoints", .strings, "", section,
            "Endpoints of a discovery service or another etcd cluster through which the members find each other (v3 protocol)."),
        .init("discovery-token", .string, "", section, "Name of the new cluster at the discovery service. Use the same token on all members."),
        .init("discovery-user", .string, "", section, "User for the discovery service, as name or name:password."),
        .init("discovery-password", .string, "", section, "Password for the discovery service, if --discovery-user does not include it."),
        .init("discovery-cacert", .string, "", section, "CA certificates used to verify the discovery service (PEM)."),
        .init("discovery-cert", .string, "", section, "Client certificate for the discovery service (PEM)."),
        .init("discovery-key", .string, "", section, "Private key for --discovery-cert."),
        .init("discovery-insecure-transport", .bool, "true", section, "Connect without TLS to --discovery-endpoints that have no scheme."),
        .init("discovery-insecure-skip-tls-verify", .bool, "false", section, "Do not verify the discovery service's certificate. For testing only."),
        .init("discovery-dial-timeout", .duration, "2s", section, "Timeout for connecting to the discovery service."),
        .init("discovery-request-timeout", .duration, "5s", section, "Timeout for a request to the discovery service."),
        .init(
            "discovery-keepalive-time", .duration, "2s", section,
            "Idle time after which a keepalive ping is sent to the discovery service (at least 10s)."),
        .init("discovery-keepalive-timeout", .duration, "6s", section, "Timeout for a keepalive ping to the discovery service."),
        .init(
            "discovery", .string, "", section,
            "Discovery URL, including the new cluster's token. It points to a discovery service or to an etcd with the v2 API."),
        .init("discovery-proxy", .string, "", section, "HTTP proxy used to reach the --discovery URL."),
        .init(
            "discovery-fallback", .oneOf(["exit", "proxy"]), "exit", section,
            "What to do if the discovered cluster is already full: exit, or become a proxy for its clients."),
    ]

    private static let section = "Finding the other members"
}
