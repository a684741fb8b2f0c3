import EtcdBase

/// A takeover that this member has begun, until its entry is applied.
struct PendingTakeover: Sendable {
    /// The applied configuration. The node's own is that of the takeover meanwhile.
    let applied: ConfState
    let entry: Bytes
    /// Of the entry; zero until this member leads.
    var index: LogIndex = .zero
}

/// Some members go on without a quorum of the voters, because a person says so (ARCHITECTURE §5.5).
///
/// They hold an ordinary election among themselves. The winner's first entry makes them the voters, and is committed by a majority of them. So two
/// takeovers by the same members cannot both succeed. An attempt that fails leaves nothing but a later term and entries that are not committed.
extension RaftNode {
    /// The context of a vote request for a takeover.
    package static let takeoverContext: Bytes = Bytes("CampaignTakeover")

    /// Whether the log has the entry of a takeover that is not applied. Such a member must not lead the earlier voters: its log seems the newest.
    package var holdsTakeover: Bool {
        var index: LogIndex = Swift.max(log.applied, log.base.index).next
        while index <= log.lastIndex {
            let entry: Entry = log.entry(at: index)
            if entry.kind != .normal, (try? ConfigurationChange(decoding: entry.data, kind: entry.kind))?.isTakeover == true { return true }
            index = index.next
        }
        return false
    }

    /// Of the takeover that this member has begun: zero while it campaigns. Nil if none is under way.
    package var takeoverIndex: LogIndex? { takeover?.index }

    /// Another member knows that this entry is committed. Has no effect if the log lacks it.
    package mutating func learnCommit(of position: LogPosition) {
        if log.term(at: position.index) == position.term { _ = log.commit(to: position.index) }
    }

    /// Campaigns among `voters`, in `newTerm`. `entry`: a `ConfigurationChange` that `isTakeover`. False: it is not possible now.
    package mutating func takeOver(with voters: [MemberID], in newTerm: Term, entry: Bytes) -> Bool {
        guard role != .leader, !isTakingOver, !mayNotLead, retained == nil, log.snapshotInstalling == nil, voters.contains(id), newTerm > term,
            confState.contains(id), !log.hasConfigurationChange(after: log.applied, through: log.committed)
        else { return false }
        becomeFollower(term: Term(newTerm.rawValue - 1), leader: .zero)
        (succession, campaignedByTransfer, newcomer) = (nil, false, .zero)
        takeover = PendingTakeover(applied: membership.confState, entry: entry)
        membership = ProgressTracker(ConfState(voters: voters), lastIndex: log.lastIndex, inflightMax: configuration.inflightMessagesMax)
        becomeCandidate()
        membership.recordBallot(of: id, granted: true)
        if membership.electionVerdict == .won { becomeLeader() } else { requestVotes(.takeover) }
        return true
    }

    /// Returns to the applied configuration.
    mutating func endTakeover() {
        guard let pending = takeover.take() else { return }
        membership = ProgressTracker(pending.applied, lastIndex: log.lastIndex, inflightMax: configuration.inflightMessagesMax)
    }

    /// Removes the entries that may not be committed, and returns the requests among them. They follow the takeover's entry instead: the other
    /// members may have put other entries in their places. An earlier takeover's entry stays, since it may be committed.
    mutating func cutForTakeover() -> [Bytes] {
        #if PLANTED_BUGS
            if PlantedBug.isActive(.earlierTakeoverCut), holdsTakeover { log.truncate(after: log.committed) }
        #endif
        guard !holdsTakeover, log.committed < log.lastIndex else { return [] }
        let rest: [Entry] = log.entries(from: log.committed.next, bytesMax: .max)
        log.truncate(after: log.committed)
        return rest.filter { $0.kind == .normal && !$0.data.isEmpty }.map(\.data)
    }

    /// Begins the term. Its first fence follows only when the takeover is applied.
    mutating func appendTakeover(before requests: [Bytes]) {
        guard let entry = takeover?.entry else { preconditionFailure("no takeover is under way") }
        append(kind: .configurationChange, data: entry)
        let index: LogIndex = log.lastIndex
        takeover?.index = index
        (pendingChange, lastFence) = (index, index)
        for data in requests { append(kind: .normal, data: data) }
    }

    /// Puts the committed entry at `index` into effect: `voters` vote, and all other members are learners. Returns false if none of them is a member.
    package mutating func applyTakeover(voters: [MemberID], at index: LogIndex) -> Bool {
        let members: [MemberID] = confState.voters + confState.learners
        guard members.contains(where: voters.contains) else { return false }
        let result: ConfState = ConfState(
            voters: members.filter(voters.contains).ordered(), learners: members.filter { !voters.contains($0) }.ordered())
        (heldByAll, newcomer) = (.zero, .zero)
        if let pending = takeover, pending.index != index {
            takeover = PendingTakeover(applied: result, entry: pending.entry, index: pending.index)
            return true
        }
        let isOwn: Bool = takeover.take() != nil
        membership.adopt(result, lastIndex: log.lastIndex)
        guard isOwn else {
            if role != .follower { becomeFollower(term: term, leader: .zero) }
            return true
        }
        // Whoever acknowledges this fence has also stored that the takeover is committed.
        append(kind: .normal, data: Bytes())
        return true
    }

    /// This member stops taking part until `mayNotLead` is cleared. Its log and its commit index stay as they are.
    package mutating func suspend() {
        (mayNotLead, succession) = (true, nil)
        becomeFollower(term: term, leader: .zero)
    }

    /// This member takes no part any more. All its entries count as committed: it may have acknowledged the last ones before its log said so.
    package mutating func withdraw() {
        suspend()
        #if PLANTED_BUGS
            if PlantedBug.isActive(.lastWritesNotSaved) { return }
        #endif
        _ = log.commit(to: log.lastIndex)
    }
}

extension ConfigurationChange {
    /// The entry of a takeover. No other change names member 0 in the log.
    package init(takeover context: Bytes) { self.init([Single(.updateMember, .zero)], context: context) }

    package var isTakeover: Bool { changes == [Single(.updateMember, .zero)] && !isJoint && !context.isEmpty }
}
