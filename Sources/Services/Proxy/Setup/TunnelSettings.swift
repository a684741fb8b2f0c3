import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdNetwork

/// The settings of `etcd-proxy gateway`.
package struct TunnelSettings: Sendable {
    package var listenURL: TransportURL
    /// Those of `members.records` take their place.
    package var targets: [ServiceRecord]
    /// Authorities that may sign the certificates of members found through DNS; nil: those that the system trusts.
    package var authoritiesFile: String?
    /// How the gateway asks the members how they are. Clients' connections do not depend on it.
    package var members: MemberSource
    /// The longest pause before a member that could not be reached is tried again.
    package var retryDelay: Interval
    package var readyNotice: String = ""

    /// Faults are in the words of `etcd gateway start`.
    package init(_ flags: CommandFlags, isUpstreamCommand: Bool) throws(UsageError) {
        if let flag = ["enable-ui", "ui-read-only"].first(where: { flags.bool($0) }) {
            throw UsageError(
                "--\(flag): the gateway forwards connections without inspecting them, and has no console "
                    + "of its own. Give the flag to the members, or use etcd-proxy grpc")
        }
        if let flag = ["cors", "host-whitelist"].first(where: flags.isSet) {
            throw UsageError(
                "--\(flag): the gateway forwards connections without inspecting them, so the "
                    + "members decide. Give the flag to them, or use etcd-proxy grpc")
        }
        let address = flags.text("listen-addr")
        do throws(TransportURLError) { listenURL = try TransportURL("http://" + address) } catch {
            throw UsageError("failed to validate listen address: \(address); write host:port")
        }
        readyNotice = flags.text("ready-notice")
        targets = []
        for endpoint in MemberSource.endpoints(flags) {
            // Connections are passed on as they are: with TLS or without is the clients' affair.
            guard case .tcp(let host, let port) = endpoint.place else {
                throw UsageError("error parsing endpoint \"\(endpoint.text)\": write host:port")
            }
            targets.append(ServiceRecord(target: host, port: port))
        }
        guard !flags.text("discovery-srv").isEmpty || !targets.isEmpty else {
            throw UsageError("no endpoints found: name the members in --endpoints")
        }
        authoritiesFile = flags.text("trusted-ca-file").isEmpty ? nil : flags.text("trusted-ca-file")
        members = try MemberSource(flags, isUpstreamCommand: isUpstreamCommand)
        authoritiesFile = authoritiesFile ?? members.client.security.authoritiesFile
        let isVerified: Bool = members.records?.verifiesDomain == true
        if isVerified {
            members.client.security.isDefault = true
            members.client.security.authoritiesFile = members.client.security.authoritiesFile ?? authoritiesFile
        } else if members.client.security.authoritiesFile == nil {
            // The questions hold no secret, and each client verifies the member that it reaches.
            members.client.security.trustsAnyServer = true
        }
        retryDelay = flags.duration("retry-delay")
    }
}
