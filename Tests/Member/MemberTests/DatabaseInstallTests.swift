import DataFiles
import EtcdBase
import EtcdSystem
import EtcdWire
import Membership
import Peer
import Raft
import Replica
import TestSupport
import Testing

@testable import Member
@testable import MemberData
@testable import Storage

@Suite struct DatabaseInstallTests {
    private static let mapBytes = 64 << 20
    private static let snapshot = WALSnapshot(index: LogIndex(7), term: Term(2))

    /// A bbolt file with one row of bucket meta, as a leader would send it.
    private func received(_ value: String, in directory: String) throws -> String {
        let path = directory + "/0000000000000007.snap.db"
        let engine = try Engine.open(path: directory + "/source", mapBytes: Self.mapBytes)
        try BackendWriter(engine).put(.meta, key: Array("probe".utf8), value: Array(value.utf8))
        var export = try BoltExport(to: path)
        while try export.step(BackendWriter(engine)) == .more {}
        return path
    }

    private func probe(_ backend: borrowing Backend) -> String? {
        backend.value(.meta, key: Bytes("probe").span).map { String(decoding: $0, as: UTF8.self) }
    }

    @Test func `the leader's database takes the place of one that is open`() throws {
        let directory = try TemporaryDirectory()
        let file = try received("new", in: directory.path)
        let path = directory.path + "/lmdb"
        let old = try Engine.open(path: path, mapBytes: Self.mapBytes)
        try BackendWriter(old).put(.meta, key: Array("probe".utf8), value: Array("old".utf8))
        let oldBackend = try Backend(old)

        var install = try DatabaseInstall(file, of: Self.snapshot, directory: directory.path, mapBytes: Self.mapBytes)
        var found: Engine?
        while found == nil { found = try install.step() }
        let engine = try #require(found)

        let newBackend = try Backend(engine)
        #expect(probe(newBackend) == "new")
        // The file does not say what it reflects.
        #expect(newBackend.appliedIndex == LogIndex(7) && newBackend.appliedTerm == Term(2))
        #expect(probe(oldBackend) == "old", "readers of the old database stay with it")
        try BackendWriter(engine).put(.meta, key: Array("more".utf8), value: [1])
        let names = try Files.list(directory.path)
        #expect(names.filter { $0.hasPrefix("tmp-") }.isEmpty, "\(names)")
        #expect(names.contains("0000000000000007.snap.db"), "the received file is kept until a newer snapshot")
    }

    /// What a member says against a database that has this row between two good ones.
    private func objection(toRow row: [UInt8], receiver: MemberID = MemberID(1)) throws -> String? {
        let directory = try TemporaryDirectory()
        var backend = try Backend.open(path: directory.path + "/source", mapBytes: Self.mapBytes)
        let member = MemberRecord(id: MemberID(1), name: "one", peerURLs: ["http://localhost:2380"])
        backend.put(.members, key: Bytes(member.id.hex).span, value: Bytes(member.json).span)
        for (index, row) in [Self.goodRow, row, Self.goodRow].enumerated() {
            backend.append(Revision(main: Int64(2 + index), sub: 0), tombstone: false, Bytes(row).span)
        }
        let batch = backend.seal()
        try backend.makeWriter().commit(try #require(batch))
        let transfer = try DatabaseTransfer(directory.path + "/tmp-received-1", reserveBytes: 0)
        var export = try BoltExport(to: transfer.path)
        while try export.step(backend.makeWriter()) == .more {}
        var configuration = ReplicaConfiguration()
        configuration.memberID = receiver
        let metadata = SnapshotMetadata(index: Self.snapshot.index, term: Self.snapshot.term, confState: ConfState(voters: [member.id]))
        let message = Message(.snapshot, from: MemberID(2), to: receiver, term: Self.snapshot.term, snapshot: Snapshot(metadata: metadata))
        return ReceivedDatabase.objection(to: transfer, message, mapBytes: Self.mapBytes, configuration)
    }

    /// A KeyValue with the key `k`.
    private static let goodRow: [UInt8] = [0x0A, 1, 0x6B]

    @Test func `a database with a row that is no KeyValue is refused before the member gives up its own`() throws {
        #expect(try objection(toRow: Self.goodRow) == nil)
        #expect(try objection(toRow: [0x0A, 9, 0x6B])?.contains("the row of revision 3.0 is no KeyValue") == true)
    }

    @Test func `a database without this member is refused`() throws {
        #expect(try objection(toRow: Self.goodRow, receiver: MemberID(7)) == "member 7 is not in it")
    }

    @Test func `an install that was cut short leaves the old database`() throws {
        let directory = try TemporaryDirectory()
        let file = try received("new", in: directory.path)
        let path = directory.path + "/lmdb"
        do {
            let old = try Engine.open(path: path, mapBytes: Self.mapBytes)
            try BackendWriter(old).put(.meta, key: Array("probe".utf8), value: Array("old".utf8))
            var install = try DatabaseInstall(file, of: Self.snapshot, directory: directory.path, mapBytes: Self.mapBytes)
            _ = try install.step()
        }
        try SnapFiles(directory.path).removeLeftovers()
        let again = try Engine.open(path: path, mapBytes: Self.mapBytes)
        let backend = try Backend(again)
        #expect(probe(backend) == "old")
    }
}
