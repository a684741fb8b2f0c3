import EtcdBase
import EtcdWire

/// Ends watches whose cluster has gone back to an earlier revision, as after a restore. Such a watch would silently miss the changes whose revisions it
/// has already passed.
extension WatchCall {
    /// A member has reported `revision`. If that is too low, the member may only lag behind the others. A linearizable read shows the difference.
    func checkForRewind(_ watcher: Watcher, memberRevision revision: Int64) {
        let reached: Int64 = watcher.position.reached
        guard revision < reached, watcher.rewindCheck == nil else { return }
        // The user may be allowed to read only the watched range as a whole.
        var read = Etcdserverpb.RangeRequest()
        read.key = watcher.request.key.isEmpty ? [0] : watcher.request.key
        read.rangeEnd = watcher.request.rangeEnd
        read.countOnly = true
        watcher.rewindCheck = channel.unary(.range, read.encoded(), deadline: .distantFuture) { [weak self] outcome in
            watcher.rewindCheck = nil
            guard let header = try? Etcdserverpb.RangeResponse(answer: outcome).header, header.revision < reached, let self else { return }
            cancel(watcher)
            watcher.receiver.received(.rewound(from: reached, to: header))
        }
    }
}

extension Etcdserverpb.WatchResponse {
    fileprivate static let rewindReason: String = "the cluster's revision has gone back"

    /// It has a `compactRevision`, because the receiver has to do the same as after a compaction: read the keys again.
    fileprivate static func rewound(from reached: Int64, to header: Etcdserverpb.ResponseHeader) -> Self {
        var response = Self()
        response.header = header
        response.canceled = true
        response.compactRevision = max(header.revision, 1)
        response.cancelReason =
            "\(rewindReason) from \(reached) to \(header.revision), as after a restore; read the keys again, and start a new watch"
        return response
    }
}

extension WatchCanceled {
    /// The client has ended the watch, because the cluster is at a lower revision than before.
    package var isRewind: Bool { message.cancelReason.hasPrefix(Etcdserverpb.WatchResponse.rewindReason) }
}
