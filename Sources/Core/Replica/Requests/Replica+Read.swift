import Auth
import EtcdBase
import EtcdWire
import MVCC
import Safeguards
import StateMachine

/// Serializable reads are answered at once from what is applied. Linearizable reads wait in the `ReadQueue`.
extension Replica {
    mutating func admitRange(
        _ request: Request, _ batch: RequestBatch, _ responses: ResponseBuilder, into effects: inout Effects
    ) throws(CallError) {
        let message = batch.block.span.subscripted(request.range)
        let range: Etcdserverpb.RangeRequest.View
        do throws(WireError) { range = try .init(decoding: message) } catch { throw .malformed(error) }
        do throws(StoreError) { try RequestValidation.check(range) } catch { throw CallError(error) }
        guard range.serializable else { return try gather(request, batch) }
        try checkOutstanding(responses)
        let user = try user(of: request, batch)
        let client = ClientConnection(loop: batch.loop, number: batch.caller(of: request).connection)
        let produced = responses.producedBytes
        meter.begin()
        var failure: CallError?
        do throws(CallError) { try answerRange(range, request, of: client, by: user, in: message, responses) } catch { failure = error }
        noteRead(request, in: batch.block, answer: (responses.producedBytes - produced, responses), failure: failure, into: &effects)
        if let failure { throw failure }
        countRead(WaitingRequest(request, of: batch), answerBytes: responses.producedBytes - produced)
    }

    private mutating func answerRange(
        _ range: Etcdserverpb.RangeRequest.View, _ request: Request, of client: ClientConnection, by user: AuthenticatedUser?, in message: RawSpan,
        _ responses: ResponseBuilder
    ) throws(CallError) {
        let start = responses.bytes.count
        let access = state.auth.access(user)
        let isBroad = !range.rangeEnd.isEmpty
        // One row is sent at once, whatever its length, as long as there is memory for it.
        let isMemoryScarce = isBacklogged || responses.bytesOfTurn > configuration.answerBytesPerTurn
        var budget = isMemoryScarce ? turn.forNext(isMemoryScarce: true) : isBroad ? budgetOfRange : .message
        let rest = try state.range(range, access, in: message, stamp: stamp, &budget, into: &responses.bytes)
        if isBroad, !isMemoryScarce { turn.took(budget) }
        guard let rest else { return responses.finishMessage(request.ticket, from: start) }
        let outline = AnswerOutline(&responses.bytes, from: start, rest)
        beginLongAnswer(outline, to: ClientStream(loop: responses.loop, ticket: request.ticket), .range, of: client)
    }

    /// Answers the read-only transaction that was decoded last.
    mutating func answerTxn(
        _ request: Request, of client: ClientConnection, by user: AuthenticatedUser?, in message: RawSpan, _ responses: ResponseBuilder
    ) throws(CallError) {
        if let txn = try state.longCompares(message, state.auth.access(user), keysMin: configuration.answerBytesAtOnce >> 14) {
            let call = ClientStream(loop: responses.loop, ticket: request.ticket)
            return longAnswers.add(LongAnswer(call: call, client: client, method: .txn, content: .compares(txn), visible: txn.revision, began: now))
        }
        let start = responses.bytes.count
        try state.readTxn(message, state.auth.access(user), stamp: stamp, budgetAtOnce, into: &responses.bytes)
        turn.spend(bytes: responses.bytes.count - start)
        guard let gaps = state.store.takeGaps() else { return responses.finishMessage(request.ticket, from: start) }
        let outline = AnswerOutline(&responses.bytes, from: start, gaps)
        beginLongAnswer(outline, to: ClientStream(loop: responses.loop, ticket: request.ticket), .txn, of: client)
    }

    mutating func gather(_ request: Request, _ batch: RequestBatch) throws(CallError) {
        try checkMayRead(request.method)
        reads.add(WaitingRequest(request, of: batch))
    }

