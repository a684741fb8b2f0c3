import EtcdBase
import Glibc
import TestSupport
import Testing

@testable import Storage

@Suite struct BackendLMDBTests {
    @Test(arguments: BackendFixture.Kind.allCases)
    func `keys longer than LMDB allows keep their bytes and their order`(kind: BackendFixture.Kind) throws {
        let fixture = try BackendFixture(kind)
        let stem = String(repeating: "k", count: 479)
        let long = (0..<20).map { stem + String(UnicodeScalar(UInt8(ascii: "a") + UInt8($0 * 7 % 20))) + String(repeating: "z", count: $0 * 50) }
        let keys = ["a", stem, stem + "a", "l", String(repeating: "k", count: 478), String(repeating: "k", count: 600)] + long + ["k" + stem + "x"]
        do {
            var backend = try fixture.open()
            let writer = backend.makeWriter()
            for key in keys { backend.put(.authUsers, key, "value of \(key.count)") }
            let batch = try backend.mustSeal()
            try writer.commit(batch)
            backend.committed(batch.id)
        }
        var backend = try fixture.open()
        let sorted = Set(keys).sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
        expectEqual(backend.contents(.authUsers), sorted.map { "\($0)=value of \($0.count)" })
        for key in keys { expectEqual(backend.text(.authUsers, key), "value of \(key.count)") }
        for key in keys { backend.delete(.authUsers, key: Array(key.utf8).rawSpan) }
        expectEqual(backend.contents(.authUsers), [])
        try backend.makeWriter().commit(try backend.mustSeal())
        let again = backend.makeWriter()
        #expect(try again.value(.authUsers, key: Array(long[3].utf8)) == nil)
    }

    @Test func `a full map is reported as such, and committed data stays`() throws {
        let fixture = try BackendFixture(.lmdb)
        do {
            var backend = try fixture.open(mapBytes: 1 << 20)
            let writer = backend.makeWriter()
            backend.append(main: 2, "first")
            try writer.commit(try backend.mustSeal())
            backend.append(main: 3, String(repeating: "x", count: 2 << 20))
            let tooMuch = try backend.mustSeal()
            #expect(throws: BackendError.full(path: fixture.path, mapBytes: 1 << 20)) { try writer.commit(tooMuch) }
        }
        let backend = try fixture.open()
        expectEqual(backend.allRows(), ["2.0 first"])
    }

    @Test func `a second process, here a second opening, is refused`() throws {
        let fixture = try BackendFixture(.lmdb)
        let backend = try fixture.open()
        #expect(throws: BackendError.locked(path: fixture.path)) { _ = try Engine.open(path: fixture.path, mapBytes: 1 << 20) }
        expectEqual(backend.allRows(), [])
    }

    @Test func `a child process that has not yet executed its program does not keep the lock`() throws {
        let fixture = try BackendFixture(.lmdb)
        let copies: DescriptorCopies
        do {
            let backend = try fixture.open()
            copies = try DescriptorCopies(of: fixture.path)
            expectEqual(backend.allRows(), [])
        }
        #expect(!copies.copies.isEmpty)
        _ = try fixture.open()
    }

    @Test func `etcd's own database without ours beside it is reported as such`() throws {
        let fixture = try BackendFixture(.lmdb)
        let bolt = fixture.directory.path + "/db"
        writeFile(bolt, [1, 2, 3])
        for _ in 0..<2 {
            #expect(throws: BackendError.foreignBoltDatabase(path: bolt)) { _ = try Engine.open(path: fixture.path, mapBytes: 1 << 20) }
        }
        unlinkFile(bolt)
        do { _ = try fixture.open() }
        writeFile(bolt, [1, 2, 3])
        _ = try fixture.open()
    }

    /// The process was killed between the two steps in which the file is made.
    @Test func `a file in which nothing was ever committed is a new store`() throws {
        let fixture = try BackendFixture(.lmdb)
        do { _ = try fixture.open() }
        // LMDB writes the first commit into the second meta page. The first one is as it was made.
        let page = Array(readFile(fixture.path)[..<4096])
        writeFile(fixture.path, page + [1] + page[1...])
        do {
            var backend = try fixture.open()
            backend.append(main: 2, "x")
            try backend.makeWriter().commit(try backend.mustSeal())
        }
        _ = try fixture.open()
    }

