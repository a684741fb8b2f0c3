import CEtcdSystem
import CLMDB
import EtcdBase
import Synchronization

/// A read transaction on the store's file. One thread uses it at a time.
///
/// A value whose checksum is wrong is not returned, and neither is anything else that damage has made unreadable: the `BackendDamage` has the
/// reason.
///
/// Rows are looked up through one cursor that stays where the last row was found: the next row is often on the same page, and
/// then LMDB does not search from the root.
@safe
struct LMDBReader: ~Copyable {
    let environment: LMDBEnvironment
    let transaction: OpaquePointer
    /// Over bucket `key`.
    let rows: OpaquePointer
    private let damage: BackendDamage
    /// Bytes of the checksum behind each value.
    private let sumBytes: Int
    /// `LMDBEnvironment.end` as of the transaction's beginning.
    private(set) var end: UInt

    init(_ environment: LMDBEnvironment, noting damage: BackendDamage) throws(BackendError) {
        var transaction: OpaquePointer?
        var code = unsafe mdb_txn_begin(environment.environment, nil, UInt32(MDB_RDONLY), &transaction)
        guard code == 0, let transaction = unsafe transaction else { throw environment.failure(code, "beginning to read") }
        var cursor: OpaquePointer?
        code = unsafe mdb_cursor_open(transaction, environment.database(.key), &cursor)
        guard code == 0, let cursor = unsafe cursor else {
            unsafe mdb_txn_abort(transaction)
            throw environment.failure(code, "opening a cursor")
        }
        self.environment = environment
        self.damage = damage
        sumBytes = environment.hasSums ? LMDBSum.byteCount : 0
        environment.openReaders.wrappingAdd(1, ordering: .relaxed)
        unsafe self.transaction = transaction
        unsafe rows = cursor
        end = environment.end
    }

    deinit {
        unsafe mdb_cursor_close(rows)
        unsafe mdb_txn_abort(transaction)
        environment.openReaders.wrappingSubtract(1, ordering: .releasing)
    }

    var openReaders: Int { environment.openReaders.load(ordering: .relaxed) }

    /// A reader of what is committed now: this one, or one of the file that has replaced its file.
    consuming func renewed() -> LMDBReader {
        guard let successor = environment.successor.withLock({ $0 }), let reader = try? LMDBReader(successor, noting: damage) else {
            renew()
            return self
        }
        return reader.renewed()
    }

    /// Holds nothing of the map while `body` runs. Has to be renewed afterwards.
    func suspend(_ body: () -> Void) {
        unsafe mdb_txn_reset(transaction)
        environment.openReaders.wrappingSubtract(1, ordering: .releasing)
        body()
        environment.openReaders.wrappingAdd(1, ordering: .relaxed)
    }

    private mutating func renew() {
        unsafe mdb_txn_reset(transaction)
        var code = unsafe mdb_txn_renew(transaction)
        if code == 0 { code = unsafe mdb_cursor_renew(transaction, rows) }
        // After that, LMDB refuses every read.
        if code != 0 { note(code, "beginning to read") }
        end = environment.end
    }

    // MARK: Other buckets

    func value(_ bucket: Bucket, key: RawSpan) -> [UInt8]? {
        let storedKey = LMDBKey(key)
        var found = unsafe MDB_val()
        let code = unsafe storedKey.bytes.withUnsafeBytes { bytes in
            var value = unsafe MDB_val(mv_size: bytes.count, mv_data: UnsafeMutableRawPointer(mutating: bytes.baseAddress))
            return unsafe mdb_get(transaction, environment.database(bucket), &value, &found)
        }
        guard code == 0 else {
            if code != MDB_NOTFOUND { note(code, "reading bucket \(bucket.name)") }
            return nil
        }
        guard unsafe isIntact(bucket, storedKey.bytes.rawSpan, found) else { return nil }
        let stored = unsafe value(found)
        guard storedKey.isCut else { return stored.array }
        guard let parts = LMDBKey.parts(stored) else {
            note("a long key of bucket \(bucket.name) is malformed")
            return nil
        }
        return stored._extracting(unchecked: parts.value.lowerBound, count: parts.value.count).array
    }

