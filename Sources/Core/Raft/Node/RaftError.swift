import EtcdBase

/// Why a request of this member was refused, or why the recovered state is invalid.
package enum RaftError: Error, Equatable, Sendable {
    case noLeader
    /// The leader is transferring leadership; proposals must wait until that ends, at most one election timeout.
    case leadershipTransferInProgress(to: MemberID)
    case uncommittedSizeLimit(bytes: Int, max: Int)
    /// The leader is no longer a member of the configuration it leads.
    case notMember
    case configurationChangePending(at: LogIndex)
    case configurationIsJoint
    case configurationIsNotJoint
    case invalidConfigurationChange(String)
    case malformedConfigurationChange(String)
    case tooManyReads(max: Int)
    /// A fenced proposal names an index before this fence.
    case fenceNotApplied(at: LogIndex)

    // The recovered state contradicts itself.
    case recoveredEntriesNotConsecutive(expected: LogIndex, found: LogIndex)
    case recoveredTermsDescend(at: LogIndex)
    case recoveredCommitBeyondLog(commit: LogIndex, last: LogIndex)
    case recoveredAppliedBeyondLog(applied: LogIndex, last: LogIndex)
    case recoveredAppliedBeforeLog(applied: LogIndex, base: LogIndex)
    case recoveredConfigurationInvalid(String)
}

extension RaftError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .noLeader: "there is no leader; try again after an election"
        case .leadershipTransferInProgress(let to): "leadership is being transferred to member \(to.hex); try again"
        case .uncommittedSizeLimit(let bytes, let max):
            "\(bytes) bytes of proposals wait to be committed, \(max) are allowed; try again when the cluster has caught up"
        case .notMember: "this member is the leader but was removed from the cluster; ask another member"
        case .configurationChangePending(let index):
            "a membership change at log index \(index) is not yet applied; try again after it"
        case .configurationIsJoint: "the last membership change is not finished (joint configuration); try again after it"
        case .configurationIsNotJoint: "there is no unfinished membership change to leave"
        case .invalidConfigurationChange(let why): "the membership change is not possible: \(why)"
        case .malformedConfigurationChange(let why): "a membership change could not be decoded: \(why)"
        case .tooManyReads(let max): "\(max) linearizable reads are already waiting; try again"
        case .fenceNotApplied(let index): "the barrier entry at log index \(index) is not yet applied; try again after it"
        case .recoveredEntriesNotConsecutive(let expected, let found):
            "the log has entry \(found) where \(expected) should be; restore this member from its peers or from a backup"
        case .recoveredTermsDescend(let index):
            "the log's term decreases at entry \(index); restore this member from its peers or from a backup"
        case .recoveredCommitBeyondLog(let commit, let last):
            "the log ends at entry \(last), but entry \(commit) was known to be committed: entries were lost. "
                + Advice.replaceMember
        case .recoveredAppliedBeyondLog(let applied, let last):
            "the log ends at entry \(last), but the store holds the effect of entry \(applied): entries were lost. "
                + Advice.replaceMember
        case .recoveredAppliedBeforeLog(let applied, let base):
            "the store ends at entry \(applied), but the log begins after entry \(base): the snapshot between them is missing. "
                + Advice.replaceMember
        case .recoveredConfigurationInvalid(let why):
            "the saved membership contradicts itself (\(why)); restore this member from its peers or from a backup"
        }
    }
}

