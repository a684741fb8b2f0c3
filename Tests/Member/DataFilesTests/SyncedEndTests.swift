import EtcdBase
import EtcdSystem
import Storage
import TestSupport
import Testing

@testable import DataFiles

@Suite struct SyncedEndTests {
    enum Loss: CaseIterable { case cutInsideRecord, cutAtRecord, zeroed }

    /// Entries 1 and 2 are synced, entry 3 is only written. Returns the offsets after each.
    private func writeLog(in directory: String) throws -> [Int] {
        var writer = try WALWriter.create(directory, metadata: testMetadata, entries: [logEntry(1)], state: logState(1))
        try writer.keepSyncedEnd()
        var ends = [writer.offset]
        for index: UInt64 in [2, 3] {
            try writer.save([logEntry(index, String(repeating: "v", count: 2000))], sync: index == 2)
            ends.append(writer.offset)
        }
        return ends
    }

    private func lose(_ loss: Loss, from offset: Int, in directory: String) throws {
        let file = try FileDescriptor("\(directory)/\(WALSegmentName(sequence: 0, index: .zero))", .write)
        switch loss {
        case .cutInsideRecord: try file.truncate(to: offset + 100)
        case .cutAtRecord: try file.truncate(to: offset)
        case .zeroed: try file.zeroData(from: offset)
        }
    }

    private func lastIndex(in directory: String, acceptsLoss: Bool = false) throws -> UInt64 {
        try WALReader.recover(directory, snapshots: SnapFiles(directory), acceptsLoss: acceptsLoss) { _ in }.log.lastIndex.rawValue
    }

    @Test(arguments: Loss.allCases)
    func `a log that has lost a synced record is refused and left as it is`(loss: Loss) throws {
        let directory = try TemporaryDirectory()
        let path = directory.path + "/wal"
        let ends = try writeLog(in: path)
        try lose(loss, from: ends[0], in: path)
        let names = try Files.list(path).sorted()
        let error = #expect(throws: WALFileError.self) { try lastIndex(in: path) }
        #expect(error?.description.contains("acknowledged entries are missing") == true)
        #expect(try Files.list(path).sorted() == names)
        #expect(try lastIndex(in: path, acceptsLoss: true) == 1)
    }

    @Test(arguments: Loss.allCases)
    func `a write that was never synced may be torn`(loss: Loss) throws {
        let directory = try TemporaryDirectory()
        let path = directory.path + "/wal"
        try lose(loss, from: try writeLog(in: path)[1], in: path)
        #expect(try lastIndex(in: path) == 2)
    }

    @Test func `a damaged note of the synced end refuses no log`() throws {
        let directory = try TemporaryDirectory()
        let path = directory.path + "/wal"
        _ = try writeLog(in: path)
        try FileDescriptor(SyncedEnd.path(in: path), .write).write(Bytes("x").span, at: 12)
        #expect(try lastIndex(in: path) == 3)
    }

    @Test func `a new log does not inherit the synced end of one whose segments were removed`() throws {
        let directory = try TemporaryDirectory()
        let path = directory.path + "/wal"
        _ = try writeLog(in: path)
        try Files.remove("\(path)/\(WALSegmentName(sequence: 0, index: .zero))")
        _ = try WALWriter.create(path, metadata: testMetadata, entries: [logEntry(1)], state: logState(1))
        #expect(try lastIndex(in: path) == 1)
    }
}
