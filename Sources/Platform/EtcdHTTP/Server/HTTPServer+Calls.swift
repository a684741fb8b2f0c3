import EtcdBase
import EtcdSystem

/// How the services, or the server itself, answer calls.
extension HTTPServer {
    // MARK: gRPC

    /// Answers a unary call with its one message and status OK.
    package func respond(_ stream: StreamHandle, message: Bytes) {
        guard let stream = self.stream(stream), !stream.ended else { return }
        if stream.kind == .translatedUnary, let translation = stream.translation { return translation.answer(TranslatedCall(stream, self), message) }
        guard takesAnswer(stream) else { return }
        if message.count > GzipMessage.sliceBytes, stream.usesGzip {
            if beginResponse(stream.handle, length: message.count, Bytes()) != nil { _ = continueResponse(stream.handle, message, isLast: true) }
            return
        }
        stream.ended = true
        guard let (connection, session) = grpc(stream) else { return }
        if stream.isServed {
            stream.isServed = false
            if !stream.isSetAside { connection.pacing.end(answer: message.count) }
            countEnd(of: stream, code: GRPCCode.ok)
        }
        connection.needsFlush()
        guard stream.usesGzip || !session.answer(stream, message) else { return }
        enqueue(stream, connection, Outgoing(head: message, shared: nil, prefixed: true))
        session.resume(stream)
    }

    /// Answers a unary call with one message of `length` bytes, which come in parts: this one now, the others by `continueResponse`. Returns
    /// the stream's queued bytes; above `streamHighWater`, wait for `streamWritable`. Nil: the call is over.
    package func beginResponse(_ handle: StreamHandle, length: Int, _ part: Bytes) -> Int? {
        guard let stream = self.stream(handle), !stream.ended, stream.connection != nil, takesAnswer(stream) else { return nil }
        guard stream.kind != .translatedUnary else { return stream.translation?.beginAnswer(TranslatedCall(stream, self), length: length, part) }
        if stream.usesGzip, let message = gzipMessage(length: length) {
            stream.gzip = message
            compressLater(part, by: message, of: stream)
            calls.sentMessages(1, stream.method)
            return 0
        }
        var prefix = ByteBuffer(capacity: 5)
        prefix.beginMessage(count: length)
        return queue(handle, Outgoing(head: Bytes(copying: prefix.span), shared: part, prefixed: false))
    }

    /// More of the message that `beginResponse` has begun.
    package func continueResponse(_ handle: StreamHandle, _ part: Bytes, isLast: Bool) -> Int? {
        guard let stream = self.stream(handle), !stream.ended else { return nil }
        guard stream.kind != .translatedUnary else { return stream.translation?.continueAnswer(TranslatedCall(stream, self), part, isLast: isLast) }
        if let message = stream.gzip {
            if isLast { endService(of: stream, code: GRPCCode.ok, answer: part.count) }
            compressLater(part, by: message, of: stream)
            return 0
        }
        if isLast { endMessage(stream, lastPart: part.count) }
        return send(Outgoing(head: part, shared: nil, prefixed: false), on: stream)
    }

    /// Returns the stream's queued bytes. Nil: the call is over.
    func send(_ piece: consuming Outgoing, on stream: ServerStream) -> Int? {
        guard let (connection, session) = grpc(stream) else { return nil }
        enqueue(stream, connection, piece)
        session.resume(stream)
        connection.needsFlush()
        return stream.queuedBytes
    }

    /// A message that came in parts is complete.
    func endMessage(_ stream: ServerStream, lastPart count: Int) {
        stream.ended = true
        endService(of: stream, code: GRPCCode.ok, answer: count)
    }

    /// Ends a call in the middle of a message.
    package func breakOff(_ handle: StreamHandle) {
        guard let stream = self.stream(handle), !stream.ended, let connection = stream.connection else { return }
        // The message is whole, and is still being compressed.
        guard stream.isServed || stream.gzip == nil else { return }
        stream.ended = true
        endService(of: stream, code: GRPCCode.internal)
        guard case .http2(let session) = connection.state else { return connection.close() }
        session.reset(stream, .internalError)
        connection.needsFlush()
    }

