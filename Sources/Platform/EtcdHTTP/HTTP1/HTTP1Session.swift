import EtcdBase
import EtcdSystem

/// HTTP/1.0 and 1.1 on one connection: one request at a time, further ones wait in the input (pipelining). Loop's thread.
final class HTTP1Session {
    private enum Phase: Equatable {
        /// Waiting for a head or for the rest of one.
        case head
        /// The gate has not decided yet. The body stays in the input.
        case admitting
        case body(left: Int)
        case chunked
        /// The request is with its service or the response is being written.
        case responding
        /// Nothing more is read: the connection closes after the response.
        case closing
    }

    let connection: Connection
    let server: HTTPServer
    private var phase = Phase.head
    private var input = ByteBuffer()
    /// Bytes of `input` that the server has counted among those of incomplete requests.
    private var countedInput = 0
    /// Bytes of `input` that are dealt with, and, in a head, how far its end was looked for.
    private var inputOffset = 0
    private var searched = 0
    private var chunks = ChunkedDecoder()
    private var request = HTTP1Parser.Result()
    private var stream: ServerStream?
    private var phaseSince: Instant
    /// Something was received of the present head.
    private var isInHead = false
    private var served = 0

    /// Heads and interim responses, to be written before the stream's queue.
    private var control = ByteBuffer()
    private var isChunkedResponse = false
    /// Bytes of the present chunk that are still to be written.
    private var chunkLeft = 0
    private var isBodyless = false

    init(connection: Connection, server: HTTPServer) {
        self.connection = connection
        self.server = server
        phaseSince = server.loop.now
    }

    // MARK: Reading

    /// Enough waits already; more is read after the present response.
    var isFull: Bool { (phase == .responding || phase == .admitting) && input.count - inputOffset > server.limits.headerBytesMax }

    /// A service has its request.
    var isServed: Bool { phase == .responding }

    func receive(_ bytes: RawSpan) {
        guard phase != .closing else { return }
        input.append(bytes)
        process()
    }

    /// Takes from the input what can be taken.
    private func process() {
        var more = true
        while more, !connection.isClosed {
            switch phase {
            case .head: more = readHead()
            case .body(let left): more = readBody(left)
            case .chunked: more = readChunks()
            case .admitting, .responding, .closing: more = false
            }
        }
        if inputOffset == input.count {
            input.removeAll(keepingCapacity: input.capacity <= 16 << 10)
            inputOffset = 0
            searched = 0
        } else if inputOffset > 64 << 10 {
            let rest = Bytes(copying: input.span._extracting(unchecked: inputOffset, count: input.count - inputOffset))
            input.removeAll()
            input.append(rest.span)
            searched = max(0, searched - inputOffset)
            inputOffset = 0
        }
        countInput(connection.isClosed || phase == .closing ? 0 : input.count - inputOffset)
        reserveMemory()
    }

    /// A long body is read on only when there is memory for all of it. Until then, TCP makes the client wait.
    func reserveMemory() {
        guard server.backpressure != nil, let stream, stream.reservation != .made, !stream.ended, !takesPieces(stream) else { return }
        guard stream.pending.count >= server.announcedWindowBytes || stream.reservation == .wanted else { return }
        let wholeBytes: Int
        switch phase {
        case .body(let left): wholeBytes = stream.pending.count + left
        case .chunked: wholeBytes = server.bodyBytesMax(stream)
        case .head, .admitting, .responding, .closing: return
        }
        stream.reservation = .wanted
        guard server.reserve(stream, wholeBytes, on: connection) else { return }
        phaseSince = server.loop.now
        connection.arm()
    }

    private func countInput(_ bytes: Int) {
        server.countUnfinished(bytes - countedInput, of: connection)
        countedInput = bytes
    }

