import CEtcdSystem
import CLMDB
import EtcdBase
import Synchronization

/// The store's LMDB file: opening, checking, closing.
///
/// ```
/// main database:  "etcd store format" → `format`
///                 "etcd row pages" → how many pages the long rows take
///                 one named database for each bucket, under etcd's name for it
/// key:            the 17 or 18 bytes of RevisionKey → mvccpb.KeyValue, LMDBSum; or the head of a `LongRow`
/// other buckets:  LMDBKey → value (after the whole key, if that is longer than LMDB allows), LMDBSum
/// ```
/// Durability: a commit syncs its pages before the meta page that refers to them is written, and does not sync the meta page
/// (MDB_NOMETASYNC). A power loss can therefore undo the last commit, but never a part of it: the transaction before it stays
/// intact, because LMDB reuses none of its pages before the next sync. The log replays what was undone; before old log entries
/// are deleted, `BackendWriter.sync` makes the last commit durable too. The end of the process alone undoes nothing.
///
/// Readers: the reader table (the `-lock` file) keeps pages that a read transaction refers to from being reused. MDB_NOTLS binds
/// its slots to transactions instead of threads, so a reader may be made on one thread and used on another. Our own lock on the
/// file ensures that only one process has it open.
@safe
final class LMDBEnvironment: Sendable {
    nonisolated(unsafe) let environment: OpaquePointer
    let path: String
    /// Ours, except in a store that is not converted yet.
    let pageBytes: Int
    /// Handles of the buckets' databases, by raw value.
    let databases: [MDB_dbi]
    /// Whether each value is followed by its checksum. Only a store that is not converted yet has none.
    let hasSums: Bool
    /// Changes only in `enlargeMap`.
    let view: Mutex<View>
    /// `View.start`, for those that ask with every commit.
    let mapStart: Atomic<UInt>
    var mapBytes: Int { view.withLock(\.byteCount) }
    /// Holds the lock on the file.
    let descriptor: Int32
    let closer: FileCloser
    let rowPages: Mutex<RowPages>
    /// The sum of `LongRow.overheadBytes`. It is not stored: the check at a start finds it.
    let rowOverheadBytes: Atomic<Int>
    /// A power loss undoes no transaction up to this one.
    let durableTransaction = Atomic<UInt64>(0)
    /// Pages may have been written without a sync, and any number of them.
    private let hasUnsyncedPages = Atomic(true)
    /// The check of the file has left its long rows unread.
    let hasUnverifiedRows: Bool
    private let verifiedBytesMax: Int
    /// When a long row last came from the disk, and not from the system's cache, in nanoseconds. 0: not lately.
    let diskReadAt = Atomic<Int64>(0)
    /// Bytes of rows that scans have loaded into this process's memory since it was last trimmed.
    private let scannedBytes = Atomic(0)
    static let scannedBytesMax = 64 << 20

    /// Read transactions on the file now. A reader leaves with `.releasing`: who then sees none may remove the map.
    let openReaders = Atomic(0)

    /// The file that has replaced this one.
    let successor = Mutex<LMDBEnvironment?>(nil)

    struct View {
        /// Where the file is mapped; 0 if that could not be determined, and then no memory advice is given.
        let start: UInt
        let byteCount: Int
        let mapped: MappedFile?

        init(_ environment: OpaquePointer, _ path: String, _ descriptor: Int32, byteCount: Int, pageBytes: Int) {
            let map = unsafe pageBytes == LMDBFormat.pageBytes ? findMap(environment) : nil
            let reason = "the disk cannot read a page of the database \(path), or the file was cut off while it was in use"
            let line = LastLine.format.withLock { $0 }("\(reason); \(wayOut)")
            start = UInt(bitPattern: map)
            self.byteCount = byteCount
            mapped = unsafe map.flatMap { unsafe MappedFile($0, byteCount: byteCount, line: line, descriptor: descriptor) }
        }
    }

