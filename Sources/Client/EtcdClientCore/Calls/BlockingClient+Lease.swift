import EtcdBase
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// The state of a lease.
public struct LeaseInformation: Sendable {
    package let message: Etcdserverpb.LeaseTimeToLiveResponse
    /// The cluster, the member that answered and the store's revision.
    public var header: ResponseHeader { ResponseHeader(message.header) }
    /// Usually displayed in hexadecimal.
    public var id: Int64 { message.id }
    /// Seconds left; −1: the lease does not exist.
    public var timeToLive: Int64 { message.ttl }
    /// Seconds that it was granted for.
    public var grantedTimeToLive: Int64 { message.grantedTTL }
    /// The attached keys in any order, if requested. They are deleted when the lease ends.
    public var keys: [[UInt8]] { message.keys }
}

extension BlockingClient {
    /// Creates a lease and returns its id. It lives for so many seconds after it was created or last renewed. The server raises short
    /// times to its minimum of some seconds and refuses more than 9,000,000,000 (`outOfRange`, code 11). With id 0 the server chooses
    /// one; an id in use is refused (`failedPrecondition`, code 9).
    public func grantLease(seconds: Int64, id: Int64 = 0) throws(ClientError) -> Int64 { try leaseGrant(seconds, id).id }

    package func leaseGrant(_ seconds: Int64, _ id: Int64 = 0) throws(ClientError) -> Etcdserverpb.LeaseGrantResponse {
        let request = Etcdserverpb.LeaseGrantRequest.with {
            $0.ttl = seconds
            $0.id = id
        }
        return try call(.leaseGrant, request)
    }

    /// Ends a lease and deletes the keys attached to it. Fails with `isLeaseNotFound` when the lease does not exist.
    public func revokeLease(_ id: Int64) throws(ClientError) { _ = try leaseRevoke(id) }

    package func leaseRevoke(_ id: Int64) throws(ClientError) -> Etcdserverpb.LeaseRevokeResponse {
        try call(.leaseRevoke, Etcdserverpb.LeaseRevokeRequest.with { $0.id = id })
    }

    /// The state of a lease, with its keys if requested. A lease that does not exist is no error: its time to live is −1.
    public func lease(_ id: Int64, keys: Bool = false) throws(ClientError) -> LeaseInformation {
        let request = Etcdserverpb.LeaseTimeToLiveRequest.with {
            $0.id = id
            $0.keys = keys
        }
        return LeaseInformation(message: try call(.leaseTimeToLive, request))
    }

    /// The ids of all leases.
    public func leases() throws(ClientError) -> [Int64] { try leaseLeases().leases.map(\.id) }

    package func leaseLeases() throws(ClientError) -> Etcdserverpb.LeaseLeasesResponse {
        try call(.leaseLeases, Etcdserverpb.LeaseLeasesRequest())
    }

    /// Renews a lease once and returns its seconds to live. Waits for a server as long as `timeout` says. Fails with `isLeaseNotFound`
    /// when the lease is gone.
    @discardableResult
    public func keepAliveOnce(_ id: Int64) throws(ClientError) -> Int64 { try leaseKeepAliveOnce(id).ttl }

    package func leaseKeepAliveOnce(_ id: Int64) throws(ClientError) -> Etcdserverpb.LeaseKeepAliveResponse {
        let limit = deadline
        var tokensReplaced = 0
        while true {
            let tokenNumber = channel.login.tokenNumber
            if channel.login.mustSignInFirst {
                try signIn(by: limit)
                continue
            }
            let exchange = SingleExchange(channel, .leaseKeepAlive, Etcdserverpb.LeaseKeepAliveRequest.with { $0.id = id }.encoded(), limit)
            while exchange.outcome == nil { loop.turn() }
            switch exchange.outcome! {
            case .success(let bytes):
                guard let response = try? Etcdserverpb.LeaseKeepAliveResponse(decoding: bytes) else {
                    throw ClientError(code: GRPCCode.internal, message: "malformed answer")
                }
                guard response.ttl > 0 else { throw ClientError(GRPCError.leaseNotFound) }
                return response
            case .failure(let status) where channel.login.canMend(status.message, after: tokensReplaced):
                tokensReplaced += 1
                try replaceToken(tokenNumber, deadline: limit)
                guard Clock.now < limit else { throw ClientError(status) }
            case .failure(let status):
                let mayPass: Bool =
                    RetryRule.repeatsRequest(after: status, isRepeatable: true) || channel.isRefusedByLearner(status, exchange.connection)
                guard mayPass, Clock.now < limit else { throw ClientError(status) }
                loop.turn(until: Clock.now + .milliseconds(50))
            }
        }
    }

    /// Keeps a lease alive from now on, see `LeaseKeepAlive`. Cancel it, or close the client, to let the lease end.
    public func keepAlive(_ id: Int64) -> LeaseKeepAlive { LeaseKeepAlive(self, id) }

    /// Keeps a lease alive from now on, whenever the client's loop turns. `report` is called for every renewal and once for the end.
    package func keepAlive(_ id: Int64, _ report: @escaping (LeaseKeeper.Outcome) -> Void) -> LeaseKeeper {
        LeaseKeeper(channel, lease: id, report)
    }
}

/// One request and one answer over a streaming method.
final class SingleExchange: GRPCClientCallHandler {
    private(set) var outcome: Result<Bytes, GRPCStatus>?
    private(set) var connection: GRPCClientConnection?

    init(_ channel: Channel, _ method: GRPCMethod, _ request: Bytes, _ deadline: Instant) {
        let call = GRPCClientCall(method.path, metadata: channel.ownMetadata, deadline: deadline, self)
        call.send(request)
        call.closeSend()
        channel.start(call)
    }

    func received(_ message: Bytes, on call: GRPCClientCall) {
        guard outcome == nil else { return }
        outcome = .success(message)
        call.cancel()
    }

    func ended(_ status: GRPCStatus, on call: GRPCClientCall) {
        connection = call.connection
        if outcome == nil {
            outcome = .failure(status.isOK ? GRPCStatus(code: GRPCCode.unavailable, message: "the stream ended without an answer") : status)
        }
    }
}
