import CEtcdOpenSSL
import CEtcdSystem
import EtcdBase

/// Everything that the connections of one kind have in common: certificate, key, authorities, revocations and rules, as the files were
/// when it was made. `TLSCredentials` makes another when they change; connections keep theirs.
@safe
package final class TLSContext: @unchecked Sendable {
    package enum Role: Sendable { case client, server }

    /// Compares a client's address with its certificate, which may need the name service. The last argument gets the reason of a refusal, or nil.
    /// The comparison runs as long as the caller keeps the result.
    package typealias AddressCheck = @Sendable (SocketAddress, Certificate, EventLoop, @escaping (String?) -> Void) -> AnyObject

    let role: Role
    let beginAddressCheck: AddressCheck
    let settings: TLSSettings
    /// OpenSSL's `SSL_CTX`. Any thread may use it because it is not changed after `init`, and its counts are atomic.
    private let owner: OpenSSLObject
    var pointer: OpaquePointer { unsafe owner.pointer }
    private let trusted: CertificatePool
    private let revocations: [OpenSSLObject]
    private let memberRule: MemberCertificateRule?
    /// Where its connections are added once they have a verified certificate. Nil: they are never checked again.
    let openConnections: OpenConnections?
    let createdAt: Instant = Clock.now
    /// The CA file ends inside a block, so it may be half written.
    package let hasCutOffAuthorities: Bool
    /// When the own certificate expires; nil without one. By the monotonic clock.
    package let expiry: Instant?
    /// The subject of the own certificate.
    package let subject: String

    /// Of all certificates that the other side sends, as in Go.
    private static let chainBytesMax = 256 << 10

    package init(_ role: Role, _ settings: TLSSettings, openConnections: OpenConnections? = nil, addressCheck: @escaping AddressCheck)
        throws(TLSError)
    {
        OpenSSL.start()
        let method = unsafe role == .server ? TLS_server_method() : TLS_client_method()
        guard let owner = unsafe OpenSSLObject(SSL_CTX_new(method), { unsafe SSL_CTX_free($0) }) else {
            throw TLSError("TLS cannot be used: \(OpenSSL.text(OpenSSL.takeError()))")
        }
        self.role = role
        beginAddressCheck = addressCheck
        self.settings = settings
        self.owner = owner
        self.openConnections = openConnections
        let context = unsafe owner.pointer
        unsafe TLSContext.setBehaviour(context)
        try unsafe TLSContext.setProtocols(context, settings)
        var certificate: Certificate?
        if let identity = settings.identity {
            certificate = try unsafe TLSContext.use(identity, settings.texts, context)
        } else if role == .server {
            throw TLSError("a server needs a certificate and its key")
        }
        expiry = certificate.map { Clock.now + .seconds($0.secondsLeft) }
        subject = certificate?.subject.text ?? ""
        var authoritiesFile: CertificateFile?
        if settings.verifiesPeer, let path = settings.authoritiesFile { authoritiesFile = try CertificateFile(path, texts: settings.texts) }
        hasCutOffAuthorities = authoritiesFile?.isCutOff ?? false
        let authorities: [Certificate] = settings.verifiesPeer ? try unsafe TLSContext.authorities(in: authoritiesFile, context, role) : []
        trusted = CertificatePool(authorities)
        memberRule = try TLSContext.memberRule(settings, role, authorities)
        if settings.verifiesPeer {
            let isDemanded: Bool = role == .server && !settings.admitsAnonymous
            unsafe SSL_CTX_set_verify(context, isDemanded ? SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT : SSL_VERIFY_PEER, nil)
        }
        unsafe SSL_CTX_set_cert_verify_callback(context, { store, _ in unsafe TLSLayer.judge(store) }, nil)
        revocations = try settings.revocationsFile.map { path throws(TLSError) in try CertificateFile(path).revocations() } ?? []
    }

    private static func setBehaviour(_ context: OpaquePointer) {
        // Keys of 1024 bits are allowed as in Go, SHA-1 in the handshake is not. Distributions choose other levels for their builds.
        unsafe SSL_CTX_set_security_level(context, 1)
        // A chain may well end with an authority that has signed itself with SHA-1. The other side judges what is sent.
        unsafe copenssl_exempt_certificates_from_security_level(context)
        unsafe copenssl_set_certificate_bytes_max(context, chainBytesMax)
        unsafe SSL_CTX_set_options(
            context,
            COPENSSL_OP_NO_RENEGOTIATION | COPENSSL_OP_NO_COMPRESSION | COPENSSL_OP_CIPHER_SERVER_PREFERENCE | COPENSSL_OP_PRIORITIZE_CHACHA)
        // A connection writes from where it keeps the rest, and idle ones hold no buffers.
        unsafe copenssl_set_mode(
            context, Int(SSL_MODE_ENABLE_PARTIAL_WRITE) | Int(SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER) | Int(SSL_MODE_RELEASE_BUFFERS))
        // Exactly the certificates of the file are sent.
        unsafe copenssl_set_mode(context, Int(SSL_MODE_NO_AUTO_CHAIN))
        // One system call for as many records as have come, instead of two for each.
        unsafe copenssl_set_read_ahead(context)
        // Sessions are resumed by tickets, which clients keep. Their keys belong to this context: no ticket outlives a change of the files.
        unsafe copenssl_set_session_cache_mode(context, Int(SSL_SESS_CACHE_OFF))
        unsafe _ = SSL_CTX_set_session_id_context(context, "etcd", 4)
        unsafe _ = SSL_CTX_set_num_tickets(context, 1)
        unsafe SSL_CTX_set_alpn_select_cb(
            context, { _, chosen, count, offered, offeredCount, _ in unsafe TLSLayer.selectProtocol(chosen, count, offered, offeredCount) }, nil)
    }

    private static func setProtocols(_ context: OpaquePointer, _ settings: TLSSettings) throws(TLSError) {
        var suites: [String] = []
        for name in settings.cipherSuites {
            switch CipherSuites.meaning(of: name) {
            case .suite(let suite): suites.append(suite)
            case .fixed, .withdrawn: break
            case .unknown: throw TLSError("unexpected TLS cipher suite \"\(name)\"")
            }
        }
        // With none left for TLS 1.2, only TLS 1.3 can be spoken.
        let lowest = !settings.cipherSuites.isEmpty && suites.isEmpty ? .tls13 : settings.lowestVersion
        if suites.isEmpty { suites = CipherSuites.standard }
        guard unsafe copenssl_set_versions(context, number(lowest), settings.highestVersion.map(number) ?? 0) == 1,
            unsafe SSL_CTX_set_cipher_list(context, suites.joined(separator: ":")) == 1,
            unsafe SSL_CTX_set_ciphersuites(context, CipherSuites.standard13) == 1
        else { throw TLSError("these TLS versions and cipher suites cannot be used together: \(OpenSSL.text(OpenSSL.takeError()))") }
    }

    private static func number(_ version: TLSSettings.Version) -> Int32 {
        switch version {
        case .tls12: TLS1_2_VERSION
        case .tls13: TLS1_3_VERSION
        }
    }

    private static func use(_ identity: TLSSettings.Identity, _ texts: [String: String], _ context: OpaquePointer) throws(TLSError) -> Certificate {
        let file = try CertificateFile(identity.certificateFile, texts: texts)
        let (certificates, leaf) = (try file.certificates(), try file.leaf())
        // One file with both is read once, because it may be replaced at any moment.
        let key = try (identity.keyFile == identity.certificateFile ? file : CertificateFile(identity.keyFile, texts: texts)).privateKey()
        if let reason = leaf.keyKind.refusal { throw TLSError("the certificate in \(identity.certificateFile) cannot be used: \(reason)") }
        unsafe copenssl_ignore_key_usage(certificates[0].pointer)
        guard unsafe SSL_CTX_use_certificate(context, certificates[0].pointer) == 1 else {
            throw TLSError("the certificate in \(identity.certificateFile) cannot be used: \(OpenSSL.text(OpenSSL.takeError()))")
        }
        guard unsafe SSL_CTX_use_PrivateKey(context, key.pointer) == 1, unsafe SSL_CTX_check_private_key(context) == 1 else {
            ERR_clear_error()
            throw TLSError(
                "the private key in \(identity.keyFile) does not belong to the certificate in \(identity.certificateFile); specify a matching pair")
        }
        for (position, intermediate) in certificates.enumerated().dropFirst() {
            guard unsafe copenssl_add_chain_certificate(context, intermediate.pointer) == 1 else {
                throw TLSError(
                    "certificate \(position + 1) in \(identity.certificateFile) cannot be used: \(OpenSSL.text(OpenSSL.takeError()))")
            }
        }
        return leaf
    }

    private static func authorities(in file: CertificateFile?, _ context: OpaquePointer, _ role: Role) throws(TLSError) -> [Certificate] {
        guard let file else {
            return SystemAuthorities.load { name in unsafe getenv(name).map { unsafe String(cString: $0) } }
        }
        let authorities = try file.authorities()
        // Clients with several certificates choose one by these names.
        for authority in authorities.compactMap(\.decoded) where role == .server { unsafe _ = SSL_CTX_add_client_CA(context, authority.pointer) }
        ERR_clear_error()
        return authorities
    }

    /// Nil for outgoing connections. Those fail here if other members would refuse them, so that no member starts apart from its cluster.
    private static func memberRule(_ settings: TLSSettings, _ role: Role, _ authorities: [Certificate]) throws(TLSError) -> MemberCertificateRule? {
        guard let path = settings.clientAuthoritiesFile else { return nil }
        let rule = MemberCertificateRule(authoritiesOfClients: try CertificateFile(path).authorities(), ofMembers: authorities)
        guard role == .client else { return rule }
        guard let own = settings.identity?.certificateFile, let reason = rule.refusal(of: try CertificateFile(own).authorities(), now: now) else {
            return nil
        }
        throw TLSError("other members would reject the certificate in \(own) (--peer-client-cert-file or --peer-cert-file): \(reason)")
    }

    private static var now: CertificateTime { CertificateTime(seconds: Clock.wallNanoseconds / 1_000_000_000) }

    /// Throws why the other side is not accepted. `sent` is OpenSSL's list of its certificates, its own first. A client passes the
    /// `host` that it connects to. Returns the certificates in the same order.
    func verify(sent: OpaquePointer, host: String) throws(CertificateFault) -> [Certificate] {
        var chain: [Certificate] = []
        do throws(CertificateFault) {
            for position in 0..<(unsafe copenssl_certificate_count(sent)) {
                chain.append(try unsafe Certificate(copenssl_certificate(sent, position)))
            }
            guard let leaf = chain.first else { throw CertificateFault("no certificate was sent") }
            try ChainSearch.verify(chain, for: role == .client ? .server : .client, trusted: trusted, now: Self.now)
            if role == .client, !leaf.isValid(for: host) { throw CertificateFault(TLSFailure.text(hostIsNot: host, leaf), kind: .wrongHost) }
        } catch { throw CertificateFault("failed to verify certificate: x509: \(error)", kind: error.kind) }
        if let serial = revokedSerial(in: chain.compactMap(\.decoded)) {
            throw CertificateFault("certificate serial \(serial) revoked", kind: .revoked)
        }
        if let reason = refusal(of: chain[0]) { throw CertificateFault(role == .server ? "client " + reason : reason) }
        if let reason = memberRule?.refusal(of: chain, now: Self.now) {
            throw CertificateFault("client certificate authentication failed: " + reason)
        }
        return chain
    }

    /// Why a connection that an earlier context has accepted with these certificates is to be closed. Nil if it stays open.
    func objection(toOpenConnection sent: [OpenSSLObject], _ rule: OpenConnections.Rule) -> CertificateFault? {
        guard settings.verifiesPeer else { return nil }
        if let serial = revokedSerial(in: sent) { return CertificateFault("certificate serial \(serial) revoked", kind: .revoked) }
        guard rule == .revocationOrRemovedAuthority else { return nil }
        defer { withExtendedLifetime(sent) {} }
        do throws(CertificateFault) {
            let chain = try sent.map { object throws(CertificateFault) in try unsafe Certificate(object.pointer) }
            try ChainSearch.verify(chain, for: role == .client ? .server : .client, trusted: trusted, now: nil)
            return nil
        } catch { return error }
    }

    package func hasSameAuthorities(as other: TLSContext) -> Bool { trusted.hasSameCertificates(as: other.trusted) }

    /// Why the other side's certificate is not accepted, although its chain is valid; nil when it is.
    private func refusal(of certificate: Certificate) -> String? {
        if !settings.allowedNames.isEmpty, !settings.allowedNames.contains(certificate.commonName) {
            return
                "certificate authentication failed: the common name \"\(TLSFailure.shortened(certificate.commonName))\" is none of the allowed ones"
        }
        if !settings.allowedHosts.isEmpty, !settings.allowedHosts.contains(where: { certificate.isValid(for: $0) }) {
            return "certificate authentication failed: it is valid for \(TLSFailure.shortened(certificate.hosts.text)), none of which is allowed"
        }
        return nil
    }

    /// The first serial number, in hexadecimal, that is revoked among the certificates that the other side has sent. As in etcd the
    /// list's issuer does not matter.
    private func revokedSerial(in sent: [OpenSSLObject]) -> String? {
        defer { withExtendedLifetime(sent) {} }
        for certificate in sent {
            let serial = unsafe X509_get0_serialNumber(certificate.pointer)
            for list in revocations {
                var entry: OpaquePointer?
                // As in etcd every entry counts, whatever its reason.
                guard unsafe X509_CRL_get0_by_serial(list.pointer, &entry, serial) != 0 else { continue }
                let count = unsafe Int(ASN1_STRING_length(serial))
                let bytes = unsafe UnsafeBufferPointer(start: ASN1_STRING_get0_data(serial), count: count)
                return Hex.text(unsafe Array(bytes))
            }
        }
        return nil
    }
}
