import EtcdBase

/// A temporary file that is only appended to.
package protocol SpillFile: AnyObject {
    func append(_ bytes: RawSpan) throws(BackendError)
    func read(_ count: Int, at offset: Int) throws(BackendError) -> Bytes
}

extension BackendError {
    static var damagedSpill: BackendError { .system(path: "a snapshot", operation: "writing", reason: "its temporary file is damaged") }
}

/// The rows that compactions have deleted and an export still needs. With them a compaction does not wait for an export, and the export needs no long
/// read transaction, which would keep LMDB from using any page again. Background thread.
///
/// The rows are in a file, in chunks of ascending rows. Memory has the bounds of each chunk. A compaction deletes in ascending order, so that its chunks
/// form a sorted run, and the export merges the runs with the database.
package final class CompactedRows {
    struct Row {
        let revision: Revision
        let isTombstone: Bool
        let value: Bytes
    }

    private struct Chunk {
        let first: Revision
        let last: Revision
        let offset: Int
        let byteCount: Int
    }

    /// The rows that the export has yet to read.
    var wanted = Revision.least..<Revision.least
    private let file: any SpillFile
    private var fileBytes = 0
    private var runs: [[Chunk]] = []
    /// The chunk that is being filled. A row is its revision, a byte that marks a tombstone, the value's length and the value.
    private var open = ByteBuffer()
    private var openBounds: (first: Revision, last: Revision)?
    /// Rows are lost. That ends the export, and not the compaction.
    private var failure: BackendError?

    private static let headBytes = 21
    private static let chunkBytes = 256 << 10
    /// A slice of the export has one chunk of each run in memory.
    private static let runsMax = 64

    package init(in file: any SpillFile) { self.file = file }

    /// Further compactions have to wait for the export.
    package var isFull: Bool { runs.count >= Self.runsMax }

    // MARK: For a compaction

    /// The row is about to be deleted. Rows ascend until `endChunk`.
    func add(_ row: Revision, _ isTombstone: Bool, _ value: RawSpan) {
        guard failure == nil, wanted.contains(row) else { return }
        open.append(bigEndian: UInt64(row.main))
        open.append(bigEndian: UInt64(row.sub))
        open.append(UInt8(isTombstone ? 1 : 0))
        open.append(bigEndian: UInt32(value.byteCount))
        open.append(value)
        openBounds = (openBounds?.first ?? row, row)
        if open.count >= Self.chunkBytes { endChunk() }
    }

    func endChunk() {
        guard let (first, last) = openBounds.take() else { return }
        let bytes = Bytes(open.freeze())
        do throws(BackendError) { try file.append(bytes.span) } catch {
            failure = error
            return
        }
        let chunk = Chunk(first: first, last: last, offset: fileBytes, byteCount: bytes.count)
        fileBytes += bytes.count
        if let run = runs.firstIndex(where: { $0[$0.count - 1].last < first }) { runs[run].append(chunk) } else { runs.append([chunk]) }
    }

    // MARK: For the export

    /// As much from the beginning of `range` as takes one chunk of each run.
    func window(of range: Range<Revision>) throws(BackendError) -> RowWindow {
        if let failure { throw failure }
        let chunks = runs.compactMap { Self.firstChunk(of: $0, reaching: range.lowerBound) }
        let end = chunks.reduce(range.upperBound) { min($0, Revision(main: $1.last.main, sub: $1.last.sub + 1)) }
        var rows: [Row] = []
        for chunk in chunks where chunk.first < end { try load(chunk, within: range.lowerBound..<end, into: &rows) }
        rows.sort { $0.revision < $1.revision }
        return RowWindow(range: range.lowerBound..<end, compacted: rows)
    }

    private static func firstChunk(of run: [Chunk], reaching start: Revision) -> Chunk? {
        var (low, high) = (0, run.count)
        while low < high {
            let middle = (low + high) / 2
            if run[middle].last < start { low = middle + 1 } else { high = middle }
        }
        return low < run.count ? run[low] : nil
    }

    private func load(_ chunk: Chunk, within range: Range<Revision>, into rows: inout [Row]) throws(BackendError) {
        let bytes = try file.read(chunk.byteCount, at: chunk.offset)
        let span = bytes.span
        var offset = 0
        while offset < bytes.count {
            let start = offset + Self.headBytes
            guard start <= bytes.count, Int(span.loadBigEndian32(at: start - 4)) <= bytes.count - start else { throw .damagedSpill }
            let length = Int(span.loadBigEndian32(at: start - 4))
            let revision = Revision(
                main: Int64(bitPattern: span.loadBigEndian64(at: offset)), sub: Int64(bitPattern: span.loadBigEndian64(at: offset + 8)))
            if range.contains(revision) {
                rows.append(Row(revision: revision, isTombstone: span.byte(at: offset + 16) != 0, value: bytes.slice(start, count: length)))
            }
            offset = start + length
        }
    }
}
