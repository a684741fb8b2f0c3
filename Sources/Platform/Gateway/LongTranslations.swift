import EtcdBase
import EtcdHTTP
import EtcdSystem

/// Long answers to the JSON requests of one server. To make text of a megabyte takes some milliseconds, in which the loop serves
/// nobody else. So they become text in pieces, in turn, and short answers do not wait for them. No more becomes text than the client reads.
///
/// A call is not full whenever a piece becomes text: the service gives the next part, and a part goes on, only when there is room.
final class LongTranslations: TurnHandler {
    /// An answer of a unary call, or a part of one, that is still to become text.
    private struct Untranslated {
        var stream: StreamHandle
        var json: JSONCall
        var message: Bytes
        /// So much of it has become text.
        var position = 0
        /// Nil: it is the whole answer, and nothing of it has been sent.
        var isLastPart: Bool?
    }

    /// Known from the first long answer on.
    private unowned var server: HTTPServer!
    private var waiting = Queue<Untranslated>()
    /// Some that wait may be of calls that have ended, and count for no client.
    private var hasOrphans = false
    /// They become text when their clients have taken most of what is queued.
    private var postponed: [StreamHandle: Untranslated] = [:]
    /// Of the answers that are being sent.
    private var texts: [StreamHandle: LongAnswerText] = [:]
    var lastEvents: SharedEventText = .init()

    func add(_ call: TranslatedCall, _ json: JSONCall, _ message: Bytes, isLastPart: Bool? = nil) {
        server = call.server
        call.countUntranslated(message.count)
        waiting.append(Untranslated(stream: call.handle, json: json, message: message, isLastPart: isLastPart))
        server.continueTranslating(self)
    }

    /// A piece of one that waits, and more as long as there is time.
    func turn(now: Instant) {
        if hasOrphans { dropOrphans() }
        let end = Clock.now + server.limits.translationTimePerTurn
        repeat {
            guard var next = waiting.popFirst() else { return }
            if let call = server.translatedCall(next.stream), !call.hasEnded, translatePiece(call, &next) {
                if call.isFull { postponed[next.stream] = next } else { waiting.append(next) }
            } else {
                server.translatedCall(next.stream)?.countUntranslated(-next.message.count)
            }
        } while Clock.now < end
        if !waiting.isEmpty { goOn() }
    }

    private func goOn() {
        server.continueTranslating(self)
        server.loop.waker.wake()
    }

    func closed(_ stream: StreamHandle) {
        if !texts.isEmpty { texts[stream] = nil }
        if !postponed.isEmpty { postponed[stream] = nil }
        if !waiting.isEmpty { hasOrphans = true }
    }

    /// Their memory must not wait for their turn.
    private func dropOrphans() {
        hasOrphans = false
        var kept = waiting
        kept.removeAll { server.translatedCall($0.stream) == nil }
        waiting = kept
    }

    /// There is room in the stream. False: nothing of it was postponed.
    func resume(_ stream: StreamHandle) -> Bool {
        guard let next = postponed.removeValue(forKey: stream) else { return false }
        waiting.append(next)
        goOn()
        return true
    }

    /// False: nothing is left of it.
    private func translatePiece(_ call: TranslatedCall, _ next: inout Untranslated) -> Bool {
        if next.isLastPart == nil {
            guard call.wouldTakeAnswer(besides: next.message.count), beginText(call, next.json, inParts: false) else {
                next.json.answerAtOnce(call, next.message)
                return false
            }
            next.isLastPart = true
        }
        let isLast = next.isLastPart == true
        guard translate(call, next.message, from: &next.position, bytesMax: server.limits.translatedAtOnceBytes, isLast: isLast) != nil else {
            return false
        }
        guard next.position == next.message.count else { return true }
        // The service waits for room since it gave the part. When the call is full, the server will report it.
        if !isLast, !call.isFull { call.askForMore() }
        return false
    }

    /// False when the answer can only be translated at once, or not `inParts`.
    private func beginText(_ call: TranslatedCall, _ json: JSONCall, inParts: Bool) -> Bool {
        guard let text = json.longAnswer(), text.takesParts || !inParts else { return false }
        texts[call.handle] = text
        call.beginResponse(json.fields)
        return true
    }

    /// The first part of a long answer to a unary call. Returns the stream's queued bytes; nil: the call is over.
    func begin(_ call: TranslatedCall, _ json: JSONCall, length: Int, _ part: Bytes) -> Int? {
        if !beginText(call, json, inParts: true), length > call.server.limits.translatedAnswerBytesMax {
            call.server.fail(call.handle, code: JSONCall.tooLong.code, message: JSONCall.tooLong.message)
            return nil
        }
        return add(call, json, part: part, isLast: false)
    }

    func add(_ call: TranslatedCall, _ json: JSONCall, part: Bytes, isLast: Bool) -> Int? {
        guard texts[call.handle] != nil else {
            call.gather(part)
            if isLast { add(call, json, call.takeGathered()) }
            return 0
        }
        guard part.count > call.server.limits.translatedAtOnceBytes else {
            var position = 0
            return translate(call, part, from: &position, bytesMax: part.count, isLast: isLast)
        }
        add(call, json, part, isLastPart: isLast)
        return .max
    }

    /// Returns the stream's queued bytes; nil: the call is over.
    private func translate(_ call: TranslatedCall, _ part: Bytes, from position: inout Int, bytesMax: Int, isLast: Bool) -> Int? {
        guard let longAnswer = texts[call.handle] else { return nil }
        do throws(GRPCStatus) {
            let text = try longAnswer.text(of: part, from: &position, bytesMax: bytesMax, isLast: isLast)
            if isLast, position == part.count { call.endService(code: GRPCCode.ok, answerBytes: part.count) }
            return call.write(text)
        } catch {
            // The client must not take half an answer for a whole one.
            call.cut()
            return nil
        }
    }
}
