import EtcdBase
import EtcdWire
import Synchronization
import TestSupport
import Testing

@testable import Storage

@Suite struct LongRowTests {
    private final class Count: RowReceiver {
        let rows = Atomic(0)
        let valueBytes = Atomic(0)

        func expect(rowCount: Int) {}

        func receive(_ produce: (Take) -> Void) {
            produce { _, _, _, long in
                rows.add(1, ordering: .relaxed)
                valueBytes.add(long?.valueBytes ?? 0, ordering: .relaxed)
                return true
            }
        }
    }

    private func finish(_ job: HashRows, _ backend: borrowing Backend) throws -> UInt32 {
        var job = job
        while try job.step(backend.makeWriter(), budgetRows: 50) == .more {}
        return job.hash
    }

    @Test(arguments: Repetitions.of(1...4 as ClosedRange<UInt64>))
    func `rows of all sizes stay whole and hashes stay etcd's, through compactions, restarts and defragmentations`(seed: UInt64) throws {
        let store = try PodStore(seed: seed)
        for _ in 0..<4 {
            var backend = try store.fixture.open()
            for _ in 0..<5 {
                for sizes in [0...300, 1950...2050, 4060...4100, 5000...70_000] {
                    try store.write(Int.random(in: 1...(sizes.upperBound > 300 ? 15 : 400), using: &store.random), valueBytes: sizes, to: &backend)
                }
                let dropped = store.someRevisions([0, 1, 3, store.rows.count / 2].randomElement(using: &store.random) ?? 0)
                let (found, wanted) = try store.compact(dropping: dropped, &backend, budgetRows: seed == 1 ? 3 : 1000)
                #expect(found == wanted)
                guard Int.random(in: 0..<5, using: &store.random) == 0 else { continue }
                try backend.makeWriter().defragment()
                backend.renew()
            }
            expectEqual(store.isWhole(backend), true)
            for readsValues in [true, false] {
                let hash = try finish(HashRows(revision: .max, skipped: [], readsValues: readsValues), backend)
                #expect(hash == store.hash(of: Array(store.rows.keys)))
            }
        }
        let bytes = Bytes(readFile(store.fixture.path))
        var scanned: [Int64: [UInt8]] = [:]
        try LMDBFileReader(path: "", fileBytes: bytes.count) { bytes.slice($0, count: $1) }.scan(.key) { key, row, place in
            scanned[RevisionKey.decode(key)?.revision.main ?? 0] = bytes.slice(place, count: row.byteCount).array
        }
        #expect(scanned == store.rows)
        let salvage = LMDBSalvage(bytes.span, path: "")
        let saved = salvage.rows.map { ($0.revision.main, bytes.slice($0.value.place, count: $0.value.count).array) }
        let report = salvage.report
        #expect(Dictionary(saved) { first, _ in first } == store.rows && report.damaged.isEmpty && report.incomplete.isEmpty)
    }

    @Test func `the file stays within a fifth above its peak of data while rows are rewritten at random`() throws {
        let store = try PodStore()
        var peak: Int64 = 0
        for round in 0..<12 {
            // Each start finds the free pages again.
            var backend = try store.fixture.open()
            for _ in 0..<(round == 0 ? 20 : 10) { try store.write(30, valueBytes: 2000...70_000, to: &backend) }
            peak = max(peak, backend.sizeInUseBytes)
            expectEqual(backend.sizeBytes < peak * 6 / 5, true)
            try store.compact(dropping: store.someRevisions(300), &backend)
            expectEqual(backend.sizeInUseBytes < peak * 2 / 3, true)
        }
    }

    @Test func `the pages of a deleted row are not used again while a reader sees it`() throws {
        let store = try PodStore()
        var backend = try store.fixture.open()
        try store.write(20, valueBytes: 9000...9000, to: &backend)
        let (before, places) = (store.rows, Set((2...21).map { PodStore.long($0, in: backend)?.firstPage }))
        do {
            let other = try Backend(backend.engine)
            try store.compact(dropping: Array(before.keys), &backend)
            for _ in 0..<4 { try store.write(20, valueBytes: 9000...9000, to: &backend) }
            for (main, row) in before { expectEqual(other.row(at: Revision(main: main, sub: 0))?.array, row) }
        }
        try store.write(20, valueBytes: 9000...9000, to: &backend)
        let reused = (store.last - 19...store.last).map { PodStore.long($0, in: backend)?.firstPage }
        #expect(!places.contains(nil) && !places.isDisjoint(with: reused))
    }