    /// Opens the store at `path` or creates one. `mapBytes` limits its size until the map is enlarged. The
    /// directory must exist. `besideBolt`: creates a new store even if etcd's own database is there. `name`: the path to show in
    /// errors, when the file is about to be renamed. `isChecked`: this process has just written the file itself. `receiver`: gets the rows
    /// during the check.
    convenience init(
        path: String, mapBytes: Int, besideBolt: Bool = false, shownAs name: String? = nil, isChecked: Bool = false,
        closingBy closer: @escaping FileCloser = closeFile, receiver: (any RowReceiver)? = nil, verifiedBytesMax: Int = DamageMark.verifiedBytesMax
    ) throws(BackendError) {
        precondition(mapBytes > 0)
        var file = try LMDBFile(path)
        if file.byteCount == 0, !besideBolt, let bolt = Self.boltNeighbour(of: path) {
            _ = unsafe unlink(path)
            throw .foreignBoltDatabase(path: bolt)
        }
        var findings = LMDBFile.Findings()
        if file.byteCount == 0 {
            try file.writeEmptyStore()
        } else if !isChecked, !file.hasLargerPages {
            findings = try file.checkStructure(file.latestMeta(), receiver: receiver, verifiedBytesMax: verifiedBytesMax)
        }
        // A store larger than the given map (after a lowered quota) must still be able to delete, which first needs more pages.
        let mapBytes = Swift.max(mapBytes, file.byteCount + file.byteCount / 2)
        let environment = try unsafe Self.openEnvironment(path, mapBytes: mapBytes)
        do throws(BackendError) {
            var info = unsafe MDB_envinfo()
            unsafe mdb_env_info(environment, &info)
            // Without a commit there is nothing in it: the process that made the file was ended before it could go on.
            let isNew = unsafe info.me_last_txnid == 0
            let contents = try unsafe Self.openDatabases(environment, path, isNew: isNew)
            if isNew { try LMDBFile.syncDirectory(of: path) }
            unsafe self.init(environment, name ?? path, Int(info.me_mapsize), contents, file.take(), closer, findings, verifiedBytesMax)
        } catch {
            unsafe mdb_env_close(environment)
            throw error
        }
    }

    /// Opens an existing store to read it, while another process may have it open. Read transactions are as safe as in that process, through the
    /// shared reader table.
    convenience init(reading path: String) throws(BackendError) {
        var file = try LMDBFile(reading: path)
        let isCheckable = !file.hasLargerPages
        if isCheckable { _ = try file.latestMeta() }
        // A defragmentation replaces the table first, and then the store.
        let table = Self.fileNumber(path + "-lock")
        let mapBytes = Engine.mapBytes(forFileOf: file.byteCount)
        let environment = try unsafe Self.openEnvironment(path, mapBytes: mapBytes, isReading: true)
        do throws(BackendError) {
            guard table == nil || table == Self.fileNumber(path + "-lock") else {
                throw .system(path: path, operation: "opening", reason: "the member was defragmenting it; try again")
            }
            if isCheckable { try unsafe Self.checkStructure(of: file, whileReading: environment) }
            unsafe self.init(environment, path, mapBytes, try Self.openDatabases(environment, path, isNew: false), file.take(), closeFile)
        } catch {
            unsafe mdb_env_close(environment)
            throw error
        }
    }

    /// Checks the state that a read transaction keeps, while another process writes.
    private static func checkStructure(of file: borrowing LMDBFile, whileReading environment: OpaquePointer) throws(BackendError) {
        var isChecked = false
        while !isChecked {
            var transaction: OpaquePointer?
            let code = unsafe mdb_txn_begin(environment, nil, UInt32(MDB_RDONLY), &transaction)
            if code != 0 { throw failure(code, "beginning to read", path: file.path, mapBytes: 0) }
            defer { unsafe mdb_txn_abort(transaction) }
            // Nil after two commits in this moment.
            if let meta = try file.meta(after: UInt64(unsafe mdb_txn_id(transaction))) {
                try file.checkStructure(meta)
                isChecked = true
            }
        }
    }

    private static func fileNumber(_ path: String) -> UInt64? {
        var status = stat()
        return unsafe stat(path, &status) == 0 ? UInt64(status.st_ino) : nil
    }

