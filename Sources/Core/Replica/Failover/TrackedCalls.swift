import EtcdBase
import EtcdWire
import MVCC
import Raft
import StateMachine

/// Writes of `etcd-proxy`, whose outcome any member can tell (ARCHITECTURE §5.4). Decides what a proxy is told about a call, and when. Owned by the
/// replica's thread.
///
/// A tracked call is run only if no fence lies between the index that it names and its entry. So this member never proposes one again: it refuses
/// it, and the proxy sends it anew.
struct TrackedCalls: ~Copyable {
    /// The indexes that a call may name in order to be run.
    struct Window {
        var lastFence: LogIndex
        var applied: LogIndex
        /// False under a leader that does not keep fences.
        var isOpen: Bool

        /// What the next tracked calls are to name; zero if there are to be none.
        var indexForCalls: UInt64 { isOpen ? applied.rawValue : 0 }

        /// The id for the call's entry. Throws if it may not be run.
        func admit(_ call: TrackedCall) throws(CallError) -> TrackedCall.ID {
            // A later index is of another history, as before a restore.
            guard isOpen, call.after >= lastFence.rawValue, call.after <= applied.rawValue else { throw .notRun(after: indexForCalls) }
            return call.id
        }
    }

    private var outcomes: CallOutcomes
    /// In which the response to another member's call is made.
    private var response = ByteBuffer()
    /// Questions about calls whose fate is not certain yet, oldest first.
    private var inquiries: [(call: TrackedCall, client: ClientStream, deadline: Instant)] = []
    private let timeout: Interval

    private static var inquiriesMax: Int { 1 << 16 }

    /// `index`: the calls up to this entry are not known.
    init(_ configuration: ReplicaConfiguration, completeAfter index: LogIndex) {
        timeout = configuration.requestTimeout
        outcomes = CallOutcomes(completeAfter: index, bytesMax: configuration.outcomeBytesMax, lifetime: timeout.scaled(by: 2) + .seconds(1))
    }

    /// From when on a tick has something to do.
    func nextDeadline(now: Instant) -> Instant? { inquiries.isEmpty ? outcomes.nextDeadline : now }

    mutating func tick(_ window: Window, now: Instant, _ responses: [ResponseBuilder]) {
        guard let deadline = nextDeadline(now: now), deadline <= now else { return }
        answerInquiries(window, now: now, responses)
        outcomes.dropOld(now: now)
    }

    // MARK: Keeping outcomes

    /// Applies a call that another member had, and makes its response if that is short.
    mutating func apply(
        _ request: CommittedRequest, _ id: TrackedCall.ID, _ entry: Entry, to state: inout ReplicatedState, stamp: ResponseStamp, now: Instant
    ) -> AppliedRequest {
        assert(response.count == 0)
        let budget = AnswerBudget(bytes: CallOutcomes.responseBytesMax, keys: CallOutcomes.responseBytesMax / 64)
        let applied = state.apply(request, in: entry.data.span, now: now, stamp: stamp, budget: budget, into: &response)
        outcomes.add(id, applied.result, response: response, from: 0, at: entry.index, now: now)
        response.removeAll(keepingCapacity: response.count <= CallOutcomes.responseBytesMax)
        return applied
    }

    /// A call that this member had was applied. `response`: its bytes from `start` on.
    mutating func note(
        _ id: TrackedCall.ID, _ result: AppliedRequest.Result, response: borrowing ByteBuffer, from start: Int, at index: LogIndex, now: Instant
    ) {
        outcomes.add(id, result, response: response, from: start, at: index, now: now)
    }

    /// The same for one whose response is made in parts, and is not kept.
    mutating func noteLongAnswer(_ id: TrackedCall.ID, at index: LogIndex, now: Instant) { outcomes.add(id, .unknown, at: index, now: now) }

    /// A snapshot has taken the place of the entries up to `index`.
    mutating func forget(through index: LogIndex) { outcomes.removeAll(completeAfter: index) }

    // MARK: Inquiries

    var hasInquiries: Bool { !inquiries.isEmpty }

    /// Whether a fence would settle an inquiry. None is certain to follow an index that this member has not reached.
    func awaitsFence(applied: LogIndex) -> Bool { inquiries.contains { $0.call.after <= applied.rawValue } }

    /// False, and no answer, while the call may still be run.
    func answer(_ ticket: UInt64, about call: TrackedCall, _ window: Window, _ responses: ResponseBuilder) -> Bool {
        guard let outcome = outcome(of: call, window) else { return false }
        let start = responses.bytes.count
        outcome.encode(into: &responses.bytes)
        responses.finishMessage(ticket, from: start)
        return true
    }

    private func outcome(of call: TrackedCall, _ window: Window) -> CallOutcome? {
        precondition(window.lastFence <= window.applied, "only a fence that is applied shows that a call was not run")
        if let outcome = outcomes.outcome(of: call) { return outcome }
        #if PLANTED_BUGS
            if PlantedBug.isActive(.forgottenCallRepeated), call.after < outcomes.completeAfter.rawValue {
                return .notRun(after: window.indexForCalls)
            }
        #endif
        guard call.after >= outcomes.completeAfter.rawValue else { return .unknown }
        return window.lastFence.rawValue > call.after ? .notRun(after: window.indexForCalls) : nil
    }

    mutating func addInquiry(about call: TrackedCall, of client: ClientStream, now: Instant) throws(CallError) {
        guard inquiries.count < Self.inquiriesMax else { throw .grpc(.requestTooManyRequests) }
        inquiries.append((call, client, now + timeout))
    }

    /// After each fence, and with the ticks. `responses`: by client loop.
    mutating func answerInquiries(_ window: Window, now: Instant, _ responses: [ResponseBuilder]) {
        guard !inquiries.isEmpty else { return }
        for inquiry in exchange(&inquiries, with: []) {
            let responses = responses[Int(inquiry.client.loop)]
            if answer(inquiry.client.ticket, about: inquiry.call, window, responses) { continue }
            if inquiry.deadline <= now { responses.fail(inquiry.client.ticket, .timeout) } else { inquiries.append(inquiry) }
        }
    }
}

extension CallOutcomes {
    fileprivate mutating func add(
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
