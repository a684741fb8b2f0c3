import EtcdBase
import Glibc
import Testing

@testable import Storage

@Suite struct BoltExportTests {
    @Test(arguments: BackendFixture.Kind.allCases, [0, 1, 11, 300, 20_000])
    func `an exported file holds what the store held at the first slice`(kind: BackendFixture.Kind, transactions: Int) throws {
        let fixture = try BackendFixture(kind)
        var backend = try fixture.open()
        let writer = backend.makeWriter()
        var model = BackendModel(seed: 21)
        backend.setAppliedIndex(LogIndex(77), term: Term(3))
        for number in 0..<transactions / 4 { backend.put(.lease, "lease \(number)", String(repeating: "l", count: 30)) }
        backend.put(.authUsers, String(repeating: "u", count: 6000), "long name")
        backend.put(.authUsers, "root", "short name")
        backend.put(.alarm, "a", "")
        if transactions == 11 { backend.put(.v2, "n", "a key of the v2 API") }
        try commit(model.extend(transactions: transactions, valueBytesMax: transactions > 1000 ? 300 : 9000), &backend)
        if transactions > 0 {
            model.revision += 1
            let large = BackendModel.encode(
                "large", create: model.revision, mod: model.revision, version: 1, value: [UInt8](repeating: 7, count: 1 << 20))
            let row = BackendModel.Row(revision: Revision(main: model.revision, sub: 0), isTombstone: false, key: "large", bytes: large)
            model.rows.append(row)
            try commit([row], &backend)
        }
        let expected = Bucket.allCases.map { $0 == .key ? [] : backend.contents($0) }
        let rows = model.rows
        let revision = model.revision

        let path = fixture.directory.path + "/snapshot"
        var export = try BoltExport(to: path)
        #expect(try export.step(writer, budgetRows: 500) == .more)
        backend.put(.lease, "later", "x")
        try commit(model.extend(transactions: 3), &backend)
        while try export.step(writer, budgetRows: 500) == .more {}
        let byteCount = export.byteCount
        #expect(Int(byteCount) == readFile(path).count)

        let reader = try BoltReader(path)
        let buckets = try reader.buckets()
        #expect(buckets.map(\.text) == Bucket.allCases.map(\.name).filter { $0 != "v2" || transactions == 11 })
        for bucket in buckets {
            var cursor = reader.cursor(over: bucket)
            if bucket.text == "key" {
                var index = 0
                while try cursor.next() {
                    try #require(index < rows.count)
                    #expect(cursor.key.array == RevisionKey(rows[index].revision, tombstone: rows[index].isTombstone).array)
                    #expect(cursor.value.array == rows[index].bytes)
                    index += 1
                }
                #expect(index == rows.count)
            } else {
                var found: [String] = []
                while try cursor.next() {
                    found.append(String(decoding: cursor.key.array, as: UTF8.self) + "=" + String(decoding: cursor.value.array, as: UTF8.self))
                }
                #expect(found == expected[Int(Bucket(name: bucket.name)!.rawValue)])
            }
        }
        let status = try BoltStatus(of: path)
        #expect(status.revision == (rows.isEmpty ? 0 : revision))
        #expect(status.byteCount == byteCount)

        let imported = try BackendFixture(kind)
        try imported.importBolt(path)
        let copy = try imported.open()
        for bucket in Bucket.allCases where bucket != .key { expectEqual(copy.contents(bucket), expected[Int(bucket.rawValue)]) }
        var hash = HashBuckets(leavingOutLogPosition: false)
        while try hash.step(copy.makeWriter()) == .more {}
        #expect(hash.hash == status.hash)
        #expect(hash.entries == status.entries)
        let index = copy.appliedIndex
        #expect(index == LogIndex(77))
    }

