import EtcdBase
import Testing

@testable import Storage

@Suite struct BoltRowStreamTests {
    private let directory = TemporaryDirectory()
    private var arriving: String { directory.path + "/arriving" }
    private var imported: String { directory.path + "/imported" }

    /// The user's name has the form of a revision's key.
    private func export(_ store: PodStore, namesRowPages: Bool = true) throws -> [UInt8] {
        var backend = try store.fixture.open()
        for sizes in [0...300, 2000...70_000, 0...3000, 400_000...400_000] {
            store.append(sizes.count > 1 ? 100 : 2, valueBytes: sizes, to: &backend)
        }
        backend.put(.authUsers, "abcdefgh_12345678", String(repeating: "u", count: 9000))
        try store.commit(&backend)
        var export = try BoltExport(to: directory.path + "/export")
        export.namesRowPages = namesRowPages
        while try export.step(backend.makeWriter()) == .more {}
        return readFile(directory.path + "/export")
    }

    private func receive(_ bytes: [UInt8], pieceBytes: Int) throws -> Backend {
        writeFile(arriving, Array(bytes[..<4096]))
        let rows = try #require(try BoltRowStream.open(arriving, to: imported))
        let file = try FilePatcher(arriving)
        for start in stride(from: 4096, to: bytes.count, by: pieceBytes) {
            try rows.advance(to: start)
            file.write(Array(bytes[start..<min(start + pieceBytes, bytes.count)]), at: start)
        }
        var work = try BoltImport(arriving, after: rows, mapBytes: 1 << 30)
        while try work.step() == .more {}
        defer { withExtendedLifetime(rows) {} }
        return try Backend.open(path: imported, mapBytes: 1 << 30)
    }

    @Test(arguments: [5001, 300_000, 100 << 20])
    func `a database is imported while it arrives, in pieces of any size`(pieceBytes: Int) throws {
        let store = try PodStore()
        let backend = try receive(try export(store), pieceBytes: pieceBytes)
        expectEqual(store.isWhole(backend), true)
        expectEqual(backend.text(.authUsers, "abcdefgh_12345678")?.count, 9000)
    }

    @Test func `a file that does not name the pages of its rows is left for a later import`() throws {
        writeFile(arriving, try export(try PodStore(), namesRowPages: false))
        #expect(try BoltRowStream.open(arriving, to: imported) == nil)
    }

    @Test func `a file that is cut off or has a damaged page is refused, and leaves no store`() throws {
        let good = try export(try PodStore())
        let firstRowPage = Int(good.rawSpan.loadLittleEndian64(at: BoltOrigin.offset + BoltOrigin.byteCount + 8)) * 4096
        var files = [Array(good[..<(good.count / 2)]), Array(good.dropLast(4096))]
        // The page's number, its kind, its length, and the place of its first row.
        for place in [0, 8, 15, 20] {
            files.append(good)
            files[files.count - 1][firstRowPage + place] ^= 0x40
        }
        for bytes in files {
            #expect(throws: BackendError.self) { _ = try receive(bytes, pieceBytes: 100_000) }
            #expect(readFile(imported).isEmpty && readFile(imported + ".importing").isEmpty)
        }
    }

    @Test func `a store without the pages of its long rows has the same hash`() throws {
        final class NoRows: RowReceiver {
            func expect(rowCount: Int) {}
            func receive(_ produce: (Take) -> Void) { produce { _, _, _, _ in true } }
        }
        let store = try PodStore()
        writeFile(arriving, try export(store))
        var work = try BoltImport(arriving, to: imported, mapBytes: 1 << 30, omitsLongRows: true)
        while try work.step() == .more {}
        let writer = BackendWriter(try Engine.open(withoutLongRows: imported, receiver: NoRows()))
        var hash = HashRows(revision: .max, skipped: [], readsValues: false)
        while try hash.step(writer) == .more {}
        #expect(hash.hash == store.hash(of: Array(store.rows.keys)))
    }
}
