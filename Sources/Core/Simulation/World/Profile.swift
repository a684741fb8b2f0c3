import EtcdBase
import Replica
import Storage

/// Which faults a run has, and how often. Drawn from the seed, so that each run tries a different combination.
package struct Profile: Sendable {
    package enum Kind: String, CaseIterable, Sendable {
        /// No faults but the delays of a good network.
        case calm
        /// Messages are lost, duplicated, reordered and delayed; links are cut.
        case network
        /// Processes and machines end and start again.
        case crashes
        /// Disks are slow, full, fail to sync, and lose what was not synced.
        case disks
        /// Clocks drift and jump, and processes pause.
        case clocks
        /// Members are added, promoted and removed.
        case membership
        /// All of these at once.
        case hostile
        /// A node outside of the membership sends messages, while the network and processes fail.
        case intruder
        /// Learners serve clients and are spares, and leaders hand over by themselves, while processes, links and disks fail.
        case spares
        /// The cluster moves between two sites, while processes and links fail.
        case sites
        /// Sites are lost and cut off, take over and rejoin. Histories fork, so `TakeoverLoad` has the clients and the checks.
        case takeover
        /// Links or disks are steadily slow. `ProgressCheck` has the clients, and checks that their requests finish.
        case slow
        /// Links or disks are steadily slow while processes fail, with the usual clients and safety checks.
        case slowCrashes = "slow-crashes"

        var hasSites: Bool { self == .sites || self == .takeover }
    }

    package var kind: Kind
    /// Mean time between two faults of each kind; kinds that are not listed do not occur.
    var meanBetween: [(kind: FaultKind, interval: Interval)] = []
    /// A node outside of the membership sends messages (`World+Intruder`).
    var hasIntruder = false
    /// Of 100,000 messages, how many are dropped, duplicated or delayed.
    var dropped = 0
    var duplicated = 0
    var delayed = 0
    /// Time from one member to another.
    var latency: ClosedRange<Interval> = .microseconds(100)...Interval.milliseconds(1)
    var clientLatency: ClosedRange<Interval> = .microseconds(50)...Interval.milliseconds(2)
    /// Messages between two members keep their order unless they are delayed by a fault.
    var keepsOrder = true
    /// At a frequently passed site, one of this many passes ends the member; 0: none. Rare sites are a hundred times more likely to
    /// end it.
    var crashPerSite = 0
    /// More than a minority may be down at the same time.
    var mayLoseQuorum = false
    /// Duration of a log write with its sync.
    var syncTime: ClosedRange<Interval> = .microseconds(200)...Interval.milliseconds(2)
    var commitTime: ClosedRange<Interval> = .milliseconds(1)...Interval.milliseconds(10)
    /// Parts per million.
    var driftMax = 0
    var jumpMax = Interval.zero
    /// Sum of a member's jumps in one run.
    var jumpsMax = Interval.zero
    var condition: SteadyCondition?

    package init(_ kind: Kind, _ dice: inout Dice) {
        self.kind = kind
        if dice.happens(1, in: 4) {
            latency = .milliseconds(5)...Interval.milliseconds(dice.within(10...60).asInt64)
            clientLatency = .milliseconds(1)...Interval.milliseconds(20)
        }
        switch kind {
        case .calm: break
        case .slow: condition = .draw(&dice)
        case .slowCrashes:
            condition = .draw(&dice)
            addCrashes(&dice)
        case .network: addNetwork(&dice)
        case .crashes: addCrashes(&dice)
        case .disks: addDisks(&dice)
        case .clocks: addClocks(&dice)
        case .membership:
            addMembership(&dice)
            if dice.happens(1, in: 2) { addCrashes(&dice) }
            if dice.happens(1, in: 2) { addNetwork(&dice) }
        case .hostile:
            addNetwork(&dice)
            addCrashes(&dice)
            addDisks(&dice)
            addClocks(&dice)
            addMembership(&dice)
        case .spares:
            addCrashes(&dice)
            if dice.happens(1, in: 2) { addNetwork(&dice) }
            add(.memberAdded, every: 5...20, &dice)
            add(.slowDisk, every: 20...100, &dice)
            add(.leaderMoved, every: 5...60, &dice)
        case .sites, .takeover:
            if dice.happens(2, in: 3) { addCrashes(&dice) }
            if dice.happens(1, in: 2) { addNetwork(&dice) }
            add(.sitesCut, every: 10...60, &dice)
            add(.siteMoved, every: 5...40, &dice)
            guard kind == .takeover else { break }
            add(.siteLost, every: 15...60, &dice)
            add(.takeover, every: 1...10, &dice)
            add(.rejoin, every: 1...20, &dice)
        case .intruder:
            addNetwork(&dice)
            addCrashes(&dice)
            hasIntruder = true
            meanBetween.append((.intrusion, .milliseconds(dice.pick([100, 1000, 5000]))))
        }
    }

    /// Draws the kind of a run.
    package static func draw(_ dice: inout Dice) -> Profile {
        let kinds: [Kind] = [
            .calm, .network, .network, .crashes, .crashes, .crashes, .disks, .disks, .clocks, .membership, .membership, .hostile, .hostile,
        ]
        let kind = dice.pick(kinds)
        return Profile(kind, &dice)
    }

    private mutating func add(_ kind: FaultKind, every seconds: ClosedRange<Int>, _ dice: inout Dice) {
        meanBetween.append((kind, .seconds(dice.within(seconds).asInt64)))
    }

    private mutating func addNetwork(_ dice: inout Dice) {
        dropped = dice.pick([0, 10, 100, 1000, 5000])
        duplicated = dice.pick([0, 0, 100, 2000])
        delayed = dice.pick([0, 100, 2000])
        keepsOrder = dice.happens(1, in: 2)
        add(.partition, every: 20...120, &dice)
        add(.oneWayPartition, every: 30...200, &dice)
        add(.isolation, every: 30...200, &dice)
        if dice.happens(1, in: 2) { add(.brokenClientLink, every: 2...30, &dice) }
    }

    private mutating func addCrashes(_ dice: inout Dice) {
        add(.kill, every: 20...120, &dice)
        add(.powerLoss, every: 20...120, &dice)
        crashPerSite = dice.pick([0, 3_000, 10_000, 30_000])
        mayLoseQuorum = dice.happens(1, in: 2)
    }

    private mutating func addDisks(_ dice: inout Dice) {
        add(.slowDisk, every: 30...150, &dice)
        add(.stalledDisk, every: 30...150, &dice)
        if dice.happens(1, in: 2) { add(.fullDisk, every: 60...300, &dice) }
        if dice.happens(1, in: 3) { add(.lowDisk, every: 60...300, &dice) }
        add(.failedSync, every: 60...300, &dice)
        add(.powerLoss, every: 30...150, &dice)
        if dice.happens(1, in: 2) { add(.bitFlip, every: 100...400, &dice) }
        crashPerSite = dice.pick([0, 10_000, 30_000])
    }

    private mutating func addClocks(_ dice: inout Dice) {
        add(.pause, every: 15...100, &dice)
        add(.clockDrift, every: 20...100, &dice)
        add(.clockJump, every: 30...200, &dice)
        driftMax = dice.pick([100, 1000, 20_000, 100_000])
        jumpMax = .milliseconds(dice.pick([100, 1000, 5000, 20_000]))
        jumpsMax = jumpMax.scaled(by: 4)
    }

    private mutating func addMembership(_ dice: inout Dice) {
        add(.memberAdded, every: 30...100, &dice)
        add(.memberPromoted, every: 10...40, &dice)
        add(.memberRemoved, every: 60...200, &dice)
        if dice.happens(1, in: 2) { add(.memberReplaced, every: 100...300, &dice) }
        add(.leaderMoved, every: 20...100, &dice)
    }
}

