import EtcdBase

extension WatchHub {
    /// Cancels the stream's watchers for which `refusal` has a reason. It gets the key and the range end in the form of a range request.
    ///
    /// Client libraries such as python-etcd3 ignore a cancellation without a `compact_revision`. So each cancellation has one besides its reason: the first
    /// revision that the watcher has not received. Returns the reason for the last cancellation, or nil if no watcher was cancelled.
    @discardableResult
    package mutating func revoke(
        _ id: WatchStreamID, store: borrowing Store, into outputs: inout WatchOutputs, refusal: (_ key: RawSpan, _ rangeEnd: RawSpan) -> String?
    ) -> String? {
        guard let stream = slot(id) else { return nil }
        var lastReason: String?
        let noEnd = Bytes([0])
        var next = streams[Int(stream)].firstWatcher
        while next != Self.none {
            let (watcher, record) = (next, watchers[Int(next)])
            next = record.nextInStream
            guard record.state != .compacted else { continue }
            let reason: String?
            if selectors.records[Int(record.selector)].kind == .unbounded {
                reason = refusal(selectors.key(record.selector), noEnd.span)
            } else {
                reason = refusal(selectors.key(record.selector), selectors.end(record.selector))
            }
            guard let reason else { continue }
            remove(watcher)
            let unreceived: Int64 = record.state == .live ? max(record.next, published + 1) : record.next
            let head = WatchOutputs.Head(
                watchID: record.id, revision: store.currentRevision, canceled: true, compactRevision: max(unreceived, 1), cancelReason: reason)
            send(stream, head, into: &outputs)
            lastReason = reason
        }
        return lastReason
    }
}
