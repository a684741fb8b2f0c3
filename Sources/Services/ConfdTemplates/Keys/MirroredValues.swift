import EtcdBase
import EtcdSystem
import EtcdWire

/// The values that the mirror of one path has already downloaded, so that a read over a slow link need not download them again.
///
/// The read remains linearizable: it lists all keys with their revisions, and fetches the values that are newer than this copy.
package struct MirroredValues {
    /// False from a new connection until the mirror's next update, because a restored cluster uses the same revisions for other values.
    package var isTrusted: Bool = true
    /// Distinguishes this copy from a later copy of the same path.
    package let loadedAt: Instant = Clock.now
    private var revision: Int64
    private var rows: [[UInt8]: Mvccpb.KeyValue] = [:]

    package init(_ loaded: [Mvccpb.KeyValue], revision: Int64) {
        self.revision = revision
        for row in loaded { rows[row.key] = row }
    }

    package mutating func apply(_ events: [Mvccpb.Event], revision: Int64) {
        self.revision = revision
        isTrusted = true
        for event in events {
            guard let row = event.kv else { continue }
            rows[row.key] = event.type == .delete ? nil : row
        }
    }

    /// The two ranges that replace `whole` in a transaction: the list of keys, and the newer values.
    package func requests(replacing whole: Etcdserverpb.RangeRequest) -> [Etcdserverpb.RangeRequest] {
        var list: Etcdserverpb.RangeRequest = whole
        list.keysOnly = true
        var newer: Etcdserverpb.RangeRequest = whole
        newer.minModRevision = revision + 1
        return [list, newer]
    }

    /// Returns the listed keys with their values, or nil if one of these values is unknown.
    func complete(_ listed: [Mvccpb.KeyValue], newer: [Mvccpb.KeyValue]) -> [Mvccpb.KeyValue]? {
        let fetched: [[UInt8]: Mvccpb.KeyValue] = Dictionary(newer.map { ($0.key, $0) }) { _, last in last }
        var whole: [Mvccpb.KeyValue] = []
        for key in listed {
            guard let row = fetched[key.key] ?? rows[key.key], row.modRevision == key.modRevision, row.version == key.version else { return nil }
            whole.append(row)
        }
        return whole
    }
}
