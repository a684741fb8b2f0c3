import EtcdBase
import EtcdWire
import Storage
import TestSupport
import Testing

@testable import MVCC

@Suite struct IndexLoaderTests {
    private struct Row {
        let revision: Revision
        let isTombstone: Bool
        let bytes: Bytes
    }

    /// Puts with and without leases, and deletions. A few keys have most of them, and some have a tombstone alone.
    private func history(_ count: Int, _ random: inout RandomSource) -> [Row] {
        (0..<count).map { number in
            let revision = Revision(main: Int64(number / 3 + 2), sub: Int64(number % 3))
            let isTombstone = Int.random(in: 0..<5, using: &random) == 0
            var row = Mvccpb.KeyValue()
            row.key = Array("key \(Int.random(in: 0..<(Bool.random(using: &random) ? 3 : count / 2), using: &random))".utf8)
            if !isTombstone {
                (row.createRevision, row.version, row.lease) = (revision.main - 1, Int64(number + 1), Int64.random(in: 0..<4, using: &random))
            }
            return Row(revision: revision, isTombstone: isTombstone, bytes: row.encoded())
        }
    }

    private func give(_ rows: ArraySlice<Row>, to loader: IndexLoader) {
        loader.receive { take in
            for row in rows {
                let isWanted = take(row.revision, row.isTombstone, row.bytes.span, nil)
                #expect(isWanted)
            }
        }
    }

    /// Everything that the index knows.
    private func content(_ index: borrowing KeyIndex) -> [String] {
        var lines = ["\(index.keyCount) \(index.liveCount) \(index.supersededCount) \(index.dirty.count)"]
        var walk = index.walkAll()
        while let ref = walk.next() {
            let older = KeyHistory(of: ref).map { history in (0..<history.count).map { "\(history[$0].revision) \(history[$0].isTombstone)" } }
            lines.append("\(ref.key.array) \(ref.latest) \(ref.create) \(ref.version) \(ref.hasLease) \(ref.isDirty) \(older ?? [])")
        }
        return lines
    }

    private func content(_ loader: IndexLoader) -> [String] {
        var leases = ["\(loader.rowCount) \(loader.greatest)"]
        let index = loader.finish { lease, key in leases.append("\(key.array) \(lease)") }
        return content(index) + leases
    }

    @Test func `rows in any order and from two threads give the index that they give in order`() {
        var random = RandomSource(seed: 3)
        let rows = history(20_000, &random)
        let (ordered, mixed) = (IndexLoader(), IndexLoader())
        for loader in [ordered, mixed] { loader.expect(rowCount: rows.count) }
        give(rows[...], to: ordered)
        let shuffled = rows.shuffled(using: &random)
        HelperThread.run({ give(shuffled[..<9000], to: mixed) }, beside: { give(shuffled[9000...], to: mixed) }, isLong: true)
        let expected = content(ordered)
        #expect(expected.count > 8000)
        #expect(content(mixed) == expected)
    }

    @Test(arguments: [0, 1]) func `a store takes the loader of its engine if that has all rows`(laterRows: Int) throws {
        var random = RandomSource(seed: 4)
        let rows = history(3000, &random)
        let directory = try TemporaryDirectory()
        let path = directory.path + "/lmdb"
        do {
            var backend = try Backend.open(path: path, mapBytes: 1 << 30)
            for row in rows.dropLast(laterRows) { backend.append(row.revision, tombstone: row.isTombstone, row.bytes.span) }
            if let batch = backend.seal() { try backend.makeWriter().commit(batch) }
        }
        let loader = IndexLoader()
        var backend = try Backend(Engine.open(path: path, mapBytes: 1 << 30, receiver: loader))
        for row in rows.suffix(laterRows) { backend.append(row.revision, tombstone: row.isTombstone, row.bytes.span) }
        let store = try Store(backend: backend)
        // A loader that was used is empty.
        #expect(loader.rowCount == (laterRows == 0 ? 0 : 2999))
        let reference = IndexLoader()
        give(rows[...], to: reference)
        let (found, expected) = (content(store.index), content(reference.finish { _, _ in }))
        #expect(found == expected)
    }
}
