import EtcdHTTP
import EtcdWire

/// Decides which failures a client retries. The caller decides how long it retries, and handles rejected tokens and learners.
///
/// Every failure that etcd's Go client retries for a request or a watch is retried here. A stream that a load balancer has broken off arrives as
/// Unavailable (`GRPCResponseHead`).
package enum RetryRule {
    /// Whether a request may be sent again. A write must never be applied twice (`isSafeRetry` in clientv3).
    static func repeatsRequest(after status: GRPCStatus, isRepeatable: Bool) -> Bool {
        status.code == GRPCCode.unavailable && (isRepeatable || !status.mayHaveRun)
    }

    /// Whether the watches of a stream that has ended are created again (`isHaltErr` in clientv3).
    static func resumesWatches(after status: GRPCStatus) -> Bool {
        status.code == GRPCCode.unavailable || status.code == GRPCCode.internal || status.isOK
    }

    /// Whether a long-running job, such as a mirror or the renewal of a lease, continues after one of its calls has failed.
    package static func continuesJob(after error: ClientError) -> Bool {
        guard !error.isCancelled else { return false }
        // Upstream etcd reports its own timeouts with any code.
        let hasTimedOut: Bool = error.code == GRPCCode.deadlineExceeded || error.message.hasSuffix("context deadline exceeded")
        // An upstream member that stops or hands over its leadership responds with errors that are not in etcd's list.
        let isInterrupted: Bool = error.known == nil && [GRPCCode.cancelled, GRPCCode.unknown, GRPCCode.internal].contains(error.code)
        let isRejectedWatch: Bool = error.watchCanceled != nil
        return error.isUnavailable || hasTimedOut || error.known == .requestTooManyRequests || isInterrupted && !isRejectedWatch
    }
}

extension GRPCStatus {
    /// The reason for a failed login may be gone at the next attempt.
    package var isPassing: Bool { code == GRPCCode.unavailable || code == GRPCCode.deadlineExceeded }
}