    /// The service has no more to do with a call. After a unary one, another may take its place.
    @inline(__always)
    func endService(of stream: ServerStream, code: Int, answer bytes: Int? = nil) {
        if stream.isServed {
            stream.isServed = false
            if !stream.isSetAside { stream.connection?.pacing.end(answer: bytes) }
            countEnd(of: stream, code: code)
        } else if stream.isStreaming {
            stream.isStreaming = false
            streamingCalls -= 1
            countEnd(of: stream, code: code)
        }
    }

    @inline(__always)
    private func countEnd(of stream: ServerStream, code: Int) {
        calls.ended(stream.method, code: code)
        endLongCall(of: stream)
        if isFollowing { endFollowing(stream, code: code) }
    }

    /// The service is about to get a unary call, or to be told of a streaming one.
    @inline(__always)
    func countBegin(of stream: ServerStream, on connection: Connection, isUnary: Bool) {
        connection.hasAsked = true
        if !isUnary { streamingCalls += 1 }
        calls.began(stream.method, client: connection.clientVersion(stream.head), isUnary: isUnary)
        if isFollowing { beginFollowing(stream) }
    }

    /// A unary call will be answered much later, and by a small message: the calls behind it on its connection do not wait for it.
    package func setAside(_ stream: StreamHandle) {
        guard let stream = self.stream(stream), stream.isServed, !stream.isSetAside, let connection = stream.connection else { return }
        stream.isSetAside = true
        connection.pacing.end(answer: nil)
        if waitingCalls > 0 { connection.needsFlush() }
    }

    /// False: the client has left too much unread, and the call is refused.
    @inline(__always)
    func takesAnswer(_ stream: ServerStream) -> Bool {
        guard let connection = stream.connection, connection.queuedBytes > limits.connectionAnswerBytesMax else { return true }
        refuseForUnread(stream, connection)
        return false
    }

    private func refuseForUnread(_ stream: ServerStream, _ connection: Connection) {
        let text = "\(connection.queuedBytes) bytes of answers wait to be read on this connection; read them, or ask for less at a time"
        end(stream, code: GRPCCode.resourceExhausted, message: text)
    }

    /// What the status of a call will bring with it.
    package func setTrailers(_ stream: StreamHandle, _ trailers: GRPCMetadata) {
        self.stream(stream)?.trailers = trailers.fields.map { ($0.name, $0.value) }
    }

    /// Ends a call with an error. What is queued is sent before it.
    package func fail(_ stream: StreamHandle, code: Int, message: String) {
        guard let stream = self.stream(stream), !stream.ended else { return }
        end(stream, code: code, message: message)
    }

    /// Ends a streaming call after what is queued.
    package func finish(_ stream: StreamHandle, code: Int = GRPCCode.ok, message: String = "") {
        guard let stream = self.stream(stream), !stream.ended else { return }
        end(stream, code: code, message: message)
    }

    /// Queues a message of a streaming call. Returns the stream's queued bytes; above `streamHighWater`, wait for `streamWritable`.
    @discardableResult
    package func send(_ stream: StreamHandle, message: Bytes) -> Int {
        queue(stream, Outgoing(head: message, shared: nil, prefixed: true))
    }

    /// The same for one message made of two parts, of which the second may be shared by many streams.
    @discardableResult
    package func send(_ stream: StreamHandle, head: Bytes, shared: Bytes) -> Int {
        queue(stream, Outgoing(head: head, shared: shared, prefixed: true))
    }

    /// The same for several messages at once, given as `FramedMessages`.
    package func send(_ handle: StreamHandle, framed messages: Bytes, shared: Bytes?) -> Int {
        guard let stream = stream(handle), stream.kind == .translatedStreaming || stream.usesGzip else {
            let count = FramedMessages.count(in: messages.span)
            return queue(handle, Outgoing(head: messages, shared: shared, prefixed: false), messages: count)
        }
        var queued = 0
        for (head, rest) in FramedMessages(messages, continuation: shared) {
            queued = queue(handle, Outgoing(head: head, shared: rest, prefixed: true))
        }
        return queued
    }

