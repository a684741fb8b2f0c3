import CommandLine
import Doctor
import EtcdBase
import EtcdClientCore
import EtcdNetwork
import EtcdSystem
import EtcdWire
import KeyTools
import MemberFlags
import Service

/// Collects the steps that are missing before a member can be adopted without an outage, and without becoming more open.
struct AdoptionChecks {
    private let flags: EtcdConfiguration
    private var steps: [String] = []

    var isComplete: Bool { steps.isEmpty }

    init(_ flags: EtcdConfiguration) { self.flags = flags }

    mutating func note(_ step: String) { if !steps.contains(step) { steps.append(step) } }

    func refusal() -> ExitError {
        let list = steps.enumerated().map { "\n\($0 + 1). \($1)" }.joined()
        return ExitError(
            ExitError.Status.error,
            "\(flags.dataDirectory) has the data of a member whose settings you manage yourself. Nothing was changed. For a new cluster, use another "
                + "data directory or volume. To adopt the member, take these steps and run this command again:" + list)
    }

    // MARK: Settings and files

    private var clientURLs: [TransportURL] { flags.listenClientURLs + flags.listenClientHTTPURLs + flags.advertiseClientURLs }

    private mutating func checkSchemes(_ urls: [TransportURL]) {
        let plain = Set(urls.filter { $0.scheme != .https }.map(\.text)).ordered()
        if !plain.isEmpty { note("Use only https, as in docs/guide/security.md, instead of " + plain.joined(separator: ", ")) }
    }

    /// Returns the CA, if it can be read.
    mutating func checkFiles(ca: String, key: String) throws(ExitError) -> MachineAuthorities? {
        checkSchemes(clientURLs + flags.listenPeerURLs + flags.advertisePeerURLs)
        for (security, kind) in [(flags.clientSecurity, "CLIENT"), (flags.peerSecurity, "PEER")] {
            guard let suffix = !security.allowedNames.isEmpty ? "CN" : !security.allowedHosts.isEmpty ? "HOSTNAME" : nil else { continue }
            note("Remove ETCD_\(kind)_CERT_ALLOWED_\(suffix) on all members, if the CA has signed only certificates that may connect")
        }
        let suites = flags.clientSecurity.cipherSuites
        if !suites.isEmpty, !suites.contains(where: { $0.contains("ECDSA") }) {
            note("Add TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256 to ETCD_CIPHER_SUITES, because the new certificates have EC keys")
        }
        guard let trusted = flags.peerSecurity.authoritiesFile, flags.peerSecurity.identity != nil, flags.clientSecurity.identity != nil else {
            note("Give all members certificates of one CA for both ports, and name it in ETCD_PEER_TRUSTED_CA_FILE (docs/guide/security.md)")
            return nil
        }
        guard !ca.isEmpty || !key.isEmpty else {
            note("Name the key of the CA in \(trusted) with --ca-key")
            return nil
        }
        let authorities: MachineAuthorities
        do throws(ExitError) { authorities = try GivenAuthority(ca.isEmpty ? trusted : ca, key: key).authorities } catch {
            note(error.message)
            return nil
        }
        try withFiles { try checkServesBothPorts(authorities.signer) }
        return authorities
    }

    private mutating func checkServesBothPorts(_ authority: KeyedCertificate) throws {
        let oneAuthority = "Use one CA for both ports, on all members (docs/guide/security.md): "
        for security in [flags.peerSecurity, flags.clientSecurity] {
            if let path = security.authoritiesFile, try Set(CertificateFile(path).authorities().map(\.keyFingerprint)) != [authority.id] {
                note(oneAuthority + "\(path) has another CA than \"\(authority.owner.commonName)\"")
            }
            guard let path = security.identity?.certificateFile, try !authority.hasSigned(CertificateFile(path)) else { continue }
            note(oneAuthority + "\"\(authority.owner.commonName)\" has not signed \(path)")
        }
        // The other members' certificates are probably alike, and have to pass `MemberCertificateRule` here.
        guard let path = (flags.peerSecurity.clientIdentity ?? flags.peerSecurity.identity)?.certificateFile,
            try authority.hasSigned(CertificateFile(path)), let fault = try authority.fault(ofMember: CertificateFile(path))
        else { return }
        note("Give each member a peer certificate with its host, serverAuth and clientAuth. \(path) is none: \(fault)")
    }

    /// What the member has now. Nil if credentials cannot describe it.
    mutating func settings() -> MachineSettings? {
        guard let peer = flags.advertisePeerURLs.first, let client = flags.advertiseClientURLs.first, let given = flags.settings,
            (clientURLs + flags.listenPeerURLs + flags.advertisePeerURLs).allSatisfy({ $0.scheme == .https })
        else { return nil }
        do throws(UsageError) {
            var settings = try MachineSettings(name: flags.name, address: peer.host)
            settings.isAdopted = true
            try settings.shared.setPorts("\(client.port),\(peer.port)", origin: "the pair of advertised ports")
            if settings.boundAddress.isOfOtherMachine { try settings.listen(on: flags.listenPeerURLs[0].host, origin: "ETCD_LISTEN_PEER_URLS") }
            for flag in MachineSettings.urlFlags { settings.keep(given.urls(flag), as: flag) }
            let files = [flags.clientSecurity.identity, flags.peerSecurity.identity, flags.peerSecurity.clientIdentity].compactMap { $0 }
            let hosts = files.compactMap { try? CertificateOwner(CertificateFile($0.certificateFile).leaf()).hosts }.joined()
            settings.keptHosts = Set(hosts.filter { !$0.isEmpty && !$0.contains { $0.isWhitespace || $0 == "," } }).ordered()
            settings.shared.demandsCertificate = flags.clientSecurity.authoritiesFile != nil
            settings.shared.ignoresForeignLogins = !flags.clientSecurity.requiresClientCertificate
            let lists = ["ETCD_CLIENT_CRL_FILE": flags.clientSecurity.revocationsFile, "ETCD_PEER_CRL_FILE": flags.peerSecurity.revocationsFile]
            settings.shared.revocationVariables = lists.compactMapValues { $0 }.keys.ordered()
            let compacts = flags.autoCompaction != .off
            settings.shared.compactionRetention = compacts ? given.text("auto-compaction-retention") : "0"
            if compacts, given.text("auto-compaction-mode") == "revision" { settings.shared.compactionMode = "revision" }
            return settings
        } catch {
            note("Change the member's settings, and restart it: " + error.message)
            return nil
        }
    }

