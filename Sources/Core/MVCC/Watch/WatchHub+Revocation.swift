import EtcdBase
import EtcdWire
import Storage

/// The watchers of one stream that have lost their permission. Valid until the hub changes.
package struct RevokedWatchers {
    fileprivate let stream: UInt32
    fileprivate var watchers: [(slot: UInt32, reason: String)] = []
    /// The stream also has a watcher that is still permitted.
    package fileprivate(set) var hasSurvivor: Bool = false

    /// Why one of the watchers is no longer permitted. Nil if all are permitted.
    package var reason: String? { watchers.last?.reason }
}

extension WatchHub {
    /// Finds the stream's watchers for which `refusal` has a reason. It gets the key and the range end in the form of a range request.
    package func findRevoked(_ id: WatchStreamID, refusal: (_ key: RawSpan, _ rangeEnd: RawSpan) -> String?) -> RevokedWatchers? {
        guard let stream = slot(id) else { return nil }
        var revoked = RevokedWatchers(stream: stream)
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
            if let reason { revoked.watchers.append((watcher, reason)) } else { revoked.hasSurvivor = true }
        }
        return revoked
    }

    /// Cancels the revoked watchers. The stream's other watchers continue.
    ///
    /// etcd's Go client and python-etcd3 report no error for a cancellation without a `compact_revision`. So each cancellation has one besides its
    /// reason: the first revision that the watcher has not received.
    package mutating func cancel(_ revoked: RevokedWatchers, store: borrowing Store, into outputs: inout WatchOutputs) {
        for (watcher, reason) in revoked.watchers {
            let record: Watcher = watchers[Int(watcher)]
            remove(watcher)
            let unreceived: Int64 = max(firstUnreceived(by: record), 1)
            let head = WatchOutputs.Head(
                watchID: record.id, revision: store.currentRevision, canceled: true, compactRevision: unreceived, cancelReason: reason,
                lastCompaction: store.compactRevision)
            send(revoked.stream, head, into: &outputs)
        }
    }

    /// Removes all watchers of a stream that is about to end, without a cancellation. A watcher gets a progress notification if its client would
    /// otherwise repeat an event, or resume from a compacted revision. The others get none, because an application may expect an event in every response.
    package mutating func dismissWatchers(of id: WatchStreamID, store: borrowing Store, into outputs: inout WatchOutputs) {
        guard let stream = slot(id) else { return }
        while streams[Int(stream)].firstWatcher != Self.none {
            let watcher: UInt32 = streams[Int(stream)].firstWatcher
            let record: Watcher = watchers[Int(watcher)]
            let reached: Int64 = firstUnreceived(by: record) - 1
            let hasProgress: Bool = record.state != .compacted && record.resumesAt <= reached && reached <= store.currentRevision
            if hasProgress, record.resumesAt < store.compactRevision || mayHaveChanged(record.selector, at: record.resumesAt, store) {
                send(stream, .init(watchID: record.id, revision: reached), into: &outputs)
            }
            remove(watcher)
        }
    }

    /// A revision with more changes is not searched, because each of many watchers may ask.
    private static var searchedRowsMax: Int { 128 }

    private mutating func mayHaveChanged(_ selector: UInt32, at main: Int64, _ store: borrowing Store) -> Bool {
        var (rows, isFound): (Int, Bool) = (0, false)
        var matches: [UInt32] = []
        store.backend.scanOutlines(from: Revision(main: main, sub: 0), through: Revision(main: main, sub: .max)) { _, _, row, _ in
            rows += 1
            if let view = try? Mvccpb.KeyValue.View(decoding: row) { selectors.match(row.subscripted(view.key), into: &matches) }
            isFound = rows > Self.searchedRowsMax || matches.contains(selector)
            matches.removeAll(keepingCapacity: true)
            return !isFound
        }
        return isFound
    }

    private func firstUnreceived(by watcher: Watcher) -> Int64 { watcher.state == .live ? max(watcher.next, published + 1) : watcher.next }
}
