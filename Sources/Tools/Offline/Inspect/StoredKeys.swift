import CommandLine
import EtcdBase
import EtcdSystem
import EtcdWire
import Storage
import TextFormats

/// The keys of a snapshot, a backup, a database file or a stopped member, ours or Go's, at any revision that it keeps. Nothing is changed.
///
/// There is no index. A question reads all rows once and keeps a small record of each key that it is about; values are read again when they are
/// wanted. An answer is given only after that pass, so never from a file that turns out to be damaged.
package final class StoredKeys {
    /// One change of a key, without the key and the value.
    package struct Change {
        package let revision: Int64
        package let createRevision: Int64
        /// 0 for a deletion.
        package let version: Int64
        package let lease: Int64
        let row: Row
        fileprivate let valueCount: UInt32

        package var isDeletion: Bool { !row.exists }
        package var valueBytes: Int { Int(valueCount) }
    }

    /// Where the row of a key is in the file. A deletion has none.
    struct Row {
        var place = 0
        var count: UInt32 = 0

        var exists: Bool { count > 0 }
    }

    package let files: StoredFiles
    package private(set) var revision: Int64 = 1
    /// The oldest revision that can be read; 0 if nothing was compacted.
    package private(set) var compactRevision: Int64 = 0
    /// The last entry of the log that the stored database reflects; the keys may be newer.
    package private(set) var appliedIndex = LogIndex.zero
    package private(set) var appliedTerm = Term.zero

    package let database: StoredDatabase
    /// The user's file, which is `database` unless a log was applied.
    let stored: StoredDatabase
    private let opened: OpenedDatabase
    private let digest: DigestCheck?
    private var digestThread: HelperThread?

    package convenience init(path: String, identityPath: String?) throws(ToolError) {
        try self.init(try StoredFiles(path, logFlag: nil), identityPath: identityPath)
    }

    /// `timeout`: how long to wait for a member that is still stopping. The caller has to show the user the `findings`.
    package init(
        _ files: StoredFiles, identityPath: String?, checksDigest: Bool = true, appliesLog: Bool = true, timeout: Interval = .zero
    ) throws(ToolError) {
        self.files = files
        let opened = try OpenedDatabase(files, identityPath: identityPath, timeout: timeout)
        self.opened = opened
        do { stored = try opened.stored.get() } catch { throw Self.explain(error, opened) }
        if checksDigest, stored.hasOddEnd { throw .lostDigest(files.path) }
        var current = opened.file.path
        do { if appliesLog { current = try opened.current() } } catch { opened.goOnWithoutLog(after: error) }
        do { database = current == opened.file.path ? stored : try StoredDatabase(current, timeout: .zero) } catch {
            throw Self.explain(error, opened)
        }
        digest = checksDigest && stored.hasDigest ? try DigestCheck(of: SnapshotInput(opened.file.path)) : nil
        if let digest { digestThread = HelperThread { digest.run() } }
        do { try readPosition() } catch { throw Self.explain(error, opened) }
    }

    package var findings: LogFindings { opened.findings }

    deinit {
        digest?.stop()
        digestThread = nil
    }

    private func readPosition() throws {
        (appliedIndex, appliedTerm, _) = try stored.position()
        compactRevision = try database.position().compactRevision
        let last = try database.lastKey(of: .key).flatMap { RevisionKey.decode($0.rawSpan) }
        revision = max(1, compactRevision, last?.revision.main ?? 1)
    }

    /// Calls `body` with the keys that exist at a revision, ascending. `key` and `end` are those of etcd's range; revision 0 is the latest.
    package func forEach(
        key: [UInt8], end: [UInt8], at revision: Int64, _ body: (Mvccpb.KeyValue) throws(ToolError) -> Void
    ) throws(ToolError) {
        try forEach(KeySelection(key: key, end: end), at: revision) { _, change throws(ToolError) in
            if let pair = try pair(in: change.row) { try body(pair) }
            return true
        }
    }

    /// The same without values, until `body` returns false.
    package func forEach(_ keys: KeySelection, at revision: Int64, _ body: ([UInt8], Change) throws(ToolError) -> Bool) throws(ToolError) {
        var catalog = KeyCatalog()
        var latest: [Change] = reservedForKeys()
        try scan(keys, through: revision) { key, change, _ in
            let number = catalog.number(of: key)
            if number == latest.count { latest.append(change) } else { latest[number] = change }
        }
        catalog.seal()
        for number in catalog.sorted(where: { !latest[$0].isDeletion }) {
            guard try body(catalog.key(Int(number)).array, latest[Int(number)]) else { return }
        }
    }

    /// Calls `body` with the changes that are kept up to a revision, oldest first, until it returns false.
    package func forEachChange(
        _ keys: KeySelection, through revision: Int64, limit: Int, _ body: ([UInt8], Change) throws(ToolError) -> Bool
    ) throws(ToolError) {
        var catalog = KeyCatalog()
        var changes: [(key: Int, change: Change)] = reservedForKeys()
        try scan(keys, through: revision) { key, change, _ in if changes.count < limit { changes.append((catalog.number(of: key), change)) } }
        for (number, change) in changes {
            guard try body(catalog.key(number).array, change) else { return }
        }
    }

    package func value(of change: Change) throws(ToolError) -> [UInt8] { try pair(in: change.row)?.value ?? [] }

    func pair(in row: Row) throws(ToolError) -> Mvccpb.KeyValue? {
        guard row.exists else { return nil }
        do { return try Mvccpb.KeyValue(decoding: database.value(at: row.place, count: Int(row.count))) } catch {
            throw Self.explain(error, opened)
        }
    }

    /// The revision that is meant by `wanted`, where 0 is the latest. Throws if the keys at it are not known.
    package func kept(_ wanted: Int64) throws(ToolError) -> Int64 {
        guard wanted != 0 else { return revision }
        guard wanted > 0, wanted >= compactRevision, wanted <= revision else {
            let reason = wanted < 0 ? "is negative" : wanted > revision ? "is a future revision" : "has been compacted"
            throw ToolError("revision \(wanted) \(reason): \(files.path) keeps revisions \(max(1, compactRevision)) to \(revision)")
        }
        return wanted
    }

    /// Calls `body` with the key, the change and the value of each row up to a revision, oldest first. Damage may show only after the last call.
    package func scan(_ keys: KeySelection, through wanted: Int64, _ body: (RawSpan, Change, RawSpan) -> Void) throws(ToolError) {
        let last = try kept(wanted)
        var progress = ScanProgress(total: database.byteCount)
        defer { progress.end() }
        try read(.key) { name, row, place in
            guard let (revision, isDeletion) = RevisionKey.decode(name), let view = try? Mvccpb.KeyValue.View(decoding: row) else {
                throw ToolError("\(files.path) is damaged: the row at byte \(place) is not a valid change of a key; use another copy")
            }
            progress.add(row.byteCount)
            // A restore with --bump-revision adds a row without a key.
            guard revision.main <= last, !view.key.isEmpty, keys.contains(row.subscripted(view.key)) else { return }
            let change = Change(
                revision: revision.main, createRevision: view.createRevision, version: view.version, lease: view.lease,
                row: isDeletion ? Row() : Row(place: place, count: UInt32(row.byteCount)), valueCount: view.value.length)
            body(row.subscripted(view.key), change, row.subscripted(view.value))
        }
    }

    /// Scans a bucket, and then waits for the comparison of the file with its digest.
    package func read(_ bucket: Bucket, _ body: LMDBFileReader.Visitor) throws(ToolError) {
        do { try database.scan(bucket, body) } catch { throw Self.explain(error, opened) }
        digestThread = nil
        guard digest?.fault == nil else { throw .wrongDigest(files.path) }
    }

    /// An empty array for a record of each key. Room that is never written is not resident, while an array that grows is there twice for a moment.
    func reservedForKeys<Record>() -> [Record] {
        var records: [Record] = []
        records.reserveCapacity(min(database.byteCount / 40, 4 << 20))
        return records
    }

    private static func explain(_ error: any Error, _ opened: OpenedDatabase) -> ToolError {
        guard let damage = (error as? BackendError)?.damage else { return ToolError(opened.naming("\(error)")) }
        return ToolError(
            opened.naming("\(opened.file.path) is damaged: \(damage). In its data directory, etcdutl snapshot salvage saves what is intact"))
    }
}

/// A progress bar that appears only when a scan has turned out to be long.
private struct ScanProgress {
    let total: Int
    private var done = 0
    private var nextLook = 0
    private var bar = ProgressBar("reading")
    private let shownFrom = Clock.now + .milliseconds(500)

    init(total: Int) { self.total = total }

    mutating func add(_ bytes: Int) {
        done += bytes
        guard done >= nextLook else { return }
        nextLook = done + 1 << 20
        if Clock.now >= shownFrom { bar.update(done, of: total) { GoText.size(UInt64($0)) } }
    }

    /// The file has more bytes than its rows.
    mutating func end() { if Clock.now >= shownFrom { bar.finish(total, of: total) { GoText.size(UInt64($0)) } } }
}
