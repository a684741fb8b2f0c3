import EtcdBase
import EtcdWire
import Membership
import Raft
import StateMachine

/// etcdserverpb.Cluster. This member checks changes as far as it can, proposes them, and answers when they are applied.
extension Replica {
    mutating func memberAdd(_ request: Request, _ batch: RequestBatch) throws(CallError) {
        let message = try decoded(Etcdserverpb.MemberAddRequest.self, batch.block.span.subscripted(request.range))
        let change = try explained { () throws(MembershipError) in
            let urls = try MembershipChange.checkedURLs(message.peerURLs)
            try monitors.mayAdd(isLearner: message.isLearner, state.membership, configuration, now: now)
            // The same addresses within the same second give the same member, unless it has been removed in between.
            var seconds: Int64 = monitors.unixSeconds(now)
            while state.membership.removed.contains(Identity.member(peerURLs: urls, addedAtUnixSeconds: seconds)) { seconds += 1 }
            let id = Identity.member(peerURLs: urls, addedAtUnixSeconds: seconds)
            let member: MemberRecord = MemberRecord(id: id, name: "", peerURLs: urls, isLearner: message.isLearner)
            guard member.isLearner else { return MembershipChange.add(member) }
            return .addLearner(member, maxLearners: configuration.maxLearners, isBesideStandby: state.membership.hasSites)
        }
        try propose(change, request, batch.loop)
    }

    mutating func memberRemove(_ request: Request, _ batch: RequestBatch) throws(CallError) {
        let message = try decoded(Etcdserverpb.MemberRemoveRequest.self, batch.block.span.subscripted(request.range))
        let id = MemberID(message.id)
        try explained { () throws(MembershipError) in try monitors.mayRemove(id, state.membership, configuration, now: now) }
        let requestID: UInt64 = proposals.nextID
        try propose(.remove(id), request, batch.loop)
        guard id == configuration.memberID else { return }
        leadership.ownRemovals = leadership.ownRemovals.filter { proposals.isWaiting($0) } + [requestID]
    }

    /// The leader stops sending to a removed member, which therefore may never learn that the entry is committed. It learns of its removal when another
    /// member refuses its connection, and answers the waiting clients then.
    mutating func answerOwnRemovals(into effects: inout Effects) {
        let remaining: [Etcdserverpb.Member] = state.membership.sorted.filter { $0.id != configuration.memberID }.map(\.message)
        let header: Etcdserverpb.ResponseHeader = state.membershipHeader(stamp)
        let response: Etcdserverpb.MemberRemoveResponse = .with { ($0.header, $0.members) = (header, remaining) }
        for id in exchange(&leadership.ownRemovals, with: []) {
            if let waiter = proposals.take(id) { effects.responses[Int(waiter.loop)].answer(waiter.ticket, response) }
        }
    }

    mutating func memberUpdate(_ request: Request, _ batch: RequestBatch) throws(CallError) {
        let message = try decoded(Etcdserverpb.MemberUpdateRequest.self, batch.block.span.subscripted(request.range))
        let id = MemberID(message.id)
        // etcd accepts any text, and members that get an invalid address exit.
        try explained { () throws(MembershipError) in _ = try MembershipChange.checkedURLs(message.peerURLs) }
        // In the log, an update of member 0 stands for no change.
        guard id != .zero else { throw .grpc(.memberNotFound) }
        try propose(
            .update(id, peerURLs: message.peerURLs, isLearner: state.membership[id]?.isLearner ?? false), request, batch.loop)
    }

    private func explained<Value>(_ body: () throws(MembershipError) -> Value) throws(CallError) -> Value {
        do throws(MembershipError) { return try body() } catch { throw .grpc(error.status) }
    }

    // MARK: Proposing

    private mutating func propose(_ change: MembershipChange, _ request: Request, _ loop: UInt8) throws(CallError) {
        try checkMayPropose()
        propose(change, for: client(of: request, loop))
    }

    mutating func propose(_ change: MembershipChange, for client: WaitingClient) {
        let id = proposals.expect(client)
        let context = change.context.map { Bytes($0) } ?? Bytes()
        let entry = ConfigurationChange(id: id, [change.single], context: context)
        monitors.changes.add(entry, now: now)
    }

    // MARK: Answers

