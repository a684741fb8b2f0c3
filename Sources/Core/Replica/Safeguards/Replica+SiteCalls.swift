import Auth
import EtcdBase
import EtcdWire
import Histories
import Membership
import Raft
import Safeguards
import StateMachine

/// sitepb.Sites. A call that changes something first asks all members for their state.
extension Replica {
    mutating func admitSiteCall(_ request: Request, _ batch: RequestBatch, into effects: inout Effects) throws(CallError) {
        let waiting: WaitingRequest = WaitingRequest(request, of: batch).alone()
        let message: Sitepb.SiteRequest = try decoded(Sitepb.SiteRequest.self, batch.block.span.subscripted(request.range))
        // Without its data a member does not know the users, and tells only what its peer port does.
        guard knowsUsers else {
            // It gets no data until it has rejoined.
            guard request.method == .siteState || request.method == .siteRejoin && sites.isShutOut else { throw .notCaughtUp }
            return try serveSiteCall(waiting, into: &effects)
        }
        guard state.auth.isEnabled, !message.password.isEmpty else {
            if awaitsAuthentication { throw .authenticationPending }
            try state.auth.requireAdmin(try user(of: request, batch))
            return try serveSiteCall(waiting, into: &effects)
        }
        let hash: [UInt8]
        do throws(AuthError) { hash = try state.auth.passwordHash(ofUser: Array(message.user.utf8)) } catch { throw CallError(error) }
        let password: [UInt8] = Array(message.password.utf8.prefix(PasswordHash.passwordBytesMax))
        passwords.start(.compare(password: password, hash: hash), for: job(waiting), into: &effects)
    }

    private var knowsUsers: Bool { state.membership[configuration.memberID] != nil && !sites.isBehind }

    /// The request's password is right, if it has one.
    mutating func serveSiteCall(_ waiting: WaitingRequest, into effects: inout Effects) throws(CallError) {
        let message: Sitepb.SiteRequest = try decoded(Sitepb.SiteRequest.self, waiting.block.span.subscripted(waiting.request.range))
        let call = SiteCall(SiteCall.Kind(waiting.request.method), message, loop: waiting.loop, ticket: waiting.request.ticket)
        try serve(call, nil, into: &effects)
    }

    /// Serves the calls whose survey has ended.
    mutating func continueSiteCalls(into effects: inout Effects) {
        while var surveyed = sites.takeSurveyedCall(now: now) {
            surveyed.states[configuration.memberID] = ownState
            do throws(CallError) { try serve(surveyed.call, surveyed.states, into: &effects) } catch {
                answer(surveyed.call, .failure(error), into: &effects)
            }
        }
    }

    /// `states`: nil until the members were asked.
    private mutating func serve(_ call: SiteCall, _ states: [MemberID: Sitepb.MemberState]?, into effects: inout Effects) throws(CallError) {
        let message: Sitepb.SiteRequest = call.message
        if knowsUsers, state.auth.isEnabled, !message.password.isEmpty {
            try state.auth.requireAdmin(AuthenticatedUser(name: Bytes(message.user), authRevision: state.auth.revision))
        }
        let seconds: Int64 = monitors.unixSeconds(now)
        var response: Sitepb.SiteResponse?
        switch (call.kind, states) {
        case (.state, _):
            response = Sitepb.SiteResponse.with { ($0.state, $0.members) = (ownState, knowsUsers ? state.membership.sorted.map(\.message) : []) }
        case (.lost, _):
            let isApplied: Bool = state.applied >= raft.committed && !isInstalling
            response = try sites.lostWrites(after: message.afterRevision, in: state.store, isApplied: isApplied)
        case (.keep, _): response = try keepOwnHistory(message, into: &effects)
        case (_, nil): carryOut(try sites.beginSurvey(for: call, own: ownState, now: now), into: &effects)
        case (.rejoin, let states?): carryOut(try sites.rejoin(call, states, unixSeconds: seconds), into: &effects)
        case (_, _) where status.isFenced: throw .site(status.refusal ?? "", mayPass: false)
        case (.move, let states?): response = try move(message, states)
        case (.takeOver, let states?): carryOut(try sites.takeOver(call, states, unixSeconds: seconds, now: now), into: &effects)
        }
        if let response { answer(call, .success(response), into: &effects) }
    }

    func answer(_ call: SiteCall, _ result: Result<Sitepb.SiteResponse, CallError>, into effects: inout Effects) {
        let responses: ResponseBuilder = effects.responses[Int(call.loop)]
        switch result {
        case .success(var response):
            response.header = state.header(stamp)
            responses.answer(call.ticket, response)
        case .failure(let error): responses.fail(call.ticket, error)
        }
    }

    // MARK: The planned move

    /// Begins the next step, and does not wait for it. A step that is begun twice has its effect once.
    private mutating func move(_ message: Sitepb.SiteRequest, _ states: [MemberID: Sitepb.MemberState]) throws(CallError) -> Sitepb.SiteResponse {
        var response: Sitepb.SiteResponse = Sitepb.SiteResponse()
        let mayBegin: Bool = !message.dryRun && monitors.changes.isEmpty
        switch SiteMove.nextStep(to: message.site, state.membership, states, isForced: message.force) {
        case .refuse(let reason): throw .site(reason, mayPass: false)
        case .wait(let reason): throw .site(reason, mayPass: true)
        case .done: (response.done, response.text) = (true, sites.summary(of: message.site))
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
}

extension SiteCall.Kind {
    fileprivate init(_ method: RequestMethod) {
        switch method {
        case .siteState: self = .state
        case .siteMove: self = .move
        case .siteTakeOver: self = .takeOver
        case .siteLost: self = .lost
        case .siteRejoin: self = .rejoin
        case .siteKeep: self = .keep
        default: preconditionFailure("\(method) is no call about sites")
        }
    }
}
