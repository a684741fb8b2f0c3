import EtcdBase
import EtcdWire
import MVCC
import StateMachine
import Storage

/// Answers of many megabytes or keys, made in pieces. `LongAnswers` has the ones that are under way.
extension Replica {
    /// Reading so many rows takes about two milliseconds, which is what other requests may have to wait.
    private var rowsPerPiece: Int { state.store.backend.isReadingFromDisk ? 16 : 2_000 }
    private static let rowsPerJob: Int = 4_096

    // MARK: Beginning

    /// What the next request may read at once.
    var budgetAtOnce: AnswerBudget { turn.forNext(isMemoryScarce: isBacklogged || longAnswers.heldBytes >= configuration.answerBytesInMaking) }

    /// The same for a range of many keys. Rows that come from the disk take a hundred times as long.
    var budgetOfRange: AnswerBudget {
        var budget = budgetAtOnce
        let isCold: Bool = state.store.backend.isReadingFromDisk
        if isCold { budget = .atOnce(bytes: min(budget.bytesLeft, configuration.answerBytesAtOnce / 32)) }
        // For fewer, waking a reader costs more than reading them.
        budget.rowsMax = isCold ? 16 : 256
        return budget
    }

    /// Makes the rest of an answer piece by piece. `isApplied`: the request has changed something.
    mutating func beginLongAnswer(
        _ outline: AnswerOutline, to call: ClientStream, _ method: RequestMethod, of client: ClientConnection, isApplied: Bool = false
    ) {
        longAnswers.add(
            LongAnswer(
                call: call, client: client, method: method, content: .message(outline), isApplied: isApplied,
                visible: state.store.currentRevision, began: now))
    }

    /// RangeStream (3.7): the parts of the answer are messages. Merged, they are what Range answers.
    mutating func admitRangeStream(_ request: Request, _ batch: RequestBatch) throws(CallError) {
        let message = batch.block.span.subscripted(request.range)
        let range: Etcdserverpb.RangeRequest.View
        do throws(WireError) { range = try .init(decoding: message) } catch { throw .malformed(error) }
        do throws(StoreError) { try RequestValidation.check(range) } catch { throw CallError(error) }
        if let refusal = RequestValidation.streamRefusal(range) { throw .unsupported(refusal) }
        guard range.serializable else { return try gather(request, batch) }
        try beginRangeStream(range, WaitingRequest(request, of: batch), by: try user(of: request, batch), in: message)
    }

    mutating func beginRangeStream(
        _ range: Etcdserverpb.RangeRequest.View, _ request: WaitingRequest, by user: AuthenticatedUser?, in message: RawSpan
    ) throws(CallError) {
        try state.checkRead(state.auth.access(user), message.subscripted(range.key), message.subscripted(range.rangeEnd))
        let rows: RangeCursor
        do throws(StoreError) { rows = try state.store.cursor(range, in: message) } catch { throw CallError(error) }
        longAnswers.add(
            LongAnswer(
                call: request.call, client: request.connection, method: .rangeStream, content: .stream(rows), visible: state.store.currentRevision,
                began: now))
        countRead(request, answerBytes: 0)
    }

    /// Whether the request has to wait until its client's turn comes: it can only be served as a whole, and this turn is long already.
    /// `isLong`: its answer may be long, so it also waits while the client loops have yet to take other answers.
    mutating func waitsForTurn(_ request: WaitingRequest, isLong: Bool = false) -> Bool {
        guard turn.isSpent || isLong && isBacklogged else { return false }
        let request = request.alone()
        longAnswers.add(
            LongAnswer(
                call: request.call, client: request.connection, method: request.request.method, content: .whole(request),
                visible: state.store.currentRevision, began: now))
        return true
    }

    /// An answer with a list was made as a whole. To make it takes some times as long as copying it.
    mutating func noteList(bytes: Int) { turn.spend(bytes: bytes * 16) }

    // MARK: Continuing

    /// A piece of one answer, or several answers that lack only a few rows. More is not done in a turn, since other requests wait meanwhile.
    mutating func continueLongAnswers(into effects: inout Effects) {
        guard longAnswers.hasWork, !isInstalling else { return }
        var left = rowsPerPiece
        while left > 0, !isBacklogged, longAnswers.hasWork, let answer = longAnswers.takeNext() {
            left -= continueLongAnswer(answer, hasRead: false, into: &effects)
        }
    }

