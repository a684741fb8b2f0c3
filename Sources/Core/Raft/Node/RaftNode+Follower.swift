import EtcdBase

/// A follower's handling of its leader's messages: Raft §5.3 (append), §7 (snapshots).
extension RaftNode {
    mutating func handleAppend(_ message: borrowing Message) {
        precondition(role == .follower)
        guard areConsecutive(message) else { return refuse(message, .entriesNotConsecutive) }
        // A later append of this leader may continue after the difference, and would then look right.
        if difference?.term != term, let index = differenceWithSameTerm(message) {
            guard isStepConfirmed else { return refuse(message, .otherEntryOfSameTerm(at: index)) }
            difference = LogPosition(index: index, term: term)
        }
        if let difference, difference.term == term { return refuse(message, .otherEntryOfSameTerm(at: difference.index)) }
        // An append may be what confirms a snapshot, which replaces the backlog.
        if isBacklogFull, offered == nil { return declineAppend(message) }
        if message.index < log.committed {
            if let index = conflictWithCommitted(message) {
                refuse(message, .conflictWithCommitted(at: index, commit: log.committed))
                // A leader whose log is shorter learns from this that it lacks committed entries.
                return send(Message(.appendResponse, to: message.from, term: term, index: message.index, reject: true, rejectHint: log.committed))
            }
            // The message is outdated: the logs agree up to the commit index in any case.
            if message.isCommitNotice { return }
            return send(Message(.appendResponse, to: message.from, term: term, index: log.committed), afterLog: true)
        }
        // The log alone does not give a member its store back: it refuses even the first entries, and so asks for a snapshot.
        if needsSnapshot, message.index == .zero { return rejectAppend(message) }
        if log.term(at: message.index) != message.logTerm {
            guard restoreOffered(neededBy: message) else { return rejectAppend(message) }
            guard message.index == log.committed else {
                return send(Message(.appendResponse, to: message.from, term: term, index: log.committed), afterLog: true)
            }
        }
        guard appendEntries(message) else { return }
        // A leader sends no entries while it waits for a member to take a snapshot.
        offered = nil
        let lastNew = LogIndex(message.index.rawValue + UInt64(message.entries.count))
        // Raft §5.3: an entry is committed only as far as this message shows that the logs agree.
        _ = log.commit(to: Swift.min(message.commit, lastNew))
        if !message.isCommitNotice { send(Message(.appendResponse, to: message.from, term: term, index: lastNew), afterLog: true) }
        assert(log.lastIndex >= lastNew)
    }

    /// Where an append that begins before the commit index differs from what is committed here, if it does. By Log Matching (Raft §5.3) the last
    /// entry that both have decides.
    private func conflictWithCommitted(_ message: borrowing Message) -> LogIndex? {
        let count = Int(Swift.min(UInt64(message.entries.count), log.committed.rawValue - message.index.rawValue))
        let (index, term) = count == 0 ? (message.index, message.logTerm) : (message.entries[count - 1].index, message.entries[count - 1].term)
        return log.term(at: index).map { $0 != term } == true ? index : nil
    }

    private func areConsecutive(_ message: borrowing Message) -> Bool {
        var position = LogPosition(index: message.index, term: message.logTerm)
        guard position.index.rawValue <= UInt64.max - UInt64(message.entries.count) else { return false }
        for entry in message.entries {
            guard entry.index == position.index.next, entry.term >= position.term, entry.term <= message.term else { return false }
            position = LogPosition(index: entry.index, term: entry.term)
        }
        return true
    }

    /// Raft §5.3: skips entries that the log has, and replaces the log from the first entry with another term on. Returns false
    /// if that entry was committed.
    private mutating func appendEntries(_ message: borrowing Message) -> Bool {
        let entries = message.entries
        var position = 0
        while position < entries.count, log.term(at: entries[position].index) == entries[position].term { position += 1 }
        #if PLANTED_BUGS
            if PlantedBug.isActive(.truncateOnOldAppend), let last = entries.last, last.index >= log.committed, last.index < log.lastIndex {
                log.truncate(after: last.index)
            }
        #endif
        guard position < entries.count else { return true }
        let first = entries[position].index
        guard first > log.committed else {
            refuse(message, .conflictWithCommitted(at: first, commit: log.committed))
            return false
        }
        if first <= log.lastIndex { log.truncate(after: first.previous) }
        log.reserve(entries.count - position)
        while position < entries.count {
            log.append(entries[position])
            position += 1
        }
        return true
    }

    /// Suggests where the logs may agree: at the last entry whose term is not later than the requested one.
    private mutating func rejectAppend(_ message: borrowing Message) {
        if needsSnapshot {
            // An official leader that has its whole log answers each refusal at once with the same entries, up to 1 MB.
            guard refusalsInTick < Self.refusalsInTickMax else { return }
            refusalsInTick += 1
        }
        let hint = log.lastIndex(atOrBefore: Swift.min(message.index, log.lastIndex), termAtMost: message.logTerm)
        send(
            Message(
                .appendResponse, to: message.from, term: term, logTerm: log.term(at: hint) ?? .zero, index: message.index, reject: true,
                rejectHint: hint))
    }

