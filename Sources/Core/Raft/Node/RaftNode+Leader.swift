import EtcdBase

/// A leader's replication: Raft §5.3, §5.4.2.
extension RaftNode {
    mutating func handleAppendResponse(_ message: borrowing Message) {
        precondition(role == .leader)
        guard let position = membership.position(of: message.from) else { return }
        membership[position].noteAnswer()
        let held = message.reject ? message.rejectHint : message.index
        guard held <= log.lastIndex else { return refuse(message, .acknowledgesBeyondLog(index: held, last: log.lastIndex)) }
        if message.reject { return handleRejection(message, position) }
        let isNew = membership[position].acknowledge(message.index, isConfirmed: isStepConfirmed)
        switch membership[position].state {
        case .probe:
            // The match is now confirmed, even if it equals the assumed one.
            if isNew || membership[position].match == message.index { membership[position].becomeReplicate() }
        case .snapshot:
            if isNew && membership[position].match >= membership[position].pendingSnapshot { membership[position].becomeReplicate() }
        case .replicate: membership[position].inflight.remove(through: message.index)
        }
        guard isNew else { return }
        advanceCommit()
        finishTransferIfReady(position)
    }

    /// Skips whole terms backwards: the follower named its last entry whose term is not later than the requested one; the leader
    /// continues at its own last entry whose term is not later than that entry's.
    private mutating func handleRejection(_ message: borrowing Message, _ position: Int) {
        if isStepConfirmed, message.rejectHint == .zero, message.logTerm == .zero {
            if membership[position].beginAnew() { return }
            // All logs agree before their first entry. Only a member whose store is lost refuses there.
            if message.index == .zero, log.applied > .zero, membership[position].state != .snapshot { return sendSnapshot(position) }
        }
        let hint = message.logTerm == .zero ? message.rejectHint : log.lastIndex(atOrBefore: message.rejectHint, termAtMost: message.logTerm)
        guard membership[position].retreat(rejected: message.index, hint: hint, isConfirmed: isStepConfirmed) else { return }
        membership[position].needsAppend = true
    }

    mutating func handleHeartbeatResponse(_ message: borrowing Message) {
        precondition(role == .leader)
        guard let position = membership.position(of: message.from) else { return }
        membership[position].noteAnswer()
        if isStepConfirmed { take(message.memberReport, position) }
        membership[position].isProbeSent = false
        // The answers may have been lost. Freeing one slot allows another message, whose answer shows how far the follower is.
        if membership[position].inflight.isFull { membership[position].inflight.removeFirst() }
        if membership[position].confirmedMatch < log.lastIndex { membership[position].needsAppend = true }
        guard let round = reads.round(ofContext: message.context, term: term) else { return }
        membership[position].readAcknowledged = Swift.max(membership[position].readAcknowledged, round)
        confirmReads()
    }

    private mutating func take(_ report: MemberReport, _ position: Int) {
        membership[position].report = report
        if report.isDiskLow != hasFollowerLowOnDisk { hasFollowerLowOnDisk = membership.members.contains(where: \.report.isDiskLow) }
    }

    /// Raft §5.4.2: only entries of the leader's own term are committed by counting members; earlier entries are committed with
    /// them.
    mutating func advanceCommit() {
        guard role == .leader, !isBacklogFull else { return }
        let index = LogIndex(membership.reached(.match))
        #if PLANTED_BUGS
            if PlantedBug.isActive(.commitOlderTerm) { _ = log.commit(to: index) }
        #endif
        guard index > log.committed, log.term(at: index) == term else { return }
        _ = log.commit(to: index)
        assert(log.committed == index)
    }

    mutating func broadcastHeartbeat() {
        precondition(role == .leader)
        reads.asksAll = true
        heldByAll = membership.members.reduce(log.committed) { $1.id == id ? $0 : Swift.min($0, $1.confirmedMatch) }
        let context = reads.roundContext(term: term) ?? Bytes()
        for position in membership.members.indices where membership[position].id != id { sendHeartbeat(position, context: context) }
    }

    mutating func sendHeartbeat(_ position: Int, context: Bytes) {
        // Limited to what the follower itself has acknowledged (Raft §5.3), because a heartbeat doesn't check that the logs agree.
        let commit = Swift.min(membership[position].confirmedMatch, log.committed)
        let lacksEntries = membership[position].state == .snapshot || membership[position].next <= log.base.index
        let report = LeaderReport(
            lastFence: lastFence, heldByAll: heldByAll, missesAnswers: membership[position].silentTicks > Self.silentTicksMax,
            lacksEntries: lacksEntries)
        send(Message(.heartbeat, to: membership[position].id, term: term, commit: commit, context: context, detail: .leaderReport(report)))
    }

    /// Asks the member for a sign of life now, instead of at the next tick. Its answer repeats `context`, which must not be that of a read.
    package mutating func sendHeartbeat(to member: MemberID, context: Bytes) {
        guard role == .leader, member != id, let position = membership.position(of: member) else { return }
        sendHeartbeat(position, context: context)
    }

    // MARK: Sending entries

    /// Sends every follower what it may receive. Needed once per output, so that all proposals of a turn leave in one message.
    mutating func sendAppends() {
        precondition(role == .leader)
        var shared = SharedEntries()
        for position in membership.members.indices {
            while sendAppend(position, &shared) {}
        }
        sendsDeferred = false
    }

