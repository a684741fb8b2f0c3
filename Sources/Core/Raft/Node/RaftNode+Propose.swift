import EtcdBase

/// The result of a proposal.
package enum Proposed: Equatable, Sendable {
    /// This member leads: the batch's entries start at index `first` and have the term `term`. If an entry with another term is
    /// applied at such an index later, it has replaced the proposal.
    case appended(first: LogIndex, term: Term)
    /// Sent to the leader. The message may be lost; the proposal has succeeded when its entry is handed out to be applied.
    case forwarded(to: MemberID)
}

extension RaftNode {
    package mutating func propose(_ data: Bytes) throws(RaftError) -> Proposed {
        switch role {
        case .leader:
            try checkRoom(bytes: data.count)
            let first = log.lastIndex.next
            append(kind: .normal, data: data)
            return .appended(first: first, term: term)
        case .follower, .preCandidate, .candidate: return try forward([Entry(term: .zero, index: .zero, data: data)])
        }
    }

    /// Proposes all of the batch, or nothing if it throws. O(1) per entry; the data is shared, not copied.
    package mutating func propose(batch: [Bytes]) throws(RaftError) -> Proposed {
        switch role {
        case .leader:
            var bytes = 0
            for data in batch { bytes += data.count }
            try checkRoom(bytes: bytes)
            let first = log.lastIndex.next
            log.reserve(batch.count)
            var index = first
            for data in batch {
                log.append(Entry(term: term, index: index, data: data))
                index = index.next
            }
            return .appended(first: first, term: term)
        case .follower, .preCandidate, .candidate:
            return try forward(batch.map { Entry(term: .zero, index: .zero, data: $0) })
        }
    }

    /// Proposes a membership change: `data` is the encoded raftpb.ConfChange (`.configurationChange`) or ConfChangeV2. One at a
    /// time (Raft thesis §4.1): the next is refused until this one is applied and a joint configuration is left. `fence`: a follower sends it as a fenced
    /// proposal, which requires `leaderKeepsFences`.
    package mutating func propose(configurationChange data: Bytes, kind: EntryKind, after fence: LogIndex? = nil) throws(RaftError) -> Proposed {
        let change = try ConfigurationChange(decoding: data, kind: kind)
        switch role {
        case .leader:
            try checkRoom(bytes: 0)
            try checkConfigurationChange(change)
            let index = log.lastIndex.next
            append(kind: kind, data: data)
            pendingChange = index
            return .appended(first: index, term: term)
        case .follower, .preCandidate, .candidate: return try forward([Entry(term: .zero, index: .zero, kind: kind, data: data)], after: fence)
        }
    }

    /// Checks that the leader accepts proposals, and `bytes` more of them.
    private func checkRoom(bytes: Int) throws(RaftError) {
        precondition(role == .leader)
        guard membership.position(of: id) != nil else { throw .notMember }
        guard transferee == .zero else { throw .leadershipTransferInProgress(to: transferee) }
        guard !isTakingOver else { throw .leadershipTransferInProgress(to: id) }
        // Entries without data always pass: a new leader's first entry and the entry that leaves a joint configuration must not
        // be blocked.
        let total = log.uncommittedBytes + bytes
        guard bytes == 0 || log.uncommittedBytes == 0 || total <= configuration.uncommittedBytesMax else {
            throw .uncommittedSizeLimit(bytes: total, max: configuration.uncommittedBytesMax)
        }
    }

    private func checkConfigurationChange(_ change: ConfigurationChange) throws(RaftError) {
        #if PLANTED_BUGS
            if PlantedBug.isActive(.twoChangesAtOnce), pendingChange > log.applied { return }
        #endif
        guard pendingChange <= log.applied else { throw .configurationChangePending(at: pendingChange) }
        guard !change.isTakeover else { throw .invalidConfigurationChange("a takeover cannot be proposed") }
        let isJoint = membership.isJoint
        if isJoint && !change.changes.isEmpty { throw .configurationIsJoint }
        if !isJoint && change.changes.isEmpty { throw .configurationIsNotJoint }
        guard membership.uncounted == .zero || change.keepsInEveryQuorum(id) else {
            throw .invalidConfigurationChange("member \(newcomer.hex) has not started")
        }
    }

    /// `index`: makes it a fenced proposal.
    mutating func forward(_ entries: [Entry], after index: LogIndex? = nil) throws(RaftError) -> Proposed {
        guard leader != .zero else { throw .noLeader }
        precondition(leader != id)
        var start = 0
        while start < entries.count {
            var end = start
            var bytes = 0
            while end < entries.count, end == start || bytes + entries[end].data.count + Entry.overheadBytes <= configuration.messageBytesMax {
                bytes += entries[end].data.count + Entry.overheadBytes
                end += 1
            }
            var message = Message(.proposal, to: leader, entries: Array(entries[start..<end]))
            if let index { (message.term, message.detail) = (term, .fenced(after: index)) }
            send(message)
            start = end
        }
        return .forwarded(to: leader)
    }

    /// Handles a proposal from another member. It is held while no leader accepts it. A fenced one is never passed on.
    mutating func handleProposal(_ message: borrowing Message) {
        if case .fenced(let index) = message.detail, !isWithinFence(after: index, in: message.term) { return }
        switch role {
        case .follower: if leader == .zero { held.add(message, ticks: heldTicks) } else { relay(message) }
        case .preCandidate, .candidate: held.add(message, ticks: heldTicks)
        case .leader:
            var bytes = 0
            for entry in message.entries { bytes += entry.data.count }
            do throws(RaftError) { try checkRoom(bytes: bytes) } catch {
                if case .leadershipTransferInProgress = error { held.add(message, ticks: heldTicks) }
                return
            }
            for entry in message.entries { appendForwarded(entry) }
            #if PLANTED_BUGS
                if PlantedBug.isActive(.forwardTwice) { for entry in message.entries where entry.kind == .normal { appendForwarded(entry) } }
            #endif
        }
    }

    /// Longer than a transfer or an election takes, shorter than a proposer's timeout.
    private var heldTicks: Int { 4 * configuration.electionTicks }

    /// Handles the held proposals as soon as a leader accepts them.
    mutating func releaseHeld() {
        guard !held.isEmpty else { return }
        switch role {
        case .leader: if transferee != .zero || isTakingOver { return }
        case .follower: if leader == .zero { return }
        case .preCandidate, .candidate: return
        }
        for message in held.takeAll() { handleProposal(message) }
    }

    /// A membership change that can't be accepted becomes an empty entry, as in etcd.
    private mutating func appendForwarded(_ entry: borrowing Entry) {
        switch entry.kind {
        case .normal: append(kind: .normal, data: entry.data)
        case .configurationChange, .configurationChangeV2:
            do throws(RaftError) {
                try checkConfigurationChange(try ConfigurationChange(decoding: entry.data, kind: entry.kind))
            } catch {
                return append(kind: .normal, data: Bytes())
            }
            append(kind: entry.kind, data: entry.data)
            pendingChange = log.lastIndex
        }
    }
}
