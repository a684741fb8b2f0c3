import EtcdBase

extension WatchHub {
    /// Cancels the stream's watchers for which `refusal` has a reason. It gets the key and the range end in the form of a range request.
    package mutating func revoke(
        _ id: WatchStreamID, store: borrowing Store, into outputs: inout WatchOutputs, refusal: (_ key: RawSpan, _ rangeEnd: RawSpan) -> String?
    ) {
        guard let stream = slot(id) else { return }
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
            send(stream, .init(watchID: record.id, revision: store.currentRevision, canceled: true, cancelReason: reason), into: &outputs)
        }
    }
}
