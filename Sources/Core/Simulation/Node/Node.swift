import EtcdBase
import Histories
import Membership
import Raft
import Replica
import Storage

/// One machine: its disks and its clock, which persist, and the process of a member on it, which can end and start again.
///
/// It does for a `Replica` what the member's threads do: a replica thread that takes an inbox and carries out effects
/// (`Node+Turn`), a log thread (`Node+Log`), a background thread (`Node+Background`), and the start (`Node+Start`). There is a
/// `FaultSite` between any two effects.
final class Node {
    enum Condition: Equatable {
        /// No process; it will be started.
        case down
        case up
        /// It reported that it cannot start, or it must not be started again.
        case out(String)
        /// Removed from the cluster, and stopped.
        case removed
    }

    let slot: Int
    let name: String
    unowned let world: World
    var disk = VirtualDisk()
    var database = VirtualDatabase()
    var clock: VirtualClock
    var jumped = Interval.zero
    var dice: Dice
    var configuration: ReplicaConfiguration
    let limits: WALLimits
    /// The founding members; nil for a member that joins later.
    var founders: [MemberRecord]?
    /// The members of the cluster that it joins, which only its first process knows.
    var remotes: [MemberRecord] = []
    var memberID: MemberID
    var clusterID: ClusterID
    var peerURL: String { "http://\(name):2380" }
    var clientURL: String { "http://\(name):2379" }

    /// The cluster has agreed to remove it.
    var isLeaving = false
    /// The log and the database finish nothing, whichever process uses them.
    var isDiskStalled = false
    /// Its own is on its disk; those of the others are learnt by each process.
    var origin: Origin?
    /// What this process has been told by the others.
    var histories: [MemberID: MemberHistory] = [:]
    /// An operator has restored it from another snapshot than the other founders.
    var isMismatched = false

    /// Since when it has known that it is shut out. `isToldOfTakeover`: the message that says so waits for its next turn.
    var shutOutAt: Instant?
    var isToldOfTakeover: Bool = false

    // The process.
    var condition = Condition.down
    /// Counts the processes; events of an earlier one are ignored.
    var epoch: UInt32 = 0
    var replica: Replica?
    var effects = Effects(loops: 2)
    var isPaused = false
    var pausedAt = Instant(nanoseconds: 0)
    var inbox: [Replica.Input] = []
    var arrived: [Message] = []
    var requests: [[PendingRequest]] = [[], []]
    var deliveredBytes = [0, 0]
    var isTurnDue = false
    var wakeAt: Instant?
    /// The last sync of the log that the replica has not been told of, and when it is told next.
    var syncTime: Interval?
    var nextSyncReport = Instant(nanoseconds: 0)
    var status = ReplicaStatus()
    var peers = PeerList()
    var knownPeers: Set<MemberID> = []
    var removedPeers: Set<MemberID> = []
    /// By slot: the process of that member to which there is a link; 0 if there is none.
    var linked: [UInt32] = []
    /// The last applied entry that was reported to the observer.
    var reportedApplied = LogIndex.zero
    var peerCalls: [UInt64: IncomingCall] = [:]
    /// Calls of this member that wait for an answer.
    var openCalls: Set<UInt64> = []

    var log: VirtualLog?
    var logThread = LogThreadState()
    var background = BackgroundState()
    /// The term in which it led after its last turn, nil if it did not, and the commit index that it knew then.
    var commitment = (leads: Term?.none, index: LogIndex.zero)
    /// What is durable in the log: the term of each entry after `base`.
    var durable = DurableLog()
    /// What the last process was writing when it ended. The next one finds as many of these entries as reached the disk, in
    /// order.
    var unsynced: [(LogIndex, Term)] = []
    /// The durable term and vote.
    var durableState = HardState()
    /// Index of an installed database that the replica has not adopted yet.
    var installing: LogIndex?
    /// Answers of which parts are still to come, with their whole lengths.
    var longAnswers: [UInt64: (bytes: [UInt8], length: Int)] = [:]
    /// Watch streams that clients have open, oldest first.
    var streams: [UInt64] = []

    /// What the clients' loop has to say about their calls in the next turn.
    var signals: [FlowSignal] = []

    struct PendingRequest {
        var ticket: UInt64
        var method: RequestMethod
        var bytes: Bytes
        /// Nil for what members ask each other.
        var user: ClientIdentity?
    }

    /// A call of another member that the replica must answer.
    struct IncomingCall {
        var from: Int
        var id: UInt64
        var epoch: UInt32
    }

    init(_ world: World, slot: Int, name: String, configuration: ReplicaConfiguration, limits: WALLimits, seed: UInt64) {
        self.world = world
        self.slot = slot
        self.name = name
        self.configuration = configuration
        self.limits = limits
        self.configuration.name = name
        memberID = .zero
        clusterID = .zero
        dice = Dice(seed: seed)
        clock = VirtualClock(showing: Instant(nanoseconds: 0))
        // Each machine was switched on at a different time.
        clock.jump(by: .milliseconds(dice.below(1 << 40).asInt64), at: Instant(nanoseconds: 0))
        self.configuration.clientURLs = [clientURL]
    }

    var isRunning: Bool { condition == .up && !isPaused }
    var localTime: Instant { clock.reading(at: world.now) }

    /// Counts the site, and throws if the process ends there.
    func passes(_ site: FaultSite) throws(Stop) { if world.endsAt(site, self) { throw .crash } }

    /// Adds a line to the readable history; costs nothing unless it is recorded.
    func note(_ text: @autoclosure () -> String) { if world.trace.isRecording { world.trace.record(slot, world.now, text()) } }

    // MARK: The end of a process

    /// Ends the process. `power`: the machine loses power too.
    func end(power: Bool) {
        guard condition == .up else { return }
        condition = .down
        epoch += 1
        replica = nil
        effects = Effects(loops: 2)
        (isPaused, isToldOfTakeover) = (false, false)
        inbox = []
        arrived = []
        requests = [[], []]
        signals = []
        deliveredBytes = [0, 0]
        longAnswers = [:]
        isTurnDue = false
        wakeAt = nil
        status = ReplicaStatus()
        peers = PeerList()
        knownPeers = []
        removedPeers = []
        peerCalls = [:]
        openCalls = []
        streams = []
        linked = [UInt32](repeating: 0, count: linked.count)
        installing = nil
        log = nil
        unsynced += logThread.group.appended
        logThread = LogThreadState()
        background = BackgroundState()
        if power {
            disk.losePower(&dice)
            database.losePower(&dice)
        } else {
            world.portClosed(self)
        }
        world.ended(self)
    }

    /// Ends the process for the given reason.
    func handle(_ stop: Stop) {
        switch stop {
        case .crash:
            let power = dice.happens(1, in: 2)
            note(power ? "loses power" : "is killed")
            end(power: power)
        case .diskFull:
            note("stops: no space left on the device")
            end(power: false)
        case .failure(let text):
            note("stops: \(text)")
            end(power: false)
            world.refused(self, text)
        }
    }
}
