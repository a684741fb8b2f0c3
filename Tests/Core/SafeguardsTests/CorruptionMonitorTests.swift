import EtcdBase
import MVCC
import Membership
import Raft
import StateMachine
import Testing

@testable import Safeguards

@Suite final class CorruptionMonitorTests {
    private let raft: RaftNode
    private let state: ReplicatedState
    private var monitor: CorruptionMonitor

    init() throws {
        raft = try Fixtures.follower()
        state = try Fixtures.emptyState()
        var configuration = CorruptionMonitor.Configuration(memberID: Fixtures.me, electionTicks: 10, patience: Fixtures.patience)
        configuration.initialCorruptCheck = true
        monitor = CorruptionMonitor(configuration, now: Fixtures.start)
    }

    private func nextStep() -> CorruptionMonitor.Step? {
        let facts = CorruptionMonitor.Facts(applied: .zero, membership: Fixtures.membership, alarms: state.alarms, held: [], isCurrent: false)
        return monitor.nextStep(raft, state.store, facts, now: Fixtures.start)
    }

    /// Runs the comparison at the start, in which this member's hash is 1. A peer without a hash does not answer.
    private func verdict(peerHashes: [UInt32?]) -> CorruptionMonitor.Step? {
        guard case .hash(let number, let inputs) = nextStep() else { return nil }
        monitor.hashed(number, 1, inputs)
        guard case .ask(_, let peers, _) = nextStep() else { return nil }
        for (peer, hash) in zip(peers, peerHashes) {
            let report: HashReport? = hash.map {
                HashReport(hash: $0, compactRevision: inputs.compactRevision, revision: inputs.currentRevision, hashRevision: inputs.revision)
            }
            monitor.answered(number, by: peer, report.map { Bytes($0.json) }, raft)
        }
        return nextStep()
    }

    @Test func `a member whose peers agree with it has nothing more to check`() {
        #expect(monitor.dueAt <= Fixtures.start)
        #expect(verdict(peerHashes: [1, 1]) == nil)
        #expect(!monitor.isInitialDue)
        #expect(monitor.dueAt == .distantFuture)
    }

    @Test func `a member exits when a majority has another hash`() {
        let exits: Bool = if case .exit = verdict(peerHashes: [2, 2]) { true } else { false }
        #expect(exits)
    }

    @Test func `a member waits while a silent peer could decide who is right`() {
        let reports: Bool = if case .report = verdict(peerHashes: [2, nil]) { true } else { false }
        #expect(reports)
        #expect(monitor.isContested && monitor.isInitialDue)
    }
}
