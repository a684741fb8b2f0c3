import EtcdBase

/// Names a log entry whose effect a database holds, with a checksum of its data.
///
/// Two clusters with the same settings have the same ids, and often the same terms. Their entries differ, since each has the id of its request. So a start
/// can tell whether the database was made from the log beside it.
package struct EntryMark: Equatable, Sendable {
    package let index: LogIndex
    private let sum: UInt32

    package init(_ index: LogIndex, data: RawSpan) {
        self.index = index
        sum = CRC32C.checksum(data)
    }

    init?(row: [UInt8]) {
        guard row.count == 12 else { return nil }
        index = LogIndex(row[..<8].reduce(0) { $0 << 8 | UInt64($1) })
        sum = row[8...].reduce(0) { $0 << 8 | UInt32($1) }
    }

    var row: [UInt8] {
        (0..<8).map { UInt8(truncatingIfNeeded: index.rawValue >> (56 - 8 * $0)) } + (0..<4).map { UInt8(truncatingIfNeeded: sum >> (24 - 8 * $0)) }
    }
}

extension Backend {
    /// Nil if this member has not applied a request to this database yet. A mark beyond the database's position came with a salvaged snapshot.
    package var entryMark: EntryMark? {
        value(.meta, key: MetaKey.entryMark.bytes).flatMap(EntryMark.init(row:)).flatMap { $0.index <= appliedIndex ? $0 : nil }
    }

    package mutating func store(_ mark: EntryMark) { put(.meta, key: MetaKey.entryMark.bytes, value: mark.row) }

    /// The newest committed change of a key.
    package var lastCommittedRevision: Revision? { reader.lastRow }
}
