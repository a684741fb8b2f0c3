import Cluster
import EtcdBase
import EtcdWire
import MVCC
import Raft

/// How the news of a takeover spreads, and how a member is shut out.
///
/// After a takeover a member ignores each peer until that one has shown that it knows of it. They tell each other by *greetings*, which have their
/// `MemberState`. Only what comes from a member's own address can change this member's mind.
extension Replica {
    var ownState: Sitepb.MemberState {
        var own: Sitepb.MemberState = Sitepb.MemberState()
        (own.id, own.term, own.leader) = (configuration.memberID.rawValue, raft.term.rawValue, raft.leader.rawValue)
        let ledAt: Instant? = raft.isLeader ? now : [leaderWatch.heardAt, sites.ledAt].compactMap(\.self).max()
        (own.silenceMilliseconds, own.hasHeardLeader) = ((now - (ledAt ?? leadership.startedAt)).milliseconds, ledAt != nil)
        (own.lastIndex, own.lastTerm) = (raft.lastKept.index.rawValue, raft.lastKept.term.rawValue)
        (own.commitIndex, own.commitTerm) = (raft.committed.rawValue, raft.term(at: raft.committed)?.rawValue ?? 0)
        (own.appliedIndex, own.appliedTerm, own.revision) = (state.applied.rawValue, state.appliedTerm.rawValue, state.store.currentRevision)
        (own.voters, own.takeovers, own.holdsTakeover) = (state.membership.votersSum, sites.known, raft.holdsTakeover)
        (own.shutOut, own.sharedRevision) = (sites.isShutOut, sites.memory.sharedRevision)
        own.members = state.membership.sorted.map(\.id.rawValue)
        own.lacksData = sites.isBehind || isWithoutDatabase || isInstalling || state.membership[configuration.memberID] == nil
        return own
    }

    /// Whether Raft may see the message.
    mutating func admitsBySite(_ message: borrowing Message, isConfirmed: Bool, into effects: inout Effects) -> Bool {
        if let note = message.siteNote {
            take(note, from: message.from, isConfirmed: isConfirmed, into: &effects)
            return false
        }
        guard !sites.isShutOut, sites.strangers.isEmpty || !sites.strangers.contains(message.from) else { return false }
        guard sites.isInUse, message.term > raft.term, raft.term != .zero || !sites.known.isEmpty else { return true }
        if message.kind == .vote, message.context == RaftNode.takeoverContext {
            return isConfirmed && isOfOwnSite(message.from) && !hearsLeader
        }
        let vetted: UInt64 = max(raft.term.rawValue, sites.vettedTerm, sites.known.last?.term ?? 0)
        guard message.term.rawValue >= Sitepb.Takeover.leap(from: vetted), state.membership[message.from]?.site.isEmpty != true else { return true }
        sites.doubt(message.from)
        return false
    }

    func isOfOwnSite(_ peer: MemberID) -> Bool { !configuration.site.isEmpty && state.membership[peer]?.site == configuration.site }

    /// A leader that is there is heard more often than this.
    var leaderSilenceMin: Interval { configuration.tick.scaled(by: 3) }

    var hearsLeader: Bool { raft.isLeader || raft.leader != .zero && leaderWatch.heardAt.map { now - $0 < leaderSilenceMin } == true }

    // MARK: Greetings

    /// With every tick.
    mutating func greetPeers(into effects: inout Effects) {
        // A leader's heartbeats go to all members, and must not be the first that the old site hears.
        var peers: Set<MemberID> = sites.strangers.filter { raft.isLeader || monitors.connectedSince[$0] != nil }
        if let last = sites.known.last, !last.confirmed { peers.formUnion(last.voters.map { MemberID($0) }) }
        // A voter that could not be asked may have later writes, and perhaps cannot answer.
        if raft.isLeader, let last = sites.known.last {
            peers.formUnion(last.voters.map { MemberID($0) }.filter { raft.memberStatus(of: $0)?.confirmedMatch == .zero })
        }
        peers.formUnion(exchange(&sites.doubted, with: []))
        for peer in peers.sorted() where peer != configuration.memberID { greet(peer, wantsAnswer: true, into: &effects) }
    }

    /// A site that has taken over may have removed this member, and then greets it no more.
    mutating func askForTakeover(of accusation: Accusation, into effects: inout Effects) {
        guard sites.isInUse, !sites.isShutOut, case .removed = accusation.charge else { return }
        ask(accusation.peer, .peerState, for: .state(survey: 0), into: &effects)
    }

    private func greet(_ peer: MemberID, wantsAnswer: Bool, into effects: inout Effects) {
        var own: Sitepb.MemberState = ownState
        own.wantsAnswer = wantsAnswer
        send(.greeting(own), to: peer, into: &effects)
    }

    func send(_ note: SiteNote, to peer: MemberID, into effects: inout Effects) {
        effects.messages.append(OutgoingMessage(message: Message(note, from: configuration.memberID, to: peer), after: nil))
    }

    private mutating func take(_ note: SiteNote, from peer: MemberID, isConfirmed: Bool, into effects: inout Effects) {
        switch note {
        case .order(let order): if isConfirmed, isOfOwnSite(peer) { sites.order = (order, now + configuration.electionTimeout) }
        case .greeting(let theirs):
            guard theirs.id == peer.rawValue else { return }
            if isConfirmed { learn(theirs, into: &effects) } else { noteAwareness(theirs) }
            if theirs.wantsAnswer { greet(peer, wantsAnswer: false, into: &effects) }
        }
    }

