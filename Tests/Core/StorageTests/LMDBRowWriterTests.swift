import CLMDB
import EtcdBase
import Glibc
import Testing

@testable import Storage

/// The file must be one that LMDB could have written: LMDB checks little of it, and goes on writing to it.
@Suite struct LMDBRowWriterTests {
    private struct Row: Equatable {
        let revision: Revision
        let isTombstone: Bool
        let count: Int
    }

    private let directory = TemporaryDirectory()
    private var path: String { directory.path + "/store" }

    private func bytes(_ row: Row) -> [UInt8] { [UInt8](repeating: UInt8(truncatingIfNeeded: row.revision.main), count: row.count) }

    private func check() throws(BackendError) {
        let bytes = readFile(path)
        let meta = try LMDBMeta.latest(in: bytes.rawSpan, fileBytes: bytes.count, path: path)
        var structure = try LMDBStructure(bytes.rawSpan, meta, path: path)
        try structure.checkLeaves(pages: 1 << 10)
    }

    private func rows(in environment: LMDBEnvironment) throws -> [Row] {
        let damage = BackendDamage()
        let reader = try LMDBReader(environment, noting: damage)
        var rows: [Row] = []
        _ = reader.scanRows(from: .least, before: .greatest) { revision, isTombstone, value, _ in
            let row = Row(revision: revision, isTombstone: isTombstone, count: value.byteCount)
            #expect(value.array == bytes(row))
            rows.append(row)
            return true
        }
        if let fault = damage.fault { throw fault }
        return rows
    }

    private func run(_ rows: [Row]) throws {
        var writer = try LMDBRowWriter(path)
        for row in rows { try writer.append(row.revision, tombstone: row.isTombstone, bytes(row).rawSpan) }
        try writer.finish()
        try check()
        var environment = try LMDBEnvironment(path: path, mapBytes: 1 << 30)
        #expect(try self.rows(in: environment) == rows)
        // LMDB's own copy of the pages in use. It fails if there are others than the tree says.
        let copy = directory.path + "/copy"
        #expect(unsafe mdb_env_copy2(environment.environment, copy, UInt32(MDB_CP_COMPACT)) == 0)
        unsafe _ = unlink(copy)
        // Most deletions make LMDB merge pages, and the rows after them follow those that are there.
        let kept = rows.enumerated().filter { $0.offset % 5 == 2 }.map(\.element)
        let next = (rows.last?.revision.main ?? 0) + 1
        let added = (next..<next + 300).map { Row(revision: Revision(main: $0, sub: 0), isTombstone: false, count: 100) }
        var change = try LMDBWriter(environment)
        for (index, row) in rows.enumerated() where index % 5 != 2 { try change.delete(row.revision, tombstone: row.isTombstone) }
        for row in added { try change.append(row.revision, tombstone: false, bytes(row).rawSpan) }
        try change.put(.lease, key: [1], value: [2])
        try change.commit()
        try check()
        environment = try environment.defragmented()
        #expect(try self.rows(in: environment) == kept + added)
    }

    @Test func `LMDB reads and changes a store that it has not written`() throws {
        let first = unsafe getenv("SEED").flatMap { unsafe UInt64(String(cString: $0)) } ?? 1
        for (place, count) in [0, 1, 2, 30, 300, 20_000].enumerated() {
            let seed = first + UInt64(place)
            var random = RandomSource(seed: seed)
            var revision = Revision(main: 1, sub: 0)
            let rows = (0..<count).map { _ in
                revision =
                    Bool.random(using: &random)
                    ? Revision(main: revision.main, sub: revision.sub + 1)
                    : Revision(main: revision.main + Int64.random(in: 1...9, using: &random), sub: 0)
                // Some around the longest value that a node has room for, and around the ends of pages.
                let lengths = [Int.random(in: 1900..<2100, using: &random), 4076, 4077, 12_268, 30_000]
                let kind = Int.random(in: 0..<200, using: &random)
                return Row(
                    revision: revision, isTombstone: kind % 9 == 0,
                    count: kind < lengths.count ? lengths[kind] : Int.random(in: 0..<100, using: &random))
            }
            do { try run(rows) } catch { Issue.record("seed \(seed), \(count) rows: \(error)") }
            for name in [path, path + "-lock"] { unsafe _ = unlink(name) }
        }
    }

    /// A branch has room for 145 children, and two of these rows fill a leaf.
    @Test(arguments: [2 * 145, 2 * 145 + 1, 2 * 145 * 144 + 1])
    func `each level of the tree can be full`(count: Int) throws {
        try run((1...count).map { Row(revision: Revision(main: Int64($0), sub: 0), isTombstone: false, count: 2000) })
    }
}
