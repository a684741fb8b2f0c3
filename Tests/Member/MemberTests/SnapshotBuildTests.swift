import EtcdBase
import EtcdSystem
import Replica
import Storage
import TestSupport
import Testing

@testable import Member

@Suite struct SnapshotBuildTests {
    /// It held up the leader's database for as long as its client read, and this member applied nothing meanwhile.
    @Test func `a snapshot ends when the leader's database is to take the place of its own`() throws {
        let directory = try TemporaryDirectory()
        let writer = BackendWriter(Engine.memory(MemoryDisk()))
        let build = SnapshotBuild(in: directory.path, version: "3.6.0", isForClients: true)
        guard case .more = try build.step(writer) else {
            Issue.record("it ends at once")
            return
        }
        build.isOutdated = true
        guard case .last(.failed(let reason)) = try build.step(writer) else {
            Issue.record("it goes on")
            return
        }
        #expect(reason == "this member is getting the leader's database: ask again, or ask another member")
    }
}
