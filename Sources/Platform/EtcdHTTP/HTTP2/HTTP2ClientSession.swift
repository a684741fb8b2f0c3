import CEtcdNGHTTP2
import EtcdBase
import EtcdSystem

/// HTTP/2 on one connection from the client's side, by nghttp2: calls become streams, and nghttp2's callbacks calls of theirs.
///
/// Decides: settings, flow control, when the server wants no more calls. Loop's thread.
@safe
final class HTTP2ClientSession {
    // Strong; the cycle ends when the connection closes.
    let connection: GRPCClientConnection
    private let session: OpaquePointer
    private let callbacks = HTTP2ClientCallbacks()
    private static let keepalivePayload: [UInt8] = Array("alive\0\0\0".utf8)
    private let headers: RequestHeaderBlock
    private var calls: [Int32: GRPCClientCall] = [:]
    /// The call of the last callback: most often the next one is about it too, and needs no lookup.
    private var current: GRPCClientCall?
    private var currentID: Int32 = 0
    /// The server has sent GOAWAY: open calls go on, no new ones.
    private(set) var isDraining = false
    private(set) var pingIsAnswered = true
    /// Encoded frames; the first `written` bytes have left.
    private var output = ByteBuffer()
    private var written = 0
    private var resets: PacedResets!
    /// Calls whose handlers wait for room and have some.
    private var callsWithRoom: [GRPCClientCall] = []

    init?(_ connection: GRPCClientConnection) {
        self.connection = connection
        headers = RequestHeaderBlock(scheme: connection.scheme, authority: connection.authority)
        var pointer: OpaquePointer?
        guard unsafe nghttp2_session_client_new2(&pointer, callbacks.callbacks, nil, callbacks.options) == 0, let pointer = unsafe pointer
        else { return nil }
        unsafe session = pointer
        unsafe nghttp2_session_set_user_data(session, Unmanaged.passUnretained(self).toOpaque())
        let limits = connection.limits
        let entries = [
            nghttp2_settings_entry(settings_id: Int32(NGHTTP2_SETTINGS_ENABLE_PUSH.rawValue), value: 0),
            nghttp2_settings_entry(
                settings_id: Int32(NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE.rawValue), value: UInt32(limits.streamWindowBytes)),
            nghttp2_settings_entry(
                settings_id: Int32(NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE.rawValue), value: UInt32(limits.headerBytesMax)),
        ]
        unsafe _ = nghttp2_submit_settings(session, 0, entries, entries.count)
        unsafe _ = nghttp2_session_set_local_window_size(session, 0, 0, limits.connectionWindowBytes)
        resets = PacedResets(self, connection.loop, limits)
    }

    deinit { unsafe nghttp2_session_del(session) }

    var openCalls: Int { calls.count }

    // MARK: Calls

    /// False when the session takes no more streams; the call is unchanged then.
    func open(_ call: GRPCClientCall) -> Bool {
        var provider = unsafe nghttp2_data_provider()
        unsafe provider.read_callback = callbacks.readCallback
        let timeout = call.deadline == .distantFuture ? nil : (call.deadline - Clock.now + .nanoseconds(999_999)).milliseconds
        let id = unsafe headers.with(call.head, milliseconds: timeout) { block, count in
            unsafe nghttp2_submit_request(session, nil, block, count, &provider, nil)
        }
        guard id > 0 else { return false }
        calls[id] = call
        call.started(self, id: id)
        return true
    }

    /// Nil when it is over.
    private func call(_ id: Int32) -> GRPCClientCall? {
        if id == currentID { return current }
        guard let call = calls[id] else { return nil }
        current = call
        currentID = id
        return call
    }

    private func remove(_ id: Int32) -> GRPCClientCall? {
        if id == currentID {
            current = nil
            currentID = 0
        }
        return calls.removeValue(forKey: id)
    }

    func forget(_ id: Int32) {
        _ = remove(id)
        connection.callEnded()
    }

    /// The server learns of it at once, or a little later if very many are reset together.
    func reset(_ id: Int32, _ code: nghttp2_error_code) { resets.add(id, code) }

    /// The head of its request has been sent.
    func isOpen(_ id: Int32) -> Bool { unsafe nghttp2_session_find_stream(session, id) != nil }

    func sendReset(_ id: Int32, _ code: nghttp2_error_code) {
        unsafe _ = nghttp2_submit_rst_stream(session, 0, id, code.rawValue)
        connection.needsFlush()
    }

    func resume(_ id: Int32) { unsafe _ = nghttp2_session_resume_data(session, id) }

    /// Lets the server send `count` more bytes on a stream.
    func consume(_ id: Int32, _ count: Int) {
        unsafe _ = nghttp2_session_consume_stream(session, id, count)
        connection.needsFlush()
    }

    /// The connection is gone: every open call ends.
    func endAll(_ reason: String) {
        resets.stop()
        let open = calls.ordered { $0.key < $1.key }
        calls = [:]
        current = nil
        currentID = 0
        for (_, call) in open { call.connectionLost(reason) }
    }

