import EtcdBase
import Glibc
import Synchronization

/// Closes the descriptor of a database file.
package typealias FileCloser = @Sendable (Int32) -> Void

package let closeFile: FileCloser = { _ = close($0) }

/// The storage engine. Two threads share this handle: the replica thread's `Backend` reads, the background thread's
/// `BackendWriter` writes.
package enum Engine: Sendable {
    case lmdb(LMDBStore)
    case memory(MemoryDisk)

    /// Opens the store at `path` (the file `lmdb` in the member's `snap` directory), or creates an empty one. `mapBytes` limits
    /// its size until `BackendWriter.enlargeMap`. It costs only address space. `closer` closes the file, which another
    /// may have replaced by then.
    ///
    /// A store of the format before, or with larger pages, is converted, which takes as much space on the disk as its data. `report` gets the percentage that is done.
    /// `receiver` gets the rows while the file is checked, and the engine keeps it for `takeReceiver`.
    package static func open(
        path: String, mapBytes: Int, closingBy closer: @escaping FileCloser = closeFile, receiver: (any RowReceiver)? = nil,
        converting report: (_ percent: Int) -> Void = { _ in }
    ) throws(BackendError) -> Engine {
        let environment = try LMDBEnvironment(path: path, mapBytes: mapBytes, closingBy: closer, receiver: receiver)
        if environment.hasSums, environment.pageBytes != LMDBFormat.pageBytes { return .lmdb(LMDBStore(try environment.converted { _ in })) }
        return .lmdb(environment.hasSums ? LMDBStore(environment, receiver: receiver) : LMDBStore(try environment.converted(report)))
    }

    /// The receiver with which the store was opened. Nil the second time.
    package func takeReceiver() -> (any RowReceiver)? {
        switch self {
        case .lmdb(let store): store.receiver.withLock { $0.take() }
        case .memory: nil
        }
    }

    /// Opens a store that this process has just imported, without a look at each of its pages. A member checks it at its start.
    package static func open(imported path: String, mapBytes: Int) throws(BackendError) -> Engine {
        .lmdb(LMDBStore(try LMDBEnvironment(path: path, mapBytes: mapBytes, isChecked: true)))
    }

    /// Opens a store whose import has omitted the long rows.
    package static func open(withoutLongRows path: String, receiver: any RowReceiver) throws(BackendError) -> Engine {
        // Nothing is written, so that any map is large enough.
        .lmdb(LMDBStore(try LMDBEnvironment(path: path, mapBytes: 1 << 20, receiver: receiver, verifiedBytesMax: 0), receiver: receiver))
    }

    /// Opens the store at `path` to read it, while a member may be running on it.
    package static func open(reading path: String) throws(BackendError) -> Engine { .lmdb(LMDBStore(try LMDBEnvironment(reading: path))) }

    /// Whether a file that begins with these bytes is a store of this program, and no bbolt file.
    package static func isStore(beginningWith start: RawSpan) -> Bool {
        start.byteCount >= LMDBFormat.pageBytes && LMDBMeta(start, page: 0).magic == LMDBMeta.magic
    }

    /// The same for the file at `path`. False if it cannot be read.
    package static func isStore(at path: String) -> Bool {
        let descriptor = unsafe Glibc.open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        var start = [UInt8](repeating: 0, count: LMDBFormat.pageBytes)
        return unsafe pread(descriptor, &start, LMDBFormat.pageBytes, 0) == LMDBFormat.pageBytes && isStore(beginningWith: start.rawSpan)
    }

    /// Removes the store's pages from this process's resident memory, after a scan of everything. Any thread.
    package func trimResident() {
        switch self {
        case .lmdb(let store): store.environment.trimResident()
        case .memory: break
        }
    }

    /// Its long rows were too many to be read when it was opened. `RowScrub` should follow.
    var hasUnverifiedRows: Bool { if case .lmdb(let store) = self { store.environment.hasUnverifiedRows } else { false } }

    /// For messages.
    var path: String {
        switch self {
        case .lmdb(let store): store.environment.path
        case .memory: "the store in memory"
        }
    }

    /// The log position that the store reflects. Reads bucket `meta` alone, while a new `Backend` checks all of them but `key`.
    package func appliedIndex() throws(BackendError) -> LogIndex {
        let damage = BackendDamage()
        let reader = try makeReader(noting: damage)
        // A look-up does not find a key that damage has made another one.
        _ = reader.scan(.meta) { _, _ in true }
        let index = LogIndex(Backend.number(.consistentIndex, in: reader))
        if let fault = damage.fault { throw fault }
        return index
    }

    func makeReader(noting damage: BackendDamage) throws(BackendError) -> EngineReader {
        switch self {
        case .lmdb(let store): .lmdb(try LMDBReader(store.environment, noting: damage))
        case .memory(let disk): .memory(MemoryReader(disk))
        }
    }
}

/// The store's open LMDB file, shared by all its users. A defragmentation replaces the file.
package final class LMDBStore: Sendable {
    private let current: Mutex<LMDBEnvironment>
    fileprivate let receiver: Mutex<(any RowReceiver)?>
    /// What the last compaction has left, ascending.
    let keptRows = Mutex<[KeptRows]>([])

    init(_ environment: LMDBEnvironment, receiver: (any RowReceiver)? = nil) {
        current = Mutex(environment)
        self.receiver = Mutex(receiver)
    }

    var environment: LMDBEnvironment { current.withLock { $0 } }

    /// From now on new readers use `successor`, and existing ones change to it when they renew.
    func replace(by successor: LMDBEnvironment) {
        environment.successor.withLock { $0 = successor }
        current.withLock { $0 = successor }
    }
}

