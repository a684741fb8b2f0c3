import CLMDB
import EtcdBase

/// What the main tree has beside the buckets: the store's format, and how many pages its long rows take.
extension LMDBEnvironment {
    static let formatKey = "etcd store format"
    static let rowPagesKey = "etcd row pages"
    /// More than a digit, since damage must not make it the one of the format before. A later format has other words too: one of these with another
    /// digit is damaged, and not newer.
    static let format = "\(formatNumber) (long rows apart)"
    private static let formatNumber = 3
    /// The same without `LongRow`s, so that it needs no conversion.
    private static let formatWithoutLongRows = "2 (checksums)"
    private static let formatWithoutSums = "1"
    /// LMDB's handle of the main tree.
    static let mainDatabase: MDB_dbi = 1

    static func settings(rowPageCount: Int) -> [(key: String, value: [UInt8])] {
        [(formatKey, Array(format.utf8)), (rowPagesKey, (0..<8).map { UInt8(truncatingIfNeeded: rowPageCount >> (8 * $0)) })]
    }

    static func put(_ value: [UInt8], under key: String, _ transaction: OpaquePointer?) -> Int32 {
        var (key, value) = (Array(key.utf8), value)
        return unsafe key.withUnsafeMutableBytes { key in
            unsafe value.withUnsafeMutableBytes { value in
                var keyValue = unsafe MDB_val(mv_size: key.count, mv_data: key.baseAddress)
                var dataValue = unsafe MDB_val(mv_size: value.count, mv_data: value.baseAddress)
                return unsafe mdb_put(transaction, mainDatabase, &keyValue, &dataValue, 0)
            }
        }
    }

    static func get(_ key: String, _ transaction: OpaquePointer?) -> (code: Int32, value: MDB_val) {
        var key = key
        return key.withUTF8 { key in
            var keyValue = unsafe MDB_val(mv_size: key.count, mv_data: UnsafeMutableRawPointer(mutating: key.baseAddress))
            var value = unsafe MDB_val()
            let code = unsafe mdb_get(transaction, mainDatabase, &keyValue, &value)
            return unsafe (code, value)
        }
    }

    static func rowPageCount(_ transaction: OpaquePointer?) -> Int {
        let (code, value) = unsafe get(rowPagesKey, transaction)
        guard code == 0, unsafe value.mv_size == 8, let start = unsafe value.mv_data else { return 0 }
        // The bound keeps sizes from overflowing.
        return Int(min(unsafe UnsafeRawPointer(start).loadUnaligned(as: UInt64.self), 1 << 48))
    }

    /// Throws if the store's format is not known.
    static func hasSums(_ transaction: OpaquePointer?, _ path: String) throws(BackendError) -> Bool {
        let (code, value) = unsafe get(formatKey, transaction)
        if code == MDB_NOTFOUND {
            // What has our buckets has had our format too.
            let isOurs = unsafe get(Bucket.key.name, transaction).code != MDB_NOTFOUND
            throw isOurs ? .corrupt(path: path, reason: "its format is missing") : .notOurs(path: path, reason: "an LMDB file of another program")
        }
        if code != 0 { throw failure(code, "reading the format", path: path, mapBytes: 0) }
        let found = unsafe String(decoding: UnsafeRawBufferPointer(start: value.mv_data, count: Swift.min(value.mv_size, 20)), as: UTF8.self)
        return try hasSums(format: found, path)
    }

    static func hasSums(format found: String, _ path: String) throws(BackendError) -> Bool {
        let withSums = [format, formatWithoutLongRows]
        if withSums.contains(found) || found == formatWithoutSums { return found != formatWithoutSums }
        let number = Int(found.prefix { ("0"..."9").contains($0) }) ?? 0
        let hasKnownWords = withSums.contains { $0.dropFirst() == found.drop(while: \.isNumber) }
        throw number > formatNumber && !hasKnownWords
            ? .newerFormat(path: path, found: found, known: format) : .corrupt(path: path, reason: "its format is \(found.debugDescription)")
    }
}
