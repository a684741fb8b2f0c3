import CEtcdSystem
import EtcdBase
import Glibc

/// The pages of a checkpoint: where new ones go, and when old ones may be overwritten. Background thread.
///
/// ```
///   free ─write─▶ in use ─retire─▶ retired ─two commits, then release─▶ free
/// ```
/// So both meta pages always show a whole state.
final class CheckpointFile {
    private struct Retired {
        /// The first whose state does not have these pages.
        let transaction: UInt64
        let runs: [Range<Int>]
    }

    private let file: NewFile
    var free: BoltFreePages
    /// Since the last commit.
    private var retiring: [Range<Int>] = []
    private var retired: Queue<Retired> = Queue()
    private var retiredPages: Int = 0
    private(set) var digest: UInt64 = BoltExtent.emptyDigest
    /// Of the meta page in effect; nil while there is none.
    private var transaction: UInt64?
    /// The number of pages that each meta page names.
    private var committedEnds: [Int]
    private var length: Int = 0
    /// Pages that follow each other, and are not written yet.
    private var pending: ByteBuffer = .init()
    private var pendingOffset: Int = 0
    private var dirtyBytes: Int = 0
    /// The time of the last change that is known, in nanoseconds.
    private var changedAt: Int?
    /// `flush` throws it.
    private var failure: BackendError?

    private static let pieceBytes: Int = 256 << 10
    /// Freeing more at once holds up the syncs of other files.
    private static let cutBytesMax: Int = 8 << 20

    /// Without `reader`, it replaces a file at `path`. With one, `adopt` has to follow.
    init(_ path: String, continuing reader: BoltReader? = nil) throws(BackendError) {
        let end: Int = reader.map { Int($0.usedByteCount) / BoltFormat.pageBytes } ?? 2
        free = BoltFreePages(end: end)
        committedEnds = [end, end]
        transaction = reader?.transaction
        length = Int(reader?.byteCount ?? 0)
        file = try NewFile(path, keepsContent: reader != nil)
        // Keeps etcd's own writers out, and lets readers in.
        guard flock(file.descriptor, LOCK_SH | LOCK_NB) == 0 || errno != EWOULDBLOCK else { throw .locked(path: path) }
    }

    /// Takes over the pages in use, and retires all others. False if some overlap.
    func adopt(_ used: [BoltExtent]) -> Bool {
        digest = used.reduce(digest) { $0 &+ UInt64($1.checksum) }
        var next: Int = 2
        for run in used.map(\.pages).ordered(by: { $0.lowerBound < $1.lowerBound }) + [free.end..<free.end] {
            guard next <= run.lowerBound else { return false }
            if next < run.lowerBound { retiring.append(next..<run.lowerBound) }
            retiredPages += run.lowerBound - next
            next = run.upperBound
        }
        return true
    }

    // MARK: Sizes

    var usedPages: Int { free.end - free.count - retiredPages }
    /// What etcd would find now, or after the next commit.
    var pageCount: Int { max(free.end, committedEnds[0], committedEnds[1]) }

    /// The file ends in a hole. So a copy whose length was taken before a small commit has all pages of that.
    private var paddingBytes: Int { min(max(16, pageCount / 64), 4096) * BoltFormat.pageBytes }
    private var paddedBytes: Int { pageCount * BoltFormat.pageBytes + paddingBytes }
    var isTooLong: Bool { length > paddedBytes + paddingBytes }

    func cutEnd() throws(BackendError) { try resize(to: max(paddedBytes, length - Self.cutBytesMax)) }

    private func resize(to bytes: Int) throws(BackendError) {
        guard ftruncate(file.descriptor, bytes) == 0 else { throw LMDBFile.failure(file.path, "resizing") }
        length = bytes
        _ = noteChange()
    }

    // MARK: Pages

    /// `appendBody` has to append `bodyBytes`.
    func write(flags: UInt16, count: Int, bodyBytes: Int, _ appendBody: (inout ByteBuffer) -> Void) -> BoltExtent {
        let first: Int = free.take(BoltFormat.pageCount(ofBytes: BoltFormat.headerBytes + bodyBytes))
        let continuesPending: Bool = first * BoltFormat.pageBytes == pendingOffset + pending.count
        if !continuesPending || pending.count >= Self.pieceBytes {
            writePending()
            pendingOffset = first * BoltFormat.pageBytes
        }
        let start: Int = pending.count
        pending.appendBoltPage(id: UInt64(first), flags: flags, count: count, bodyBytes: bodyBytes, appendBody)
        let extent = BoltExtent(pending.span.extracting(start..<pending.count), at: first)
        digest &+= UInt64(extent.checksum)
        return extent
    }

