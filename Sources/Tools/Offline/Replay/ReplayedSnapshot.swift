import EtcdBase
import EtcdSystem
import EtcdWire
import Storage

/// Writes the snapshot of a later revision: the rows of an earlier snapshot, then those of a `ChangeReplay` under their own revisions. No member runs
/// meanwhile, so no lease expires and nothing else takes a revision. Decides which rows a compaction has removed, and which leases there are.
///
/// The rows are read three times: to survey them, to lay the pages out, and to write them. Memory: an entry for each key, and a byte for each row.
/// The file names no origin (`BoltOrigin`), since its position in the log is that of the earlier snapshot.
package final class ReplayedSnapshot {
    /// −1 when nothing was ever compacted.
    package private(set) var compactRevision: Int64 = -1
    /// Those that have keys and ended before their TTL could be asked for. They get `unknownLeaseSeconds`.
    package private(set) var unknownLeases: [Int64] = []
    package static let unknownLeaseSeconds: Int64 = 60
    package private(set) var finding = RecordedStates.Finding()

    private let reader: BoltReader
    private let changes: ChangeReplay
    private let progress: (Int, Int) -> Void
    /// The buckets that are changed, by their names.
    private var edited: [[UInt8]: [[UInt8]: [UInt8]]] = [:]
    private var isDropped: [Bool] = []
    private var rowsRead = 0
    private static let (keys, leases, meta) = (Array(Bucket.key.name.utf8), Array(Bucket.lease.name.utf8), Array(Bucket.meta.name.utf8))

    /// Compacts to that revision, unless the snapshot is compacted further. `progress` receives the rows read, and how many it will be or 0.
    package init(
        _ snapshot: String, _ changes: ChangeReplay, for goal: RecordedStates.Goal, compactedTo compaction: Int64, to path: String,
        progress: @escaping (Int, Int) -> Void
    ) throws(ToolError) {
        (self.changes, self.progress) = (changes, progress)
        do throws(BoltError) { reader = try BoltReader(snapshot) } catch { throw ToolError("\(error)") }
        do {
            edited = [Self.leases: try reader.entries(of: .lease), Self.meta: try reader.entries(of: .meta)]
            try replaceLeases(for: goal)
            addLeases(try survey(compactingTo: compaction))
            let output = try DigestedOutput(path)
            try BoltBuilder.write(to: output, fill)
            try output.finish()
        } catch { throw ToolError("\(error)") }
    }

    private func forEachRow(_ body: (Revision, _ isTombstone: Bool, RawSpan) throws -> Void) throws {
        var latest = max(1, compaction(.finishedCompactRevision), compaction(.scheduledCompactRevision))
        try reader.forEachEntry(of: Self.keys) { key, value in
            guard let (row, isTombstone) = RevisionKey.decode(key) else { throw ToolError("the snapshot has a row without a revision") }
            latest = max(latest, row.main)
            count()
            try body(row, isTombstone, value)
        }
        guard latest == changes.base else {
            throw ToolError("the snapshot ends at revision \(latest), and its name says \(changes.base)")
        }
        try changes.forEachRow { row, isTombstone, value in
            count()
            try body(row, isTombstone, value)
        }
    }

    private func count() {
        rowsRead += 1
        if rowsRead % 4096 == 0 { progress(rowsRead, isDropped.count * 3) }
    }

    private func compaction(_ key: MetaKey) -> Int64 { key.revision(in: edited[Self.meta] ?? [:]) ?? -1 }

    /// Marks the rows that the compaction removes (formats.md §4.5). Returns the leases that have keys at the last revision.
    private func survey(compactingTo wanted: Int64) throws -> Set<Int64> {
        let finished = compaction(.finishedCompactRevision)
        compactRevision = max(finished, compaction(.scheduledCompactRevision), wanted > 0 ? wanted : -1)
        let limit = compactRevision > finished ? compactRevision : -1
        // For each key: its last row up to the compaction or −1, and the lease of its very last row.
        var lasts: [[UInt8]: (row: Int, lease: Int64)] = [:]
        var isDropped: [Bool] = []
        try forEachRow { row, isTombstone, value in
            let view = try Mvccpb.KeyValue.View(decoding: value)
            let key = value.subscripted(view.key).array
            if row.main <= limit {
                if let earlier = lasts.updateValue((isDropped.count, view.lease), forKey: key) { isDropped[earlier.row] = true }
            } else {
                lasts[key] = view.lease == 0 ? nil : (-1, view.lease)
            }
            isDropped.append(isTombstone && row.main < limit)
        }
        self.isDropped = isDropped
        return Set(lasts.values.lazy.map(\.lease)).subtracting([0])
    }

    private func replaceLeases(for goal: RecordedStates.Goal) throws {
        let stored = try (edited[Self.leases] ?? [:]).values.map { try Leasepb.Lease(decoding: $0.rawSpan) }
        var states = changes.states
        states.add(leases: Dictionary(stored.map { ($0.id, $0.ttl) }) { $1 })
        finding = states.finding(for: goal, at: changes.revision, base: changes.base, users: try reader.users())
        guard let leases = finding.leases else { return }
        for lease in stored where leases[lease.id] == nil { edited[Self.leases]?[Self.key(ofLease: lease.id)] = nil }
        for (id, seconds) in leases { set(lease: id, seconds: seconds) }
    }

    private func addLeases(_ attached: Set<Int64>) {
        for id in attached.ordered() where !finding.hasExactLeases || seconds(ofLease: id) == nil {
            let known = changes.leaseSeconds[id] ?? seconds(ofLease: id)
            if known == nil { unknownLeases.append(id) }
            set(lease: id, seconds: known ?? Self.unknownLeaseSeconds)
        }
    }

    private static func key(ofLease id: Int64) -> [UInt8] { (0..<8).map { UInt8(truncatingIfNeeded: id >> (56 - 8 * $0)) } }

    private func seconds(ofLease id: Int64) -> Int64? {
        edited[Self.leases]?[Self.key(ofLease: id)].flatMap { try? Leasepb.Lease(decoding: $0.rawSpan) }?.ttl
    }

    /// A row that has this TTL stays, with the remaining time that it may have.
    private func set(lease id: Int64, seconds: Int64) {
        guard self.seconds(ofLease: id) != seconds else { return }
        edited[Self.leases]?[Self.key(ofLease: id)] = Leasepb.Lease.with { ($0.id, $0.ttl) = (id, seconds) }.encoded().array
    }

    private func fill(_ builder: inout BoltBuilder) throws {
        for name in Set(try reader.buckets().map(\.name) + [Self.keys, Self.leases, Self.meta]).ordered(by: { $0.lexicographicallyPrecedes($1) }) {
            if name == Self.keys {
                try addRows(to: &builder)
            } else if var entries = edited[name] {
                if name == Self.meta, compactRevision > 0 {
                    let value = RevisionKey(Revision(main: compactRevision, sub: 0)).array
                    for key in [MetaKey.scheduledCompactRevision, .finishedCompactRevision] { entries[key.bytes] = value }
                }
                for (key, value) in entries.ordered(by: { $0.key.lexicographicallyPrecedes($1.key) }) { try builder.add(key.rawSpan, value.rawSpan) }
            } else {
                try reader.forEachEntry(of: name) { try builder.add($0, $1) }
            }
            try builder.endBucket(named: name)
        }
    }

    private func addRows(to builder: inout BoltBuilder) throws {
        var isDropped = isDropped[...]
        try forEachRow { row, isTombstone, value in
            guard isDropped.popFirst() == false else { return }
            var key = RevisionKey(row, tombstone: isTombstone)
            try key.withSpan { key throws(BackendError) in try builder.add(key, value) }
        }
    }
}

/// A snapshot file: the database, then its SHA-256 (formats.md §6).
private final class DigestedOutput: BoltOutput {
    private let file: FileDescriptor
    private var digest: SHA256? = SHA256()
    private var length = 0

    init(_ path: String) throws(FileError) { file = try FileDescriptor(path, [.write, .truncate]) }

    func write(_ bytes: RawSpan) throws(BackendError) {
        digest?.update(bytes)
        do throws(FileError) { try file.write(bytes, at: length) } catch {
            throw .system(path: file.path, operation: "writing", reason: error.reason)
        }
        length += bytes.byteCount
    }

    func end() {}

    func finish() throws(FileError) {
        let sum = digest.take()?.finalize() ?? []
        try file.write(sum.rawSpan, at: length)
        try file.sync()
    }
}