extension Int {
    var asInt64: Int64 { Int64(self) }
}

/// The limits of one run.
struct RunLimits: Sendable {
    var replica = ReplicaConfiguration()
    var log = WALLimits()
    var founders: Int
    /// Members at the same time, at most.
    var membersMax: Int

    init(_ dice: inout Dice) {
        founders = dice.pick([1, 2, 3, 3, 3, 3, 3, 4, 5, 5, 7])
        membersMax = min(7, founders + 2)
        replica.tick = .milliseconds(dice.pick([100, 200, 250, 500]))
        replica.electionTicks = dice.within(5...12)
        replica.snapshotCount = UInt64(dice.skewed(5...4000))
        replica.catchUpEntries = UInt64(dice.skewed(1...2000))
        replica.commitInterval = .milliseconds(dice.pick([10, 100, 100, 1000, 3000]))
        // Simulated links and disks are slow, so that the longer times are those at which news is held often.
        replica.commitNewsWait = .microseconds(dice.pick([0, 400, 5000, 50_000]))
        replica.smallCommitInterval = .seconds(dice.pick([0, 1]))
        replica.sharedLogBytes = dice.pick([0, 2000, 1 << 20, 1 << 20])
        replica.commitOperations = dice.skewed(1...4096)
        replica.commitsInFlight = dice.within(1...3)
        // With the smallest batches, applying also waits for the database.
        if replica.commitOperations < 16 { (replica.appliedBytesMax, replica.overlayBytesMax) = (1 << 10, replica.commitOperations << 10) }
        // With a few more, the memory has little room for the entries that wait for the disk.
        if replica.commitOperations < 32 { (replica.backlogBytes, replica.freeMemory.fitsBacklog) = (1 << 10, { $0 < 4 << 10 }) }
        replica.progressInterval = .seconds(dice.pick([5, 30, 600]))
        replica.watchStreamBytes = dice.pick([1 << 10, 1 << 14, 1 << 20])
        replica.quotaBytes = 0
        replica.messageBytesMax = dice.skewed(64...(1 << 20))
        replica.inflightMessagesMax = dice.skewed(1...512)
        replica.preVote = !dice.happens(1, in: 6)
        replica.leaseCheckpointInterval = dice.happens(1, in: 3) ? .seconds(dice.pick([5, 30, 300])) : nil
        log.segmentBytes = dice.skewed(1 << 11...1 << 18)
        log.readWindowBytes = dice.skewed(1 << 9...1 << 16)
        log.segmentsKept = dice.within(1...5)
        log.snapshotsKept = dice.within(1...5)
        replica.answerBytesAtOnce = dice.pick([100, 1000, 4 << 20])
        replica.answerPartBytes = dice.skewed(20...2000)
        replica.watchRevisionsAtOnce = replica.answerBytesAtOnce / 200 % 32
        replica.tokenLifetime = .seconds(dice.pick([5, 30, 300]))
        replica.outcomeBytesMax = dice.pick([32, 3200, 8 << 20])
    }

