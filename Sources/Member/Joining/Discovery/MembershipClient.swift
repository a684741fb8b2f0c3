import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdNetwork
import EtcdSystem
import EtcdWire
import MemberFlags

/// The members of a running cluster, as one of them has answered.
package struct MemberListing: Sendable {
    package var clusterID: ClusterID
    package var members: [Etcdserverpb.Member]
}

/// What a member that joins by itself (`--join`) asks of the cluster. Errors name the call.
package protocol MembershipCalls {
    func list() throws(DiscoveryError) -> MemberListing
    /// Returns the rest.
    func remove(_ id: MemberID) throws(DiscoveryError) -> MemberListing
    /// Adds a learner. Returns its id, and all members.
    func add(peerURLs: [String]) throws(DiscoveryError) -> (id: MemberID, listing: MemberListing)
    func close()
}

/// These calls, made as a client. The members see this member's certificate for clients, and the user of `--join-user`.
package struct MembershipClient: MembershipCalls {
    private let client: BlockingClient

    package init(_ urls: [String], _ flags: EtcdConfiguration, _ cluster: EtcdConfiguration.RunningCluster) throws(DiscoveryError) {
        var configuration = ClientConfiguration(endpoints: urls.map { Endpoint($0) })
        (configuration.user, configuration.password) = (cluster.user, cluster.password)
        // These rules are for clients. Servers have other names.
        var security = flags.clientSecurity
        (security.allowedNames, security.allowedHosts) = ([], [])
        // A member that demands no certificates of clients has no authority for them. That of the members has signed theirs.
        security.authoritiesFile = security.authoritiesFile ?? flags.peerSecurity.authoritiesFile
        // Each attempt loads the files again, and its error names what is wrong with them.
        let quiet = Logger(level: .error)
        var connecting: TLSSettings = security.connecting(as: security.identity)
        if flags.clientSecurity.authoritiesFile == nil { Self.addAuthoritiesOfEnvironment(to: &connecting) }
        let credentials = TLSCredentials(.client, connecting, purpose: "the members to join", logger: quiet)
        // With a certificate, calls would run as its user unless the client signs in first.
        configuration.security.certificateFile = security.identity?.certificateFile
        configuration.dialer = .secure(credentials, application: "h2")
        do throws(ClientError) { client = try BlockingClient(configuration) } catch { throw DiscoveryError("\(error)") }
    }

    /// `SSL_CERT_FILE` can name the CA of the client ports. In `--peer-trusted-ca-file`, that CA would admit its certificates as members.
    private static func addAuthoritiesOfEnvironment(to settings: inout TLSSettings) {
        guard let file = settings.authoritiesFile, let named = ProcessEnvironment.all.first(where: { $0.name == "SSL_CERT_FILE" }) else { return }
        guard let own = try? Files.read(file), let others = try? Files.read(named.value) else { return }
        settings.texts[file] = own.string + "\n" + others.string
    }

    package func list() throws(DiscoveryError) -> MemberListing {
        try explained("asking for the members") { () throws(ClientError) in
            let answer = try client.memberList()
            return MemberListing(answer.header, answer.members)
        }
    }

    package func remove(_ id: MemberID) throws(DiscoveryError) -> MemberListing {
        try explained("removing member \(id.hex)") { () throws(ClientError) in
            let answer = try client.memberRemove(id.rawValue)
            return MemberListing(answer.header, answer.members)
        }
    }

    package func add(peerURLs: [String]) throws(DiscoveryError) -> (id: MemberID, listing: MemberListing) {
        try explained("adding this member") { () throws(ClientError) in
            let answer = try client.memberAdd(peerURLs, learner: true)
            return (MemberID(answer.member?.id ?? 0), MemberListing(answer.header, answer.members))
        }
    }

    /// Returns whether the cluster accepts this password for root. If it does, `newPassword` replaces it.
    package func logInAsRoot(_ password: String, newPassword: String?) throws(DiscoveryError) -> Bool {
        do throws(ClientError) {
            try client.authenticate(user: "root", password: password)
            if let newPassword { _ = try client.userChangePassword("root", newPassword) }
            return true
        } catch {
            guard error.isLoginRejected else { throw DiscoveryError("logging in as root: \(error.message)") }
            return false
        }
    }

    package func close() { client.close() }

    private func explained<R>(_ action: String, _ call: () throws(ClientError) -> R) throws(DiscoveryError) -> R {
        do throws(ClientError) { return try call() } catch { throw DiscoveryError("\(action): \(error.message)") }
    }
}

extension MemberListing {
    fileprivate init(_ header: Etcdserverpb.ResponseHeader?, _ members: [Etcdserverpb.Member]) {
        self.init(clusterID: ClusterID(header?.clusterID ?? 0), members: members)
    }
}
