import EtcdBase
import EtcdWire
import Histories
import Membership
import Raft

/// How the news of a takeover spreads, and how a member is shut out.
///
/// After a takeover a member ignores each peer until that one has shown that it knows of it. They tell each other by *greetings*, which have their
/// `MemberState`. Only what comes from a member's own address can change this member's mind.
extension SiteTracking {
    /// Whether Raft may see the message. `term`: this member's.
    package mutating func admits(_ message: borrowing Message, isConfirmed: Bool, term: Term, hearsLeader: Bool) -> Bool {
        guard !isFenced else { return false }
        if !strangers.isEmpty, strangers.contains(message.from), let last = known.last {
            guard participants.contains(message.from), !last.confirmed || max(term, message.term).rawValue <= last.term else { return false }
        }
        guard message.term > term, term != .zero || !known.isEmpty else { return true }
        if message.kind == .vote, message.context == RaftNode.takeoverContext { return isConfirmed && isOfOwnSite(message.from) && !hearsLeader }
        let vetted: UInt64 = max(term.rawValue, vettedTerm, known.last?.term ?? 0)
        guard message.term.rawValue >= Sitepb.Takeover.leap(from: vetted), membership[message.from]?.site.isEmpty != true else { return true }
        doubt(message.from)
        return false
    }

    private func isOfOwnSite(_ peer: MemberID) -> Bool { !configuration.site.isEmpty && membership[peer]?.site == configuration.site }

    // MARK: Greetings

    /// With every tick.
    mutating func takePeersToGreet(_ raft: borrowing RaftNode, connected: [MemberID: Instant]) -> Set<MemberID> {
        // A leader's heartbeats go to all members, and must not be the first that the old site hears.
        var peers: Set<MemberID> = raft.isLeader ? strangers : strangers.filter { connected[$0] != nil }
        for voter in known.last?.voters.map({ MemberID($0) }) ?? [] {
            // A voter that could not be asked may have later writes, and perhaps cannot answer.
            if known.last?.confirmed == false || raft.isLeader && raft.memberStatus(of: voter)?.confirmedMatch == .zero { peers.insert(voter) }
        }
        return peers.union(exchange(&doubted, with: []))
    }

    func greet(_ peers: Set<MemberID>, _ own: Sitepb.MemberState, wantsAnswer: Bool = true, into output: inout SiteOutput) {
        var own: Sitepb.MemberState = completed(own)
        (own.wantsAnswer, own.listed) = (wantsAnswer, [])
        for peer in peers.ordered() where peer != configuration.memberID { send(.greeting(own), to: peer, into: &output) }
    }

    func send(_ note: SiteNote, to peer: MemberID, into output: inout SiteOutput) {
        output.messages.append(Message(note, from: configuration.memberID, to: peer))
    }

    /// `isConfirmed`: the note comes from the peer's own address.
    package mutating func take(_ note: SiteNote, from peer: MemberID, isConfirmed: Bool, own: Sitepb.MemberState, now: Instant) -> SiteOutput {
        var output = SiteOutput()
        guard restriction != .fenced else { return output }
        switch note {
        case .order(let given): if isConfirmed, isOfOwnSite(peer) { order = (given, now + configuration.electionTimeout) }
        case .greeting(let theirs):
            guard theirs.id == peer.rawValue else { break }
            if isConfirmed { learn(theirs, own: own, now: now, into: &output) }
            noteAwareness(theirs)
            if theirs.wantsAnswer { greet([peer], own, wantsAnswer: false, into: &output) }
        }
        return output
    }

    /// `theirs` comes from that member's own address.
    private mutating func learn(_ theirs: Sitepb.MemberState, own: Sitepb.MemberState, now: Instant, into output: inout SiteOutput) {
        peers[MemberID(theirs.id)] = theirs
        surveys.silentUntil[MemberID(theirs.id)] = nil
        let confirmed: [Sitepb.Takeover] = theirs.takeovers.filter(\.confirmed)
        switch TakeoverNews(own: own, theirs: theirs.takeovers) {
        case .follow: remember(into: &output) { $0.takeovers = confirmed }
        case .shutOut(let revision): shutOut(by: confirmed, sharedRevision: revision, own: own, now: now, into: &output)
        case .none:
            // This member has applied a takeover, and the other voters have gone on with the old site before they knew that it was committed.
            guard !isShutOut, let last = known.last, !last.confirmed, let first = known.first(where: { !$0.confirmed }),
                last.voters.count(where: { peers[MemberID($0)]?.hasPassed(last) == true }) * 2 >= last.voters.count
            else { return }
            shutOut(by: known.filter(\.confirmed), sharedRevision: first.sharedRevision, own: own, now: now, into: &output)
        }
    }

    private mutating func noteAwareness(_ theirs: Sitepb.MemberState) {
        let me: UInt64 = configuration.memberID.rawValue
        let unknown: [Sitepb.Takeover] = theirs.takeovers.filter { takeover in !known.contains(where: takeover.isSame) }
        // A takeover was interrupted and has left only its term, or it is under way and this member takes part.
        if unknown.allSatisfy({ $0.voters.contains(me) && !$0.confirmed }), !theirs.shutOut { vettedTerm = max(vettedTerm, theirs.term) }
        guard let last = known.last, theirs.takeovers.contains(where: last.isSame), strangers.contains(MemberID(theirs.id)),
            last.confirmed
        else { return }
        aware.insert(MemberID(theirs.id))
        update()
    }

    // MARK: Being shut out

    private mutating func shutOut(
        by takeovers: [Sitepb.Takeover], sharedRevision: Int64, own: Sitepb.MemberState, now: Instant, into output: inout SiteOutput
    ) {
        #if PLANTED_BUGS
            if PlantedBug.isActive(.oldSiteServes), own.leader == own.id { return }
        #endif
        guard phase != .leaving else { return }
        remember(into: &output) { ($0.takeovers, $0.shutOut, $0.sharedRevision, $0.members) = (takeovers, true, sharedRevision, []) }
        #if PLANTED_BUGS
            if PlantedBug.isActive(.shutOutForgotten) { output.memory = nil }
        #endif
        remind(now: now, into: &output)
        greet(Set(membership.members.keys), own, into: &output)
    }
}