    /// `theirs` comes from that member's own address.
    mutating func learn(_ theirs: Sitepb.MemberState, into effects: inout Effects) {
        refreshSites()
        sites.peers[MemberID(theirs.id)] = theirs
        sites.silentUntil[MemberID(theirs.id)] = nil
        switch TakeoverNews(own: ownState, theirs: theirs.takeovers) {
        case .none: giveUpInterruptedTakeover(into: &effects)
        case .follow: remember(.with { ($0.takeovers, $0.members) = (theirs.takeovers.filter(\.confirmed), sites.memory.members) }, into: &effects)
        case .shutOut(let revision): shutOut(by: theirs.takeovers.filter(\.confirmed), sharedRevision: revision, into: &effects)
        }
        noteAwareness(theirs)
    }

    private mutating func noteAwareness(_ theirs: Sitepb.MemberState) {
        let me: UInt64 = configuration.memberID.rawValue
        let unknown: [Sitepb.Takeover] = theirs.takeovers.filter { takeover in !sites.known.contains(where: takeover.isSame) }
        // A takeover was interrupted and has left only its term, or it is under way and this member takes part.
        if unknown.allSatisfy({ $0.voters.contains(me) && !$0.confirmed }), !theirs.shutOut { sites.vettedTerm = max(sites.vettedTerm, theirs.term) }
        guard let last = sites.known.last, theirs.takeovers.contains(where: last.isSame), sites.strangers.contains(MemberID(theirs.id)),
            last.confirmed
        else { return }
        sites.aware.insert(MemberID(theirs.id))
        refreshSites()
    }

    // MARK: Being shut out

    /// This member has applied a takeover, and the other voters have gone on with the old site before they knew that it was committed.
    private mutating func giveUpInterruptedTakeover(into effects: inout Effects) {
        guard !sites.isShutOut, let last = sites.known.last, !last.confirmed, let first = sites.known.first(where: { !$0.confirmed }),
            last.voters.count(where: { sites.peers[MemberID($0)]?.hasPassed(last) == true }) * 2 >= last.voters.count
        else { return }
        shutOut(by: sites.known.filter(\.confirmed), sharedRevision: first.sharedRevision, into: &effects)
    }

    private mutating func shutOut(by takeovers: [Sitepb.Takeover], sharedRevision: Int64, into effects: inout Effects) {
        #if PLANTED_BUGS
            if PlantedBug.isActive(.oldSiteServes), raft.isLeader { return }
        #endif
        guard sites.memory.rejoinSeconds == 0 else { return }
        remember(.with { ($0.takeovers, $0.shutOut, $0.sharedRevision) = (takeovers, true, sharedRevision) }, into: &effects)
        #if PLANTED_BUGS
            if PlantedBug.isActive(.shutOutForgotten) { effects.siteMemory = nil }
        #endif
        // Their entries may be in the export, and are in no cluster.
        while let client = proposals.takeExpired(now: .distantFuture) {
            if client.ticket != 0 { effects.responses[Int(client.loop)].fail(client.ticket, client.method, .timeout) }
        }
        raft.withdraw()
        remindOfShutOut(into: &effects)
        for peer in state.membership.sorted where peer.id != configuration.memberID { greet(peer.id, wantsAnswer: true, into: &effects) }
    }

    mutating func remember(_ memory: Sitepb.Memory, into effects: inout Effects) {
        (sites.memory, effects.siteMemory) = (memory, memory)
        refreshSites()
    }

    mutating func remindOfShutOut(into effects: inout Effects) {
        guard sites.isShutOut, sites.nextReminder <= now else { return }
        sites.nextReminder = now + .seconds(60)
        let cause: String =
            sites.known.last.map { "site \($0.site) has taken over" } ?? "its takeover was interrupted, and the cluster went on without it"
        effects.errors.append(
            "this member is shut out and serves nothing: \(cause). Its writes after revision \(sites.memory.sharedRevision) may be in no other "
                + "place. Run etcdctl site rejoin, which saves them and makes this member a learner")
    }
}

/// What members of ours send each other about sites, by their Raft streams.
enum SiteNote {
    case greeting(Sitepb.MemberState)
    case order(Sitepb.Order)
}

/// A note travels as the context of a ballot of term 1. No election has that term, so that any other program ignores it.
extension Message {
    fileprivate init(_ note: SiteNote, from: MemberID, to: MemberID) {
        switch note {
        case .greeting(let state): self.init(.voteResponse, from: from, to: to, term: Term(1), reject: true, context: state.encoded())
        case .order(let order): self.init(.preVoteResponse, from: from, to: to, term: Term(1), reject: true, context: order.encoded())
        }
    }

    fileprivate var siteNote: SiteNote? {
        guard term == Term(1) else { return nil }
        if kind == .preVoteResponse, !context.isEmpty { return (try? Sitepb.Order(decoding: context.span)).map(SiteNote.order) }
        return greeting.map(SiteNote.greeting)
    }

    package var greeting: Sitepb.MemberState? {
        kind == .voteResponse && term == Term(1) && !context.isEmpty ? try? Sitepb.MemberState(decoding: context.span) : nil
    }
}
