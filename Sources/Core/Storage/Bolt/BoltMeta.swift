import CEtcdSystem
import EtcdBase

/// The meta page in effect: of the two, the valid one with the later transaction.
///
/// A copy of a checkpoint may be too short for that one, because its length was taken before the commit. Then the other counts.
struct BoltMeta {
    let pageBytes: Int
    let root: UInt64
    let pageEnd: UInt64
    let transaction: UInt64
    /// What `CheckpointFile` has left behind it. Nil once bbolt has written the page.
    private(set) var checkpoint: (mark: UInt64, digest: UInt64)?
    /// The file ends before the pages of its last transaction.
    private(set) var isCut: Bool = false

    private static let pageSizes = (9...16).map { 1 << $0 }

    static func read(_ descriptor: Int32, _ path: String, fileBytes: Int) throws(BoltError) -> BoltMeta {
        var problem = "the file is too short"
        var valid: [BoltMeta] = []
        // The second page's offset is the page size. A valid first page contains it; otherwise all possible sizes are tried.
        func take(at offset: Int) throws(BoltError) -> BoltMeta? {
            guard let bytes = try Self.bytes(descriptor, path, at: offset) else { return nil }
            do throws(BoltPage.Malformation) {
                let meta = try BoltMeta(bytes.rawSpan)
                valid.append(meta)
                return meta
            } catch {
                if offset == 0 { problem = error.reason }
                return nil
            }
        }
        let first = try take(at: 0)
        for size in first.map({ [$0.pageBytes] }) ?? pageSizes { _ = try take(at: size) }
        guard let latest = valid.max(by: { $0.transaction < $1.transaction }) else { throw .malformed(path: path, page: 0, reason: problem) }
        func fits(_ meta: BoltMeta) -> Bool { Int(meta.pageEnd) * meta.pageBytes <= fileBytes }
        guard !fits(latest) else { return latest }
        var best: BoltMeta = valid.first { latest.checkpoint != nil && $0.checkpoint != nil && fits($0) } ?? latest
        best.isCut = true
        return best
    }

    private static func bytes(_ descriptor: Int32, _ path: String, at offset: Int) throws(BoltError) -> [UInt8]? {
        var bytes = [UInt8](repeating: 0, count: BoltOrigin.offset + 24)
        while true {
            let count = unsafe bytes.withUnsafeMutableBytes { unsafe pread(descriptor, $0.baseAddress, $0.count, offset) }
            if count < 0, csystem_errno() == EINTR { continue }
            guard count >= 0 else { throw BoltReader.unreadable(path, "reading") }
            return count == bytes.count ? bytes : nil
        }
    }

    private init(_ page: RawSpan) throws(BoltPage.Malformation) {
        let meta = page._extracting(unchecked: BoltFormat.headerBytes, count: BoltFormat.metaBytes)
        guard meta.loadLittleEndian32(at: 0) == BoltFormat.magic else { throw .init("it has no bbolt magic number") }
        guard meta.loadLittleEndian32(at: 4) == BoltFormat.version else {
            throw .init("its version is \(meta.loadLittleEndian32(at: 4)), not 2")
        }
        guard BoltFormat.checksum(meta._extracting(unchecked: 0, count: 56)) == meta.loadLittleEndian64(at: 56) else {
            throw .init("the checksum is wrong")
        }
        pageBytes = Int(meta.loadLittleEndian32(at: 8))
        root = meta.loadLittleEndian64(at: 16)
        pageEnd = meta.loadLittleEndian64(at: 40)
        transaction = meta.loadLittleEndian64(at: 48)
        if page.loadLittleEndian64(at: BoltOrigin.offset) == BoltCheckpoint.magic {
            checkpoint = (page.loadLittleEndian64(at: BoltOrigin.offset + 8), page.loadLittleEndian64(at: BoltOrigin.offset + 16))
        }
        guard BoltMeta.pageSizes.contains(pageBytes) else { throw .init("it gives a page size of \(pageBytes) bytes") }
        guard pageEnd >= 3, pageEnd <= UInt64(Int64.max) / UInt64(pageBytes) else { throw .init("it gives a number of \(pageEnd) pages") }
    }
}
