import Auth
import EtcdBase
import MVCC
import Raft
import Safeguards
import StateMachine
import Storage
import StoreV2

/// Raft snapshots, each of which has a `.snap` file and a database.
struct SnapshotTracking {
    var own: OwnSnapshot
    var sending = SnapshotSendingState()
    var receiving = SnapshotReceivingState()

    init(index: LogIndex) { own = OwnSnapshot(index: index) }
}

/// The snapshot with which this member shortens its log: first the database takes everything up to its index, then the file is
/// written.
struct OwnSnapshot {
    /// Index of the newest snapshot that is on disk.
    var index: LogIndex
    /// What the log kept in memory after it.
    var logBytes = 0
    /// Of the state at the last one.
    var membershipVersion: UInt64 = 0
    /// The snapshot that waits for batch `batch`, then for the log thread.
    var underWay: (snapshot: RaftSnapshot, batch: CommitBatch.ID?)?
}

/// Databases on their way to members that have fallen behind the log.
///
/// ```
///   Raft asks ──▶ waits for the export ──▶ being sent ──snapshotSent──▶ reported to Raft, once
///                 (shared by all members      (at most one per member; a short
///                  that need it meanwhile)     file is kept until then)
/// ```
struct SnapshotSendingState {
    struct Export {
        var job: UInt64
        var snapshot: RaftSnapshot
        /// The v2 keys are left out of its text, because the target refuses them there.
        var isWithoutV2: Bool
        var targets: [Message]
    }

    /// The background thread is writing the file.
    var export: Export?
    /// The last file, as long as it is being sent to some member.
    var ready: (snapshot: RaftSnapshot, isWithoutV2: Bool, file: SnapshotFile)?
    var onTheWay: Set<MemberID> = []
    /// Members that have their database, and lack entries that have come since it was made.
    var catchingUp: [MemberID: CatchUp] = [:]

    struct CatchUp {
        /// What was applied here when the database had arrived.
        var goal: LogIndex
        /// The last entry that the member had when it was last looked at.
        var match: LogIndex
        /// Until when it has to have more.
        var until: Instant
    }
}

/// A snapshot from the leader that replaces this member's state. Raft accepts it when the leader's entries continue after it.
///
/// ```
///   snapshotReceived ─accepted by Raft─▶ .snap and record written ─▶ database imported and read ─▶ state replaced
/// ```
/// After a crash before the record is written, the member continues with its old log and database. After a later crash, the start finds
/// a database that is older than the log, and imports the leader's, which is still there. Until the state is replaced, this member
/// applies nothing. It frees its keys before it loads the leader's, so whatever needs keys waits meanwhile.
struct SnapshotReceivingState {
    struct Arrival {
        var snapshot: RaftSnapshot
        var file: SnapshotFile
        /// The write that makes it durable.
        var write: WriteNumber
    }

    /// The database of a message that Raft was given and has not accepted yet.
    var offered: (position: LogPosition, file: SnapshotFile)? { didSet { hasOffered = offered != nil } }
    /// Accepted by Raft, and not durable yet. A later snapshot replaces it, since the earlier state is not needed any more.
    var arrived: Arrival? { didSet { hasArrived = arrived != nil } }
    /// Whether there are these two. Each turn asks, and to compare them with nil would copy them.
    private(set) var (hasOffered, hasArrived) = (false, false)
    /// The background thread is importing it.
    var installing: (job: UInt64, snapshot: RaftSnapshot, hadV2Keys: Bool)?
    /// When the last one has replaced this member's.
    var installedAt: Instant = Instant(nanoseconds: .min)
    /// Set while this member has no state, because its database is lost.
    var replacesLost: LostDatabaseReminder?
    /// The jobs of long answers that have come back during the installation.
    var returnedJobs: [ClientStream] = []
}

// MARK: - Sending

