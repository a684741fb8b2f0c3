import CEtcdNGHTTP2
import EtcdBase
import EtcdSystem

/// Is called about one call, on the loop's thread.
package protocol GRPCClientCallHandler: AnyObject {
    /// The server has begun to answer. Comes before the first message; a call that only fails has no such beginning.
    func began(_ metadata: GRPCMetadata, on call: GRPCClientCall)
    /// A whole message from the server.
    func received(_ message: Bytes, on call: GRPCClientCall)
    /// The next bytes of a message of `length` bytes, of which the call hands over the parts as they come (`partsAboveBytes`).
    func received(part: Bytes, of length: Int, isLast: Bool, on call: GRPCClientCall)
    /// More may be sent, after `send` has returned false.
    func writable(_ call: GRPCClientCall)
    /// The call is over; nothing follows. Not called after `cancel`.
    func ended(_ status: GRPCStatus, on call: GRPCClientCall)
}

extension GRPCClientCallHandler {
    package func began(_ metadata: GRPCMetadata, on call: GRPCClientCall) {}
    package func received(part: Bytes, of length: Int, isLast: Bool, on call: GRPCClientCall) {
        preconditionFailure("who sets partsAboveBytes takes the parts")
    }
    package func writable(_ call: GRPCClientCall) {}
}

/// Holds calls until there is a connection for them.
package protocol GRPCClientCallQueue: AnyObject {
    /// The call has ended without a connection.
    func remove(_ call: GRPCClientCall)
    /// Why there is no connection yet.
    var unavailableText: String { get }
    /// The time that a slow link adds to making a connection.
    var connectAllowance: Interval { get }
}

