import Auth
import Cluster
import EtcdBase
import EtcdWire
import MVCC
import Raft

/// sitepb.Sites. A call that changes something first asks all members for their state.
extension Replica {
    private static var surveysMax: Int { 16 }
    private static var lostPageBytes: Int { 2 << 20 }

    mutating func admitSiteCall(_ request: Request, _ batch: RequestBatch, into effects: inout Effects) throws(CallError) {
        let waiting: WaitingRequest = WaitingRequest(request, of: batch).alone()
        let message: Sitepb.SiteRequest = try message(of: waiting)
        // Without its data a member does not know the users, and tells only what its peer port does.
        guard state.membership[configuration.memberID] != nil, !sites.isBehind else {
            // It gets no data until it has rejoined.
            if request.method == .siteRejoin, sites.isShutOut { return try survey(for: waiting, into: &effects) }
            guard request.method == .siteState else { throw .notCaughtUp }
            return answer(client(of: request, batch.loop), .with { $0.state = ownState }, into: &effects)
        }
        guard state.auth.isEnabled, !message.password.isEmpty else {
            if awaitsAuthentication { throw .authenticationPending }
            try state.requireAdmin(try user(of: request, batch))
            return try serveSiteCall(waiting, into: &effects)
        }
        let hash: [UInt8]
        do throws(AuthError) { hash = try state.auth.passwordHash(ofUser: Array(message.user.utf8)) } catch { throw CallError(error) }
        let password: [UInt8] = Array(message.password.utf8.prefix(PasswordHash.passwordBytesMax))
        passwords.start(.compare(password: password, hash: hash), for: job(waiting), into: &effects)
    }

    private func message(of waiting: WaitingRequest) throws(CallError) -> Sitepb.SiteRequest {
        try decoded(Sitepb.SiteRequest.self, waiting.block.span.subscripted(waiting.request.range))
    }

    /// The request's password is right, if it has one.
    mutating func serveSiteCall(_ waiting: WaitingRequest, into effects: inout Effects) throws(CallError) {
        let message: Sitepb.SiteRequest = try message(of: waiting)
        if state.auth.isEnabled, !message.password.isEmpty {
            try state.requireAdmin(AuthenticatedUser(name: Bytes(message.user), authRevision: state.auth.revision))
        }
        var response: Sitepb.SiteResponse = Sitepb.SiteResponse()
        switch waiting.request.method {
        case .siteState: (response.state, response.members) = (ownState, state.membership.sorted.map(\.message))
        case .siteLost: response = try lostWrites(after: message.afterRevision)
        default: return try survey(for: waiting, into: &effects)
        }
        answer(client(of: waiting.request, waiting.loop), response, into: &effects)
    }

    func answer(_ client: WaitingClient, _ response: Sitepb.SiteResponse, into effects: inout Effects) {
        var response: Sitepb.SiteResponse = response
        response.header = state.header(stamp)
        effects.responses[Int(client.loop)].answer(client.ticket, response)
    }

    // MARK: Surveys

    private mutating func survey(for request: WaitingRequest, into effects: inout Effects) throws(CallError) {
        guard sites.isInUse else { throw .site("this member has no site; start every member with --site", mayPass: false) }
        guard sites.surveys.count < Self.surveysMax else { throw .grpc(.requestTooManyRequests) }
        beginSurvey(for: request, into: &effects)
    }

    /// Also for a member that has lost its database, or has just joined.
    private var knownMembers: [ClusterMember] { state.membership.sorted + published.joined.filter { state.membership[$0.id] == nil } }

    mutating func beginSurvey(for request: WaitingRequest?, into effects: inout Effects) {
        let peers: [MemberID] = knownMembers.map(\.id).filter { $0 != configuration.memberID }
        // A command makes several surveys in a row. A site that is cut off costs it one timeout.
        let awaited: [MemberID] = peers.filter { sites.silentUntil[$0].map { $0 <= now } ?? true }
        let timeout: Interval = .nanoseconds(configuration.electionTimeout.nanoseconds / 2)
        sites.surveys.append(MemberSurvey(number: sites.nextSurvey, request: request, deadline: now + timeout, awaited: Set(awaited)))
        for peer in peers { ask(peer, .peerState, for: .state(survey: sites.nextSurvey), into: &effects) }
        sites.nextSurvey += 1
    }

    mutating func stateAnswered(_ number: UInt64, from peer: MemberID, _ answer: PeerAnswer, into effects: inout Effects) {
        var theirs: Sitepb.MemberState?
        // The address may lead to a member of another cluster by now.
        if case .body(let body) = answer, let told = try? Sitepb.MemberState(decoding: body.span), told.id == peer.rawValue {
            theirs = told
            learn(told, into: &effects)
        }
        guard let position = sites.surveys.firstIndex(where: { $0.number == number }) else { return }
        sites.surveys[position].awaited.remove(peer)
        sites.surveys[position].states[peer] = theirs
    }