    /// Answers a change that was applied. `added`: the new member.
    func answerChange(_ waiter: WaitingClient, added: MemberRecord?, into effects: inout Effects) {
        guard waiter.ticket != 0 else { return }
        let responses = effects.responses[Int(waiter.loop)]
        let members = state.membership.sorted.map(\.message)
        let header = state.membershipHeader(stamp)
        switch waiter.method {
        case .memberAdd:
            let response = Etcdserverpb.MemberAddResponse.with { ($0.header, $0.member, $0.members) = (header, added?.message, members) }
            responses.answer(waiter.ticket, response)
        case .memberRemove:
            responses.answer(waiter.ticket, Etcdserverpb.MemberRemoveResponse.with { ($0.header, $0.members) = (header, members) })
        case .memberUpdate:
            responses.answer(waiter.ticket, Etcdserverpb.MemberUpdateResponse.with { ($0.header, $0.members) = (header, members) })
        case .peerPromote:
            responses.answer(waiter.ticket, text: "[" + state.membership.sorted.map(\.json).joined(separator: ",") + "]\n")
        default:
            responses.answer(waiter.ticket, promotionResponse(members))
        }
    }

    func promotionResponse(_ members: [Etcdserverpb.Member]) -> Etcdserverpb.MemberPromoteResponse {
        .with {
            $0.header = state.membershipHeader(stamp)
            $0.members = members
        }
    }

    mutating func memberList(_ request: Request, _ batch: RequestBatch, _ responses: ResponseBuilder) throws(CallError) {
        let message = try decoded(Etcdserverpb.MemberListRequest.self, batch.block.span.subscripted(request.range))
        if message.linearizable { try gather(request, batch) } else { try answer(WaitingRequest(request, of: batch), responses) }
    }
}

extension MembershipChange {
    var single: ConfigurationChange.Single {
        switch self {
        case .add(let member): .init(member.isLearner ? .addLearner : .addVoter, member.id)
        case .addLearner, .demote: .init(.addLearner, member)
        case .promote(let id): .init(.addVoter, id)
        case .remove(let id), .replace(let id, _): .init(.removeMember, id)
        case .update(let id, _, _): .init(.updateMember, id)
        }
    }
}

extension MemberRecord {
    package var message: Etcdserverpb.Member {
        var message = Etcdserverpb.Member()
        message.id = id.rawValue
        message.name = name
        message.peerURLs = peerURLs
        message.clientURLs = clientURLs
        message.isLearner = isLearner
        (message.site, message.neverLeads) = (site, neverLeads)
        return message
    }
}

extension ResponseBuilder {
    /// Answers a client with a gRPC status, and another member with an HTTP status.
    func fail(_ ticket: UInt64, _ method: RequestMethod, _ error: CallError) {
        if method.isFromPeer { failPeer(ticket, status: 500, error.text) } else { fail(ticket, error) }
    }
}

extension RequestMethod {
    var isFromPeer: Bool {
        switch self {
        case .peerLeaseKeepAlive, .peerLeaseTimeToLive, .peerLeaseDeadlines, .peerPromote, .peerHashKV, .peerDowngradeEnabled, .peerVersion,
            .peerState:
            true
        default: false
        }
    }
}

extension ClusterMonitors {
    func mayAdd(isLearner: Bool, _ membership: Membership, _ configuration: ReplicaConfiguration, now: Instant) throws(MembershipError) {
        guard configuration.strictReconfigurationCheck else { return }
        guard isLearner || membership.isReadyToAddVoter else { throw .notEnoughStartedMembers }
        let connected = self.connected(for: Self.healthWindow, now: now)
        guard membership.keepsQuorumAfterAddition(me: configuration.memberID, connected: connected) else { throw .unhealthy }
    }

    /// limits.tsv, "member add health window".
    private static var healthWindow: Interval { .seconds(5) }

    func mayRemove(_ id: MemberID, _ membership: Membership, _ configuration: ReplicaConfiguration, now: Instant) throws(MembershipError) {
        // A learner does not count for the quorum.
        guard configuration.strictReconfigurationCheck, membership[id]?.isLearner != true else { return }
        guard membership.isReadyToRemoveVoter(id) else { throw .notEnoughStartedMembers }
        let connected = self.connected(for: .zero, now: now)
        guard membership.keepsQuorum(without: id, me: configuration.memberID, connected: connected) else { throw .unhealthy }
    }
}

extension Effects {
    func refuseChange(_ waiter: WaitingClient, _ error: MembershipError) {
        guard waiter.ticket != 0 else { return }
        let responses = self.responses[Int(waiter.loop)]
        if waiter.method == .peerPromote {
            responses.failPeer(waiter.ticket, status: error.httpAnswer.status, error.httpAnswer.text)
        } else {
            responses.fail(waiter.ticket, .grpc(error.status))
        }
    }
}
