import EtcdBase

/// Takes the client's bytes apart. What lies whole in the read buffer is not copied.
extension HTTP2Session {
    private static let preface: StaticString = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
    private static let headerBytes = 9
    /// SETTINGS_MAX_FRAME_SIZE, of which the server announces no other value.
    static let frameBytesMax = 16_384

    /// Takes bytes from the client. False when the connection is beyond repair.
    func receive(_ bytes: UnsafeRawBufferPointer) -> Bool {
        guard !isOver else { return false }
        isReceiving = true
        defer { isReceiving = false }
        do throws(HTTP2Failure) {
            var rest = unsafe RawSpan(_unsafeBytes: bytes)
            if !partial.isEmpty { try takePartial(&rest) }
            try takeWhole(&rest)
            if !isOver { partial.append(rest) }
        } catch { terminate(error) }
        keepBorrowed()
        openConnectionWindow()
        countHeld()
        if connection.unfinishedBytes > 0 { confirmUpload() } else { nextConfirmationAt = .distantFuture }
        return !isOver
    }

    /// Incomplete frames and header blocks count like incomplete messages.
    private func countHeld() {
        let held = isOver ? 0 : partial.count + (openBlock == nil ? 0 : block.count)
        guard held != countedBytes else { return }
        server.countUnfinished(held - countedBytes, of: connection)
        countedBytes = held
    }

    /// All frames that are complete.
    private func takeWhole(_ bytes: inout RawSpan) throws(HTTP2Failure) {
        while bytes.byteCount > 0, !isOver {
            let size = try size(bytes)
            guard bytes.byteCount >= size else { return }
            try take(bytes._extracting(unchecked: 0, count: size))
            bytes = bytes._extracting(unchecked: size, count: bytes.byteCount - size)
        }
    }

    /// Completes the frame whose beginning came before.
    private func takePartial(_ bytes: inout RawSpan) throws(HTTP2Failure) {
        while bytes.byteCount > 0 {
            let size = try size(partial.span)
            let taken = min(size - partial.count, bytes.byteCount)
            partial.append(bytes._extracting(unchecked: 0, count: taken))
            bytes = bytes._extracting(unchecked: taken, count: bytes.byteCount - taken)
            // With nine bytes, the frame's length is known.
            guard partial.count == size, try self.size(partial.span) == size else { continue }
            var frame = ByteBuffer()
            swap(&frame, &partial)
            try take(frame.span)
            keepBorrowed()
            frame.removeAll(keepingCapacity: frame.capacity <= 1024)
            return swap(&frame, &partial)
        }
    }

    /// How long the preface or the frame is that begins here. Nine bytes tell a frame's length.
    private func size(_ bytes: RawSpan) throws(HTTP2Failure) -> Int {
        guard hasPreface else {
            let known = min(bytes.byteCount, Self.preface.utf8CodeUnitCount)
            let preface = unsafe RawSpan(_unsafeStart: Self.preface.utf8Start, byteCount: known)
            guard preface.equals(bytes._extracting(unchecked: 0, count: known)) else { throw HTTP2Failure(.protocolError, "no HTTP/2 preface") }
            return Self.preface.utf8CodeUnitCount
        }
        guard bytes.byteCount >= Self.headerBytes else { return Self.headerBytes }
        let length = Int(bytes.loadBigEndian32(at: 0) >> 8)
        guard length <= Self.frameBytesMax else { throw HTTP2Failure(.frameSizeError, "frame of \(length) bytes") }
        return Self.headerBytes + length
    }

