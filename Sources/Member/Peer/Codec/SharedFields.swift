import EtcdBase
import Raft

/// The five fields of raftpb.Message that also carry a `Message.Detail`, in kinds for which etcd leaves them empty (ARCHITECTURE §5.4).
///
/// | kind | logTerm | index | commit | reject | rejectHint |
/// | --- | --- | --- | --- | --- | --- |
/// | proposal, if fenced | term + 1 | the index that no fence may follow | | | |
/// | append | | | | it is a commit notice | the checksum of the preceding entry |
/// | heartbeat | term, if a snapshot is needed | the last fence | | no answers arrive | what all members have |
/// | heartbeatResponse | | priority | sync time in nanoseconds | the disk is nearly full | spare time in nanoseconds |
/// | readIndex | | the sender's term | | | |
struct SharedFields {
    var logTerm: UInt64 = 0
    var index: UInt64 = 0
    var commit: UInt64 = 0
    var reject = false
    var rejectHint: UInt64 = 0

    /// An hour. Multiples of it do not overflow.
    private static var syncNanosecondsMax: UInt64 { 3_600_000_000_000 }

    init() {}

    @inline(__always)
    init(_ message: borrowing Message) {
        (commit, reject, rejectHint) = (message.commit.rawValue, message.reject, message.rejectHint.rawValue)
        // etcd leaves these two empty in answers to votes, and Go members might misread them.
        if message.kind != .voteResponse, message.kind != .preVoteResponse { (logTerm, index) = (message.logTerm.rawValue, message.index.rawValue) }
        switch message.detail {
        case .none, .snapshot: break
        // A leader that is killed may start again as another program, and then get the proposal. etcd ignores it because of its term. Earlier
        // releases do not look at that, but refuse a message whose `logTerm` is later than its `term`.
        case .fenced(let after): (logTerm, index) = (message.term.rawValue &+ 1, after.rawValue)
        case .commitNotice: reject = true
        case .checksumOfPrevious(let checksum): rejectHint = checksum
        case .leaderReport(let report):
            (logTerm, index) = (report.lacksEntries ? message.term.rawValue : 0, report.lastFence.rawValue)
            (reject, rejectHint) = (report.missesAnswers, report.heldByAll.rawValue)
        case .memberReport(let report):
            (index, commit) = (report.priority, min(UInt64(clamping: report.syncTime.nanoseconds), Self.syncNanosecondsMax))
            (reject, rejectHint) = (report.isDiskLow, UInt64(clamping: report.spareAfter.nanoseconds))
        case .senderTerm(let term): index = term.rawValue
        }
    }

    /// Completes a message that has its kind, term and entries.
    @inline(__always)
    func fill(_ message: inout Message) {
        var rest = self
        if let detail = rest.takeDetail(of: message) { message.detail = detail }
        (message.logTerm, message.index, message.commit) = (Term(rest.logTerm), LogIndex(rest.index), LogIndex(rest.commit))
        (message.reject, message.rejectHint) = (rest.reject, LogIndex(rest.rejectHint))
    }

    /// Clears the fields that carry it. A `logTerm` that no member sends stays, so that Raft refuses the message.
    private mutating func takeDetail(of message: borrowing Message) -> Message.Detail? {
        let term = message.term.rawValue
        switch message.kind {
        case .proposal:
            guard term != 0, logTerm &- 1 == term else { return nil }
            defer { (logTerm, index) = (0, 0) }
            return .fenced(after: LogIndex(index))
        case .append:
            let checksum: UInt64 = exchange(&rejectHint, with: 0)
            if exchange(&reject, with: false), message.entries.isEmpty { return .commitNotice }
            return checksum == 0 ? nil : .checksumOfPrevious(checksum)
        case .heartbeat:
            guard index != 0, logTerm <= term else { return nil }
            defer { (logTerm, index, reject, rejectHint) = (0, 0, false, 0) }
            return .leaderReport(
                LeaderReport(lastFence: LogIndex(index), heldByAll: LogIndex(rejectHint), missesAnswers: reject, lacksEntries: logTerm != 0))
        case .heartbeatResponse:
            guard index != 0 || commit != 0 || reject || rejectHint != 0 else { return nil }
            defer { (index, commit, reject, rejectHint) = (0, 0, false, 0) }
            var report = MemberReport(
                priority: index, spareAfter: Interval(nanoseconds: Int64(clamping: rejectHint)),
                syncTime: Interval(nanoseconds: Int64(min(commit, Self.syncNanosecondsMax))))
            report.isDiskLow = reject
            return .memberReport(report)
        case .readIndex: return index == 0 ? nil : .senderTerm(Term(exchange(&index, with: 0)))
        case .appendResponse, .vote, .voteResponse, .snapshot, .transferLeader, .timeoutNow, .readIndexResponse, .preVote, .preVoteResponse:
            return nil
        }
    }
}
