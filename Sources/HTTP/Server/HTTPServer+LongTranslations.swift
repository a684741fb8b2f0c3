import Base
import Platform

/// An answer of a unary call, or a part of one, that is still to become text.
struct Untranslated {
    var stream: StreamHandle
    var message: Bytes
    /// So much of it has become text.
    var position = 0
    /// Nil: it is the whole answer, and nothing of it has been sent.
    var isLastPart: Bool?
}

/// Long answers to plain requests that stand for gRPC calls. To make text of a megabyte takes some milliseconds, in which the loop serves
/// nobody else. So they become text in pieces, in turn, and short answers do not wait for them. No more becomes text than the client reads.
///
/// `overHighWater` is false whenever a piece becomes text: the service gives the next part, and a part goes on, only when there is room.
extension HTTPServer {
    func translateLater(_ stream: ServerStream, _ message: Bytes, isLastPart: Bool? = nil) {
        countUntranslated(stream, message.count)
        due.untranslated.append(Untranslated(stream: stream.handle, message: message, isLastPart: isLastPart))
    }

    /// Part of every turn: a piece of one that waits, and more as long as there is time.
    func translateWaiting() {
        if due.hasOrphans { dropOrphans() }
        let end = Clock.now + limits.translationTimePerTurn
        repeat {
            guard var next = due.untranslated.popFirst() else { return }
            if let stream = stream(next.stream), !stream.ended, translatePiece(stream, &next) {
                if stream.overHighWater { stream.postponed = next } else { due.untranslated.append(next) }
            } else if let stream = stream(next.stream) {
                countUntranslated(stream, -next.message.count)
            }
        } while Clock.now < end
        if !due.untranslated.isEmpty { loop.waker.wake() }
    }

    /// Their memory must not wait for their turn.
    private func dropOrphans() {
        due.hasOrphans = false
        var waiting = due.untranslated
        waiting.removeAll { stream($0.stream) == nil }
        due.untranslated = waiting
    }

    /// There is room in the stream. False: nothing of it was postponed, and the room is the service's.
    func continueTranslation(_ stream: ServerStream) -> Bool {
        guard let next = stream.postponed.take() else { return false }
        due.untranslated.append(next)
        loop.waker.wake()
        return true
    }

    /// False: nothing is left of it.
    private func translatePiece(_ stream: ServerStream, _ next: inout Untranslated) -> Bool {
        if next.isLastPart == nil {
            guard let connection = stream.connection, connection.queuedBytes - next.message.count <= limits.connectionAnswerBytesMax,
                beginLongAnswer(stream, inParts: false)
            else {
                respond(stream, next.message)
                return false
            }
            next.isLastPart = true
        }
        let isLast = next.isLastPart == true
        guard translate(stream, next.message, from: &next.position, bytesMax: limits.translatedAtOnceBytes, isLast: isLast) != nil else {
            return false
        }
        guard next.position == next.message.count else { return true }
        // The service waits for room since it gave the part. Above the mark, `dequeue` will report it.
        if !isLast, !stream.overHighWater { due.writable.append(next.stream) }
        return false
    }

    /// False when the answer can only be translated at once, or not `inParts`.
    private func beginLongAnswer(_ stream: ServerStream, inParts: Bool) -> Bool {
        guard let translation = stream.translation, let connection = stream.connection, let longAnswer = translation.longAnswer(),
            longAnswer.takesParts || !inParts
        else { return false }
        stream.longAnswer = longAnswer
        begin(stream, connection, status: 200, headers: [], shared: translation.fields)
        return true
    }

    /// The first part of a long answer to a unary call. Returns the stream's queued bytes; nil: the call is over.
    func beginTranslated(_ stream: ServerStream, length: Int, _ part: Bytes) -> Int? {
        if !beginLongAnswer(stream, inParts: true), length > limits.translatedAnswerBytesMax {
            fail(stream.handle, code: Self.longAnswer.code, message: Self.longAnswer.message)
            return nil
        }
        return continueTranslated(stream, part, isLast: false)
    }

    func continueTranslated(_ stream: ServerStream, _ part: Bytes, isLast: Bool) -> Int? {
        guard stream.longAnswer != nil else { return gather(stream, part, isLast: isLast) }
        guard part.count > limits.translatedAtOnceBytes else {
            var position = 0
            return translate(stream, part, from: &position, bytesMax: part.count, isLast: isLast)
        }
        translateLater(stream, part, isLastPart: isLast)
        return .max
    }

    /// Keeps the parts of an answer that is needed as a whole. They count among the answers that the client has not read.
    private func gather(_ stream: ServerStream, _ part: Bytes, isLast: Bool) -> Int? {
        guard let connection = stream.connection else { return nil }
        enqueue(stream, connection, Outgoing(head: part, shared: nil, prefixed: false))
        guard isLast else { return 0 }
        let count = stream.queuedBytes
        var whole = ByteBuffer(capacity: count)
        stream.queue.take(count, into: &whole)
        discount(stream, count)
        stream.overHighWater = false
        translateLater(stream, Bytes(whole.freeze()))
        return 0
    }

    /// Returns the stream's queued bytes; nil: the call is over.
    private func translate(_ stream: ServerStream, _ part: Bytes, from position: inout Int, bytesMax: Int, isLast: Bool) -> Int? {
        guard let longAnswer = stream.longAnswer, let connection = stream.connection else { return nil }
        do throws(GRPCStatus) {
            let text = try longAnswer.text(of: part, from: &position, bytesMax: bytesMax, isLast: isLast)
            if isLast, position == part.count { endMessage(stream, lastPart: part.count) }
            // An empty chunk would end the response.
            if !text.isEmpty { enqueue(stream, connection, Outgoing(head: text, shared: nil, prefixed: false)) }
            resume(stream, connection)
            return stream.queuedBytes
        } catch {
            // The client must not take half an answer for a whole one.
            connection.close()
            return nil
        }
    }
}
