import CEtcdSystem
import EtcdBase
import EtcdSystem

/// Is called about a connection, on the loop's thread.
package protocol GRPCClientConnectionDelegate: AnyObject {
    /// Calls can be opened.
    func ready(_ connection: GRPCClientConnection)
    /// The server takes no more calls on it; open ones go on.
    func draining(_ connection: GRPCClientConnection)
    /// It has ended, and so have all calls on it. The reason is for people.
    func closed(_ connection: GRPCClientConnection, _ reason: String)
    /// The largest `transferAllowance` of the other connections, which may share a link with this one.
    var sharedAllowance: Interval { get }
}

extension GRPCClientConnectionDelegate {
    package var sharedAllowance: Interval { .zero }
}

/// One HTTP/2 connection to a server, for gRPC calls.
///
/// Decides when it can be used, keep-alive, and when it is given up. Leaves streams to `HTTP2ClientSession`, and the choice among
/// servers and reconnecting to its owner. Calls may be started, fed and cancelled from inside any of its callbacks. Loop's thread.
@safe
package final class GRPCClientConnection: EventHandler, TimerHandler {
    package enum State: Equatable, Sendable { case connecting, handshaking, ready, draining, closed }

    package let loop: EventLoop
    package let limits: GRPCClientLimits
    /// What the header field `:authority` says.
    package let authority: String
    package private(set) var state = State.connecting
    package weak var delegate: (any GRPCClientConnectionDelegate)?

    /// As messages name the server.
    package let address: String
    let scheme: String
    private var stream: ByteStream
    private var session: HTTP2ClientSession?
    private var timer = TimerID.none
    package private(set) var lastReadAt: Instant
    /// When the server's settings came.
    package private(set) var readyAt = Instant.distantFuture
    private var startedAt: Instant = .distantFuture
    let progress = ConnectionProgress()
    private var pingSentAt: Instant?
    private var pingTimer: SilenceTimer?
    /// When the first call was opened after which nothing has been read. Calls that time out one after the other add up to one silence.
    private var awaitedSince: Instant?
    /// Inside nghttp2 or its callbacks: what they ask for is done after them.
    private var isBusy = false
    private var wantsFlush = false
    /// Writes for this connection at the end of each turn. Nil: every call is written at once.
    package var writer: TurnWriter?
    /// Stands in the writer's list.
    var isDueToWrite = false
    private var closeReason: String?
    private var room = [UInt8](repeating: 0, count: 64 << 10)

    // A literal of another module's set is built anew each time.
    private static let input: Readiness = [.readable, .closed]
    private static let inputAndOutput: Readiness = [.readable, .writable]

    /// `stream` is connecting to `address`, which messages name.
    package init(
        _ stream: consuming ByteStream, on loop: EventLoop, address: String, authority: String, isSecure: Bool, limits: GRPCClientLimits
    ) {
        self.loop = loop
        self.stream = stream
        self.address = address
        self.authority = authority
        self.limits = limits
        scheme = isSecure ? "https" : "http"
        lastReadAt = loop.now
    }

    /// Begins; the delegate gets the outcome, never before this returns.
    package func start() throws(SystemError) {
        try stream.start(.writable, self)
        startedAt = Clock.now
        timer = loop.schedule(startedAt + limits.attemptTimeout, self)
    }

    // MARK: Calls

    package var openCalls: Int { session?.openCalls ?? 0 }
    package var canOpenCalls: Bool { state == .ready && closeReason == nil }
    private var startedCalls = 0

    /// Starts a call here. False when the connection takes no calls now; the call is unchanged then.
    package func start(_ call: GRPCClientCall) -> Bool {
        guard canOpenCalls, let session else { return false }
        if let problem = call.head.problem {
            call.end(GRPCStatus(code: GRPCCode.internal, message: problem, mayHaveRun: false))
            return true
        }
        guard session.open(call) else {
            startedDraining()
            return false
        }
        if openCalls == 1 { armKeepalive() }
        needsFlush()
        startedCalls += 1
        if startedCalls >= limits.callsPerConnectionMax { startedDraining() }
        return true
    }

    // MARK: Life

    /// Ends the connection and all calls on it. Harmless when it has ended.
    package func close(_ reason: String = "grpc: the client connection is closing") {
        guard state != .closed, closeReason == nil else { return }
        closeReason = reason
        if !isBusy { finish() }
    }

    private func finish() {
        guard state != .closed, let reason = closeReason else { return }
        if state == .ready || state == .draining {
            session?.goAway()
            _ = write()
        }
        state = .closed
        loop.cancel(timer)
        pingTimer.take()?.cancel()
        stream.close()
        let ending = session
        session = nil
        ending?.endAll(reason)
        delegate?.closed(self, reason)
    }

    func startedDraining() {
        guard state == .ready else { return }
        state = .draining
        delegate?.draining(self)
        callEnded()
    }

    func callEnded() {
        if state == .draining, openCalls == 0 { close("the server has closed the connection (GOAWAY)") }
    }

    package func ready(_ readiness: Readiness) {
        switch state {
        case .connecting: connected()
        case .handshaking, .ready, .draining:
            let possible = stream.progress(readiness)
            if possible.contains(.writable) { flush() }
            if !possible.isDisjoint(with: Self.input) { read() }
        case .closed: break
        }
    }

    private func connected() {
        if let error = Socket.connectError(stream.descriptor, address) { return close("connect: \(error.reason.goText)") }
        Socket.setOption(stream.descriptor, Int32(IPPROTO_TCP), TCP_NOTSENT_LOWAT, Int32(limits.writeAheadBytes))
        state = .handshaking
        session = HTTP2ClientSession(self)
        guard session != nil else { return close("out of memory") }
        stream.wait(for: .readable)
        flush()
    }

    /// The server's settings have come. Not before: a proxy takes connections for a server that is not there, and a call on one
    /// that then breaks may have run, for all that is known (RFC 9113 §3.4: the settings are the first that a server sends).
    func established() {
        guard state == .handshaking else { return }
        state = .ready
        readyAt = loop.now
        progress.noteAnswer(toCallAt: startedAt, now: readyAt)
        loop.cancel(timer)
        delegate?.ready(self)
    }

    /// Carries out what was asked for while nghttp2 was at work.
    private func leave() {
        isBusy = false
        if closeReason != nil { return finish() }
        if wantsFlush { needsFlush() }
    }

    // MARK: Bytes

    private func read() {
        isBusy = true
        defer { leave() }
        // A few rounds, so that a fast server leaves time for the loop's other work.
        for _ in 0..<16 {
            guard let session, closeReason == nil else { return }
            switch unsafe room.withUnsafeMutableBytes({ unsafe stream.read(into: $0) }) {
            case .bytes(let count):
                (lastReadAt, awaitedSince) = (loop.now, nil)
                progress.noteRead()
                let taken = unsafe room.withUnsafeBytes { unsafe session.receive(UnsafeRawBufferPointer(rebasing: $0[..<count])) }
                guard taken else { return close("error reading from server: malformed HTTP/2") }
                wantsFlush = true
                if count < room.count { return }
            case .wouldBlock: return
            case .ended:
                return close(broken(state == .handshaking ? "error reading server preface: EOF" : "error reading from server: EOF"))
            }
        }
    }

    /// Why the stream has ended, in grpc-go's words: its own reason, or `otherwise`.
    private func broken(_ otherwise: String) -> String {
        guard let failure = stream.failure else { return otherwise }
        guard state == .handshaking else { return "error reading from server: \(failure)" }
        // With TLS 1.3 a server refuses a client's certificate when the client has finished its handshake.
        return failure.hasPrefix("remote error: ")
            ? "error reading server preface: \(failure)" : "transport: authentication handshake failed: \(failure)"
    }

    /// There is something to send.
    func needsFlush() {
        wantsFlush = true
        guard !isBusy else { return }
        if let writer { writer.add(self) } else { flush() }
    }

    func flush() {
        guard state != .closed, session != nil, closeReason == nil else { return }
        isBusy = true
        var isDone = write()
        for _ in 0..<8 {
            session?.announceRoom()
            guard isDone == true, wantsFlush, closeReason == nil else { break }
            isDone = write()
        }
        isBusy = false
        guard let isDone else {
            close(broken("error writing to server: the connection was reset"))
            return finish()
        }
        stream.wait(for: isDone && !wantsFlush ? .readable : Self.inputAndOutput)
        finish()
    }

    /// True when all is written, false when the stream is full, nil when it failed.
    private func write() -> Bool? {
        wantsFlush = false
        return session?.write(to: &stream, limit: limits.writeAheadBytes)
    }

    // MARK: Slow links

    /// The time to add to a limit on silence: about two round trips, and zero on a fast network.
    package var allowance: Interval { sampledProgress().allowance(now: loop.now, sharing: delegate?.sharedAllowance ?? .zero) }
    /// Zero except during a slow transfer, which fills the link's queue, so that the packets of other connections are delayed or dropped.
    package var transferAllowance: Interval { progress.isTransferring(now: loop.now) ? progress.allowance(now: loop.now) : .zero }
    /// How long answers currently wait behind other data. It includes the time between two calls, so it is of use only with regular probes.
    package var queueDelay: Interval { progress.queueDelay }
    /// The start of the latest call that the server has begun to answer.
    package var answeredThrough: Instant { progress.answeredThrough }

    func sampledProgress() -> ConnectionProgress {
        progress.sample(stream.descriptor, now: loop.now)
        return progress
    }

    // MARK: Time

    private var keepaliveTime: Interval { max(limits.keepaliveTime, .seconds(10)) }

    /// Nothing has come since the last ping.
    private var isPingUnanswered: Bool { pingSentAt.map { lastReadAt <= $0 && session?.pingIsAnswered == false } ?? false }

    private func armKeepalive() {
        guard limits.keepaliveTime > .zero, !isPingUnanswered else { return }
        let since = awaitedSince ?? max(lastReadAt, loop.now)
        awaitedSince = since
        pingTimer.take()?.cancel()
        loop.cancel(timer)
        timer = loop.schedule(since + keepaliveTime, self)
    }

    package func timerFired(_ tag: UInt64, now: Instant) {
        switch state {
        case .connecting, .handshaking: close("i/o timeout")
        case .ready, .draining: checkKeepalive(now)
        case .closed: break
        }
    }

    /// Pings a silent server while calls are open (without any, servers count pings as abuse); gives up one that doesn't answer.
    private func checkKeepalive(_ now: Instant) {
        guard !isPingUnanswered else { return close("keepalive ping failed to receive ACK within timeout") }
        pingSentAt = nil
        guard openCalls > 0, let session else { return }
        guard lastReadAt + keepaliveTime <= now else {
            timer = loop.schedule(lastReadAt + keepaliveTime, self)
            return
        }
        pingSentAt = now
        session.sendPing()
        awaitPing(behind: session.encodedBytes)
        needsFlush()
    }

    /// The ping waits behind an upload, so its time counts from its delivery.
    private func awaitPing(behind position: Int) {
        var delivery = ConnectionProgress.Delivery()
        delivery.end = position
        pingTimer = SilenceTimer(limits.keepaliveTimeout, on: loop) { [self] in
            guard isPingUnanswered else { return (nil, .zero) }
            let deliveredAt: Instant? = sampledProgress().advance(&delivery)
            return (deliveredAt ?? progress.backlogAt, allowance)
        } expire: { [self] in
            checkKeepalive(loop.now)
        }
    }
}

extension String {
    /// Go writes system errors in lower case.
    var goText: String { prefix(1).lowercased() + dropFirst() }
}
