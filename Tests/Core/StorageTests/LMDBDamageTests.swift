import CEtcdSystem
import EtcdBase
import Glibc
import TestSupport
import Testing

@testable import Storage

/// Opens stores that are damaged at random. Whatever the damage is, the store is refused as damaged, or all that a member does with it works.
@Suite struct LMDBDamageTests {
    private let directory = TemporaryDirectory()
    private var path: String { directory.path + "/lmdb" }

    /// Rows in some order of their sizes, long values, long keys, a free list, and trees of several levels.
    private func makeStore(rows: Int64 = 1500, seed: UInt64 = 1) throws -> [UInt8] {
        var random = RandomSource(seed: seed)
        do {
            var backend = try Backend.open(path: path, mapBytes: 1 << 30)
            let writer = backend.makeWriter()
            for main in 2...rows + 1 {
                let long = main % 151 == 0 ? 9000 : 0
                backend.append(main: main, tombstone: main % 17 == 0, String(repeating: "v", count: long + Int.random(in: 1..<300, using: &random)))
                backend.put(.lease, "lease \(UInt32.random(in: 0...99_999, using: &random))", String(repeating: "l", count: Int(main % 40)))
                if main % 500 == 0 {
                    backend.put(.authUsers, String(repeating: "user", count: Int(main / 4)), "\(main)")
                    try writer.commit(try backend.mustSeal())
                }
            }
            if let batch = backend.seal() { try writer.commit(batch) }
            let dropped = (2...rows / 2).filter { $0 % 3 != 0 }.map { Revision(main: $0, sub: 0) }
            var job = BackendCompaction(revision: rows / 2, previous: -1, dropped: dropped, keepsNothing: false)
            while try job.step(writer, budgetRows: 300) == .more { backend.renew() }
        }
        return readFile(path)
    }

    /// One of the kinds of damage that disks, controllers and people do.
    private func damage(_ good: [UInt8], _ random: inout RandomSource) -> (bytes: [UInt8], kind: String) {
        var bytes = good
        let pages = good.count / 4096
        func page() -> Int { Int.random(in: 0..<pages, using: &random) }
        switch Int.random(in: 0..<8, using: &random) {
        case 0:
            let place = Int.random(in: 0..<good.count, using: &random)
            bytes[place] ^= 1 << UInt8.random(in: 0..<8, using: &random)
            return (bytes, "a bit of byte \(place)")
        case 1:
            // Where the numbers are: headers of pages and of nodes.
            let place = page() * 4096 + Int.random(in: 0..<160, using: &random)
            bytes[place] = UInt8.random(in: 0...255, using: &random)
            return (bytes, "byte \(place)")
        case 2:
            let place = Int.random(in: 0..<304, using: &random) / 152 * 4096 + Int.random(in: 0..<152, using: &random)
            bytes[place] ^= 1 << UInt8.random(in: 0..<8, using: &random)
            return (bytes, "a bit of meta byte \(place)")
        case 3:
            let start = Int.random(in: 0..<good.count / 512, using: &random) * 512
            for place in start..<start + 512 { bytes[place] = 0 }
            return (bytes, "zeros in the sector at \(start)")
        case 4:
            let lost = page()
            for place in lost * 4096..<lost * 4096 + 4096 { bytes[place] = 0 }
            return (bytes, "zeros in page \(lost)")
        case 5:
            let (one, other) = (page(), page())
            for place in 0..<4096 { bytes.swapAt(one * 4096 + place, other * 4096 + place) }
            return (bytes, "pages \(one) and \(other) exchanged")
        case 6:
            let (source, target) = (page(), page())
            for place in 8..<4096 { bytes[target * 4096 + place] = bytes[source * 4096 + place] }
            return (bytes, "page \(target) with the content of page \(source)")
        default:
            let end = Int.random(in: 0..<good.count, using: &random)
            return (Array(bytes[..<end]), "cut off after \(end) bytes")
        }
    }

    /// Does all that a member does with its database. Returns false if it was refused as damaged before anything was written. After that a member
    /// would end each time, and its next start would accept the store again.
    private func use(_ path: String) throws -> Bool {
        var isAccepted = false
        do throws(BackendError) {
            var backend = try Backend.open(path: path, mapBytes: 1 << 30)
            let writer = backend.makeWriter()
            var last: Int64 = 1
            backend.scanRows { revision, _, _ in
                last = revision.main
                return true
            }
            for bucket in Bucket.allCases where bucket != .key { backend.scan(bucket) { _, _ in true } }
            if let fault = backend.fault { throw fault }
            isAccepted = true
            // A damaged key can be any revision.
            guard last < 1 << 40 else { return true }
            for round in 1...3 as ClosedRange<Int64> {
                for number in 1...200 as ClosedRange<Int64> {
                    backend.append(main: last + round * 1000 + number, String(repeating: "n", count: number == 7 ? 20_000 : 200))
                    backend.put(.lease, "lease \(number * 37)", "changed")
                    backend.delete(.lease, key: Array("lease \(number * 41)".utf8).rawSpan)
                }
                if let batch = backend.seal() {
                    try writer.commit(batch)
                    backend.committed(batch.id)
                }
            }
            let dropped = (2...1500).filter { $0 % 2 == 0 }.map { Revision(main: $0, sub: 0) }
            var job = BackendCompaction(revision: 1500, previous: -1, dropped: dropped, keepsNothing: false)
            while try job.step(writer) == .more { backend.renew() }
            try writer.defragment()
            backend.renew()
            _ = backend.allRows()
            if let fault = backend.fault { throw fault }
            return true
        } catch {
            switch error {
            case .corrupt where !isAccepted, .notOurs where !isAccepted, .newerFormat where !isAccepted: return false
            default: throw error
            }
        }
    }