    func scan(_ bucket: Bucket, _ body: (RawSpan, RawSpan) -> Bool) -> Bool {
        /// Cut keys with the same beginning, collected until the run ends.
        var run: [(key: [UInt8], value: [UInt8])] = []
        func reportRun() -> Bool {
            run = run.ordered { $0.key.lexicographicallyPrecedes($1.key) }
            defer { run = [] }
            return run.allSatisfy { body($0.key.rawSpan, $0.value.rawSpan) }
        }
        let isAll = scanStored(bucket) { storedKey, stored in
            guard storedKey.byteCount == LMDBKey.cutBytes else { return (run.isEmpty || reportRun()) && body(storedKey, stored) }
            guard let parts = LMDBKey.parts(stored), parts.key.count > LMDBKey.keptBytes else {
                note("a long key of bucket \(bucket.name) is malformed")
                return false
            }
            let whole = stored._extracting(unchecked: parts.key.lowerBound, count: parts.key.count).array
            if let last = run.last, last.key[..<LMDBKey.keptBytes] != whole[..<LMDBKey.keptBytes], !reportRun() { return false }
            run.append((whole, stored._extracting(unchecked: parts.value.lowerBound, count: parts.value.count).array))
            return true
        }
        return isAll && reportRun()
    }

    /// Keys and values of any bucket as LMDB has them, without the checksums, until `body` returns false; then the result is false.
    /// Requires that the bucket has no `LongRow`s.
    func scanStored<Failure: Error>(_ bucket: Bucket, _ body: (RawSpan, RawSpan) throws(Failure) -> Bool) throws(Failure) -> Bool {
        guard let cursor = unsafe openCursor(bucket) else { return false }
        defer { unsafe mdb_cursor_close(cursor) }
        var key = unsafe MDB_val()
        var found = unsafe MDB_val()
        var count = 0
        var code = unsafe mdb_cursor_get(cursor, &key, &found, MDB_FIRST)
        while code == 0 {
            guard unsafe isIntact(bucket, span(key), found), try body(unsafe span(key), unsafe value(found)) else { return false }
            count += 1
            code = unsafe mdb_cursor_get(cursor, &key, &found, MDB_NEXT)
        }
        return isEnd(code, of: bucket, count: count)
    }

    /// The caller closes it.
    func openCursor(_ bucket: Bucket) -> OpaquePointer? {
        var cursor: OpaquePointer?
        let code = unsafe mdb_cursor_open(transaction, environment.database(bucket), &cursor)
        if code != 0 { note(code, "reading bucket \(bucket.name)") }
        return unsafe cursor
    }

    /// How many keys the bucket has.
    func count(of bucket: Bucket) -> Int {
        var statistics = MDB_stat()
        return unsafe mdb_stat(transaction, environment.database(bucket), &statistics) == 0 ? statistics.ms_entries : 0
    }

    // MARK: Sizes

    /// Two pages for the environment, one for each bucket and for their list, and those that are replaced by the next commit.
    private static let pagesWhenEmpty = 16

    /// Cost: a call of LMDB for each bucket.
    var usage: EngineUsage {
        var info = unsafe MDB_envinfo()
        unsafe mdb_env_info(environment.environment, &info)
        var pages = 2 + (unsafe LMDBEnvironment.rowPageCount(transaction))
        var pageBytes = 4096
        for database in [LMDBEnvironment.mainDatabase] + environment.databases {
            var statistics = MDB_stat()
            guard unsafe mdb_stat(transaction, database, &statistics) == 0 else { continue }
            pages += statistics.ms_branch_pages + statistics.ms_leaf_pages + statistics.ms_overflow_pages
            pageBytes = Int(statistics.ms_psize)
        }
        return unsafe EngineUsage(
            size: Int64((info.me_last_pgno + 1) * pageBytes),
            overhead: Int64(Self.pagesWhenEmpty * pageBytes + environment.rowOverheadBytes.load(ordering: .relaxed)), inUse: Int64(pages * pageBytes))
    }

