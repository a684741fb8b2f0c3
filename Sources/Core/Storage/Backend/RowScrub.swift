import EtcdBase

/// Reads every row, slice by slice, to find damage before a client or another member needs the row. Background thread. Other jobs may run between
/// the slices.
package struct RowScrub: Sendable {
    private var next = Revision.least
    /// Follows the last row that there was at the first slice.
    private var end: Revision?
    package private(set) var bytesRead = 0

    private static let sliceBytes = 1 << 20
    /// A small store is read at once.
    private static let unpacedBytes = 64 << 20
    private static let bytesPerSecond = 4 << 20

    package init() {}

    /// Until the next slice.
    package var pause: Interval { bytesRead < Self.unpacedBytes ? .zero : .milliseconds(Int64(1000 * Self.sliceBytes / Self.bytesPerSecond)) }

    package mutating func step(_ writer: BackendWriter) throws(BackendError) -> JobProgress {
        var slice = self
        let isLast = try writer.scan { reader in
            let end = end ?? reader.lastRow.map { Revision(main: $0.main, sub: $0.sub + 1) } ?? .least
            slice.end = end
            return reader.scanRows(from: next, before: end, .whole) { row, _, bytes, _ in
                slice.next = row
                guard slice.bytesRead - bytesRead < Self.sliceBytes else { return false }
                slice.bytesRead += RevisionKey.byteCount + bytes.byteCount
                return true
            }
        }
        self = slice
        return isLast ? .done : .more
    }
}