    mutating func finishSurveys(into effects: inout Effects) {
        while let position = sites.surveys.firstIndex(where: { $0.awaited.isEmpty || $0.deadline <= now }) {
            var survey: MemberSurvey = sites.surveys.remove(at: position)
            guard let request = survey.request else {
                sites.awaitsPeers = false
                continue
            }
            for peer in survey.awaited { sites.silentUntil[peer] = now + configuration.electionTimeout }
            survey.states[configuration.memberID] = ownState
            do throws(CallError) { try decide(request, survey.states, into: &effects) } catch {
                effects.responses[Int(request.loop)].fail(request.request.ticket, error)
            }
        }
    }

    private mutating func decide(_ request: WaitingRequest, _ states: [MemberID: Sitepb.MemberState], into effects: inout Effects) throws(CallError) {
        let (message, client): (Sitepb.SiteRequest, WaitingClient) = (try message(of: request), client(of: request.request, request.loop))
        guard client.method != .siteRejoin else { return answer(client, try rejoin(message, states, into: &effects), into: &effects) }
        guard !sites.isShutOut else { throw .site(Etcdserverpb.StatusResponse.shutOut, mayPass: false) }
        guard client.method == .siteMove else { return try takeOver(message, states, for: client, into: &effects) }
        answer(client, try move(message, states), into: &effects)
    }

    // MARK: The planned move

    /// Begins the next step, and does not wait for it. A step that is begun twice has its effect once.
    private mutating func move(_ message: Sitepb.SiteRequest, _ states: [MemberID: Sitepb.MemberState]) throws(CallError) -> Sitepb.SiteResponse {
        var response: Sitepb.SiteResponse = Sitepb.SiteResponse()
        let mayBegin: Bool = !message.dryRun && monitors.changes.isEmpty
        switch SiteMove.nextStep(to: message.site, state.membership, states, isForced: message.force) {
        case .refuse(let reason): throw .site(reason, mayPass: false)
        case .wait(let reason): throw .site(reason, mayPass: true)
        case .done: (response.done, response.text) = (true, summary(of: message.site))
        case .promote(let member):
            response.text = "\(member.label) becomes a voter.\n"
            if mayBegin { propose(.promote(member.id), for: noClient(.memberUpdate)) }
        case .demote(let member):
            response.text = "\(member.label) becomes a learner.\n"
            if mayBegin { propose(.demote(member.id, votersSum: state.membership.votersSum), for: noClient(.memberUpdate)) }
        case .transfer(let member):
            response.text = "\(member.label) becomes the leader.\n"
            guard mayBegin, !isInheritingLeases, (try? raft.transferLeadership(to: member.id)) != nil else { break }
            leadership.expected = (.requested, now)
        }
        return response
    }

    func summary(of site: String) -> String { "The cluster runs at site \(site), with the voters \(state.membership.voters.labels).\n" }

    // MARK: The way back

    private func lostWrites(after revision: Int64) throws(CallError) -> Sitepb.SiteResponse {
        guard sites.isShutOut else { throw .site("this member is not shut out", mayPass: false) }
        guard state.applied >= raft.committed, !isInstalling else { throw .site("this member is still applying its log", mayPass: true) }
        var response: Sitepb.SiteResponse = Sitepb.SiteResponse()
        do throws(StoreError) {
            (response.kvs, response.revision) = try state.store.latestChanges(
                after: max(revision, sites.memory.sharedRevision), bytesMax: Self.lostPageBytes)
        } catch { throw CallError(error) }
        (response.done, response.compactRevision) = (response.revision == state.store.currentRevision, state.store.compactRevision)
        return response
    }

    /// The driver puts the data aside, and starts this member again without any.
    private mutating func rejoin(
        _ message: Sitepb.SiteRequest, _ states: [MemberID: Sitepb.MemberState], into effects: inout Effects
    ) throws(CallError) -> Sitepb.SiteResponse {
        guard sites.isShutOut else { throw .site("this member is not shut out", mayPass: false) }
        let led: [Sitepb.MemberState] = states.values.filter { theirs in
            theirs.leader != 0 && !theirs.shutOut && !theirs.lacksData && sites.known.last.map { theirs.takeovers.contains(where: $0.isSame) } ?? true
        }
        guard !led.isEmpty else { throw .site("it reaches no member of the new site that has a leader", mayPass: true) }
        guard message.dryRun || led.contains(where: { $0.members.contains(configuration.memberID.rawValue) }) else {
            throw .site("it is no member of the cluster any more; stop it, move its data directory away, and add it as a learner", mayPass: false)
        }
        if !message.dryRun, sites.memory.rejoinSeconds == 0 {
            var memory: Sitepb.Memory = sites.memory
            (memory.clusterID, memory.memberID) = (configuration.clusterID.rawValue, configuration.memberID.rawValue)
            (memory.rejoinSeconds, memory.members) = (max(1, monitors.unixSeconds(now)), knownMembers.map(\.message))
            remember(memory, into: &effects)
        }
        return .with { $0.done = true }
    }
}

extension Sitepb.Memory {
    /// What a member knows once its data is put aside.
    package var rejoined: Sitepb.Memory { .with { ($0.takeovers, $0.members) = (takeovers, members) } }
}
