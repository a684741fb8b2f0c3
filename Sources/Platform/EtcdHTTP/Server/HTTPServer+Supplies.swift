import EtcdBase
import EtcdSystem
import Synchronization

/// What clients may hold, and for how long. The rules are those of `SharedSupply`, and that everything a client begins has an end.
extension HTTPServer {
    // MARK: Use

    var outputBytes: Int { queuedBytes - sharedOutput.repeatedBytes + unsentBytes }

    /// What the clients of all servers have yet to take.
    package var unreadBytes: Int { total(group.outputBytes, published.outputBytes, outputBytes) }
    package var unfinishedBytes: Int { total(group.inputBytes, published.inputBytes, inputBytes) }
    private var promisedBytes: Int { total(group.awaitedBytes, published.awaitedBytes, awaitedBytes) }
    var rememberedBytes: Int { total(group.keptBytes, published.keptBytes, keptBytes) }
    var openStreams: Int { total(group.streams, published.streams, streamCount) }

    /// A sum over all servers: what the others have published, and this one's present number.
    private func total(_ sum: borrowing Atomic<Int>, _ published: Int, _ present: Int) -> Int {
        sum.load(ordering: .relaxed) - published + present
    }

    func publish() {
        precondition(
            queuedBytes >= 0 && unsentBytes >= 0 && inputBytes >= 0 && awaitedBytes >= 0 && keptBytes >= 0,
            "a server gives back only what it has counted")
        let usage = ServerUsage(
            streams: streamCount, outputBytes: outputBytes, inputBytes: inputBytes, awaitedBytes: awaitedBytes, keptBytes: keptBytes)
        guard usage != published else { return }
        usage.publish(to: group, insteadOf: published)
        published = usage
    }

    /// Keeps bytes of an incomplete request. False when there are too many of them: the call has failed.
    func hold(_ stream: ServerStream, _ bytes: RawSpan) -> Bool {
        guard let connection = stream.connection else { return false }
        if stream.reservation == .made {
            connection.reservationUsedAt = loop.now
            countAwaited(-min(bytes.byteCount, stream.awaitedBytes), of: stream, on: connection)
        } else {
            guard backpressure != nil || unfinishedBytes + bytes.byteCount <= limits.receiveBufferBytesMax else {
                refuseForMemory(stream, "too many bytes of incomplete requests")
                return false
            }
            guard connection.unfinishedBytes + bytes.byteCount <= limits.connectionReceiveBytesMax else {
                refuseForMemory(stream, "\(connection.unfinishedBytes) bytes of incomplete requests on this connection; complete them first")
                return false
            }
        }
        countUnfinished(bytes.byteCount, of: connection)
        let completesBlock: Bool = stream.pending.count % HTTPLimits.progressBytesMin + bytes.byteCount >= HTTPLimits.progressBytesMin
        if completesBlock {
            stream.sweeps = 0
            if stream.reservation == .made { connection.reservationAdvancedAt = loop.now }
        }
        stream.pending.append(bytes)
        return true
    }

    func refuseForMemory(_ stream: ServerStream, _ text: String) {
        if stream.isCall { refuse(stream, code: GRPCCode.resourceExhausted, text) } else { refuse(stream, status: 503, text + "\n") }
    }

    /// Reserves memory for a message of `bytes` that is not complete. A connection gets as much as it leaves to the others, and enough for
    /// one message when its turn comes. What is reserved and has not come costs no memory yet, and no client is
    /// disconnected for it.
    func reserve(_ stream: ServerStream, _ bytes: Int, on connection: Connection) -> Bool {
        let growth = max(0, bytes - stream.pending.count)
        let bound = limits.bound(of: .unfinishedBytes)
        // Well below what `Holder` calls a large part: who keeps to its windows is not disconnected for what they let through.
        let share = min(bound - unfinishedBytes - promisedBytes - growth, bound / 16)
        guard connection.reservations == 0 || connection.unfinishedBytes + connection.awaitedBytes + growth <= share else { return false }
        guard mayReceive(bytes, on: connection) else { return false }
        countAwaited(growth, of: stream, on: connection)
        stream.reservedBytes = bytes
        connection.reservedBytes += bytes
        connection.reservationMadeAt = loop.now
        countReservations(of: connection)
        stream.reservation = .made
        connection.reservations += 1
        connection.reservationUsedAt = loop.now
        return true
    }