    // MARK: The running cluster

    /// Asks all members with the certificate that this one will have. Returns the member list.
    mutating func checkCluster(as trial: MachineCredentials, _ invocation: Invocation) throws(ExitError) -> [Etcdserverpb.Member] {
        trial.settings.declarePublicHost()
        let (peers, url) = (PeerSurvey(as: trial), trial.settings.peerURL)
        guard let own = peers.ask([url]).first, own.sender != nil else {
            note("Start the member. It does not answer as a member at \(url.text)" + (peers.failures[url].map { " (\($0))" } ?? ""))
            return []
        }
        if peers.states(at: [url]).isEmpty { note("Replace upstream etcd on this machine, as in docs/guide/upgrades.md, \"From etcd\"") }
        let started = own.members.filter { !$0.clientURLs.isEmpty }
        checkSchemes(own.members.flatMap { $0.peerURLs + $0.clientURLs }.compactMap { try? TransportURL($0) })
        _ = peers.ask(started.compactMap { $0.peerURLs.first.flatMap { try? TransportURL($0) } })
        for (other, failure) in peers.failures.ordered(by: { $0.key.text < $1.key.text }) {
            note("Start or remove the member at \(other.text), or let it accept the CA's new certificates (\(failure))")
        }
        if let commit = build(of: trial), commit != Release.commit {
            note("Restart the member with the release of this etcd-admin, \(Release.commit). It runs \(commit)")
        }
        if !trial.settings.shared.demandsCertificate, rejectsAnonymousClients(trial) {
            note("The running member demands client certificates, and the settings that this command sees do not. Put all its settings in one file")
        }
        let root = TLSSettings.Identity(certificateFile: trial.rootFile, keyFile: trial.rootFile)
        let admin = calling(invocation, trusting: trial.authoritiesFile, as: root)
        if try !admin.patiently("ask whether logins are enabled", Self.hasLogins) { note(loginStep) }
        return own.members
    }

    /// The commit from which the running member was built. Nil if it does not tell.
    private func build(of trial: MachineCredentials) -> String? {
        let outcome = PeerSurvey(as: trial.peerTLS, from: nil).send("GET", "/metrics", to: trial.settings.clientURLs[0])
        guard let page = try? outcome.get().body.array else { return nil }
        return ScrapedMetrics(page: page).labels(.build, "commit").first
    }

    private func rejectsAnonymousClients(_ trial: MachineCredentials) -> Bool {
        var tls = trial.peerTLS
        tls.identity = nil
        guard case .failure(let failure) = PeerSurvey(as: tls, from: nil).send("GET", "/version", to: trial.settings.clientURLs[0]) else {
            return false
        }
        return failure.description.contains("certificate required")
    }

    /// Completes the list of steps when there are no credentials to ask with. The member may not answer such a client.
    mutating func checkLoginsWithOwnFiles(_ invocation: Invocation) {
        let security = flags.clientSecurity
        let trusted = security.authoritiesFile ?? flags.peerSecurity.authoritiesFile
        guard let client = try? calling(invocation, trusting: trusted, as: security.authoritiesFile == nil ? nil : security.identity).command.client()
        else { return }
        client.channel.onAttemptFailed = nil
        if (try? Self.hasLogins(client)) == false { note(loginStep) }
    }

    private func calling(_ invocation: Invocation, trusting authorities: String?, as identity: TLSSettings.Identity?) -> AdminContext {
        var connected = invocation
        let urls = flags.advertiseClientURLs.map(\.text).joined(separator: ",")
        for (flag, value) in ["endpoints": urls, "cacert": authorities, "cert": identity?.certificateFile, "key": identity?.keyFile] {
            if let value { _ = connected.supply(flag, value) }
        }
        return AdminContext(calling: connected)
    }

    private static func hasLogins(_ client: BlockingClient) throws(ClientError) -> Bool {
        do throws(ClientError) { return try client.authStatus().enabled } catch {
            guard error.known == .userEmpty || error.known == .permissionDenied else { throw error }
            return true
        }
    }

    private var loginStep: String {
        let isOfKubeadm = flags.peerSecurity.authoritiesFile.flatMap { try? CertificateOwner(CertificateFile($0).leaf()).commonName } == "etcd-ca"
        let clients = isOfKubeadm ? ["kube-apiserver-etcd-client", "kube-etcd-healthcheck-client"] : []
        let users = ["root"] + clients
        let commands = users.flatMap { ["user add \($0)\($0 == "root" ? "" : " --no-password")", "user grant-role \($0) root"] } + ["auth enable"]
        let first = isOfKubeadm ? "For kubeadm's certificates, and no other clients:" : "Then run:"
        return
            "Enable logins (docs/guide/security.md). Every client needs a user with its rights first, and with ETCD_CLIENT_CERT_AUTH a certificate's "
            + "common name is its user. \(first)" + commands.map { "\n    etcdctl " + $0 }.joined()
    }
}
