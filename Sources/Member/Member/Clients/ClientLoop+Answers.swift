import EtcdBase
import EtcdHTTP
import EtcdSystem
import Replica

/// The replica's answers on their way to clients.
extension ClientLoop {
    func deliver(_ batch: ResponseBatch) {
        for call in batch.slow { slowLog.note(call, from: server.clientAddress(StreamHandle(rawValue: call.ticket)), now: loop.now) }
        for kept in batch.kept { server.keep(StreamHandle(rawValue: kept.ticket & ~OpenCoordination.ticketBit), kept.difference) }
        let doPagesWait = !pageQuestions.isEmpty
        for response in batch.responses {
            let stream = StreamHandle(rawValue: response.ticket)
            let message = Bytes(batch.block, offset: Int(response.range.offset), count: response.range.count)
            if response.ticket & OpenCoordination.ticketBit != 0 {
                coordinated.deliver(response, message, rest: batch.continuation(of: response))
                continue
            }
            if doPagesWait, server.isPlainRequest(stream) {
                pageQuestions.deliver(response, message, rest: batch.continuation(of: response))
                continue
            }
            switch response.kind {
            case .message: server.respond(stream, message: message)
            case .firstPart: partedAnswers.begin(stream, length: Int(response.shared), message)
            case .part: partedAnswers.add(stream, message)
            case .end: calls.finish(stream)
            case .failure: fail(stream, code: Int(response.code), message.string)
            case .streamMessage: sendOnStream(stream, message, rest: batch.continuation(of: response))
            case .streamMessages: sendWatched(stream, message, rest: batch.continuation(of: response))
            case .file: snapshots.begin(stream, batch.files[Int(response.shared)])
            }
        }
    }

    private func fail(_ stream: StreamHandle, code: Int, _ message: String) {
        // A status cannot follow half a message.
        guard !partedAnswers.forget(stream) else { return server.breakOff(stream) }
        // The replica would keep the stream's watchers otherwise: what is forgotten here is not reported when it closes.
        if case .watch = calls.streams[stream] { link.signal(stream, .watchClosed) }
        if code == GRPCCode.unavailable, calls.streams[stream] == nil { return refuse(stream, message) }
        calls.finish(stream, code: message == LearnerRefusal.text ? LearnerRefusal.code(for: stream, of: server) : code, message)
    }

    /// One message of a stream; `rest` follows the part that is this stream's own.
    private func sendOnStream(_ stream: StreamHandle, _ message: Bytes, rest: Bytes?) {
        // The client has left. What it asked for, a range or events of the v2 API, may have begun only now.
        guard let state = calls.streams[stream] else {
            link.signal(stream, .v2WatchClosed)
            return link.signal(stream, .answerDropped)
        }
        let queued = if let rest { server.send(stream, head: message, shared: rest) } else { server.send(stream, message: message) }
        if case .keepAlive(let unanswered, let isEnding) = state {
            calls.streams[stream] = .keepAlive(unanswered: unanswered - 1, isEnding: isEnding)
            if isEnding, unanswered == 1 { calls.finish(stream) }
        }
        if case .range = state, queued <= server.limits.streamHighWater { link.signal(stream, .partTaken) }
    }

    /// All that the watches of a stream have to say in this turn.
    private func sendWatched(_ stream: StreamHandle, _ messages: Bytes, rest: Bytes?) {
        server.relieveAtOnce()
        guard case .watch(let unreported) = calls.streams[stream] else { return }
        let queued = server.send(stream, framed: messages, shared: rest)
        let bytes = unreported + messages.count + (rest?.count ?? 0)
        // Below the mark the server keeps the bytes and says nothing; above it, `streamWritable` will come.
        let isTaken = queued <= server.limits.streamHighWater
        if isTaken { link.signal(stream, .watchDrained(bytes: bytes)) }
        if !isTaken || unreported > 0 { calls.streams[stream] = .watch(unreported: isTaken ? 0 : bytes) }
    }
}
