import EtcdBase
import EtcdWire
import Membership
import Raft
import StateMachine

/// A learner becomes a voter when it is asked for and `mayPromote` agrees: the leader knows of it, its log has 90 % of the
/// leader's, and, with `--strict-reconfig-check`, enough voters have started for the new majority. The learner must also answer the leader after the
/// request has arrived, because a dead voter can cost the quorum. Only the leader can judge that, so
/// that other members ask it. With `--learner-auto-promote` the leader does it by itself.
extension Replica {
    mutating func memberPromote(_ request: Request, _ batch: RequestBatch) throws(CallError) {
        let message = try decoded(Etcdserverpb.MemberPromoteRequest.self, batch.block.span.subscripted(request.range))
        beginPromotion(of: MemberID(message.id), client(of: request, batch.loop), token: Bytes(batch.block, batch.caller(of: request).token))
    }

    /// POST /members/promote/{id}
    mutating func peerPromote(_ request: Request, _ batch: RequestBatch, _ responses: ResponseBuilder) {
        let text = String(decoding: batch.block.span.subscripted(request.range).array, as: UTF8.self)
        guard let id = UInt64(text) else {
            return responses.failPeer(request.ticket, status: 404, "member \(text) not found in cluster")
        }
        beginPromotion(of: MemberID(id), client(of: request, batch.loop))
    }

    private mutating func beginPromotion(of id: MemberID, _ waiter: WaitingClient, token: Bytes = Bytes()) {
        let isLearner = state.membership[id]?.isLearner == true
        monitors.promotions.underWay[monitors.promotions.next] = .init(
            member: id, waiter: waiter, token: token, wasLearner: isLearner, nextAttempt: now)
        monitors.promotions.next += 1
    }

    /// Part of every turn.
    mutating func continuePromotions(into effects: inout Effects) {
        guard !monitors.promotions.underWay.isEmpty else { return }
        for (number, promotion) in monitors.promotions.underWay.ordered(by: { $0.key < $1.key }) {
            if promotion.mayBeDone, promotion.wasLearner, state.membership[promotion.member]?.isLearner == false {
                monitors.promotions.underWay[number] = nil
                answerChange(promotion.waiter, added: nil, into: &effects)
            } else if promotion.waiter.deadline <= now {
                monitors.promotions.underWay[number] = nil
                guard promotion.waiter.ticket != 0 else { continue }
                effects.responses[Int(promotion.waiter.loop)].fail(promotion.waiter.ticket, promotion.waiter.method, .timeout)
            } else if let attempt = promotion.nextAttempt, attempt <= now, !promotion.mayBeDone || state.appliedTerm == raft.term {
                attemptPromotion(number, promotion, into: &effects)
            }
        }
    }

    private mutating func attemptPromotion(_ number: UInt64, _ promotion: PendingPromotions.Promotion, into effects: inout Effects) {
        if raft.isLeader {
            monitors.promotions.underWay[number] = promote(promotion, into: &effects)
        } else if promotion.waiter.ticket == 0 {
            // The next leader decides about an automatic promotion anew.
            monitors.promotions.underWay[number] = nil
        } else if raft.leader != .zero {
            monitors.promotions.underWay[number]?.nextAttempt = nil
            monitors.calls.ask(
                raft.leader, .peerPromote, Bytes("\(promotion.member)"), token: promotion.token, for: .promotion(number), into: &effects)
        }
    }

    mutating func promotionAnswered(_ number: UInt64, _ answer: PeerAnswer, into effects: inout Effects) {
        guard let promotion = monitors.promotions.underWay[number] else { return }
        switch answer {
        case .body(let body):
            monitors.promotions.underWay[number] = nil
            respond(promotion.waiter, membersJSON: body, into: &effects)
        case .status(let status, let text):
            if let error = MembershipError(httpStatus: status, text: text) {
                monitors.promotions.underWay[number] = nil
                effects.refuseChange(promotion.waiter, error)
            } else {
                monitors.promotions.underWay[number]?.nextAttempt = now + PendingPromotions.retry
            }
        case .unreachable:
            monitors.promotions.underWay[number]?.mayBeDone = true
            monitors.promotions.underWay[number]?.nextAttempt = now + PendingPromotions.retry
        }
    }

    private func respond(_ waiter: WaitingClient, membersJSON body: Bytes, into effects: inout Effects) {
        let responses = effects.responses[Int(waiter.loop)]
        if waiter.method == .peerPromote { return responses.answer(waiter.ticket, text: body.string) }
        // The leader's list is newer than this member's.
        let members = (try? [MemberRecord]([MemberDescription](json: body.span))) ?? state.membership.sorted
        responses.answer(waiter.ticket, promotionResponse(members.map(\.message)))
    }

    // MARK: On the leader

    /// Returns the promotion if it has to wait for the learner's answer.
    private mutating func promote(_ promotion: PendingPromotions.Promotion, into effects: inout Effects) -> PendingPromotions.Promotion? {
        precondition(raft.isLeader, "only the leader knows how far a learner is")
        do throws(MembershipError) {
            try mayPromote(promotion.member)
            let isLearner: Bool = raft.memberStatus(of: promotion.member)?.isLearner == true
            if isLearner, promotion.signOfLife != .received { return try askForSignOfLife(promotion) }
            propose(.promote(promotion.member), for: promotion.waiter)
        } catch {
            counted.noteRefusedPromotion(error, promotion.waiter)
            effects.refuseChange(promotion.waiter, error)
        }
        return nil
    }

