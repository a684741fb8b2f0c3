import EtcdBase

/// What was found in a damaged store, and what is known to be missing.
package struct SalvageReport: Sendable {
    /// A row whose value is not what was written.
    package struct Damaged: Sendable {
        package var key: [UInt8]
        /// Its first bytes, as they are now.
        package var valueStart: [UInt8]
        /// The revision of an intact change that has replaced it, if that is certain.
        package var replacedAt: Int64?

        /// Nil: it is not of bucket `key`.
        package var revision: Int64? { RevisionKey.decode(key.rawSpan)?.revision.main }
    }

    package struct Incomplete: Sendable {
        package var bucket: String
        package var found: Int
        package var expected: Int
    }

    /// Rows of bucket `key`.
    package var changes: Int
    package var lastRevision: Int64
    package var missing: [ClosedRange<Int64>]
    package var damaged: [Damaged] = []
    package var incomplete: [Incomplete] = []
    /// Without them, rows that were deleted or replaced may be among those that were found.
    package var knowsFreePages: Bool
    /// From this byte on nothing could be read from the disk.
    package var unreadableFrom: Int?
    /// The keys of rows in the file that only stand for damaged changes. They have to go once the log is replayed.
    package var standIns: [[UInt8]] = []
    /// What was written in place of other rows, for the operator.
    package var repairs: [String] = []
    /// `incomplete` has every bucket that lacks rows.
    var knowsAllCounts: Bool = false

    /// The revision from which on every read gives the right answer; 0 if nothing is lost. Nil: present data may be lost.
    package var intactFrom: Int64? {
        let successors: [Int64] = damaged.compactMap(\.replacedAt)
        let lacking: Int = incomplete.reduce(0) { $0 &+ $1.expected &- $1.found }
        guard knowsFreePages, knowsAllCounts, unreadableFrom == nil, successors.count == damaged.count, lacking == damaged.count else { return nil }
        return successors.max() ?? 0
    }

    /// Writes what is intact in the store at `path` into the file of a snapshot, without its digest. No process may have the store open.
    /// `checkpoints`: bbolt files that may have the damaged rows.
    package static func salvage(_ path: String, to output: String, with checkpoints: [String]) throws(BackendError) -> SalvageReport {
        try LMDBFile(path).salvage(to: output, with: checkpoints)
    }

    /// Copies a salvaged file. In one bucket the rows with the keys `without` are left out, and those of `last` follow the others.
    package static func copy(
        _ path: String, to output: String, changing changed: Bucket, without: Set<[UInt8]>, last: [(key: [UInt8], value: [UInt8])] = []
    ) throws {
        let reader: BoltReader = try BoltReader(path)
        try BoltBuilder.write(to: try BoltFile(output)) { builder in
            for bucket in try reader.buckets() {
                var cursor: BoltCursor = reader.cursor(over: bucket)
                let isChanged: Bool = bucket.text == changed.name
                while try cursor.next() { if !isChanged || !without.contains(cursor.key.array) { try builder.add(cursor.key, cursor.value) } }
                for (key, value) in isChanged ? last : [] { try builder.add(key.rawSpan, value.rawSpan) }
                try builder.endBucket(named: Array(bucket.text.utf8))
            }
        }
    }
}