    mutating func handleHeartbeat(_ message: borrowing Message) {
        precondition(role == .follower)
        if isStepConfirmed { heartbeatTicksLeft = 0 }
        if isStepConfirmed, let report = message.leaderReport { (lastFencedTerm, heldByAll) = (term, report.heldByAll) }
        #if PLANTED_BUGS
            if PlantedBug.isActive(.commitBeyondLogBelieved), message.commit > log.lastIndex { _ = log.commit(to: log.lastIndex) }
        #endif
        // A leader's heartbeat never commits more than this member acknowledged.
        guard message.commit <= log.lastIndex else {
            if needsSnapshot {
                // While nothing is written, no append comes that could be refused.
                return send(Message(.appendResponse, to: message.from, term: term, index: message.commit, reject: true))
            }
            return refuse(message, .commitBeyondLog(commit: message.commit, last: log.lastIndex))
        }
        _ = log.commit(to: message.commit)
        answerHeartbeat(of: message.from, context: message.context)
    }

    /// The leader is told at once: the disk may be full before its next heartbeat.
    package mutating func reportDisk(isLow: Bool) {
        report.isDiskLow = isLow
        if role == .follower, leader != .zero, lastFencedTerm == term { answerHeartbeat(of: leader, context: Bytes()) }
    }

    private mutating func answerHeartbeat(of leader: MemberID, context: Bytes) {
        send(Message(.heartbeatResponse, to: leader, term: term, context: context, detail: lastFencedTerm == term ? .memberReport(report) : .none))
    }

    mutating func handleSnapshot(_ message: borrowing Message) {
        precondition(role == .follower)
        guard let snapshot = message.snapshot, snapshot.metadata.index != .zero else { return refuse(message, .snapshotMissing) }
        let position = snapshot.metadata.position
        if position.index > log.committed {
            #if PLANTED_BUGS
                if PlantedBug.isActive(.databaseOfStrangerTaken), isValid(snapshot, message) { return restore(snapshot) }
            #endif
            if !isStepConfirmed { return offer(snapshot, message) }
            if log.term(at: position.index) == position.term {
                // The log already has these entries; the snapshot only shows that they are committed.
                _ = log.commit(to: position.index)
            } else {
                guard isValid(snapshot, message) else { return }
                restore(snapshot)
            }
        }
        send(Message(.appendResponse, to: message.from, term: term, index: log.committed), afterLog: true)
    }

    private mutating func isValid(_ snapshot: Snapshot, _ message: borrowing Message) -> Bool {
        let confState = snapshot.metadata.confState
        if let contradiction = confState.contradiction {
            refuse(message, .snapshotConfigurationInvalid(contradiction))
            return false
        }
        guard confState.contains(id) else {
            refuse(message, .notInSnapshot)
            return false
        }
        if let retained, retained.suffix(after: snapshot.metadata.position) == nil {
            refuse(message, .snapshotTooOld(snapshot.metadata.index, acknowledged: retained.last.index))
            return false
        }
        return true
    }

    // MARK: Snapshots that anybody may have sent

    /// Keeps the snapshot until the leader confirms it, which the answer asks for. When the leader has delivered a snapshot, its next append continues after
    /// it, or after the last one that an official leader has stored. A leader whose entries continue this member's log has sent none, and the
    /// snapshot is forgotten: a stranger cannot replace the state of a member that keeps up.
    private mutating func offer(_ snapshot: Snapshot, _ message: borrowing Message) {
        guard isValid(snapshot, message) else { return }
        if log.term(at: snapshot.metadata.index) != snapshot.metadata.term { offered = (snapshot, 4 * configuration.electionTicks) }
        // An acknowledgement of this member's own log would make the leader send a snapshot again.
        answerHeartbeat(of: message.from, context: Bytes())
    }

    /// The position of the snapshot that waits for its leader's confirmation.
    package var offeredSnapshot: LogPosition? { offered?.snapshot.metadata.position }

    package mutating func forgetOfferedSnapshot() { offered = nil }

    mutating func tickOffered() {
        guard let (snapshot, ticks) = offered else { return }
        offered = ticks > 1 ? (snapshot, ticks - 1) : nil
    }

    /// `message`: an append after an entry that this member does not have.
    private mutating func restoreOffered(neededBy message: borrowing Message) -> Bool {
        guard let snapshot = offered?.snapshot, snapshot.metadata.index > log.committed, snapshot.metadata.index >= message.index,
            // A snapshot holds committed entries only.
            snapshot.metadata.index <= message.commit,
            snapshot.metadata.index > message.index || snapshot.metadata.term == message.logTerm
        else { return false }
        offered = nil
        restore(snapshot)
        return true
    }

    private mutating func restore(_ snapshot: Snapshot) {
        log.restore(snapshot, before: retained?.suffix(after: snapshot.metadata.position) ?? [])
        retained = nil
        newcomer = .zero
        membership = ProgressTracker(
            snapshot.metadata.confState, lastIndex: log.lastIndex, inflightMax: configuration.inflightMessagesMax)
        assert(log.committed == snapshot.metadata.index)
    }

    /// Reports that the snapshot at `index` is installed in the store, so that later entries may be applied. If a second snapshot
    /// arrived meanwhile, entries wait until that one is installed.
    package mutating func snapshotApplied(_ index: LogIndex) { log.snapshotApplied(index) }
}
