import EtcdBase
import EtcdWire
import MVCC
import Raft
import StateMachine
import Storage
import Testing

@testable import Membership
@testable import Replica
@testable import Safeguards

private let noSpace = "etcdserver: mvcc: database space exceeded"
private let kilobyte = String(repeating: "x", count: 1000)

extension TestCluster {
    fileprivate static func withQuota(_ rule: AutoCompaction = .off, snapshotCount: UInt64 = 10_000) throws -> TestCluster {
        var configuration = ReplicaConfiguration()
        (configuration.quotaBytes, configuration.autoCompaction) = (50_000, rule)
        (configuration.snapshotCount, configuration.catchUpEntries) = (snapshotCount, 2)
        let cluster = try TestCluster(3, configuration)
        cluster.elect()
        return cluster
    }

    /// Writes until that is refused.
    fileprivate func fill(at member: TestMember, key: (Int) -> String = { _ in "/status/one" }) {
        var refused: String?
        for number in 0..<200 where refused == nil { refused = refusal(member, .put, put(key(number), kilobyte)) }
        #expect(refused == noSpace)
        advance(.seconds(1))
    }

    fileprivate func raise(_ kind: Etcdserverpb.AlarmType, for member: MemberID) {
        let request = Etcdserverpb.AlarmRequest.with { ($0.action, $0.memberID, $0.alarm) = (.activate, member.rawValue, kind) }
        #expect(refusal(elect(), .alarm, request) == nil)
    }

    fileprivate func compactAll() throws {
        let leader = elect()
        let answer = try call(leader, .range, range("a"), Etcdserverpb.RangeResponse.self)
        let request = Etcdserverpb.CompactionRequest.with { $0.revision = answer?.header?.revision ?? 0 }
        #expect(refusal(leader, .compact, request) == nil)
    }

    fileprivate func writesAfterTenSeconds() -> Bool {
        advance(.seconds(10))
        return refusal(elect(), .put, put("a", "b")) == nil
    }
}

extension Replica {
    fileprivate func advanceAsIfFull(_ report: inout SpaceReport) -> String? {
        report.advance(isFull: true, in: state.store, quotaBytes: 100_000, now: now)
    }
}

/// As Kubernetes sends it before a compaction.
private func claim(_ key: String = "compact_rev_key", value: String = "70") -> Etcdserverpb.TxnRequest {
    .with {
        $0.success = [.with { $0.request = .requestPut(put(key, value)) }]
        $0.failure = [.with { $0.request = .requestRange(range(key)) }]
    }
}

