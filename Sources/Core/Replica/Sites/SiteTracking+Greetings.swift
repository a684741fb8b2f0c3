import Cluster
import EtcdBase
import EtcdWire
import MVCC
import Raft
import StateMachine

/// How the news of a takeover spreads, and how a member is shut out.
///
/// After a takeover a member ignores each peer until that one has shown that it knows of it. They tell each other by *greetings*, which have their
/// `MemberState`. Only what comes from a member's own address can change this member's mind.
extension SiteTracking {
    /// Whether Raft may see the message. `term`: this member's.
    mutating func admits(_ message: borrowing Message, isConfirmed: Bool, term: Term, hearsLeader: Bool) -> Bool {
        guard status?.isFenced != true else { return false }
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

    func greet(_ peers: Set<MemberID>, _ own: Sitepb.MemberState, wantsAnswer: Bool = true, into effects: inout Effects) {
        var own: Sitepb.MemberState = completed(own)
        (own.wantsAnswer, own.listed) = (wantsAnswer, [])
        for peer in peers.ordered() where peer != configuration.memberID { send(.greeting(own), to: peer, into: &effects) }
    }

    func send(_ note: SiteNote, to peer: MemberID, into effects: inout Effects) {
        effects.messages.append(OutgoingMessage(message: Message(note, from: configuration.memberID, to: peer), after: nil))
    }

    mutating func take(_ note: SiteNote, from peer: MemberID, isConfirmed: Bool, own: Sitepb.MemberState, now: Instant, into effects: inout Effects) {
        guard status != .fenced else { return }
        switch note {
        case .order(let given): if isConfirmed, isOfOwnSite(peer) { order = (given, now + configuration.electionTimeout) }
        case .greeting(let theirs):
            guard theirs.id == peer.rawValue else { return }
            if isConfirmed { learn(theirs, own: own, now: now, into: &effects) }
            noteAwareness(theirs)
            if theirs.wantsAnswer { greet([peer], own, wantsAnswer: false, into: &effects) }
        }
    }

    /// `theirs` comes from that member's own address.
    private mutating func learn(_ theirs: Sitepb.MemberState, own: Sitepb.MemberState, now: Instant, into effects: inout Effects) {
        peers[MemberID(theirs.id)] = theirs
        surveys.silentUntil[MemberID(theirs.id)] = nil
        let confirmed: [Sitepb.Takeover] = theirs.takeovers.filter(\.confirmed)
        switch TakeoverNews(own: own, theirs: theirs.takeovers) {
        case .follow: remember(into: &effects) { $0.takeovers = confirmed }
        case .shutOut(let revision): shutOut(by: confirmed, sharedRevision: revision, own: own, now: now, into: &effects)
        case .none:
            // This member has applied a takeover, and the other voters have gone on with the old site before they knew that it was committed.
            guard !isShutOut, let last = known.last, !last.confirmed, let first = known.first(where: { !$0.confirmed }),
                last.voters.count(where: { peers[MemberID($0)]?.hasPassed(last) == true }) * 2 >= last.voters.count
            else { return }
            shutOut(by: known.filter(\.confirmed), sharedRevision: first.sharedRevision, own: own, now: now, into: &effects)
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

    // MARK: Being fenced

    private mutating func shutOut(
        by takeovers: [Sitepb.Takeover], sharedRevision: Int64, own: Sitepb.MemberState, now: Instant, into effects: inout Effects
    ) {
        #if PLANTED_BUGS
            if PlantedBug.isActive(.oldSiteServes), own.leader == own.id { return }
        #endif
        guard phase != .leaving else { return }
        remember(into: &effects) { ($0.takeovers, $0.shutOut, $0.sharedRevision, $0.members) = (takeovers, true, sharedRevision, []) }
        #if PLANTED_BUGS
            if PlantedBug.isActive(.shutOutForgotten) { effects.siteMemory = nil }
        #endif
        remind(now: now, into: &effects)
        greet(Set(membership.members.keys), own, into: &effects)
    }

    mutating func fence(because reason: String, sharedRevision: Int64, now: Instant, into effects: inout Effects) {
        remember(into: &effects) { memory in
            memory.fencedBecause = reason
            memory.sharedRevision = sharedRevision
        }
        remind(now: now, into: &effects)
    }

    /// Sets the fence that `liftFence` ends.
    mutating func fence(supersededAt member: MemberID, sharedRevision: Int64, now: Instant, into effects: inout Effects) {
        guard memory.supersededAt == 0 else { return }
        remember(into: &effects) { memory in
            memory.supersededAt = member.rawValue
            memory.sharedRevision = sharedRevision
        }
        nextReminder = now
        remind(now: now, into: &effects)
    }

    mutating func liftFence(into effects: inout Effects) {
        guard memory.supersededAt != 0 else { return }
        endFence(into: &effects)
        effects.warnings.append("this member is no longer fenced: the restored or forced member is gone, or this member's own cluster is in service")
    }

    mutating func endFence(into effects: inout Effects) {
        nextReminder = Instant(nanoseconds: .min)
        // The fence has set this, and `remember` sets it again if sites need it.
        isInUse = !configuration.site.isEmpty || configuration.neverLeads
        remember(into: &effects) { memory in
            memory.supersededAt = 0
            memory.sharedRevision = 0
        }
    }

    mutating func remind(now: Instant, into effects: inout Effects) {
        guard status?.isFenced == true, nextReminder <= now else { return }
        nextReminder = now + .seconds(60)
        guard isFencedForGood else {
            let member = MemberID(memory.supersededAt)
            let address: String = membership[member].map { " at " + $0.peerURLs.joined(separator: ",") } ?? ""
            let loss: String = memory.sharedRevision == 0 ? "" : ", without the writes that this member has after revision \(memory.sharedRevision)"
            return effects.errors.append(
                "this member is fenced and serves nothing: the cluster was restored or forced at the address of member \(member.hex)\(address)\(loss). "
                    + "Its data is kept. To keep the recovered cluster, add this member to it again with etcdctl member add, "
                    + "and an empty --data-dir and --wal-dir. "
                    + "To undo the recovery, stop the recovered members, and run \(configuration.keepCommand). "
                    + "If you only stop the recovered members for good, and restart the fenced ones, they resume after 15 seconds, "
                    + "or when their machine has been up for 10 minutes if that is later. "
                    + "See docs/reference/histories.md, \"A member is fenced\""
            )
        }
        guard isShutOut else {
            let keeping: String = isFencedByTakeover ? "" : "run \(configuration.keepCommand); or "
            return effects.errors.append(
                "this member is fenced and serves nothing: \(memory.fencedBecause). Its data is kept. To keep the other members' data, replace "
                    + "this member: etcdctl member remove, etcdctl member add, then start it with an empty --data-dir and --wal-dir, and "
                    + "--initial-cluster-state=existing. To keep this member's data, \(keeping)stop all others, and start it with "
                    + "--force-new-cluster. See docs/reference/histories.md, \"A member is fenced\""
            )
        }
        let cause: String =
            known.last.map { "site \($0.site) has taken over" } ?? "its takeover was interrupted, and the cluster continued without it"
        effects.errors.append(
            "this member is shut out and serves nothing: \(cause). Its writes after revision \(memory.sharedRevision) may exist nowhere else. Run "
                + "etcdctl site rejoin --output lost-writes.json, which saves them and makes this member a learner")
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

    var siteNote: SiteNote? {
        guard term == Term(1) else { return nil }
        if kind == .preVoteResponse, !context.isEmpty { return (try? Sitepb.Order(decoding: context.span)).map(SiteNote.order) }
        return greeting.map(SiteNote.greeting)
    }

    package var greeting: Sitepb.MemberState? {
        kind == .voteResponse && term == Term(1) && !context.isEmpty ? try? Sitepb.MemberState(decoding: context.span) : nil
    }
}