    private func readHead() -> Bool {
        // Empty lines before a request line are ignored (RFC 9112 §2.2).
        while inputOffset < input.count, !isInHead, isLineEnd(input.span.byte(at: inputOffset)) { inputOffset += 1 }
        guard inputOffset < input.count else { return false }
        if !isInHead {
            isInHead = true
            phaseSince = server.loop.now
            searched = inputOffset
            connection.arm()
        }
        guard let end = HTTP1Parser.headEnd(input.span, start: inputOffset, searched: searched) else {
            searched = input.count
            if input.count - inputOffset > server.limits.headerBytesMax { refuse(431, "request header fields too large") }
            return false
        }
        guard end - inputOffset <= server.limits.headerBytesMax else {
            refuse(431, "request header fields too large")
            return false
        }
        guard let stream = acquireStream() else { return false }
        do throws(HTTP1Parser.Failure) {
            let head = input.span._extracting(unchecked: inputOffset, count: end - inputOffset)
            request = try HTTP1Parser.parse(head, fieldsMax: server.limits.headerFieldsMax, into: &stream.head)
        } catch {
            refuse(error.status, error.text)
            return false
        }
        inputOffset = end
        isInHead = false
        server.keepLong(stream, stream.head.size)
        return beginBody(stream)
    }

    private func isLineEnd(_ byte: UInt8) -> Bool { byte == UInt8(ascii: "\n") || byte == UInt8(ascii: "\r") }

    private func acquireStream() -> ServerStream? {
        if let stream { return stream }
        guard !server.isFull, let stream = server.acquire(connection, id: 0) else {
            connection.close()
            return nil
        }
        stream.kind = .plain
        self.stream = stream
        return stream
    }

    private func beginBody(_ stream: ServerStream) -> Bool {
        phaseSince = server.loop.now
        if request.upgradesToHTTP2 { return upgrade(stream) }
        stream.head.asksForWebSocket = request.upgradesToWebSocket
        server.admit(stream)
        guard stream.awaitsGate else { return beginAdmitted(stream) }
        phase = .admitting
        return false
    }

    /// Goes on with a request that has waited for the gate.
    func admitted(_ stream: ServerStream) {
        guard phase == .admitting else { return }
        phaseSince = server.loop.now
        if beginAdmitted(stream) { process() }
    }

    private func beginAdmitted(_ stream: ServerStream) -> Bool {
        if request.upgradesToWebSocket, stream.kind == .translatedStreaming { return openWebSocket(stream) }
        if request.body != .length(0), stream.answer == nil, let uploads = server.uploads {
            stream.isBodyStreamed = uploads.takesBody(of: stream.head.text(stream.head.path))
        }
        switch request.body {
        case .length(let length):
            guard takesPieces(stream) || length <= server.bodyBytesMax(stream) else {
                refuseLargeBody(stream, length)
                return false
            }
            phase = .body(left: length)
            if length > 0, request.expectsContinue, inputOffset == input.count { sendContinue() }
        case .chunked:
            chunks = ChunkedDecoder()
            phase = .chunked
            if request.expectsContinue, inputOffset == input.count { sendContinue() }
        }
        connection.arm()
        guard stream.isBodyStreamed else { return true }
        server.didCall = true
        connection.hasAsked = true
        server.uploads?.requestBegan(stream.handle, stream.head.request(body: Bytes(), isHTTP2: false))
        return phase != .responding
    }

    /// A piece of the body, to be kept or passed on. False when the rest of the request is of no interest any more.
    private func takeBody(_ stream: ServerStream, _ count: Int) -> Bool {
        if stream.isBodyStreamed {
            server.didCall = true
            server.uploads?.requestBody(stream.handle, input.span._extracting(unchecked: inputOffset, count: count))
        } else if stream.ended {
            // The request has been refused: nobody wants the rest of it.
        } else if stream.kind == .translatedStreaming {
            stream.translation?.bodyContinues(TranslatedCall(stream, server), input.span._extracting(unchecked: inputOffset, count: count))
        } else {
            guard server.hold(stream, input.span._extracting(unchecked: inputOffset, count: count)) else { return false }
        }
        inputOffset += count
        return phase != .responding && !connection.isClosed
    }

    /// The body need not fit into memory.
    private func takesPieces(_ stream: ServerStream) -> Bool { stream.isBodyStreamed || stream.kind == .translatedStreaming }

    private func refuseLargeBody(_ stream: ServerStream, _ count: Int) {
        request.keepAlive = false
        phase = .responding
        server.refuseLargeBody(stream, count)
    }