    private func take(_ frame: RawSpan) throws(HTTP2Failure) {
        guard hasPreface else { return hasPreface = true }
        let type = FrameType(rawValue: frame.byte(at: 3))
        let flags = frame.byte(at: 4)
        let id = Int32(bitPattern: frame.loadBigEndian32(at: 5) & 0x7FFF_FFFF)
        let payload = frame._extracting(unchecked: Self.headerBytes, count: frame.byteCount - Self.headerBytes)
        guard isEstablished || type == .settings else { throw HTTP2Failure(.protocolError, "no SETTINGS after the preface") }
        if let openBlock, type != .continuation || id != openBlock.stream { throw HTTP2Failure(.protocolError, "incomplete header block") }
        switch type {
        case .data: try takeData(id, flags, payload)
        case .headers: try takeHeaders(id, flags, payload)
        case .continuation: try takeContinuation(id, flags, payload)
        case .reset: try takeReset(id, payload)
        case .windowUpdate: try takeWindowUpdate(id, payload)
        case .settings: try takeSettings(id, flags, payload)
        case .ping:
            try check(payload.byteCount == 8, ofConnection: id)
            try pingReceived(isAck: flags & FrameFlag.ack != 0, payload: payload.loadBigEndian64(at: 0))
        case .goAway:
            try check(payload.byteCount >= 8, ofConnection: id)
            isClientLeaving = true
        case .priority:
            guard id != 0 else { throw HTTP2Failure(.protocolError, "PRIORITY without a stream") }
            guard payload.byteCount == 5 else { throw HTTP2Failure(.frameSizeError, "PRIORITY of \(payload.byteCount) bytes") }
            try judgeMistake()
        case .pushPromise: throw HTTP2Failure(.protocolError, "PUSH_PROMISE from a client")
        // RFC 9113 §4.1
        case nil: try judgeMistake()
        }
    }

    private func check(_ hasValidSize: Bool, ofConnection id: Int32) throws(HTTP2Failure) {
        guard id == 0 else { throw HTTP2Failure(.protocolError, "frame of the connection on stream \(id)") }
        guard hasValidSize else { throw HTTP2Failure(.frameSizeError, "frame of a wrong size") }
    }

    // MARK: Streams

    /// Nil: the stream is over, and the client could not know that when it sent the frame.
    private func openStream(_ id: Int32) throws(HTTP2Failure) -> ServerStream? {
        if let stream = stream(id) { return stream }
        try checkBegun(id)
        guard id <= lastAbandoned else { throw HTTP2Failure(.streamClosed, "stream \(id) is closed") }
        return nil
    }

    private func checkBegun(_ id: Int32) throws(HTTP2Failure) {
        guard id & 1 == 1, id <= lastStream else { throw HTTP2Failure(.protocolError, "stream \(id) is idle") }
    }

    /// The client has made a mistake that concerns this request alone.
    func fail(_ stream: ServerStream, _ code: HTTP2ErrorCode) throws(HTTP2Failure) {
        try judgeMistake()
        writeReset(stream.id, code)
        close(stream)
    }

    private func takeData(_ id: Int32, _ flags: UInt8, _ payload: RawSpan) throws(HTTP2Failure) {
        receiveWindow -= payload.byteCount
        guard receiveWindow >= 0 else { throw HTTP2Failure(.flowControlError, "more data than the connection's window allows") }
        let content = try Self.unpadded(payload, flags)
        guard let stream = try openStream(id) else { return }
        guard !stream.remoteClosed else { return try fail(stream, .streamClosed) }
        stream.receiveWindow -= payload.byteCount
        guard stream.receiveWindow >= 0 else { return try fail(stream, .flowControlError) }
        let isLast = flags & FrameFlag.endStream != 0
        if payload.byteCount == 0, !isLast { try judgeMistake() }
        guard stream.expects(content.byteCount, isLast: isLast) else { return try fail(stream, .protocolError) }
        if isLast, serveAtOnce(stream, content) { return }
        data(stream, content)
        // The service may have closed the connection.
        if isLast, let stream = self.stream(id) { endInput(stream) }
    }

    @_lifetime(copy payload)
    static func unpadded(_ payload: RawSpan, _ flags: UInt8) throws(HTTP2Failure) -> RawSpan {
        guard flags & FrameFlag.padded != 0 else { return payload }
        guard payload.byteCount > 0, Int(payload.byte(at: 0)) < payload.byteCount else {
            throw HTTP2Failure(.protocolError, "padding longer than its frame")
        }
        return payload._extracting(unchecked: 1, count: payload.byteCount - 1 - Int(payload.byte(at: 0)))
    }