    private init(
        _ environment: OpaquePointer, _ path: String, _ mapBytes: Int, _ contents: (databases: [MDB_dbi], hasSums: Bool), _ descriptor: Int32,
        _ closer: @escaping FileCloser, _ findings: LMDBFile.Findings = .init(), _ verifiedBytesMax: Int = .max
    ) {
        rowPages = Mutex(findings.rowPages)
        rowOverheadBytes = Atomic(findings.rowOverheadBytes)
        hasUnverifiedRows = findings.hasUnverifiedRows
        self.verifiedBytesMax = verifiedBytesMax
        unsafe self.environment = environment
        self.path = path
        (databases, hasSums) = contents
        self.descriptor = descriptor
        self.closer = closer
        var statistics = MDB_stat()
        unsafe mdb_env_stat(environment, &statistics)
        pageBytes = Int(statistics.ms_psize)
        let view = unsafe View(environment, path, descriptor, byteCount: mapBytes, pageBytes: pageBytes)
        mapStart = Atomic(view.start)
        self.view = Mutex(view)
        unsafe mdb_env_set_userctx(environment, Unmanaged.passUnretained(self).toOpaque())
        unsafe mdb_env_set_assert(environment, Self.endAfterAssertion)
    }

    private static let wayOut = "the next start checks the file and replaces it if it can"

    /// LMDB has found damage that it cannot report in any other way. It would end the process without a reason.
    private static let endAfterAssertion: @convention(c) (OpaquePointer?, UnsafePointer<CChar>?) -> Void = { environment, text in
        let path = unsafe Unmanaged<LMDBEnvironment>.fromOpaque(mdb_env_get_userctx(environment)).takeUnretainedValue().path
        let reason = unsafe text.map { unsafe String(cString: $0) } ?? ""
        LastLine.format.withLock { $0 }("\(path) is damaged: \(reason); \(wayOut)").end()
    }

    deinit {
        view.withLock { $0.mapped?.end() }
        unsafe mdb_env_close(environment)
        LMDBFile.unlockAndClose(descriptor, by: closer)
    }

    var place: FilePlace { FilePlace(of: descriptor, path: path) }

    func database(_ bucket: Bucket) -> MDB_dbi { databases[Int(bucket.rawValue)] }

    func failure(_ code: Int32, _ operation: String) -> BackendError {
        Self.failure(code, operation, path: path, mapBytes: mapBytes)
    }

    static func failure(_ code: Int32, _ operation: String, path: String, mapBytes: Int) -> BackendError {
        let text = unsafe String(cString: mdb_strerror(code))
        switch code {
        case MDB_MAP_FULL: return .full(path: path, mapBytes: mapBytes)
        // A bad transaction is one in which an earlier call has met damage.
        case MDB_CORRUPTED, MDB_PAGE_NOTFOUND, MDB_BAD_VALSIZE, MDB_CURSOR_FULL, MDB_PAGE_FULL, MDB_INCOMPATIBLE, MDB_BAD_TXN, MDB_BAD_DBI:
            return .corrupt(path: path, reason: "\(operation): \(text)")
        // Only what is copied from the map has an address that the kernel cannot read.
        case EFAULT: return .corrupt(path: path, reason: "\(operation): a page cannot be read from the disk")
        case EACCES: return .system(path: path, operation: operation, reason: FileAccess.write.reason(code: code, path: path))
        case ENOMEM where mapBytes > 0 && csystem_has_address_space(mapBytes) == 0:
            return .system(
                path: path, operation: operation,
                reason: "there are no \(mapBytes) bytes of address space for it; raise ulimit -v, or LimitAS= of the unit")
        case MDB_INVALID: return .notOurs(path: path, reason: "not an LMDB file")
        case MDB_VERSION_MISMATCH: return .newerFormat(path: path, found: "unknown to this LMDB", known: format)
        default: return .system(path: path, operation: operation, reason: text)
        }
    }

    func markDamaged() { DamageMark.set(descriptor, ifLargerThan: verifiedBytesMax) }

    private var information: MDB_envinfo {
        var info = unsafe MDB_envinfo()
        unsafe mdb_env_info(environment, &info)
        return unsafe info
    }

    /// As of the last commit.
    var pageCount: Int { unsafe information.me_last_pgno + 1 }

