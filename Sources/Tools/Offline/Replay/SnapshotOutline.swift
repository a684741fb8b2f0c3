import EtcdBase
import EtcdSystem
import Storage

/// The few numbers by which a snapshot is compared with another one, or with recorded changes.
package struct SnapshotOutline: Sendable {
    package var revision: Int64
    /// The last entry of the log that is applied in it; 0 if it does not say.
    package var appliedIndex: Int64
    /// See `SteadyState.users`.
    package var users: Int64
    /// At its own revision, and at those that were asked for and that it still has.
    package var keys: [Int64: KeyDigest.Sum]
    /// When its oldest key without a lease was created; 0 if that is unknown.
    package var oldestLastingRevision: Int64 = 0

    /// It comes from a cluster that was restored or forced, as far as etcd-swift members have noted that.
    package var hasDescent: Bool = false
    /// The number of the data directory that it was taken from (`BoltOrigin`); nil if it does not say.
    package var origin: UInt64?
    package private(set) var memberCount: Int = 0
    /// A sample that compactions do not change. Empty if it is unknown.
    package private(set) var oldestKeys: [KeyDigest.Creation: KeyDigest.LastChange] = [:]

    private static let oldestKeysMax: Int = 1000

    /// Whether it has more than half of the oldest keys of `other`. A few are no evidence, because an application may write them again in the same way.
    /// If `other` was restored, its changes after `restoredAt` are ignored, and this snapshot may have later changes.
    package func keepsMostKeys(of other: SnapshotOutline, restoredAt: Int64? = nil) -> Bool {
        // A restore that has not raised the revision may give no useful bound.
        let bound: Int64 = restoredAt.flatMap { bound in other.oldestKeys.keys.contains { $0.revision <= bound } ? bound : nil } ?? .max
        let wanted: [KeyDigest.Creation: KeyDigest.LastChange] = other.oldestKeys.filter { $0.key.revision <= bound }
        let kept: Int = wanted.count { key, theirs in
            guard let own = oldestKeys[key] else { return false }
            return own == theirs || restoredAt != nil && (theirs.revision > bound || own.revision > theirs.revision)
        }
        return kept * 2 > wanted.count
    }

    /// Whether a key that this snapshot says existed at the revision of `earlier` is missing there.
    package func hasOldKey(unknownTo earlier: SnapshotOutline) -> Bool {
        guard let newest = earlier.oldestKeys.keys.map(\.revision).max() else { return false }
        let covered: Int64 = earlier.oldestKeys.count < Self.oldestKeysMax ? earlier.revision : newest - 1
        return oldestKeys.keys.contains { $0.revision <= covered && earlier.oldestKeys[$0] == nil }
    }

    /// For the header of an encrypted backup. It tells nothing of values.
    package var label: [String] {
        let sum: KeyDigest.Sum = keys[revision] ?? KeyDigest.Sum()
        return [revision, appliedIndex, users, Int64(sum.withoutValues), Int64(sum.lastingKeys)].map { String($0) }
    }

    package init?(label: [String]) {
        let numbers: [Int64] = label.compactMap { Int64($0) }
        guard numbers.count == 5, let checksum = UInt32(exactly: numbers[3]), numbers.allSatisfy({ $0 >= 0 }) else { return nil }
        let sum: KeyDigest.Sum = KeyDigest.Sum(withoutValues: checksum, lastingKeys: Int(numbers[4]))
        self.init(revision: numbers[0], appliedIndex: numbers[1], users: numbers[2], keys: [numbers[0]: sum])
    }

    package init(revision: Int64, appliedIndex: Int64, users: Int64, keys: [Int64: KeyDigest.Sum]) {
        (self.revision, self.appliedIndex, self.users, self.keys) = (revision, appliedIndex, users, keys)
    }

    /// Reads all rows once.
    package init(_ snapshot: String, alsoAt earlier: [Int64] = []) throws(ToolError) {
        do {
            let reader = try BoltReader(snapshot)
            let meta = try reader.entries(of: .meta)
            let compacted = [MetaKey.finishedCompactRevision, .scheduledCompactRevision].compactMap { $0.revision(in: meta) }.max() ?? 0
            var wanted = earlier.filter { $0 >= compacted }.ordered()[...]
            var (digest, keys, revision) = (KeyDigest(), [Int64: KeyDigest.Sum](), max(1, compacted))
            try reader.forEachEntry(of: Array(Bucket.key.name.utf8)) { key, value in
                guard let (row, isTombstone) = RevisionKey.decode(key) else { throw ToolError("the snapshot has a row without a revision") }
                while let next = wanted.first, next < row.main { keys[wanted.removeFirst()] = digest.sum }
                revision = max(revision, row.main)
                try digest.apply(row: value, isDeletion: isTombstone)
            }
            for next in wanted + [revision] where next <= revision { keys[next] = digest.sum }
            let index = Int64(clamping: BoltReader.number(meta[MetaKey.consistentIndex.bytes]))
            self.init(revision: revision, appliedIndex: index, users: try reader.users(), keys: keys)
            oldestLastingRevision = digest.oldestLastingRevision ?? 0
            (oldestKeys, memberCount) = (digest.oldest(Self.oldestKeysMax), try reader.entries(of: .members).count)
            let note: [UInt8] = try FileDescriptor(snapshot).bytes(BoltDescent.byteCount, at: BoltDescent.offset)
            hasDescent = BoltDescent.descent(in: note.rawSpan) != nil
            origin = try BoltOrigin.number(inFile: snapshot)
        } catch { throw ToolError("\(error)") }
    }
}

extension MetaKey {
    /// The revision that this key has among the rows of the bucket `meta`.
    func revision(in meta: [[UInt8]: [UInt8]]) -> Int64? { meta[bytes].flatMap { RevisionKey.decode($0.rawSpan)?.revision.main } }
}

extension BoltReader {
    func forEachEntry(of name: [UInt8], _ body: (RawSpan, RawSpan) throws -> Void) throws {
        guard let bucket = try buckets().first(where: { $0.name == name }) else { return }
        var cursor = cursor(over: bucket)
        while try cursor.next() { try body(cursor.key, cursor.value) }
    }

    package func entries(of bucket: Bucket) throws -> [[UInt8]: [UInt8]] {
        var entries: [[UInt8]: [UInt8]] = [:]
        try forEachEntry(of: Array(bucket.name.utf8)) { entries[$0.array] = $1.array }
        return entries
    }

    /// See `SteadyState.users`.
    func users() throws -> Int64 {
        let rows = try entries(of: .auth)
        return SteadyState.users(revision: Self.number(rows[Array("authRevision".utf8)]), isEnabled: rows[Array("authEnabled".utf8)] == [1])
    }

    fileprivate static func number(_ row: [UInt8]?) -> UInt64 { (row ?? []).suffix(8).reduce(0) { $0 << 8 | UInt64($1) } }
}
