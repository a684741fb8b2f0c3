import EtcdBase
import EtcdWire

/// The work that a recording does for each event of a watch.
extension ChangeRecords {
    /// Removes the events of the first revision, and returns them.
    package static func takeRevision(from events: inout ArraySlice<Mvccpb.Event>) -> ArraySlice<Mvccpb.Event> {
        let revision: Int64? = events.first?.kv?.modRevision
        let changes: ArraySlice<Mvccpb.Event> = events.prefix { $0.kv?.modRevision == revision }
        events = events.dropFirst(changes.count)
        return changes
    }

    /// Moves the revision `first` from `events` to `records`, and then those that follow it without a gap, until `records` has `bytesGoal` bytes.
    /// Returns the last of these revisions with its events.
    package static func moveRevisions(
        from first: Int64, of events: inout ArraySlice<Mvccpb.Event>, times: (confirmed: Int64, seen: Int64), to records: inout ByteBuffer,
        bytesGoal: Int, digest: inout KeyDigest?
    ) -> (revision: Int64, changes: ArraySlice<Mvccpb.Event>) {
        var revision: Int64 = first
        while true {
            let changes: ArraySlice<Mvccpb.Event> = takeRevision(from: &events)
            append(.revision, [revision, times.confirmed, times.seen], to: &records)
            for change in changes {
                guard let row = change.kv else { continue }
                append(row, isDeletion: change.type == .delete, to: &records)
                digest?.apply(row, isDeletion: change.type == .delete)
            }
            guard records.count < bytesGoal, let next = events.first?.kv?.modRevision, next - 1 == revision else { return (revision, changes) }
            revision = next
        }
    }

    /// Of one revision, and never 0. It is even and of the puts alone, since a compaction to that revision may have removed its deletions; without
    /// puts it is odd and of the deleted keys. The number is stored in the clear, and so must not help to guess a value that is encrypted.
    package static func fingerprint(of events: ArraySlice<Mvccpb.Event>, withValues: Bool) -> UInt32 {
        var rows = ByteBuffer()
        for event in events where event.type != .delete {
            guard var row = event.kv else { continue }
            rows.append(varint: UInt64(row.value.count))
            if !withValues { row.value = [] }
            row.encode(into: &rows)
        }
        guard rows.isEmpty else { return max(2, CRC32C.checksum(rows.span) & ~1) }
        for event in events { Mvccpb.KeyValue.with { $0.key = event.kv?.key ?? [] }.encode(into: &rows) }
        return CRC32C.checksum(rows.span) | 1
    }

    /// The leases of these events that are not in `seen` or `open` yet. Adds them to both, as long as `open` has fewer than `openMax`.
    package static func newLeases(in events: [Mvccpb.Event], seen: inout Set<Int64>, open: inout [Int64: Int64], openMax: Int) -> [Int64] {
        var found: [Int64] = []
        for event in events {
            guard let row = event.kv, row.lease != 0, open.count < openMax, seen.insert(row.lease).inserted, open[row.lease] == nil else { continue }
            open[row.lease] = row.modRevision
            found.append(row.lease)
        }
        return found
    }
}

extension KeyDigest {
    /// Adds the keys of one page of a range. Returns the size of their names and values.
    package mutating func add(page rows: [Mvccpb.KeyValue]) -> Int {
        for row in rows { apply(row, isDeletion: false) }
        return rows.reduce(0) { $0 + $1.key.count + $1.value.count }
    }
}