    /// Answers from what is applied now.
    mutating func answer(_ waiting: WaitingRequest, _ responses: ResponseBuilder) throws(CallError) {
        let request = waiting.request
        if request.method == .range || request.method == .txn { try checkOutstanding(responses) }
        // Whoever signs tokens asks for the revision with one that is out of date.
        let isAskingRevision = request.method == .authStatus && !waiting.caller.user.isEmpty && state.auth.isEnabled
        let user = isAskingRevision ? nil : try user(waiting.caller, in: waiting.block)
        let message = waiting.block.span.subscripted(request.range)
        switch request.method {
        case .range, .rangeStream:
            let range: Etcdserverpb.RangeRequest.View
            do throws(WireError) { range = try .init(decoding: message) } catch { throw .malformed(error) }
            guard request.method == .range else { return try beginRangeStream(range, waiting, by: user, in: message) }
            try answerRange(range, request, of: waiting.connection, by: user, in: message, responses)
        case .txn:
            do throws(WireError) { try state.plan.decode(message) } catch { throw .malformed(error) }
            try answerTxn(request, of: waiting.connection, by: user, in: message, responses)
        case .children, .search: try beginUsage(waiting, by: user, responses)
        default:
            let start = responses.bytes.count
            try state.read(request, by: user, in: waiting.block.span, stamp: stamp, into: &responses.bytes)
            noteList(bytes: responses.bytes.count - start)
            responses.finishMessage(request.ticket, from: start)
        }
    }

    /// Answers a range or a transaction that only reads, and measures it.
    private mutating func query(
        _ read: WaitingRequest, askedAt: Instant, _ responses: ResponseBuilder, into effects: inout Effects
    ) throws(CallError) {
        let request = read.request
        let produced = responses.producedBytes
        meter.begin()
        var failure: CallError?
        do throws(CallError) { try answer(read, responses) } catch { failure = error }
        let answerBytes = responses.producedBytes - produced
        noteRead(request, in: read.block, answer: (answerBytes, responses), failure: failure, into: &effects)
        meter.answered(request.method == .range ? .range : .readOnlyTxn, succeeded: failure == nil, askedAt: askedAt, now: now)
        if isSlow(askedAt: askedAt) {
            let message = Bytes(read.block, request.range)
            report(request.ticket, request.method, message, askedAt: askedAt, answerBytes: answerBytes, in: responses)
        }
        if let failure { throw failure }
        countRead(read, answerBytes: answerBytes)
    }

    /// Answers that no client reads must not fill the memory.
    func checkOutstanding(_ responses: ResponseBuilder) throws(CallError) {
        guard responses.outstandingBytes < configuration.answerBytesMax else { throw .grpc(.requestTooManyRequests) }
    }

    /// Serves the reads whose barrier is reached, and gives up those that waited too long.
    mutating func finishReads(into effects: inout Effects) {
        // During an installation there are no keys to read.
        let applied: LogIndex = isInstalling ? .zero : state.applied
        let due = reads.takeDue(applied: applied, now: now)
        guard !due.isEmpty else { return }
        for barrier in due {
            let isReached = barrier.isReached(by: applied)
            if raisedRevision.isOpen { judgeRaisedRevision(at: barrier.context, isReached: isReached, into: &effects) }
            if olderPeers.firstService == .awaitsBarrier(barrier.context) { judgeOlderPeers(isBarrierReached: isReached, into: &effects) }
            for read in barrier.reads {
                if isReached {
                    serve(read, askedAt: barrier.deadline - configuration.requestTimeout, into: &effects)
                } else {
                    effects.responses[Int(read.loop)].fail(read.request.ticket, read.request.method, .timeout)
                }
            }
            if !barrier.reads.isEmpty { meter.endReads(now: now) }
        }
        reads.dealtWith(due)
    }

    private mutating func serve(_ read: WaitingRequest, askedAt: Instant, into effects: inout Effects) {
        guard !read.isPostponed else { return admitAgain(read, into: &effects) }
        let responses = effects.responses[Int(read.loop)]
        do throws(CallError) {
            switch read.request.method {
            case .downgrade: try downgradeBehindBarrier(read, responses)
            case .authenticate: try beginLogin(read, into: &effects)
            case .v2: answerV2(read, responses)
            case .leaseLeases: if !waitsForTurn(read, isLong: true) { try answer(read, responses) }
            case .watch: try endWatchFromLostHistory(read)
            case .range, .txn: try query(read, askedAt: askedAt, responses, into: &effects)
            default: try answer(read, responses)
            }
        } catch {
            responses.fail(read.request.ticket, read.request.method, error)
        }
    }
}
