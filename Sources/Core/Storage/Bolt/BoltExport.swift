import EtcdBase
import EtcdWire

/// Writes the store into a bbolt file, in slices: a snapshot in the format that official tools and members accept (formats.md §6,
/// without the trailing sha256). Background thread; a compaction that runs meanwhile has to keep its rows in `compacted`.
///
/// The file shows the store at the time of the first slice: the rows up to the last one at that time, and the other buckets as
/// copied then. Commits between the slices only add later rows. Memory: a chunk of each bucket, and a page for each level of the tree.
///
/// The first pages say where the others are. So the lengths of all rows are read first, and the file can then be sent while it is written.
package struct BoltExport: ~Copyable {
    private let output: any BoltOutput
    private let hasV2Keys: Bool
    private let edit: Edit?
    /// See `BoltOrigin`.
    package var origin: UInt64?
    /// See `BoltDescent`.
    package var descent: Sitepb.Descent?
    /// Lets another member import the file while it arrives (`BoltRowStream`).
    package var namesRowPages = false
    /// To be set before the first slice. Nil: no compaction runs meanwhile.
    package var compacted: CompactedRows?
    /// The file for the copies of the other buckets. To be set before the first slice. Nil: they are kept in memory.
    package var spill: (any SpillFile)?

    private var pages = BoltPageWriter()
    /// The tree of the bucket that is being written.
    private var rows = BoltTreeWriter()
    private var firstRowPage: UInt64 = 0
    private var next = Revision.least
    private var last: Revision?
    /// All buckets except `key`, until they are written.
    private var copies: BucketCopies = .init(in: nil)
    private var nextChunk: Int = 0
    /// Each bucket's value in the root bucket, by raw value; nil until it is written.
    private var roots: [[UInt8]?] = []
    private var hasStarted = false
    private var layout: BoltLayout?
    private var isDone = false

    /// Changes the contents of a bucket other than `key` on their way into the file.
    package typealias Edit = (Bucket, inout [(key: [UInt8], value: [UInt8])]) -> Void

    /// `hasV2Keys`: false where the `.snap` file has them. A Go member takes them from there, and would leave outdated ones here.
    package init(to output: any BoltOutput, hasV2Keys: Bool = true, edit: Edit? = nil) {
        self.output = output
        self.hasV2Keys = hasV2Keys
        self.edit = edit
    }

    /// Replaces a file at `path`. The new file is removed again if the export is dropped before it is done.
    package init(to path: String, hasV2Keys: Bool = true, edit: Edit? = nil) throws(BackendError) {
        self.init(to: try BoltFile(path), hasV2Keys: hasV2Keys, edit: edit)
    }

    /// The file's size; 0 until the lengths of all rows are known.
    package var byteCount: Int64 { layout?.byteCount ?? 0 }

    /// Revision of the last row in the file; known from the first slice on.
    package var lastRevision: Revision? { last }

    package mutating func step(_ writer: BackendWriter, budgetRows: Int = 2000) throws(BackendError) -> JobProgress {
        let progress = try slice(writer, budgetRows)
        // While they are counted, all rows are needed once more.
        let wanted = (layout == nil ? Revision.least : next)..<end
        compacted?.wanted = wanted
        return progress
    }

    /// Follows the last row.
    private var end: Revision { last.map { Revision(main: $0.main, sub: $0.sub + 1) } ?? .least }

    private func nextWindow() throws(BackendError) -> RowWindow {
        guard let compacted else { return RowWindow(range: next..<end) }
        return try compacted.window(of: next..<end)
    }

    /// `row`: the first that the slice has left out of `window`. Returns true when rows are left.
    private mutating func advance(to row: Revision?, in window: RowWindow) -> Bool {
        next = row ?? window.range.upperBound
        return next < end
    }

    private mutating func slice(_ writer: BackendWriter, _ budgetRows: Int) throws(BackendError) -> JobProgress {
        precondition(budgetRows > 0 && !isDone)
        guard hasStarted else {
            try start(writer)
            hasStarted = true
            return .more
        }
        if try addCopies() { return .more }
        if let layout {
            if last != nil, try addRows(writer, budget: budgetRows) { return .more }
            guard try finishTrees() == layout else {
                throw .system(path: "a snapshot", operation: "writing", reason: "the database has changed meanwhile")
            }
            try pages.flush()
            output.end()
            isDone = true
            return .done
        }
        if last != nil, try countRows(writer, budget: budgetRows * Self.countedForEachWritten) { return .more }
        let layout = try finishTrees()
        self.layout = layout
        pages = BoltPageWriter(output, layout, origin: origin, descent: descent, namesRowPages: namesRowPages)
        beginPass()
        return .more
    }

    /// Nothing is read of the rows that are only counted.
    private static let countedForEachWritten = 10

    private mutating func start(_ writer: BackendWriter) throws(BackendError) {
        last = try writer.lastRow()
        copies = BucketCopies(in: spill.take())
        for bucket in Bucket.allCases where bucket != .key && (hasV2Keys || bucket != .v2) {
            if let edit {
                var contents: [(key: [UInt8], value: [UInt8])] = []
                try writer.readBucket(bucket) { contents.append(($0.array, $1.array)) }
                edit(bucket, &contents)
                contents.sort { $0.key.lexicographicallyPrecedes($1.key) }
                for (key, value) in contents { try copies.add(key.rawSpan, value.rawSpan) }
            } else {
                try writer.readBucket(bucket) { key, value throws(BackendError) in try copies.add(key, value) }
            }
            copies.end(bucket)
        }
        beginPass()
    }

    /// The first pass lays the pages out, and the second writes them.
    private mutating func beginPass() {
        rows = BoltTreeWriter()
        (next, nextChunk) = (.least, 0)
        roots = Array(repeating: nil, count: Bucket.allCases.count)
    }

    /// A pass begins with the buckets other than `key`. Returns true when some of them are left.
    private mutating func addCopies() throws(BackendError) -> Bool {
        var bytes = 0
        while nextChunk < copies.chunkCount {
            guard bytes < Self.sliceBytesMax else { return true }
            let (byteCount, ended) = try copies.write(chunk: nextChunk, to: &rows, in: &pages)
            (bytes, nextChunk) = (bytes + byteCount, nextChunk + 1)
            guard let ended else { continue }
            // Without v2 keys the file has exactly etcd's buckets. Official tools and members leave an unknown one alone.
            if ended != .v2 || rows.entries > 0 { roots[Int(ended.rawValue)] = try Self.complete(&rows, in: &pages) }
            rows = BoltTreeWriter()
            firstRowPage = pages.nextPage
        }
        if layout != nil { copies = BucketCopies(in: nil) }
        // A slice that has written many copies writes no rows.
        return bytes >= Self.sliceBytesMax / 4
    }

    /// Returns true when rows are left.
    private mutating func countRows(_ writer: BackendWriter, budget: Int) throws(BackendError) -> Bool {
        var (count, following, failure): (Int, Revision?, BackendError?) = (0, nil, nil)
        let window = try nextWindow()
        try window.readRowLengths(writer) { row, isTombstone, bytes in
            guard count < budget else {
                following = row
                return false
            }
            count += 1
            var key = RevisionKey(row, tombstone: isTombstone)
            do throws(BackendError) { try key.withSpan { key throws(BackendError) in try rows.count(key, valueBytes: bytes, to: &pages) } } catch {
                failure = error
            }
            return failure == nil
        }
        if let failure { throw failure }
        return advance(to: following, in: window)
    }

    /// Returns true when rows are left. The read transaction lasts while the output is written, and holds nothing back: this thread alone commits.
    private mutating func addRows(_ writer: BackendWriter, budget: Int) throws(BackendError) -> Bool {
        var (count, bytes, following, failure): (Int, Int, Revision?, BackendError?) = (0, 0, nil, nil)
        let window = try nextWindow()
        try window.readRows(writer) { row, isTombstone, value in
            guard count < budget, bytes < Self.sliceBytesMax else {
                following = row
                return false
            }
            count += 1
            bytes += value.byteCount
            var key = RevisionKey(row, tombstone: isTombstone)
            do throws(BackendError) { try key.withSpan { key throws(BackendError) in try rows.add(key, value, to: &pages) } } catch {
                failure = error
            }
            return failure == nil
        }
        if let failure { throw failure }
        return advance(to: following, in: window)
    }

    private static let sliceBytesMax = 4 << 20

    /// Returns the bucket's value in the root bucket.
    static func complete(_ tree: inout BoltTreeWriter, in file: inout BoltPageWriter) throws(BackendError) -> [UInt8] {
        if !tree.hasWrittenPages, let value = tree.inlineValue() { return value.array }
        var value = ByteBuffer(capacity: BoltFormat.bucketHeaderBytes)
        value.append(littleEndian: try tree.finish(in: &file))
        value.append(littleEndian: UInt64(0))
        return value.span.array
    }

    private mutating func finishTrees() throws(BackendError) -> BoltLayout {
        roots[Int(Bucket.key.rawValue)] = try Self.complete(&rows, in: &pages)
        let rowPages = firstRowPage..<pages.nextPage
        var root = BoltTreeWriter()
        for bucket in Bucket.allCases {
            guard let value = roots[Int(bucket.rawValue)] else {
                precondition(bucket == .v2, "bucket \(bucket.name) was not written")
                continue
            }
            try root.add(Array(bucket.name.utf8).rawSpan, value.rawSpan, isBucket: true, to: &pages)
        }
        let page = try root.finish(in: &pages)
        return BoltLayout(root: page, pages: pages.nextPage, rowPages: rowPages)
    }
}
