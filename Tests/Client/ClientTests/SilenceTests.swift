import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdPlatform
import EtcdWire
import Testing

/// Members that keep their connections and answer nothing.
@Suite struct SilenceTests {
    private static let put: String = "/etcdserverpb.KV/Put"
    private static let range: String = "/etcdserverpb.KV/Range"

    /// The member that gets the next call of this path says nothing from then on.
    private func freezingFixture(at path: String) throws -> ClientFixture {
        let fixture = try ClientFixture(members: 2, silence: SilenceLimits())
        #expect(fixture.run { (try? fixture.client.grantLease(seconds: 1)) != nil && fixture.members.allSatisfy { !$0.calls.isEmpty } })
        var frozen: Int?
        for (number, member) in fixture.members.enumerated() {
            member.answer = { called, _ in
                if called == path, frozen == nil { frozen = number }
                return frozen == number ? .silence : .message([])
            }
        }
        return fixture
    }

    private func count(_ path: String, _ fixture: ClientFixture) -> [Int] { fixture.members.map { $0.calls.count { $0 == path } }.sorted() }

    @Test func `a read at a silent member is tried at another`() throws {
        let fixture = try freezingFixture(at: Self.range)
        _ = try fixture.client.get([1])
        #expect(count(Self.range, fixture)[0] == 1)
    }

    @Test func `a write at a silent member has an unknown outcome, and is not sent again`() throws {
        let fixture = try freezingFixture(at: Self.put)
        let error = try #require(throws: ClientError.self) { try fixture.client.put([1], [2]) }
        #expect(error.mayHaveRun && error.message == "the member does not answer")
        #expect(count(Self.put, fixture) == [0, 1])
    }

    @Test func `a member that answers probes keeps a slow call`() throws {
        let fixture = try ClientFixture(members: 2, silence: SilenceLimits())
        for member in fixture.members { member.answer = { path, _ in path == Self.put ? .silence : .message([]) } }
        var isOver: Bool = false
        let call: UnaryCall = fixture.client.channel.unary(.put, Bytes(), deadline: .distantFuture) { _ in isOver = true }
        #expect(fixture.run { isOver || count(GRPCMethod.healthCheck.path, fixture)[1] >= 3 })
        #expect(!isOver)
        call.cancel()
    }

    /// A member passes a grant on to its leader, which may be frozen.
    @Test func `a request with patience is sent again although its member answers probes`() throws {
        let fixture = try ClientFixture(silence: SilenceLimits())
        var grants: Int = 0
        fixture.members[0].answer = { path, _ in
            grants += path == GRPCMethod.leaseGrant.path ? 1 : 0
            return path == GRPCMethod.leaseGrant.path && grants == 1 ? .silence : .message([])
        }
        var outcomes: [Bool] = []
        fixture.client.channel.unary(.leaseGrant, Bytes(), deadline: .distantFuture, repeatable: true, patience: .milliseconds(50)) {
            outcomes.append((try? $0.get()) != nil)
        }
        #expect(fixture.run { outcomes == [true] })
    }

    @Test func `a silent connection to the only member is replaced by a new one`() throws {
        let fixture = try ClientFixture(silence: SilenceLimits())
        let member: ScriptedMember = fixture.members[0]
        member.answer = { [unowned member] path, _ in path == Self.range && member.calls.count > 1 ? .message([]) : .silence }
        _ = try fixture.client.get([1])
        #expect(count(Self.range, fixture)[0] >= 2)
    }
}