    private func check(_ good: [UInt8], seeds: ClosedRange<UInt64>) throws {
        var refused = 0
        for seed in seeds {
            var random = RandomSource(seed: seed)
            let (bytes, kind) = damage(good, &random)
            writeFile(path, bytes)
            // If the process ends, this is its last word.
            if environment("SHOW_DAMAGE") != nil { print("damage \(seed): \(kind)") }
            do { if try !use(path) { refused += 1 } } catch { Issue.record("damage \(seed), \(kind): \(error)") }
            // The damaged store was changed, and its lock table belongs to it.
            _ = unsafe unlink(path + "-lock")
        }
        #expect(refused > seeds.count / 4)
    }

    @Test func `of a store that is damaged anywhere, most rows can be saved, and none that was not written`() throws {
        let good = try makeStore()
        let whole = LMDBSalvage(good.rawSpan, path: path)
        let backend = try Backend.open(path: path, mapBytes: 1 << 30)
        var revisions: [Revision] = []
        backend.scanRows { revision, _, _ in
            revisions.append(revision)
            return true
        }
        #expect(whole.rows.map(\.revision) == revisions)
        #expect(whole.report.missing.isEmpty && whole.report.damaged.isEmpty && whole.report.incomplete.isEmpty)
        let ends = whole.rows.filter { $0.value.count > 4096 }.map { (revision: $0.revision, end: $0.value.place + $0.value.count + 4) }
        let isFound = ends.map { row in
            let bytes = Array(good[..<row.end])
            return LMDBSalvage(bytes.rawSpan, path: path).rows.contains { $0.revision == row.revision }
        }
        #expect(isFound.contains(true), "a long value at the end of a file that was cut off")
        var saved = 0
        let seeds = Repetitions.of(1...200 as ClosedRange<UInt64>, few: 40)
        for seed in seeds {
            var random = RandomSource(seed: seed)
            let (bytes, kind) = damage(good, &random)
            let salvage = LMDBSalvage(bytes.rawSpan, path: path)
            for row in salvage.rows {
                let value = bytes[row.value.place..<row.value.place + row.value.count]
                #expect(2...1501 ~= row.revision.main && value.allSatisfy { $0 == UInt8(ascii: "v") }, "damage \(seed), \(kind)")
            }
            _ = salvage.report
            saved += salvage.rows.count
        }
        #expect(saved > seeds.count * whole.rows.count * 3 / 4)
    }

    @Test func `a damaged store is refused, or all that a member does with it works`() throws {
        let good = try makeStore()
        #expect(try use(path))
        let first = environment("SEED").flatMap { UInt64($0) } ?? 1
        try check(good, seeds: first...first + (environment("DAMAGES").flatMap { UInt64($0) } ?? 150) - 1)
    }

    // MARK: Damage that LMDB would only meet when it writes

    private func refusal() -> String? {
        do throws(BackendError) {
            _ = try Engine.open(path: path, mapBytes: 1 << 30)
            return nil
        } catch { return "\(error)" }
    }