    mutating func jobReturned(of call: ClientStream, into effects: inout Effects) {
        guard !isInstalling else { return snapshots.receiving.returnedJobs.append(call) }
        if let answer = longAnswers.resume(call) { _ = continueLongAnswer(answer, hasRead: true, into: &effects) }
    }

    /// Returns what it has cost, in rows. `hasRead`: its job has come back.
    private mutating func continueLongAnswer(_ answer: LongAnswer, hasRead: Bool, into effects: inout Effects) -> Int {
        let responses = effects.responses[Int(answer.call.loop)]
        // Then the job's bytes become the next block as they are.
        if hasRead || answer.heldBytes > configuration.answerPartBytes { responses.beginBlock() }
        let (start, produced) = (responses.bytes.count, responses.producedBytes)
        // What cannot be cut may take long, and so may what fails.
        var rows = rowsPerPiece
        do throws(CallError) {
            switch answer.content {
            case .message(let outline):
                let before = outline.cost
                if let job = try continueMessage(answer, outline, hasRead: hasRead, responses) {
                    rows = job.cost
                    longAnswers.hand(job, of: answer, into: &effects)
                } else {
                    rows = outline.cost - before
                }
            case .stream(let cursor): rows = try sendStreamPart(answer, cursor, responses, into: &effects)
            case .compares(let txn):
                var next: LongAnswer = answer
                if let job = try state.advance(txn, keysMax: Self.rowsPerJob) {
                    longAnswers.hand(job, of: answer, into: &effects)
                    break
                }
                if txn.isDone {
                    try state.answer(txn, stamp: stamp, budgetAtOnce, into: &responses.bytes)
                    next.content = .message(AnswerOutline(&responses.bytes, from: start, state.store.takeGaps() ?? []))
                }
                longAnswers.add(next, goesOn: true)
            case .scan(let scan, _): try continueScan(answer, scan, responses)
            case .whole(let request): try serveWhole(request, responses, into: &effects)
            }
        } catch {
            responses.bytes.truncate(to: start)
            // With the error alone the client would believe that nothing was written.
            let hidesChanges = answer.isApplied && error != .answerTooLarge
            let failure = hidesChanges ? CallError.other("etcdserver: the changes were made, but the answer is lost: \(error.text)") : error
            // The leader's database may lack the revision that was the present one. Clients repeat a read after this error, and not after that.
            let isOvertaken: Bool = failure == CallError(StoreError.compacted) && answer.began <= snapshots.receiving.installedAt
            responses.fail(answer.call.ticket, answer.method, isOvertaken ? .notCaughtUp : failure)
        }
        let bytes = responses.producedBytes - produced
        if let source = answer.source, bytes > 0 { usage.count(readBytes: bytes, to: source) }
        return max(1, rows, bytes * rowsPerPiece / configuration.answerPartBytes)
    }

    private mutating func serveWhole(_ request: WaitingRequest, _ responses: ResponseBuilder, into effects: inout Effects) throws(CallError) {
        switch request.request.method {
        case .v2: answerV2(request, isItsTurn: true, responses)
        case .txn: admitAgain(request, into: &effects)
        default: try answer(request, responses)
        }
    }

    /// Returns the job that has to run first, if there is one.
    private mutating func continueMessage(
        _ answer: LongAnswer, _ outline: AnswerOutline, hasRead: Bool, _ responses: ResponseBuilder
    ) throws(CallError) -> RowJob? {
        // A short answer is sent as a whole, unless it has very many rows.
        let (atOnce, partBytes) = (configuration.answerBytesAtOnce, configuration.answerPartBytes)
        let textMax: Int = longAnswers.textBytesMax(of: outline, configuration, now: now)
        let wasMeasured: Bool = outline.isMeasured
        // A job that has come back has sorted them already.
        if !hasRead { try checkMemory(outline.sortingBytes, advice: "sort fewer keys, or read them in the order of the keys") }
        do throws(StoreError) {
            let bytesMax: Int = outline.bytes <= atOnce ? atOnce : partBytes
            if !hasRead, let job = try outline.beginJob(in: state.store, textMax: textMax, bytesMax: bytesMax, rowsMax: Self.rowsPerJob) {
                return job
            }
            if !wasMeasured { try outline.prepare(from: state.store, textMax: textMax, rowsMax: rowsPerPiece) }
        } catch { throw CallError(error) }
        try answer.checkLength(of: outline)
        if wasMeasured || outline.isMeasured && outline.bytes - outline.textBytes <= partBytes / 16 {
            try sendPart(answer, outline, responses)
        } else {
            longAnswers.add(answer, goesOn: true)
        }
        return nil
    }

