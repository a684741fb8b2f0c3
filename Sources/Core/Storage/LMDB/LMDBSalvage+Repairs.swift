import EtcdBase
import EtcdWire

/// What a salvage writes in place of damaged rows, so that their loss does not spread to intact data.
extension LMDBSalvage {
    /// The lost time to live of a lease. It is long enough for its owner to come back.
    private static var leaseSeconds: Int64 { 3600 }

    /// The last intact change of each key that `isWanted`.
    private func latestChanges(where isWanted: ([UInt8]) -> Bool) -> [[UInt8]: (row: Row, change: Change)] {
        var latest: [[UInt8]: (row: Row, change: Change)] = [:]
        for row in rows { if let change = change(at: row.value), isWanted(change.key) { latest[change.key] = (row, change) } }
        return latest
    }

    /// For each damaged change that continues the intact history of its key, a row without the value. While the log is replayed, requests for that key
    /// then make the revisions that clients have seen. Otherwise every later comparison of a revision would fail, whatever its key.
    func standIns() -> [(key: [UInt8], value: [UInt8])] {
        var lost: [(key: [UInt8], change: Change)] = []
        for row in damaged { if let change = change(at: row.value) { lost.append((row.key, change)) } }
        guard !lost.isEmpty, knowsFreePages else { return [] }
        let keys: Set<[UInt8]> = Set(lost.map(\.change.key))
        let latest: [[UInt8]: (row: Row, change: Change)] = latestChanges(where: keys.contains)
        let taken: Set<Revision> = Set(rows.map(\.revision))
        var (found, served): ([(key: [UInt8], value: [UInt8])], Set<[UInt8]>) = ([], [])
        for (key, change) in lost.ordered(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
            guard let (revision, isTombstone) = RevisionKey.decode(key.rawSpan), !taken.contains(revision), !change.key.isEmpty,
                revision.main <= (rows.last?.revision.main ?? 1) + Int64(damaged.count),
                latest[change.key].map({ $0.row.revision < revision }) != false
            else { continue }
            let before: Change? = latest[change.key].flatMap { $0.row.isTombstone ? nil : $0.change }
            var pair: Mvccpb.KeyValue = .with { $0.key = change.key }
            if isTombstone {
                guard before != nil else { continue }
            } else {
                guard before.map({ $0.created == change.created && $0.version == change.version - 1 }) != false, change.version > 0,
                    (1...max(1, revision.main)).contains(change.created)
                else { continue }
                (pair.createRevision, pair.modRevision, pair.version) = (change.created, revision.main, change.version)
                (pair.value, pair.lease) = (Array("lost in a salvage".utf8), change.lease)
            }
            if served.insert(change.key).inserted { found.append((key, pair.encoded().array)) }
        }
        return found
    }

    /// Rows for the buckets that lack some, each with a sentence for the operator. Authentication fails closed, and no key outlives its lease.
    func replacements(in incomplete: [String]) -> [(bucket: Bucket, key: [UInt8], value: [UInt8], note: String)] {
        let all: [Setting] = settings
        func has(_ bucket: Bucket, _ key: [UInt8]) -> Bool { all.contains { $0.bucket == bucket && $0.key == key } }
        var found: [(bucket: Bucket, key: [UInt8], value: [UInt8], note: String)] = []
        let enabled: [UInt8] = Array("authEnabled".utf8)
        if incomplete.contains(Bucket.auth.name), !has(.auth, enabled), has(.authUsers, Array("root".utf8)) {
            found.append(
                (.auth, enabled, [1], "the record of whether authentication was on is lost, so it is on now; etcdctl auth disable turns it off"))
        }
        guard incomplete.contains(Bucket.lease.name) else { return found }
        let known: Set<[UInt8]> = Set(all.filter { $0.bucket == .lease }.map(\.key))
        for id in Set(latestChanges { _ in true }.values.map(\.change.lease)).ordered() where id != 0 {
            let key: [UInt8] = (0..<8).map { UInt8(truncatingIfNeeded: id >> (56 - 8 * $0)) }
            guard !known.contains(key) else { continue }
            let lease: Leasepb.Lease = .with { ($0.id, $0.ttl) = (id, Self.leaseSeconds) }
            found.append(
                (.lease, key, lease.encoded().array, "the time to live of lease \(String(id, radix: 16)) is lost, and is \(lease.ttl) s now"))
        }
        return found
    }
}