    /// The address behind the file's last page. What a damaged length names beyond it cannot be read.
    var end: UInt {
        let start = mapStart.load(ordering: .relaxed)
        guard start != 0 else { return .max }
        return start + UInt(pageCount) * UInt(LMDBFormat.pageBytes)
    }

    /// Makes all commits durable, including the last one, and the name that a defragmentation gave the file.
    func sync() throws(BackendError) {
        // A tool that was killed while it read the store would keep old pages from being used again.
        unsafe mdb_reader_check(environment, nil)
        // The log's syncs, for which clients wait, must not queue behind hundreds of megabytes.
        if hasUnsyncedPages.exchange(false, ordering: .relaxed), csystem_write_out(descriptor) != 0 { throw LMDBFile.failure(path, "writing") }
        try syncCommits()
        try LMDBFile.syncDirectory(of: path)
    }

    func syncCommits() throws(BackendError) {
        let latest = unsafe UInt64(information.me_last_txnid)
        let code = unsafe mdb_env_sync(environment, 1)
        if code != 0 { throw failure(code, "sync") }
        durableTransaction.store(latest, ordering: .relaxed)
    }

    /// A commit's sync makes the meta page of the one before durable. LMDB skips a commit that changes nothing.
    func noteCommit(_ transaction: UInt64) {
        var flags: UInt32 = 0
        unsafe mdb_env_get_flags(environment, &flags)
        if flags & UInt32(MDB_NOSYNC) != 0 {
            hasUnsyncedPages.store(true, ordering: .relaxed)
        } else if unsafe information.me_last_txnid == transaction {
            durableTransaction.store(transaction - 1, ordering: .relaxed)
        }
    }

    /// For a file that is deleted unless it is completed: commits don't sync, and one `sync` at the end does.
    func setSyncing(_ isSyncing: Bool) { unsafe mdb_env_set_flags(environment, UInt32(MDB_NOSYNC), isSyncing ? 0 : 1) }

    /// Has the system write to the disk what was committed without a sync. Then `sync` has less to wait for.
    func startWriting() { csystem_start_writing(descriptor) }

    /// Removes the file's pages from this process's resident memory; they stay in the system's cache.
    func trimResident() {
        scannedBytes.store(0, ordering: .relaxed)
        advise(MADV_DONTNEED)
    }

    private func advise(_ advice: Int32) {
        let (start, byteCount) = view.withLock { ($0.start, $0.byteCount) }
        if start != 0 { _ = unsafe madvise(UnsafeMutableRawPointer(bitPattern: start), byteCount, advice) }
    }

    /// Keeps long scans from making the whole store resident.
    func noteScanned(_ bytes: Int) {
        let sum = scannedBytes.wrappingAdd(bytes, ordering: .relaxed).newValue
        if sum > Self.scannedBytesMax { trimResident() }
    }

    /// Reading ahead pays off while rows are scanned in order; otherwise it only loads pages that are not needed.
    func expectScan(_ isScan: Bool) { advise(isScan ? MADV_SEQUENTIAL : MADV_RANDOM) }
}

extension LMDBEnvironment {
    /// etcd's database in the directory of `path`.
    private static func boltNeighbour(of path: String) -> String? {
        let directory = path.lastIndex(of: "/").map { String(path[...$0]) } ?? ""
        let bolt = directory + "db"
        return unsafe access(bolt, F_OK) == 0 ? bolt : nil
    }

    private static func openEnvironment(_ path: String, mapBytes: Int, isReading: Bool = false) throws(BackendError) -> OpaquePointer {
        var environment: OpaquePointer?
        var code = unsafe mdb_env_create(&environment)
        guard code == 0, let environment = unsafe environment else { throw failure(code, "creating", path: path, mapBytes: mapBytes) }
        unsafe mdb_env_set_maxdbs(environment, UInt32(Bucket.allCases.count))
        let pageBytes = Int(sysconf(Int32(_SC_PAGESIZE)))
        unsafe mdb_env_set_mapsize(environment, (mapBytes + pageBytes - 1) / pageBytes * pageBytes)
        let flags = MDB_NOSUBDIR | MDB_NOTLS | MDB_NORDAHEAD | (isReading ? MDB_RDONLY : MDB_NOMETASYNC)
        code = unsafe mdb_env_open(environment, path, UInt32(flags), 0o600)
        guard code == 0 else {
            unsafe mdb_env_close(environment)
            throw failure(code, "opening", path: path, mapBytes: mapBytes)
        }
        unsafe mdb_reader_check(environment, nil)
        return unsafe environment
    }

