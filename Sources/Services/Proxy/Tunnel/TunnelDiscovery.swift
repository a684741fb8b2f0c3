import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdNetwork
import EtcdSystem

/// Finds the gateway's members through DNS, and follows changes of the records.
///
/// With `verifiesDomain`, a member counts only if its certificate is valid for the domain: whoever forges records has none. Otherwise
/// the record's host is accepted too, and without a CA file any TLS handshake is enough. Loop's thread.
final class TunnelDiscovery {
    private let source: MemberSource.Records
    /// One client for each name that a certificate may be valid for.
    private let clients: [PooledHTTPClient]
    private let logger: Logger
    private let use: ([ServiceRecord]) -> Void
    /// Is used until DNS has listed a usable member.
    private var fallback: [ServiceRecord]
    private var follower: RecordsFollower?

    /// `use` gets the members after each lookup, none if there are none that count.
    init(
        _ source: MemberSource.Records, fallback: [ServiceRecord], authoritiesFile: String?, _ loop: EventLoop, logger: Logger,
        _ use: @escaping ([ServiceRecord]) -> Void
    ) throws {
        self.source = source
        self.fallback = fallback
        self.logger = logger
        self.use = use
        var security = ClientSecurity()
        security.authoritiesFile = authoritiesFile
        security.trustsAnyServer = !source.verifiesDomain && authoritiesFile == nil
        let dialer: Dialer = try security.makeDialer(application: nil)
        let dialers: [Dialer] = (source.verifiesDomain ? [] : [dialer]) + [dialer.expecting(source.domain)]
        clients = dialers.map { PooledHTTPClient(loop, dialer: $0) }
        follower = RecordsFollower(source, loop) { [weak self] in self?.check($0) }
    }

    func start() { follower?.look() }

    private func check(_ found: ClusterRecords) {
        guard !source.allowsPlain else { return use(found.lookups.flatMap(\.records)) }
        let candidates = found.lookups.filter(\.isTLS).flatMap(\.records)
        guard !candidates.isEmpty else {
            logger.warn("DNS lists no member with TLS", ["srv-server": .string(source.domain), "seen": .string(found.seen)])
            return use(found.urls.isEmpty ? [] : fallback)
        }
        var valid: [ServiceRecord] = []
        var missing = candidates.count
        for record in candidates {
            ask(record) { [self] isValid in
                missing -= 1
                if isValid { valid.append(record) }
                guard missing == 0 else { return }
                if !valid.isEmpty { fallback = [] }
                use(valid + fallback)
            }
        }
    }

    private func ask(_ record: ServiceRecord, attempt: Int = 0, _ done: @escaping (Bool) -> Void) {
        guard let url = try? TransportURL("https://\(record)") else { return done(false) }
        var request = HTTP1ClientRequest("GET", "/version")
        request.limitSilence(to: .seconds(5), total: TunnelServer.connectTimeout)
        clients[attempt].send(request, to: [url], bodyBytesMax: 64 << 10) { [self] outcome in
            // A member that wants a certificate of its clients says so after it has proved its own.
            if case .failure(let failure) = outcome, !failure.reason.contains("remote error: tls") {
                let hasOtherName: Bool = failure.reason.contains("valid for")
                if hasOtherName, attempt + 1 < clients.count { return ask(record, attempt: attempt + 1, done) }
                let advice: String = hasOtherName ? "; " + source.domainAdvice : ""
                logger.warn("failed to validate discovered endpoint", ["endpoint": .string(url.text), "error": .string(failure.reason + advice)])
                return done(false)
            }
            done(true)
        }
    }
}
