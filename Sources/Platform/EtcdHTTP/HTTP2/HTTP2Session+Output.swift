import EtcdBase

/// Responses: a stream that has something to send waits for its turn, and sends it when the connection is flushed.
///
/// Short answers and the messages of watches pass long answers, which take turns in a queue of their own. While both kinds wait, each gets about half of
/// the bytes.
extension HTTP2Session {
    /// More was queued, the response has ended, or the client has made room. What is gathered for a JSON answer does not leave before that has its head.
    func resume(_ stream: ServerStream) {
        guard !stream.isQueued, stream.headersSent || stream.head.isGRPC else { return }
        stream.isQueued = true
        guard isBulk(stream) else { return ready.append(stream.handle) }
        if bulk.count > 2 * openStreams + 16 { bulk.removeAll { server.stream($0) == nil } }
        bulk.append(stream.handle)
    }

    /// It is in the middle of a long answer. The client of a watch keeps its side open.
    @inline(__always)
    private func isBulk(_ stream: ServerStream) -> Bool { stream.queuedBytes > Self.frameBytesMax && stream.remoteClosed && stream.headersSent }

    /// The next stream that may send. Those that waited for the connection's window come first.
    private func popReady() -> StreamHandle? {
        guard sendWindow > 0 else { return ready.popFirst() }
        if passedBytes >= Self.frameBytesMax, !bulk.isEmpty { return bulk.popFirst() }
        return heldBack.popFirst() ?? ready.popFirst() ?? bulk.popFirst()
    }

    /// `count` bytes of the stream are about to leave. Nothing can pass what the kernel has taken, so it gets less on a connection that carries both
    /// long answers and a watch. Other connections keep the large buffer, which needs fewer system calls.
    @inline(__always)
    private func noteSending(_ count: Int, of stream: ServerStream) {
        if isBulk(stream) {
            passedBytes = 0
            guard !hasSentBulk else { return }
            hasSentBulk = true
        } else {
            passedBytes &+= count
            guard !hasSentToOpenCall, !stream.remoteClosed else { return }
            hasSentToOpenCall = true
        }
        if hasSentBulk, hasSentToOpenCall { connection.limitKernelQueue() }
    }

    func reset(_ stream: ServerStream, _ code: HTTP2ErrorCode) {
        stream.resetCode = code
        // Also when it waits for the connection's window, which a reset does not need.
        ready.append(stream.handle)
        connection.needsFlush()
    }

    func writeReset(_ id: Int32, _ code: HTTP2ErrorCode) {
        lastAbandoned = max(lastAbandoned, id)
        waiting.append(frame: .reset, stream: id, count: 4)
        waiting.append(bigEndian: code.rawValue)
    }

    /// `length`: of the body, if that is known and to be said.
    func sendPlainHead(_ stream: ServerStream, status: Int, headers: [(String, String)], shared: ResponseFields?, length: Int?) {
        stream.headersSent = true
        writeHead(stream.id) { block in
            block.append(field: ":status", String(status))
            for fields in [stream.fields?.block, shared?.block] { if let fields { block.append(fields.span) } }
            for (name, value) in headers { block.append(field: name, value) }
            block.append(field: "date", server.date.text)
            if let length { block.append(field: "content-length", String(length)) }
        }
        if stream.ended || stream.queuedBytes > 0 { resume(stream) }
    }

    /// Writes the whole answer to a unary call at once, which spares it the queues. False when it has to wait for its turn.
    func answer(_ stream: ServerStream, _ message: Bytes) -> Bool {
        let count = 5 + message.count
        guard count <= min(Self.frameBytesMax, stream.sendWindow, sendWindow), waiting.count < server.limits.writeAheadBytes,
            stream.remoteClosed, !stream.headersSent, !stream.isQueued, stream.trailers.isEmpty, !isReceiving, !isOver, !connection.isBehind
        else { return false }
        writeGRPCHead(stream.id)
        waiting.append(frame: .data, stream: stream.id, count: count)
        waiting.beginMessage(count: message.count)
        waiting.append(message.span)
        sendWindow -= count
        writeStatus(stream, isAlone: false)
        close(stream)
        return true
    }

    // MARK: Encoding

    /// Appends frames to `server.output` until nothing is left or it holds `limit` bytes.
    func encode(limit: Int) {
        if !waitingForMemory.isEmpty { reserveMemory() }
        // Meanwhile the server's large buffer is the one in which frames wait.
        server.output.append(waiting.span)
        waiting.removeAll(keepingCapacity: waiting.capacity <= 1024)
        swap(&server.output, &waiting)
        defer { swap(&server.output, &waiting) }
        // After an upgrade from HTTP/1.1, curl has room for only 32 KiB until it has sent its preface.
        guard hasPreface || connection.queuedBytes <= Self.frameBytesMax else { return }
        while !isOver, waiting.count + server.outputSlices.byteCount < limit, let handle = popReady() {
            guard let stream = server.stream(handle) else { continue }
            stream.isQueued = false
            send(stream)
        }
    }

