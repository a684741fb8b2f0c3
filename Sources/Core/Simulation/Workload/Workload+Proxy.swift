import EtcdBase
import EtcdWire
import Replica

/// What `etcd-proxy` does for the writes of plain clients: it tracks them, asks another member when the first is lost or silent, and sends a write
/// again when it is told that it was not run. The witness sees one operation, which must be in the log at most once.
struct SimulatedProxy {
    struct Call {
        var tracked: TrackedCall
        var isInquiry: Bool
        var attemptsLeft: Int
    }

    /// By client.
    var calls: [Int: Call] = [:]
    /// By slot: what the member has last said that calls are to name.
    var indexes: [Int: UInt64] = [:]
    var lastNumber: UInt64 = 0
}

extension Workload {
    /// Begins a client's operation.
    func begin(_ request: OperationRequest, by user: ClientIdentity, slot: Int, client place: Int, _ now: Instant) {
        proxy.calls[place] = nil
        // A token is known only to the members that have applied its login, which the witness checks for the member that is asked first.
        guard mix.usesProxy, user.token.isEmpty, isTracked(request) else {
            clients[place] = ask(request, by: user, slot: slot, owner: .client(place), client: place, now)
            return
        }
        if dice.happens(1, in: 4) { _ = send(.status, TrackedCall.statusRequest, to: slot, owner: .proxy) }
        run(witness.invoked(request, by: user, client: place, slot: slot, at: now), place, slot: slot, attemptsLeft: 8, now)
    }

    private func isTracked(_ request: OperationRequest) -> Bool {
        switch request {
        case .put, .deleteRange: true
        case .txn(let txn): !witness.isReadOnly(txn)
        default: false
        }
    }

    private func run(_ operation: Int, _ place: Int, slot: Int, attemptsLeft: Int, _ now: Instant) {
        proxy.lastNumber += 1
        let tracked = TrackedCall(id: .init(proxy: 1, number: proxy.lastNumber), after: proxy.indexes[slot] ?? 0)
        proxy.calls[place] = .init(tracked: tracked, isInquiry: false, attemptsLeft: attemptsLeft)
        let patience = dice.pick([.milliseconds(20), .milliseconds(900), mix.patience])
        attempt(operation, tracked.message(toRun: encoded(witness.operations[operation].request)), place, slot: slot, until: now + patience)
    }

    private func attempt(_ operation: Int, _ message: Bytes, _ place: Int, slot: Int, until due: Instant) {
        if let earlier = clients[place].waiting { tickets[earlier.ticket] = nil }
        let asked = witness.operations[operation]
        let ticket = send(method(asked.request), message, to: slot, owner: .client(place), by: asked.user)
        clients[place] = Actor(due: due, waiting: Waiting(ticket: ticket, operation: operation, slot: slot))
    }

    /// The member is lost or silent. False if the client is left in doubt.
    func inquire(for place: Int, _ now: Instant) -> Bool {
        guard var call = proxy.calls[place], call.attemptsLeft > 0, let waiting = clients[place].waiting else { return false }
        let others = members.filter { $0.isUp && $0.slot != waiting.slot }
        guard !others.isEmpty else { return false }
        (call.isInquiry, call.attemptsLeft) = (true, call.attemptsLeft - 1)
        proxy.calls[place] = call
        attempt(waiting.operation, call.tracked.inquiry, place, slot: dice.pick(others).slot, until: now + mix.patience)
        return true
    }

    /// The answer as the client gets it. Nil if there is another attempt, or the client is left in doubt.
    func relayed(_ answer: Answer, to place: Int, _ now: Instant) -> Answer? {
        guard let call = proxy.calls[place], let waiting = clients[place].waiting else { return answer }
        let outcome: CallOutcome
        if call.isInquiry {
            outcome = answer.kind == .failure ? .unknown : CallOutcome(decoding: Bytes(answer.bytes))
        } else {
            guard answer.kind == .failure, let index = TrackedCall.index(inRefusal: answer.code, answer.text) else { return answer }
            outcome = .notRun(after: index)
        }
        switch outcome {
        case .answered(let response): return Answer(slot: answer.slot, ticket: answer.ticket, kind: .message, code: 0, bytes: response.array)
        case .failed(let code, let text): return Answer(slot: answer.slot, ticket: answer.ticket, kind: .failure, code: code, bytes: Array(text.utf8))
        case .notRun(let index) where call.attemptsLeft > 0:
            proxy.indexes[answer.slot] = index
            run(waiting.operation, place, slot: answer.slot, attemptsLeft: call.attemptsLeft - 1, now)
        case .notRun, .unknown:
            guard outcome != .unknown || !inquire(for: place, now) else { break }
            abandon(&clients[place], now)
            clients[place].due = later(now, mean: mix.pause)
        }
        return nil
    }

    func noteIndex(in status: Answer) {
        tickets[status.ticket] = nil
        if status.kind == .message { proxy.indexes[status.slot] = TrackedCall.index(inStatusResponse: status.bytes.rawSpan) }
    }
}