    @Test func `the pages of a deleted row are used again only when its deletion is durable`() throws {
        let store = try PodStore()
        var backend = try store.fixture.open()
        try store.write(20, valueBytes: 9000...9000, to: &backend)
        let size = backend.sizeBytes
        try store.compact(dropping: Array(store.rows.keys), &backend)
        guard case .lmdb(let file) = backend.engine else { throw BackendError.locked(path: "not a file") }
        let environment = file.environment
        let deletion = try #require(environment.rowPages.withLock { $0.firstWaiting })
        #expect(environment.durableTransaction.load(ordering: .relaxed) == deletion - 1)
        var writer = try LMDBWriter(environment)
        let row = PodStore.row(99, value: [UInt8](repeating: 1, count: 9000))
        try writer.append(Revision(main: 99, sub: 0), tombstone: false, row.rawSpan)
        let page = writer.pages.taken.first?.lowerBound ?? .max
        #expect(page < size / 4096 && environment.durableTransaction.load(ordering: .relaxed) == deletion)
    }

    @Test func `a commit for which the map is full takes no pages, and succeeds after the map has grown`() throws {
        let store = try PodStore()
        do {
            var backend = try store.fixture.open(mapBytes: 2 << 20)
            let writer = backend.makeWriter()
            try store.write(30, valueBytes: 20_000...40_000, to: &backend)
            try store.compact(dropping: store.someRevisions(15), &backend)
            store.append(100, valueBytes: 20_000...40_000, to: &backend)
            let batch = try backend.mustSeal()
            #expect(throws: BackendError.full(path: store.fixture.path, mapBytes: 2 << 20)) { try writer.commit(batch) }
            for _ in 0..<2 { backend.withoutReader { #expect(writer.enlargeMap()) } }
            try writer.commit(batch)
            backend.committed(batch.id)
            try store.write(20, valueBytes: 2000...40_000, to: &backend)
            expectEqual(backend.sizeBytes < backend.sizeInUseBytes * 6 / 5, true)
        }
        expectEqual(store.isWhole(try store.fixture.open()), true)
    }

    @Test func `what a commit that was cut short has left behind the store's end is cleared when the file grows`() throws {
        let store = try PodStore()
        var backend = try store.fixture.open()
        try store.write(1, valueBytes: 4_000_000...4_000_000, to: &backend)
        let (end, rest) = (Int(backend.sizeBytes), [UInt8](repeating: 0xEE, count: 4096))
        for page in 0..<30 { try FilePatcher(store.fixture.path).write(rest, at: end + page * 4096) }
        try store.write(1, valueBytes: 9000...9000, to: &backend)
        let bytes = readFile(store.fixture.path)
        #expect(bytes.count > end + 10 * 4096 && !stride(from: end, to: bytes.count, by: 4096).contains { bytes[$0...].starts(with: rest) })
    }

    @Test func `a compaction and a range of keys read no long value, and a scrub finds its damage`() throws {
        let store = try PodStore()
        var backend = try store.fixture.open()
        try store.write(200, valueBytes: 9000...9000, to: &backend)
        let long = try #require([PodStore.long(150, in: backend)].first ?? nil)
        try FilePatcher(store.fixture.path).write([0], at: long.offset + 5000)
        let (found, wanted) = try store.compact(dropping: [3, 160], &backend)
        #expect(found == wanted)
        var omitted: LongRow?
        expectEqual(backend.outline(at: Revision(main: 150, sub: 0), &omitted)?.array, PodStore.row(150, value: []))
        expectEqual(backend.fault, nil)
        let (writer, reason) = (backend.makeWriter(), "the checksum of revision 150.0 in bucket key is wrong")
        #expect(throws: BackendError.corrupt(path: store.fixture.path, reason: reason)) {
            var scrub = RowScrub()
            while try scrub.step(writer) == .more {}
        }
        expectEqual(backend.row(at: Revision(main: 150, sub: 0))?.array, nil)
        expectEqual(backend.fault?.damage, reason)
        let bytes = readFile(store.fixture.path)
        let damaged = LMDBSalvage(bytes.rawSpan, path: "").report.damaged
        #expect(damaged.map(\.valueStart) == [PodStore.row(150, value: [])])
    }

    @Test func `a compaction reads no row of a range from which it removes nothing`() throws {
        let store = try PodStore()
        var backend = try store.fixture.open()
        store.append(PodStore.row(2, value: Array("stays for good".utf8)), to: &backend)
        try store.write(2000, valueBytes: 10...100, to: &backend)
        try store.compact(dropping: [1000], &backend)
        try damage(store.fixture.path, replacing: "stays for good", by: "stays for food")
        for dropped in [1500, 1001] as [Int64] {
            try store.write(10, valueBytes: 10...100, to: &backend)
            let (found, wanted) = try store.compact(dropping: [dropped], &backend)
            #expect(found == wanted)
        }
        try store.write(1, valueBytes: 10...100, to: &backend)
        var job = BackendCompaction(revision: store.last, previous: store.compacted, dropped: [Revision(main: 3, sub: 0)], keepsNothing: false)
        let writer = backend.makeWriter()
        #expect(throws: BackendError.self) { _ = try job.step(writer) }
    }

    @Test func `a large store opens without its long values, but not after one was found damaged`() throws {
        let store = try PodStore()
        func open() throws -> (environment: LMDBEnvironment, rows: Int, valueBytes: Int) {
            let count = Count()
            let environment = try LMDBEnvironment(path: store.fixture.path, mapBytes: 1 << 30, receiver: count, verifiedBytesMax: 1 << 20)
            return (environment, count.rows.load(ordering: .relaxed), count.valueBytes.load(ordering: .relaxed))
        }
        var offset = 0
        do {
            var backend = try store.fixture.open()
            try store.write(200, valueBytes: 9000...9000, to: &backend)
            offset = PodStore.long(150, in: backend)?.offset ?? 0
        }
        let good = readFile(store.fixture.path)[offset + 5000]
        try FilePatcher(store.fixture.path).write([0], at: offset + 5000)
        do {
            let (environment, rows, valueBytes) = try open()
            #expect(rows == 200 && valueBytes == 200 * 9000 && environment.hasUnverifiedRows)
            expectEqual(store.isWhole(try Backend(.lmdb(LMDBStore(environment)))), false)
        }
        for _ in 0..<2 { #expect(try open().rows < 200) }
        // The fault was not the disk's. One more start reads everything.
        try FilePatcher(store.fixture.path).write([good], at: offset + 5000)
        for isSkipped in [false, true] {
            let (environment, rows, _) = try open()
            #expect(rows == 200 && environment.hasUnverifiedRows == isSkipped)
        }
    }

    @Test func `a damaged head keeps the store from opening, since its pages would count as free`() throws {
        let store = try PodStore()
        do {
            var backend = try store.fixture.open()
            try store.write(5, valueBytes: 9000...9000, to: &backend)
        }
        let (bytes, outline) = (readFile(store.fixture.path), PodStore.row(4, value: []))
        let place = try #require(bytes.indices.first { bytes[$0...].starts(with: outline) })
        for changed in place - LongRow.fieldBytes..<place + outline.count + 4 {
            try FilePatcher(store.fixture.path).write([bytes[changed] ^ 4], at: changed)
            #expect(throws: BackendError.corrupt(path: store.fixture.path, reason: "its long rows have 12 pages, and its record says 15")) {
                _ = try store.fixture.open()
            }
            try FilePatcher(store.fixture.path).write([bytes[changed]], at: changed)
        }
    }

    @Test func `a row with a very long key, or with the number of its own page, stays with LMDB`() throws {
        let store = try PodStore()
        do {
            var backend = try store.fixture.open()
            let next = Int(backend.sizeBytes / 4096)
            var row = PodStore.row(2, value: [UInt8](repeating: 0, count: 30 * 4096))
            // Wherever near the end of the file it begins, one of its pages has its own number.
            for page in 1..<30 { row[page * 4096] = UInt8(next + 2 * page - 1) }
            store.append(row, to: &backend)
            store.append(PodStore.row(3, value: [UInt8](repeating: 1, count: 9000), key: String(repeating: "k", count: 2000)), to: &backend)
            try store.write(1, valueBytes: 9000...9000, to: &backend)
            expectEqual((2...4).map { PodStore.long($0, in: backend) != nil }, [false, false, true])
        }
        expectEqual(store.isWhole(try store.fixture.open()), true)
    }

    @Test func `free pages that are neighbours make one run, and a row gets the shortest run that it fits into`() {
        var pages = RowPages([10..<13, 60..<70, 100..<102], after: 1)
        #expect(pages.take(1) == nil)
        pages.add([70..<75, 13..<14, 1000..<3000], freedBy: 2)
        pages.add([14..<60], freedBy: 3)
        pages.release(through: 2)
        #expect([4, 15, 2, 600, 1401, 1400, 1].map { pages.take($0) } == [10, 60, 100, 1000, nil, 1600, nil])
        pages.giveBack([10..<14, 1000..<1600], end: 1200)
        #expect([201, 200, 4].map { pages.take($0) } == [nil, 1000, 10] && pages.firstWaiting == 3)
    }
}
