import EtcdBase

/// How far a watch has come. Decides where the watch resumes, and whether the cluster has lost revisions that the watch has seen. Does no I/O.
///
/// A restored cluster assigns the same revisions again. So a watch resumes after the last revision that its receiver knows of, as in etcd's client, even if
/// it knows that later revisions had no events. It skips those later revisions only if they have been compacted.
package struct WatchPosition: Sendable, Equatable {
    /// The next revision to deliver. 0: the first revision after the watch is created.
    package private(set) var next: Int64
    /// The highest revision that the cluster is known to have reached.
    package private(set) var reached: Int64
    /// No undelivered event has this revision or a lower one.
    private var quietThrough: Int64 = 0

    package init(next: Int64, reached: Int64 = 0) {
        self.next = next
        self.reached = reached
    }

    mutating func noteCreation(atRevision revision: Int64) {
        if next == 0 { next = saturatingSum(revision, 1) }
        // Upstream's gRPC proxy may report the requested start revision, which the cluster need not have reached.
        reached = max(reached, min(revision, next - 1))
    }

    mutating func noteEvents(through revision: Int64) {
        next = saturatingSum(revision, 1)
        reached = max(reached, revision)
        // A member may report progress beyond events that it still has to send (etcd #15220).
        quietThrough = 0
    }

    /// `isReported`: the application learns of this progress, and expects no event from before it.
    mutating func noteProgress(through revision: Int64, isReported: Bool) {
        if isReported { next = max(next, saturatingSum(revision, 1)) }
        reached = max(reached, revision)
        quietThrough = max(quietThrough, revision)
    }

    /// Moves to the oldest revision that a compaction has left, if that skips no event. Returns whether the watch can resume.
    mutating func skipCompacted(before oldest: Int64) -> Bool {
        guard oldest > next, oldest - 1 <= quietThrough else { return false }
        next = oldest
        return true
    }
}