/// A message that was ignored because it violates the protocol. It never causes a trap: the peer may be faulty, or this member
/// may have lost data.
package struct Refusal: Error, Equatable, Sendable {
    package enum Reason: Equatable, Sendable {
        /// The leader knows that this member acknowledged entries up to `commit`, but its log ends at `last`: **this member lost
        /// acknowledged entries** (its disk confirmed writes that it did not keep, or an older data directory was restored). It
        /// must stop and be added again: if it continued to vote and acknowledge, committed writes could be lost.
        case commitBeyondLog(commit: LogIndex, last: LogIndex)
        /// The leader would overwrite an entry that this member knows to be committed.
        case conflictWithCommitted(at: LogIndex, commit: LogIndex)
        /// The leader has another entry with the same index and term, so one of the two members belongs to a cluster that was reverted to a disk image.
        case otherEntryOfSameTerm(at: LogIndex)
        /// Two members claim to lead the same term.
        case secondLeader(known: MemberID)
        /// A follower has entries of this leader's own term, or committed ones, that the leader itself does not have: **the
        /// leader lost entries**, or the follower's data is from an earlier cluster.
        case acknowledgesBeyondLog(index: LogIndex, last: LogIndex)
        case entriesNotConsecutive
        case wrongAddressee(MemberID)
        case senderMissing
        case termMissing
        /// A term or index larger than any cluster reaches, or further ahead of this member than any other can be.
        case outOfRange
        /// No log has an entry of a later term than its member.
        case logTermAfterTerm
        case snapshotMissing
        case snapshotConfigurationInvalid(String)
        /// The snapshot's configuration does not name this member.
        case notInSnapshot
        /// This member has lost its store, and has acknowledged later entries.
        case snapshotTooOld(LogIndex, acknowledged: LogIndex)
        case contextMissing
    }

    package var kind: MessageKind
    package var from: MemberID
    package var reason: Reason
    /// False if anybody may have sent the message under the sender's name.
    package var isConfirmed: Bool

    package init(kind: MessageKind, from: MemberID, reason: Reason, isConfirmed: Bool = true) {
        self.kind = kind
        self.from = from
        self.reason = reason
        self.isConfirmed = isConfirmed
    }

    /// True if this member's log contradicts the sender's, so that one of the two must stop.
    package var isContradiction: Bool {
        switch reason {
        case .commitBeyondLog, .conflictWithCommitted, .otherEntryOfSameTerm, .acknowledgesBeyondLog: isConfirmed
        case .secondLeader, .entriesNotConsecutive, .wrongAddressee, .senderMissing, .termMissing,
            .outOfRange, .logTermAfterTerm, .snapshotMissing, .snapshotConfigurationInvalid, .notInSnapshot, .snapshotTooOld,
            .contextMissing:
            false
        }
    }
}

extension Refusal: CustomStringConvertible {
    package var description: String { "refused message \(kind) from member \(from.hex): \(why)" }

    private static let contradictingLogs =
        "The logs of the two members contradict each other: one of them lost its data and started again. Find out which one; remove it "
        + "from the cluster and add it again with an empty data directory and --wal-dir, and --initial-cluster-state=existing. " + Advice.keepData

    private var why: String {
        switch reason {
        case .commitBeyondLog(let commit, let last):
            "it says entry \(commit) is committed and was acknowledged by this member, whose log ends at \(last): entries were lost. "
                + Advice.replaceMember
        case .conflictWithCommitted(let index, let commit):
            "it would overwrite entry \(index), but everything up to \(commit) is committed here. " + Self.contradictingLogs
        case .otherEntryOfSameTerm(let index):
            "its log has other data than this member's log at entry \(index), as after a start from an old disk image. " + Self.contradictingLogs
        case .secondLeader(let known): "member \(known.hex) already leads this term"
        case .acknowledgesBeyondLog(let index, let last):
            "it has everything up to entry \(index), but the log of this member, which leads, ends at \(last). " + Self.contradictingLogs
        case .entriesNotConsecutive: "its entries do not follow each other"
        case .wrongAddressee(let to): "it is addressed to member \(to.hex)"
        case .senderMissing: "its sender is missing or is this member itself"
        case .termMissing: "it has no term"
        case .outOfRange: "its term or index is larger than any cluster reaches, or too far ahead of this member's"
        case .logTermAfterTerm: "it names a log entry of a later term than its own"
        case .snapshotMissing: "it has no snapshot"
        case .snapshotConfigurationInvalid(let what): "its snapshot's configuration contradicts itself: \(what)"
        case .notInSnapshot: "its snapshot's configuration does not name this member"
        case .snapshotTooOld(let index, let acknowledged):
            "its snapshot ends at entry \(index), and this member, whose database is lost, has acknowledged entry \(acknowledged)"
        case .contextMissing: "it has no request context"
        }
    }
}