/// One call of any method, unary or streaming, from the client's side. Its messages are bytes that it does not interpret: typed
/// clients and proxies stand on the same calls.
///
/// A call is made first and started afterwards, by a connection or by a queue that waits for one; messages sent before that leave
/// with it. Decides the message framing, flow control in both directions, the deadline and the status that the caller sees. Leaves
/// frames to `HTTP2ClientSession`. Loop's thread. (gRPC over HTTP/2, PROTOCOL-HTTP2)
package final class GRPCClientCall: TimerHandler {
    package let head: GRPCRequestHead
    package let deadline: Instant
    /// The connection on which the call was started; stays after the end.
    package private(set) var connection: GRPCClientConnection?

    /// Nil once the call is over.
    private var handler: (any GRPCClientCallHandler)?
    private var queue: (any GRPCClientCallQueue)?
    /// Nil before the stream is open and after it is closed.
    private var session: HTTP2ClientSession?
    private(set) var id: Int32 = 0
    private var loop: EventLoop?
    private var timer = TimerID.none
    private var silenceTimer: SilenceTimer?
    private var progress = CallProgress(startedAt: ConnectionProgress.longAgo)
    /// The server answers this call immediately, so its delay is a measure of the link.
    package var isProbe: Bool = false

    // Sending.
    private var outgoing = OutgoingQueue()
    private var isHalfClosed = false
    /// The last frame of the request is encoded.
    private var hasSentEnd = false
    /// nghttp2 asked for data when there was none: it asks again only after a resume.
    private var isDeferred = false
    private var awaitsRoom = false
    /// Part of the request has been handed to the connection.
    private var wasSent = false

    // Receiving.
    private var incoming = ByteBuffer()
    /// Longer messages are handed over in parts, so that they need not be in memory as a whole.
    package var partsAboveBytes = Int.max
    /// Of the message that is being handed over in parts: all its bytes, and those still to come.
    private var partial = (length: 0, missing: 0)
    /// Parts are at least that long, but for the last.
    private static let partBytesMin = 64 << 10
    private var response = GRPCResponseHead()
    /// Received bytes for which the server has not been given room again.
    private var withheldBytes = 0
    private var isDelivering = false
    /// Why no more bytes come. The handler gets the status after the last whole message.
    private var closing: GRPCResponseHead.Closing?

    /// Deadlines also go to the server; here they end the call whether or not the server answers.
    package init(_ head: GRPCRequestHead, deadline: Instant = .distantFuture, _ handler: any GRPCClientCallHandler) {
        self.head = head
        self.deadline = deadline
        self.handler = handler
    }

    package convenience init(
        _ path: String, metadata: GRPCMetadata = [:], deadline: Instant = .distantFuture, _ handler: any GRPCClientCallHandler
    ) {
        self.init(GRPCRequestHead(path, metadata), deadline: deadline, handler)
    }

    package var isOver: Bool { handler == nil }
    /// Bytes of the request that have not been handed to a connection.
    package var queuedBytes: Int { outgoing.bytes }

    // MARK: Starting

    /// The call waits in `queue` until it is started on a connection, at most until its deadline.
    package func wait(in queue: any GRPCClientCallQueue, _ loop: EventLoop) {
        self.queue = queue
        arm(loop)
    }

    func started(_ session: HTTP2ClientSession, id: Int32) {
        precondition(self.session == nil && self.id == 0, "a call starts once")
        self.session = session
        self.id = id
        queue = nil
        connection = session.connection
        progress = CallProgress(startedAt: Clock.now)
        arm(session.connection.loop)
    }

    private func arm(_ loop: EventLoop) {
        guard deadline != .distantFuture, self.loop == nil else { return }
        self.loop = loop
        timer = loop.schedule(deadline, self)
    }

    package func timerFired(_ tag: UInt64, now: Instant) { timeOut() }

    /// Ends the call as its deadline would.
    package func timeOut() {
        let text = queue?.unavailableText ?? "context deadline exceeded"
        end(GRPCStatus(code: GRPCCode.deadlineExceeded, message: text, mayHaveRun: wasSent))
    }

    // MARK: Silence

    /// When the request or the answer last advanced, or the data behind which they wait. Nil while the call is on no connection.
    package func progressAt() -> Instant? {
        guard let connection = session?.connection else { return nil }
        return progress.look(at: connection.sampledProgress(), hasUnsentBytes: outgoing.bytes > 0, now: connection.loop.now)
    }

    /// The time that a slow link adds to a limit on this call's silence.
    package var allowance: Interval { connection?.allowance ?? queue?.connectAllowance ?? .zero }

    /// The call times out when it has made no progress for `limit` and the allowance. With `onSilence` it stays open, and that is called instead.
    package func limitSilence(to limit: Interval, on loop: EventLoop, onSilence: (() -> Void)? = nil) {
        guard !isOver else { return }
        silenceTimer?.cancel()
        silenceTimer = SilenceTimer(limit, on: loop, observe: { (self.progressAt(), self.allowance) }, expire: onSilence ?? timeOut)
    }

    /// A HEADERS frame has arrived.
    func noteHeaders(on link: ConnectionProgress, now: Instant) {
        link.noteAnswer(toCallAt: progress.startedAt, now: now)
        progress.noteReceived(continuesMessage: false, on: link, now: now)
        if isProbe { link.noteProbe(answeredAfter: progress.longestSilence, now: now) }
    }

    func noteData(on link: ConnectionProgress, now: Instant) {
        progress.noteReceived(continuesMessage: !isPaused && (!incoming.isEmpty || partial.missing > 0), on: link, now: now)
    }

    func noteSent(through position: Int, now: Instant) { progress.noteSent(through: position, now: now) }

    // MARK: Sending

    /// Bytes queued above this ask the caller to wait.
    private static let queuedBytesMax = 64 << 10

    /// Queues a message. False asks the caller to wait for `writable` before it sends more; this message is queued all the same. Does
    /// nothing when the call is over or closed for sending.
    @discardableResult
    package func send(_ message: Bytes) -> Bool {
        guard !isOver, !isHalfClosed else { return true }
        outgoing.append(Outgoing(head: message, shared: nil, prefixed: true))
        resume()
        awaitsRoom = outgoing.bytes > GRPCClientCall.queuedBytesMax
        return !awaitsRoom
    }

    /// No more messages from this side.
    package func closeSend() {
        guard !isOver, !isHalfClosed else { return }
        isHalfClosed = true
        resume()
    }

    private func resume() {
        guard let session else { return }
        if isDeferred {
            isDeferred = false
            session.resume(id)
        }
        session.connection.needsFlush()
    }

    /// How many bytes the next DATA frame takes; sets `flags`.
    func nextData(limit: Int, flags: inout UInt32) -> Int {
        let count = min(limit, outgoing.bytes)
        let isLast = isHalfClosed && count == outgoing.bytes
        if count == 0, !isLast {
            isDeferred = true
            return Int(NGHTTP2_ERR_DEFERRED.rawValue)
        }
        flags = NGHTTP2_DATA_FLAG_NO_COPY.rawValue
        if isLast {
            flags |= NGHTTP2_DATA_FLAG_EOF.rawValue
            hasSentEnd = true
        }
        return count
    }

    /// Moves a frame's payload to `out`. True when the handler waits for room and there is some.
    func takeData(_ count: Int, into out: inout ByteBuffer) -> Bool {
        wasSent = true
        if count > 0 { outgoing.take(count, into: &out) }
        return awaitsRoom && outgoing.bytes <= GRPCClientCall.queuedBytesMax / 2
    }

    func announceRoom() {
        guard awaitsRoom else { return }
        awaitsRoom = false
        handler?.writable(self)
    }

    // MARK: Receiving

    /// While true the handler gets no messages, and the server can send no more than one window.
    package var isPaused = false {
        didSet {
            guard oldValue, !isPaused else { return }
            progress.noteTaken(now: Clock.now)
            deliver()
        }
    }

    /// False when the response's head is larger than allowed.
    func field(_ name: RawSpan, _ value: RawSpan, bytesMax: Int) -> Bool { response.add(name, value, bytesMax: bytesMax) }

    /// All fields of a response's head have come.
    func headEnded() {
        guard let metadata = response.begin() else { return }
        handler?.began(metadata, on: self)
    }

    /// The server has sent its last frame, which ends the call. HTTP/2 keeps the stream open for the rest of the request, and not every
    /// server resets it.
    func responseEnded() {
        if !hasSentEnd { session?.reset(id, NGHTTP2_NO_ERROR) }
    }

    func data(_ bytes: RawSpan) {
        withheldBytes += bytes.byteCount
        if response.isGRPC { incoming.append(bytes) }
        deliver()
    }

    /// The stream is closed: by its end, or by a reset with `code`.
    func streamClosed(_ code: UInt32) { close(.stream(code)) }

    func connectionLost(_ reason: String) { close(.connection(reason)) }

    private func close(_ closing: GRPCResponseHead.Closing) {
        guard !isOver else { return }
        self.closing = closing
        session = nil
        loop?.cancel(timer)
        deliver()
    }

    /// Hands over what has come, unless the handler is in the middle of taking a message or has paused.
    private func deliver() {
        guard !isDelivering else { return }
        isDelivering = true
        let heldBytes: Int = incoming.count
        deliverMessages()
        if incoming.count < heldBytes, !incoming.isEmpty || partial.missing > 0 { progress.noteTaken(now: Clock.now) }
        isDelivering = false
        guard !isOver else { return }
        if !isPaused, withheldBytes > 0, let session {
            session.consume(id, withheldBytes)
            withheldBytes = 0
        }
        guard let closing, !isPaused || incoming.isEmpty else { return }
        let handler = handler
        let status = response.status(closing, isCutOff: !incoming.isEmpty || partial.missing > 0, wasSent: wasSent)
        finish()
        handler?.ended(status, on: self)
    }

    /// The next part of a long message. False: it does not begin here, or has not come.
    private func deliverPart() -> Bool {
        guard let handler, !isPaused else { return false }
        if partial.missing == 0 {
            guard incoming.count >= 5, incoming.span.byte(at: 0) == 0 else { return false }
            let length = Int(incoming.span.loadBigEndian32(at: 1))
            guard length > partsAboveBytes, refusal(flag: 0, size: length) == nil else { return false }
            partial = (length, length)
            dropIncoming(5)
        }
        let count = min(incoming.count, partial.missing)
        guard count >= GRPCClientCall.partBytesMin || count == partial.missing else { return false }
        partial.missing -= count
        let part = count == incoming.count ? Bytes(incoming.freeze()) : Bytes(copying: incoming.span._extracting(unchecked: 0, count: count))
        if !incoming.isEmpty { dropIncoming(count) }
        handler.received(part: part, of: partial.length, isLast: partial.missing == 0, on: self)
        return true
    }

    private func dropIncoming(_ count: Int) {
        var rest = ByteBuffer(capacity: incoming.count - count)
        rest.append(incoming.span._extracting(unchecked: count, count: incoming.count - count))
        incoming = rest
    }

    private func deliverMessages() {
        if partsAboveBytes < Int.max {
            while deliverPart() {}
            guard partial.missing == 0 else { return }
        }
        var start = 0
        while incoming.count - start >= 5, !isPaused, let handler {
            let flag = incoming.span.byte(at: start)
            let size = Int(incoming.span.loadBigEndian32(at: start + 1))
            if let refusal = refusal(flag: flag, size: size) { return end(refusal) }
            guard incoming.count - start >= 5 + size else {
                if start == 0 { incoming.reserve(5 + size - incoming.count) }
                break
            }
            if start == 0, incoming.count == 5 + size {
                let block = incoming.freeze()
                return handler.received(Bytes(block, offset: 5, count: size), on: self)
            }
            let message = Bytes(copying: incoming.span._extracting(unchecked: start + 5, count: size))
            start += 5 + size
            handler.received(message, on: self)
        }
        if start > 0 { dropIncoming(start) }
    }

    private func refusal(flag: UInt8, size: Int) -> GRPCStatus? {
        guard flag == 0 else {
            return GRPCStatus(code: GRPCCode.internal, message: "grpc: compressed message, but no compression was offered")
        }
        let limit = connection?.limits.messageBytesMax ?? Int.max
        guard size > limit else { return nil }
        return GRPCStatus(code: GRPCCode.resourceExhausted, message: "grpc: received message larger than max (\(size) vs. \(limit))")
    }

    // MARK: Ending

    /// Ends the call. The handler is not called any more.
    package func cancel() {
        guard !isOver else { return }
        let (session, queue) = (self.session, self.queue)
        finish()
        queue?.remove(self)
        session?.reset(id, NGHTTP2_CANCEL)
        session?.forget(id)
    }

    /// Ends the call from this side; the handler gets the status.
    package func end(_ status: GRPCStatus) {
        guard let handler else { return }
        cancel()
        handler.ended(status, on: self)
    }

    private func finish() {
        loop?.cancel(timer)
        silenceTimer.take()?.cancel()
        handler = nil
        queue = nil
        session = nil
        outgoing.removeAll()
    }
}