extension Replica {
    mutating func sendSnapshot(_ message: Message, into effects: inout Effects) {
        let target = message.to
        guard let metadata = message.snapshot?.metadata, metadata.index == state.applied, state.applied >= state.consistentIndex,
            !snapshots.sending.onTheWay.contains(target)
        else {
            // The state is not at that entry because the log is being replayed, or a snapshot of an earlier term is still being sent. Raft
            // asks again.
            return raft.reportSnapshot(target, delivered: false)
        }
        // A member that refuses v2 keys and one that needs them get snapshots of their own.
        let isWithoutV2 = monitors.v2.answers[target] == false
        if let export = snapshots.sending.export, export.isWithoutV2 == isWithoutV2, isUsable(export.snapshot.index) {
            raft.snapshotChosen(target, index: export.snapshot.index)
            snapshots.sending.export?.targets.append(message)
        } else if let (snapshot, isWithout, file) = snapshots.sending.ready, isWithout == isWithoutV2, isUsable(snapshot.index) {
            raft.snapshotChosen(target, index: snapshot.index)
            send(snapshot, file, message, into: &effects)
        } else if snapshots.sending.export == nil {
            startExport(message, metadata, isWithoutV2: isWithoutV2, into: &effects)
        } else {
            raft.reportSnapshot(target, delivered: false)
        }
    }

    /// Whether the log has all entries after this index.
    private func isUsable(_ index: LogIndex) -> Bool { index.next >= raft.firstIndex }

    private mutating func startExport(
        _ message: Message, _ metadata: SnapshotMetadata, isWithoutV2: Bool, into effects: inout Effects
    ) {
        precondition(snapshots.sending.export == nil, "there is one export at a time")
        state.keepV2()
        let text = state.v2Snapshot(bytesMax: isWithoutV2 ? 0 : configuration.sentV2SnapshotBytesMax)
        if !text.hasKeys, !isWithoutV2, state.isV2TextNeeded, state.v2.hasClientData {
            effects.warnings.append(
                "the text of the v2 keys is longer than \(configuration.sentV2SnapshotBytesMax) bytes, and is left out of the snapshot for member "
                    + "\(message.to.hex). If that member runs upstream etcd, it lacks these keys, and should be replaced by etcd-swift")
        }
        let snapshot = RaftSnapshot(
            index: metadata.index, term: metadata.term, configuration: metadata.confState, data: text.bytes)
        // The export must find exactly what is applied.
        sealOpenBatch(into: &effects)
        let job = jobs.start(.exportForPeer(index: metadata.index, hasV2Keys: !text.hasKeys), waiter: nil, into: &effects)
        snapshots.sending.export = .init(job: job, snapshot: snapshot, isWithoutV2: isWithoutV2, targets: [message])
    }

    mutating func exportFinished(_ job: UInt64, _ result: JobResult, into effects: inout Effects) {
        guard let export = snapshots.sending.export, export.job == job else { return }
        precondition(!export.targets.isEmpty)
        snapshots.sending.export = nil
        guard case .snapshot(let file) = result else {
            for message in export.targets { raft.reportSnapshot(message.to, delivered: false) }
            return
        }
        for (number, message) in export.targets.enumerated() {
            // Raft asks again for the others.
            guard number == 0 || !file.isReadOnce else {
                raft.reportSnapshot(message.to, delivered: false)
                continue
            }
            send(export.snapshot, file, message, into: &effects)
        }
        if !snapshots.sending.onTheWay.isEmpty, !file.isReadOnce { snapshots.sending.ready = (export.snapshot, export.isWithoutV2, file) }
    }

    private mutating func send(_ snapshot: RaftSnapshot, _ file: SnapshotFile, _ message: Message, into effects: inout Effects) {
        guard raft.isLeader, raft.term == message.term, isUsable(snapshot.index) else {
            return raft.reportSnapshot(message.to, delivered: false)
        }
        var message = message
        message.snapshot = Snapshot(
            metadata: SnapshotMetadata(index: snapshot.index, term: snapshot.term, confState: snapshot.configuration),
            data: snapshot.data)
        assert(message.to != configuration.memberID && !snapshots.sending.onTheWay.contains(message.to))
        snapshots.sending.onTheWay.insert(message.to)
        effects.snapshots.append(SendSnapshotEffect(to: message.to, message: message, file: file))
    }

    mutating func snapshotSent(to member: MemberID, succeeded: Bool) {
        guard snapshots.sending.onTheWay.remove(member) != nil else { return }
        if snapshots.sending.onTheWay.isEmpty { snapshots.sending.ready = nil }
        if succeeded {
            snapshots.sending.catchingUp[member] = .init(
                goal: state.applied, match: raft.memberStatus(of: member)?.match ?? .zero, until: now + Self.logReleaseDelay)
        }
        raft.reportSnapshot(member, delivered: succeeded)
    }

