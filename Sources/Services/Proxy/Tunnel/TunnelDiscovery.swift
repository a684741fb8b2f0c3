import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdPlatform

/// Finds the gateway's members through DNS, and follows changes of the records.
///
/// With `verifiesDomain`, a member counts only if its certificate is valid for the domain: whoever forges records has none. Loop's
/// thread.
final class TunnelDiscovery {
    private let source: MemberSource.Records
    private let client: PooledHTTPClient
    private let logger: Logger
    private let use: ([ServiceRecord]) -> Void
    /// Is used while DNS has listed only members without TLS.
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
        client = PooledHTTPClient(loop, dialer: try security.makeDialer(application: nil).expecting(source.domain))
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
        fallback = []
        guard source.verifiesDomain else { return use(candidates) }
        var valid: [ServiceRecord] = []
        var missing = candidates.count
        for record in candidates {
            ask(record) { [self] isValid in
                missing -= 1
                if isValid { valid.append(record) }
                if missing == 0 { use(valid) }
            }
        }
    }

    private func ask(_ record: ServiceRecord, _ done: @escaping (Bool) -> Void) {
        guard let url = try? TransportURL("https://\(record)") else { return done(false) }
        var request = HTTP1ClientRequest("GET", "/version")
        request.limitSilence(to: .seconds(5), total: TunnelServer.connectTimeout)
        client.send(request, to: [url], bodyBytesMax: 64 << 10) { [logger, source] outcome in
            // A member that wants a certificate of its clients says so after it has proved its own.
            if case .failure(let failure) = outcome, !failure.reason.contains("remote error: tls") {
                let advice: String = failure.reason.contains("valid for") ? "; " + source.domainAdvice : ""
                logger.warn("failed to validate discovered endpoint", ["endpoint": .string(url.text), "error": .string(failure.reason + advice)])
                return done(false)
            }
            done(true)
        }
    }
}