    @Test func `files that are not a store, damaged or newer are refused with the reason`() throws {
        let fixture = try BackendFixture(.lmdb)
        func refusal(_ bytes: [UInt8]) -> BackendError? {
            writeFile(fixture.path, bytes)
            do throws(BackendError) {
                _ = try Engine.open(path: fixture.path, mapBytes: 1 << 20)
                return nil
            } catch { return error }
        }
        #expect(refusal(Array("no store at all".utf8)) == .notOurs(path: fixture.path, reason: "not an LMDB file"))
        #expect(refusal([UInt8](repeating: 7, count: 20_000)) == .notOurs(path: fixture.path, reason: "not an LMDB file"))
        unlinkFile(fixture.path)
        do {
            var backend = try fixture.open()
            for main in 2...400 as ClosedRange<Int64> { backend.append(main: main, String(repeating: "x", count: 100)) }
            try backend.makeWriter().commit(try backend.mustSeal())
        }
        let good = readFile(fixture.path)
        #expect(good.count > 40_000)
        #expect(refusal(good) == nil)
        let last = good.count / 4096 - 1
        #expect(
            refusal(Array(good[..<20_000]))
                == .corrupt(path: fixture.path, reason: "it has 20000 bytes, and the free list refers to page \(last) of \(last)"))
        #expect(refusal(Array(good[..<5000])) == .corrupt(path: fixture.path, reason: "it ends after 5000 bytes"))
        var changed = good
        changed[20] = 2
        #expect(
            refusal(changed)
                == .corrupt(path: fixture.path, reason: "meta page 0 has kind 8, version 2 and a page size of 4096 bytes"))
        changed[4096 + 20] = 2
        #expect(refusal(changed) == .newerFormat(path: fixture.path, found: "LMDB version 2", known: "LMDB version 1"))
        let format = Array("etcd store format3 (long rows apart)".utf8)
        func with(_ other: String) -> [UInt8] {
            var changed = good
            for start in good.indices.dropLast(format.count) where good[start..<start + format.count].elementsEqual(format) {
                changed.replaceSubrange(start..<start + format.count, with: other.utf8)
            }
            return changed
        }
        let newer = BackendError.newerFormat(path: fixture.path, found: "4 (something newer)", known: "3 (long rows apart)")
        #expect(refusal(with("etcd store format4 (something newer)")) == newer)
        // One bit of the digit was another one.
        for found in ["7 (long rows apart)", "2 (long rows apart)", "3 (long rows aparu)"] {
            #expect(refusal(with("etcd store format" + found)) == .corrupt(path: fixture.path, reason: "its format is \"\(found)\""))
        }
        #expect(throws: BackendError.corrupt(path: "", reason: "its format is \"6 (checksums)\"")) {
            try LMDBEnvironment.hasSums(format: "6 (checksums)", "")
        }
        #expect(refusal(with("ftcd store format3 (long rows apart)")) == .corrupt(path: fixture.path, reason: "its format is missing"))
    }

    @Test func `a file larger than the requested map still opens and can be compacted`() throws {
        let fixture = try BackendFixture(.lmdb)
        do {
            var backend = try fixture.open()
            for main in 2...3000 as ClosedRange<Int64> { backend.append(main: main, String(repeating: "v", count: 1000)) }
            try backend.makeWriter().commit(try backend.mustSeal())
        }
        var backend = try fixture.open(mapBytes: 1 << 20)
        let dropped = (2...2990 as ClosedRange<Int64>).map { Revision(main: $0, sub: 0) }
        var job = BackendCompaction(revision: 2990, previous: -1, dropped: dropped, keepsNothing: false)
        while try job.step(backend.makeWriter()) == .more { backend.renew() }
        backend.renew()
        expectEqual(backend.allRows().count, 10)
    }

    @Test func `a defragmented store is smaller, holds the same data, and continues in the new file`() throws {
        let fixture = try BackendFixture(.lmdb)
        do {
            var backend = try fixture.open()
            let writer = backend.makeWriter()
            for main in 2...3001 as ClosedRange<Int64> { backend.append(main: main, String(repeating: "v", count: 1000)) }
            let batch = try backend.mustSeal()
            try writer.commit(batch)
            backend.committed(batch.id)
            let dropped = (2...2900 as ClosedRange<Int64>).map { Revision(main: $0, sub: 0) }
            var job = BackendCompaction(revision: 2900, previous: -1, dropped: dropped, keepsNothing: false)
            while try job.step(writer) == .more {}
            backend.renew()
            let (before, rows) = (backend.sizeBytes, backend.allRows())
            backend.append(main: 4000, "pending")
            let pending = try backend.mustSeal()
            try writer.defragment()
            expectEqual(backend.allRows(), rows + ["4000.0 pending"])
            try writer.commit(pending)
            backend.committed(pending.id)
            expectEqual(backend.allRows(), rows + ["4000.0 pending"])
            let after = backend.sizeBytes
            #expect(after < before / 4)
            try writer.sync()
        }
        var status = stat()
        #expect(unsafe stat(fixture.path, &status) == 0)
        #expect(status.st_mode & 0o777 == 0o600)
        let backend = try fixture.open()
        expectEqual(backend.text(4000), "pending")
        expectEqual(backend.allRows().count, 102)
    }

    /// An interrupted defragmentation had left its file, and the next one wrote the live rows into it, so that rows deleted in
    /// between appeared again.
    @Test func `etcd 11613: the file of an interrupted defragmentation does not affect the next one`() throws {
        let fixture = try BackendFixture(.lmdb)
        let leftover = fixture.directory.path + "/tmp-lmdb"
        var backend = try fixture.open()
        let writer = backend.makeWriter()
        backend.put(.members, "removed", "member")
        for main in 2...100 as ClosedRange<Int64> { backend.append(main: main, "old") }
        let first = try backend.mustSeal()
        try writer.commit(first)
        backend.committed(first.id)
        // The state at that moment.
        for name in ["", "-lock"] { try copyFile(fixture.path + name, to: leftover + name) }
        backend.delete(.members, key: Array("removed".utf8).rawSpan)
        backend.append(main: 200, "new")
        let second = try backend.mustSeal()
        try writer.commit(second)
        backend.committed(second.id)
        let dropped = (2...90 as ClosedRange<Int64>).map { Revision(main: $0, sub: 0) }
        var job = BackendCompaction(revision: 90, previous: -1, dropped: dropped, keepsNothing: false)
        while try job.step(writer) == .more {}
        backend.renew()
        let rows = backend.allRows()
        try writer.defragment()
        backend.renew()
        expectEqual(backend.allRows(), rows)
        expectEqual(rows.count, 11)
        expectEqual(backend.contents(.members), [])
        #expect(!exists(leftover) && !exists(leftover + "-lock"))
    }

    @Test func `sizes follow what is written and what is deleted`() throws {
        let fixture = try BackendFixture(.lmdb)
        var backend = try fixture.open()
        let writer = backend.makeWriter()
        let before = backend.sizeInUseBytes
        for main in 2...5001 as ClosedRange<Int64> { backend.append(main: main, String(repeating: "v", count: 1000)) }
        let pending = backend.sizeInUseBytes
        #expect(pending >= before + 5_000_000)
        let batch = try backend.mustSeal()
        let sealed = backend.sizeInUseBytes
        #expect(sealed >= before + 5_000_000)
        try writer.commit(batch)
        backend.committed(batch.id)
        let (size, inUse) = (backend.sizeBytes, backend.sizeInUseBytes)
        #expect(inUse >= 5_000_000 && inUse < 8_000_000 && size >= inUse)
        let dropped = (2...4000 as ClosedRange<Int64>).map { Revision(main: $0, sub: 0) }
        var job = BackendCompaction(revision: 4500, previous: -1, dropped: dropped, keepsNothing: false)
        while try job.step(writer) == .more {}
        backend.append(main: 6000, "x")
        let last = try backend.mustSeal()
        try writer.commit(last)
        backend.committed(last.id)
        let after = backend.sizeInUseBytes
        #expect(after < inUse / 2)
        writer.trimResident()
        expectEqual(backend.text(5001)?.count, 1000)
        try writer.sync()
    }
}

private func exists(_ path: String) -> Bool { unsafe access(path, F_OK) == 0 }

private func copyFile(_ path: String, to copy: String) throws {
    let (source, target) = unsafe (open(path, O_RDONLY), open(copy, O_WRONLY | O_CREAT | O_EXCL, 0o600))
    defer { for descriptor in [source, target] { close(descriptor) } }
    var chunk = [UInt8](repeating: 0, count: 1 << 16)
    while true {
        let count = unsafe read(source, &chunk, chunk.count)
        try #require(count >= 0)
        if count == 0 { return }
        let written = unsafe write(target, chunk, count)
        try #require(written == count)
    }
}

private func unlinkFile(_ path: String) { _ = unsafe unlink(path) }
