import EtcdBase
import Raft
import Storage
import TestSupport
import Testing

@testable import Simulation

@Suite("Whole clusters in virtual time")
struct WorldTests {
    private func run(_ seed: UInt64, _ profile: Profile.Kind, seconds: Int64 = 60, founders: Int? = 3) -> Run {
        var options = World.Options(seed: seed, duration: .seconds(seconds))
        options.profile = profile
        options.founders = founders
        return Run(options)
    }

    @Test("the same seed gives the same run, event by event", arguments: [Profile.Kind.hostile, .calm])
    func repeats(_ profile: Profile.Kind) {
        let seconds: Int64 = Repetitions.count(60, few: 10)
        let first = run(11, profile, seconds: seconds)
        let second = run(11, profile, seconds: seconds)
        #expect(first.traceHash == second.traceHash)
        #expect(first.events == second.events)
        #expect(first.coverage.passed == second.coverage.passed)
        #expect(first.traceHash != run(12, profile, seconds: seconds).traceHash)
    }

    @Test("a calm cluster serves its clients", arguments: [1, 3, 5])
    func calm(_ founders: Int) {
        let run = run(5, .calm, founders: founders)
        #expect(run.violations.isEmpty)
        #expect(run.coverage.requests > 20 && run.coverage.applied > 20 * founders)
        #expect(run.coverage.faultsTotal == 0)
    }

    @Test(
        "each profile causes the faults of its name",
        arguments: Repetitions.of([
            (Profile.Kind.network, [FaultKind.messageDropped, .messageDelayed, .partition, .isolation]),
            (.crashes, [.kill, .powerLoss, .crashAtSite]), (.disks, [.slowDisk, .failedSync, .powerLoss]),
            (.clocks, [.pause, .clockDrift, .clockJump]), (.membership, [.memberAdded, .leaderMoved]),
            (.intruder, [.intrusion]), (.sites, [.siteMoved, .sitesCut]), (.takeover, [.siteLost, .takeover, .rejoin]),
        ]))
    func profiles(_ profile: Profile.Kind, _ wanted: [FaultKind]) {
        var coverage = Coverage()
        // The faults that a seed causes change with every change of the simulator; a few seeds together cause all of them.
        for seed in 1...20 as ClosedRange<UInt64> where !wanted.allSatisfy({ coverage.faults[$0.rawValue] > 0 }) {
            let run = run(seed, profile, seconds: 180)
            #expect(run.violations.isEmpty, "seed \(seed)")
            coverage.add(run.coverage)
        }
        for kind in wanted { #expect(coverage.faults[kind.rawValue] > 0, "\(kind.name)") }
    }

    @Test("a member whose missing entries are compacted catches up only by a snapshot")
    func snapshots() {
        var options = World.Options(seed: 3, duration: .seconds(Repetitions.count(180, few: 60)))
        options.profile = .crashes
        options.founders = 3
        options.snapshotEvery = 10
        let run = Run(options)
        #expect(run.violations.isEmpty)
        #expect(run.coverage.snapshotsInstalled > 0)
    }
}

/// Bugs in the product that the simulator found, each with its story.
@Suite("Bugs that the simulator found")
struct FoundBugTests {
    /// A process was killed between the rename of a new log segment and the sync of its directory. The next process continued to
    /// write into that segment and synced the file. Then the machine lost power, and the name was lost with everything
    /// acknowledged since (seeds 1 of `crashes`, 2 of `disks`).
    @Test("a log that continues after a kill at a rename keeps what it syncs through a power loss")
    func renamedSegment() throws {
        for seed in 0..<20 as Range<UInt64> {
            var dice = Dice(seed: seed)
            let disk = VirtualDisk()
            var limits = WALLimits()
            limits.segmentBytes = 1024
            let log = try VirtualLog.create(
                on: disk, limits: limits, metadata: WALMetadata(memberID: MemberID(1), clusterID: ClusterID(2)), entries: [],
                state: HardState()
            ) { (site) throws(Stop) in if site == .cutAfterRename { throw .crash } }
            func add(_ log: VirtualLog, _ index: UInt64) throws(Stop) {
                log.add(.init(term: Term(1), index: LogIndex(index), data: Bytes([UInt8](repeating: 1, count: 1000))))
                try log.write()
                try log.sync()
            }
            try add(log, 1)
            #expect(throws: Stop.crash) { try log.cut() }
            func find() throws(Stop) -> RecoveredLog {
                try VirtualLogReader(disk: disk, limits: limits, passes: { (_) throws(Stop) in }, notice: { _ in }).read().log
            }
            let second = try VirtualLog.resume(find(), on: disk, limits: limits) { (_) throws(Stop) in }
            try add(second, 2)
            disk.losePower(&dice)
            #expect(try find().entries.map(\.index) == [LogIndex(1), LogIndex(2)])
        }
    }
}