    /// limits.tsv, "snapshot release delay".
    private static let logReleaseDelay = Interval.seconds(30)

    /// Whether a member needs the entries after its snapshot, or will need them when it has it. Without them it would need another snapshot, and one
    /// of a large database would never be enough: many entries come while it is sent and imported.
    mutating func isLogNeededForSnapshots() -> Bool {
        for (id, last) in snapshots.sending.catchingUp {
            guard raft.isLeader, let match = raft.memberStatus(of: id)?.match, match < last.goal, match > last.match || now < last.until else {
                snapshots.sending.catchingUp[id] = nil
                continue
            }
            if match > last.match { snapshots.sending.catchingUp[id] = .init(goal: last.goal, match: match, until: now + Self.logReleaseDelay) }
        }
        // From the database's size on, another snapshot is cheaper. A member that hangs while it gets one must not fill this one's memory.
        let bytesMax = min(max(configuration.catchUpBytes, Int(state.store.backend.sizeInUseBytes)), configuration.catchUpBytesMax)
        guard raft.isLeader, raft.logBytes <= bytesMax else { return false }
        return snapshots.sending.export != nil || !snapshots.sending.onTheWay.isEmpty || !snapshots.sending.catchingUp.isEmpty
    }
}

// MARK: - Receiving

extension Replica {
    /// While a leader's database replaces the old one, nothing is written and no job begins.
    var isInstalling: Bool { snapshots.receiving.installing != nil }

    /// Databases come by requests that anybody can send. So only the leader that this member follows can replace its state: that one's
    /// heartbeats arrive before, during and after the transfer. From another one it comes again.
    mutating func receive(_ message: Message, _ file: SnapshotFile, into effects: inout Effects) {
        precondition(message.kind == .snapshot)
        guard let position = message.snapshot?.metadata.position else { return }
        // On a slow link, the transfer itself can delay the heartbeats until this member has given up its leader.
        let lastLeader: MemberID = raft.leader == .zero && leadership.term == raft.term ? leadership.last : raft.leader
        guard lastLeader == message.from, raft.term == message.term else {
            return warnOfPeer("ignored a database from member \(message.from.hex), which this member does not follow", into: &effects)
        }
        guard !snapshots.receiving.hasOffered else {
            // It cannot be known which of the two is the leader's. If neither counts, it sends another.
            raft.forgetOfferedSnapshot()
            return warnOfPeer(
                "ignored two databases that both claim to come from member \(message.from.hex): one of them may come from a different sender",
                into: &effects)
        }
        snapshots.receiving.offered = (position, file)
        raft.step(message, isConfirmed: false)
    }

    /// The leader's next append confirms a database by continuing after entries that this member lacks. It also does that after a stranger has
    /// dialled the leader in this member's name, and got the entries between. Then the database may be the stranger's.
    mutating func appendsBegin(from member: MemberID) {
        // If Raft waits for no confirmation, it may have got it earlier in this turn. Then `restore` is about to take the file.
        guard member == raft.leader, raft.offeredSnapshot != nil else { return }
        raft.forgetOfferedSnapshot()
        forgetOffered()
    }

    /// Lets the database go when Raft does not wait for its leader's confirmation any more.
    mutating func forgetOffered() {
        guard snapshots.receiving.hasOffered, snapshots.receiving.offered?.position != raft.offeredSnapshot else { return }
        snapshots.receiving.offered = nil
    }

    /// Raft has accepted a snapshot. It is installed once it is durable.
    mutating func restore(_ snapshot: Snapshot, _ write: LogWrite, _ entries: [Entry], into effects: inout Effects) {
        let taken = RaftSnapshot(snapshot)
        guard let (position, file) = snapshots.receiving.offered.take(), position == snapshot.metadata.position else {
            preconditionFailure("Raft took a snapshot at \(taken.index) that never came")
        }
        snapshots.receiving.arrived = .init(snapshot: taken, file: file, write: write.number)
        // This member's own snapshot would have an earlier state.
        snapshots.own.underWay = nil
        guard var state = write.hardState else { preconditionFailure("a snapshot from the leader raises the commit index") }
        state.commit = taken.index
        effects.log.append(.restore(taken, database: file, state))
        effects.log.append(.append(write, entries: entries))
    }