    private func sendContinue() {
        control.append("HTTP/1.1 100 Continue\r\n\r\n")
        connection.needsFlush()
    }

    private func readBody(_ left: Int) -> Bool {
        guard let stream else { return false }
        let count = min(left, input.count - inputOffset)
        if count > 0 {
            phaseSince = server.loop.now
            guard takeBody(stream, count) else { return false }
        }
        phase = .body(left: left - count)
        guard count == left else { return false }
        dispatch(stream)
        return true
    }

    private func readChunks() -> Bool {
        guard let stream else { return false }
        while true {
            switch chunks.step(input.span, &inputOffset) {
            case .more:
                phaseSince = server.loop.now
                return false
            case .data(let count):
                guard takesPieces(stream) || stream.pending.count + count <= server.bodyBytesMax(stream) else {
                    refuseLargeBody(stream, stream.pending.count + count)
                    return false
                }
                chunks.took(count)
                guard takeBody(stream, count) else { return false }
            case .end:
                dispatch(stream)
                return true
            case .malformed:
                refuse(400, "malformed chunked body")
                return false
            }
        }
    }

    private func dispatch(_ stream: ServerStream) {
        phase = .responding
        stream.remoteClosed = true
        server.didCall = true
        if stream.isBodyStreamed { return server.uploads?.requestEnded(stream.handle) ?? () }
        guard !stream.ended else { return }
        let isItsTurn: Bool = stream.kind == .translatedStreaming || server.mayServe(stream.pending.count, on: connection)
        guard isItsTurn else { return connection.makeWait(stream.handle) }
        if stream.kind == .translatedUnary || stream.kind == .translatedStreaming {
            stream.translation?.bodyEnded(TranslatedCall(stream, server))
            return
        }
        server.requestHeld(stream, isHTTP2: false)
    }

    /// Answers a request that is not understood or too large; the connection cannot go on after it.
    private func refuse(_ status: Int, _ text: String) {
        guard let stream = acquireStream() else { return }
        request.keepAlive = false
        phase = .responding
        server.refuse(stream, status: status, text + "\n")
    }

    // MARK: Upgrade

    private func upgrade(_ stream: ServerStream) -> Bool {
        guard let settings = Base64.decode(Array(request.http2Settings.utf8)) else {
            refuse(400, "malformed HTTP2-Settings")
            return false
        }
        control.append("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n")
        let rest = leave()
        let session = HTTP2Session(connection: connection, server: server)
        connection.upgrade(to: .http2(session))
        guard session.adoptUpgraded(stream, settings: settings) else {
            connection.close()
            return false
        }
        if !rest.isEmpty { unsafe rest.span.withUnsafeBytes { unsafe connection.receiveMore($0) } }
        return false
    }

    private func openWebSocket(_ stream: ServerStream) -> Bool {
        guard let handshake = WebSocketHandshake(stream.head) else {
            request.keepAlive = false
            phase = .responding
            server.refuse(stream, with: WebSocketHandshake.refusal)
            return false
        }
        if let token = WebSocketHandshake.token(stream.head) { stream.head.add("authorization", token) }
        control.append(handshake.response)
        let rest = leave()
        let session = WebSocketSession(stream, connection: connection, server: server)
        connection.upgrade(to: .webSocket(session))
        if !rest.isEmpty { unsafe rest.span.withUnsafeBytes { unsafe connection.receiveMore($0) } }
        return false
    }

    /// Another protocol takes over, after what is in `control`. Returns what has come for it.
    private func leave() -> Bytes {
        countInput(0)
        connection.writeBeforeUpgrade(control.span)
        let rest = Bytes(copying: input.span._extracting(unchecked: inputOffset, count: input.count - inputOffset))
        stream = nil
        phase = .closing
        return rest
    }

    // MARK: Writing

