import EtcdBase
import StateMachine
import Testing

@testable import Safeguards

@Suite struct RollbackTrackingTests {
    private func log(snapshot: UInt64) -> RollbackTracking.LogExtent {
        .init(snapshot: LogIndex(snapshot), applied: LogIndex(12), last: LogIndex(12))
    }

    @Test func `an ambiguous entry needs a snapshot after a quiet period, and is dropped once that covers it`() {
        var rollback = RollbackTracking(.kept)
        rollback.note(.ambiguous, at: LogIndex(10), now: Fixtures.start)
        let later: Instant = Fixtures.start + .seconds(5)
        #expect(!rollback.isSnapshotDue(log(snapshot: 9), now: Fixtures.start))
        #expect(rollback.isSnapshotDue(log(snapshot: 9), now: later))
        #expect(rollback.indexToDrop(log(snapshot: 9)) == nil)
        #expect(!rollback.isSnapshotDue(log(snapshot: 12), now: later))
        #expect(rollback.indexToDrop(log(snapshot: 12)) == LogIndex(10))
        rollback.ambiguousEntryDropped()
        #expect(!rollback.hasAmbiguousEntry)
    }

    @Test(arguments: [BboltState.off, .fileOnly, .kept])
    func `only a kept checkpoint follows an entry that etcd must not replay, and has a reason for its end`(bbolt: BboltState) {
        var rollback = RollbackTracking(bbolt)
        rollback.note(.unsafeToReplay, at: LogIndex(10), now: Fixtures.start)
        #expect(rollback.isCheckpointDue == (bbolt == .kept))
        rollback.checkpointEnded(reason: "the disk is full")
        #expect(rollback.bbolt == (bbolt == .kept ? .ended(reason: "the disk is full") : .off))
        #expect(!rollback.isKept)
    }
}