    /// The place of the first record of the free list: the number of pages, then the pages, descending.
    private func freePages(_ bytes: [UInt8]) throws -> Int {
        let root = try LMDBMeta.latest(in: bytes.rawSpan, fileBytes: bytes.count, path: path).freeList.root
        var page = Int(try #require(root)) * 4096
        func half(_ place: Int) -> Int { Int(bytes[place]) | Int(bytes[place + 1]) << 8 }
        while bytes[page + 10] == UInt8(LMDBFormat.PageKind.branch.rawValue) { page = half(page + half(page + 16)) * 4096 }
        let node = page + half(page + 16)
        // After the header and the key.
        let data = node + 16
        return bytes[node + 4] == 0 ? data : half(data) * 4096 + 16
    }

    @Test func `a free list with wrong pages is refused, since LMDB would write over pages in use`() throws {
        let good = try makeStore()
        let place = try freePages(good)
        let file = try FilePatcher(path)
        func number(_ place: Int) -> UInt64 { good.rawSpan.loadLittleEndian64(at: place) }
        let count = number(place)
        try #require(count > 3)
        func patch(_ index: Int, _ value: UInt64) -> String? {
            file.write((0..<8).map { UInt8(truncatingIfNeeded: value >> UInt64(8 * $0)) }, at: place + 8 * index)
            defer { file.write(Array(good[place + 8 * index..<place + 8 * index + 8]), at: place + 8 * index) }
            return refusal()
        }
        let main = try #require(try LMDBMeta.latest(in: good.rawSpan, fileBytes: good.count, path: path).main.root)
        #expect(patch(1, 1 << 40)?.contains("the free list has page \(1 << 40)") == true)
        #expect(patch(2, number(place + 8))?.contains("the free list has page") == true)
        #expect(patch(Int(count), 1)?.contains("refers to page 1") == true)
        #expect(patch(0, count + 1_000_000)?.contains("malformed") == true)
        // Moves the pages in front of it, so that the order stays.
        let index = (1...Int(count)).first { number(place + 8 * $0) < main } ?? Int(count)
        #expect(patch(index, main)?.contains("page \(main) is in use, and also free") == true)
        #expect(refusal() == nil)
    }

    // MARK: What is no damage

    @Test func `a store with a page that is neither in use nor free can be defragmented`() throws {
        let good = try makeStore()
        let place = try freePages(good)
        let count = good.rawSpan.loadLittleEndian64(at: place) - 1
        try FilePatcher(path).write([UInt8(truncatingIfNeeded: count), UInt8(truncatingIfNeeded: count >> 8)], at: place)
        var backend = try Backend.open(path: path, mapBytes: 1 << 30)
        let (rows, leases, users) = (backend.allRows(), backend.contents(.lease), backend.contents(.authUsers))
        try backend.makeWriter().defragment()
        backend.renew()
        expectEqual(backend.allRows(), rows)
        expectEqual(backend.contents(.lease), leases)
        expectEqual(backend.contents(.authUsers), users)
        #expect(readFile(path).count < good.count)
    }

    /// A commit does not sync the meta page, so that a power loss can take it back.
    @Test func `a store whose last commit was undone by a power loss is opened with the one before`() throws {
        func commit(_ main: Int64) throws {
            var backend = try Backend.open(path: path, mapBytes: 1 << 30)
            backend.append(main: main, "row \(main)")
            try backend.makeWriter().commit(try backend.mustSeal())
        }
        for main in 2...9 as ClosedRange<Int64> { try commit(main) }
        let before = readFile(path)
        try commit(10)
        try FilePatcher(path).write(Array(before[..<8192]), at: 0)
        let backend = try Backend.open(path: path, mapBytes: 1 << 30)
        expectEqual(backend.allRows(), (2...9).map { "\($0).0 row \($0)" })
    }

    @Test func `a store is opened although its last pages are free and were never written`() throws {
        do {
            let environment = try LMDBEnvironment(path: path, mapBytes: 1 << 30, closingBy: closeFile)
            for round in 1...4 {
                var writer = try LMDBWriter(environment)
                try writer.put(.meta, key: [1], value: [UInt8](repeating: 1, count: 5000 * round))
                try writer.put(.lease, key: [1], value: [UInt8](repeating: 1, count: 100_000 * round))
                try writer.delete(.lease, key: [1])
                try writer.commit()
            }
        }
        let bytes = readFile(path)
        let meta = try LMDBMeta.latest(in: bytes.rawSpan, fileBytes: bytes.count, path: path)
        #expect(Int(meta.lastPage) >= bytes.count / 4096)
        #expect(refusal() == nil)
    }

    // MARK: Damage while the store is in use

    /// The place of this reader in LMDB's table was lost.
    @Test func `a view that cannot be renewed reports it`() throws {
        var backend = try Backend.open(path: path, mapBytes: 1 << 30)
        backend.append(main: 2, "row")
        let batch = try backend.mustSeal()
        try backend.makeWriter().commit(batch)
        try FilePatcher(path + "-lock").write([UInt8](repeating: 0, count: 1024), at: 128)
        backend.committed(batch.id)
        expectEqual(backend.allRows(), [])
        let fault = backend.fault
        #expect(fault != nil)
    }

    @Test func `what cannot be read while a file is checked counts as zeros, and is reported`() throws {
        writeFile(path, [UInt8](repeating: 7, count: 5 * 4096))
        let descriptor = unsafe open(path, O_RDWR)
        defer { close(descriptor) }
        let start = unsafe try #require(csystem_map_for_reading(descriptor, 5 * 4096))
        defer { unsafe munmap(start, 5 * 4096) }
        let mapped = unsafe try #require(MappedFile(start, byteCount: 5 * 4096, line: nil))
        defer { mapped.end() }
        #expect(ftruncate(descriptor, 2 * 4096) == 0)
        let bytes = unsafe RawSpan(_unsafeStart: start, byteCount: 5 * 4096)
        let read = [bytes.byte(at: 8191), bytes.byte(at: 3 * 4096 + 5), bytes.byte(at: 4 * 4096)]
        #expect(read == [7, 0, 0])
        #expect(mapped.unreadable == 3 * 4096 + 5)
    }
}

private func environment(_ name: String) -> String? { unsafe getenv(name).map { unsafe String(cString: $0) } }
