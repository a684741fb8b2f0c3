import EtcdBase
import EtcdSystem

/// What a `CallTranslation` can do with a plain request and with the call that it stands for. The server counts the memory and keeps the
/// protocols; it knows nothing of what the text means.
///
/// Valid during the callback that gives it, as streams are used again. `server.translatedCall` finds it later.
package struct TranslatedCall {
    private let stream: ServerStream
    package let server: HTTPServer

    init(_ stream: ServerStream, _ server: HTTPServer) {
        self.stream = stream
        self.server = server
    }

    package var handle: StreamHandle { stream.handle }
    /// Nothing more can be sent.
    package var hasEnded: Bool { stream.ended }

    // MARK: The request

    /// Keeps a piece of the body. False when there is too much of it: the call is refused.
    package func hold(_ bytes: RawSpan) -> Bool { server.holdBody(stream, bytes) }

    package var holdsBytes: Bool { !stream.pending.isEmpty }

    /// `body` gets what is held, which is forgotten then.
    package func takeHeld(_ body: (RawSpan) -> Void) {
        body(stream.pending.span)
        server.release(stream)
    }

    /// Ends the call with an error, and tells the service if it knows of the call.
    package func refuse(_ status: GRPCStatus) { server.refuse(stream, code: status.code, status.message) }

    // MARK: The service

    /// Hands it a unary call.
    package func serve(_ message: RawSpan) {
        guard let connection = stream.connection else { return }
        server.keepMessage(stream, message.byteCount)
        server.willServe(stream, on: connection)
        stream.isServed = true
        connection.pacing.begin()
        server.countBegin(of: stream, on: connection, isUnary: true)
        server.grpc?.unary(handle, method: stream.method, message: message, stream.head.gatewayMetadata(deadline: stream.deadline))
    }

    /// It has got the first message of this streaming call.
    package var isOpen: Bool { stream.isStreaming }

    /// Hands it a message of a streaming call. The first one opens the call.
    package func deliver(_ message: RawSpan) {
        guard let connection = stream.connection else { return }
        server.willServe(stream, on: connection)
        if !stream.isStreaming {
            stream.isStreaming = true
            server.countBegin(of: stream, on: connection, isUnary: false)
            server.grpc?.streamOpened(handle, method: stream.method, stream.head.gatewayMetadata(deadline: stream.deadline))
        }
        guard !stream.ended else { return }
        stream.sweeps = 0
        server.calls.receivedMessage(stream.method)
        server.grpc?.streamMessage(handle, message: message)
    }

    package func halfClose() {
        server.didCall = true
        server.grpc?.streamHalfClosed(handle)
    }

    /// Tells it at the end of this turn that there is room for the next part.
    package func askForMore() { server.due.writable.append(handle) }

    /// Its answer of so many bytes has become text, or has failed to.
    package func endService(code: Int, answerBytes: Int) {
        stream.ended = true
        server.cancelDeadline(stream)
        server.endService(of: stream, code: code, answer: answerBytes)
    }

    // MARK: The response

    /// False: the client has left too much unread, and the call is refused.
    package func takesAnswer() -> Bool { server.takesAnswer(stream) }

    /// The same, apart from so many bytes that are counted for this call, and without refusing it.
    package func wouldTakeAnswer(besides bytes: Int) -> Bool {
        stream.connection.map { $0.queuedBytes - bytes <= server.limits.connectionAnswerBytesMax } ?? false
    }

    package func respond(status: Int, headers: [(String, String)] = [], fields: ResponseFields? = nil, body: Bytes) {
        guard let connection = stream.connection else { return }
        server.respondPlain(stream, connection, status: status, headers: headers, shared: fields, body: body)
    }

    package var hasBegunResponse: Bool { stream.headersSent }

    /// The head of a successful response of unknown length.
    package func beginResponse(_ fields: ResponseFields, headers: [(String, String)] = []) {
        if let connection = stream.connection { server.begin(stream, connection, status: 200, headers: headers, shared: fields) }
    }

    /// Adds to the response, which ends with this if the call has ended. Returns the stream's queued bytes.
    @discardableResult
    package func write(_ text: Bytes, shared: Bytes? = nil) -> Int {
        guard let connection = stream.connection else { return 0 }
        // An empty chunk would end the response.
        if !text.isEmpty { server.enqueue(stream, connection, Outgoing(head: text, shared: shared, prefixed: false)) }
        if case .http2(let session) = connection.state { session.resume(stream) }
        connection.needsFlush()
        return stream.queuedBytes
    }

    /// The same for a message of a stream.
    package func write(message text: Bytes, shared: Bytes? = nil) -> Int {
        server.calls.sentMessages(1, stream.method)
        return write(text, shared: shared)
    }

    /// The end of a stream that has begun. A WebSocket closes by `code`.
    package func endResponse(code: Int, _ text: Bytes) {
        stream.statusCode = code
        write(text)
    }

    /// More is queued than should be. `CallTranslation.takesRoom` will be called.
    package var isFull: Bool { stream.overHighWater }

    /// Closes the connection.
    package func cut() { stream.connection?.close() }

    // MARK: Answers that become text later

    /// So many more bytes wait for that, or fewer if negative. They count among those that the client has not read.
    package func countUntranslated(_ count: Int) {
        stream.untranslatedBytes += count
        server.discount(stream, -count)
    }

    /// Keeps a part of an answer that is needed as a whole. It is not sent, and counts like one that the client has not read.
    package func gather(_ part: Bytes) {
        if let connection = stream.connection { server.enqueue(stream, connection, Outgoing(head: part, shared: nil, prefixed: false)) }
    }

    package func takeGathered() -> Bytes {
        let count = stream.queuedBytes
        var whole = ByteBuffer(capacity: count)
        stream.queue.take(count, into: &whole)
        server.discount(stream, count)
        stream.overHighWater = false
        return Bytes(whole.freeze())
    }
}

extension HTTPServer {
    /// Nil when it is over.
    package func translatedCall(_ handle: StreamHandle) -> TranslatedCall? { stream(handle).map { TranslatedCall($0, self) } }

    /// Calls `work` once, before the server next writes to its connections. It has one such handler.
    package func continueTranslating(_ work: any TurnHandler) { due.translation = work }
}
