import EtcdBase
import EtcdSystem

/// Decides when long requests and responses have to wait for memory, and lets them continue in the order of their arrival.
extension HTTPServer {
    // MARK: Measuring

    /// The server has read, queued or written so many bytes, which may have changed the memory use.
    @inline(__always)
    func noteActivity(_ bytes: Int) {
        bytesUntilMeasurement &-= bytes
        if bytesUntilMeasurement < 0 { measureMemory() }
    }

    func measureMemory() {
        guard let backpressure else { return bytesUntilMeasurement = .max }
        let connectionBytes: Int = group.used(.connections) * Connection.bytesEach
        backpressure.gauge.measure(countedBytes: unreadBytes + unfinishedBytes + lastingBytes + connectionBytes, now: loop.now)
        bytesUntilMeasurement = backpressure.gauge.stepBytes
        nextMeasurement = backpressure.gauge.nextMeasurement
        isMemoryShort = backpressure.gauge.isShort
        let requestBytes: Int = (streamCount - streamingCalls) * ServerStream.bytesEach * group.serverCount
        throttlesReading = isMemoryShort || requestBytes > backpressure.gauge.budget.guaranteedBytes / 2
        if isMemoryShort { backpressure.shortageEnd = loop.now + limits.shortagePatience.scaled(by: 3) }
    }

    /// The kernel's buffers, as far as they count against the memory limit.
    var socketBytes: Int { backpressure?.gauge.use.socketBytes ?? 0 }

    // MARK: Requests

    /// How much a client may send of each request before memory is reserved for it. The window shrinks as connections are added, so that all
    /// of them can begin a long request at the same time. It also shrinks when few connections have begun very many requests.
    var requestWindowBytes: Int {
        let full: Int = Int(limits.streamWindowBytes)
        guard let budget = limits.budget else { return full }
        let hasManyIncomplete: Bool = unfinishedBytes - (backpressure?.reservedBytes ?? 0) * group.serverCount > budget.guaranteedBytes
        guard !hasManyIncomplete else { return min(full, Self.requestWindowBytesMin) }
        let share: Int = budget.guaranteedBytes / 2 / max(1, group.used(.connections))
        guard share < full else { return full }
        let powerOfTwo: Int = 1 << (Backpressure.sizeClass(of: share) - 1)
        return min(full, max(Self.requestWindowBytesMin, powerOfTwo))
    }

    private static var requestWindowBytesMin: Int { 1 << 10 }

    /// Tells the clients of HTTP/2 if `requestWindowBytes` has changed. It grows again only at a sweep, so that it does not swing with every burst.
    func announceRequestWindow(mayGrow: Bool = false) {
        let window: Int = requestWindowBytes
        guard window < announcedWindowBytes || (mayGrow && window > announcedWindowBytes) else { return }
        announcedWindowBytes = window
        for case let connection? in connections {
            if case .http2(let session) = connection.state { session.announceWindow() }
        }
    }

    /// Whether a message of this size may be received now. If not, and if the connection has no other message under way, it is queued.
    func mayReceive(_ bytes: Int, on connection: Connection) -> Bool {
        guard let backpressure, backpressure.admitted !== connection || connection.reservations > 0 else { return true }
        guard !connection.waits.contains(.receiving) else { return false }
        let size: Int = Backpressure.sizeClass(of: bytes)
        if backpressure.receivers[size].isEmpty, hasRoomToReceive(bytes, backpressure) { return true }
        guard connection.reservations == 0 else { return false }
        connection.waits.insert(.receiving)
        backpressure.receivers[size].append((connection, bytes))
        backpressure.waitingCount += 1
        backpressure.waitingReceivers += 1
        return false
    }

    /// Half of the free memory is for the requests, and the other half for the copies that the service makes. A message leaves room for shorter ones.
    private func hasRoomToReceive(_ bytes: Int, _ backpressure: Backpressure) -> Bool {
        let budget: MemoryBudget = backpressure.gauge.budget
        let freeBytes: Int = budget.backpressureBytes - (backpressure.gauge.use.totalBytes - unfinishedBytes)
        let room: Int = max(budget.guaranteedBytes, freeBytes) / 2 / group.serverCount
        return backpressure.reservedBytes < HTTPLimits.progressBytesMin || backpressure.reservedBytes + 4 * bytes <= room
    }

    /// What a client has been promised and does not send takes no memory, so it must not make others wait.
    func countReservations(of connection: Connection) {
        guard let backpressure else { return }
        let isSending: Bool = loop.now - max(connection.reservationMadeAt, connection.reservationAdvancedAt) < .seconds(1)
        let bytes: Int = connection.reservedBytes - (isSending ? 0 : connection.awaitedBytes)
        backpressure.reservedBytes += bytes - connection.countedReservation
        connection.countedReservation = bytes
    }

    /// Whether the service may get a complete message of this size now. If not, the connection is queued.
    @inline(__always)
    func mayServe(_ bytes: Int, on connection: Connection) -> Bool { bytes <= HTTPLimits.shortBytes || mayServeLongCall(on: connection) }

