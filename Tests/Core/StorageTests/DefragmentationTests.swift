import EtcdBase
import Glibc
import Testing

@testable import Storage

@Suite struct DefragmentationTests {
    private func commit(_ backend: inout Backend) throws {
        let batch = try backend.mustSeal()
        try backend.makeWriter().commit(batch)
        backend.committed(batch.id)
    }

    /// Rows 2 to 2001, some with long values, of which a compaction has left every fourth.
    private func fragmented(_ fixture: BackendFixture) throws -> Backend {
        var backend = try fixture.open()
        for main in 2...2001 as ClosedRange<Int64> {
            backend.append(main: main, tombstone: main % 24 == 0, String(repeating: "\(main % 10)", count: main % 100 == 0 ? 9000 : 300))
        }
        for name in ["stays", "changes", "goes", String(repeating: "long", count: 200)] { backend.put(.lease, name, "old") }
        try commit(&backend)
        let dropped = (2...2001).filter { $0 % 4 != 0 }.map { Revision(main: $0, sub: 0) }
        var job = BackendCompaction(revision: 2001, previous: -1, dropped: dropped, keepsNothing: false)
        while try job.step(backend.makeWriter()) == .more {}
        backend.renew()
        return backend
    }

    private func hasNewFile(_ fixture: BackendFixture) -> Bool { unsafe access(fixture.directory.path + "/tmp-lmdb", F_OK) == 0 }

    @Test func `what is committed between the slices is in the new file`() throws {
        let fixture = try BackendFixture(.lmdb)
        var expected: [[String]] = []
        var slices: Int64 = 0
        do {
            var backend = try fragmented(fixture)
            let before = backend.sizeBytes
            let job = Defragmentation(.full)
            while try job.step(backend.makeWriter(), budgetBytes: 10_000) == .more {
                slices += 1
                backend.append(main: 3000 + slices, "new")
                backend.put(.lease, "changes", "\(slices)")
                backend.delete(.lease, key: Array("goes".utf8).rawSpan)
                backend.setAppliedIndex(LogIndex(UInt64(slices)), term: Term(1))
                try commit(&backend)
                expected = [backend.allRows(), backend.contents(.lease), backend.contents(.meta)]
            }
            backend.renew()
            #expect(slices > 10 && expected[0].count == 500 + Int(slices) && expected[1].count == 3)
            expectEqual([backend.allRows(), backend.contents(.lease), backend.contents(.meta)], expected)
            expectEqual(backend.sizeBytes < before / 2, true)
        }
        let backend = try fixture.open()
        expectEqual([backend.allRows(), backend.contents(.lease), backend.contents(.meta)], expected)
        expectEqual(backend.appliedIndex, LogIndex(UInt64(slices)))
    }

    @Test func `it ends although each commit adds more than a slice is meant to copy`() throws {
        let fixture = try BackendFixture(.lmdb)
        var backend = try fragmented(fixture)
        let job = Defragmentation(.full)
        var main: Int64 = 3000
        while try job.step(backend.makeWriter(), budgetBytes: 1) == .more {
            try #require(main < 4000)
            for _ in 0..<100 {
                main += 1
                backend.append(main: main, String(repeating: "n", count: 300))
            }
            try commit(&backend)
        }
        backend.renew()
        expectEqual(backend.allRows().count, 500 + Int(main - 3000))
    }

    @Test func `many short rows that are added do not make a slice copy as many long ones`() throws {
        let fixture = try BackendFixture(.lmdb)
        var backend = try fixture.open()
        for main in 2...51 as ClosedRange<Int64> { backend.append(main: main, String(repeating: "v", count: 100_000)) }
        try commit(&backend)
        let job = Defragmentation(.full)
        var slices: Int64 = 0
        while try job.step(backend.makeWriter(), budgetBytes: 100_000) == .more {
            slices += 1
            for sub in 0..<100 as Range<Int64> { backend.append(main: 100 + slices, sub: sub, "new") }
            try commit(&backend)
        }
        #expect(slices >= 50)
    }

    @Test func `one that is given up leaves no file, and the store as it was`() throws {
        let fixture = try BackendFixture(.lmdb)
        var backend = try fragmented(fixture)
        let (rows, size) = (backend.allRows(), backend.sizeBytes)
        var job: Defragmentation? = Defragmentation(.full)
        let progress = try job?.step(backend.makeWriter(), budgetBytes: 1000)
        #expect(progress == .more && hasNewFile(fixture))
        job = nil
        #expect(!hasNewFile(fixture))
        backend.renew()
        expectEqual(backend.allRows(), rows)
        expectEqual(backend.sizeBytes, size)
    }
}
