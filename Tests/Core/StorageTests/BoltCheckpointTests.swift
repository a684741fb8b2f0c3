import EtcdBase
import Testing

@testable import Storage

@Suite struct BoltCheckpointTests {
    /// A branch page has 123 children, and each row fills a leaf.
    @Test(arguments: [false, true]) func `each commit shows all rows, and leaves no branch with one child`(reopens: Bool) throws {

        let directory = TemporaryDirectory()
        let path = directory.path + "/db"
        var backend = Backend.inMemory()
        let writer = backend.makeWriter()
        var checkpoint = try BoltCheckpoint.create(path, of: writer)
        var last: Int64 = 0
        for count in [2, 120, 1, 1, 1, 0, 119, 1, 1, 1, 130] {
            for _ in 0..<count {
                last += 1
                backend.append(Revision(main: last, sub: 0), tombstone: false, [UInt8](repeating: 7, count: 3900).rawSpan)
            }
            if let batch = backend.seal() { try writer.commit(batch) }
            try checkpoint.commit(writer, mark: 5)
            let reader = try BoltReader(path)
            let bucket = try #require(try reader.buckets().first { $0.text == "key" })
            var cursor = reader.cursor(over: bucket)
            var found: [Int64] = []
            while try cursor.next() { found.append(RevisionKey.decode(cursor.key)?.revision.main ?? 0) }
            #expect(found == Array(1...last) && reader.checkpointMark == 5)
            #expect(try reader.lastBranches(of: bucket).allSatisfy { $0.count > 1 })
            if reopens { checkpoint = try #require(try BoltCheckpoint.open(path, of: writer)) }
        }
        backend.put(.meta, key: MetaKey.scheduledCompactRevision.bytes, value: RevisionKey(Revision(main: last + 1, sub: 0)).array)
        if let batch = backend.seal() { try writer.commit(batch) }
        #expect(try BoltCheckpoint.open(path, of: writer) == nil, "rows after the file's last one may be compacted")
        withExtendedLifetime(directory) {}
    }
}