    /// `addsV2`: the store is of a release that had no bucket for v2 keys, which is made now.
    private static func openDatabases(
        _ environment: OpaquePointer, _ path: String, isNew: Bool, addsV2: Bool = false
    ) throws(BackendError) -> (databases: [MDB_dbi], hasSums: Bool) {
        func check(_ code: Int32, _ operation: String) throws(BackendError) {
            if code != 0 { throw failure(code, operation, path: path, mapBytes: 0) }
        }
        var transaction: OpaquePointer?
        try check(unsafe mdb_txn_begin(environment, nil, isNew || addsV2 ? 0 : UInt32(MDB_RDONLY), &transaction), "beginning to read")
        do throws(BackendError) {
            var main: MDB_dbi = 0
            try check(unsafe mdb_dbi_open(transaction, nil, 0, &main), "opening")
            if isNew { try check(unsafe put(Array(format.utf8), under: formatKey, transaction), "writing the format") }
            let hasSums = try unsafe Self.hasSums(transaction, path)
            var databases: [MDB_dbi] = []
            for bucket in Bucket.allCases {
                var database: MDB_dbi = 0
                let isMade = isNew || (addsV2 && bucket == .v2)
                let code = unsafe mdb_dbi_open(transaction, bucket.name, isMade ? UInt32(MDB_CREATE) : 0, &database)
                if code == MDB_NOTFOUND, bucket == .v2 {
                    unsafe mdb_txn_abort(transaction)
                    unsafe transaction = nil
                    return try unsafe openDatabases(environment, path, isNew: false, addsV2: true)
                }
                if code == MDB_NOTFOUND { throw BackendError.corrupt(path: path, reason: "bucket \(bucket.name) is missing") }
                try check(code, "opening bucket \(bucket.name)")
                databases.append(database)
            }
            // Committing, rather than aborting, keeps the handles valid after a read transaction too.
            let ended = unsafe transaction
            unsafe transaction = nil
            try check(unsafe mdb_txn_commit(ended), "committing")
            return (databases, hasSums)
        } catch {
            if unsafe transaction != nil { unsafe mdb_txn_abort(transaction) }
            throw error
        }
    }

    /// LMDB does not report where its map is. But a page's header begins with the page's number, so any address within a page
    /// leads to the map's start; the first page's magic number confirms it.
    private static func findMap(_ environment: OpaquePointer) -> UnsafeMutableRawPointer? {
        var transaction: OpaquePointer?
        guard unsafe mdb_txn_begin(environment, nil, UInt32(MDB_RDONLY), &transaction) == 0 else { return nil }
        defer { unsafe mdb_txn_abort(transaction) }
        var main: MDB_dbi = 0
        var statistics = MDB_stat()
        guard unsafe mdb_dbi_open(transaction, nil, 0, &main) == 0, unsafe mdb_stat(transaction, main, &statistics) == 0 else { return nil }
        let (code, value) = unsafe get(formatKey, transaction)
        guard code == 0, let address = unsafe value.mv_data else { return nil }
        let pageBytes = UInt(statistics.ms_psize)
        guard let page = unsafe UnsafeRawPointer(bitPattern: UInt(bitPattern: address) / pageBytes * pageBytes) else { return nil }
        let number = unsafe page.load(as: UInt.self)
        let start = UInt(bitPattern: page) &- number &* pageBytes
        var info = unsafe MDB_envinfo()
        unsafe mdb_env_info(environment, &info)
        guard unsafe number <= info.me_last_pgno, let map = unsafe UnsafeMutableRawPointer(bitPattern: start),
            unsafe map.load(fromByteOffset: 16, as: UInt32.self) == LMDBMeta.magic
        else { return nil }
        return unsafe map
    }
}
