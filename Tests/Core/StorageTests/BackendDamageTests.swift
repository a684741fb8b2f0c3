import EtcdBase
import TestSupport
import Testing

@testable import Storage

/// Damage of the store's file, before it is opened or while it is read.
@Suite struct BackendDamageTests {
    @Test func `a row that is no longer what was written is not returned, and the fault names it`() throws {
        let fixture = try BackendFixture(.lmdb)
        var backend = try fixture.open()
        let writer = backend.makeWriter()
        for main in 2...400 as ClosedRange<Int64> { backend.append(main: main, "value of \(main).") }
        let batch = try backend.mustSeal()
        try writer.commit(batch)
        backend.committed(batch.id)
        // The reader sees what the disk returns from now on.
        try damage(fixture.path, replacing: "value of 77.", by: "value of 78.")
        expectEqual(backend.text(76), "value of 76.")
        expectEqual(backend.isDamaged, false)
        expectEqual(backend.text(77), nil)
        let fault = BackendError.corrupt(path: fixture.path, reason: "the checksum of revision 77.0 in bucket key is wrong")
        expectEqual(backend.fault, fault)
        expectEqual(backend.allRows().count, 75)
        #expect(throws: fault) { try HashRowsRun.all(writer) }
        #expect(throws: fault) {
            var export = try BoltExport(to: fixture.path + ".export")
            while try export.step(writer) == .more {}
        }
        // The damaged row must not get a new checksum.
        #expect(throws: fault) { try writer.defragment() }
        backend.renew()
        expectEqual(backend.fault, fault)
        expectEqual(backend.text(77), nil)
    }

    @Test(arguments: [("admin's row", "Admin's row"), ("admin", "aemin")])
    func `a store with a damaged value or key in any other bucket does not open`(written: String, found: String) throws {
        let fixture = try BackendFixture(.lmdb)
        do {
            var backend = try fixture.open()
            for name in ["a", "b", "c"] { backend.put(.authUsers, name, "row") }
            backend.put(.authUsers, written == "admin" ? "admin" : "other", written == "admin" ? "row" : written)
            try backend.makeWriter().commit(try backend.mustSeal())
        }
        try damage(fixture.path, replacing: written, by: found)
        let key = found == "aemin" ? "aemin" : "other"
        #expect(throws: BackendError.corrupt(path: fixture.path, reason: "the checksum of key \"\(key)\" in bucket authUsers is wrong")) {
            _ = try fixture.open()
        }
    }

    @Test func `checksums are those of earlier releases, whose files members open`() {
        // The last bucket has another number if one is added before it.
        let sum = LMDBSum.of(.v2, Array("key".utf8).rawSpan, Array("value".utf8).rawSpan)
        #expect(sum == 0x3843_77D0)
    }

    @Test func `any changed byte of keys and values is found, and no read returns anything else than was written`() throws {
        let fixture = try BackendFixture(.lmdb)
        let sample = try DamageSample(fixture, seed: 3)
        let good = readFile(fixture.path)
        #expect(sample.read(fixture.path) == nil)
        let places = LMDBPages(good).content
        #expect(places.count > 50_000)
        var random = RandomSource(seed: 5)
        var found = 0
        let rounds = Repetitions.count(300, few: 45)
        for _ in 0..<rounds {
            let place = places[Int.random(in: places.indices, using: &random)]
            let patcher = try FilePatcher(fixture.path)
            patcher.write([good[place] ^ UInt8.random(in: 1...255, using: &random)], at: place)
            if sample.read(fixture.path) != nil { found += 1 }
            patcher.write([good[place]], at: place)
        }
        // The rest were pages that are free.
        #expect(found > rounds / 3)
        #expect(sample.read(fixture.path) == nil)
    }
}

private enum HashRowsRun {
    static func all(_ writer: BackendWriter) throws(BackendError) {
        var hash = HashRows(revision: .max, skipped: [])
        while try hash.step(writer) == .more {}
    }
}

/// A store with rows and keys of all sizes, and what was written to it.
private struct DamageSample {
    private var rows: [Revision: BackendModel.Row] = [:]
    private var users: [[UInt8]: [UInt8]] = [:]

    init(_ fixture: BackendFixture, seed: UInt64) throws {
        var model = BackendModel(seed: seed)
        var random = RandomSource(seed: seed)
        var backend = try fixture.open()
        let writer = backend.makeWriter()
        for _ in 0..<4 {
            for row in model.extend(transactions: 40, valueBytesMax: 6000) {
                backend.append(row.revision, tombstone: row.isTombstone, row.bytes.rawSpan)
                rows[row.revision] = row
            }
            for _ in 0..<10 {
                let key = [UInt8](repeating: UInt8.random(in: 97...122, using: &random), count: Int.random(in: 1...900, using: &random))
                users[key] = [UInt8](repeating: 1, count: Int.random(in: 0...500, using: &random))
                backend.put(.authUsers, key: key, value: users[key] ?? [])
            }
            let batch = try backend.mustSeal()
            try writer.commit(batch)
            backend.committed(batch.id)
        }
    }

    /// Reads everything in each way, and returns the reason why something is missing.
    func read(_ path: String) -> BackendError? {
        do throws(BackendError) {
            let backend = try Backend.open(path: path, mapBytes: 1 << 30)
            var count = 0
            backend.scanRows { revision, isTombstone, bytes in
                #expect(rows[revision]?.bytes == bytes.array && rows[revision]?.isTombstone == isTombstone)
                count += 1
                return true
            }
            #expect(count == rows.count || backend.isDamaged)
            for (revision, row) in rows where !row.isTombstone {
                let found = backend.row(at: revision)?.array
                // A revision that damage has changed is found by the scan, and by the index that names it.
                #expect(found == row.bytes || (found == nil && backend.isDamaged))
            }
            count = 0
            backend.scan(.authUsers) { key, value in
                #expect(users[key.array] == value.array)
                count += 1
                return true
            }
            #expect(count == users.count)
            return backend.fault
        } catch { return error }
    }
}

/// Where the pages of an LMDB file have keys and values.
private struct LMDBPages {
    private(set) var content: [Int] = []

    init(_ file: [UInt8]) {
        func number(_ place: Int) -> Int { Int(file[place]) | Int(file[place + 1]) << 8 }
        var page = 2
        while page * 4096 < file.count {
            let start = page * 4096
            let flags = number(start + 10)
            page += 1
            if flags == 4 {
                // A long value has several pages, and a head only on the first.
                let pages = number(start + 12)
                content += start + 16..<start + pages * 4096
                page += pages - 1
            } else if flags == 2 {
                for slot in stride(from: start + 16, to: start + number(start + 12), by: 2) {
                    let node = start + number(slot)
                    // Not the records of the buckets themselves.
                    let bytes = number(node + 4) == 0 ? number(node + 6) + number(node) : 0
                    content += node + 8..<node + 8 + bytes
                }
            }
        }
    }
}
