import CEtcdSystem
import EtcdBase
import EtcdNetwork
import EtcdSystem
import Synchronization

/// The server side of HTTP on one event loop: listeners, connections, and the table of streams through which its services answer.
///
/// Decides admission (connections, streams, memory), deadlines and drain. Loop's thread; other threads reach it through the
/// application's mailbox.
@safe
package final class HTTPServer: TurnHandler, TimerHandler {
    package let loop: EventLoop
    package let limits: HTTPLimits
    let grpc: (any GRPCService)?
    let http: (any HTTPService)?
    let uploads: (any HTTPUploadService)?
    let gate: any RequestGate
    let delegate: (any HTTPServerDelegate)?
    let counters: HTTPCounters
    package let calls: CallCounters
    let tracer: CallTracer?
    /// The time or the trace of each call is wanted.
    let isFollowing: Bool

    /// Every connection reads into it; its contents last until the read is dealt with.
    let readBuffer: UnsafeMutableRawBufferPointer
    /// What is about to be written to one connection.
    @exclusivity(unchecked) private var uncheckedOutput = ByteBuffer()
    var output: ByteBuffer {
        @inline(__always) _read { yield unsafe uncheckedOutput }
        @inline(__always) _modify { yield unsafe &uncheckedOutput }
    }
    /// What belongs between the bytes of `output`.
    @exclusivity(unchecked) private var uncheckedSlices: GatheredSlices = .init()
    var outputSlices: GatheredSlices {
        @inline(__always) _read { yield unsafe uncheckedSlices }
        @inline(__always) _modify { yield unsafe &uncheckedSlices }
    }
    /// What the end of the turn has to see to.
    struct Due {
        /// Those that may have something to write.
        var connections: [Connection] = []
        /// Streams that have room again.
        var writable: [StreamHandle] = []
        /// Work of a translation that goes on.
        var translation: (any TurnHandler)?
        /// Streams whose answer has slices to compress.
        var compressions: Queue<StreamHandle> = .init()
    }

    // As in `ServerStream`: accesses never overlap, and checking that costs more than the access.
    @exclusivity(unchecked) private var uncheckedDue = Due()
    var due: Due {
        @inline(__always) _read { yield unsafe uncheckedDue }
        @inline(__always) _modify { yield unsafe &uncheckedDue }
    }
    private var flushing: [Connection] = []

    @exclusivity(unchecked) private var uncheckedStreams = [ServerStream]()
    var streams: [ServerStream] {
        @inline(__always) _read { yield unsafe uncheckedStreams }
        @inline(__always) _modify { yield unsafe &uncheckedStreams }
    }
    @exclusivity(unchecked) private var uncheckedFreeStreams = [Int32]()
    private var freeStreams: [Int32] {
        @inline(__always) _read { yield unsafe uncheckedFreeStreams }
        @inline(__always) _modify { yield unsafe &uncheckedFreeStreams }
    }
    /// Free slots whose stream has been deallocated. The generation continues, so that old handles stay invalid.
    private var releasedStreams: [StreamHandle] = []
    /// Calls of all connections that wait for their turn.
    var waitingCalls = 0
    /// Stands for the client whose gRPC call the service is being given: two calls with the same number have the same `clientAddress` and
    /// `userName`. Lets a service recognise successive calls of one client without looking it up. Never 0.
    package var servedClient: UInt64 { unsafe uncheckedServedClient }
    @exclusivity(unchecked) private var uncheckedServedClient: UInt64 = 0
    private var lastConnectionNumber: UInt64 = 0
    var connections: [Connection?] = []
    private var freeConnections: [Int] = []
    /// Open connections.
    package private(set) var connectionCount = 0
    package var streamCount: Int { streams.count - freeStreams.count - releasedStreams.count }
    private var acceptors: [Acceptor] = []

    let group: ServerGroup
    /// This server's place in its group.
    package let seat: ServerSeat
    private var arrivals: [Arrival] = []
    /// What the group's sums contain of this server.
    var published = ServerUsage()
    /// Bytes in all streams' output queues, and of answers that are to become text.
    package var queuedBytes: Int { queued }
    private var queued = 0
    /// Encoded bytes that sockets have not taken.
    var unsentBytes = 0
    /// Bytes of incomplete requests.
    var inputBytes = 0
    /// Bytes that are still to come of those whose memory is reserved.
    var awaitedBytes = 0
    /// Bytes that are remembered of open calls.
    var keptBytes = 0
    let sharedOutput: SharedOutput = .init()
    /// Nil without a `HTTPLimits.budget`.
    let backpressure: Backpressure?
    /// The memory use is measured again after so much activity, or at that time.
    var bytesUntilMeasurement: Int = 0
    var nextMeasurement: Instant
    /// The last measurement was above `MemoryBudget.backpressureBytes`.
    var isMemoryShort: Bool = false
    /// Memory is short, or so many requests are open that it soon would be. Connections with many open calls are then not read.
    var throttlesReading: Bool = false
    /// The open streams that are streaming calls.
    var streamingCalls: Int = 0
    /// `hasTooMuchUnread` at the end of the last turn. Another turn follows when it changes.
    package internal(set) var holdsAnswersBack: Bool {
        @inline(__always) get { unsafe uncheckedHoldsAnswersBack }
        @inline(__always) set { unsafe uncheckedHoldsAnswersBack = newValue }
    }
    @exclusivity(unchecked) private var uncheckedHoldsAnswersBack: Bool = false
    /// The `requestWindowBytes` that the clients have been told.
    var announcedWindowBytes: Int
    var nextReview: Instant = .init(nanoseconds: .min)
    var reviewTimer: TimerID = .none
    /// The connections in `HTTPLimits.spareConnections`, oldest first.
    var inSparePlaces: [Connection] = []
    /// The turn produced calls.
    var didCall = false
    var date = DateText()

    /// The calls that end now are counted as aborted by the server, not as cancelled by their client.
    var isDisconnecting = false

    package private(set) var isDraining = false
    private var flusher: Flusher?
    private var drainTimer = TimerID.none
    private static let drainTag = UInt64.max
    private static let roundsPerTurn = 64
    private static let roundsPerConnection = 8
    private var sweepTimer = TimerID.none
    private static let sweepTag = UInt64.max - 1

    package init(
        loop: EventLoop, limits: HTTPLimits = HTTPLimits(), group: ServerGroup = ServerGroup(), counters: HTTPCounters = HTTPCounters(),
        calls: CallCounters? = nil, tracer: CallTracer? = nil, grpc: (any GRPCService)? = nil, http: (any HTTPService)? = nil,
        uploads: (any HTTPUploadService)? = nil, gate: any RequestGate = SiteGate(), delegate: (any HTTPServerDelegate)? = nil
    ) {
        self.loop = loop
        self.group = group
        seat = ServerSeat(loop.waker)
        group.add(seat)
        self.counters = counters
        self.calls = calls ?? CallCounters(methods: grpc == nil ? 0 : 256)
        self.tracer = tracer
        isFollowing = tracer != nil || self.calls.isTiming
        self.limits = limits
        backpressure = limits.budget.map(Backpressure.init)
        nextMeasurement = limits.budget == nil ? .distantFuture : loop.now
        announcedWindowBytes = Int(limits.streamWindowBytes)
        self.grpc = grpc
        self.http = http
        self.uploads = uploads
        self.gate = gate
        self.delegate = delegate
        unsafe readBuffer = .allocate(byteCount: 128 << 10, alignment: 16)
        loop.addTurnHandler(self, phase: .handOver)
        let flusher = Flusher(self)
        self.flusher = flusher
        loop.addTurnHandler(flusher, phase: .flush)
    }

    deinit { unsafe readBuffer.deallocate() }

    /// The second of the server's two places in a turn.
    private final class Flusher: TurnHandler {
        // Strong, because unowned references cost a count on each use; `shutDown` ends the cycle.
        let server: HTTPServer
        init(_ server: HTTPServer) { self.server = server }
        func turn(now: Instant) { server.flushAll() }
    }

    package func turn(now: Instant) { tellTurnEnded() }

    private func tellTurnEnded() {
        guard didCall else { return }
        didCall = false
        delegate?.turnEnded()
    }

    /// Writes what the turn produced and tells streams that have room again. What they add is for the next turn, so that one fast
    /// reader of much does not hold up all others.
    private func flushAll() {
        if seat.arrivals.hasItems { takeArrivals() }
        if due.translation != nil { due.translation.take()?.turn(now: loop.now) }
        if !due.compressions.isEmpty { continueCompressions() }
        if !due.connections.isEmpty { flushConnections() }
        if !due.writable.isEmpty {
            let handles = due.writable
            due.writable.removeAll(keepingCapacity: true)
            for handle in handles { tellWritable(handle) }
        }
        publish()
        relieve()
        tellTurnEnded()
        if !due.connections.isEmpty { loop.waker.wake() }
    }

    private func takeArrivals() {
        seat.arrivals.drain(into: &arrivals)
        for arrival in arrivals { take(arrival) }
        arrivals.removeAll(keepingCapacity: true)
    }

    private func flushConnections() {
        swap(&due.connections, &flushing)
        // With many clients that read much, each gets less, so that a turn stays short.
        let rounds = max(1, min(Self.roundsPerConnection, Self.roundsPerTurn / flushing.count))
        for connection in flushing {
            connection.isFlushQueued = false
            connection.flush(roundsMax: rounds)
        }
        flushing.removeAll(keepingCapacity: true)
    }

    private func tellWritable(_ handle: StreamHandle) {
        guard let stream = self.stream(handle), stream.translation?.takesRoom(of: TranslatedCall(stream, self)) != true else { return }
        if stream.kind == .plain { http?.responseWritable(handle) } else { grpc?.streamWritable(handle) }
    }

    // MARK: Connections

    /// Begins to accept from a listener. Each connection goes to the server with the fewest: this one, or one of `others`.
    package func serve(_ listener: Listener, _ traffic: Traffic = .all, with others: [ServerSeat] = []) throws(SystemError) {
        acceptors.append(try Acceptor(listener, traffic, self, seats: [seat] + others))
    }

    /// Accepts no more connections from `listener`. The open ones stay.
    package func stopServing(_ listener: Listener) {
        for acceptor in acceptors where acceptor.listener === listener { acceptor.cancel() }
        acceptors.removeAll { $0.listener === listener }
    }

    /// Takes over an accepted, non-blocking socket. `layer` is what its bytes pass through.
    package func adopt(_ descriptor: Int32, layer: (any ByteStreamLayer)? = nil) {
        assert(loop.isOwnedByThisThread)
        guard let place = findPlace(for: descriptor) else { return }
        assign(to: seat)
        take(descriptor, layer: layer, .all, place)
    }

    /// Counts a connection that is about to be handed to the server of `seat`.
    func assign(to seat: ServerSeat) {
        seat.connections.wrappingAdd(1, ordering: .relaxed)
        group.connections.wrappingAdd(1, ordering: .relaxed)
        ClientSockets.add(1)
        noteActivity(4 * Connection.bytesEach)
    }

    private func unassign() {
        seat.connections.wrappingSubtract(1, ordering: .relaxed)
        group.connections.wrappingSubtract(1, ordering: .relaxed)
        ClientSockets.add(-1)
    }

    /// Serves a connection that has been assigned to this server.
    func take(_ arrival: Arrival, _ place: Place = .ordinary) {
        do throws(SystemError) {
            let layer = try arrival.listener.layer(over: arrival.descriptor, on: loop)
            take(arrival.descriptor, layer: layer, arrival.traffic, place)
        } catch {
            noteRefused(RefusedConnection(address: Socket.peerAddress(arrival.descriptor)?.description ?? "", reason: "\(error)"))
            unassign()
            CEtcdSystem.close(arrival.descriptor)
        }
    }

    private func take(_ descriptor: Int32, layer: (any ByteStreamLayer)?, _ traffic: Traffic, _ place: Place) {
        guard !isDraining else {
            unassign()
            CEtcdSystem.close(descriptor)
            return
        }
        limits.scarceMemory?.fit(socket: descriptor)
        let slot = freeConnections.popLast() ?? connections.count
        if slot == connections.count { connections.append(nil) }
        let stream = ByteStream(descriptor, layer: layer, loop: loop)
        let connection = Connection(
            stream, traffic, server: self, slot: slot, number: lastConnectionNumber + 1, peer: Socket.peerAddress(descriptor))
        lastConnectionNumber += 1
        connections[slot] = connection
        connectionCount += 1
        if place == .spare { inSparePlaces.append(connection) }
        announceRequestWindow()
        if sweepTimer == .none { sweepTimer = loop.schedule(nextSweep, self, tag: Self.sweepTag) }
        if !connection.start() { connection.close() }
    }

    /// Whose call or request this is. Nil when it is over.
    package func client(of stream: StreamHandle) -> ConnectedClient? { self.stream(stream)?.connection?.client }

    /// See `ByteStream.certificateOwner`.
    package func certificateOwner(_ handle: StreamHandle) -> CertificateOwner? { stream(handle)?.connection?.certificateOwner }

    /// `ConnectedClient.address`; empty when the stream is over.
    package func clientAddress(_ stream: StreamHandle) -> Bytes { client(of: stream)?.address ?? Bytes() }

    /// A header field of the request; `name` in lower case. It looks at all fields, so it is for rare cases.
    package func field(_ name: String, of handle: StreamHandle) -> String? {
        guard let stream = stream(handle) else { return nil }
        return stream.head.fields.first { stream.head.text($0.name) == name }.map { stream.head.text($0.value) }
    }

    /// Whether the stream's connection has output queued in the kernel, and the client is receiving it.
    package func isSendingBacklog(_ handle: StreamHandle) -> Bool { stream(handle)?.connection?.isSendingBacklog() ?? false }

    /// Closes the stream's connection when what was sent on it has not been acknowledged for so long, or for 16 current round trips if
    /// they take longer. That leaves time for about three retransmissions.
    package func limitUnacknowledged(of handle: StreamHandle, to time: Interval) { stream(handle)?.connection?.limitUnacknowledged(to: time) }

    /// The user whom the connection's certificate names, if that counts for this call (`ServerStream.isOfCertificateOwner`); else empty.
    package func userName(_ handle: StreamHandle) -> String {
        guard let stream = stream(handle), stream.isOfCertificateOwner else { return "" }
        return stream.connection?.client.userName ?? ""
    }

    /// The service is about to get a message of this call.
    @inline(__always)
    func willServe(_ stream: ServerStream, on connection: Connection) {
        didCall = true
        unsafe uncheckedServedClient = connection.number << 1 | (stream.isOfCertificateOwner ? 1 : 0)
    }

    /// Whether the stream is a plain HTTP request that waits for its response.
    package func isPlainRequest(_ stream: StreamHandle) -> Bool { self.stream(stream)?.kind == .plain }

    /// Whether the stream is a plain request that stands for a gRPC call.
    package func isTranslated(_ stream: StreamHandle) -> Bool { self.stream(stream)?.translation != nil }

    func remove(_ connection: Connection) {
        connections[connection.slot] = nil
        freeConnections.append(connection.slot)
        connectionCount -= 1
        unassign()
        if !connection.isReserved { group.hosts.leave(connection.host) }
        if isDraining, connectionCount == 0 { finishDrain() }
    }

    // MARK: Streams

    /// No more streams for now.
    var isFull: Bool { backpressure == nil && openStreams >= limits.streamsMax }

    func acquire(_ connection: Connection, id: Int32) -> ServerStream? {
        let stream: ServerStream
        if let slot = freeStreams.popLast() {
            stream = streams[Int(slot)]
        } else {
            guard let allocated = allocateStream() else { return nil }
            stream = allocated
        }
        stream.kind = .head
        stream.connection = connection
        stream.id = id
        connection.openStreams += 1
        return stream
    }

    private func allocateStream() -> ServerStream? {
        noteActivity(ServerStream.bytesEach)
        if let released = releasedStreams.popLast() {
            streams[released.slot] = ServerStream(slot: released.slot, generation: released.generation)
            return streams[released.slot]
        }
        guard streams.count < StreamHandle.slotsMax else { return nil }
        streams.append(ServerStream(slot: streams.count))
        return streams.last
    }

    /// Deallocates the streams that a burst of requests has left behind. One free stream stands for all of them in the table.
    func releaseFreeStreams() {
        guard freeStreams.count > Self.freeStreamsKept else { return }
        let placeholder: ServerStream = .init(slot: 0, generation: 0)
        for slot in freeStreams.dropFirst(Self.freeStreamsKept) {
            releasedStreams.append(streams[Int(slot)].handle)
            streams[Int(slot)] = placeholder
        }
        freeStreams.removeLast(freeStreams.count - Self.freeStreamsKept)
    }

    private static var freeStreamsKept: Int { 1024 }

    /// The call a handle names; nil when it is over or was never.
    func stream(_ handle: StreamHandle) -> ServerStream? {
        loop.assertOwner()
        guard handle.slot < streams.count else { return nil }
        let stream = streams[handle.slot]
        return stream.generation == handle.generation && stream.kind != .free ? stream : nil
    }

    /// The stream is gone from its connection: tells the service if it has not ended it, and reuses it.
    func close(_ stream: ServerStream) {
        if !stream.timer.isNone {
            loop.cancel(stream.timer)
            stream.timer = .none
        }
        release(stream)
        if stream.keptBytes != 0 { keep(stream, -stream.keptBytes) }
        if stream.wasPlain {
            endLongCall(of: stream)
            closeTranslated(stream)
        }
        if stream.queuedBytes > 0 { discount(stream, stream.queuedBytes) }
        if !stream.ended, stream.isKnownToService {
            stream.ended = true
            tellClosed(stream.handle, isPlain: stream.kind == .plain)
        }
        endService(of: stream, code: isDisconnecting ? GRPCCode.aborted : GRPCCode.cancelled)
        if waitingCalls > 0 { stream.connection?.needsFlush() }
        stream.connection?.openStreams -= 1
        stream.recycle()
        countCharged(stream)
        freeStreams.append(Int32(stream.slot))
    }

    func tellClosed(_ handle: StreamHandle, isPlain: Bool) {
        didCall = true
        if isPlain { http?.requestClosed(handle) } else { grpc?.streamClosed(handle) }
    }

    // MARK: Output

    func enqueue(_ stream: ServerStream, _ connection: Connection, _ piece: consuming Outgoing) {
        if piece.prefixed, stream.usesGzip { piece = compressed(piece) }
        if connection.isBehind { piece.separate() }
        let count = piece.count
        if count >= SharedOutput.pieceBytesMin, piece.mayBeRepeated, let part = piece.longPart { piece.charge = sharedOutput.charge(part.block) }
        stream.queue.append(piece)
        connection.queuedBytes += count
        queued += count
        countCharged(stream)
        noteActivity(count)
        if stream.queuedBytes > limits.streamHighWater { stream.overHighWater = true }
    }

    func dequeue(_ stream: ServerStream, _ count: Int, into output: inout ByteBuffer) {
        stream.queue.take(count, into: &output)
        noteDequeued(stream, count)
    }

    /// The same for the buffer that is about to be written. The bytes become one of the `outputSlices` if they can.
    func dequeue(_ stream: ServerStream, _ count: Int, behind output: inout ByteBuffer) {
        guard let slice = stream.queue.takeSlice(count) else { return dequeue(stream, count, into: &output) }
        outputSlices.add(slice, at: output.count)
        noteDequeued(stream, count)
    }

    @inline(__always)
    private func noteDequeued(_ stream: ServerStream, _ count: Int) {
        discount(stream, count)
        guard stream.overHighWater, stream.queuedBytes < limits.streamLowWater else { return }
        stream.overHighWater = false
        if !stream.ended { due.writable.append(stream.handle) }
    }

    /// Forgets the next `count` queued bytes.
    func discardQueue(_ stream: ServerStream, _ count: Int) {
        var nowhere = ByteBuffer()
        stream.queue.take(count, into: &nowhere)
        discount(stream, count)
    }

    func discount(_ stream: ServerStream, _ count: Int) {
        stream.connection?.queuedBytes -= count
        queued -= count
        countCharged(stream)
    }

    @inline(__always)
    private func countCharged(_ stream: ServerStream) {
        guard stream.chargedBytes != stream.queue.chargedBytes else { return }
        sharedOutput.addQueued(stream.queue.chargedBytes - stream.chargedBytes)
        stream.chargedBytes = stream.queue.chargedBytes
    }

    // MARK: Drain

    /// Stops accepting, asks clients for no more calls, and waits for running ones; at `deadline` what is left is cut off. The
    /// delegate's `drained` says when the last connection is closed.
    package func beginDrain(deadline: Instant) {
        assert(loop.isOwnedByThisThread)
        guard !isDraining else { return }
        isDraining = true
        for acceptor in acceptors { acceptor.cancel() }
        acceptors.removeAll()
        guard connectionCount > 0 else { return delegate?.drained() ?? () }
        drainTimer = loop.schedule(deadline, self, tag: HTTPServer.drainTag)
        for connection in connections { connection?.beginDrain() }
    }

    /// Closes everything at once and leaves the loop; the services are told of their open calls.
    package func shutDown() {
        assert(loop.isOwnedByThisThread)
        for acceptor in acceptors { acceptor.cancel() }
        acceptors.removeAll()
        for connection in connections { connection?.close() }
        loop.cancel(sweepTimer)
        loop.cancel(reviewTimer)
        backpressure?.removeAll()
        inSparePlaces = []
        loop.removeTurnHandler(self)
        if let flusher { loop.removeTurnHandler(flusher) }
        flusher = nil
        group.remove(seat)
    }

    private func finishDrain() {
        loop.cancel(drainTimer)
        delegate?.drained()
    }

    package func timerFired(_ tag: UInt64, now: Instant) {
        switch tag {
        case Self.drainTag: for connection in connections { connection?.close() }
        case Self.reviewTag: reviewTimer = .none
        case Self.sweepTag:
            sweep()
            announceRequestWindow(mayGrow: true)
            sweepTimer = connectionCount > 0 ? loop.schedule(nextSweep, self, tag: Self.sweepTag) : .none
        default: deadlinePassed(StreamHandle(rawValue: tag))
        }
    }
}
