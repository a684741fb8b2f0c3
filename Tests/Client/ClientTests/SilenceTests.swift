import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire
import Testing

/// Members that keep their connections and answer nothing.
@Suite struct SilenceTests {
    private static let put: String = "/etcdserverpb.KV/Put"
    private static let range: String = "/etcdserverpb.KV/Range"

    private func connectedFixture(members: Int, _ limits: SilenceLimits = SilenceLimits()) throws -> ClientFixture {
        let fixture = try ClientFixture(members: members, silence: limits)
        #expect(fixture.run { (try? fixture.client.grantLease(seconds: 1)) != nil && fixture.members.allSatisfy { !$0.calls.isEmpty } })
        return fixture
    }

    /// The member that gets the next call of this path says nothing from then on.
    private func freezingFixture(at path: String) throws -> ClientFixture {
        let fixture = try connectedFixture(members: 2)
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

    // MARK: Members that are cut off from their peers

    /// The first two members that get a read answer only probes.
    @Test func `a read that members leave unanswered goes to each member once`() throws {
        let fixture = try connectedFixture(members: 3)
        var reads: Int = 0
        for member in fixture.members {
            member.answer = { path, _ in
                reads += path == Self.range ? 1 : 0
                return path == Self.range && reads < 3 ? .silence : .message([])
            }
        }
        var outcomes: [Bool] = []
        fixture.client.channel.unary(.range, Bytes(), deadline: .distantFuture) { outcomes.append((try? $0.get()) != nil) }
            .askAnotherMember(after: .milliseconds(20))
        #expect(fixture.run { outcomes == [true] })
        #expect(count(Self.range, fixture) == [1, 1, 1])
    }

    @Test(arguments: [(1, GRPCMethod.range.path), (2, GRPCMethod.put.path)])
    func `neither a write nor a read at the only member is sent twice`(members: Int, path: String) throws {
        let fixture = try connectedFixture(members: members)
        for member in fixture.members { member.answer = { called, _ in called == path ? .silence : .message([]) } }
        let call: UnaryCall = fixture.client.channel.unary(path == Self.put ? .put : .range, Bytes(), deadline: .distantFuture) { _ in }
        call.askAnotherMember(after: .milliseconds(20))
        let probes: [Int] = count(GRPCMethod.healthCheck.path, fixture)
        #expect(fixture.run { count(GRPCMethod.healthCheck.path, fixture) != probes && count(path, fixture).last != 0 })
        #expect(count(path, fixture).reduce(0, +) == 1)
        call.cancel()
    }

    /// That member is the only one that has been heard lately, because its open call is the reason for probes.
    @Test func `a renewal avoids the member that has not answered the last one`() throws {
        let fixture = try connectedFixture(members: 3)
        let channel: Channel = fixture.client.channel
        let first: UnaryCall = channel.unary(.leaseKeepAlive, Bytes(), deadline: .distantFuture) { _ in }
        #expect(fixture.run { first.isAtMember })
        let asked: GRPCClientConnection = try #require(first.connection)
        for _ in 0..<6 {
            let next: UnaryCall = channel.unary(.leaseKeepAlive, Bytes(), deadline: .distantFuture, avoiding: [asked]) { _ in }
            #expect(next.isAtMember && next.connection !== asked)
            next.cancel()
        }
        first.cancel()
    }

    // MARK: Limits on silence

    @Test(arguments: [false, true])
    func `neither answered probes nor refusals extend a limit on silence`(refuses: Bool) throws {
        var limits = SilenceLimits()
        limits.quiet = .milliseconds(10)
        let fixture = try connectedFixture(members: 1, limits)
        let answer: ScriptedMember.Answer = refuses ? .failure(GRPCCode.unavailable, "not now") : .silence
        fixture.members[0].answer = { path, _ in path == Self.range ? answer : .message([]) }
        var code: Int?
        fixture.client.channel.unary(.range, Bytes(), deadline: .distantFuture, silenceMax: .seconds(1)) {
            if case .failure(let status) = $0 { code = status.code }
        }
        #expect(fixture.run { code == GRPCCode.deadlineExceeded })
    }

    @Test func `a growing limit doubles up to eight times its first value, and returns to it`() {
        var limit = GrowingLimit(.seconds(1))
        let now = Instant(nanoseconds: 0)
        for seconds: Int64 in [1, 2, 4, 8, 8] {
            #expect(limit.value(now: now) == .seconds(seconds))
            limit.noteExpiry(now: now)
        }
        #expect(limit.value(now: now + .seconds(70)) == .seconds(1))
    }

    // MARK: Uploads

    /// The first probe after the put stands for the one that waits behind it. The others come over a second connection.
    @Test func `a member keeps an upload behind which its probe waits`() throws {
        var limits: SilenceLimits = SilenceLimits()
        limits.answer = .seconds(3)
        let fixture = try connectedFixture(members: 2, limits)
        var probes: Int = 0
        for member in fixture.members {
            member.answer = { [unowned member] path, _ in
                guard member.calls.contains(Self.put) else { return .message([]) }
                probes += path == Self.put ? 0 : 1
                return probes > 1 ? .message([]) : .silence
            }
        }
        var isOver: Bool = false
        let upload: Bytes = Bytes([UInt8](repeating: 0, count: 100_000))
        let call: UnaryCall = fixture.client.channel.unary(.put, upload, deadline: .distantFuture) { _ in isOver = true }
        #expect(fixture.run { isOver || probes > 35 })
        #expect(!isOver)
        call.cancel()
    }

    @Test func `a silent member is left also during an upload`() throws {
        let fixture = try freezingFixture(at: Self.put)
        let error = try #require(throws: ClientError.self) { try fixture.client.put([1], [UInt8](repeating: 0, count: 100_000)) }
        #expect(error.mayHaveRun && error.message == "the member does not answer")
    }

    @Test func `a silent connection to the only member is replaced by a new one`() throws {
        let fixture = try ClientFixture(silence: SilenceLimits())
        let member: ScriptedMember = fixture.members[0]
        member.answer = { [unowned member] path, _ in path == Self.range && member.calls.count > 1 ? .message([]) : .silence }
        _ = try fixture.client.get([1])
        #expect(count(Self.range, fixture)[0] >= 2)
    }
}