    @Test(ReferenceBinaries.installed, arguments: [3, 4000])
    func `official etcdutl accepts an exported file and finds the same data in it`(transactions: Int) throws {
        let reference = ReferenceBinaries.find()
        let fixture = try BackendFixture(.lmdb)
        var backend = try fixture.open()
        let writer = backend.makeWriter()
        var model = BackendModel(seed: 8)
        backend.setAppliedIndex(LogIndex(5), term: Term(2))
        backend.put(.cluster, "clusterVersion", "3.5.0")
        for number in 0..<transactions { backend.put(.lease, "lease \(number)", String(repeating: "l", count: 30)) }
        try commit(model.extend(transactions: transactions, valueBytesMax: 9000), &backend)
        let path = fixture.directory.path + "/snapshot"
        var export = try BoltExport(to: path)
        while try export.step(writer) == .more {}
        let own = try BoltStatus(of: path)

        // Only restore refuses a file without its sha256.
        let status = try reference.run("etcdutl", ["snapshot", "status", path, "-w", "json"])
        #expect(status.status == 0, "\(status.output)")
        #expect(status.output.contains("\"hash\":\(own.hash),"), "\(status.output) \(own)")
        #expect(status.output.contains("\"revision\":\(model.revision),"), "\(status.output)")
        #expect(status.output.contains("\"totalKey\":\(own.entries),"), "\(status.output)")
        #expect(status.output.contains("\"totalSize\":\(own.byteCount)"), "\(status.output)")

        let bytes = readFile(path)
        writeFile(path, bytes + SHA256.digest(bytes.rawSpan))
        let target = fixture.directory.path + "/restored"
        let restore = try reference.run("etcdutl", ["snapshot", "restore", path, "--data-dir", target])
        #expect(restore.status == 0, "\(restore.output)")
        // A file that restore wrote with bbolt itself can be read too.
        let restored = try BackendFixture(.lmdb)
        try restored.importBolt(target + "/member/snap/db")
        let copy = try restored.open()
        var rows = 0
        copy.scanRows { revision, isTombstone, row in
            rows += row.array == model.rows[rows].bytes && revision == model.rows[rows].revision ? 1 : 0
            return rows < model.rows.count
        }
        #expect(rows == model.rows.count)
    }

    private final class Spill: SpillFile {
        var bytes: [UInt8] = []
        var isFull = false

        func append(_ more: RawSpan) throws(BackendError) {
            guard !isFull else { throw .system(path: "spill", operation: "writing", reason: "no room") }
            bytes += more.array
        }

        func read(_ count: Int, at offset: Int) throws(BackendError) -> Bytes { Bytes(Array(bytes[offset..<offset + count])) }
    }

    /// Rows 2 to 601, of which every seventh is a tombstone.
    private func numbered(_ fixture: BackendFixture) throws -> Backend {
        var backend = try fixture.open()
        for main in 2...601 as ClosedRange<Int64> {
            backend.append(main: main, tombstone: main % 7 == 0, String(repeating: "\(main % 10)", count: main % 50 == 0 ? 150_000 : 300))
        }
        let batch = try backend.mustSeal()
        try backend.makeWriter().commit(batch)
        backend.committed(batch.id)
        return backend
    }

    /// The export counts 50 rows in a slice and then writes 5, so that the compactions begin in either pass. The last leaves no row.
    @Test(arguments: BackendFixture.Kind.allCases, [1, 6, 14, 60])
    func `compactions and a defragmentation between its slices change no byte of an exported file`(kind: BackendFixture.Kind, slices: Int) throws {
        let fixture = try BackendFixture(kind)
        let backend = try numbered(fixture)
        let writer = backend.makeWriter()
        let (alone, beside) = (fixture.directory.path + "/alone", fixture.directory.path + "/beside")
        var first = try BoltExport(to: alone)
        while try first.step(writer) == .more {}

        let compacted = CompactedRows(in: Spill())
        var export = try BoltExport(to: beside)
        export.compacted = compacted
        var progress = JobProgress.more
        for _ in 0..<slices { progress = try export.step(writer, budgetRows: 5) }
        for round in 0..<3 as Range<Int64> {
            let dropped = (2...601 as ClosedRange<Int64>).filter { $0 % 3 == round }.map { Revision(main: $0, sub: 0) }
            var job = BackendCompaction(revision: 601 + round, previous: -1, dropped: dropped, keepsNothing: false)
            while try job.step(writer, budgetRows: 120, keepingFor: [compacted]) == .more { progress = try export.step(writer, budgetRows: 5) }
            #expect(job.deletedRows == 200)
            if round == 1 { try writer.defragment() }
        }
        while progress == .more { progress = try export.step(writer, budgetRows: 5) }
        let isSame = readFile(beside) == readFile(alone)
        #expect(isSame)
    }