    mutating func installIfDurable(through number: WriteNumber, into effects: inout Effects) {
        guard snapshots.receiving.hasArrived, let arrival = snapshots.receiving.arrived, arrival.write <= number else { return }
        startInstallation(into: &effects)
    }

    private mutating func startInstallation(into effects: inout Effects) {
        guard !isInstalling, snapshots.receiving.hasArrived, let arrival = snapshots.receiving.arrived, arrival.write <= raft.durableWrite else {
            return
        }
        precondition(arrival.snapshot.index > state.applied, "Raft accepts only snapshots that are ahead of this member")
        snapshots.receiving.arrived = nil
        var settings: ReplicatedState.Configuration = configuration.state
        settings.keepsBbolt = rollback.isKept
        let loader = DatabaseLoader(configuration: settings, snapshot: arrival.snapshot, hashSeed: random.next(), now: now)
        let job = jobs.start(.install(file: arrival.file, index: arrival.snapshot.index, loader), waiter: nil, into: &effects)
        snapshots.receiving.installing = (job, arrival.snapshot, state.v2.hasClientData)
        state.unloadKeys()
    }

    /// Whether the request has to wait during an installation. Reads behind a barrier wait there, and a watch only falls behind.
    func needsKeys(_ method: RequestMethod) -> Bool {
        switch method {
        case .put, .range, .rangeStream, .txn, .deleteRange, .children, .search, .top, .v2: true
        // A user needs permissions for the lease's keys.
        case .leaseKeepAlive, .leaseTimeToLive: state.auth.isEnabled
        default: false
        }
    }

    mutating func installationFinished(_ job: UInt64, _ result: JobResult, into effects: inout Effects) {
        guard let (installing, snapshot, hadV2Keys) = snapshots.receiving.installing, installing == job else { return }
        switch result {
        case .installed(let database):
            // With the old database its fault would go, and this turn may have read from it.
            guard !state.store.backend.isDamaged, let newer = database.take() else { return }
            replace(by: newer, snapshot)
            forgetFences(into: &effects)
            if hadV2Keys, !state.v2.hasClientData {
                effects.warnings.append(
                    "the leader's snapshot has no keys of the v2 API, and this member has lost its own v2 keys: the leader runs upstream etcd 3.6 "
                        + "or later. Replace this member once the leader is a member that has the keys (`etcdctl move-leader`)")
            }
        case .failed(let reason):
            effects.fatal = "the leader's database at log index \(snapshot.index) could not be installed: \(reason)"
            return
        case .compacted, .hash, .snapshot, .defragmented:
            preconditionFailure("an installation ended with the result of another job")
        }
        (snapshots.receiving.installing, snapshots.receiving.installedAt) = (nil, now)
        snapshots.receiving.replacesLost = nil
        raft.snapshotApplied(snapshot.index)
        // A compaction that the leader had not finished is completed here, and answered then.
        if !state.store.needsCompactionTurn { answerCompactions(through: state.store.compactRevision, into: &effects) }
        startInstallation(into: &effects)
        for call in exchange(&snapshots.receiving.returnedJobs, with: []) { jobReturned(of: call, into: &effects) }
        endWaits(for: .installation, into: &effects)
        endWaits(for: .keys, into: &effects)
    }

    private mutating func replace(by newer: consuming ReplicatedState, _ snapshot: RaftSnapshot) {
        precondition(!raft.isLeader && newer.applied == snapshot.index)
        state.replace(by: newer)
        // The new state has the settings from the start of the installation.
        updateStateConfiguration()
        quotas.rebuild(from: state.store, now: now)
        jobs.storeReplaced()
        commits.inFlight = 0
        snapshots.own.index = max(snapshots.own.index, snapshot.index)
        watches.hub.stamp = stamp
        watches.hub.restored(revision: state.store.currentRevision)
        counted.snapshotsInstalled += 1
    }
}

extension RaftSnapshot {
    init(_ received: Snapshot) {
        self.init(
            index: received.metadata.index, term: received.metadata.term, configuration: received.metadata.confState,
            data: received.data)
    }
}