    /// `length` nil: unknown, chunked for HTTP/1.1 and until the connection's end for 1.0.
    func beginResponse(_ stream: ServerStream, status: Int, headers: [(String, String)], shared: ResponseFields? = nil, length: Int?) {
        stream.headersSent = true
        if phase != .responding { request.keepAlive = false }
        if server.isDraining { request.keepAlive = false }
        isBodyless = status == 204 || status == 304 || stream.head.isHEAD
        isChunkedResponse = length == nil && !request.isVersion10 && !isBodyless
        if length == nil, request.isVersion10 { request.keepAlive = false }
        if status == 200 { control.append("HTTP/1.1 200 OK\r\n") } else { control.append("HTTP/1.1 \(status) \(reasonPhrase(status))\r\n") }
        if let lines = stream.fields?.lines { control.append(lines.span) }
        if let lines = shared?.lines { control.append(lines.span) }
        for (name, value) in headers { append(name, value) }
        append("Date", server.date.text)
        if let length, status != 204, status != 304 { append("Content-Length", String(length)) }
        if isChunkedResponse { control.append("Transfer-Encoding: chunked\r\n") }
        if !request.keepAlive {
            control.append("Connection: close\r\n")
        } else if request.isVersion10 {
            control.append("Connection: keep-alive\r\n")
        }
        control.append("\r\n")
        // The messages of a call may go on while it is answered.
        if !isBidirectional { phase = .responding }
    }

    private func append(_ name: String, _ value: String) {
        control.append(name)
        control.append(": ")
        control.append(value)
        control.append("\r\n")
    }

    /// The response to a translated streaming call has begun, and the request has not ended.
    private var isBidirectional: Bool {
        guard let stream else { return false }
        return stream.kind == .translatedStreaming && stream.headersSent && !stream.remoteClosed
    }

    /// Appends to `server.output` what is ready, up to about `limit` bytes in all; goes on to the next request after a response.
    func encode(limit: Int) {
        while server.output.count < limit {
            if !control.isEmpty {
                server.output.append(control.span)
                control.removeAll(keepingCapacity: control.capacity <= 4096)
            }
            guard let stream, stream.headersSent else { return }
            if stream.queuedBytes > 0 { encodeBody(stream, limit: max(1, limit - server.output.count)) }
            guard stream.ended, stream.queuedBytes == 0 else {
                if stream.queuedBytes > 0 { continue }
                return
            }
            if isChunkedResponse { server.output.append("0\r\n\r\n") }
            endResponse(stream)
            guard phase == .head else { return }
            process()
        }
    }

    private func encodeBody(_ stream: ServerStream, limit: Int) {
        if isBodyless { return server.discardQueue(stream, min(stream.queuedBytes, limit)) }
        guard isChunkedResponse else { return server.dequeue(stream, min(stream.queuedBytes, limit), into: &server.output) }
        if chunkLeft == 0 {
            // What was written as one piece is one chunk, whatever its size: clients of etcd's gateway take each chunk for one message.
            chunkLeft = stream.queue.firstPieceBytes
            server.output.append(chunkSize: chunkLeft)
        }
        let count = min(chunkLeft, limit)
        server.dequeue(stream, count, into: &server.output)
        chunkLeft -= count
        if chunkLeft == 0 { server.output.append("\r\n") }
    }

    private func endResponse(_ stream: ServerStream) {
        self.stream = nil
        server.close(stream)
        phaseSince = server.loop.now
        served += 1
        phase = request.keepAlive ? .head : .closing
        isInHead = false
        searched = inputOffset
        request = HTTP1Parser.Result()
        connection.arm()
    }

    var isFinished: Bool {
        (phase == .closing || (phase == .head && server.isDraining && !isInHead)) && control.isEmpty && stream == nil
    }

    // MARK: Time and end

    var deadline: Instant {
        let limits = server.limits
        return switch phase {
        case .head: phaseSince + (isInHead || served == 0 ? limits.headTimeout + connection.allowance : limits.idleTimeout)
        case .body, .chunked: isBidirectional || connection.waits.contains(.receiving) ? .distantFuture : phaseSince + limits.bodyTimeout
        case .admitting, .responding, .closing: .distantFuture
        }
    }

    func timedOut() {
        guard isInHead || phase != .head else { return connection.close() }
        server.group.turnedAway.tooLate.add()
        refuse(408, "request timed out")
    }

    /// The connection is gone.
    func close() {
        countInput(0)
        guard let stream else { return }
        self.stream = nil
        server.close(stream)
    }
}
