import CEtcdSystem
import EtcdBase
import EtcdSystem
import Synchronization

/// One accepted socket: reads, tells HTTP/1.1 and HTTP/2 apart by the first bytes, writes what the session encoded, and closes
/// what is too slow. Small until the first byte arrives. Loop's thread.
final class Connection: EventHandler, TimerHandler {
    enum State {
        /// Fewer bytes than tell the protocols apart.
        case sniffing([UInt8])
        case http1(HTTP1Session)
        case http2(HTTP2Session)
        case webSocket(WebSocketSession)
        case closed
    }

    // Accesses never overlap, since a stream calls nobody back. Checking that costs as much as a stream's own work.
    @exclusivity(unchecked) private var uncheckedStream: ByteStream
    private var stream: ByteStream {
        @inline(__always) _read { yield unsafe uncheckedStream }
        @inline(__always) _modify { yield unsafe &uncheckedStream }
    }
    var certificateOwner: CertificateOwner? { stream.certificateOwner }
    let traffic: Traffic
    let server: HTTPServer
    /// Position in the server's table of connections.
    let slot: Int
    let number: UInt64
    private let peer: SocketAddress?
    let host: ConnectionHosts.Host
    private(set) var state = State.sniffing([])

    /// Encoded bytes that the socket did not take.
    private var unsent = ByteBuffer()
    private var unsentOffset = 0
    /// Since when the socket takes nothing of what is `unsent`. Nil when nothing is.
    private(set) var blockedSince: Instant?
    /// Something still waited after the last flush.
    private(set) var isBehind = false
    /// Since when HTTP/2 windows let nothing through of what the streams have queued.
    private var shutSince: Instant?
    /// Bytes in the queues of this connection's streams, and of answers that are to become text.
    var queuedBytes = 0
    /// Bytes of incomplete requests.
    var unfinishedBytes = 0
    /// Bytes that are still to come of those whose memory is reserved.
    var awaitedBytes = 0
    /// Incomplete messages whose memory is reserved, and when something of one came last.
    var reservations = 0
    var reservationUsedAt = Instant(nanoseconds: 0)
    /// When such a message last grew by `HTTPLimits.progressBytesMin`.
    var reservationAdvancedAt = Instant(nanoseconds: .min)
    /// The whole size of those messages, when the last one was reserved, and what `Backpressure.reservedBytes` contains of them.
    var reservedBytes: Int = 0
    var reservationMadeAt: Instant = .init(nanoseconds: 0)
    var countedReservation: Int = 0
    /// The queues of `Backpressure` that it is in.
    var waits: Backpressure.Wait = []
    /// It has been allowed to write long output, until its queues are empty.
    private var writesLongOutput: Bool = false
    private(set) var receivedBytes: UInt64 = 0
    private(set) var writtenBytes: UInt64 = 0
    /// Nil until the connection has held something while memory was short.
    var pace: ConnectionPace?
    /// `ServerGroup.handshakes` counts it.
    private var isShakingHands: Bool = false
    /// Bytes that are remembered of its calls.
    var keptBytes = 0
    var openStreams = 0
    /// A service has had a request of it.
    var hasAsked = false
    /// Nobody else gets its place, and `host` does not count it.
    var isReserved = false
    @exclusivity(unchecked) private var uncheckedPacing = CallPacing()
    var pacing: CallPacing {
        @inline(__always) _read { yield unsafe uncheckedPacing }
        @inline(__always) _modify { yield unsafe &uncheckedPacing }
    }
    var isFlushQueued = false
    /// Reading stopped because too much output waits.
    private var isPaused = false
    /// A service cannot take more of a request's body now.
    var isHeldBack = false { didSet { needsFlush() } }
    /// More is to be read: not paused, and the session has room for more requests.
    private var reads = true
    var closeAfterFlush = false
    private var prelude = Bytes?.none

