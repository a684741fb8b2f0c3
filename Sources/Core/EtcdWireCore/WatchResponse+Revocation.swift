extension Etcdserverpb.WatchResponse {
    /// Whether the watch was cancelled because history that it needs is gone. A watch that has lost its permission has a `compactRevision` too, but only
    /// together with a reason.
    package var isCompaction: Bool { compactRevision != 0 && cancelReason.isEmpty }

    /// The status message of a Watch stream that ends because one of its watches has lost its permission. Clients find `reason` at its end.
    package static func endOfStream(revokedFor reason: String) -> String { "etcdserver: users or roles have changed; watch again: \(reason)" }
}
