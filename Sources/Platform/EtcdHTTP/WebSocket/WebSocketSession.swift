import EtcdBase
import EtcdSystem

/// A WebSocket in place of a streaming call's body and response (RFC 6455), as etcd's gateway has it: each message is JSON, in both directions.
///
/// The call is a translated one like any other (`CallTranslation`); this passes on what comes in frames, and makes a text message of each
/// line that is to be sent. Loop's thread.
final class WebSocketSession {
    let connection: Connection
    let server: HTTPServer
    private let stream: ServerStream
    private var frames: WebSocketFrames
    /// What has come of the present control frame, or data on its way to the call.
    private var payload = ByteBuffer()
    /// Whole frames that go before the stream's next message.
    private var control = ByteBuffer()
    /// Bytes of the present message that are still to be written.
    private var messageLeft = 0
    /// Since when the client has been asked to close. Nothing is sent after that.
    private var closedSince: Instant?

    init(_ stream: ServerStream, connection: Connection, server: HTTPServer) {
        self.stream = stream
        self.connection = connection
        self.server = server
        frames = WebSocketFrames(frameBytesMax: server.limits.translatedBytesMax)
        // Failures come as messages now.
        stream.headersSent = true
    }

    // MARK: Reading

    func receive(_ bytes: RawSpan) {
        var position = 0
        while !connection.closeAfterFlush {
            do throws(WebSocketClosure) {
                guard let piece = try frames.next(bytes, &position, into: &payload) else { return }
                if piece == .data, closedSince == nil, !stream.ended {
                    stream.translation?.bodyContinues(TranslatedCall(stream, server), payload.span)
                }
                take(control: piece)
            } catch {
                close(error)
                // A frame that is too long can be passed over until the client answers. After other mistakes nothing can be understood.
                if error.code != WebSocketClosure.tooLong { connection.closeAfterFlush = true }
            }
            payload.removeAll(keepingCapacity: payload.capacity <= 16 << 10)
        }
    }

    private func take(control piece: WebSocketFrames.Piece) {
        switch piece {
        case .data, .pong: break
        // A client that sends many and reads nothing gets no answer to the last ones.
        case .ping:
            guard closedSince == nil, control.count < Self.pongBytesMax else { return }
            let text = payload.span.array
            addControl(Self.pong, text)
        case .close:
            // The answer repeats the client's code.
            let code = payload.count < 2 ? WebSocketClosure.normal.code : UInt16(payload.span.byte(at: 0)) << 8 | UInt16(payload.span.byte(at: 1))
            close(WebSocketClosure(code: code))
            connection.closeAfterFlush = true
        }
    }

    // MARK: Writing

    private static let text: UInt8 = 0x81
    private static let close: UInt8 = 0x88
    private static let pong: UInt8 = 0x8A
    private static let pongBytesMax = 4096

    private func addControl(_ kind: UInt8, _ payload: [UInt8]) {
        control.append(kind)
        control.append(UInt8(payload.count))
        control.append(payload)
        connection.needsFlush()
    }

    private func close(_ closure: WebSocketClosure) {
        guard closedSince == nil else { return }
        closedSince = server.loop.now
        var payload = ByteBuffer()
        payload.append(UInt8(truncatingIfNeeded: closure.code >> 8))
        payload.append(UInt8(truncatingIfNeeded: closure.code))
        payload.append(closure.reason)
        let text = payload.span.array
        addControl(Self.close, text)
        if server.isDraining { connection.closeAfterFlush = true }
        connection.arm()
    }

    /// Appends to `server.output` what is ready, up to about `limit` bytes in all.
    func encode(limit: Int) {
        while server.output.count < limit {
            if messageLeft == 0, !control.isEmpty {
                server.output.append(control.span)
                control.removeAll(keepingCapacity: control.capacity <= 4096)
            }
            if messageLeft == 0 {
                guard closedSince == nil else { return }
                guard stream.queuedBytes > 0 else {
                    guard stream.ended else { return }
                    close(WebSocketClosure(ofCall: stream.statusCode))
                    continue
                }
                messageLeft = stream.queue.firstPieceBytes
                beginMessage(messageLeft - 1)
            }
            let count = min(messageLeft - 1, max(1, limit - server.output.count))
            server.dequeue(stream, count, into: &server.output)
            messageLeft -= count
            // Each message is a line, whose end is not sent.
            if messageLeft == 1 {
                server.discardQueue(stream, 1)
                messageLeft = 0
            }
        }
    }

    private func beginMessage(_ length: Int) {
        server.output.append(Self.text)
        switch length {
        case ..<126: server.output.append(UInt8(length))
        case ...0xFFFF:
            server.output.append(126)
            server.output.append(UInt8(length >> 8))
            server.output.append(UInt8(length & 0xFF))
        default:
            server.output.append(127)
            server.output.append(bigEndian: UInt64(length))
        }
    }

    // MARK: Time and end

    /// A client that does not answer the request to close is cut off.
    var deadline: Instant { closedSince.map { $0 + server.limits.headTimeout } ?? .distantFuture }

    func closeStream() { server.close(stream) }
}
