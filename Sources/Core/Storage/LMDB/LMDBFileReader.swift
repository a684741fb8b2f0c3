import EtcdBase

/// Reads a store's file without LMDB, which would make a lock file beside it and keep the pages that it has read resident.
///
/// The file may be damaged in any way: no number in it is trusted before it is checked. A walk always ends, because keys must ascend, the depth is
/// limited, and a tree cannot take more bytes than the file has. The caller does the I/O, and keeps writers away.
package struct LMDBFileReader {
    /// Returns `count` bytes from `offset` on, which lie inside of the file.
    package typealias Source = (_ offset: Int, _ count: Int) throws -> Bytes
    /// `place`: where the value begins in the file.
    package typealias Visitor = (_ key: RawSpan, _ value: RawSpan, _ place: Int) throws -> Void

    /// False for the first format.
    package private(set) var hasSums = true
    private let path: String
    private let fileBytes: Int
    private let read: Source
    private var trees: [Bucket: LMDBTreeRecord] = [:]

    private struct Walk {
        var bytesLeft: Int
        var entries: UInt64 = 0
        var lastKey: [UInt8] = []
    }

    private struct Page {
        let number: UInt64
        let bytes: Bytes
        let isLeaf: Bool
        let count: Int
    }

    /// Damage is thrown as a `BackendError`.
    package init(path: String, fileBytes: Int, read: @escaping Source) throws {
        (self.path, self.fileBytes, self.read) = (path, fileBytes, read)
        let start = try read(0, min(fileBytes, 2 * LMDBFormat.pageBytes))
        let meta = try LMDBMeta.latest(in: start.span, fileBytes: fileBytes, path: path)
        var (format, found): ([UInt8]?, [Bucket: LMDBTreeRecord]) = (nil, [:])
        try walk(meta.main) { key, value, _ in
            if key.array == Array(LMDBEnvironment.formatKey.utf8) { format = value.array }
            if let bucket = Bucket(name: key.array), value.byteCount == LMDBTreeRecord.byteCount { found[bucket] = LMDBTreeRecord(value, at: 0) }
        }
        guard let format else { throw BackendError.notOurs(path: path, reason: "an LMDB file of another program") }
        hasSums = try LMDBEnvironment.hasSums(format: String(decoding: format.prefix(20), as: UTF8.self), path)
        if let missing = Bucket.allCases.first(where: { $0 != .v2 && found[$0] == nil }) { throw damage("bucket \(missing.name) is missing") }
        trees = found
    }

    /// The entries of a bucket, ascending. Checksums are verified, and are not part of the values.
    package func scan(_ bucket: Bucket, _ body: Visitor) throws {
        guard let tree = trees[bucket] else { return }
        var rowBytesLeft = fileBytes
        try walk(tree) { key, stored, place in
            if bucket == .key, let long = LongRow.head(key, stored: stored) {
                rowBytesLeft -= long.byteCount
                guard rowBytesLeft >= 0 else { throw damage("the row at byte \(long.offset) overlaps others") }
                let row = try read(try self.place(of: UInt64(long.firstPage), long.byteCount), long.byteCount)
                guard LongRow.sum(key, row.span) == long.sum else {
                    throw damage("the value at byte \(long.offset), in bucket \(bucket.name), does not match its checksum")
                }
                return try body(key, row.span, long.offset)
            }
            guard !hasSums || LMDBSum.isRight(bucket, key, stored: stored) else {
                throw damage("the value at byte \(place), in bucket \(bucket.name), does not match its checksum")
            }
            let value = stored._extracting(unchecked: 0, count: stored.byteCount - (hasSums ? LMDBSum.byteCount : 0))
            guard key.byteCount == LMDBKey.cutBytes else { return try body(key, value, place) }
            guard let parts = LMDBKey.parts(value) else { throw damage("the long key at byte \(place) is malformed") }
            try body(value.extracting(parts.key), value.extracting(parts.value), place + parts.value.lowerBound)
        }
    }

    /// Nil if the bucket is empty.
    package func lastKey(of bucket: Bucket) throws -> [UInt8]? {
        guard var number = trees[bucket]?.root else { return nil }
        for _ in 0..<LMDBFormat.depthMax {
            let page = try page(number)
            let node = try node(page.count - 1, of: page)
            if page.isLeaf { return page.bytes.span.extracting(node.key).array }
            number = node.header & Self.childMask
        }
        throw damage("a tree is deeper than \(LMDBFormat.depthMax) pages")
    }

    private static let childMask: UInt64 = 0xFFFF_FFFF_FFFF

    private func damage(_ reason: String) -> BackendError { .corrupt(path: path, reason: reason) }

    private func walk(_ tree: LMDBTreeRecord, _ body: Visitor) throws {
        var state = Walk(bytesLeft: fileBytes)
        if let root = tree.root { try walk(root, depth: 1, &state, body) }
        guard state.entries == tree.counts.entries else { throw damage("a tree has \(state.entries) of its \(tree.counts.entries) entries") }
    }

    private func walk(_ number: UInt64, depth: Int, _ state: inout Walk, _ body: Visitor) throws {
        state.bytesLeft -= LMDBFormat.pageBytes
        guard depth <= LMDBFormat.depthMax, state.bytesLeft >= 0 else { throw damage("a tree has page \(number) more than once") }
        let page = try page(number)
        if page.isLeaf { return try visit(page, &state, body) }
        for index in 0..<page.count { try walk(try node(index, of: page).header & Self.childMask, depth: depth + 1, &state, body) }
    }

    private func visit(_ page: Page, _ state: inout Walk, _ body: Visitor) throws {
        let span = page.bytes.span
        var previous: Range<Int>?
        for index in 0..<page.count {
            let (header, key) = try node(index, of: page)
            let order =
                if let previous { span.extracting(previous).compare(span.extracting(key)) } else { state.lastKey.compare(span.extracting(key)) }
            guard order < 0 else { throw damage("page \(page.number) has node \(index) out of order") }
            previous = key
            let count = Int(header & 0xFFFF_FFFF)
            let isLong = UInt16(truncatingIfNeeded: header >> 32) == LMDBFormat.DataKind.longValue.rawValue
            guard key.upperBound + (isLong ? 8 : count) <= span.byteCount else {
                throw damage("node \(index) reaches outside of page \(page.number)")
            }
            if isLong {
                state.bytesLeft -= count
                let place = try place(of: span.loadLittleEndian64(at: key.upperBound), LMDBFormat.headerBytes + count) + LMDBFormat.headerBytes
                guard state.bytesLeft >= 0 else { throw damage("the values of page \(page.number) overlap others") }
                let value = try read(place, count)
                try body(span.extracting(key), value.span, place)
            } else {
                let value = span._extracting(unchecked: key.upperBound, count: count)
                try body(span.extracting(key), value, Int(page.number) * LMDBFormat.pageBytes + key.upperBound)
            }
        }
        state.entries += UInt64(page.count)
        if let previous { state.lastKey = span.extracting(previous).array }
    }

    /// The offset of a page, from which the file has to have `count` bytes.
    private func place(of page: UInt64, _ count: Int) throws -> Int {
        guard page >= 2, page <= UInt64(fileBytes / LMDBFormat.pageBytes), Int(page) * LMDBFormat.pageBytes + count <= fileBytes else {
            throw damage("a tree refers to page \(page), and the file ends after \(fileBytes) bytes")
        }
        return Int(page) * LMDBFormat.pageBytes
    }

    private func page(_ number: UInt64) throws -> Page {
        let bytes = try read(try place(of: number, LMDBFormat.pageBytes), LMDBFormat.pageBytes)
        let kind = LMDBFormat.PageKind(rawValue: bytes.span.loadLittleEndian16(at: 10))
        let listEnd = Int(bytes.span.loadLittleEndian16(at: 12))
        let count = (listEnd - LMDBFormat.headerBytes) / 2
        guard bytes.span.loadLittleEndian64(at: 0) == number, kind == .leaf || kind == .branch, count > 0, listEnd <= bytes.count else {
            throw damage("page \(number) is not a tree page")
        }
        return Page(number: number, bytes: bytes, isLeaf: kind == .leaf, count: count)
    }

    private func node(_ index: Int, of page: Page) throws -> (header: UInt64, key: Range<Int>) {
        let span = page.bytes.span
        let start = Int(span.loadLittleEndian16(at: LMDBFormat.headerBytes + 2 * index)) + LMDBFormat.nodeHeaderBytes
        guard start <= span.byteCount, case let header = span.loadLittleEndian64(at: start - LMDBFormat.nodeHeaderBytes),
            start + Int(header >> 48) <= span.byteCount
        else { throw damage("node \(index) reaches outside of page \(page.number)") }
        return (header, start..<start + Int(header >> 48))
    }
}