    let acceptedAt: Instant
    private(set) var lastReadAt: Instant
    private(set) var lastWrittenAt: Instant
    /// The extra time that the client gets for its link's round trips. It is measured when a timeout is about to expire.
    private(set) var allowance: Interval = .zero
    private var drain = OutputDrain()
    private var timer = TimerID.none
    private var timerAt = Instant.distantFuture

    init(_ stream: consuming ByteStream, _ traffic: Traffic, server: HTTPServer, slot: Int, number: UInt64, peer: SocketAddress?) {
        unsafe uncheckedStream = stream
        self.traffic = traffic
        self.server = server
        self.slot = slot
        self.number = number
        self.peer = peer
        host = server.group.hosts.join(peer)
        acceptedAt = server.loop.now
        lastReadAt = acceptedAt
        lastWrittenAt = acceptedAt
    }

    /// Starts to read. False when the loop has no room.
    func start() -> Bool {
        do throws(SystemError) { try stream.start(.readable, self) } catch { return false }
        arm()
        setShakingHands(stream.isSecure)
        return true
    }

    private func setShakingHands(_ isShaking: Bool) {
        guard isShaking != isShakingHands else { return }
        isShakingHands = isShaking
        server.group.handshakes.wrappingAdd(isShaking ? 1 : -1, ordering: .relaxed)
    }

    /// The client's address and port as text.
    private(set) lazy var address = Bytes(peer?.description ?? "")
    /// From its first request on.
    private(set) lazy var client = ConnectedClient(number: number, address: address, userName: stream.userName)
    var isSecure: Bool { stream.isSecure }

    /// The number in the server's `CallCounters` of the release that the first call names. A client does not change it on the way.
    private var knownClientVersion: UInt8?

    @inline(__always)
    func clientVersion(_ head: borrowing RequestHead) -> UInt8 {
        if let knownClientVersion { return knownClientVersion }
        let version = server.calls.client(version: head.span(head.clientAPIVersion))
        knownClientVersion = version
        return version
    }

    // MARK: Reading

    func ready(_ readiness: Readiness) {
        let readiness = stream.progress(readiness)
        if readiness.contains(.writable), !isClosed { resumeWriting() }
        if !isClosed, readiness.contains(.readable) || !readiness.isDisjoint(with: .closed) { readSome() }
    }