    mutating func addSites(_ dice: inout Dice) {
        founders = dice.pick([1, 3, 3, 3, 3])
        replica.servesAsLearner = true
    }

    /// A member with tiny messages or batches could not keep up on a slow link or disk, so these limits get their default values.
    mutating func adapt(to condition: SteadyCondition, _ dice: inout Dice) {
        let defaults = ReplicaConfiguration()
        founders = dice.pick([3, 3, 5])
        replica.tick = condition.heartbeatInterval
        replica.electionTicks = SteadyCondition.electionTicks
        replica.preVote = defaults.preVote
        replica.messageBytesMax = defaults.messageBytesMax
        replica.inflightMessagesMax = defaults.inflightMessagesMax
        replica.commitOperations = defaults.commitOperations
        (replica.appliedBytesMax, replica.overlayBytesMax) = (defaults.appliedBytesMax, defaults.overlayBytesMax)
        replica.backlogBytes = defaults.backlogBytes
        replica.catchUpEntries = max(replica.catchUpEntries, 50)
        replica.snapshotCount = max(replica.snapshotCount, 50)
        replica.servesAsLearner = true
    }

    mutating func addSpares(_ dice: inout Dice) {
        founders = dice.pick([3, 3, 4, 5])
        membersMax = founders + 1
        replica.spareAfter = replica.electionTimeout.scaled(by: dice.within(2...6).asInt64)
        replica.servesAsLearner = true
        replica.handsOverWhenSlow = true
    }
}
