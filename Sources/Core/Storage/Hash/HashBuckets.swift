import EtcdBase

/// The checksum over all buckets, in slices: Maintenance.Hash (formats.md §5.2) or what `etcdutl snapshot status` prints for a
/// snapshot made now (§5.3). Background thread. Pending batches must be committed before the first slice, and no compaction may
/// run meanwhile.
///
/// The result shows the store at the time of the first slice: the rows up to the last one at that time, and the other buckets as
/// they were then.
package struct HashBuckets: Sendable {
    private let leavesOutLogPosition: Bool
    private var phase = Phase.start
    package private(set) var hash: UInt32 = 0
    /// Entries of all buckets.
    package private(set) var entries = 0
    /// Main revision of the last row; 0 without rows.
    package private(set) var revision: Int64 = 0

    private enum Phase: Sendable {
        case start
        case rows(next: Revision, last: Revision, rest: CRC32C.Part)
        case done
    }

    /// `leavingOutLogPosition`: as Maintenance.Hash does, so that members at different log positions agree.
    package init(leavingOutLogPosition: Bool) { leavesOutLogPosition = leavingOutLogPosition }

    package mutating func step(_ writer: BackendWriter, budgetRows: Int = 10_000) throws(BackendError) -> JobProgress {
        precondition(budgetRows > 0)
        switch phase {
        case .start:
            hash = try sum(of: Bucket.allCases.filter { $0.rawValue < Bucket.key.rawValue }, writer).checksum(continuing: 0)
            hash = CRC32C.checksum(continuing: hash, Array(Bucket.key.name.utf8).rawSpan)
            let last = try writer.lastRow()
            revision = last?.main ?? 0
            // Go members have no bucket of v2 keys, and a snapshot file has that bucket only if there are such keys.
            let hasV2Keys = leavesOutLogPosition ? false : try writer.scan { !$0.scan(.v2) { _, _ in false } }
            let rest = try sum(of: Bucket.allCases.filter { $0.rawValue > Bucket.key.rawValue && (hasV2Keys || $0 != .v2) }, writer)
            phase = .rows(next: .least, last: last ?? .least, rest: rest)
            return .more
        case .rows(let next, let last, let rest):
            guard let following = try addRows(writer, from: next, through: last, budget: budgetRows) else {
                hash = rest.checksum(continuing: hash)
                phase = .done
                return .done
            }
            phase = .rows(next: following, last: last, rest: rest)
            return .more
        case .done: return .done
        }
    }

    /// Returns the revision to continue from, nil at the end.
    private mutating func addRows(
        _ writer: BackendWriter, from start: Revision, through last: Revision, budget: Int
    ) throws(BackendError) -> Revision? {
        var sum = hash
        var (count, cost) = (0, 0)
        var following: Revision?
        let end = Revision(main: last.main, sub: last.sub + 1)
        _ = try writer.scan { reader in
            reader.scanRows(from: start, before: end, .verified) { row, isTombstone, bytes, long in
                guard cost < budget else {
                    following = row
                    return false
                }
                count += 1
                cost += HashRows.cost(of: bytes)
                sum = HashRows.sum(sum, row, isTombstone, bytes, long)
                return true
            }
        }
        hash = sum
        entries += count
        return following
    }

    /// Also counts the entries.
    private mutating func sum(of buckets: [Bucket], _ writer: BackendWriter) throws(BackendError) -> CRC32C.Part {
        var (sum, byteCount) = (UInt32(0), 0)
        func add(_ bytes: RawSpan) { (sum, byteCount) = (CRC32C.checksum(continuing: sum, bytes), byteCount + bytes.byteCount) }
        for bucket in buckets {
            add(Array(bucket.name.utf8).rawSpan)
            try writer.readBucket(bucket) { key, value in
                guard bucket != .meta || !isLeftOut(bucket, key.array) else { return }
                add(key)
                add(value)
                entries += 1
            }
        }
        return CRC32C.Part(sum: sum, byteCount: byteCount)
    }

    private func isLeftOut(_ bucket: Bucket, _ key: [UInt8]) -> Bool {
        guard leavesOutLogPosition, bucket == .meta else { return false }
        return key == MetaKey.consistentIndex.bytes || key == MetaKey.term.bytes || key == MetaKey.heldAlarms.bytes
    }
}
