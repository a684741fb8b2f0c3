import EtcdBase
import Testing

@testable import Storage

private final class FollowedStore {
    let directory = TemporaryDirectory()
    var backend = Backend.inMemory()
    let writer: BackendWriter
    var checkpoint: BoltCheckpoint
    var rows: [Int64] = []
    var last: Int64 = 0
    var path: String { directory.path + "/db" }

    init() throws {
        writer = backend.makeWriter()
        checkpoint = try BoltCheckpoint.create(directory.path + "/db")
    }

    func add(_ count: Int, bytes: Int) throws {
        for _ in 0..<count {
            last += 1
            rows.append(last)
            backend.append(Revision(main: last, sub: 0), tombstone: false, [UInt8](repeating: UInt8(last % 251), count: bytes).rawSpan)
        }
        if let batch = backend.seal() { try writer.commit(batch) }
        try commit()
    }

    func delete(where isDeleted: (Int64) -> Bool) throws {
        let deleted = Set(rows.dropLast().filter(isDeleted))
        let revisions = deleted.sorted().map { Revision(main: $0, sub: 0) }
        rows.removeAll(where: deleted.contains)
        try writer.write(deleting: revisions.map { EngineDeletion(revision: $0, isTombstone: false) }, finished: nil)
        checkpoint.noteDeleted(revisions)
    }

    func commit() throws {
        try checkpoint.commit(writer, mark: 5)
        checkpoint.releasePages(keeping: 0)
    }

    func settle() throws {
        try checkpoint.rewriteOutdated(from: writer, bytesMax: .max)
        while checkpoint.awaitsCommit { try commit() }
    }

    func reopen() throws { checkpoint = try #require(try BoltCheckpoint.open(path, of: writer)) }

    func storedRows(in copy: [UInt8]? = nil) throws -> [Int64] {
        if let copy { writeFile(path + ".copy", copy) }
        let reader = try BoltReader(copy == nil ? path : path + ".copy")
        #expect(reader.checkpointMark == 5)
        for root in try reader.rootPages() { try reader.walk(from: root) { #expect($0.isLeaf || $0.count > 1) } }
        var cursor = reader.cursor(over: try #require(try reader.buckets().first { $0.text == "key" }))
        var found: [Int64] = []
        while try cursor.next() { found.append(RevisionKey.decode(cursor.key)?.revision.main ?? 0) }
        return found
    }
}

@Suite struct BoltCheckpointTests {
    /// A branch page has 119 children, and each row fills a leaf.
    @Test(arguments: [false, true]) func `each commit shows all rows, and leaves no branch with one child`(reopens: Bool) throws {
        let store = try FollowedStore()
        for count in [1, 1, 116, 1, 1, 1, 0, 117, 1, 1, 1, 130] {
            try store.add(count, bytes: 3900)
            #expect(try store.storedRows() == store.rows)
            if reopens { try store.reopen() }
        }
        store.backend.scheduleCompaction(to: store.last + 1)
        if let batch = store.backend.seal() { try store.writer.commit(batch) }
        #expect(try BoltCheckpoint.open(store.path, of: store.writer) == nil, "rows after the file's last one may be compacted")
    }

    @Test(arguments: 1...3 as ClosedRange<UInt64>) func `no row leaves the file before an earlier one that was deleted with it`(seed: UInt64) throws {
        var random = RandomSource(seed: seed)
        let store = try FollowedStore()
        var compactions: [[Int64]] = []
        for _ in 0..<25 {
            try store.add(.random(in: 1...150, using: &random), bytes: [100, 1500, 4200, 9000].randomElement(using: &random) ?? 0)
            let before = store.rows
            let percent = [2, 20, 20, 95].randomElement(using: &random) ?? 0
            try store.delete { _ in Int.random(in: 0..<100, using: &random) < percent }
            compactions.append(Set(before).subtracting(store.rows).sorted())
            if Bool.random(using: &random) { store.checkpoint.beginShrinking() }
            try store.checkpoint.rewriteOutdated(from: store.writer, bytesMax: .random(in: 1...300_000, using: &random))
            try store.commit()
            let stored = Set(try store.storedRows())
            #expect(stored.isSuperset(of: store.rows))
            for deleted in compactions { #expect(stored.isSuperset(of: deleted.drop { !stored.contains($0) })) }
            if Bool.random(using: &random) { try store.reopen() }
        }
        try store.settle()
        #expect(try store.storedRows() == store.rows)
    }

    @Test func `freed pages are used again, and the file shrinks in place`() throws {
        let store = try FollowedStore()
        try store.add(500, bytes: 8000)
        let full = store.checkpoint.byteCount
        try store.delete { $0 <= 200 }
        try store.settle()
        try store.add(190, bytes: 8000)
        #expect(store.checkpoint.byteCount < full + full / 50)
        try store.delete { $0 % 10 != 0 }
        for _ in 0..<8 {
            try store.settle()
            store.checkpoint.beginShrinking()
        }
        while store.checkpoint.isTooLong { try store.checkpoint.cutEnd() }
        #expect(readFile(store.path).count < full / 4)
        #expect(try store.storedRows() == store.rows)
    }

    @Test func `a copy has one whole state, or is refused`() throws {
        let store = try FollowedStore()
        try store.add(100, bytes: 4000)
        let earlier = readFile(store.path)
        try store.add(100, bytes: 4000)
        #expect(try store.storedRows(in: Array(readFile(store.path).prefix(earlier.count))) == Array(1...100))
        try store.delete { $0 == 100 }
        try store.settle()
        try store.add(1, bytes: 4000)
        let refusal = BoltError.inconsistentCheckpoint(path: store.path + ".copy")
        var mixed = earlier
        let lastLeaf = 101 * 4096..<102 * 4096
        mixed[lastLeaf] = readFile(store.path)[lastLeaf]
        #expect(throws: refusal) { try store.storedRows(in: mixed) }
    }
}