    func release(_ stream: ServerStream) {
        guard !stream.pending.isEmpty else { return }
        if let connection = stream.connection {
            countUnfinished(-stream.pending.count, of: connection)
            if stream.reservation == .made {
                countAwaited(-stream.awaitedBytes, of: stream, on: connection)
                connection.reservations -= 1
                connection.reservedBytes -= stream.reservedBytes
                countReservations(of: connection)
                // Another message may go on.
                connection.needsFlush()
            }
        }
        stream.reservation = .none
        stream.pending.removeAll(keepingCapacity: stream.pending.capacity <= limits.spareRequestBytesMax)
    }

    func countUnfinished(_ bytes: Int, of connection: Connection) {
        inputBytes += bytes
        connection.unfinishedBytes += bytes
    }

    private func countAwaited(_ bytes: Int, of stream: ServerStream, on connection: Connection) {
        awaitedBytes += bytes
        connection.awaitedBytes += bytes
        stream.awaitedBytes += bytes
    }

    /// So many more bytes are remembered of a call until it ends.
    func keep(_ stream: ServerStream, _ bytes: Int) {
        stream.keptBytes += bytes
        stream.connection?.keptBytes += bytes
        keptBytes += bytes
        noteActivity(abs(bytes))
    }

    /// The head or the whole message of a request, which somebody has until it is answered.
    @inline(__always)
    func keepLong(_ stream: ServerStream, _ bytes: Int) { if bytes > HTTPLimits.shortBytes { keep(stream, bytes) } }

    /// The service remembers so many more bytes for a call, or fewer if negative. The messages of unary calls are counted without it.
    package func keep(_ stream: StreamHandle, _ bytes: Int) { if let stream = self.stream(stream) { keep(stream, bytes) } }

    // MARK: Shares

    func disconnect(_ connection: Connection, _ reason: DisconnectedClient.Reason, _ limit: ReachedLimit? = nil, held: Int? = nil) {
        let supply: SharedSupply = if case .heldMost(let supply) = reason { supply } else { .unreadBytes }
        let client = DisconnectedClient(address: connection.address.string, reason: reason, held: held ?? connection.held(of: supply), limit: limit)
        isDisconnecting = true
        if limits.scarceMemory != nil { connection.dropUnsent() }
        connection.close()
        isDisconnecting = false
        group.turnedAway.add(reason)
        delegate?.disconnected(client)
    }

    /// A client was turned away before its first request.
    func noteRefused(_ connection: RefusedConnection) {
        if !connection.isProbe { group.turnedAway.handshake.add() }
        delegate?.refused(connection)
    }

    // MARK: Time

    /// A request has to be complete, or make progress, within `HTTPLimits.requestTimeout`, measured in so many steps.
    private static let stepsOfRequest: UInt8 = 4
    /// A streaming call may be silent for longer before its first message.
    private static let stepsOfSilence: UInt8 = 20

    var nextSweep: Instant { loop.now + .nanoseconds(limits.requestTimeout.nanoseconds / Int64(Self.stepsOfRequest)) }

    /// Ends the requests that have stayed incomplete for too long. One pass over all streams costs less than a timer for each.
    func sweep() {
        for stream in streams where stream.kind != .free && !stream.ended && !stream.remoteClosed {
            guard let steps = Self.steps(for: stream) else {
                stream.sweeps = 0
                continue
            }
            guard !isQueuedBehindUpload(stream) else { continue }
            stream.sweeps += 1
            guard stream.sweeps > steps else { continue }
            group.turnedAway.tooLate.add()
            let time = Interval.nanoseconds(limits.requestTimeout.nanoseconds / Int64(Self.stepsOfRequest) * Int64(steps))
            let text = "the request did not arrive completely within \(time.text)"
            if stream.isCall { refuse(stream, code: GRPCCode.deadlineExceeded, text) } else { refuse(stream, status: 408, text + "\n") }
        }
    }

    /// The client may not send more of this request until there is memory, or until earlier requests have arrived that are making progress.
    private func isQueuedBehindUpload(_ stream: ServerStream) -> Bool {
        guard stream.reservation == .wanted, let connection = stream.connection else { return false }
        return connection.waits.contains(.receiving) || nextSweep < connection.reservationAdvancedAt + limits.requestTimeout
    }

    /// Nil: the client owes nothing.
    private static func steps(for stream: ServerStream) -> UInt8? {
        switch stream.kind {
        case .unary, .translatedUnary: stream.isServed ? nil : stepsOfRequest
        case .plain: stream.isBodyStreamed ? nil : stepsOfRequest
        case .streaming where !stream.messageSeen: stepsOfSilence
        case .streaming, .translatedStreaming: stream.pending.isEmpty ? nil : stepsOfRequest
        // The session bounds the time of a head.
        case .free, .head, .refused: nil
        }
    }
}
