import Auth
import EtcdBase
import EtcdWire
import MVCC
import Raft

/// A proxy's question about a call whose fate is not certain yet.
struct Inquiry {
    var call: TrackedCall
    var client: ClientStream
    var deadline: Instant
}

extension CallOutcomes {
    init(_ configuration: ReplicaConfiguration, completeAfter index: LogIndex) {
        self.init(completeAfter: index, bytesMax: configuration.outcomeBytesMax, lifetime: configuration.requestTimeout.scaled(by: 2) + .seconds(1))
    }
}

extension Request {
    /// Takes the prefix of a `TrackedCall` out of `range`, if there is one.
    @inline(__always)
    mutating func separateTracking(in block: RawSpan) {
        guard let purpose = TrackedCall.purpose(of: block.subscripted(range)), method.isTrackable, tracking == nil else { return }
        tracking = purpose
        range = ByteRange(offset: Int(range.offset) + TrackedCall.prefixBytes, count: range.count - TrackedCall.prefixBytes)
    }

    /// Of the bytes before `range` that belong to the request.
    var prefixRange: ByteRange {
        tracking == nil ? ByteRange() : ByteRange(offset: Int(range.offset) - TrackedCall.prefixBytes, count: TrackedCall.prefixBytes)
    }
}

/// Writes of `etcd-proxy`, whose outcome any member can tell (ARCHITECTURE §5.11).
///
/// A tracked call is run only if no fence lies between the index that it names and its entry. So this member never proposes one again: it refuses
/// it, and the proxy sends it anew.
extension Replica {
    /// False under a leader that does not keep fences. Between two leaders calls are accepted, and refused at the next fence.
    var tracksCalls: Bool { raft.leaderKeepsFences || raft.leader == .zero || state.appliedTerm != raft.term }

    /// What the next tracked calls are to name; zero if there are to be none.
    var indexForCalls: UInt64 { tracksCalls ? state.applied.rawValue : 0 }

    /// The id for the entry of a tracked call. Throws if it may not be run.
    func idToPropose(_ request: Request, in block: ByteBlock) throws(CallError) -> TrackedCall.ID {
        let call = TrackedCall(prefix: block.span.subscripted(request.prefixRange))
        // A later index is of another history, as before a restore.
        guard tracksCalls, call.after >= fences.last.rawValue, call.after <= state.applied.rawValue else { throw .notRun(after: indexForCalls) }
        return call.id
    }

    mutating func refuseTrackedCalls(into effects: inout Effects) {
        guard proposals.hasTracked else { return }
        for client in proposals.takeTracked(holdingUntil: now + configuration.requestTimeout) {
            effects.responses[Int(client.loop)].fail(client.ticket, .notRun(after: indexForCalls))
        }
    }

    // MARK: Keeping outcomes

    /// Applies a tracked call that another member had, and makes its response if that is short.
    mutating func applyForOutcome(_ request: CommittedRequest, _ id: TrackedCall.ID, _ entry: Entry, into effects: inout Effects) {
        let budget = AnswerBudget(bytes: CallOutcomes.responseBytesMax, keys: CallOutcomes.responseBytesMax / 64)
        let applied = state.apply(request, in: entry.data.span, now: now, stamp: stamp, budget: budget, into: &outcomeResponse)
        noteApplied(request, entry, applied.result, answerBytes: 0, into: &effects)
        outcomes.add(id, applied.result, response: outcomeResponse, from: 0, at: entry.index, now: now)
        outcomeResponse.removeAll(keepingCapacity: outcomeResponse.count <= CallOutcomes.responseBytesMax)
        react(to: applied.notices)
    }

    // MARK: Inquiries

    private static var inquiriesMax: Int { 1 << 16 }

    mutating func inquire(_ request: Request, _ batch: RequestBatch, _ responses: ResponseBuilder) throws(CallError) {
        let call = TrackedCall(prefix: batch.block.span.subscripted(request.prefixRange))
        if let outcome = outcome(of: call) { return responses.answer(request.ticket, outcome) }
        // It takes a fence, and so an entry of the log.
        if state.auth.isEnabled { try state.requireUser(try user(of: request, batch)) }
        if let obstacle = obstacleToProposals { throw obstacle }
        guard inquiries.count < Self.inquiriesMax else { throw .grpc(.requestTooManyRequests) }
        let client = ClientStream(loop: batch.loop, ticket: request.ticket)
        inquiries.append(Inquiry(call: call, client: client, deadline: now + configuration.requestTimeout))
    }

    /// Nil while the call may still be run.
    private func outcome(of call: TrackedCall) -> CallOutcome? {
        if let outcome = outcomes.outcome(of: call) { return outcome }
        #if PLANTED_BUGS
            if PlantedBug.isActive(.forgottenCallRepeated), call.after < outcomes.completeAfter.rawValue { return .notRun(after: indexForCalls) }
        #endif
        guard call.after >= outcomes.completeAfter.rawValue else { return .unknown }
        return fences.last.rawValue > call.after ? .notRun(after: indexForCalls) : nil
    }

    /// After each fence, and with the ticks.
    mutating func answerInquiries(into effects: inout Effects) {
        guard !inquiries.isEmpty else { return }
        for inquiry in exchange(&inquiries, with: []) {
            let responses = effects.responses[Int(inquiry.client.loop)]
            if let outcome = outcome(of: inquiry.call) {
                responses.answer(inquiry.client.ticket, outcome)
            } else if inquiry.deadline <= now {
                responses.fail(inquiry.client.ticket, .timeout)
            } else {
                inquiries.append(inquiry)
            }
        }
    }

    // MARK: A proxy's question about this member

    static func isFromProxy(status request: Request, _ batch: RequestBatch) -> Bool {
        TrackedCall.isStatusRequest(batch.block.span.subscripted(request.range))
    }

    /// It needs no login, and so tells little more than `/metrics` does.
    func tellProxy(_ request: Request, _ responses: ResponseBuilder) throws(CallError) {
        if isStuckBehindSnapshot { throw .notCaughtUp }
        var response = Etcdserverpb.StatusResponse()
        response.header = .with { ($0.clusterID, $0.memberID) = (stamp.clusterID.rawValue, configuration.memberID.rawValue) }
        response.leader = (isElecting ? leadership.last : raft.leader).rawValue
        response.isLearner = state.isLearner
        if disk.isStalled || disk.isDatabaseStalled { response.errors = [CallError.diskStalled.text] }
        let start = responses.bytes.count
        response.encode(into: &responses.bytes)
        TrackedCall.append(index: indexForCalls, toStatusResponse: &responses.bytes)
        responses.finishMessage(request.ticket, from: start)
    }
}

extension CallOutcomes {
    /// `response`: its bytes from `start` on.
    mutating func add(
        _ id: TrackedCall.ID, _ result: AppliedRequest.Result, response: borrowing ByteBuffer, from start: Int, at index: LogIndex, now: Instant
    ) {
        switch result {
        // A physical compaction is promised for the member that was asked, and that one is gone.
        case .answered, .answeredAfterCompaction:
            add(id, response: response.span.subscripted(ByteRange(offset: start, count: response.count - start)), at: index, now: now)
        case .failed(.answerTooLarge): add(id, .unknown, at: index, now: now)
        case .failed(let error): add(id, .failed(code: error.code, text: error.text), at: index, now: now)
        }
    }
}

extension ResponseBuilder {
    fileprivate func answer(_ ticket: UInt64, _ outcome: CallOutcome) {
        let start = bytes.count
        outcome.encode(into: &bytes)
        finishMessage(ticket, from: start)
    }
}
