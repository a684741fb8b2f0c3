import EtcdBase
import EtcdWire

@testable import Offline

extension FuzzTarget {
    /// A file of recorded changes. The input lacks the checksum, which would otherwise refuse nearly every input.
    static let changes = FuzzTarget(
        name: "changes",
        seeds: {
            [0, 1, 9].map { (revisions: Int64) in
                var records = ByteBuffer()
                for revision in 5..<5 + revisions {
                    let row = Mvccpb.KeyValue.with { ($0.key, $0.value, $0.modRevision, $0.lease) = ([1, 2], [3], revision, 7) }
                    ChangeRecords.append(.revision, [revision, 1000, 2000], to: &records)
                    ChangeRecords.append(row, isDeletion: false, to: &records)
                    ChangeRecords.append(row, isDeletion: true, to: &records)
                    ChangeRecords.append(.lease, [7, 60, revision], to: &records)
                }
                ChangeRecords.append(.compaction, [3], to: &records)
                return Array(ChangeRecords.file(.init(recording: 1, after: 4, last: 4 + revisions), records: records.span).dropLast(4))
            }
        },
        check: { (input) throws(Finding) in
            var buffer = ByteBuffer()
            buffer.append(input)
            buffer.append(bigEndian: CRC32C.checksum(input.rawSpan))
            let file = buffer.span.array
            guard let header = try? ChangeRecords.header(of: file.rawSpan) else { return }
            try withFile([]) { (spool) throws(Finding) in
                guard let rows = replayedRows(file, header, spool) else { return }
                try require(rows.last?.main ?? header.after == header.last, "the rows of an accepted file end before its last revision")
                for (before, row) in zip([Revision(main: header.after, sub: -2)] + rows, rows) {
                    let follows = row.main == before.main ? row.sub == before.sub + 1 : row.main == before.main + 1 && row.sub == 0
                    try require(follows, "row \(row) comes after \(before)")
                }
            }
        })

    /// Adds the file twice, as if two recorders had written it. Nil if it is refused.
    private static func replayedRows(_ file: [UInt8], _ header: ChangeRecords.Header, _ spool: String) -> [Revision]? {
        guard let replay = try? ChangeReplay(after: header.after, through: .max, seenBy: .max, spool: spool) else { return nil }
        for _ in 0..<2 { do { try replay.add(file.rawSpan, header) } catch { return nil } }
        var rows: [Revision] = []
        do { try replay.forEachRow { row, _, _ in rows.append(row) } } catch { fatalError("\(error)") }
        return rows
    }
}
