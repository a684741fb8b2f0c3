/// Joins the pages of one ListObjectsV2. A listing that may lack objects is an error: an old backup would pass for the newest. Does no I/O.
struct S3Listing {
    /// Their names lack the prefix.
    private(set) var objects: [(name: String, bytes: Int)] = []
    private let prefix: String
    private let place: String
    private var keys: Set<String> = []
    private var tokens: Set<String> = []

    /// A page has up to 1,000 objects. It may have none, for example among the delete markers of a bucket with versions.
    private static let pagesMax: Int = 10_000

    init(prefix: String, place: String) { (self.prefix, self.place) = (prefix, place) }

    /// Returns the token for the next page, or nil after the last.
    mutating func add(page: Substring) throws(BackupFailure) -> String? {
        guard page.contains("<ListBucketResult") else { throw failure("is no list of objects") }
        let rows: [Substring] = S3Text.elements("Contents", in: page)
        if let count = S3Text.value("KeyCount", in: page).flatMap({ Int($0) }), count > rows.count {
            throw failure("is cut short: a page has \(rows.count) of its \(count) objects")
        }
        for row in rows { try add(row: row) }
        let token: String = S3Text.value("NextContinuationToken", in: page) ?? ""
        guard S3Text.value("IsTruncated", in: page).map({ $0.lowercased().contains("true") }) ?? !token.isEmpty else { return nil }
        guard !token.isEmpty else { throw failure("is cut short after \(keys.count) objects, without a token for the next page") }
        guard tokens.insert(token).inserted else { throw failure("goes in a loop after \(keys.count) objects") }
        guard tokens.count < Self.pagesMax else {
            throw BackupFailure(.storage, "the listing of \(place) has no end after \(Self.pagesMax) pages; give the backups a prefix of their own")
        }
        return token
    }

    private mutating func add(row: Substring) throws(BackupFailure) {
        guard let key = S3Text.value("Key", in: row), let bytes = S3Text.value("Size", in: row).flatMap({ Int($0) }), bytes >= 0 else {
            throw failure("has an object without a name or a size")
        }
        guard keys.insert(key).inserted else { throw failure("goes in a loop after \(keys.count) objects") }
        if key.hasPrefix(prefix) { objects.append((String(key.dropFirst(prefix.count)), bytes)) }
    }

    private func failure(_ fault: String) -> BackupFailure {
        BackupFailure(.storage, "the listing of \(place) \(fault); check --s3-endpoint, and that the storage supports ListObjectsV2")
    }
}
