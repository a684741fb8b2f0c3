import EtcdBase
import Glibc
import Synchronization
import Testing

@testable import Storage

@Suite struct RowReceiverTests {
    private final class Rows: RowReceiver {
        let expected = Mutex<Int?>(nil)
        private let rows = Mutex<[(Revision, String)]>([])

        func expect(rowCount: Int) { expected.withLock { $0 = rowCount } }

        func receive(_ produce: (Take) -> Void) {
            produce { revision, isTombstone, row, _ in
                let text = "\(revision.main).\(revision.sub) \(isTombstone ? "t " : "")\(String(decoding: row.array, as: UTF8.self))"
                rows.withLock { $0.append((revision, text)) }
                return true
            }
        }

        /// As `Backend.allRows` has them.
        var sorted: [String] { rows.withLock { $0.sorted { $0.0 < $1.0 }.map(\.1) } }
    }

    /// Returns its rows. Later ones lie in pages that earlier ones have left. `longEvery`: so often a row has pages of its own.
    private func makeStore(_ fixture: BackendFixture, rows: Int64, longEvery: Int64) throws -> [String] {
        var backend = try fixture.open()
        for half in [2...rows / 2, rows / 2 + 1...rows + 1] {
            for main in half {
                backend.append(
                    main: main, tombstone: main % 7 == 0, "row \(main)." + String(repeating: "v", count: main % longEvery == 0 ? 9000 : 1200))
            }
            let batch = try backend.mustSeal()
            try backend.makeWriter().commit(batch)
            backend.committed(batch.id)
            guard half.lowerBound == 2 else { continue }
            try backend.makeWriter().write(
                deleting: (2..<max(2, rows / 20)).map { .init(revision: Revision(main: $0, sub: 0), isTombstone: false) }, finished: nil)
            backend.renew()
        }
        try backend.makeWriter().sync()
        return backend.allRows()
    }

    /// How many of the file's pages the system's cache has, in percent. `forgetting`: after it was asked to drop them.
    private func cachedPercent(_ path: String, forgetting: Bool = false) throws -> Int {
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        defer { close(descriptor) }
        if forgetting { posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED) }
        let byteCount = Int(lseek(descriptor, 0, SEEK_END))
        let map = unsafe mmap(nil, byteCount, PROT_READ, MAP_SHARED, descriptor, 0)
        defer { unsafe munmap(map, byteCount) }
        var pages = [UInt8](repeating: 0, count: (byteCount - 1) / Int(getpagesize()) + 1)
        let code = unsafe mincore(map, byteCount, &pages)
        try #require(code == 0)
        return pages.count { $0 & 1 == 1 } * 100 / pages.count
    }

    /// Linux refuses advice that it does not know. qemu-user accepts any, and passes on none about reading ahead.
    private var ignoresAdvice: Bool {
        let page = unsafe mmap(nil, 4096, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)
        defer { unsafe munmap(page, 4096) }
        return unsafe madvise(page, 4096, -1) == 0
    }

    @Test(arguments: [4, 50, 9000] as [Int64]) func `the check of a file hands over each row once`(count: Int64) throws {
        let fixture = try BackendFixture(.lmdb)
        let all = try makeStore(fixture, rows: count, longEvery: 10)
        let rows = Rows()
        let engine = try Engine.open(path: fixture.path, mapBytes: 1 << 30, receiver: rows)
        #expect(rows.sorted == all && rows.expected.withLock { $0 } == all.count)
        #expect(engine.takeReceiver() === rows)
        #expect(engine.takeReceiver() == nil)
    }

    @Test func `a damaged row is not handed over`() throws {
        let fixture = try BackendFixture(.lmdb)
        let all = try makeStore(fixture, rows: 50, longEvery: 10)
        let bytes = readFile(fixture.path)
        let text = Array("row 44.".utf8)
        let place = try #require(bytes.indices.first { bytes[$0...].starts(with: text) })
        try FilePatcher(fixture.path).write([UInt8(ascii: "R")], at: place)
        let rows = Rows()
        _ = try Engine.open(path: fixture.path, mapBytes: 1 << 30, receiver: rows)
        #expect(rows.sorted.count < all.count && Set(rows.sorted).isSubset(of: all))
    }

    @Test func `a large file that is not in the system's cache is read past it`() throws {
        let fixture = try BackendFixture(.lmdb)
        let all = try makeStore(fixture, rows: 50_000, longEvery: 5000)
        let cached = try cachedPercent(fixture.path, forgetting: true)
        let rows = Rows()
        let file = try LMDBFile(fixture.path)
        try file.checkStructure(file.latestMeta(), receiver: rows, directBytesMin: 0)
        #expect(rows.sorted == all)
        // A file system in memory keeps everything.
        guard cached < 10 else { return print("not checked: the file system of \(fixture.directory.path) has no disk") }
        guard !ignoresAdvice else { return print("not checked: an emulator ignores madvise, so that each branch page loads its neighbours") }
        #expect(try cachedPercent(fixture.path) < 75)
    }
}