    /// Queued bytes of the stream; 0 when it is over.
    package func queuedBytes(_ stream: StreamHandle) -> Int { self.stream(stream)?.queuedBytes ?? 0 }

    private func queue(_ handle: StreamHandle, _ piece: consuming Outgoing, messages: Int = 1) -> Int {
        guard let stream = self.stream(handle), !stream.ended else { return 0 }
        guard stream.kind != .translatedStreaming else {
            return stream.translation?.send(TranslatedCall(stream, self), piece.head, rest: piece.shared) ?? 0
        }
        guard let connection = stream.connection, case .http2(let session) = connection.state else { return 0 }
        calls.sentMessages(messages, stream.method)
        enqueue(stream, connection, piece)
        session.resume(stream)
        connection.needsFlush()
        return stream.queuedBytes
    }

    private func grpc(_ stream: ServerStream) -> (Connection, HTTP2Session)? {
        guard let connection = stream.connection, case .http2(let session) = connection.state else { return nil }
        cancelDeadline(stream)
        return (connection, session)
    }

    private func end(_ stream: ServerStream, code: Int, message: String, extra: [(String, String)] = []) {
        stream.ended = true
        endService(of: stream, code: code)
        guard let connection = stream.connection else { return }
        if let translation = stream.translation {
            cancelDeadline(stream)
            return translation.end(TranslatedCall(stream, self), GRPCStatus(code: code, message: message))
        }
        guard stream.head.isGRPC, case .http2(let session) = connection.state else {
            let body = Bytes(message + "\n")
            return respondPlain(stream, connection, status: 500, headers: [("content-type", "text/plain; charset=utf-8")], body: body)
        }
        cancelDeadline(stream)
        stream.statusCode = code
        stream.statusMessage = message
        if !extra.isEmpty { stream.trailers = extra + stream.trailers }
        session.resume(stream)
        connection.needsFlush()
    }

    // MARK: The server's own answers

    /// Ends a call that its service has not ended, and tells the service if it knows of the call.
    func refuse(_ stream: ServerStream, code: Int, _ message: String, extra: [(String, String)] = []) {
        guard !stream.ended else { return }
        let isKnown = stream.kind == .streaming || stream.isStreaming
        stream.kind = .refused
        end(stream, code: code, message: message, extra: extra)
        if isKnown { tellClosed(stream.handle, isPlain: false) }
    }

    func refuse(_ stream: ServerStream, status: Int, _ text: String) {
        if stream.translation != nil { return refuse(stream, code: status == 408 ? GRPCCode.deadlineExceeded : GRPCCode.invalidArgument, text) }
        refuse(stream, with: PlainAnswer(status: status, headers: [("content-type", "text/plain; charset=utf-8")], body: Bytes(text)))
    }

    func refuse(_ stream: ServerStream, with answer: PlainAnswer) {
        guard !stream.ended, let connection = stream.connection else { return }
        let isKnown = stream.isBodyStreamed
        stream.kind = .refused
        stream.ended = true
        respondPlain(stream, connection, status: answer.status, headers: answer.headers, body: answer.body)
        if isKnown { tellClosed(stream.handle, isPlain: true) }
    }

    /// grpc-go's texts for a path that leads nowhere (errors.tsv, "grpc-raw").
    func unimplementedText(_ path: RawSpan) -> String {
        let bytes = path.array
        guard bytes.first == UInt8(ascii: "/"), let slash = bytes.lastIndex(of: UInt8(ascii: "/")), slash > 0 else {
            return "malformed method name: \"\(String(decoding: bytes, as: UTF8.self))\""
        }
        let service = String(decoding: bytes[1..<slash], as: UTF8.self)
        guard let grpc, grpc.hasService(path._extracting(unchecked: 1, count: slash - 1)) else { return "unknown service \(service)" }
        return "unknown method \(String(decoding: bytes[(slash + 1)...], as: UTF8.self)) for service \(service)"
    }