    private func takeReset(_ id: Int32, _ payload: RawSpan) throws(HTTP2Failure) {
        guard id & 1 == 1 else { throw HTTP2Failure(.protocolError, "reset of stream \(id)") }
        guard payload.byteCount == 4 else { throw HTTP2Failure(.frameSizeError, "RST_STREAM of \(payload.byteCount) bytes") }
        try judgeMistake()
        // The libraries on gRPC's C core reset calls that they have given up before they were sent.
        guard id <= lastStream else { return }
        // Some clients still send what they had prepared for the stream.
        lastAbandoned = max(lastAbandoned, id)
        if let stream = stream(id) { close(stream) }
    }

    // MARK: Settings and windows

    private func takeSettings(_ id: Int32, _ flags: UInt8, _ payload: RawSpan) throws(HTTP2Failure) {
        guard flags & FrameFlag.ack == 0 else {
            try check(payload.byteCount == 0, ofConnection: id)
            return try settingsAcknowledged()
        }
        try check(payload.byteCount % 6 == 0, ofConnection: id)
        try judgeSettings()
        try adopt(payload)
        waiting.append(frame: .settings, flags: FrameFlag.ack, stream: 0, count: 0)
    }

    /// From now on the client keeps to the server's settings.
    private func settingsAcknowledged() throws(HTTP2Failure) {
        guard let window = announcedWindow.take() else { return try judgeMistake() }
        isAcknowledged = true
        changeRequestWindow(to: window)
        announceWindow()
    }

    /// RFC 9113 §6.5.2
    func adopt(_ settings: RawSpan) throws(HTTP2Failure) {
        var window = streamSendWindow
        for position in stride(from: 0, to: settings.byteCount - 5, by: 6) {
            let value = Int(settings.loadBigEndian32(at: position + 2))
            switch Int(settings.byte(at: position)) << 8 | Int(settings.byte(at: position + 1)) {
            case 1: encoder.resize(to: value)
            case 2: guard value <= 1 else { throw HTTP2Failure(.protocolError, "ENABLE_PUSH of \(value)") }
            case 4:
                guard value <= Self.windowMax else { throw HTTP2Failure(.flowControlError, "INITIAL_WINDOW_SIZE of \(value)") }
                window = value
            case 5:
                guard (Self.frameBytesMax..<1 << 24).contains(value) else { throw HTTP2Failure(.protocolError, "MAX_FRAME_SIZE of \(value)") }
            default: break
            }
        }
        // Once, however often a frame repeats it: this looks at all streams.
        if window != streamSendWindow { try changeSendWindows(to: window) }
    }

    private static let windowMax = Int(Int32.max)

    private func changeSendWindows(to bytes: Int) throws(HTTP2Failure) {
        // A look at a few streams is as much work as a reset. Clients with ten thousands of streams could stop the others with changes in a row.
        try judgeMistake(count: UInt64(openStreams / 16))
        for stream in streams.first(openStreams, in: server.streams) {
            stream.sendWindow += bytes - streamSendWindow
            guard stream.sendWindow <= Self.windowMax else { throw HTTP2Failure(.flowControlError, "window of stream \(stream.id) too large") }
            if stream.queuedBytes > 0 { resume(stream) }
        }
        streamSendWindow = bytes
    }

    private func takeWindowUpdate(_ id: Int32, _ payload: RawSpan) throws(HTTP2Failure) {
        guard payload.byteCount == 4 else { throw HTTP2Failure(.frameSizeError, "WINDOW_UPDATE of \(payload.byteCount) bytes") }
        let bytes = Int(payload.loadBigEndian32(at: 0) & 0x7FFF_FFFF)
        guard id != 0 else {
            guard bytes > 0 else { throw HTTP2Failure(.protocolError, "WINDOW_UPDATE of zero") }
            sendWindow += bytes
            guard sendWindow <= Self.windowMax else { throw HTTP2Failure(.flowControlError, "window of the connection too large") }
            return
        }
        guard let stream = stream(id) else { return try checkBegun(id) }
        guard bytes > 0 else { return try fail(stream, .protocolError) }
        stream.sendWindow += bytes
        guard stream.sendWindow <= Self.windowMax else { return try fail(stream, .flowControlError) }
        if stream.queuedBytes > 0 { resume(stream) }
    }
}