    func expectScan(_ isScan: Bool) { environment.expectScan(isScan) }
}

// MARK: - Damage

extension LMDBReader {
    func note(_ code: Int32, _ operation: String) { damage.note(environment.failure(code, operation)) }

    func note(_ reason: String) { damage.note(.corrupt(path: environment.path, reason: reason)) }

    /// Whether the value that LMDB has found under `key` lies in the file and has the right checksum.
    @unsafe
    func isIntact(_ bucket: Bucket, _ key: RawSpan, _ found: MDB_val) -> Bool {
        guard unsafe hasRoom(bucket, key, found) else { return false }
        if unsafe sumBytes == 0 || LMDBSum.isRight(bucket, key, stored: span(found)) { return true }
        note("the checksum of \(Self.text(key, bucket)) in bucket \(bucket.name) is wrong")
        return false
    }

    /// Whether a value of this length can be there, with its checksum.
    @unsafe
    func hasRoom(_ bucket: Bucket, _ key: RawSpan, _ found: MDB_val) -> Bool {
        if unsafe found.mv_size >= sumBytes, unsafe UInt(bitPattern: found.mv_data) &+ UInt(found.mv_size) <= end { return true }
        note("the length of \(Self.text(key, bucket)) in bucket \(bucket.name) is wrong")
        return false
    }

    static func text(_ key: RawSpan, _ bucket: Bucket) -> String {
        if bucket == .key, let (revision, _) = RevisionKey.decode(key) { return "revision \(revision.main).\(revision.sub)" }
        let isReadable = key.array.allSatisfy { (0x20..<0x7F).contains($0) }
        if isReadable { return "key \"\(String(decoding: key.array, as: UTF8.self))\"" }
        return "key 0x" + key.array.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }

    /// Whether a scan has come to the end of the bucket. `count`: the keys that it has seen, if it began with the first one. A damaged page that
    /// refers to another one leaves some out.
    func isEnd(_ code: Int32, of bucket: Bucket, count: Int?) -> Bool {
        guard code == MDB_NOTFOUND else {
            note(code, "reading bucket \(bucket.name)")
            return false
        }
        guard let count, count != self.count(of: bucket) else { return true }
        note("bucket \(bucket.name) has \(self.count(of: bucket)) keys, and \(count) of them can be found")
        return false
    }
}

// MARK: - LMDB's values

extension LMDBReader {
    /// LMDB's values lie in the map and are valid until the transaction is renewed or ends.
    @unsafe
    @_lifetime(borrow self)
    func span(_ value: MDB_val) -> RawSpan {
        let span = unsafe RawSpan(_unsafeStart: UnsafeRawPointer(value.mv_data.unsafelyUnwrapped), byteCount: value.mv_size)
        return unsafe _overrideLifetime(span, borrowing: self)
    }

    /// Without the checksum.
    @unsafe
    @_lifetime(borrow self)
    func value(_ found: MDB_val) -> RawSpan {
        let stored = unsafe span(found)
        let value = stored._extracting(unchecked: 0, count: stored.byteCount - sumBytes)
        return unsafe _overrideLifetime(value, borrowing: self)
    }

    /// Moves the cursor to a key. The result is LMDB's.
    @unsafe
    static func move(
        _ cursor: OpaquePointer, to key: RawSpan, _ operation: MDB_cursor_op, _ foundKey: inout MDB_val, _ found: inout MDB_val
    ) -> Int32 {
        unsafe key.withUnsafeBytes { bytes in
            unsafe foundKey = unsafe MDB_val(mv_size: bytes.count, mv_data: UnsafeMutableRawPointer(mutating: bytes.baseAddress))
            return unsafe mdb_cursor_get(cursor, &foundKey, &found, operation)
        }
    }
}
