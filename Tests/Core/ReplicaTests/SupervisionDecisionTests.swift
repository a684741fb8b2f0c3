import EtcdBase
import Membership
import Raft
import Testing

@testable import Replica

/// `Supervision` alone, beside the leader of three voters. The test plays members 2 and 3.
@Suite final class SupervisionDecisionTests {
    private static let ids = [MemberID(1), MemberID(2), MemberID(3)]
    private let membership = Membership(
        clusterID: ClusterID(1), members: SupervisionDecisionTests.ids.map { MemberRecord(id: $0, name: "m", peerURLs: []) })
    private var raft: RaftNode
    private var supervision: Supervision
    private var now = Instant(nanoseconds: 0)

    init() throws {
        var configuration = ReplicaConfiguration()
        (configuration.memberID, configuration.handsOverWhenSlow) = (Self.ids[0], true)
        supervision = Supervision(configuration)
        let recovered = RecoveredState(hardState: HardState(), confState: ConfState(voters: Self.ids), entries: [], applied: .zero)
        raft = try RaftNode(configuration: RaftConfiguration(id: Self.ids[0]), recovered: recovered, random: RandomSource(seed: 1))
        raft.campaign()
        for kind in [MessageKind.preVoteResponse, .voteResponse] { raft.step(Message(kind, from: Self.ids[1], to: Self.ids[0], term: Term(1))) }
    }

    private func report(_ report: MemberReport, from member: UInt64) {
        raft.step(Message(.heartbeatResponse, from: MemberID(member), to: Self.ids[0], term: Term(1), detail: .memberReport(report)))
    }

    /// To whom the leader would hand over in so many seconds, and after how many of them.
    private func successors(in seconds: Int) -> [[Int]] {
        (0..<seconds).compactMap { second in
            defer { now = now + .seconds(1) }
            guard case .handOver(let member, _, _) = supervision.tick(raft, membership, now: now) else { return nil }
            return [Int(member.rawValue), second]
        }
    }

    @Test func `it looks twice in an election timeout, and leaves equal members alone`() {
        #expect(successors(in: 10).isEmpty)
        #expect(supervision.nextDeadline == now - .milliseconds(500))
    }

    @Test func `a higher priority gets the leadership after five election timeouts, and a second attempt after thirty more`() {
        report(MemberReport(priority: 1), from: 3)
        #expect(successors(in: 40) == [[3, 5], [3, 35]])
    }

    @Test func `a transfer by an operator is not undone at once`() {
        #expect(successors(in: 10).isEmpty)
        supervision.noteTransfer(now: now)
        report(MemberReport(priority: 1), from: 2)
        #expect(successors(in: 31) == [[2, 30]])
    }

    @Test func `a disk is slow after three successive measurements`() {
        report(MemberReport(syncTime: .milliseconds(2)), from: 2)
        report(MemberReport(syncTime: .milliseconds(1)), from: 3)
        #expect(successors(in: 10).isEmpty)
        let times: [Int64] = [50, 50, 1, 50, 50, 50]
        let decisions = times.map { time -> Int in
            raft.report.syncTime = .milliseconds(time)
            supervision.compareDisks(raft, membership, now: now)
            return successors(in: 1).first?.first ?? 0
        }
        #expect(decisions == [0, 0, 0, 0, 0, 3])
    }
}
