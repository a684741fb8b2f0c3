import EtcdBase

/// The messages between members; raw values are raftpb.MessageType's. Types that etcd uses only inside one process (hup, beat,
/// unreachable, ...) have no case: decoding a message of such a type fails.
package enum MessageKind: UInt8, Sendable, CaseIterable {
    case proposal = 2
    case append = 3
    case appendResponse = 4
    case vote = 5
    case voteResponse = 6
    case snapshot = 7
    case heartbeat = 8
    case heartbeatResponse = 9
    case transferLeader = 13
    case timeoutNow = 14
    case readIndex = 15
    case readIndexResponse = 16
    case preVote = 17
    case preVoteResponse = 18
}

/// A message between members. A field means the same in every kind that has it, and is zero in the others. What only one kind says is its `Detail`.
///
/// | kind | fields |
/// | --- | --- |
/// | proposal | entries (term and index unset); term is zero, unless it is fenced |
/// | append | logTerm and index: the entry before `entries`; commit |
/// | appendResponse | index: last entry known to match, or with `reject` the refused index, rejectHint and logTerm: where to look next |
/// | vote, preVote | index and logTerm of the candidate's last entry; context: `CampaignTransfer` if the leader requested the election |
/// | voteResponse, preVoteResponse | reject; index (= commit) and logTerm: the voter's last committed entry (zero from etcd) |
/// | heartbeat | commit; context: of a read round, to be echoed |
/// | heartbeatResponse | context |
/// | transferLeader | from: the future leader |
/// | readIndex | entries[0].data: the request's context; term is zero |
/// | readIndexResponse | index: read at this applied index or later; entries[0].data |
package struct Message: Sendable, Equatable {
    /// Of these, etcd sends only the snapshot. Where the others go in a raftpb.Message is the codec's business.
    package enum Detail: Sendable, Equatable {
        case none
        /// Of a proposal: it may be appended only if no fence follows this index (`RaftNode+Fences.swift`).
        case fenced(after: LogIndex)
        /// Of an append without entries: it only says how far the log is committed. A follower answers it only to reject it.
        case commitNotice
        /// Of any other append: the leader's checksum of its log at `index` (`RaftNode+LogMatching.swift`).
        case checksumOfPrevious(UInt64)
        /// On the heap, because it is rare and would double the size of every message.
        indirect case snapshot(Snapshot)
        /// Of a heartbeat. A leader that sends one keeps fences.
        case leaderReport(LeaderReport)
        /// Of the answer to such a heartbeat.
        case memberReport(MemberReport)
        /// Of a request for a read index: the term in which its sender was.
        case senderTerm(Term)
    }

    package var kind: MessageKind
    package var reject: Bool
    package var from: MemberID
    package var to: MemberID
    /// Zero in readIndex and in ordinary proposals, which are not bound to a term.
    package var term: Term
    package var logTerm: Term
    package var index: LogIndex
    package var entries: [Entry]
    package var commit: LogIndex
    package var rejectHint: LogIndex
    package var context: Bytes
    package var detail: Detail

    package init(
        _ kind: MessageKind, from: MemberID = .zero, to: MemberID, term: Term = .zero, logTerm: Term = .zero, index: LogIndex = .zero,
        entries: [Entry] = [], commit: LogIndex = .zero, reject: Bool = false, rejectHint: LogIndex = .zero,
        context: Bytes = Bytes(), detail: Detail = .none
    ) {
        self.kind = kind
        self.from = from
        self.to = to
        self.term = term
        self.logTerm = logTerm
        self.index = index
        self.entries = entries
        self.commit = commit
        self.reject = reject
        self.rejectHint = rejectHint
        self.context = context
        self.detail = detail
    }

    package init(_ kind: MessageKind, from: MemberID = .zero, to: MemberID, term: Term = .zero, snapshot: Snapshot) {
        self.init(kind, from: from, to: to, term: term, detail: .snapshot(snapshot))
    }

    package var snapshot: Snapshot? {
        get { if case .snapshot(let snapshot) = detail { snapshot } else { nil } }
        set { detail = newValue.map(Detail.snapshot) ?? .none }
    }

    package var isCommitNotice: Bool { if case .commitNotice = detail { true } else { false } }

    package var hasDetail: Bool { if case .none = detail { false } else { true } }

    package var isFencedProposal: Bool { if case .fenced = detail { true } else { false } }

    package var leaderReport: LeaderReport? { if case .leaderReport(let report) = detail { report } else { nil } }

    /// All zero if the sender has made none.
    var memberReport: MemberReport { if case .memberReport(let report) = detail { report } else { MemberReport() } }

    /// The entry that the message is about.
    package var subject: LogIndex {
        switch detail {
        case .fenced(let index): index
        case .leaderReport(let report): report.lastFence
        case .none, .commitNotice, .checksumOfPrevious, .snapshot, .memberReport, .senderTerm: index
        }
    }
}
