import EtcdBase

/// What requests bring after their heads: gRPC messages across DATA frames, and bodies.
extension HTTP2Session {
    /// Serves a unary call whose whole message is in one frame, the last one: most calls come so. False for all others.
    func serveAtOnce(_ stream: ServerStream, _ bytes: RawSpan) -> Bool {
        guard stream.kind == .unary, !stream.ended, !stream.messageSeen, stream.pending.isEmpty, bytes.byteCount >= 5,
            connection.pacing.isEmpty, connection.hasRoomForCall, messageSize(stream, bytes) == bytes.byteCount,
            server.mayServe(bytes.byteCount, on: connection)
        else { return false }
        stream.messageSeen = true
        stream.remoteClosed = true
        deliver(stream, bytes)
        return true
    }

    func data(_ stream: ServerStream, _ bytes: RawSpan) {
        guard !stream.ended, bytes.byteCount > 0 else { return }
        switch stream.kind {
        case .unary:
            unaryData(stream, bytes)
            if stream.messageSeen { return }
        case .streaming: streamingData(stream, bytes)
        case .plain, .translatedUnary: _ = server.holdBody(stream, bytes)
        case .translatedStreaming: stream.translation?.bodyContinues(TranslatedCall(stream, server), bytes)
        case .head, .refused, .free: return
        }
        letContinue(stream)
    }

    private func unaryData(_ stream: ServerStream, _ span: RawSpan) {
        if stream.messageSeen { return refuseSecondMessage(stream) }
        if stream.pending.isEmpty, span.byteCount >= 5 {
            guard let size = messageSize(stream, span) else { return }
            if span.byteCount == size {
                unsafe stream.borrowed = span.withUnsafeBytes { unsafe $0 }
                stream.messageSeen = true
                borrowers.append(stream)
                return
            }
            if span.byteCount > size { return refuseSecondMessage(stream) }
        }
        guard server.hold(stream, span) else { return }
        guard stream.pending.count >= 5, let size = messageSize(stream, stream.pending.span) else { return }
        if stream.pending.count > size { return refuseSecondMessage(stream) }
        stream.messageSeen = stream.pending.count == size
    }

    private func refuseSecondMessage(_ stream: ServerStream) {
        server.refuse(
            stream, code: GRPCCode.internal,
            "cardinality violation: received multiple request messages for non-client-streaming RPC")
    }

    private func streamingData(_ stream: ServerStream, _ bytes: RawSpan) {
        var rest = bytes
        while rest.byteCount > 0, !stream.ended {
            if !stream.pending.isEmpty {
                guard let taken = completePending(stream, rest) else { return }
                rest = rest._extracting(unchecked: taken, count: rest.byteCount - taken)
                continue
            }
            guard rest.byteCount >= 5 else {
                _ = server.hold(stream, rest)
                return
            }
            guard let size = messageSize(stream, rest) else { return }
            guard rest.byteCount >= size else {
                _ = server.hold(stream, rest)
                return
            }
            deliver(stream, rest._extracting(unchecked: 0, count: size))
            rest = rest._extracting(unchecked: size, count: rest.byteCount - size)
        }
    }

    /// Adds to the incomplete message what it lacks, and delivers it when complete. Returns the bytes used; nil when the call failed.
    private func completePending(_ stream: ServerStream, _ rest: RawSpan) -> Int? {
        let held = stream.pending.count
        var wanted = 5 - held
        if held >= 5 {
            guard let size = messageSize(stream, stream.pending.span) else { return nil }
            wanted = size - held
        }
        let taken = min(wanted, rest.byteCount)
        guard taken == 0 || server.hold(stream, rest._extracting(unchecked: 0, count: taken)) else { return nil }
        guard stream.pending.count >= 5 else { return taken }
        guard let size = messageSize(stream, stream.pending.span) else { return nil }
        guard stream.pending.count == size else { return taken }
        deliver(stream, stream.pending.span)
        server.release(stream)
        return taken
    }

    /// Length with prefix of the message that begins here; nil when it is refused. Requires five bytes.
    private func messageSize(_ stream: ServerStream, _ bytes: RawSpan) -> Int? {
        let length = Int(bytes.loadBigEndian32(at: 1))
        let limit = server.limits.messageBytesMax
        if length > limit {
            server.refuse(
                stream, code: GRPCCode.resourceExhausted, "grpc: received message larger than max (\(length) vs. \(limit))")
            return nil
        }
        if bytes.byte(at: 0) > 1 {
            server.refuse(stream, code: GRPCCode.internal, "grpc: received unexpected payload format \(bytes.byte(at: 0))")
            return nil
        }
        return length + 5
    }

