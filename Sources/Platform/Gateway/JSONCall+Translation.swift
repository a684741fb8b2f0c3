import EtcdBase
import EtcdHTTP

/// The course of a JSON request: its body becomes messages for the service, and the service's answers become the response.
extension JSONCall: CallTranslation {
    // MARK: Requests

    func bodyContinues(_ call: TranslatedCall, _ bytes: RawSpan) {
        var start = 0
        while !call.hasEnded {
            if !call.holdsBytes { start += blanks(before: bytes._extracting(unchecked: start, count: bytes.byteCount - start)) }
            guard start < bytes.byteCount else { return }
            let rest = bytes._extracting(unchecked: start, count: bytes.byteCount - start)
            guard let end = messageEnd(in: rest) else {
                _ = call.hold(rest)
                return
            }
            let piece = rest._extracting(unchecked: 0, count: end)
            start += end
            if !call.holdsBytes {
                deliver(call, piece)
            } else if call.hold(piece) {
                call.takeHeld { deliver(call, $0) }
            }
        }
    }

    func bodyEnded(_ call: TranslatedCall) {
        guard !isUnary else { return serve(call) }
        guard !call.hasEnded else { return }
        // What is left is a message that was cut off; reading it says so.
        if !call.isOpen || call.holdsBytes { call.takeHeld { deliver(call, $0) } }
        if !call.hasEnded { call.halfClose() }
    }

    private func serve(_ call: TranslatedCall) {
        var message = ByteBuffer()
        var isValid = false
        call.takeHeld { isValid = translate(call, $0, into: &message) }
        if isValid { call.serve(message.span) }
    }

    private func deliver(_ call: TranslatedCall, _ text: RawSpan) {
        var message = ByteBuffer()
        if translate(call, text, into: &message) { call.deliver(message.span) }
    }

    /// False when the text stands for no message, or for one that is too long: the call is refused.
    private func translate(_ call: TranslatedCall, _ text: RawSpan, into message: inout ByteBuffer) -> Bool {
        do throws(GRPCStatus) {
            try self.message(from: text, into: &message)
            let limit = call.server.limits.messageBytesMax
            guard message.count > limit else { return true }
            throw GRPCStatus(code: GRPCCode.resourceExhausted, message: "grpc: received message larger than max (\(message.count) vs. \(limit))")
        } catch {
            call.refuse(error)
            return false
        }
    }

    // MARK: Answers

    static let tooLong = GRPCStatus(
        code: GRPCCode.resourceExhausted,
        message: "the answer is too long for JSON: read less in one transaction, or use a range, which has no bound")

    func answer(_ call: TranslatedCall, _ message: Bytes) {
        if message.count > call.server.limits.translatedAtOnceBytes { longTranslations.add(call, self, message) } else { answerAtOnce(call, message) }
    }

    func answerAtOnce(_ call: TranslatedCall, _ message: Bytes) {
        guard call.takesAnswer() else { return }
        do throws(GRPCStatus) {
            guard message.count <= call.server.limits.translatedAnswerBytesMax,
                let body = try response(message, bytesMax: call.server.limits.translatedAnswerTextBytesMax)
            else { throw Self.tooLong }
            call.endService(code: GRPCCode.ok, answerBytes: message.count)
            call.respond(status: 200, fields: fields, body: body)
        } catch {
            call.endService(code: error.code, answerBytes: message.count)
            end(call, error)
        }
    }

    func beginAnswer(_ call: TranslatedCall, length: Int, _ part: Bytes) -> Int? { longTranslations.begin(call, self, length: length, part) }

    func continueAnswer(_ call: TranslatedCall, _ part: Bytes, isLast: Bool) -> Int? { longTranslations.add(call, self, part: part, isLast: isLast) }

    func takesRoom(of call: TranslatedCall) -> Bool { longTranslations.resume(call.handle) }

    func closed(_ call: TranslatedCall) { longTranslations.closed(call.handle) }

    func send(_ call: TranslatedCall, _ message: Bytes, rest: Bytes?) -> Int {
        do throws(GRPCStatus) {
            let (text, shared) = try part(message, rest: rest)
            // Without this header, nginx holds the messages of a stream back until its buffer is full.
            if !call.hasBegunResponse { call.beginResponse(fields, headers: [("X-Accel-Buffering", "no")]) }
            return call.write(message: text, shared: shared)
        } catch {
            call.refuse(error)
            return 0
        }
    }

    func end(_ call: TranslatedCall, _ status: GRPCStatus) {
        guard !call.hasBegunResponse else { return call.endResponse(code: status.code, status.isOK ? Bytes() : lastPart(status)) }
        guard !status.isOK else { return call.respond(status: 200, fields: fields, body: Bytes()) }
        let answer = failure(status)
        call.respond(status: answer.status, headers: answer.headers, body: answer.body)
    }
}