    /// A stream's next frames: all that is left of a short answer, or one piece of a long one.
    private func send(_ stream: ServerStream) {
        if let code = stream.resetCode {
            writeReset(stream.id, code)
            return close(stream)
        }
        let isGRPC = stream.head.isGRPC
        if !stream.headersSent {
            stream.headersSent = true
            if stream.ended, stream.queuedBytes == 0, stream.statusCode != 0 {
                writeStatus(stream, isAlone: true)
                return end(stream)
            }
            writeHead(stream.id) { block in
                encoder.appendGRPCHead(&block)
                if stream.usesGzip { block.append(field: "grpc-encoding", "gzip") }
            }
        }
        let count = max(0, min(stream.queuedBytes, Self.frameBytesMax, stream.sendWindow, sendWindow))
        let isLast = stream.ended && count == stream.queuedBytes
        if count > 0 || (isLast && !isGRPC) {
            waiting.append(frame: .data, flags: isLast && !isGRPC ? FrameFlag.endStream : 0, stream: stream.id, count: count)
            noteSending(count, of: stream)
            if count >= GatheredSlices.sliceBytesMin, connection.takesSlices {
                server.dequeue(stream, count, behind: &waiting)
            } else if count > 0 {
                server.dequeue(stream, count, into: &waiting)
            }
            stream.sendWindow -= count
            sendWindow -= count
            pingIsFree = true
        }
        guard !isLast else {
            if isGRPC { writeStatus(stream, isAlone: false) }
            return end(stream)
        }
        guard stream.queuedBytes > 0, stream.sendWindow > 0 else { return }
        if sendWindow > 0 || isBulk(stream) { return resume(stream) }
        holdBack(stream)
    }

    private func holdBack(_ stream: ServerStream) {
        stream.isQueued = true
        // A client that keeps its window shut may give up one call after the other.
        if heldBack.count > 2 * openStreams + 16 { heldBack.removeAll { server.stream($0) == nil } }
        heldBack.append(stream.handle)
    }

    /// The response is complete. A client that still sends is told to stop (RFC 9113 §8.1).
    private func end(_ stream: ServerStream) {
        if !stream.remoteClosed { writeReset(stream.id, .noError) }
        close(stream)
    }

    private func writeGRPCHead(_ id: Int32) { writeHead(id) { encoder.appendGRPCHead(&$0) } }

    /// The status of a call, after its messages or alone.
    private func writeStatus(_ stream: ServerStream, isAlone: Bool) {
        writeHead(stream.id, flags: FrameFlag.endStream) { block in
            if isAlone { encoder.appendGRPCHead(&block) }
            guard stream.statusCode != 0 || !stream.trailers.isEmpty else { return encoder.appendOK(&block) }
            block.append(field: "grpc-status", String(stream.statusCode))
            if !isAlone || !stream.statusMessage.isEmpty { block.append(field: "grpc-message", percentEncodedStatus(stream.statusMessage)) }
            for (name, value) in stream.trailers { block.append(field: name, value) }
        }
    }

    /// Writes a header block, in several frames if it is long.
    @inline(__always)
    private func writeHead(_ id: Int32, flags: UInt8 = 0, _ fill: (inout ByteBuffer) -> Void) {
        pingIsFree = true
        let start = waiting.count
        waiting.append(frame: .headers, flags: flags | FrameFlag.endHeaders, stream: id, count: 0)
        encoder.begin(&waiting)
        fill(&waiting)
        let count = waiting.count - start - 9
        waiting.overwrite(bigEndian: UInt32(count) << 8 | UInt32(FrameType.headers.rawValue), at: start)
        if count > Self.frameBytesMax { splitHead(id, flags: flags, from: start) }
    }

    private func splitHead(_ id: Int32, flags: UInt8, from start: Int) {
        let block = Bytes(copying: waiting.span._extracting(unchecked: start + 9, count: waiting.count - start - 9))
        waiting.truncate(to: start)
        for position in stride(from: 0, to: block.count, by: Self.frameBytesMax) {
            let count = min(Self.frameBytesMax, block.count - position)
            let isLast = position + count == block.count
            waiting.append(
                frame: position == 0 ? .headers : .continuation, flags: (position == 0 ? flags : 0) | (isLast ? FrameFlag.endHeaders : 0), stream: id,
                count: count)
            waiting.append(block.span._extracting(unchecked: position, count: count))
        }
    }
}
