import EtcdBase
import EtcdSystem

/// A header block whose end comes in another frame.
struct OpenHeaderBlock {
    let stream: Int32
    let endsStream: Bool
    let begunAt: Instant
    /// CONTINUATION frames that have come.
    var continuations = 0
}

/// Header blocks: the beginning of requests, and their trailers.
extension HTTP2Session {
    func takeHeaders(_ id: Int32, _ flags: UInt8, _ payload: RawSpan) throws(HTTP2Failure) {
        guard id & 1 == 1 else { throw HTTP2Failure(.protocolError, "request on stream \(id)") }
        var fragment = try Self.unpadded(payload, flags)
        if flags & FrameFlag.priority != 0 {
            guard fragment.byteCount >= 5 else { throw HTTP2Failure(.frameSizeError, "HEADERS too short for its priority") }
            fragment = fragment._extracting(unchecked: 5, count: fragment.byteCount - 5)
        }
        let endsStream = flags & FrameFlag.endStream != 0
        guard flags & FrameFlag.endHeaders == 0 else { return try take(block: fragment, id, endsStream: endsStream) }
        openBlock = OpenHeaderBlock(stream: id, endsStream: endsStream, begunAt: server.loop.now)
        block.append(fragment)
        connection.arm()
    }

    func takeContinuation(_ id: Int32, _ flags: UInt8, _ payload: RawSpan) throws(HTTP2Failure) {
        guard let openBlock else { throw HTTP2Failure(.protocolError, "CONTINUATION without HEADERS") }
        guard openBlock.continuations < server.limits.continuationsMax else { throw HTTP2Failure(.enhanceYourCalm, "too many CONTINUATIONs") }
        self.openBlock?.continuations += 1
        block.append(payload)
        guard flags & FrameFlag.endHeaders != 0 else { return }
        self.openBlock = nil
        var whole = ByteBuffer()
        swap(&whole, &block)
        try take(block: whole.span, id, endsStream: openBlock.endsStream)
    }

    private func take(block: RawSpan, _ id: Int32, endsStream: Bool) throws(HTTP2Failure) {
        guard id <= lastStream else { return try takeRequest(id, block, endsStream: endsStream) }
        let stream = stream(id)
        let isFine = try skip(block)
        guard let stream else {
            guard id <= lastAbandoned else { throw HTTP2Failure(.streamClosed, "stream \(id) is closed") }
            return
        }
        guard !stream.remoteClosed else { return try fail(stream, .streamClosed) }
        guard isFine, endsStream, stream.expects(0, isLast: true) else { return try fail(stream, .protocolError) }
        endInput(stream)
    }

    /// Reads a block of which nothing is kept, because it may change the table that later ones refer to. Returns whether trailers may look like it.
    private func skip(_ block: RawSpan) throws(HTTP2Failure) -> Bool {
        var nothing = RequestHead()
        var rules = HeaderRules.trailers
        try decoder.decode(block, into: &nothing, &rules)
        return rules.isFine(nothing)
    }

    private func takeRequest(_ id: Int32, _ block: RawSpan, endsStream: Bool) throws(HTTP2Failure) {
        lastStream = id
        // RFC 9113 §5.1.2: only this stream is refused. A client that knows the limit has made a mistake, and cannot repeat it without end.
        if openStreams >= server.limits.concurrentStreamsMax, isAcknowledged { try judgeMistake() }
        guard openStreams < server.limits.concurrentStreamsMax, !hasNamedLast, !server.isFull, let stream = server.acquire(connection, id: id) else {
            _ = try skip(block)
            return writeReset(id, .refusedStream)
        }
        add(stream)
        let tableChanges = decoder.tableChanges
        let isRepeated = lastCallHead.isRepeated(by: block, tableChanges: tableChanges)
        if isRepeated { lastCallHead.begin(stream) } else { guard try decode(block, into: stream) else { return } }
        guard !endsStream || stream.expects(0, isLast: true) else { return try fail(stream, .protocolError) }
        server.keepLong(stream, stream.head.size)
        if !isRepeated {
            begin(stream)
            if stream.kind == .unary, stream.deadline == nil { lastCallHead.remember(block, stream, tableChanges: tableChanges) }
        }
        if endsStream, let stream = self.stream(id) { endInput(stream) }
    }

    /// False when the request has failed.
    private func decode(_ block: RawSpan, into stream: ServerStream) throws(HTTP2Failure) -> Bool {
        var rules = HeaderRules.request(server.limits)
        try decoder.decode(block, into: &stream.head, &rules)
        guard !rules.isTooLarge, rules.isFine(stream.head) else {
            // No error code says that the server wants less. `internalError` tells gRPC's clients that the call has failed.
            try fail(stream, rules.isTooLarge ? .internalError : .protocolError)
            return false
        }
        stream.contentLeft = rules.contentLength
        return true
    }

    /// The head is complete: decides what kind of request this is.
    private func begin(_ stream: ServerStream) {
        let content = stream.head.contentKind
        guard content != .other, stream.head.isPOST, connection.traffic != .http else {
            stream.kind = .plain
            return server.admit(stream)
        }
        guard content == .grpc else { return server.refuse(stream, status: 415, "unsupported content type\n") }
        stream.head.isGRPC = true
        if !stream.head.timeout.isEmpty {
            guard let timeout = parseGRPCTimeout(stream.head.span(stream.head.timeout)) else {
                return server.refuse(stream, code: GRPCCode.internal, "malformed grpc-timeout: \(stream.head.text(stream.head.timeout))")
            }
            server.setDeadline(stream, timeout)
        }
        switch server.grpc?.route(stream.head.span(stream.head.path)) ?? .unimplemented {
        case .unary(let method):
            stream.kind = .unary
            stream.method = method
        case .streaming(let method):
            stream.kind = .streaming
            stream.method = method
            stream.isStreaming = true
            server.countBegin(of: stream, on: connection, isUnary: false)
            server.didCall = true
            server.grpc?.streamOpened(stream.handle, method: method, stream.head.metadata(deadline: stream.deadline))
        case .unimplemented:
            server.refuse(stream, code: GRPCCode.unimplemented, server.unimplementedText(stream.head.span(stream.head.path)))
        }
    }

    /// The request that asked for an upgrade to HTTP/2 becomes stream 1 (RFC 7540 §3.2). False when the settings are malformed.
    func adoptUpgraded(_ stream: ServerStream, settings: [UInt8]) -> Bool {
        do throws(HTTP2Failure) {
            guard settings.count % 6 == 0 else { throw HTTP2Failure(.frameSizeError, "settings of a wrong size") }
            unsafe try adopt(settings.span.bytes)
        } catch {
            server.close(stream)
            return false
        }
        stream.id = 1
        lastStream = 1
        add(stream)
        server.admit(stream)
        endInput(stream)
        return true
    }
}