    // MARK: Receiving

    /// False when the connection is beyond repair.
    func receive(_ bytes: UnsafeRawBufferPointer) -> Bool {
        unsafe nghttp2_session_mem_recv(session, bytes.baseAddress!.assumingMemoryBound(to: UInt8.self), bytes.count) >= 0
    }

    func field(_ id: Int32, _ name: RawSpan, _ value: RawSpan) -> Bool {
        call(id)?.field(name, value, bytesMax: connection.limits.headerBytesMax) ?? true
    }

    func data(_ id: Int32, _ bytes: RawSpan) {
        unsafe _ = nghttp2_session_consume_connection(session, bytes.byteCount)
        connection.progress.frameAt = connection.lastReadAt
        guard let call = call(id) else {
            unsafe _ = nghttp2_session_consume_stream(session, id, bytes.byteCount)
            return
        }
        call.noteData(on: connection.progress, now: connection.lastReadAt)
        call.data(bytes)
    }

    func frameReceived(_ id: Int32, type: UInt8, flags: UInt8) {
        let endsStream = flags & UInt8(NGHTTP2_FLAG_END_STREAM.rawValue) != 0
        if UInt32(type) != NGHTTP2_PING.rawValue { connection.progress.frameAt = connection.lastReadAt }
        if UInt32(type) == NGHTTP2_HEADERS.rawValue { call(id)?.noteHeaders(on: connection.progress, now: connection.lastReadAt) }
        switch UInt32(type) {
        case NGHTTP2_HEADERS.rawValue where !endsStream: call(id)?.headEnded()
        case NGHTTP2_HEADERS.rawValue, NGHTTP2_DATA.rawValue: if endsStream { call(id)?.responseEnded() }
        case NGHTTP2_SETTINGS.rawValue: connection.established()
        case NGHTTP2_PING.rawValue: if flags & UInt8(NGHTTP2_FLAG_ACK.rawValue) != 0 { pingIsAnswered = true }
        case NGHTTP2_GOAWAY.rawValue:
            guard !isDraining else { return }
            isDraining = true
            connection.startedDraining()
        default: break
        }
    }

    func streamClosed(_ id: Int32, _ code: UInt32) {
        guard let call = remove(id) else { return }
        call.streamClosed(code)
        connection.callEnded()
    }

    // MARK: Sending

    func nextData(_ id: Int32, limit: Int, flags: inout UInt32) -> Int {
        guard let call = call(id) else { return Int(NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE.rawValue) }
        return call.nextData(limit: limit, flags: &flags)
    }

    /// Writes a DATA frame's header and payload.
    func sendData(_ id: Int32, header: UnsafePointer<UInt8>, count: Int) {
        guard let call = call(id) else { preconditionFailure("nghttp2 sends data of a call that is over") }
        unsafe output.append(RawSpan(_unsafeStart: header, byteCount: 9))
        if call.takeData(count, into: &output) { callsWithRoom.append(call) }
        call.noteSent(through: encodedBytes, now: connection.loop.now)
    }

    var isOutputFull: Bool { output.count >= connection.limits.writeAheadBytes }

    /// All bytes of the connection so far, including those that the socket has not taken yet.
    var encodedBytes: Int { connection.progress.writtenBytes + output.count - written }

    /// Not from inside nghttp2: the handlers send at once.
    func announceRoom() {
        guard !callsWithRoom.isEmpty else { return }
        let calls = callsWithRoom
        callsWithRoom.removeAll()
        for call in calls { call.announceRoom() }
    }

    func sendPing() {
        pingIsAnswered = false
        unsafe _ = nghttp2_submit_ping(session, 0, Self.keepalivePayload)
    }

    func goAway() {
        unsafe _ = nghttp2_submit_goaway(session, 0, 0, NGHTTP2_NO_ERROR.rawValue, nil, 0)
    }

    /// Writes frames until nothing is left. True when all is written, false when the stream is full, nil when it or the session failed.
    func write(to stream: inout ByteStream, limit: Int) -> Bool? {
        while true {
            if written == output.count {
                output.removeAll()
                written = 0
                guard encode(limit: limit) else { return nil }
                if output.isEmpty { return true }
            }
            switch stream.write(output.span._extracting(unchecked: written, count: output.count - written)) {
            case .bytes(let count):
                written += count
                connection.progress.writtenBytes += count
            case .wouldBlock: return false
            case .ended: return nil
            }
        }
    }

    /// Appends frames to `output` until nothing is left or it holds `limit` bytes. False when the session failed.
    private func encode(limit: Int) -> Bool {
        while output.count < limit {
            var bytes: UnsafePointer<UInt8>?
            let count = unsafe nghttp2_session_mem_send(session, &bytes)
            if count < 0 { return false }
            guard count > 0, let bytes = unsafe bytes else { return true }
            unsafe output.append(RawSpan(_unsafeStart: bytes, byteCount: count))
        }
        return true
    }
}