    private func readSome() {
        let buffer = unsafe UnsafeMutableRawBufferPointer(rebasing: server.readBuffer.prefix(readBytesMax))
        switch unsafe stream.read(into: buffer) {
        case .wouldBlock: return
        case .ended: ended()
        case .bytes(let count):
            lastReadAt = server.loop.now
            receivedBytes &+= UInt64(count)
            server.counters.received.add(UInt64(count))
            server.noteActivity(count)
            if case .http2(let session) = state { session.pingSentAt = nil }
            unsafe receive(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
            if !isClosed, !isAtRest { needsFlush() }
        }
    }

    /// One read can bring thousands of requests, or a long body that HTTP/1 has no window for. The rest waits in the kernel.
    @inline(__always)
    private var readBytesMax: Int {
        let isWindowReduced: Bool = server.announcedWindowBytes < Int(server.limits.streamWindowBytes)
        guard isWindowReduced, reservations == 0 else { return .max }
        if case .http2 = state, !server.throttlesReading { return .max }
        return server.announcedWindowBytes
    }

    /// A flush would find nothing to do. So it is mostly after a request whose answer comes later.
    private var isAtRest: Bool {
        guard case .http2(let session) = state, !isBehind, queuedBytes == 0, pacing.isEmpty, !closeAfterFlush else { return false }
        return session.isAtRest && !server.throttlesReading
    }

    /// The client has left, or was turned away before its first request.
    private func ended() {
        if case .sniffing = state, let reason = stream.failure { refuse(reason) } else { close() }
    }

    private func refuse(_ reason: String) {
        let refused = RefusedConnection(address: address.string, reason: reason)
        close()
        server.noteRefused(refused)
    }

    private func receive(_ bytes: UnsafeRawBufferPointer) {
        switch state {
        case .http2(let session): if unsafe !session.receive(bytes) { closeAfterFlush = true }
        case .http1(let session): unsafe session.receive(RawSpan(_unsafeBytes: bytes))
        case .webSocket(let session): unsafe session.receive(RawSpan(_unsafeBytes: bytes))
        case .sniffing(let earlier): unsafe sniff(earlier, bytes)
        case .closed: break
        }
    }

    /// The first byte of a TLS client (RFC 8446 §5.1).
    private static let tlsHandshake: UInt8 = 22

    /// An HTTP/2 client begins with "PRI * HTTP/2.0" (RFC 9113 §3.4), and no HTTP/1 method with "PRI".
    private func sniff(_ earlier: [UInt8], _ bytes: UnsafeRawBufferPointer) {
        let known = unsafe earlier + bytes.prefix(3)
        if known.first == Self.tlsHandshake {
            // TLS clients report that the first record does not look like a TLS handshake.
            Socket.sayGoodbye(
                stream.descriptor, "HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\nClient sent a TLS handshake to an HTTP server.\n")
            return refuse("the client speaks TLS (https), and this address takes only plain connections (http)")
        }
        let isPrefix = zip(known, "PRI".utf8).allSatisfy(==)
        if isPrefix, known.count < 3 {
            state = .sniffing(known)
            return
        }
        setShakingHands(false)
        if isPrefix {
            let session = HTTP2Session(connection: self, server: server)
            state = .http2(session)
            if server.isDraining { session.beginDrain() }
        } else {
            state = .http1(HTTP1Session(connection: self, server: server))
        }
        arm()
        if !earlier.isEmpty { unsafe earlier.withUnsafeBytes { unsafe receive($0) } }
        unsafe receive(bytes)
    }

    /// Goes over from HTTP/1.1 to HTTP/2 (RFC 7540 §3.2) or to a WebSocket.
    func upgrade(to session: State) {
        state = session
        arm()
        needsFlush()
    }

    /// What follows the request that asked for the upgrade.
    func receiveMore(_ bytes: UnsafeRawBufferPointer) {
        unsafe receive(bytes)
        if !isClosed { needsFlush() }
    }

    /// Output that must precede the new session's.
    func writeBeforeUpgrade(_ bytes: RawSpan) { prelude = Bytes(copying: bytes) }

    // MARK: Writing

    /// Has the server flush this connection at the end of the turn.
    func needsFlush() {
        guard !isFlushQueued else { return }
        isFlushQueued = true
        server.due.connections.append(self)
    }

    /// The gate has decided on a request that had to wait for it.
    func admitted(_ stream: ServerStream) {
        switch state {
        case .http1(let session): session.admitted(stream)
        case .http2(let session): session.admitted(stream)
        case .webSocket, .sniffing, .closed: break
        }
        // Reading may have been paused.
        if !isClosed { needsFlush() }
    }

    /// Encodes and writes until everything is written, the socket takes no more, or the connection has had its share of the turn: so many
    /// times `HTTPLimits.writeAheadBytes`.
    func flush(roundsMax: Int) {
        guard !isClosed else { return }
        defer { isBehind = queuedBytes > 0 || blockedSince != nil }
        guard blockedSince == nil else { return pauseOrResumeReading() }
        let queuedBefore = queuedBytes
        if queuedBefore > HTTP2Session.frameBytesMax, !writesLongOutput { writesLongOutput = server.mayWriteLongOutput(on: self) }
        let mayWrite: Bool = queuedBefore <= HTTP2Session.frameBytesMax || writesLongOutput
        var more = true
        var rounds = 0
        while more, rounds < roundsMax {
            let share = rounds > 0 && takesLongWrites ? min(Self.roundsOfLongWrite, roundsMax - rounds) : 1
            rounds += share
            server.output.removeAll()
            if let prelude {
                server.output.append(prelude.span)
                self.prelude = nil
            }
            // With a limit of zero, HTTP/2 still sends its control frames, such as the answer to a ping.
            let limit = mayWrite ? share * server.writeAheadBytes : 0
            switch state {
            case .http2(let session): session.encode(limit: limit)
            case .http1(let session): session.encode(limit: limit)
            case .webSocket(let session): session.encode(limit: limit)
            case .sniffing, .closed: break
            }
            let encodedBytes: Int = server.output.count + server.outputSlices.byteCount
            more = mayWrite && encodedBytes >= limit
            writtenBytes &+= UInt64(encodedBytes)
            if !server.output.isEmpty, !writeOutput() { more = false }
            server.noteActivity(encodedBytes)
        }
        guard !isClosed else { return }
        if queuedBytes == 0 { writesLongOutput = false }
        noteProgress(queuedBytes < queuedBefore || !mayWrite)
        if !pacing.isEmpty { serveWaiting() }
        pauseOrResumeReading()
        if more { return needsFlush() }
        if blockedSince == nil, isFinished { close() }
    }

    /// The connection's turn has come after `Backpressure.Wait.writing`.
    func beginLongOutput() {
        writesLongOutput = true
        flush(roundsMax: 1)
    }

    /// The connection's turn has come after `Backpressure.Wait.receiving`.
    func reserveMemory() {
        switch state {
        case .http2(let session): session.reserveMemory()
        case .http1(let session): session.reserveMemory()
        case .webSocket, .sniffing, .closed: break
        }
    }

    /// Long writes need fewer system calls, and wake the client less often.
    private static let roundsOfLongWrite = 4

    /// Not where a watch has to pass long answers, or memory is scarce: what the socket does not take is kept.
    private var takesLongWrites: Bool {
        guard case .http2(let session) = state, server.limits.scarceMemory == nil else { return false }
        return !(session.hasSentBulk && session.hasSentToOpenCall)
    }

    /// Hands waiting calls to the service as far as there is room.
    func serveWaiting() {
        while hasRoomForCall, !isClosed, let handle = pacing.first {
            let stream: ServerStream? = server.stream(handle).flatMap { $0.ended ? nil : $0 }
            guard server.mayServe(stream?.pending.count ?? 0, on: self) else { return }
            _ = pacing.takeNext()
            server.waitingCalls -= 1
            if let stream { serve(stream) }
        }
    }

    private func serve(_ stream: ServerStream) {
        switch (state, stream.kind) {
        case (.http2, .plain): server.requestHeld(stream, isHTTP2: true)
        case (.http2(let session), _): session.serve(stream)
        case (_, .plain): server.requestHeld(stream, isHTTP2: false)
        default: stream.translation?.bodyEnded(TranslatedCall(stream, server))
        }
    }

    func makeWait(_ call: StreamHandle) {
        pacing.add(call)
        server.waitingCalls += 1
    }

    /// While clients have too much unread, one that has long output waiting gets no more of it.
    var hasRoomForCall: Bool {
        let isHeldForMemory: Bool = server.holdsAnswersBack && queuedBytes > server.limits.streamHighWater
        return !isHeldForMemory && pacing.hasRoom(queuedBytes: queuedBytes, server.limits)
    }

    var unreadBytes: Int { queuedBytes + unsent.count - unsentOffset }

    var socketBytes: Int { Socket.bufferedBytes(stream.descriptor) }

    /// Where memory is scarce, all sockets have such a limit already.
    func limitKernelQueue() {
        guard server.limits.scarceMemory == nil else { return }
        Socket.setOption(stream.descriptor, Int32(IPPROTO_TCP), TCP_NOTSENT_LOWAT, server.limits.kernelQueueBytesMax)
    }

    /// TCP_USER_TIMEOUT (RFC 5482).
    func limitUnacknowledged(to time: Interval) {
        let limit: Interval = max(time, statistics?.roundTrip.scaled(by: 16) ?? .zero)
        Socket.setOption(stream.descriptor, Int32(IPPROTO_TCP), TCP_USER_TIMEOUT, Int32(clamping: limit.milliseconds))
    }

    /// The kernel would keep what a full socket holds for minutes after it is closed.
    func dropUnsent() { if blockedSince != nil { Socket.dropUnsentOnClose(stream.descriptor) } }

    /// Keeps the time since which the client's windows let nothing through, though much waits.
    private func noteProgress(_ isAny: Bool) {
        guard queuedBytes > server.limits.stalledBytesMax else {
            shutSince = nil
            return
        }
        guard isAny || shutSince == nil else { return }
        shutSince = server.loop.now
        arm()
    }

    private func isStalled(now: Instant) -> Bool {
        guard let stallDeadline, stallDeadline <= now else { return false }
        return blockedSince == nil ? !isSendingBacklog() : !drain.isMoving(stream.descriptor, server.limits, now: now)
    }

    /// Whether output is queued in the kernel, and the client is receiving it.
    func isSendingBacklog() -> Bool {
        guard let statistics, statistics.unsentBytes > 0 else { return false }
        return drain.isMoving(stream.descriptor, server.limits, now: server.loop.now)
    }

    var statistics: TCPStatistics? { TCPStatistics(stream.descriptor) }

    /// The position in the TCP stream at which the output that is encoded so far ends.
    var outputEnd: UInt64 { (statistics?.writtenBytes ?? 0) &+ UInt64(unsent.count - unsentOffset) }

    private var stallDeadline: Instant? {
        guard let since = blockedSince ?? shutSince else { return nil }
        return max(since + server.limits.writeStallTimeout, drain.deadline)
    }

    private var isFinished: Bool {
        if closeAfterFlush { return true }
        switch state {
        case .http2(let session): return session.isFinished
        case .http1(let session): return session.isFinished
        case .sniffing: return server.isDraining
        case .webSocket, .closed: return false
        }
    }

    /// Writes the server's output buffer. False when the socket took less than all of it; the rest is kept.
    private func writeOutput() -> Bool {
        let server = self.server
        guard server.outputSlices.byteCount == 0 else { return writeGathered() }
        switch stream.write(server.output.span) {
        case .bytes(let written):
            lastWrittenAt = server.loop.now
            server.counters.sent.add(UInt64(written))
            if written == server.output.count { return true }
            keep(server.output, from: written)
        case .wouldBlock: keep(server.output, from: 0)
        case .ended: close()
        }
        return false
    }

    /// TLS needs each record in one piece.
    var takesSlices: Bool { !stream.hasLayer }

    private func writeGathered() -> Bool {
        let slices: GatheredSlices = exchange(&server.outputSlices, with: GatheredSlices())
        switch slices.write(between: server.output.span, to: stream.descriptor) {
        case .bytes(let written):
            lastWrittenAt = server.loop.now
            server.counters.sent.add(UInt64(written))
            if written == server.output.count + slices.byteCount { return true }
            keep(slices.joined(with: server.output.span, from: written), from: 0)
        case .wouldBlock: keep(slices.joined(with: server.output.span, from: 0), from: 0)
        case .ended: close()
        }
        return false
    }

    private func keep(_ output: borrowing ByteBuffer, from start: Int) {
        unsent.append(output.span._extracting(unchecked: start, count: output.count - start))
        server.unsentBytes += output.count - start
        blockedSince = server.loop.now
        updateWaiting()
        arm()
    }

    private func resumeWriting() {
        while unsentOffset < unsent.count {
            switch stream.write(unsent.span._extracting(unchecked: unsentOffset, count: unsent.count - unsentOffset)) {
            case .bytes(let count):
                unsentOffset += count
                server.unsentBytes -= count
                server.counters.sent.add(UInt64(count))
                blockedSince = server.loop.now
            case .wouldBlock: return
            case .ended: return close()
            }
        }
        unsent.removeAll(keepingCapacity: false)
        unsentOffset = 0
        blockedSince = nil
        // The flush that follows tells whether the windows are shut.
        shutSince = nil
        updateWaiting()
        needsFlush()
    }

    private func updateWaiting() {
        var wanted = Readiness()
        if reads { wanted.insert(.readable) }
        if blockedSince != nil { wanted.insert(.writable) }
        stream.wait(for: wanted)
    }

    /// A client whose socket takes no responses gets no more requests in. While only its HTTP/2 windows are shut, reading goes on:
    /// what opens them has to be read.
    private func pauseOrResumeReading() {
        let limit = server.limits.connectionOutputBytesMax
        if blockedSince == nil {
            isPaused = false
        } else if queuedBytes > limit {
            isPaused = true
        } else if case .http2(let session) = state, session.waiting.count > server.limits.writeAheadBytes {
            isPaused = true
        } else if queuedBytes <= limit / 2 {
            isPaused = false
        }
        var mayRead = !isPaused
        if case .http1(let session) = state, session.isFull || isHeldBack || waits.contains(.receiving) { mayRead = false }
        if server.throttlesReading, hasBacklogOfCalls { mayRead = false }
        guard mayRead != reads else { return }
        reads = mayRead
        updateWaiting()
    }

    /// Many calls wait for the service. Reading more would only move the client's queue into the server.
    var hasBacklogOfCalls: Bool {
        let callsMax: Int = max(8, server.announcedWindowBytes / ServerStream.bytesEach)
        return queuedBytes == 0 && pacing.count + pacing.served > callsMax
    }

    // MARK: Time

    /// Makes sure that the timer fires no later than the next thing to be checked.
    func arm() {
        let next = nextDeadline
        guard next < timerAt else { return }
        server.loop.cancel(timer)
        timerAt = next
        timer = server.loop.schedule(next, self)
    }

    private var nextDeadline: Instant {
        var next = Instant.distantFuture
        if let stallDeadline { next = stallDeadline }
        switch state {
        case .sniffing: next = min(next, acceptedAt + server.limits.headTimeout + allowance)
        case .http1(let session): next = min(next, session.deadline)
        case .http2(let session): next = min(next, session.deadline)
        case .webSocket(let session): next = min(next, session.deadline)
        case .closed: break
        }
        return next
    }

    func timerFired(_ tag: UInt64, now: Instant) {
        timerAt = .distantFuture
        guard !isClosed else { return }
        let limits = server.limits
        if nextDeadline <= now { allowance = statistics?.allowance ?? .zero }
        if isStalled(now: now) { return server.disconnect(self, .readsNothing) }
        switch state {
        case .sniffing: if acceptedAt + limits.headTimeout + allowance <= now { return closeLate() }
        case .http1(let session): if session.deadline <= now { session.timedOut() }
        case .http2(let session): session.checkTime(now: now)
        case .webSocket(let session): if session.deadline <= now { return close() }
        case .closed: break
        }
        if !isClosed { arm() }
    }

    // MARK: Ending

    var isClosed: Bool { if case .closed = state { true } else { false } }

    func beginDrain() {
        switch state {
        case .http2(let session): session.beginDrain()
        case .http1, .webSocket, .sniffing: needsFlush()
        case .closed: break
        }
    }

    /// What the client began was not complete in time.
    func closeLate() {
        server.group.turnedAway.tooLate.add()
        close()
    }

    func close() {
        guard !isClosed else { return }
        let last = state
        state = .closed
        server.unsentBytes -= unsent.count - unsentOffset
        unsent.removeAll(keepingCapacity: false)
        unsentOffset = 0
        setShakingHands(false)
        server.waitingCalls -= pacing.count
        server.loop.cancel(timer)
        stream.close()
        switch last {
        case .http2(let session): session.closeAllStreams()
        case .http1(let session): session.close()
        case .webSocket(let session): session.closeStream()
        case .sniffing, .closed: break
        }
        server.remove(self)
    }
}