    func retire(_ extent: BoltExtent) {
        retiring.append(extent.pages)
        retiredPages += extent.pages.count
        digest &-= UInt64(extent.checksum)
    }

    /// Frees retired pages, the oldest first, until at most so many are left.
    func release(keeping pagesMax: Int) {
        var runs: [Range<Int>] = []
        while retiredPages > pagesMax, let oldest = retired.first, oldest.transaction < transaction ?? 0 {
            runs += oldest.runs
            retiredPages -= oldest.runs.reduce(0) { $0 + $1.count }
            _ = retired.popFirst()
        }
        if !runs.isEmpty { free.add(runs) }
    }

    /// Pages go to the disk piece by piece, so that a sync of the log never waits for many.
    private func writePending() {
        defer { pending.removeAll(keepingCapacity: pending.capacity <= 4 * Self.pieceBytes) }
        guard failure == nil, !pending.isEmpty else { return }
        do throws(BackendError) {
            if length < paddedBytes - paddingBytes / 2 { try resize(to: paddedBytes) }
            try file.write(pending.span, at: pendingOffset)
            dirtyBytes += pending.count
            guard dirtyBytes >= Self.pieceBytes else { return }
            dirtyBytes = 0
            guard csystem_write_range(file.descriptor, 0, Int64(length), 1) == 0 else { throw LMDBFile.failure(file.path, "writing") }
        } catch {
            failure = error
        }
    }

    func flush() throws(BackendError) {
        writePending()
        _ = noteChange()
        if let failure { throw failure }
    }

    /// Makes the pages in use the file's state, durably. The file has no free list, which bbolt then derives from the trees.
    func commit(root: UInt64, mark: UInt64) throws(BackendError) {
        try flush()
        try sync()
        let layout = BoltLayout(root: root, pages: UInt64(free.end))
        for number in transaction.map({ [$0 + 1] }) ?? [0, 1] {
            var meta: ByteBuffer = layout.meta(transaction: number, freelist: .max)
            for word in [BoltCheckpoint.magic, mark, digest] { meta.append(littleEndian: word) }
            var page = ByteBuffer(capacity: BoltFormat.pageBytes)
            page.appendBoltPage(id: number % 2, flags: BoltFormat.metaFlag, count: 0, bodyBytes: meta.count) { $0.append(meta.span) }
            try file.write(page.span, at: Int(number % 2) * BoltFormat.pageBytes)
            transaction = number
            committedEnds[Int(number % 2)] = free.end
            retired.append(Retired(transaction: number, runs: exchange(&retiring, with: [])))
        }
        try sync()
        _ = noteChange()
    }

    private func sync() throws(BackendError) { guard fdatasync(file.descriptor) == 0 else { throw LMDBFile.failure(file.path, "syncing") } }

    // MARK: Other programs

    /// False also where the file system does not tell.
    var isOpenElsewhere: Bool { csystem_is_sole_user(file.descriptor) == 0 && errno == EAGAIN }

    /// Whether another program has removed, replaced, cut or overwritten the file.
    func wasChanged(at path: String) -> Bool {
        let isCut: Bool = (0..<length).contains(lseek(file.descriptor, 0, SEEK_END))
        if isCut || [.missing, .replaced].contains(FilePlace(of: file.descriptor, path: path)) { return true }
        guard let transaction else { return false }
        // The number of the transaction stands 64 bytes into one of the two meta pages.
        return [0, BoltFormat.pageBytes].allSatisfy { word(at: $0 + 64) ?? transaction != transaction }
    }

    /// Whether the file's time has changed since the last call, or since this process wrote to it.
    func noteChange() -> Bool {
        var status = stat()
        guard unsafe fstat(file.descriptor, &status) == 0 else { return false }
        let time: Int = status.st_ctim.tv_sec &* 1_000_000_000 &+ status.st_ctim.tv_nsec
        return exchange(&changedAt, with: time) ?? time != time
    }

    /// Whether the file still has what was written there.
    func isIntact(_ extent: BoltExtent) -> Bool {
        var bytes = ByteBuffer()
        unsafe bytes.appendUninitialized(extent.byteCount) { room in
            max(0, unsafe pread(file.descriptor, room.baseAddress, room.count, extent.first * BoltFormat.pageBytes))
        }
        return CRC32C.checksum(bytes.span) == extent.checksum
    }

    /// Nil if it cannot be read.
    private func word(at offset: Int) -> UInt64? {
        var word: UInt64 = 0
        return unsafe pread(file.descriptor, &word, 8, offset) == 8 ? UInt64(littleEndian: word) : nil
    }
}
