import EtcdBase

/// Keeps range deletions out of the log unless their memory is free. A committed deletion that did not fit would end the member at every start.
struct RangeDeletions {
    enum Verdict {
        case propose
        /// Earlier deletions still hold memory.
        case wait
        case reject
    }

    /// The deletions that are proposed and not applied, with their estimates.
    private var proposed: Queue<(id: UInt64, bytes: Int)> = .init()
    private var proposedBytes: Int = 0
    /// When the last large deletion was proposed.
    private var lastLargeAt: Instant = .init(nanoseconds: .min)
    private var waiting: [(request: WaitingRequest, deadline: Instant)] = []
    /// The deadline of the waiting request that is being admitted again.
    var deadlineOfRetry: Instant?

    /// Less is not worth a measurement.
    static var largeBytes: Int { 1 << 20 }

    /// `uncommittedBytes` is what the database has yet to commit. For `propose`, the deletion must be the next proposal.
    mutating func judge(
        bytes: Int, uncommittedBytes: Int, _ proposals: borrowing ProposalQueue, _ configuration: ReplicaConfiguration, now: Instant
    ) -> Verdict {
        while let (id, bytes) = proposed.first, !proposals.isWaiting(id) {
            proposedBytes -= bytes
            _ = proposed.popFirst()
        }
        let neededBytes: Int = proposedBytes + bytes
        if neededBytes >= Self.largeBytes {
            let isCommitting: Bool = uncommittedBytes >= configuration.smallCommitBytes && now < lastLargeAt + configuration.requestTimeout
            // LMDB has yet to take the memory for the pages of those rows.
            let fits: Bool = configuration.freeMemory.fitsWork(neededBytes + (isCommitting ? uncommittedBytes : 0))
            guard fits else { return proposedBytes > 0 || isCommitting ? .wait : .reject }
            lastLargeAt = now
        }
        proposed.append((proposals.nextID, bytes))
        proposedBytes += bytes
        return .propose
    }

    mutating func hold(_ request: WaitingRequest, until deadline: Instant) { waiting.append((request, deadlineOfRetry ?? deadline)) }

    mutating func takeWaiting() -> [(request: WaitingRequest, deadline: Instant)] { exchange(&waiting, with: []) }
}
