import MVCC
import StateMachine
import StoreV2

/// Backpressure, and clients that leave.
extension Replica {
    mutating func take(_ signal: FlowSignal, of batch: RequestBatch, _ responses: ResponseBuilder) {
        let (loop, ticket) = (batch.loop, signal.ticket)
        switch signal.kind {
        case .partTaken: longAnswers.wantsMore(ClientStream(loop: loop, ticket: ticket))
        case .answerDropped:
            if proposals.waitingClients > 0 { fences.noteCancelled(ClientStream(loop: loop, ticket: ticket)) }
            dropEarlyRequests(of: ClientStream(loop: loop, ticket: ticket))
            if longAnswers.end(ClientStream(loop: loop, ticket: ticket)) { responses.audit?.end(ticket, code: 1) }
        case .watchOpened(let caller):
            guard caller != 0 else { return }
            watches.logins.note(WatchStreamID(loop: loop, rawValue: ticket), batch.callers[Int(caller) - 1], in: batch.block, &state, now: now)
        case .watchResumes: watches.logins.noteResuming(WatchStreamID(loop: loop, rawValue: ticket))
        case .watchDrained(let bytes): watches.hub.drained(WatchStreamID(loop: loop, rawValue: ticket), bytes: bytes)
        case .watchClosed:
            dropEarlyRequests(of: ClientStream(loop: loop, ticket: ticket))
            reads.dropPostponedWatches(ticket, loop: loop)
            watches.logins.forget(WatchStreamID(loop: loop, rawValue: ticket))
            watches.hub.closeStream(WatchStreamID(loop: loop, rawValue: ticket))
        case .v2WatchClosed:
            dropEarlyRequests(of: ClientStream(loop: loop, ticket: ticket))
            state.v2.stopWatching(V2WatchClient(loop: loop, ticket: ticket))
        case .loginUsed(let caller): if caller != 0 { _ = try? user(batch.callers[Int(caller) - 1], in: batch.block) }
        }
    }
}
