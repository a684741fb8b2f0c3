import EtcdBase
import EtcdWire
import MVCC
import StateMachine

/// Connects `UsageTracking` with the requests. A call of usagepb.Usage is one of the `LongAnswers`.
extension Replica {
    /// Such a call is under way, and keeps the replica busy.
    package var isScanning: Bool { longAnswers.hasScans }

    mutating func admitUsage(_ request: Request, _ batch: RequestBatch, _ responses: ResponseBuilder) throws(CallError) {
        guard try UsageTracking.isSerializable(request, batch) else { return try gather(request, batch) }
        try beginUsage(WaitingRequest(request, of: batch), by: try user(of: request, batch), responses)
    }

    mutating func beginUsage(_ waiting: WaitingRequest, by user: AuthenticatedUser?, _ responses: ResponseBuilder) throws(CallError) {
        try checkOutstanding(responses)
        // Ranges stop adding to these bytes at half of this.
        guard longAnswers.heldBytes < 2 * configuration.answerBytesInMaking else { throw .grpc(.requestTooManyRequests) }
        let message = waiting.block.span.subscripted(waiting.request.range)
        let scan = try usage.makeScan(waiting.request.method, message, by: user, state.auth, state.store, now: now)
        // Top keeps the tables of the present period, which the next request that is counted has to copy.
        let heldBytes = (waiting.request.method == .top ? 1 << 16 : 4096) + 2 * waiting.request.range.count
        longAnswers.add(
            LongAnswer(
                call: waiting.call, client: waiting.connection, method: waiting.request.method,
                content: .scan(scan, heldBytes: heldBytes), visible: state.store.currentRevision, began: now))
    }

    /// One slice.
    mutating func continueScan(_ answer: LongAnswer, _ scan: any UsageScan, _ responses: ResponseBuilder) throws(CallError) {
        guard let effort = usage.nextSlice(of: scan, turnWeight: turn.weight, alternatesWithPieces: longAnswers.alternatesWithPieces) else {
            return longAnswers.add(answer, goesOn: true)
        }
        let start = responses.bytes.count
        responses.bytes.appendResponseHeader(stamp, revision: answer.visible)
        let isDone: Bool
        do throws(StoreError) { isDone = try scan.advance(in: state.store, effort: effort, into: &responses.bytes) } catch { throw CallError(error) }
        if isDone { return responses.finishMessage(answer.call.ticket, from: start) }
        responses.bytes.truncate(to: start)
        longAnswers.add(answer, goesOn: true)
    }

    // MARK: Counting

    /// A request is proposed. It counts whatever becomes of it.
    @inline(__always)
    mutating func countProposed(_ request: @autoclosure () -> WaitingRequest, bytes: Int) {
        let weight = usage.weight(bytes: bytes)
        if weight != 0 { count(request(), weight: weight, answerBytes: 0) }
    }

    /// A read was served. Without `answerBytes` its answer is a long one, whose bytes are counted as they are made.
    @inline(__always)
    mutating func countRead(_ read: @autoclosure () -> WaitingRequest, answerBytes: Int) {
        let weight = usage.weight(bytes: answerBytes == 0 ? 1 << 20 : answerBytes)
        if weight != 0 { count(read(), weight: weight, answerBytes: answerBytes) }
    }

    @inline(never)
    private mutating func count(_ waiting: WaitingRequest, weight: Int64, answerBytes: Int) {
        guard let source = usage.count(waiting, weight: weight, answerBytes: answerBytes, &state, now: now) else { return }
        if answerBytes == 0 { longAnswers.count(waiting.call, to: source) }
    }
}
