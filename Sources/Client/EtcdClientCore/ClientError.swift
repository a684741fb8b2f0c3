import EtcdHTTP
import EtcdWire

/// Why a call to the cluster failed.
///
/// `description` is what etcd's own client prints: the server's text for errors that etcd defines ("etcdserver: key not found"),
/// "context deadline exceeded" when this side's time was up, and code and text for everything else.
public struct ClientError: Error, Equatable, Sendable, CustomStringConvertible {
    /// The gRPC status code (5 is NotFound, 14 Unavailable and so on).
    public let code: Int
    /// The server's text, or the transport's.
    public let message: String
    /// False when the request certainly had no effect: it was not sent, or the server refused it without processing it. When true, the
    /// request may or may not have been carried out.
    public let mayHaveRun: Bool
    /// The client ended the call, not the server: its time was up, the client was closed or has no endpoints.
    public let isLocal: Bool
    /// Why the server has ended a watch, with the revision of a compaction; nil for other errors.
    public private(set) var watchCanceled: WatchCanceled?

    package init(status: GRPCStatus) { self.init(status) }

    init(_ status: GRPCStatus, isLocal: Bool = false) {
        code = status.code
        message = status.message
        mayHaveRun = status.mayHaveRun
        self.isLocal = isLocal || status.code == GRPCCode.deadlineExceeded
    }

    /// An error of etcd's own list.
    package init(_ error: GRPCError) {
        code = error.code
        message = error.text
        mayHaveRun = true
        isLocal = false
    }

    /// Why the server has ended a watch.
    package init(_ canceled: WatchCanceled) {
        self = GRPCError(rawValue: canceled.reason).map(ClientError.init) ?? ClientError(code: GRPCCode.cancelled, message: canceled.reason)
        watchCanceled = canceled
    }

    package init(code: Int, message: String) { self.init(code: code, message: message, isLocal: false) }

    private init(code: Int, message: String, isLocal: Bool) {
        self.code = code
        self.message = message
        mayHaveRun = !isLocal
        self.isLocal = isLocal
    }

    /// The client refuses by itself.
    init(local code: Int, _ message: String) { self.init(code: code, message: message, isLocal: true) }

    /// In the words of etcd's client.
    static let noEndpoints = ClientError(code: GRPCCode.invalidArgument, message: "etcdclient: no available endpoints", isLocal: true)

    static let cancelled = ClientError(local: GRPCCode.cancelled, "context canceled")

    /// The error of etcd's own list that this is, if any.
    package var known: GRPCError? { GRPCError(rawValue: message) }

    /// The server knows no such lease.
    public var isLeaseNotFound: Bool { known == .leaseNotFound }
    /// A revision that was asked for has been compacted, or was lost when the cluster's revision went back.
    public var isCompacted: Bool { known == .compacted || watchCanceled?.isRewind == true }
    /// The member has no leader: there is no quorum, or an election is under way.
    public var isNoLeader: Bool { known == .noLeader }
    /// The caller's time was up before an answer came. Whether the server did what was asked is in `mayHaveRun`.
    public var isTimeout: Bool { isLocal && code == GRPCCode.deadlineExceeded }
    /// No server could be reached, or the server is about to stop or has no quorum. A later attempt may succeed.
    public var isUnavailable: Bool { code == GRPCCode.unavailable }

    /// The caller has cancelled the call or closed the client.
    public var isCancelled: Bool { isLocal && code == GRPCCode.cancelled }

    /// In the words of etcd's own client.
    public var description: String {
        if isLocal, code == GRPCCode.deadlineExceeded { return "context deadline exceeded" }
        if isLocal, code == GRPCCode.cancelled { return "context canceled" }
        if isLocal || known != nil { return message }
        return "rpc error: code = \(GRPCCode.name(code)) desc = \(message)"
    }
}
