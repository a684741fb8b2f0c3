import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire

/// A lease as it was granted or renewed.
public struct GrantedLease: Hashable, Sendable {
    /// To attach keys to it.
    public let id: LeaseID
    /// How long it lives after each renewal: whole seconds, and at least the server's minimum, which is 2 seconds by default.
    public let timeToLive: Duration

    /// For tests.
    public init(id: LeaseID, timeToLive: Duration) { (self.id, self.timeToLive) = (id, timeToLive) }
}

/// What the cluster knows about a lease.
public struct LeaseStatus: Hashable, Sendable {
    /// How long it lives without another renewal, rounded down to seconds.
    public let remaining: Duration
    /// How long it lives after each renewal.
    public let timeToLive: Duration
    /// Its keys within the client's namespace, sorted, if they were requested.
    public let keys: [ByteString]

    /// For tests.
    public init(remaining: Duration, timeToLive: Duration, keys: [ByteString] = []) {
        (self.remaining, self.timeToLive, self.keys) = (remaining, timeToLive, keys)
    }
}

/// A lease, and an instant that is not later than its last renewal: when the request for that was sent.
struct TimedLease: Sendable {
    let id: LeaseID
    let timeToLive: Interval
    let renewedAt: Instant

    var granted: GrantedLease { GrantedLease(id: id, timeToLive: timeToLive.duration) }
    /// So an outage may last 55 % of the time to live, less the second that it takes to find the cluster again.
    static let renewalsPerLife: Int64 = 4
    var renewalDue: Instant { renewedAt + timeToLive.divided(by: Self.renewalsPerLife) }
    /// The last fifth is left for a body to stop, and for clocks that run at different speeds.
    var safeUntil: Instant { renewedAt + timeToLive - timeToLive.divided(by: 5) }
}

extension EtcdClient {
    /// Runs `body` with a lease that is renewed in the background, and revokes that afterwards, which deletes its keys.
    ///
    /// The body is cancelled before the lease can have expired: when four fifths of its time have passed since the last renewal that the cluster
    /// has acknowledged was sent. The call then waits for the body, and throws the reason `leaseLost`. The thread that renews
    /// leases calls the body's cancellation handlers, which therefore must not block. The body runs on the caller's actor.
    public nonisolated(nonsending) func withLease<Result>(
        timeToLive: Duration = .seconds(10), _ body: nonisolated(nonsending) (LeaseID) async throws -> Result
    ) async throws -> Result {
        try await LentBody<LeaseID, BodyResult<Result>>.lend({ BodyResult(try await body($0)) }) { body in
            try await forLeases().withTenure(timeToLive) { tenure in try await body(tenure.lease) }
        }.value
    }

    /// Creates a lease that nothing renews. Without an `id`, a call that fails or is cancelled leaves no lease behind.
    public func grantLease(timeToLive: Duration, id: LeaseID? = nil) async throws(EtcdError) -> GrantedLease {
        guard let id else { return try await grant(timeToLive, isOwned: false).granted }
        let response: Etcdserverpb.LeaseGrantResponse = try await call(.leaseGrant, Self.grantRequest(id, timeToLive))
        return GrantedLease(id: LeaseID(rawValue: response.id), timeToLive: .seconds(response.ttl))
    }

    /// Ends a lease and deletes its keys.
    public func revokeLease(_ id: LeaseID) async throws(EtcdError) {
        try await send(.leaseRevoke, Etcdserverpb.LeaseRevokeRequest.with { $0.id = id.rawValue })
    }

    /// Renews a lease once.
    @discardableResult
    public func renewLease(_ id: LeaseID) async throws(EtcdError) -> GrantedLease { try await forLeases().renew(id).granted }

    /// Renews a lease until the task is cancelled, and always ends with an error. It outlasts outages, and throws the reason `leaseNotFound`
    /// only when the cluster says that the lease has ended. It does not revoke it.
    public func keepAlive(_ id: LeaseID) async throws(EtcdError) {
        let client: EtcdClient = try forLeases()
        let lease = try await persistently { () throws(EtcdError) in try await client.renew(id) }
        try await client.keepAlive(lease)
    }

    /// The state of a lease; nil if it does not exist.
    public func leaseStatus(_ id: LeaseID, keys: Bool = false) async throws(EtcdError) -> LeaseStatus? {
        let request = Etcdserverpb.LeaseTimeToLiveRequest.with { ($0.id, $0.keys) = (id.rawValue, keys) }
        let response: Etcdserverpb.LeaseTimeToLiveResponse = try await call(.leaseTimeToLive, request)
        guard response.grantedTTL > 0 else { return nil }
        let visible = response.keys.filter { $0.starts(with: namespace.prefix) }.map(namespace.visible)
        return LeaseStatus(remaining: .seconds(max(response.ttl, 0)), timeToLive: .seconds(response.grantedTTL), keys: visible.sorted())
    }

    /// All leases of the cluster.
    public func leases() async throws(EtcdError) -> [LeaseID] {
        let response: Etcdserverpb.LeaseLeasesResponse = try await call(.leaseLeases, Etcdserverpb.LeaseLeasesRequest())
        return response.leases.map { LeaseID(rawValue: $0.id) }
    }

    func keepAlive(_ lease: TimedLease) async throws(EtcdError) {
        try await thread.perform { (engine, request: LoopRequest<Void>) in
            let renewal: LeaseRenewal = engine.keepRenewing(lease, onRefusal: { request.finish(.failure($0)) })
            request.onAbort {
                renewal.stop()
                return .notDone
            }
        }
    }

    func renew(_ id: LeaseID) async throws(EtcdError) -> TimedLease {
        let sentAt = Clock.now
        let response: Etcdserverpb.LeaseKeepAliveResponse = try await call(
            .leaseKeepAlive, Etcdserverpb.LeaseKeepAliveRequest.with { $0.id = id.rawValue }, patience: .seconds(1))
        guard response.ttl > 0 else { throw .leaseNotFound }
        return TimedLease(id: id, timeToLive: .seconds(response.ttl), renewedAt: sentAt)
    }

    static func grantRequest(_ id: LeaseID, _ timeToLive: Duration) throws(EtcdError) -> Etcdserverpb.LeaseGrantRequest {
        guard timeToLive > .zero else { throw EtcdError(.invalidArgument, "timeToLive is \(timeToLive): give a positive time") }
        let seconds = Int64(clamping: (timeToLive.attoseconds - 1) / 1_000_000_000_000_000_000 + 1)
        return .with { ($0.id, $0.ttl) = (id.rawValue, seconds) }
    }
}
