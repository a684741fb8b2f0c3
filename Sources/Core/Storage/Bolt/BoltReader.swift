import CEtcdSystem
import EtcdBase

/// Reads a bbolt file that may be damaged in any way: malformed content causes an error that names the page.
///
/// Nothing is read outside of the file, and no number from the file is trusted before it is checked. Walking a tree always ends:
/// keys must ascend, leaves below the root must not be empty, and trees may not be deeper than `depthMax`.
package final class BoltReader {
    package let path: String
    package let byteCount: Int64
    package let pageBytes: Int
    /// Number of the file's last transaction.
    package let transaction: UInt64
    /// What `BoltCheckpoint` has left in the meta page in effect. Nil once bbolt has written the file.
    package let checkpointMark: UInt64?
    /// See `BoltExtent`. Earlier releases wrote none.
    let checkpointDigest: UInt64?
    /// The file ends before the pages of its last transaction.
    let isCut: Bool
    /// Page numbers from this one on are not in use.
    private let pageEnd: UInt64
    private let root: UInt64
    private let descriptor: Int32
    /// Pages that were read together, and the number of the first one.
    private var ahead: (first: UInt64, pages: ByteBlock) = (0, .empty)
    /// The page behind the last ones that were read by themselves.
    private var pageAfterSingle: UInt64 = 0
    /// The C library would return a larger block to the system after each use, and the system would have to clear it again.
    private static let aheadBytes = 64 << 10

    static let depthMax = 32
    /// The largest run of overflow pages accepted as valid; etcd's requests are far smaller.
    static let runBytesMax = 1 << 31

    /// Leaves out the comparison with a checkpoint's digest.
    package init(unverified path: String) throws(BoltError) {
        let descriptor = unsafe csystem_open_for_reading(path)
        guard descriptor >= 0 else { throw Self.unreadable(path, "opening") }
        do throws(BoltError) {
            var status = stat()
            guard unsafe fstat(descriptor, &status) == 0 else { throw Self.unreadable(path, "reading the size") }
            let meta = try BoltMeta.read(descriptor, path, fileBytes: Int(status.st_size))
            self.path = path
            self.descriptor = descriptor
            byteCount = Int64(status.st_size)
            pageBytes = meta.pageBytes
            transaction = meta.transaction
            pageEnd = meta.pageEnd
            root = meta.root
            checkpointMark = meta.checkpoint?.mark
            checkpointDigest = meta.checkpoint?.digest == 0 ? nil : meta.checkpoint?.digest
            isCut = meta.isCut
        } catch {
            close(descriptor)
            throw error
        }
    }

    deinit { close(descriptor) }

    /// Bytes of the pages up to the last one ever used; the file may be longer.
    package var usedByteCount: Int64 { Int64(pageEnd) * Int64(pageBytes) }

    func malformed(_ page: UInt64, _ reason: String) -> BoltError { .malformed(path: path, page: page, reason: reason) }

    static func unreadable(_ path: String, _ operation: String) -> BoltError {
        .unreadable(path: path, operation: operation, reason: FileAccess.read.reason(code: csystem_errno(), path: path))
    }

    func page(_ id: UInt64) throws(BoltError) -> BoltPage {
        guard id >= 2, id < pageEnd else { throw malformed(id, "a tree refers to it, but the file's pages in use are 2 to \(pageEnd - 1)") }
        var bytes = try pages(id, count: 1)
        let overflow = UInt64(bytes.span.loadLittleEndian32(at: 12))
        guard overflow < pageEnd - id, (overflow + 1) * UInt64(pageBytes) <= Self.runBytesMax else {
            throw malformed(id, "it claims \(overflow) overflow pages")
        }
        if overflow > 0 { bytes = try pages(id, count: overflow + 1) }
        do { return try BoltPage(bytes, id: id, isInline: false, place: Int(id) * pageBytes) } catch { throw malformed(id, error.reason) }
    }

    /// A snapshot has its leaves in the order in which they are wanted. In other files much would be read for nothing: so the longer the pages have
    /// followed each other, the more is read at once. A page that lies elsewhere, as a branch does, is read by itself and changes nothing of that.
    private func pages(_ id: UInt64, count: UInt64) throws(BoltError) -> Bytes {
        if let found = pagesAhead(id, count: count) { return found }
        let (aheadCount, aheadCountMax) = (UInt64(ahead.pages.count / pageBytes), UInt64(Self.aheadBytes / pageBytes))
        let continues = (ahead.first...ahead.first + aheadCount).contains(id)
        // The beginning of a long run would often be read twice.
        if continues || id == pageAfterSingle, count <= aheadCountMax / 4 {
            readAhead(id, count: min(2 * max(count, continues ? aheadCount : 0), aheadCountMax))
            if let found = pagesAhead(id, count: count) { return found }
        }
        var bytes = ByteBuffer()
        try read(id, Int(count) * pageBytes, into: &bytes)
        pageAfterSingle = id + count
        return Bytes(bytes.freeze())
    }

    private func pagesAhead(_ id: UInt64, count: UInt64) -> Bytes? {
        guard id >= ahead.first, id + count - ahead.first <= UInt64(ahead.pages.count / pageBytes) else { return nil }
        return Bytes(ahead.pages, offset: Int(id - ahead.first) * pageBytes, count: Int(count) * pageBytes)
    }

    /// Most of these pages may never be wanted. So it does not matter yet if they cannot be read.
    private func readAhead(_ id: UInt64, count: UInt64) {
        let end = min(id + count, pageEnd, UInt64(byteCount) / UInt64(pageBytes))
        guard end > id else { return }
        var bytes = ByteBuffer()
        try? read(id, Int(end - id) * pageBytes, into: &bytes)
        bytes.truncate(to: bytes.count / pageBytes * pageBytes)
        ahead = (id, bytes.freeze())
    }

    private func read(_ id: UInt64, _ count: Int, into bytes: inout ByteBuffer) throws(BoltError) {
        // pageEnd is checked against 2^63 in BoltMeta.
        let offset = Int64(id) * Int64(pageBytes)
        guard offset <= byteCount - Int64(count) else { throw malformed(id, "the file ends before it, after \(byteCount) bytes") }
        while bytes.count < count {
            let room = count - bytes.count
            let position = Int(offset) + bytes.count
            var result = 0
            unsafe bytes.appendUninitialized(room) { buffer in
                unsafe result = pread(descriptor, buffer.baseAddress, buffer.count, position)
                return max(result, 0)
            }
            if result < 0, csystem_errno() == EINTR { continue }
            guard result > 0 else { throw result == 0 ? malformed(id, "the file ends before it") : Self.unreadable(path, "reading") }
        }
    }

    /// All top-level buckets, ascending.
    package func buckets() throws(BoltError) -> [BoltBucket] {
        var cursor = BoltCursor(self, rootPage: root)
        var buckets: [BoltBucket] = []
        while try cursor.next() {
            guard cursor.isBucket else { throw malformed(cursor.page, "the root holds a plain key") }
            buckets.append(try bucket(cursor.key.array, cursor.value, in: cursor.page, at: cursor.valuePlace))
        }
        return buckets
    }

    private func bucket(_ name: [UInt8], _ value: RawSpan, in page: UInt64, at place: Int) throws(BoltError) -> BoltBucket {
        guard value.byteCount >= BoltFormat.bucketHeaderBytes else { throw malformed(page, "a bucket's value is too short") }
        let root = value.loadLittleEndian64(at: 0)
        let sequence = value.loadLittleEndian64(at: 8)
        guard root == 0 else { return BoltBucket(name: name, sequence: sequence, contents: .page(root)) }
        let inner = Bytes(copying: value._extracting(unchecked: 16, count: value.byteCount - 16))
        do {
            return BoltBucket(name: name, sequence: sequence, contents: .inline(try BoltPage(inner, id: page, isInline: true, place: place + 16)))
        } catch { throw malformed(page, "an inline bucket: \(error.reason)") }
    }

    /// Nil if the bucket is empty.
    package func lastKey(of bucket: BoltBucket) throws(BoltError) -> [UInt8]? {
        var page: BoltPage
        switch bucket.contents {
        case .page(let root): page = try self.page(root)
        case .inline(let inline): page = inline
        }
        for _ in 0..<Self.depthMax {
            guard page.count > 0 else { return nil }
            let child: UInt64
            do throws(BoltPage.Malformation) {
                if page.isLeaf { return page.span(try page.leafElement(page.count - 1).key).array }
                child = try page.branchElement(page.count - 1).page
            } catch { throw malformed(page.id, error.reason) }
            page = try self.page(child)
        }
        throw malformed(page.id, "the tree is deeper than \(Self.depthMax) pages")
    }

    /// Of the root bucket, and of each other that is not inline.
    func rootPages() throws(BoltError) -> [UInt64] {
        var roots: [UInt64] = [root]
        for case .page(let page) in try buckets().map(\.contents) { roots.append(page) }
        return roots
    }

    package func value(_ key: MetaKey) throws(BoltError) -> [UInt8]? {
        guard let bucket = try buckets().first(where: { $0.text == Bucket.meta.name }) else { return nil }
        var cursor: BoltCursor = cursor(over: bucket)
        while try cursor.next() {
            if cursor.key.array == key.bytes { return cursor.value.array }
        }
        return nil
    }

    /// A cursor before the bucket's first entry.
    package func cursor(over bucket: BoltBucket) -> BoltCursor {
        switch bucket.contents {
        case .page(let page): BoltCursor(self, rootPage: page)
        case .inline(let page): BoltCursor(self, inline: page)
        }
    }
}

/// A top-level bucket of a bbolt file.
package struct BoltBucket {
    package let name: [UInt8]
    package let sequence: UInt64
    let contents: Contents

    enum Contents {
        case page(UInt64)
        case inline(BoltPage)
    }

    package var text: String { String(decoding: name, as: UTF8.self) }
}