    /// Undoes a message's compression. False when that failed: the call is refused.
    func decompress(_ stream: ServerStream, _ message: RawSpan, into plain: inout ByteBuffer) -> Bool {
        let encoding = stream.head.text(stream.head.encoding)
        guard encoding == "gzip" else {
            let isNone = encoding.isEmpty || encoding == "identity"
            refuse(
                stream, code: isNone ? GRPCCode.internal : GRPCCode.unimplemented,
                isNone
                    ? "grpc: compressed flag set with identity or empty encoding"
                    : "grpc: Decompressor is not installed for grpc-encoding \"\(encoding)\"",
                extra: isNone ? [] : [("grpc-accept-encoding", "gzip")])
            return false
        }
        do {
            try Deflate.gzip.expand(message, limit: limits.messageBytesMax, into: &plain)
            return true
        } catch .tooLong {
            let limit = limits.messageBytesMax
            refuse(
                stream, code: GRPCCode.resourceExhausted,
                "grpc: received message after decompression larger than max (\(plain.count) vs. \(limit))")
        } catch {
            refuse(stream, code: GRPCCode.internal, "grpc: failed to decompress the received message: gzip: invalid data")
        }
        return false
    }

    // MARK: Deadlines

    func setDeadline(_ stream: ServerStream, _ timeout: Interval) {
        let deadline = loop.now + timeout
        stream.deadline = deadline
        stream.timer = loop.schedule(deadline, self, tag: stream.handle.rawValue)
    }

    func cancelDeadline(_ stream: ServerStream) {
        guard stream.ended, !stream.timer.isNone else { return }
        loop.cancel(stream.timer)
        stream.timer = .none
    }

    func deadlinePassed(_ handle: StreamHandle) {
        guard let stream = self.stream(handle) else { return }
        stream.timer = .none
        guard !stream.ended, let connection = stream.connection else { return }
        let isKnown = stream.isKnownToService
        let isInMessage = stream.headersSent && (stream.kind == .unary || stream.kind == .translatedUnary)
        stream.kind = .refused
        if stream.queuedBytes > 0 || isInMessage {
            // A status would wait behind data that the client does not read, or follow half a message.
            stream.ended = true
            endService(of: stream, code: GRPCCode.deadlineExceeded)
            if case .http2(let session) = connection.state { session.reset(stream, .cancel) } else { connection.close() }
        } else {
            end(stream, code: GRPCCode.deadlineExceeded, message: "context deadline exceeded")
        }
        if isKnown { tellClosed(handle, isPlain: false) }
    }

    // MARK: Plain HTTP

    /// Hands the service a plain request whose whole body is held.
    func requestHeld(_ stream: ServerStream, isHTTP2: Bool) {
        didCall = true
        let body: Bytes = Bytes(copying: stream.pending.span)
        release(stream)
        request(stream, body, isHTTP2: isHTTP2)
    }

    /// Hands a complete request to the service.
    func request(_ stream: ServerStream, _ body: Bytes, isHTTP2: Bool) {
        if let answer = stream.answer {
            return respond(stream.handle, status: answer.status, headers: answer.headers, body: answer.body)
        }
        guard let http, stream.connection?.traffic != .grpc else {
            return respond(stream.handle, status: 404, headers: [], body: Bytes("404 page not found\n"))
        }
        // One read may bring thousands of requests for a long page.
        let isReading: Bool = stream.connection.map { $0.queuedBytes <= limits.streamHighWater } ?? true
        guard isReading || !hasTooMuchUnread else { return refuseForMemory(stream, "this connection has too many unread answers; read them first") }
        didCall = true
        stream.connection?.hasAsked = true
        keepMessage(stream, body.count)
        http.request(stream.handle, stream.head.request(body: body, isHTTP2: isHTTP2))
    }