    private mutating func sendPart(_ answer: LongAnswer, _ outline: AnswerOutline, _ responses: ResponseBuilder) throws(CallError) {
        let isFirst = outline.sentBytes == 0
        let start = responses.bytes.count
        let bytesMax = outline.bytes <= configuration.answerBytesAtOnce ? outline.bytes : configuration.answerPartBytes
        do throws(StoreError) {
            try outline.appendPart(from: state.store, bytesMax: bytesMax, rowsMax: rowsPerPiece, into: &responses.bytes)
        } catch { throw CallError(error) }
        guard outline.isSent ? outline.sentBytes == outline.bytes : outline.sentBytes < outline.bytes else {
            // What was announced cannot be kept any more, but no reader may end a member.
            throw .other("etcdserver: the data changed while it was read")
        }
        if isFirst, outline.isSent { return responses.finishMessage(answer.call.ticket, from: start) }
        if outline.bytes > configuration.answerBytesAtOnce { longAnswers.notePart(now: now) }
        let isEmpty = responses.bytes.count == start
        if !isEmpty { responses.finishPart(answer.call.ticket, from: start, length: isFirst ? outline.bytes : nil) }
        if outline.isSent {
            responses.audit?.end(answer.call.ticket, code: 0)
        } else if isEmpty {
            longAnswers.add(answer, goesOn: true)
        } else {
            longAnswers.suspend(answer)
        }
    }

    /// Returns what it has cost, in rows.
    private mutating func sendStreamPart(_ answer: LongAnswer, _ cursor: RangeCursor, _ responses: ResponseBuilder, into effects: inout Effects)
        throws(CallError) -> Int
    {
        var (answer, rows) = (answer, cursor)
        do throws(StoreError) {
            // Kubernetes stops reading when its page is full, so the count has to be in the message with the last key.
            guard try state.store.countAhead(&rows, rowsMax: rowsPerPiece) else {
                answer.content = .stream(rows)
                longAnswers.add(answer, goesOn: true)
                return rows.cost - cursor.cost
            }
            if let job = try state.store.beginJob(&rows, bytesMax: configuration.answerPartBytes, rowsMax: 2_000) {
                answer.content = .stream(rows)
                longAnswers.hand(job, of: answer, into: &effects)
                return rows.cost - cursor.cost
            }
        } catch { throw CallError(error) }
        let start = responses.bytes.count
        responses.bytes.append(0x0A)
        let response = responses.bytes.count
        do throws(StoreError) {
            if !rows.isAtEnd {
                try state.store.appendRows(
                    of: &rows, bytesMax: configuration.answerPartBytes, rowsMax: rowsPerPiece, into: &responses.bytes)
            }
        } catch { throw CallError(error) }
        answer.content = .stream(rows)
        if rows.isAtEnd {
            responses.bytes.appendResponseHeader(stamp, revision: answer.visible)
            rows.appendTail(into: &responses.bytes)
        }
        let count = responses.bytes.count - response
        guard count > 0 else {
            responses.bytes.truncate(to: start)
            longAnswers.add(answer, goesOn: true)
            return rows.cost - cursor.cost
        }
        responses.bytes.insert(varint: UInt64(count), at: response)
        responses.finishStreamMessage(answer.call.ticket, from: start, shared: nil)
        if rows.isAtEnd { responses.finishStream(answer.call.ticket) } else { longAnswers.suspend(answer) }
        return rows.cost - cursor.cost
    }
}

extension LongAnswer {
    /// A transaction may return less than a range.
    fileprivate func checkLength(of outline: AnswerOutline) throws(CallError) {
        let isTxn = method == .txn
        guard outline.bytes > (isTxn ? Store.txnAnswerBytesMax : ResponseBuilder.messageBytesMax) else { return }
        if isApplied { throw .answerTooLarge }
        if isTxn { throw .transactionTooCostly }
        throw .tooLargeToSend(outline.bytes)
    }
}