    @Test(arguments: BackendFixture.Kind.allCases)
    func `large buckets are exported through a file, as they were at the first slice`(kind: BackendFixture.Kind) throws {
        let fixture = try BackendFixture(kind)
        var backend = try numbered(fixture)
        let writer = backend.makeWriter()
        func fill(_ backend: inout Backend, _ letter: String) throws {
            for bucket in [Bucket.lease, .v2] {
                for number in 0..<100 { backend.put(bucket, "key \(number)", String(repeating: letter, count: 50_000)) }
            }
            let batch = try backend.mustSeal()
            try writer.commit(batch)
            backend.committed(batch.id)
        }
        try fill(&backend, "a")
        let (alone, beside) = (fixture.directory.path + "/alone", fixture.directory.path + "/beside")
        var first = try BoltExport(to: alone)
        while try first.step(writer) == .more {}
        var hash = HashBuckets(leavingOutLogPosition: false)
        while try hash.step(writer) == .more {}

        let spill = Spill()
        var export = try BoltExport(to: beside)
        export.spill = spill
        _ = try export.step(writer)
        #expect(spill.bytes.count > 9_000_000)
        try fill(&backend, "b")
        while try export.step(writer) == .more {}
        let isSame = readFile(beside) == readFile(alone)
        #expect(isSame)
        #expect(try BoltStatus(of: beside).hash == hash.hash)
    }

    @Test func `a slice of a compaction keeps only some megabytes for an export`() throws {
        let fixture = try BackendFixture(.memory)
        var backend = try fixture.open()
        let rows = (2...41 as ClosedRange<Int64>).map {
            BackendModel.Row(revision: Revision(main: $0, sub: 0), isTombstone: false, key: "key", bytes: [UInt8](repeating: 7, count: 1 << 20))
        }
        try commit(rows[...], &backend)
        var job = BackendCompaction(revision: 41, previous: -1, dropped: rows.map(\.revision), keepsNothing: false)
        let progress = try job.step(backend.makeWriter(), keepingFor: [CompactedRows(in: Spill())])
        #expect(progress == .more && job.deletedRows == 8)
    }

    @Test func `a row that a failed slice of a compaction has kept and not deleted is exported once`() throws {
        let fixture = try BackendFixture(.memory)
        let backend = try numbered(fixture)
        let kept = [3, 3, 4].map { CompactedRows.Row(revision: Revision(main: $0, sub: 0), isTombstone: false, value: Bytes("x")) }
        let before = CompactedRows.Row(revision: Revision(main: 1, sub: 0), isTombstone: false, value: Bytes("x"))
        let window = RowWindow(range: Revision.least..<Revision(main: 6, sub: 0), compacted: [before, before] + kept)
        var found: [Int64] = []
        try window.readRows(backend.makeWriter()) { row, _, _ in
            found.append(row.main)
            return true
        }
        #expect(found == [1, 2, 3, 4, 5])
    }

