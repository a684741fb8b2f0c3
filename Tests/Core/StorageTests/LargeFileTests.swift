import EtcdBase
import Testing

@testable import Storage

/// Files of 100 GB, nearly all of which is a hole. Their offsets do not fit into 32 bits.
@Suite struct LargeFileTests {
    private let farPage = 100 << 30 / 4096

    private func littleEndian(_ number: Int) -> [UInt8] { (0..<8).map { UInt8(truncatingIfNeeded: number >> (8 * $0)) } }

    @Test func `a store whose pages lie behind 100 GB works like a small one`() throws {
        let fixture = try BackendFixture(.lmdb)
        do {
            var backend = try fixture.open()
            backend.append(main: 2, "first")
            try backend.makeWriter().commit(try backend.mustSeal())
        }
        let patcher = try FilePatcher(fixture.path)
        // In both meta pages: the last page that was ever used. LMDB takes new ones after it.
        for page in 0..<2 { patcher.write(littleEndian(farPage), at: page * 4096 + 136) }
        patcher.write([0], at: (farPage + 1) * 4096 - 1)
        let mapBytes = 201 << 30
        do {
            var backend = try fixture.open(mapBytes: mapBytes)
            for main: Int64 in 3...400 { backend.append(main: main, String(repeating: "x", count: 3000)) }
            let batch = try backend.mustSeal()
            try backend.makeWriter().commit(batch)
            backend.committed(batch.id)
            let size = backend.sizeBytes
            #expect(size > Int64(farPage + 390) * 4096)
            expectEqual(backend.text(400)?.utf8.count, 3000)
        }
        var backend = try fixture.open(mapBytes: mapBytes)
        expectEqual(backend.allRows().count, 399)
        backend.append(main: 401, "last")
        try backend.makeWriter().commit(try backend.mustSeal())
        var export = try BoltExport(to: fixture.directory.path + "/db")
        while try export.step(backend.makeWriter()) == .more {}
        #expect(export.byteCount < 2 << 20)
    }

    @Test func `a snapshot file whose pages lie behind 100 GB is imported`() throws {
        let fixture = try BackendFixture(.memory)
        let path = fixture.directory.path + "/db"
        var backend = try fixture.open()
        for main: Int64 in 2...8 { backend.append(main: main, String(repeating: "\(main)", count: 300)) }
        try backend.makeWriter().commit(try backend.mustSeal())
        var export = try BoltExport(to: path)
        while try export.step(backend.makeWriter()) == .more {}

        // The only page of the bucket moves to the far end. Its bucket refers to it, and the meta pages give the number of pages.
        let good = readFile(path)
        let bucket = try #require(try BoltReader(path).buckets().first { $0.text == "key" })
        guard case .page(let page) = bucket.contents else {
            Issue.record("the rows have no page of their own")
            return
        }
        let patcher = try FilePatcher(path)
        patcher.write(littleEndian(farPage) + good[(Int(page) * 4096 + 8)..<(Int(page) + 1) * 4096], at: farPage * 4096)
        let reference = try #require(good.firstRange(of: Array("key".utf8) + littleEndian(Int(page))))
        patcher.write(littleEndian(farPage), at: reference.lowerBound + 3)
        for start in [16, 4096 + 16] {
            let meta = Array(good[start..<start + 40]) + littleEndian(farPage + 1) + good[start + 48..<start + 56]
            patcher.write(meta + littleEndian(Int(truncatingIfNeeded: BoltFormat.checksum(Array(meta).rawSpan))), at: start)
        }
        let target = try BackendFixture(.lmdb)
        try target.importBolt(path)
        expectEqual(try target.open().allRows(), backend.allRows())
    }
}
