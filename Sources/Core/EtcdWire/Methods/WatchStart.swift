/// Recognizes a watch whose client has seen data that the cluster no longer has. Such a watch would wait in silence, so members and the proxy cancel
/// it as compacted. Pure functions.
///
/// `present` must come from a linearizable read before a watch is cancelled, because a member may only lag.
package enum WatchStart {
    /// `etcd-proxy` watches from this revision to ask whether the cluster was restored lately.
    package static var restoreProbe: Int64 { .max }
    /// Upstream's proxy watches from this revision to notice the loss of the leader.
    private static var leaderProbe: Int64 { .max - 2 }

    /// Whether the watch skips revisions that have yet to be written.
    package static func isAhead(_ start: Int64, of present: Int64) -> Bool { start > present && start - 1 > present && start != leaderProbe }

    /// A restore and a site takeover raise the revision by a billion. A watch that is more than half of that ahead comes from such a history, after
    /// the cluster has returned to its earlier data. No cluster reaches 2⁶², so a client that asks for more wants a watch without events.
    package static func isFarAhead(_ start: Int64, of present: Int64) -> Bool { start > present && start - present > 500_000_000 && start < 1 << 62 }
}