    /// Answers a plain request at once. Content-Length is added.
    package func respond(_ stream: StreamHandle, status: Int, headers: [(String, String)], shared: ResponseFields? = nil, body: Bytes) {
        guard let stream = self.stream(stream), !stream.ended, let connection = stream.connection else { return }
        stream.ended = true
        respondPlain(stream, connection, status: status, headers: headers, shared: shared, body: body)
    }

    /// Begins a response of unknown length; `write` adds to it and `end` ends it.
    package func begin(_ stream: StreamHandle, status: Int, headers: [(String, String)]) {
        guard let stream = self.stream(stream), !stream.ended, !stream.headersSent, let connection = stream.connection else { return }
        begin(stream, connection, status: status, headers: headers)
    }

    func begin(_ stream: ServerStream, _ connection: Connection, status: Int, headers: [(String, String)], shared: ResponseFields? = nil) {
        date.update()
        switch connection.state {
        case .http2(let session):
            session.sendPlainHead(stream, status: status, headers: headers, shared: shared, length: nil)
        case .http1(let session): session.beginResponse(stream, status: status, headers: headers, shared: shared, length: nil)
        case .webSocket, .sniffing, .closed: return
        }
        connection.needsFlush()
    }

    /// Returns the stream's queued bytes; above `streamHighWater`, wait for `streamWritable`. While `hasMuchUnread`, a stream is full sooner.
    @discardableResult
    package func write(_ stream: StreamHandle, body: Bytes) -> Int {
        guard let stream = self.stream(stream), !stream.ended, stream.headersSent, let connection = stream.connection else { return 0 }
        guard !body.isEmpty else { return stream.queuedBytes }
        enqueue(stream, connection, Outgoing(head: body, shared: nil, prefixed: false))
        if case .http2(let session) = connection.state { session.resume(stream) }
        connection.needsFlush()
        guard hasMuchUnread, stream.queuedBytes >= limits.streamLowWater else { return stream.queuedBytes }
        stream.overHighWater = true
        return .max
    }

    package func end(_ stream: StreamHandle) {
        guard let stream = self.stream(stream), !stream.ended, stream.headersSent, let connection = stream.connection else { return }
        stream.ended = true
        if case .http2(let session) = connection.state { session.resume(stream) }
        connection.needsFlush()
    }

    /// Breaks a response off, so that the client does not take what it has for the whole. HTTP/1 can only close the connection for that, after
    /// what is queued.
    package func abort(_ handle: StreamHandle) {
        guard let stream = self.stream(handle), let connection = stream.connection else { return }
        if case .http2 = connection.state { return breakOff(handle) }
        connection.closeAfterFlush = true
        connection.needsFlush()
    }

    /// Reads no more from the client of this request until it is called with false.
    package func holdBack(_ stream: StreamHandle, _ isHeldBack: Bool) { self.stream(stream)?.connection?.isHeldBack = isHeldBack }

    /// Closes the connection of a stream at once, with whatever waits in it. The services are told of the connection's streams.
    package func cut(_ stream: StreamHandle) { self.stream(stream)?.connection?.close() }

    func respondPlain(
        _ stream: ServerStream, _ connection: Connection, status: Int, headers: [(String, String)], shared: ResponseFields? = nil, body: Bytes
    ) {
        date.update()
        endLongCall(of: stream)
        let status: Int = status == 401 && stream.head.hasLoginOfProxy ? 403 : status
        let isHEAD = stream.head.isHEAD
        switch connection.state {
        case .http2(let session):
            let sendsBody = !isHEAD && !body.isEmpty
            stream.head.isGRPC = false
            if sendsBody { enqueue(stream, connection, Outgoing(head: body, shared: nil, prefixed: false)) }
            let length = status == 204 || status == 304 ? nil : body.count
            session.sendPlainHead(stream, status: status, headers: headers, shared: shared, length: length)
        case .http1(let session):
            session.beginResponse(stream, status: status, headers: headers, shared: shared, length: body.count)
            if !isHEAD, !body.isEmpty { enqueue(stream, connection, Outgoing(head: body, shared: nil, prefixed: false)) }
        case .webSocket, .sniffing, .closed: return
        }
        connection.needsFlush()
    }
}
