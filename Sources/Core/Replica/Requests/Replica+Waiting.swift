import EtcdBase
import EtcdWire
import StateMachine

/// Requests that cannot be admitted yet. Each part decides when its requests go on; the way back in is the same for all.
extension Replica {
    mutating func wait(for reason: WaitReason, _ request: Request, _ batch: RequestBatch, account: QuotaAccount? = nil) throws(CallError) {
        guard waitingRoom.hasRoom(reason) else { throw .grpc(.requestTooManyRequests) }
        waitingRoom.add((WaitingRequest(request, of: batch, for: reason, now: now).alone(), account))
    }

    /// The request is checked from the beginning, since anything may have changed meanwhile.
    mutating func admitAgain(_ waiting: WaitingRequest, into effects: inout Effects) {
        admit(waiting.batch(effects.responses[Int(waiting.loop)]), into: &effects)
    }

    /// Admits each request of that queue once. It may have to wait again.
    mutating func endWaits(for reason: WaitReason, into effects: inout Effects) {
        for _ in 0..<waitingRoom.count(reason) {
            if let entry = waitingRoom.takeFirst(reason) { admitAgain(entry.waiting, into: &effects) }
        }
    }

    /// When the first request of that queue has waited for a request timeout.
    func deadlineOfWaits(for reason: WaitReason) -> Instant? { waitingRoom.oldest(reason).map { $0 + configuration.requestTimeout } }

    mutating func takeOverdue(_ reason: WaitReason) -> WaitingRequest? {
        guard let deadline = deadlineOfWaits(for: reason), deadline <= now else { return nil }
        return waitingRoom.takeFirst(reason)?.waiting
    }

    mutating func failOverdue(_ reason: WaitReason, with error: CallError, into effects: inout Effects) {
        while let waiting = takeOverdue(reason) { effects.responses[Int(waiting.loop)].fail(waiting.request.ticket, waiting.request.method, error) }
    }
}
