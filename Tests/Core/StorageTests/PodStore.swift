import EtcdBase
import EtcdWire
import Testing

@testable import Storage

/// A store whose rows are KeyValues of all sizes, and what it must hold.
final class PodStore {
    let fixture: BackendFixture
    private(set) var rows: [Int64: [UInt8]] = [:]
    private(set) var last: Int64 = 1
    private(set) var compacted: Int64 = -1
    var random: RandomSource

    init(seed: UInt64 = 1) throws {
        fixture = try BackendFixture(.lmdb)
        random = RandomSource(seed: seed)
    }

    static func row(_ main: Int64, value: [UInt8], key: String? = nil) -> [UInt8] {
        var pair = Mvccpb.KeyValue()
        (pair.key, pair.value, pair.modRevision, pair.lease) = (Array((key ?? "pod \(main)").utf8), value, main, 7)
        return pair.encoded().array
    }

    func append(_ row: [UInt8], to backend: inout Backend) {
        last += 1
        rows[last] = row
        backend.append(Revision(main: last, sub: 0), tombstone: false, row.rawSpan)
    }

    func append(_ count: Int, valueBytes: ClosedRange<Int>, to backend: inout Backend) {
        for _ in 0..<count {
            let value = [UInt8](repeating: UInt8(last % 250 + 1), count: Int.random(in: valueBytes, using: &random))
            append(Self.row(last + 1, value: value), to: &backend)
        }
    }

    func commit(_ backend: inout Backend) throws {
        let batch = try backend.mustSeal()
        try backend.makeWriter().commit(batch)
        backend.committed(batch.id)
    }

    func write(_ count: Int, valueBytes: ClosedRange<Int>, to backend: inout Backend) throws {
        append(count, valueBytes: valueBytes, to: &backend)
        try commit(&backend)
    }

    /// Compacts to the last revision. Returns the hash, and what etcd computes from the rows.
    @discardableResult
    func compact(dropping dropped: [Int64], _ backend: inout Backend, budgetRows: Int = 1000) throws -> (found: UInt32, wanted: UInt32) {
        let gone = Set(dropped)
        let wanted = hash(of: rows.keys.filter { $0 > compacted || !gone.contains($0) })
        var job = BackendCompaction(
            revision: last, previous: compacted, dropped: dropped.sorted().map { Revision(main: $0, sub: 0) }, keepsNothing: false)
        while try job.step(backend.makeWriter(), budgetRows: budgetRows) == .more { backend.renew() }
        backend.renew()
        for main in dropped { rows[main] = nil }
        compacted = last
        return (job.hash, wanted)
    }

    func hash(of revisions: [Int64]) -> UInt32 {
        revisions.sorted().reduce(HashRows.seed) { hash, main in
            let bytes = RevisionKey(Revision(main: main, sub: 0)).array + (rows[main] ?? [])
            return CRC32C.checksum(continuing: hash, bytes.rawSpan)
        }
    }

    func someRevisions(_ count: Int) -> [Int64] { Array(rows.keys.sorted().shuffled(using: &random).prefix(count)) }

    func isWhole(_ backend: borrowing Backend) -> Bool {
        var scanned: [Int64: [UInt8]] = [:]
        backend.scanRows { revision, _, row in
            scanned[revision.main] = row.array
            return true
        }
        for (main, row) in rows {
            let revision = Revision(main: main, sub: 0)
            guard backend.row(at: revision)?.array == row, backend.rowLength(at: revision) == row.count else { return false }
        }
        return scanned == rows && backend.fault == nil
    }

    static func long(_ main: Int64, in backend: borrowing Backend) -> LongRow? {
        var long: LongRow?
        _ = backend.outline(at: Revision(main: main, sub: 0), &long)
        return long
    }
}
