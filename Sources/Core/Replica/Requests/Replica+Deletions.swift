import EtcdBase
import MVCC
import StateMachine
import Storage

/// Carries out what `RangeDeletions` decides.
extension Replica {
    /// Returns true if the request is admitted again later. `bytes` is the memory that its range deletions need, and `valueBytes` that for the
    /// values that it writes again.
    mutating func waitsForMemory(bytes: Int, valueBytes: Int = 0, _ request: Request, _ batch: RequestBatch) throws(CallError) -> Bool {
        let (isDeletion, bytes): (Bool, Int) = (bytes >= valueBytes, bytes + valueBytes)
        guard bytes > 0 else { return false }
        switch deletions.judge(bytes: bytes, uncommittedBytes: state.store.backend.uncommittedBytes, proposals, configuration, now: now) {
        case .propose: return false
        case .reject where isDeletion: throw .noMemoryForDeletion(bytes: bytes, shortage: configuration.freeMemory.shortageText)
        case .reject: throw noMemory(bytes, advice: "use ignore_value on fewer keys at once")
        case .wait:
            var waiting: WaitingRequest = WaitingRequest(request, of: batch).alone()
            waiting.isPostponed = batch.hasWaited || batch.isItsTurn
            deletions.hold(waiting, until: now + configuration.requestTimeout)
            return true
        }
    }

    /// With every tick.
    mutating func admitWaitingDeletions(into effects: inout Effects) {
        for (waiting, deadline) in deletions.takeWaiting() {
            let responses: ResponseBuilder = effects.responses[Int(waiting.loop)]
            guard now < deadline else {
                responses.fail(waiting.request.ticket, waiting.request.method, .timeout)
                continue
            }
            var batch: RequestBatch = waiting.batch(deliveredBytes: responses.deliveredBytes, queuedBytes: responses.queuedBytes)
            batch.isItsTurn = true
            deletions.deadlineOfRetry = deadline
            admit(batch, into: &effects)
        }
        deletions.deadlineOfRetry = nil
    }
}
