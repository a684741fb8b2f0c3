import EtcdBase
import EtcdWire
import Raft
import StateMachine

/// Measures requests, and reports those that take long. Nothing here has an influence on what they do.
extension Replica {
    /// An entry's request was applied; `answerBytes` of an answer were written.
    @inline(__always)
    mutating func noteApplied(
        _ request: CommittedRequest, _ entry: Entry, _ result: AppliedRequest.Result, answerBytes: Int, into effects: inout Effects
    ) {
        meter.work.note(.applied(request.kind), succeeded: !result.isFailure)
        guard state.isBroad else { return }
        state.isBroad = false
        endApplied(request, entry, result, answerBytes: answerBytes, into: &effects)
    }

    private mutating func endApplied(
        _ request: CommittedRequest, _ entry: Entry, _ result: AppliedRequest.Result, answerBytes: Int, into effects: inout Effects
    ) {
        let (took, requests) = meter.endLap()
        guard took > configuration.applyExpected else { return }
        var slow = SlowRequest(
            kind: .applied(request.kind), message: entry.data.slice(Int(request.body.offset), count: request.body.count), took: took,
            together: requests, answerBytes: answerBytes)
        if case .failed(let error) = result { slow.failure = error.text }
        report(slow, into: &effects)
    }

    /// The last lap of a turn's entries.
    mutating func endApplied(through last: LogIndex, into effects: inout Effects) {
        let (took, requests) = meter.endLap()
        meter.stop()
        meter.endAnswers(now: now)
        guard took > configuration.applyExpected, requests > 0 else { return }
        let data = raft.entry(at: last).data
        guard let request = CommittedRequest(decoding: data.span) else { return }
        report(
            SlowRequest(
                kind: .applied(request.kind), message: data.slice(Int(request.body.offset), count: request.body.count), took: took,
                together: requests),
            into: &effects)
    }

    private mutating func report(_ slow: SlowRequest, into effects: inout Effects) {
        counted.slowRequests += 1
        if effects.slow.count < Self.reportsMax { effects.slow.append(slow) }
    }

    /// In one turn. Each keeps its request in memory until it is written down.
    private static var reportsMax: Int { 16 }

    // MARK: Reads

    /// A range or a transaction that only reads was answered, or has failed. The answer is the last in `responses`.
    mutating func noteRead(
        _ request: Request, in block: ByteBlock, answer: (bytes: Int, responses: ResponseBuilder), failure: CallError?, into effects: inout Effects
    ) {
        let kind = request.method == .range ? RequestTimes.Kind.range : .readOnlyTxn
        meter.work.note(kind, succeeded: failure == nil)
        guard state.isBroad else { return }
        state.isBroad = false
        let (took, requests) = meter.endLap()
        guard took > configuration.applyExpected else { return }
        report(
            SlowRequest(
                kind: kind, message: Bytes(block, request.range), took: took, together: requests, answerBytes: answer.bytes,
                answerKeys: kind == .range ? answer.responses.keysOfRange(inLast: answer.bytes) : nil, failure: failure?.text ?? ""),
            into: &effects)
    }

    // MARK: Calls

    /// A client's call is answered `now`.
    @inline(__always)
    func isSlow(askedAt: Instant) -> Bool { now - askedAt > configuration.answerExpected }

    func report(
        _ ticket: UInt64, _ method: RequestMethod, _ message: Bytes, askedAt: Instant, answerBytes: Int, in responses: ResponseBuilder
    ) {
        guard responses.batch.slow.count < Self.reportsMax else { return }
        responses.note(SlowCall(ticket: ticket, method: method, message: message, took: now - askedAt, answerBytes: answerBytes))
    }
}

extension AppliedRequest.Result {
    /// As etcd counts it: to compact what is compacted already is no failure.
    var isFailure: Bool {
        guard case .failed(let error) = self else { return false }
        return error != .grpc(.compacted)
    }
}

extension ResponseBuilder {
    /// How many keys the RangeResponse has that was written last. Nil if it has been handed over already.
    fileprivate func keysOfRange(inLast count: Int) -> Int? {
        guard count > 0, count <= bytes.count else { return nil }
        let answer = bytes.span.subscripted(ByteRange(offset: bytes.count - count, count: count))
        var keys = 0
        do throws(WireError) {
            var cursor = try FieldCursor(answer)
            while !cursor.isAtEnd {
                let tag = try cursor.tag(answer)
                if tag.number == 2 { keys += 1 }
                try cursor.skip(answer, tag)
            }
        } catch { return nil }
        return keys
    }
}

extension RequestMeter {
    mutating func endReads(now: Instant) {
        if work.noted > 0 { _ = endLap() }
        stop()
        endAnswers(now: now)
    }
}
