import EtcdBase
import Storage
import TestSupport
import Testing

@testable import DataFiles

/// Whether a database can be made again from a log alone.
@Suite struct WholeLogTests {
    private func founding(_ index: UInt64) -> Entry {
        Entry(term: Term(1), index: LogIndex(index), kind: .configurationChange, data: Bytes("founder"))
    }

    /// A log with these entries, a snapshot at `index`, and the entries after it.
    private func isWhole(_ entries: [Entry], snapshotAt index: UInt64, term: UInt64 = 1, then later: [Entry] = []) throws -> Bool {
        let directory = try TemporaryDirectory()
        let path = directory.path + "/wal"
        var log = try WALWriter.create(path, metadata: testMetadata, entries: entries, state: logState(index))
        try log.save(snapshot(at: index, term: term).record)
        try log.save(later, logState(index + UInt64(later.count)), sync: true)
        _ = consume log
        return try WALReader.holdsAllChanges(path)
    }

    @Test func `a log that begins with the cluster suffices, also with a snapshot`() throws {
        #expect(try isWhole([founding(1), logEntry(2), logEntry(3)], snapshotAt: 2, then: [logEntry(4)]))
    }

    @Test func `a restored member's log begins after its data`() throws {
        #expect(try !isWhole([founding(1), founding(2)], snapshotAt: 2, then: [logEntry(3), logEntry(4)]))
    }

    @Test func `the log of a member that got a snapshot has a gap`() throws {
        #expect(try !isWhole([], snapshotAt: 7, then: [logEntry(8)]))
        #expect(try !isWhole([founding(1), logEntry(2)], snapshotAt: 7))
    }

    /// A former leader had entries that were never committed. The snapshot of the next one replaced them, and left no gap.
    @Test func `a log whose entries a leader's snapshot has replaced lacks changes`() throws {
        let entries = (1...10).map { logEntry($0) }
        #expect(try isWhole(entries, snapshotAt: 7, then: [logEntry(8, term: 2)]))
        #expect(try !isWhole(entries, snapshotAt: 7, term: 2, then: [logEntry(8, term: 2)]))
    }

    @Test func `the commit index on disk never goes back`() throws {
        let directory = try TemporaryDirectory()
        var log = try WALWriter.create(directory.path + "/wal", metadata: testMetadata, entries: [logEntry(1), logEntry(2)], state: logState(2))
        // As a member writes it that has lost its database.
        try log.save(logState(0, term: 3), sync: true)
        #expect(log.state == logState(2, term: 3))
    }
}
