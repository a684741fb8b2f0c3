import CEtcdSystem
import EtcdBase
import Glibc

/// Imports the rows of a database that another member is still sending, and drops them from the received file before they reach the disk. So the database
/// is written once, and needs its space once. `BoltImport` adds the other buckets.
///
/// That works for a file of `BoltExport`, whose first page names the pages of bucket `key`: their leaves have all rows, in order. One thread at a time
/// uses it, and may then hand it to another.
package final class BoltRowStream: @unchecked Sendable {
    let store: NewStore
    private let path: String
    private let descriptor: Int32
    /// Those that are not imported yet.
    private var pages: Range<UInt64>
    private var lastRow: Revision?
    private(set) var entries = 0
    /// Of all pages with rows.
    let byteCount: Int

    /// Behind `BoltOrigin`.
    private static let noteOffset = BoltOrigin.offset + BoltOrigin.byteCount
    private static let noteBytes = 24
    private static let magic: UInt64 = 0x7377_6f72_7466_7773
    private static let readPages: UInt64 = 64

    /// `meta`: the first page so far, without its header.
    static func note(_ pages: Range<UInt64>, in meta: inout ByteBuffer) {
        meta.append(zeros: noteOffset - BoltFormat.headerBytes - meta.count)
        for number in [magic, pages.lowerBound, pages.upperBound] { meta.append(littleEndian: number) }
    }

    /// Nil: the file does not say where its rows are. Requires that its first page is there.
    package static func open(_ bolt: String, to path: String, closingBy closer: @escaping FileCloser = closeFile) throws(BackendError)
        -> BoltRowStream?
    {
        let descriptor = unsafe Glibc.open(bolt, O_RDWR | O_CLOEXEC)
        guard descriptor >= 0 else { throw LMDBFile.failure(bolt, "opening") }
        do throws(BackendError) {
            let note = try read(noteBytes, at: noteOffset, descriptor, bolt)
            let (first, end) = (note.span.loadLittleEndian64(at: 8), note.span.loadLittleEndian64(at: 16))
            if note.span.loadLittleEndian64(at: 0) == magic, first >= 3, first < end, end < 1 << 48 {
                return BoltRowStream(try NewStore(path, mapBytes: 0, .steady, closingBy: closer), bolt, descriptor, first..<end)
            }
        } catch {
            close(descriptor)
            throw error
        }
        close(descriptor)
        return nil
    }

    private init(_ store: NewStore, _ path: String, _ descriptor: Int32, _ pages: Range<UInt64>) {
        (self.store, self.path, self.descriptor, self.pages) = (store, path, descriptor, pages)
        byteCount = pages.count * BoltFormat.pageBytes
    }

    deinit { close(descriptor) }

    /// The file has so many bytes now. Not to be called again after an error.
    package func advance(to byteCount: Int) throws(BackendError) {
        let (first, end) = (pages.lowerBound, min(UInt64(byteCount / BoltFormat.pageBytes), pages.upperBound))
        var wanted: UInt64 = 1
        while pages.lowerBound + wanted <= end {
            let count = min(max(wanted, Self.readPages), end - pages.lowerBound)
            let offset = Int(pages.lowerBound) * BoltFormat.pageBytes
            wanted = try take(try Self.read(Int(count) * BoltFormat.pageBytes, at: offset, descriptor, path))
        }
        csystem_drop_range(descriptor, Int64(first) * Int64(BoltFormat.pageBytes), Int64(pages.lowerBound) * Int64(BoltFormat.pageBytes))
    }

    /// The file is complete.
    func finish(at byteCount: Int) throws(BackendError) {
        try advance(to: byteCount)
        if !pages.isEmpty { throw .bolt(.malformed(path: path, page: pages.lowerBound, reason: "the rows end before page \(pages.upperBound)")) }
    }

    /// Imports the leaves that are whole in `bytes`. Returns how many pages the next one has at least.
    private func take(_ bytes: Bytes) throws(BackendError) -> UInt64 {
        var offset = 0
        while offset < bytes.count {
            let (id, count) = (pages.lowerBound, Int(bytes.span.loadLittleEndian32(at: offset + 12)) + 1)
            guard count <= pages.count, count * BoltFormat.pageBytes <= BoltReader.runBytesMax else {
                throw .bolt(.malformed(path: path, page: id, reason: "it claims \(count - 1) overflow pages"))
            }
            guard offset + count * BoltFormat.pageBytes <= bytes.count else { return UInt64(count) }
            let page = try checking(id) { () throws(BoltPage.Malformation) in
                try BoltPage(bytes.slice(offset, count: count * BoltFormat.pageBytes), id: id, isInline: false)
            }
            if page.isLeaf { try takeRows(of: page) }
            pages = id + UInt64(count)..<pages.upperBound
            offset += count * BoltFormat.pageBytes
        }
        return 1
    }

    private func takeRows(of page: BoltPage) throws(BackendError) {
        var end = 0
        for index in 0..<page.count {
            let (element, row) = try checking(page.id) { () throws(BoltPage.Malformation) in
                let element = try page.leafElement(index)
                guard !element.isBucket, element.key.lowerBound >= end else { throw .init("element \(index) is no row of its own") }
                return (element, try BoltImport.row(page.span(element.key), page.span(element.value), after: lastRow, decodes: true))
            }
            try store.append(row.revision, tombstone: row.isTombstone, page.span(element.value))
            (end, lastRow) = (element.value.upperBound, row.revision)
            entries += 1
        }
    }

    private func checking<T>(_ page: UInt64, _ body: () throws(BoltPage.Malformation) -> T) throws(BackendError) -> T {
        do { return try body() } catch { throw .bolt(.malformed(path: path, page: page, reason: error.reason)) }
    }

    private static func read(_ count: Int, at offset: Int, _ descriptor: Int32, _ path: String) throws(BackendError) -> Bytes {
        var buffer = ByteBuffer(capacity: count)
        while buffer.count < count {
            let done = buffer.count
            unsafe buffer.appendUninitialized(count - done) { max(0, unsafe pread(descriptor, $0.baseAddress, $0.count, offset + done)) }
            guard buffer.count > done else { throw LMDBFile.failure(path, "reading") }
        }
        return Bytes(buffer.freeze())
    }
}