    @Test func `an export fails, and a compaction does not, when deleted rows cannot be kept`() throws {
        let fixture = try BackendFixture(.memory)
        let backend = try numbered(fixture)
        let writer = backend.makeWriter()
        let spill = Spill()
        spill.isFull = true
        let compacted = CompactedRows(in: spill)
        var export = try BoltExport(to: fixture.directory.path + "/snapshot")
        export.compacted = compacted
        _ = try export.step(writer)
        var job = BackendCompaction(revision: 601, previous: -1, dropped: [Revision(main: 9, sub: 0)], keepsNothing: false)
        while try job.step(writer, keepingFor: [compacted]) == .more {}
        #expect(job.deletedRows == 1)
        var reason = ""
        do throws(BackendError) { _ = try export.step(writer) } catch { reason = "\(error)" }
        #expect(reason.hasSuffix("no room"))
    }

    /// A page of 4096 bytes for each entry would leave up to half of the file empty.
    @Test(arguments: [700, 1500, 4000, 5000, 9000])
    func `an exported file has little free space, however long the values are`(valueBytes: Int) throws {
        let fixture = try BackendFixture(.memory)
        var backend = try fixture.open()
        var model = BackendModel(seed: 3)
        for _ in 0..<500 {
            model.revision += 1
            let bytes = BackendModel.encode(
                "key", create: model.revision, mod: model.revision, version: 1, value: [UInt8](repeating: 7, count: valueBytes))
            model.rows.append(
                BackendModel.Row(revision: Revision(main: model.revision, sub: 0), isTombstone: false, key: "key", bytes: bytes))
        }
        try commit(model.rows[...], &backend)
        let path = fixture.directory.path + "/snapshot"
        var export = try BoltExport(to: path)
        while try export.step(backend.makeWriter()) == .more {}
        let content = model.rows.reduce(0) { $0 + BoltFormat.elementBytes + RevisionKey($1.revision).array.count + $1.bytes.count }
        #expect(Double(readFile(path).count) < 1.1 * Double(content))
    }

    /// Pages are read ahead, and leaves of many pages begin inside of what was read and end behind it.
    @Test(arguments: [6000, 20_000, 200_000])
    func `an exported file is read back whole, however long its leaves are`(valueBytesMax: Int) throws {
        let fixture = try BackendFixture(.memory)
        var backend = try fixture.open()
        var random = RandomSource(seed: 5)
        let values = (0..<300).map { [UInt8](repeating: UInt8($0 % 256), count: 1 + Int(random.next() % UInt64(valueBytesMax))) }
        let rows = values.enumerated().map {
            BackendModel.Row(revision: Revision(main: Int64(2 + $0), sub: 0), isTombstone: false, key: "key", bytes: $1)
        }
        try commit(rows[...], &backend)
        let path = fixture.directory.path + "/snapshot"
        var export = try BoltExport(to: path)
        while try export.step(backend.makeWriter()) == .more {}
        let reader = try BoltReader(path)
        var cursor = reader.cursor(over: try #require(try reader.buckets().first { $0.text == "key" }))
        var found: [[UInt8]] = []
        while try cursor.next() { found.append(cursor.value.array) }
        #expect(found.count == values.count && zip(found, values).count { $0 != $1 } == 0)
    }

    @Test func `an export that is dropped leaves no file`() throws {
        let fixture = try BackendFixture(.memory)
        let path = fixture.directory.path + "/snapshot"
        do {
            var export = try BoltExport(to: path)
            let backend = try fixture.open()
            #expect(try export.step(backend.makeWriter()) == .more)
            #expect(unsafe access(path, F_OK) == 0)
        }
        #expect(unsafe access(path, F_OK) != 0)
    }

    private func commit(_ rows: ArraySlice<BackendModel.Row>, _ backend: inout Backend) throws {
        for row in rows { backend.append(row.revision, tombstone: row.isTombstone, row.bytes.rawSpan) }
        guard let batch = backend.seal() else { return }
        try backend.makeWriter().commit(batch)
        backend.committed(batch.id)
    }
}