    /// Whether `sendDeferredAppends` would send anything.
    package var hasDeferredAppends: Bool { role == .leader && membership.members.indices.contains { isDeferred($0) && lacksAppend($0) } }

    package mutating func sendDeferredAppends() { sendsDeferred = hasDeferredAppends }

    func isDeferred(_ position: Int) -> Bool {
        membership[position].isLearner && membership[position].state == .replicate && deferredLearners.contains(membership[position].id)
    }

    func isAppendDue(_ position: Int) -> Bool { lacksAppend(position) && (sendsDeferred || !isDeferred(position)) }

    /// Whether the member may get an append, and lacks something.
    private func lacksAppend(_ position: Int) -> Bool {
        guard membership[position].id != id, !membership[position].isPaused else { return false }
        return mayGetEntries(position) || membership[position].needsAppend || membership[position].commitSent < log.committed
    }

    private func mayGetEntries(_ position: Int) -> Bool {
        membership[position].next <= log.lastIndex && membership[position].inflight.bytes < configuration.inflightBytesMax
    }

    /// The entries looked up last. Followers with the same `next` share one array.
    private struct SharedEntries {
        var next = LogIndex.zero
        var entries: [Entry] = []
        var dataBytes: Int = 0
    }

    /// A probe that fits into one packet is repeated with its entries, which saves a round trip if it was lost.
    private static let repeatedProbeBytesMax: Int = 1024

    /// True if there may be more to send.
    private mutating func sendAppend(_ position: Int, _ shared: inout SharedEntries) -> Bool {
        guard isAppendDue(position) else { return false }
        let next = membership[position].next
        let hasEntries = mayGetEntries(position)
        let previous = next.previous
        guard let previousTerm = log.term(at: previous) else {
            sendSnapshot(position)
            return false
        }
        let isEmpty: Bool = membership[position].isLargeProbeSent || !hasEntries
        if shared.next != next, !isEmpty {
            shared = SharedEntries(next: next, entries: log.entries(from: next, bytesMax: configuration.messageBytesMax))
            for entry in shared.entries { shared.dataBytes += entry.data.count }
        }
        let entries: [Entry] = isEmpty ? [] : shared.entries
        let last = LogIndex(previous.rawValue + UInt64(entries.count))
        let isNotice = !hasEntries && !membership[position].needsAppend && membership[position].state == .replicate
        var detail: Message.Detail = isNotice ? .commitNotice : .none
        if membership[position].needsChecksum, !isNotice {
            detail = log.checksum(upTo: previous).map(Message.Detail.checksumOfPrevious) ?? .none
            membership[position].needsChecksum = membership[position].state == .probe
        }
        send(
            Message(
                .append, to: membership[position].id, term: term, logTerm: previousTerm, index: previous, entries: entries,
                commit: log.committed, detail: detail))
        membership[position].needsAppend = false
        membership[position].commitSent = log.committed
        switch membership[position].state {
        case .probe:
            membership[position].isProbeSent = true
            let bytes: Int = entries.reduce(0) { $0 + $1.data.count + Entry.overheadBytes }
            if bytes > Self.repeatedProbeBytesMax { membership[position].isLargeProbeSent = true }
        case .replicate:
            guard hasEntries else { return false }
            membership[position].next = last.next
            membership[position].inflight.add(last, bytes: shared.dataBytes)
        case .snapshot: preconditionFailure("nothing is sent while a snapshot is under way")
        }
        return last < log.lastIndex
    }

    /// Raft §7. The metadata is the minimum that the follower needs; the caller attaches the snapshot that it has.
    private mutating func sendSnapshot(_ position: Int) {
        // A snapshot is expensive, so a member that doesn't answer gets none.
        guard membership[position].isRecentlyActive, let appliedTerm = log.term(at: log.applied) else { return }
        let metadata = SnapshotMetadata(index: log.applied, term: appliedTerm, confState: confState)
        membership[position].needsAppend = false
        membership[position].becomeSnapshot(log.applied)
        send(Message(.snapshot, to: membership[position].id, term: term, snapshot: Snapshot(metadata: metadata)))
    }

    /// Reports that the snapshot sent to `member` ends at `index`. That may be earlier than in its message, because members can
    /// share a snapshot. Requires the log to hold the entries after it.
    package mutating func snapshotChosen(_ member: MemberID, index: LogIndex) {
        guard role == .leader, let position = membership.position(of: member), membership[position].state == .snapshot else { return }
        precondition(index >= log.base.index)
        membership[position].becomeSnapshot(index)
    }

    /// A message to `member` could not be delivered.
    package mutating func reportUnreachable(_ member: MemberID) {
        guard role == .leader, let position = membership.position(of: member) else { return }
        if membership[position].confirmsReads { askAllForReads() }
        switch membership[position].state {
        // Messages that were sent without waiting for answers may be lost.
        case .replicate: membership[position].becomeProbe()
        case .probe, .snapshot: break
        }
    }

    /// Reports whether the snapshot for `member` was delivered. Must be called once for each snapshot message: nothing else is
    /// sent to the member before.
    package mutating func reportSnapshot(_ member: MemberID, delivered: Bool) {
        guard role == .leader, let position = membership.position(of: member) else { return }
        guard membership[position].state == .snapshot else { return }
        if delivered { membership[position].becomeProbe() } else { membership[position].snapshotFailed() }
        // Replication continues with the follower's own acknowledgement or its answer to the next heartbeat.
        membership[position].isProbeSent = true
    }
}
