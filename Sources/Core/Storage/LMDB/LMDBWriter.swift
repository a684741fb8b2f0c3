import CLMDB
import EtcdBase
import Synchronization

/// A write transaction on the store's file; ends without effect unless committed. Background thread only.
@safe
struct LMDBWriter: ~Copyable {
    let environment: LMDBEnvironment
    /// nil once ended.
    private(set) var transaction: OpaquePointer?
    /// Over bucket `key`; LMDB frees it with the transaction.
    private let rows: OpaquePointer
    /// Empty again after a commit that has succeeded.
    var pages = PageChanges()
    /// Of the long row that was written last.
    var head = ByteBuffer()

    init(_ environment: LMDBEnvironment) throws(BackendError) {
        var transaction: OpaquePointer?
        var code = unsafe mdb_txn_begin(environment.environment, nil, 0, &transaction)
        guard code == 0, unsafe transaction != nil else { throw environment.failure(code, "beginning to write") }
        var cursor: OpaquePointer?
        code = unsafe mdb_cursor_open(transaction, environment.database(.key), &cursor)
        guard code == 0, let cursor = unsafe cursor else {
            unsafe mdb_txn_abort(transaction)
            throw environment.failure(code, "opening a cursor")
        }
        unsafe self.init(environment, transaction, cursor)
    }

    private init(_ environment: LMDBEnvironment, _ transaction: OpaquePointer?, _ rows: OpaquePointer) {
        self.environment = environment
        unsafe self.transaction = transaction
        unsafe self.rows = rows
    }

    deinit {
        if unsafe transaction != nil { unsafe mdb_txn_abort(transaction) }
        guard !pages.taken.isEmpty else { return }
        let (taken, end) = (pages.taken, environment.pageCount)
        environment.rowPages.withLock { $0.giveBack(taken, end: end) }
    }

    consuming func commit() throws(BackendError) {
        if !pages.isEmpty { try storePageCount() }
        let ended = unsafe transaction
        let (number, freed) = (unsafe UInt64(mdb_txn_id(ended)), pages.freed)
        unsafe transaction = nil
        let code = unsafe mdb_txn_commit(ended)
        if code != 0 { throw environment.failure(code, "committing") }
        environment.rowOverheadBytes.wrappingAdd(pages.overheadBytes, ordering: .relaxed)
        pages = PageChanges()
        environment.noteCommit(number)
        if !freed.isEmpty { environment.rowPages.withLock { $0.add(freed, freedBy: number) } }
    }

    /// Adds a row after all others.
    mutating func append(_ revision: Revision, tombstone: Bool, _ row: RawSpan) throws(BackendError) {
        var key = RevisionKey(revision, tombstone: tombstone)
        let code: Int32
        if let value = LongRow.value(of: row), try key.withSpan({ key throws(BackendError) in try write(row, value: value, under: key) }) {
            code = key.withSpan { appendHead(under: $0) }
        } else {
            code = key.withSpan { store(.key, $0, row, MDB_APPEND) }
        }
        if code == MDB_KEYEXIST {
            throw .corrupt(path: environment.path, reason: "it already has a row at or after revision \(revision.main).\(revision.sub)")
        }
        if code != 0 { throw environment.failure(code, "writing row \(revision.main).\(revision.sub)") }
    }

    private func appendHead(under key: RawSpan) -> Int32 {
        unsafe key.withUnsafeBytes { key in
            unsafe head.span.withUnsafeBytes { head in
                var keyValue = unsafe MDB_val(mv_size: key.count, mv_data: UnsafeMutableRawPointer(mutating: key.baseAddress))
                var value = unsafe MDB_val(mv_size: head.count, mv_data: UnsafeMutableRawPointer(mutating: head.baseAddress))
                return unsafe mdb_cursor_put(rows, &keyValue, &value, UInt32(MDB_APPEND))
            }
        }
    }

    mutating func delete(_ revision: Revision, tombstone: Bool) throws(BackendError) {
        var key = RevisionKey(revision, tombstone: tombstone)
        var long: LongRow?
        let code = key.withSpan { key in
            var (foundKey, found) = unsafe (MDB_val(), MDB_val())
            let code = unsafe LMDBReader.move(rows, to: key, MDB_SET, &foundKey, &found)
            guard code == 0, let start = unsafe found.mv_data else { return code }
            long = unsafe LongRow.head(key, stored: RawSpan(_unsafeStart: UnsafeRawPointer(start), byteCount: found.mv_size))
            return unsafe mdb_cursor_del(rows, 0)
        }
        if code == 0, let long {
            pages.freed.append(long.pages)
            pages.overheadBytes -= long.overheadBytes
        }
        if code != 0, code != MDB_NOTFOUND { throw environment.failure(code, "deleting row \(revision.main).\(revision.sub)") }
    }

