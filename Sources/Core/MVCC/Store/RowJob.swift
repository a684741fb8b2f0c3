import EtcdBase
import EtcdWire
import Storage

/// The part of a long read that needs no index: the replica has found the rows, and a reader's thread reads them.
///
/// A job stops at a row that it cannot read. The store does whatever is left of it, and so finds out itself whether the row is compacted or damaged.
/// One thread at a time has a job: the replica does not touch it, or its sorter, between handing it out and hearing that it has run.
package final class RowJob: @unchecked Sendable {
    enum Task {
        /// Appends rows to `bytes` until they have so many, or more.
        case append(field: UInt8, bytesMax: Int)
        /// Adds up in `length` what `append` would write.
        case measure
        case sort(RowSorter)
        /// Stops at the first row for which the comparison does not hold.
        case compare(TxnPlan.Compare, message: Bytes)
    }

    private let task: Task
    /// Nil once the job is done.
    private var source: DetachedRows?
    /// Those that are not read yet.
    private(set) var rows: ArraySlice<Revision>
    var bytes: ByteBuffer = .init()
    private(set) var length: Int = 0

    init(_ task: Task, _ rows: ArraySlice<Revision>, of backend: borrowing Backend) {
        (self.task, self.rows, source) = (task, rows, DetachedRows(rows, of: backend))
    }

    /// What it has cost to find its rows, in rows that are read.
    package var cost: Int { rows.count / 4 }
    var isSort: Bool { if case .sort = task { true } else { false } }

    /// On any thread.
    package func run() {
        guard let source else { return }
        do { try finish(with: source.open()) } catch { return }
    }

    func finish(with backend: borrowing Backend) throws(StoreError) {
        guard source != nil else { return }
        var rest: ArraySlice<Revision> = rows
        defer { rows = rest }
        switch task {
        case .append(let field, let bytesMax): try Self.append(&rest, field: field, bytesMax: bytesMax, from: backend, to: &bytes)
        case .measure:
            while let revision = rest.first {
                guard let count = backend.rowLength(at: revision) else { throw backend.damaged(revision) }
                length += 1 + varintSize(UInt64(count)) + count
                rest.removeFirst()
            }
        case .sort(let sorter):
            try sorter.sort(from: backend)
            rest = []
        case .compare(let compare, let message):
            // Any order gives the same result, and that of the database is the cheapest.
            rest.sort()
            while let revision = rest.first, try compare.holds(at: revision, of: backend, in: message.span) { rest.removeFirst() }
        }
        source = nil
    }

    private static func append(
        _ rows: inout ArraySlice<Revision>, field: UInt8, bytesMax: Int, from backend: borrowing Backend, to out: inout ByteBuffer
    ) throws(StoreError) {
        if backend.isReadingFromDisk {
            var expected: Int = out.count
            for revision in rows.prefix(256) where expected < bytesMax { expected += backend.expectRow(at: revision) }
        }
        // Growing step by step would copy the bytes several times.
        if let first = rows.first, let count = backend.rowLength(at: first) {
            out.reserve(max(0, min(rows.count * (count + 8), bytesMax - out.count + count + bytesMax / 8)))
        }
        while out.count < bytesMax, let revision = rows.first {
            guard backend.appendRow(at: revision, field: field, to: &out) else { throw backend.damaged(revision) }
            rows.removeFirst()
        }
    }
}

extension Backend {
    /// The database lacks the row of a revision that the index names, or has none of ours there.
    func damaged(_ revision: Revision) -> StoreError {
        noteDamaged(revision)
        return .damaged(revision)
    }
}

extension ByteBuffer {
    /// Moves the bytes of `other` to the end. An empty buffer takes them without a copy.
    mutating func take(_ other: inout ByteBuffer) {
        if isEmpty { swap(&self, &other) } else { append(other.span) }
        other.removeAll(keepingCapacity: false)
    }
}