/// Sizes of the store in bytes.
struct EngineUsage: Sendable {
    /// Size on disk.
    var size: Int64
    /// The part of `inUse` that etcd would not need: about the pages of a store without keys, and what long rows take beyond their bytes.
    var overhead: Int64
    /// The part of it that holds data.
    var inUse: Int64
}

/// A consistent view of the data that was committed when the reader was made or last renewed. One thread uses it at a time.
///
/// A read that fails because the store is damaged returns no row, and its `BackendDamage` holds the reason from then on.
enum EngineReader: ~Copyable {
    case lmdb(LMDBReader)
    case memory(MemoryReader)

    @_lifetime(borrow self)
    func row(at revision: Revision) -> RawSpan? {
        switch self {
        case .lmdb(let reader):
            let row = reader.row(at: revision)
            return unsafe _overrideLifetime(row, borrowing: self)
        case .memory(let reader):
            let row = reader.row(at: revision)
            return unsafe _overrideLifetime(row, borrowing: self)
        }
    }

    func appendRow(at revision: Revision, field: UInt8, to out: inout ByteBuffer) -> Bool {
        switch self {
        case .lmdb(let reader): return reader.appendRow(at: revision, field: field, to: &out)
        case .memory(let reader): return out.append(row: reader.row(at: revision), field: field)
        }
    }

    func rowLength(at revision: Revision) -> Int? {
        switch self {
        case .lmdb(let reader): reader.rowLength(at: revision)
        case .memory(let reader): reader.rowLength(at: revision)
        }
    }

    @_lifetime(borrow self)
    func outline(at revision: Revision, _ long: inout LongRow?) -> RawSpan? {
        switch self {
        case .lmdb(let reader):
            let row = reader.outline(at: revision, &long)
            return unsafe _overrideLifetime(row, borrowing: self)
        case .memory(let reader):
            let row = reader.row(at: revision)
            return unsafe _overrideLifetime(row, borrowing: self)
        }
    }

    var isReadingFromDisk: Bool {
        switch self {
        case .lmdb(let reader): reader.isReadingFromDisk
        case .memory: false
        }
    }

    func expectRow(at revision: Revision) -> Int {
        switch self {
        case .lmdb(let reader): reader.expectRow(at: revision)
        case .memory: 0
        }
    }

    /// Rows from `start` before `end`, ascending, until `body` returns false; then the result is false.
    func scanRows(
        from start: Revision, before end: Revision, _ extent: RowExtent, _ body: (Revision, _ tombstone: Bool, RawSpan, LongRow?) -> Bool
    ) -> Bool {
        switch self {
        case .lmdb(let reader): reader.scanRows(from: start, before: end, extent, body)
        case .memory(let reader): reader.scanRows(from: start, before: end) { body($0, $1, $2, nil) }
        }
    }

    func value(_ bucket: Bucket, key: RawSpan) -> [UInt8]? {
        switch self {
        case .lmdb(let reader): reader.value(bucket, key: key)
        case .memory(let reader): reader.value(bucket, key: key)
        }
    }

    /// Keys and values of a bucket other than `key`, ascending, until `body` returns false; then the result is false.
    func scan(_ bucket: Bucket, _ body: (RawSpan, RawSpan) -> Bool) -> Bool {
        switch self {
        case .lmdb(let reader): reader.scan(bucket, body)
        case .memory(let reader): reader.scan(bucket, body)
        }
    }

    mutating func renew() {
        switch consume self {
        case .lmdb(let reader):
            self = .lmdb(reader.renewed())
        case .memory(var reader):
            reader.renew()
            self = .memory(reader)
        }
    }

    /// Read transactions on the store now.
    var openReaders: Int {
        switch self {
        case .lmdb(let reader): reader.openReaders
        case .memory: 1
        }
    }

    var usage: EngineUsage {
        switch self {
        case .lmdb(let reader): reader.usage
        case .memory(let reader): reader.usage
        }
    }

    /// Reads all buckets but `key`. Only this finds out about a key that damage has made another one: look-ups do not find it.
    func checkBuckets() {
        switch self {
        case .lmdb(let reader): for bucket in Bucket.allCases where bucket != .key { _ = reader.scan(bucket) { _, _ in true } }
        case .memory: break
        }
    }

    /// How many rows bucket `key` has.
    var rowCount: Int {
        switch self {
        case .lmdb(let reader): reader.count(of: .key)
        case .memory(let reader): reader.rowCount
        }
    }

    /// Revision of the last row of bucket `key`.
    var lastRow: Revision? {
        switch self {
        case .lmdb(let reader): reader.lastRow
        case .memory(let reader): reader.lastRow
        }
    }

    /// Tells the system whether to read ahead.
    func expectScan(_ isScan: Bool) {
        switch self {
        case .lmdb(let reader): reader.expectScan(isScan)
        case .memory: break
        }
    }
}
