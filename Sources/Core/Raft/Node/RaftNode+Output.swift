import EtcdBase

/// The output of a node: what the caller must do, and in which order.
extension RaftNode {
    /// Queues a message. `afterLog`: the message refers to entries that must be durable on this member before it leaves.
    mutating func send(_ message: consuming Message, afterLog: Bool = false) {
        if message.from == .zero { message.from = id }
        assert(message.to != id && message.to != .zero)
        messages.append(OutgoingMessage(message: message, after: afterLog ? .zero : nil))
    }

    /// Reports that everything up to write `number` is durable.
    package mutating func persisted(through number: WriteNumber) {
        log.persisted(through: number)
        guard role == .leader else { return }
        noteOwnProgress()
        advanceCommit()
    }

    /// While this is true, outputs have no entries to apply. All else goes on.
    package mutating func holdApplying(_ isHeld: Bool) { log.isApplyingHeld = isHeld }

    /// For a caller that has applied only the first entries of an output, and has reported those. A later output has the rest.
    package mutating func takeBackUnapplied() { log.takeBackUnapplied() }

    /// Fills `output` with what is to be done since the last call. The comment of `RaftNode` says what the caller does with it. A
    /// call with nothing new is harmless.
    package mutating func takeOutput(into output: inout RaftOutput) {
        output.clear()
        guard hasOutput else { return }
        releaseHeld()
        sendReads()
        if role == .leader { sendAppends() }
        takeWrite(into: &output)
        takeMessages(into: &output)
        let (first, last) = log.takeToApply(bytesMax: configuration.appliedBytesMax)
        output.firstToApply = first
        output.lastToApply = last
        swap(&output.readStates, &readStates)
        swap(&output.refusals, &refusals)
        if softState != softStateTaken {
            softStateTaken = softState
            output.softState = softState
        }
        ticked = false
        assert(messages.isEmpty && readStates.isEmpty && refusals.isEmpty)
    }

    /// Whether anything is to be done. Callers ask until there is nothing, so that most outputs would be empty.
    private var hasOutput: Bool {
        if ticked || log.hasOutput || !messages.isEmpty || !readStates.isEmpty || !refusals.isEmpty { return true }
        if !held.isEmpty || !reads.waiting.isEmpty || softState != softStateTaken || hasUnwrittenVote { return true }
        return role == .leader && membership.members.indices.contains { isAppendDue($0) }
    }

    /// The term or the vote has to be durable before any message leaves.
    private var hasUnwrittenVote: Bool { term != hardStateWritten.term || vote != hardStateWritten.vote }

    private mutating func takeWrite(into output: inout RaftOutput) {
        let isBinding = hasUnwrittenVote
        var mustSync = log.takeEntries(into: &output.entries) || isBinding
        if let snapshot = log.takeSnapshot() {
            output.snapshot = snapshot
            mustSync = true
        }
        let state = hardState
        // A new commit index alone needs no write of its own: it is saved with the next write or tick.
        guard mustSync || (ticked && state.commit != hardStateWritten.commit) else { return }
        let number = log.beginWrite(synced: mustSync)
        let isNew = state != hardStateWritten
        if isBinding { hardStateWrite = number }
        hardStateWritten = state
        output.write = LogWrite(number: number, hardState: isNew ? state : nil, mustSync: mustSync)
        #if PLANTED_BUGS
            if PlantedBug.isActive(.voteTwice) { output.write?.hardState?.vote = .zero }
        #endif
    }

    /// Raft §5.1, §5.2: no message of a term leaves before the term and the vote are durable. Otherwise a member could act twice
    /// in one term after a crash. (A leader's entries may leave before they are durable here, thesis §10.2.1, because it counts
    /// itself only when they are.)
    private mutating func takeMessages(into output: inout RaftOutput) {
        guard !messages.isEmpty else { return }
        let durable = log.durableWrite
        let forTerm = hardStateWrite > durable ? hardStateWrite : nil
        let forLog = log.lastSyncedWrite > durable ? log.lastSyncedWrite : nil
        swap(&output.messages, &messages)
        for position in output.messages.indices {
            output.messages[position].after = output.messages[position].after == nil ? forTerm : forLog
        }
    }
}