    /// An answer to an earlier heartbeat does not count, because it may have been on its way when the learner died. The question is repeated,
    /// since a heartbeat may be lost.
    private mutating func askForSignOfLife(_ promotion: PendingPromotions.Promotion) throws(MembershipError) -> PendingPromotions.Promotion {
        let isSilent: Bool = raft.memberStatus(of: promotion.member)?.silentTicks ?? 0 > configuration.electionTicks
        let isGone: Bool = isSilent && monitors.connectedSince[promotion.member] == nil
        var askedAt: Instant = now
        if case .awaited(let since) = promotion.signOfLife { askedAt = since }
        let limit: Instant = askedAt + configuration.patience
        guard now < limit, !isGone else { throw .learnerNotReady }
        raft.sendHeartbeat(to: promotion.member, context: PendingPromotions.question(askedAt))
        var waiting: PendingPromotions.Promotion = promotion
        waiting.signOfLife = .awaited(since: askedAt)
        waiting.nextAttempt = min(limit, now + PendingPromotions.retry)
        return waiting
    }

    private func mayPromote(_ id: MemberID) throws(MembershipError) {
        guard let member = raft.memberStatus(of: id) else { throw .idNotFound }
        // That a voter can't be promoted is said later.
        guard Membership.isInSync(learner: member.isLearner ? member.confirmedMatch : member.match, leader: leaderMatch) else {
            throw .learnerNotReady
        }
        guard !configuration.strictReconfigurationCheck || state.membership.isReadyToPromote, state.newcomer == .zero else {
            throw .notEnoughStartedMembers
        }
    }

    private var leaderMatch: LogIndex { raft.memberStatus(of: configuration.memberID)?.match ?? .zero }

    /// Part of every turn. With `--learner-auto-promote` the leader promotes a learner that has kept up.
    mutating func promoteByItself() {
        guard monitors.autoPromotion != nil, monitors.nextAutoPromotion <= now else { return }
        monitors.nextAutoPromotion = now + .seconds(1)
        guard raft.isLeader else {
            monitors.autoPromotion?.forget()
            return
        }
        let learners = state.membership.learners.compactMap { member -> AutoPromotion.Sighting? in
            guard let status = raft.memberStatus(of: member.id), status.report.spareAfter == .zero else { return nil }
            guard !raft.deferredLearners.contains(member.id) else { return nil }
            // Raft resets its notion of activity with every check of the quorum.
            let isActive = monitors.connectedSince[member.id] != nil || status.isRecentlyActive
            return .init(
                id: member.id, match: status.confirmedMatch, isActive: isActive && status.replication == .replicate, isStarted: member.isStarted)
        }
        let match = leaderMatch
        guard let due = monitors.autoPromotion?.due(learners, leaderMatch: match, now: now), (try? mayPromote(due)) != nil else { return }
        beginPromotion(of: due, noClient(.memberPromote))
        monitors.autoPromotion?.forget()
    }

    // MARK: Counting

}

extension MembershipError {
    /// The label of the metric etcd_server_learner_promote_failures.
    var promotionReason: String {
        switch self {
        case .idNotFound: "membership: ID not found"
        case .idRemoved: "membership: ID removed"
        case .memberNotLearner: "membership: can only promote a learner member"
        default: status.text
        }
    }
}

/// Promotions that clients wait for. This member asks the leader repeatedly until the answer is final, or the client's time is over.
struct PendingPromotions {
    struct Promotion {
        var member: MemberID
        var waiter: WaitingClient
        /// The client's.
        var token: Bytes
        /// When the client asked.
        var wasLearner: Bool
        /// A leader was asked, and its answer is lost.
        var mayBeDone = false
        /// When the leader is asked next. Nil while its answer is awaited.
        var nextAttempt: Instant?
        /// Of the learner, if this member leads.
        var signOfLife: SignOfLife = .unasked
    }

    enum SignOfLife: Equatable { case unasked, awaited(since: Instant), received }

    var underWay: [UInt64: Promotion] = [:]
    var next: UInt64 = 1

    static let retry = Interval.milliseconds(500)

    /// The context of the heartbeat. It is longer than that of a read.
    static func question(_ askedAt: Instant) -> Bytes { Bytes("sign of life for a promotion at \(askedAt.nanoseconds)") }

    /// The messages have come by streams that this member has opened, so nobody else can have sent them.
    mutating func noteAnswers(_ messages: [Message], now: Instant) {
        for (number, promotion) in underWay {
            guard case .awaited(let askedAt) = promotion.signOfLife else { continue }
            let question: Bytes = Self.question(askedAt)
            let hasAnswered: Bool = messages.contains { $0.from == promotion.member && $0.kind == .heartbeatResponse && $0.context == question }
            guard hasAnswered else { continue }
            underWay[number]?.signOfLife = .received
            underWay[number]?.nextAttempt = now
        }
    }

    /// Another member leads. As `ForwardedLeaseCalls.askAgain`.
    mutating func askAgain(now: Instant) {
        for (_, var promotion) in exchange(&underWay, with: [:]).ordered(by: { $0.key < $1.key }) {
            if promotion.nextAttempt == nil { promotion.mayBeDone = true }
            promotion.nextAttempt = now
            promotion.signOfLife = .unasked
            underWay[next] = promotion
            next += 1
        }
    }
}

extension ReplicaCounters {
    mutating func notePromotion(_ waiter: WaitingClient) {
        guard waiter.method == .memberPromote || waiter.method == .peerPromote else { return }
        learnerPromotions += 1
    }

    mutating func noteRefusedPromotion(_ error: MembershipError, _ waiter: WaitingClient) {
        guard waiter.method == .memberPromote || waiter.method == .peerPromote else { return }
        refusedPromotions[error.promotionReason, default: 0] += 1
    }
}