    mutating func put(_ bucket: Bucket, key: [UInt8], value: [UInt8]) throws(BackendError) {
        precondition(bucket != .key)
        let storedKey = LMDBKey(key.rawSpan)
        let code = store(bucket, storedKey.bytes.rawSpan, storedKey.stored(value, of: key.rawSpan).rawSpan, 0)
        if code != 0 { throw environment.failure(code, "writing bucket \(bucket.name)") }
    }

    /// Like `put`, and faster if the key comes after all others of the bucket.
    mutating func put(_ bucket: Bucket, ascending key: RawSpan, value: RawSpan) throws(BackendError) {
        let code: Int32 = (1...LMDBKey.keptBytes).contains(key.byteCount) ? store(bucket, key, value, MDB_APPEND) : MDB_KEYEXIST
        if code == MDB_KEYEXIST { return try put(bucket, key: key.array, value: value.array) }
        if code != 0 { throw environment.failure(code, "writing bucket \(bucket.name)") }
    }

    /// Adds a value as another store has it, under a key after all others of the bucket.
    mutating func append(_ bucket: Bucket, _ key: RawSpan, _ value: RawSpan) throws(BackendError) {
        if bucket == .key, let (revision, isTombstone) = RevisionKey.decode(key) { return try append(revision, tombstone: isTombstone, value) }
        let code = store(bucket, key, value, MDB_APPEND)
        if code != 0 { throw environment.failure(code, "writing bucket \(bucket.name)") }
    }

    mutating func delete(_ bucket: Bucket, key: [UInt8]) throws(BackendError) {
        precondition(bucket != .key)
        let storedKey = LMDBKey(key.rawSpan)
        let code = unsafe storedKey.bytes.withUnsafeBytes { bytes in
            var value = unsafe MDB_val(mv_size: bytes.count, mv_data: UnsafeMutableRawPointer(mutating: bytes.baseAddress))
            return unsafe mdb_del(transaction, environment.database(bucket), &value, nil)
        }
        if code != 0, code != MDB_NOTFOUND { throw environment.failure(code, "deleting from bucket \(bucket.name)") }
    }

    /// A cursor stays on its page. It goes backwards, because LMDB moves the bytes of all rows that were added after a deleted one.
    mutating func delete(_ bucket: Bucket, _ keys: NumberedKeys) throws(BackendError) {
        var opened: OpaquePointer?
        var code: Int32 = unsafe mdb_cursor_open(transaction, environment.database(bucket), &opened)
        guard code == 0, let cursor = unsafe opened else { throw environment.failure(code, "opening a cursor") }
        defer { unsafe mdb_cursor_close(cursor) }
        var key: ByteBuffer = ByteBuffer()
        for number in keys.numbers.reversed() {
            key.removeAll()
            key.append(keys.prefix)
            key.append(bigEndian: number)
            var (foundKey, found): (MDB_val, MDB_val) = unsafe (MDB_val(), MDB_val())
            code = unsafe LMDBReader.move(cursor, to: key.span, MDB_SET, &foundKey, &found)
            if code == 0 { code = unsafe mdb_cursor_del(cursor, 0) }
            if code != 0, code != MDB_NOTFOUND { throw environment.failure(code, "deleting from bucket \(bucket.name)") }
        }
    }

    /// Writes the value and its checksum to where LMDB wants them. The result is LMDB's.
    private func store(_ bucket: Bucket, _ key: RawSpan, _ value: RawSpan, _ flags: Int32) -> Int32 {
        let sum = LMDBSum.of(bucket, key, value)
        return unsafe key.withUnsafeBytes { key in
            var keyValue = unsafe MDB_val(mv_size: key.count, mv_data: UnsafeMutableRawPointer(mutating: key.baseAddress))
            var place = unsafe MDB_val(mv_size: value.byteCount + LMDBSum.byteCount, mv_data: nil)
            let flags = UInt32(flags | MDB_RESERVE)
            let code =
                bucket == .key
                ? unsafe mdb_cursor_put(rows, &keyValue, &place, flags)
                : unsafe mdb_put(transaction, environment.database(bucket), &keyValue, &place, flags)
            guard code == 0, let start = unsafe place.mv_data else { return code }
            unsafe value.withUnsafeBytes { if let bytes = $0.baseAddress { unsafe start.copyMemory(from: bytes, byteCount: $0.count) } }
            unsafe start.storeBytes(of: sum.bigEndian, toByteOffset: value.byteCount, as: UInt32.self)
            return 0
        }
    }
}