@Suite struct AlarmLifetimeTests {
    @Test func `the alarm ends when the data is back where writes had succeeded, also above half of the quota`() throws {
        let cluster = try TestCluster.withQuota()
        let leader = cluster.elect()
        for number in 0..<32 { #expect(cluster.refusal(leader, .put, put("/live/\(number)", kilobyte)) == nil) }
        cluster.fill(at: leader)
        try cluster.compactAll()
        #expect(cluster.writesAfterTenSeconds())
    }

    @Test func `a write that is too large anyway raises no alarm`() throws {
        var configuration = ReplicaConfiguration()
        (configuration.quotaBytes, configuration.maxRequestBytes) = (50_000, 20_000)
        let cluster = try TestCluster(1, configuration)
        let leader = cluster.elect()
        #expect(cluster.refusal(leader, .put, put("a", String(repeating: kilobyte, count: 60))) == noSpace)
        #expect(cluster.refusal(leader, .put, put("a", "b")) == nil)
    }

    @Test func `an alarm that a member finds at its start ends when the quota is larger`() throws {
        let cluster = try TestCluster.withQuota()
        cluster.fill(at: cluster.followers[0])
        for member in cluster.members { try cluster.restart(member) }
        #expect(!cluster.writesAfterTenSeconds())
        for member in cluster.members {
            try cluster.restart(member)
            member.replica?.setQuota(500_000)
        }
        #expect(cluster.writesAfterTenSeconds())
    }

    @Test func `the alarm of a member that is down ends when the leader has room`() throws {
        let cluster = try TestCluster.withQuota()
        let follower = cluster.followers[0]
        cluster.fill(at: follower)
        #expect(follower.status.alarms.contains { $0.member == follower.id })
        cluster.crash(follower)
        #expect(!cluster.writesAfterTenSeconds())
        try cluster.compactAll()
        #expect(cluster.writesAfterTenSeconds())
    }

    @Test(arguments: [1, 77] as [UInt64], [Etcdserverpb.AlarmType.nospace, .corrupt])
    func `an operator's alarm outlasts restarts and leaders`(member: UInt64, kind: Etcdserverpb.AlarmType) throws {
        let cluster = try TestCluster.withQuota()
        cluster.raise(kind, for: MemberID(member))
        for member in cluster.members { try cluster.restart(member) }
        #expect(!cluster.writesAfterTenSeconds())
        cluster.crash(cluster.elect())
        #expect(!cluster.writesAfterTenSeconds())
    }

    @Test func `a member learns from the leader's database that its alarm is an operator's`() throws {
        let cluster = try TestCluster.withQuota(snapshotCount: 5)
        let (leader, absent) = (cluster.elect(), cluster.followers[0])
        cluster.crash(absent)
        cluster.raise(.nospace, for: absent.id)
        for _ in 0..<30 { #expect(cluster.refusal(leader, .put, put("a", "b")) == noSpace) }
        try cluster.restart(absent)
        #expect(!cluster.writesAfterTenSeconds())
        #expect(!absent.received.isEmpty)
    }

    @Test(arguments: [Etcdserverpb.AlarmType.nospace, .corrupt])
    func `an alarm ends with the removal of its member`(kind: Etcdserverpb.AlarmType) throws {
        let cluster = try TestCluster.withQuota()
        let gone = cluster.followers[0]
        cluster.connect()
        cluster.raise(kind, for: gone.id)
        let request = Etcdserverpb.MemberRemoveRequest.with { $0.id = gone.id.rawValue }
        #expect(cluster.refusal(cluster.elect(), .memberRemove, request) == nil)
        #expect(cluster.writesAfterTenSeconds())
    }

    @Test func `the alarm CORRUPT lasts until all members have the same data again`() throws {
        var configuration = ReplicaConfiguration()
        configuration.corruptCheckInterval = .seconds(30)
        let cluster = try TestCluster(3, configuration)
        let (leader, odd) = (cluster.elect(), cluster.followers[0])
        odd.hashing = { ~$0 }
        #expect(cluster.wait { leader.status.alarms.first?.member == odd.id })
        cluster.advance(.seconds(65))
        #expect(!leader.status.alarms.isEmpty)
        cluster.crash(odd)
        #expect(!cluster.writesAfterTenSeconds())
        odd.hashing = { $0 }
        try cluster.restart(odd)
        #expect(cluster.writesAfterTenSeconds())
    }
}

@Suite struct RoomTests {
    @Test func `under the alarm only the claim of Kubernetes is written, and the alarm stays`() throws {
        let cluster = try TestCluster.withQuota()
        cluster.fill(at: cluster.elect())
        for member in cluster.members {
            let before = member.status.alarms
            #expect(cluster.refusal(member, .txn, claim()) == nil)
            #expect(member.status.alarms == before)
            #expect(cluster.refusal(member, .txn, claim("other")) == noSpace)
            #expect(cluster.refusal(member, .txn, claim(value: kilobyte)) == noSpace)
        }
        let written = try cluster.call(cluster.followers[0], .range, range("compact_rev_key"), Etcdserverpb.RangeResponse.self)
        #expect(written?.kvs.first?.version == 3)
        try cluster.compactAll()
        #expect(cluster.writesAfterTenSeconds())
    }

    @Test func `claims are bounded, and leave an operator's alarm as it is`() throws {
        let cluster = try TestCluster.withQuota()
        let leader = cluster.elect()
        cluster.raise(.nospace, for: leader.id)
        let accepted = (0..<120).filter { _ in cluster.refusal(leader, .txn, claim()) == nil }
        #expect(accepted.count == 100)
        #expect(!cluster.writesAfterTenSeconds())
        #expect(cluster.refusal(leader, .txn, claim()) == nil)
    }

    @Test(arguments: [false, true])
    func `no write is refused while history that is given up takes the space`(atLeader: Bool) throws {
        let cluster = try TestCluster.withQuota(.revision(10))
        let member = atLeader ? cluster.elect() : cluster.followers[0]
        let refusals = (0..<300).compactMap { _ in cluster.refusal(member, .put, put("a", kilobyte)) }
        #expect(refusals.isEmpty)
        #expect(cluster.members.allSatisfy { $0.status.alarms.isEmpty })
    }

    @Test func `present keys are refused at the quota whatever the retention is`() throws {
        let cluster = try TestCluster.withQuota(.revision(10))
        cluster.fill(at: cluster.followers[0]) { "key\($0)" }
        #expect(!cluster.elect().status.alarms.isEmpty)
    }

    @Test func `history within the retention is kept, and the alarm ends when it has expired`() throws {
        let cluster = try TestCluster.withQuota(.periodic(.seconds(30)))
        cluster.fill(at: cluster.followers[0])
        #expect(!cluster.writesAfterTenSeconds())
        cluster.advance(.seconds(15))
        #expect(cluster.writesAfterTenSeconds())
    }

    @Test(arguments: [true, false])
    func `the log says whether history or live data takes the space, and where`(isHistory: Bool) throws {
        let cluster = try TestCluster(1)
        let member = cluster.elect()
        for number in 0..<100 {
            #expect(cluster.refusal(member, .put, put("/catalog/\(number)", "small")) == nil)
            #expect(cluster.refusal(member, .put, put("/registry/events/\(isHistory ? 0 : number)", kilobyte)) == nil)
        }
        var (report, texts) = (SpaceReport(), [String]())
        for _ in 0..<20 {
            if let text = member.replica?.advanceAsIfFull(&report) { texts.append(text) }
        }
        try #require(texts.count == 1)
        let words = texts[0].split(separator: " ").map { String($0) }
        #expect(words[9] == (isHistory ? "history" : "live"))
        #expect(words.contains(isHistory ? "\"/registry/events/0\")," : "\"/registry/events/\"),"))
        #expect(words.contains("delete") != isHistory)
    }
}

@Suite struct AutoCompactorTests {
    private let start = Instant(nanoseconds: 0)
    private let hour = Interval.seconds(3600)

    @Test func `the period goes on across restarts that come sooner than it ends`() {
        var (row, found) = ([UInt8](), [Int64]())
        for day in 0..<6 as Range<Int64> {
            var compactor = AutoCompactor(.periodic(hour.scaled(by: 72)), now: start)
            let offset = hour.scaled(by: 24 * day).nanoseconds
            compactor.recall(row, revision: 100 + day, now: start, unixOffset: offset)
            row = compactor.note(revision: 100 + day, now: start, unixOffset: offset) ?? row
            found.append(compactor.revisionOfPeriodAgo(now: start))
        }
        #expect(found == [0, 0, 0, 100, 101, 102])
    }

    @Test func `setting the system's clock gives up no history, also after a restart`() throws {
        var compactor = AutoCompactor(.periodic(hour), now: start)
        _ = compactor.note(revision: 5, now: start, unixOffset: 0)
        let (later, offset) = (start + .seconds(1), hour.scaled(by: 1000).nanoseconds)
        let row = compactor.note(revision: 5, now: later, unixOffset: offset)
        var next = AutoCompactor(.periodic(hour), now: later)
        let stored = try #require(row)
        next.recall(stored, revision: 5, now: later, unixOffset: offset)
        #expect(compactor.revisionOfPeriodAgo(now: later) == 0 && next.revisionOfPeriodAgo(now: later) == 0)
        #expect(next.revisionOfPeriodAgo(now: start + hour) == 5)
    }

    @Test func `the stored row is read, without revisions that the database lacks and without a torn end`() {
        let row: [UInt8] = [0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 1, 2, 0, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 9, 9, 1, 2, 3]
        var compactor = AutoCompactor(.periodic(hour), now: start)
        compactor.recall(row, revision: 300, now: start, unixOffset: hour.scaled(by: 2).nanoseconds)
        _ = compactor.note(revision: 300, now: start, unixOffset: hour.scaled(by: 2).nanoseconds)
        #expect(compactor.revisionOfPeriodAgo(now: start) == 258)
    }
}
