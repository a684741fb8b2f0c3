import EtcdBase
import EtcdClientCore
import EtcdWire

/// Why a call failed, and whether it may have had an effect.
///
/// ```swift
/// do { try await etcd.put("job", "done") } catch {
///     guard error.outcome == .unknown else { throw error }
///     // The put may have been applied, or may still be. Read the key, or repeat the write under a condition.
/// }
/// ```
public struct EtcdError: Error, Hashable, Sendable, CustomStringConvertible {
    /// What is known about the effect of a call that failed.
    public enum Outcome: Hashable, Sendable {
        /// The call has changed nothing and never will. It is safe to repeat it.
        case notDone
        /// The cluster may have applied the write, or may still apply it.
        case unknown
    }

    /// The gRPC status code.
    public enum Code: Int, Hashable, Sendable {
        case cancelled = 1
        case unknown, invalidArgument, deadlineExceeded, notFound, alreadyExists, permissionDenied, resourceExhausted, failedPrecondition
        case aborted, outOfRange, unimplemented, `internal`, unavailable, dataLoss, unauthenticated
    }

    /// A cause that programs act on. It is more exact than the code. Later releases may add others.
    public struct Reason: Hashable, Sendable, CustomStringConvertible {
        /// Its name.
        public let description: String

        /// The revision has been compacted.
        public static let compacted = Reason(description: "compacted")
        /// The revision is yet to come.
        public static let futureRevision = Reason(description: "futureRevision")
        /// The lease has expired, was revoked, or never existed.
        public static let leaseNotFound = Reason(description: "leaseNotFound")
        /// The cluster has no quorum, or an election is under way.
        public static let noLeader = Reason(description: "noLeader")
        /// The database has reached its quota.
        public static let noSpace = Reason(description: "noSpace")
        /// The user's name or password is wrong.
        public static let authenticationFailed = Reason(description: "authenticationFailed")
        /// The lease, lock or leadership could not be kept, so that the body was cancelled.
        public static let leaseLost = Reason(description: "leaseLost")
        /// Another client has held the lock for as long as this one would wait.
        public static let lockHeld = Reason(description: "lockHeld")
        /// The client has been closed.
        public static let closed = Reason(description: "closed")
    }

    /// The kind of the error. A cancelled task gets `cancelled`, and a timeout `deadlineExceeded`.
    public let code: Code
    /// The cause, for those that programs act on.
    public let reason: Reason?
    /// The server's text, or this library's.
    public let message: String
    /// Always `notDone` for a read.
    public internal(set) var outcome: Outcome

    /// The cluster could not be reached or had no quorum in time. A later attempt may succeed.
    public var isTransient: Bool { code == .unavailable || code == .deadlineExceeded }

    /// The task was cancelled. A call that is declared with `throws(EtcdError)` cannot throw `CancellationError`, as others do by default.
    public var isCancellation: Bool { code == .cancelled && message == Self.cancelled.message }

    /// The message, and a warning if the outcome is unknown.
    public var description: String { outcome == .unknown ? "\(message) (the outcome is unknown)" : message }
}

extension EtcdError {
    /// For a stand-in to throw.
    public init(_ code: Code, _ message: String, reason: Reason? = nil, outcome: Outcome = .notDone) {
        self.init(code: code, reason: reason, message: message, outcome: outcome)
    }

    /// `writes`: the call could have changed something.
    init(_ error: ClientError, writes: Bool = false) {
        let code = Code(rawValue: error.code) ?? .unknown
        let isRefusal = Self.refusals.contains(code) || [.requestTooManyRequests, .memberNotEnoughStarted, .unhealthy].contains(error.known)
        self.init(code, error.message, reason: error.known.flatMap { Self.reasons[$0] })
        if writes, error.mayHaveRun, !isRefusal { outcome = .unknown }
    }

    /// With these a server rejects a request as a whole. `resourceExhausted` is not among them: the official etcd applies the write that
    /// exceeds its quota, and answers it with that code.
    private static let refusals: Set<Code> = [
        .invalidArgument, .notFound, .alreadyExists, .permissionDenied, .failedPrecondition, .outOfRange, .unimplemented, .unauthenticated,
    ]

    private static let reasons: [GRPCError: Reason] = [
        .compacted: .compacted, .futureRev: .futureRevision, .leaseNotFound: .leaseNotFound, .noLeader: .noLeader, .noSpace: .noSpace,
        .authFailed: .authenticationFailed,
    ]

    /// The login or the permission is refused, which waiting does not mend.
    var isDenial: Bool { [.permissionDenied, .unauthenticated, .invalidArgument].contains(code) }

    /// Other credentials may mend it.
    var isOfCredentials: Bool { reason == .authenticationFailed || code == .unauthenticated }

    /// How long a watch or a mirror waits for other credentials before its reader gets such an error.
    static let credentialsPatience: Interval = .seconds(300)

    static let cancelled = EtcdError(.cancelled, "the task was cancelled")
    static let closed = EtcdError(.cancelled, "the client is closed", reason: .closed)
    static let leaseNotFound = EtcdError(ClientError(GRPCError.leaseNotFound))

    /// The body has run for a while, so that nothing is known about its effects.
    static func lost(_ why: String) -> EtcdError { EtcdError(.aborted, why, reason: .leaseLost, outcome: .unknown) }
}

extension Error {
    /// The error for a call that is not declared with `throws(EtcdError)`: there, a cancelled task gets Swift's `CancellationError`.
    var untyped: any Error { (self as? EtcdError)?.isCancellation == true ? CancellationError() : self }
}

extension EtcdClient {
    nonisolated(nonsending) func untyped<Value>(_ body: nonisolated(nonsending) () async throws -> Value) async throws -> Value {
        do { return try await body() } catch { throw error.untyped }
    }
}