    // MARK: Delivery

    /// The client will send no more.
    func endInput(_ stream: ServerStream) {
        guard !stream.remoteClosed else { return }
        stream.remoteClosed = true
        guard !stream.ended, !stream.awaitsGate else { return }
        switch stream.kind {
        case .unary: endUnary(stream)
        case .streaming:
            guard stream.pending.isEmpty else { return server.refuse(stream, code: GRPCCode.internal, "unexpected EOF") }
            server.didCall = true
            server.grpc?.streamHalfClosed(stream.handle)
        case .plain:
            guard server.mayServe(stream.pending.count, on: connection) else { return connection.makeWait(stream.handle) }
            server.requestHeld(stream, isHTTP2: true)
        case .translatedUnary: serveInOrder(stream)
        case .translatedStreaming: stream.translation?.bodyEnded(TranslatedCall(stream, server))
        case .head, .refused, .free: break
        }
    }

    /// Goes on with a request that has waited for the gate. What has come of its body was held meanwhile.
    func admitted(_ stream: ServerStream) {
        let (handle, isComplete): (StreamHandle, Bool) = (stream.handle, stream.remoteClosed)
        stream.remoteClosed = false
        if stream.kind == .translatedStreaming {
            let body: Bytes = Bytes(copying: stream.pending.span)
            server.release(stream)
            data(stream, body.span)
        }
        if isComplete, let stream = server.stream(handle) { endInput(stream) }
    }

    private func endUnary(_ stream: ServerStream) {
        guard stream.messageSeen else {
            let text =
                stream.pending.isEmpty
                ? "cardinality violation: received no request message from non-client-streaming RPC" : "unexpected EOF"
            return server.refuse(stream, code: GRPCCode.internal, text)
        }
        serveInOrder(stream)
    }

    /// A call does not overtake those that wait.
    private func serveInOrder(_ stream: ServerStream) {
        let bytes: Int = unsafe stream.borrowed?.count ?? stream.pending.count
        let isItsTurn: Bool = connection.pacing.isEmpty && connection.hasRoomForCall && server.mayServe(bytes, on: connection)
        guard isItsTurn else { return connection.makeWait(stream.handle) }
        serve(stream)
    }

    /// Hands a complete unary call to the service.
    func serve(_ stream: ServerStream) {
        if let bytes = unsafe stream.borrowed {
            unsafe stream.borrowed = nil
            if borrowers.last === stream { borrowers.removeLast() }
            unsafe deliver(stream, RawSpan(_unsafeBytes: bytes))
        } else if stream.kind == .translatedUnary {
            stream.translation?.bodyEnded(TranslatedCall(stream, server))
        } else {
            deliver(stream, stream.pending.span)
            server.release(stream)
        }
    }

    /// Hands a message (with prefix) to the service.
    private func deliver(_ stream: ServerStream, _ framed: RawSpan) {
        let message = framed._extracting(unchecked: 5, count: framed.byteCount - 5)
        if framed.byte(at: 0) == 0 { return hand(stream, message) }
        var plain = ByteBuffer()
        guard server.decompress(stream, message, into: &plain) else { return }
        hand(stream, plain.span)
    }

    private func hand(_ stream: ServerStream, _ message: RawSpan) {
        server.willServe(stream, on: connection)
        if stream.kind == .unary {
            server.keepMessage(stream, message.byteCount)
            stream.isServed = true
            connection.pacing.begin()
            server.countBegin(of: stream, on: connection, isUnary: true)
            server.grpc?.unary(stream.handle, method: stream.method, message: message, stream.head.metadata(deadline: stream.deadline))
        } else {
            stream.messageSeen = true
            stream.sweeps = 0
            server.calls.receivedMessage(stream.method)
            server.grpc?.streamMessage(stream.handle, message: message)
        }
    }

    /// Copies messages that still lie in the read buffer: their calls are not complete.
    func keepBorrowed() {
        for stream in borrowers {
            guard let bytes = unsafe stream.borrowed else { continue }
            unsafe stream.borrowed = nil
            unsafe _ = server.hold(stream, RawSpan(_unsafeBytes: bytes))
        }
        borrowers.removeAll(keepingCapacity: true)
    }
}