    private func mayServeLongCall(on connection: Connection) -> Bool {
        guard let backpressure else { return true }
        let isFirst: Bool = backpressure.callers.isEmpty || backpressure.admitted === connection
        if isFirst, hasRoomToServe(backpressure) { return true }
        guard connection.waits.insert(.serving).inserted else { return false }
        backpressure.callers.append(connection)
        backpressure.waitingCount += 1
        return false
    }

    /// A write is copied several times on its way to the database. The long calls of three members must also fit into the leader's uncommitted entries.
    private func hasRoomToServe(_ backpressure: Backpressure) -> Bool {
        let part: Int = backpressure.gauge.isExhausted ? 32 : 4
        return backpressure.servedBytes < min(backpressure.gauge.budget.guaranteedBytes / part, 128 << 20) / group.serverCount
    }

    /// The service gets the message of a unary call or the body of a plain request, and has it until it answers.
    @inline(__always)
    func keepMessage(_ stream: ServerStream, _ bytes: Int) {
        guard bytes > HTTPLimits.shortBytes else { return }
        keep(stream, bytes)
        stream.longCall = backpressure?.beginLongCall(bytes: bytes, now: loop.now)
    }

    @inline(__always)
    func endLongCall(of stream: ServerStream) {
        guard let call = stream.longCall else { return }
        stream.longCall = nil
        backpressure?.end(call)
    }

    // MARK: Responses

    /// So much is unread that a service which passes responses on should hold as little of each as it can.
    package var hasMuchUnread: Bool { unreadBytes > limits.guaranteed(of: .unreadBytes) / 2 }

    /// The service is to make no more long responses until clients have read some. Short ones are always allowed.
    package var hasTooMuchUnread: Bool {
        let bytes: Int = unreadBytes
        guard bytes <= limits.outputBytesMax else { return true }
        guard isMemoryShort else { return false }
        // Socket buffers alone never stop the service, because they may belong to peers or to requests that wait.
        let guaranteedBytes: Int = limits.guaranteed(of: .unreadBytes)
        return bytes + min(socketBytes, guaranteedBytes / 8 * 7) > guaranteedBytes
    }

    /// A connection that the client does not read as fast as it is written keeps a copy of one write. Many of them get smaller writes.
    var writeAheadBytes: Int {
        let hasManyCopies: Bool = unsentBytes > limits.guaranteed(of: .unreadBytes) / 8
        return hasManyCopies ? min(limits.writeAheadBytes, HTTP2Session.frameBytesMax) : limits.writeAheadBytes
    }

    /// Whether the connection may begin to write long output, which fills its socket's buffer. If not, it is queued.
    func mayWriteLongOutput(on connection: Connection) -> Bool {
        guard let backpressure else { return true }
        if backpressure.writers.isEmpty, hasRoomToWrite { return true }
        guard connection.waits.insert(.writing).inserted else { return false }
        backpressure.writers.append(connection)
        backpressure.waitingCount += 1
        return false
    }

    private var hasRoomToWrite: Bool { !isMemoryShort || unsentBytes * group.serverCount + socketBytes <= limits.guaranteed(of: .unreadBytes) }

    // MARK: Continuing

    /// Lets the waiting connections continue as far as there is room.
    func admitWaiting(_ backpressure: Backpressure) {
        backpressure.forgetSlowCalls(now: loop.now)
        while hasRoomToServe(backpressure), let connection = backpressure.callers.popFirst() {
            admit(connection, .serving, backpressure) { $0.serveWaiting() }
        }
        for size in backpressure.receivers.indices where backpressure.waitingReceivers > 0 {
            while let (connection, bytes) = backpressure.receivers[size].first, connection.isClosed || hasRoomToReceive(bytes, backpressure) {
                _ = backpressure.receivers[size].popFirst()
                backpressure.waitingReceivers -= 1
                admit(connection, .receiving, backpressure) { $0.reserveMemory() }
            }
        }
        while hasRoomToWrite, let connection = backpressure.writers.popFirst() {
            admit(connection, .writing, backpressure) { $0.beginLongOutput() }
        }
        while !backpressure.writers.isEmpty, !hasSoleWriter(backpressure), let connection = backpressure.writers.popFirst() {
            backpressure.soleWriter = (connection, loop.now + .seconds(1))
            admit(connection, .writing, backpressure) { $0.beginLongOutput() }
        }
    }

    /// One connection at a time may write without room. Its turn ends when its client has taken the output, or after a second.
    private func hasSoleWriter(_ backpressure: Backpressure) -> Bool {
        guard let (connection, end) = backpressure.soleWriter else { return false }
        if loop.now < end, !connection.isClosed, connection.unreadBytes > 0 || connection.socketBytes > 0 { return true }
        backpressure.soleWriter = nil
        return false
    }

    private func admit(_ connection: Connection, _ wait: Backpressure.Wait, _ backpressure: Backpressure, _ proceed: (Connection) -> Void) {
        backpressure.waitingCount -= 1
        connection.waits.remove(wait)
        guard !connection.isClosed else { return }
        backpressure.admitted = connection
        proceed(connection)
        backpressure.admitted = nil
        connection.needsFlush()
    }
}
