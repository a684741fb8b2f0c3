import EtcdBase
import EtcdNetwork
import EtcdSystem

/// The client's end of one HTTP/1.1 connection to one URL: connects by itself and carries one exchange after the other. Loop's
/// thread.
package final class HTTP1ClientConnection: ConnectorDelegate, EventHandler, TimerHandler {
    private enum State {
        case new, resolving, connecting
        /// Connected, without an exchange.
        case idle
        case exchange
        case closed
    }

    package let url: TransportURL
    private let context: HTTP1ClientContext
    private var state = State.new
    private var stream: ByteStream?
    private var connector: Connector?
    /// The proxy that takes the requests and passes them on.
    private var forwarder: ForwardProxy?

    private var request = HTTP1ClientRequest("", "")
    private weak var handler: (any HTTP1ClientHandler)?
    private var response: HTTP1ClientResponseReader
    /// The caller has given all of the request.
    private var isRequestComplete = false
    private var wantsRoom = false
    /// Inside `requestWritable`: what the handler writes leaves afterwards.
    private var isNotifying = false
    private static let roundsPerTurn = 8
    private var out = ByteBuffer()
    private var outOffset = 0

    private var timer = TimerID.none
    private var timerAt = Instant.distantFuture
    private var beganAt: Instant
    /// The response's head is due from here on.
    private var awaitsSince: Instant
    private var lastReadAt: Instant
    private var blockedSince: Instant?
    private var idleSince: Instant
    private var progress = TCPProgress()
    /// The extra time for the link's round trips in this exchange.
    private var allowance: Interval = .zero

    package init(_ context: HTTP1ClientContext, url: TransportURL) {
        self.context = context
        self.url = url
        response = HTTP1ClientResponseReader(context.limits)
        let now = context.loop.now
        beganAt = now
        awaitsSince = now
        lastReadAt = now
        idleSince = now
    }

    /// Another exchange may begin.
    package var isIdle: Bool { if case .idle = state { true } else { false } }
    package var isClosed: Bool { if case .closed = state { true } else { false } }
    /// The server's address and port as text; empty without a connection.
    package var serverAddress: String { Socket.peerAddress(stream?.descriptor ?? -1)?.description ?? "" }
    /// See `HTTP1ClientContext.proxyNote`. The reason of a failure already ends with it.
    package var proxyNote: String { context.proxyNote(for: url) }
    /// Bytes of the request that the socket has not taken.
    package var unsentBytes: Int { out.count - outOffset }

    /// The socket has taken a part of the present request, so that the server may carry it out.
    package private(set) var hasSent = false

    /// While true no more of the response is read, and the server waits.
    package var isPaused = false {
        didSet {
            guard oldValue != isPaused, case .exchange = state else { return }
            lastReadAt = Clock.now
            stream?.wait(for: unsentBytes > 0 ? reading.union(.writable) : reading)
            arm()
        }
    }

    private var reading: Readiness { isPaused ? [] : .readable }

    // MARK: Requests

    /// Begins an exchange on a new connection or an idle one. `handler` is not kept alive.
    package func begin(_ request: HTTP1ClientRequest, _ handler: any HTTP1ClientHandler) {
        self.request = request
        self.handler = handler
        beganAt = Clock.now
        awaitsSince = beganAt
        lastReadAt = beganAt
        isRequestComplete = false
        wantsRoom = false
        allowance = .zero
        hasSent = false
        isPaused = false
        response = HTTP1ClientResponseReader(context.limits)
        if case .new = state {
            let timeout: Interval = request.connectTimeout ?? context.limits.connectTimeout
            do { (connector, forwarder) = try context.route(to: url, timeout: timeout) } catch {
                return fail(HTTP1ClientFailure(.connect, "\(error)"))
            }
        }
        encodeHead()
        switch request.body {
        case .none: isRequestComplete = true
        case .bytes(let bytes):
            out.append(bytes.span)
            isRequestComplete = true
        case .chunked, .streamed: break
        }
        switch state {
        case .new:
            state = .resolving
            connector?.start(self)
        case .idle:
            state = .exchange
            writeSome()
        case .resolving, .connecting, .exchange, .closed:
            preconditionFailure("the connection carries an exchange already")
        }
        arm()
    }

    private func encodeHead() {
        let server = url.isUnix ? "localhost" : url.hostAndPort.authority
        // A proxy is told the whole URL, and makes the field Host from it (RFC 9112 §3.2.2).
        let origin = forwarder == nil ? "" : "http://" + (url.port == 80 && request.host != server ? server.dropLast(3) : server[...])
        out.append("\(request.method) \(origin)\(request.target) HTTP/1.1\r\nHost: \(request.host ?? server)\r\n")
        if let forwarder { out.append(forwarder.authorizationLine) }
        for (name, value) in request.headers { out.append("\(name): \(value)\r\n") }
        switch request.body {
        case .none: if request.method != "GET" { out.append("Content-Length: 0\r\n") }
        case .bytes(let bytes): out.append("Content-Length: \(bytes.count)\r\n")
        case .chunked: out.append("Transfer-Encoding: chunked\r\n")
        case .streamed(let count): out.append("Content-Length: \(count)\r\n")
        }
        out.append("\r\n")
    }

    private var isChunked: Bool { if case .chunked = request.body { true } else { false } }

    /// Adds a piece to the request's body. Returns the unsent bytes; when they are many, wait for `requestWritable`.
    @discardableResult
    package func write(_ bytes: RawSpan) -> Int {
        guard !isClosed, !isRequestComplete, bytes.byteCount > 0 else { return unsentBytes }
        if isChunked { out.append(chunkSize: bytes.byteCount) }
        out.append(bytes)
        if isChunked { out.append("\r\n") }
        wantsRoom = true
        if !isNotifying { writeSome() }
        return unsentBytes
    }

    package func finishBody() {
        guard !isClosed, !isRequestComplete else { return }
        isRequestComplete = true
        wantsRoom = false
        awaitsSince = Clock.now
        if isChunked { out.append("0\r\n\r\n") }
        if !isNotifying { writeSome() }
        arm()
    }

    // MARK: Connecting

    package func connector(_ connector: Connector, tries address: SocketAddress) {
        guard case .resolving = state else { return }
        state = .connecting
        beganAt = Clock.now
        awaitsSince = beganAt
        arm()
    }

    package func connector(_ connector: Connector, failed failure: Connector.Failure) {
        let reason = forwarder.map { "proxy \($0) for \(url.address) cannot be reached: \(failure)" } ?? "\(failure)"
        if case .timedOut = failure { fail(HTTP1ClientFailure(.timedOut, reason)) } else { fail(HTTP1ClientFailure(.connect, reason)) }
    }

    package func connector(_ connector: Connector, connected stream: consuming ByteStream, to address: SocketAddress) {
        self.connector = nil
        do throws(SystemError) { try stream.start(reading, self) } catch { return fail(HTTP1ClientFailure(.connect, "\(error)")) }
        self.stream = consume stream
        state = .exchange
        lastReadAt = Clock.now
        writeSome()
        arm()
    }

    // MARK: Events

    package func ready(_ readiness: Readiness) {
        let possible = stream?.progress(readiness) ?? []
        if possible.contains(.writable), !isClosed { writeSome() }
        if !isClosed, possible.contains(.readable) || !possible.isDisjoint(with: .closed) { readSome() }
    }

    private func writeSome() {
        switch state {
        case .new, .resolving, .connecting, .closed: return
        case .idle, .exchange: break
        }
        for _ in 0..<HTTP1ClientConnection.roundsPerTurn {
            guard flush() else { return }
            guard wantsRoom else { return stream?.wait(for: reading) ?? () }
            wantsRoom = false
            isNotifying = true
            handler?.requestWritable(self)
            isNotifying = false
            guard !isClosed, unsentBytes > 0 else { break }
        }
        // The rest of a long body leaves in the next turn, so that other connections get theirs.
        if !isClosed { stream?.wait(for: unsentBytes > 0 ? reading.union(.writable) : reading) }
    }

    /// False when the stream takes no more.
    private func flush() -> Bool {
        while outOffset < out.count {
            switch stream?.write(out.span._extracting(unchecked: outOffset, count: out.count - outOffset)) ?? .ended {
            case .bytes(let count):
                outOffset += count
                hasSent = true
                blockedSince = nil
            case .wouldBlock:
                if blockedSince == nil { blockedSince = Clock.now }
                stream?.wait(for: reading.union(.writable))
                arm()
                return false
            case .ended:
                // An answer that the server sent before it closed the connection can still be read.
                out.removeAll()
                outOffset = 0
                isRequestComplete = false
                wantsRoom = false
                stream?.wait(for: reading)
                return false
            }
        }
        out.removeAll(keepingCapacity: out.capacity <= 1 << 20)
        outOffset = 0
        return true
    }

    private func readSome() {
        let buffer = unsafe UnsafeMutableRawBufferPointer(rebasing: context.readBuffer.prefix(context.readBytesMax))
        switch unsafe stream?.read(into: buffer) ?? .ended {
        case .wouldBlock: return
        case .ended: ended()
        case .bytes(let count):
            lastReadAt = context.loop.now
            unsafe receive(RawSpan(_unsafeStart: buffer.baseAddress.unsafelyUnwrapped, byteCount: count))
        }
    }

    private func ended() {
        if case .idle = state { return close() }
        let failure = stream?.failure
        // Over TLS only an orderly end is the end of the body; an attacker could cut the connection.
        if response.endsWithConnection, failure == nil { return finish(mayContinue: false) }
        let reason = failure.map { ": \($0)" } ?? ""
        fail(HTTP1ClientFailure(.closed, "the connection to \(url.text) was closed\(reason)"))
    }

    // MARK: Responses

    private func receive(_ bytes: RawSpan) {
        guard case .exchange = state else { return close() }
        var position = 0
        while case .exchange = state {
            switch response.next(bytes, &position, isHEAD: request.method == "HEAD") {
            case .more: return
            case .head(let head):
                arm()
                handler?.responseBegan(self, head)
            case .body(let count):
                handler?.responseBody(self, bytes._extracting(unchecked: position, count: count))
                position += count
            case .end: return finish(mayContinue: position == bytes.byteCount)
            case .malformed(let failure): return fail(failure)
            }
        }
    }

    /// The response is complete. The connection stays open only if both sides are in step.
    private func finish(mayContinue: Bool) {
        // An idle connection has to notice that the server closes it.
        isPaused = false
        let handler = self.handler
        self.handler = nil
        if mayContinue, response.keepAlive, isRequestComplete, unsentBytes == 0 {
            state = .idle
            idleSince = Clock.now
            arm()
        } else {
            close()
        }
        handler?.responseEnded(self)
    }

    private func fail(_ failure: HTTP1ClientFailure) {
        let handler = self.handler
        close()
        handler?.failed(self, HTTP1ClientFailure(failure.kind, failure.reason + proxyNote))
    }

    /// Ends the connection; its handler hears nothing more.
    package func close() {
        guard !isClosed else { return }
        state = .closed
        handler = nil
        context.loop.cancel(timer)
        connector?.cancel()
        connector = nil
        stream = nil
    }

    // MARK: Time

    func isReceiving(within patience: Interval) -> Bool {
        guard case .exchange = state, !response.awaitsHead, let statistics = TCPStatistics(stream?.descriptor ?? -1) else { return false }
        progress.update(statistics, now: Clock.now)
        return Clock.now < max(lastReadAt, progress.arrivedAt) + patience + statistics.allowance
    }

    private func arm() {
        let next = nextDeadline.at
        guard next < timerAt else { return }
        context.loop.cancel(timer)
        timerAt = next
        timer = context.loop.schedule(next, self)
    }

    /// What is due next, and what it means when it has passed.
    private var nextDeadline: (at: Instant, reason: String) {
        var next: (at: Instant, reason: String) = (.distantFuture, "")
        func consider(_ at: Instant, _ reason: String) { if at < next.at { next = (at, reason) } }
        switch state {
        case .idle: return (idleSince + context.limits.idleTimeout, "idle")
        case .new, .closed: return next
        case .resolving: return (request.lookupTimeout.map { beganAt + $0 } ?? .distantFuture, "lookup \(url.host): timed out")
        case .connecting: break
        case .exchange where response.awaitsHead:
            let since: Instant = max(awaitsSince, progress.deliveredAt, progress.arrivedAt)
            if isRequestComplete, let timeout = request.headTimeout { consider(since + timeout + allowance, "no response from \(url.text) in time") }
        case .exchange:
            let since: Instant = max(lastReadAt, progress.arrivedAt)
            if let timeout = request.silenceTimeout, !isPaused { consider(since + timeout + allowance, "\(url.text) was silent for \(timeout.text)") }
        }
        if let blockedSince { consider(max(blockedSince, progress.deliveredAt) + request.stallTimeout + allowance, "\(url.text) takes no bytes") }
        if let deadline = request.deadline { consider(beganAt + deadline, "no complete response from \(url.text) within \(deadline.text)") }
        return next
    }

    package func timerFired(_ tag: UInt64, now: Instant) {
        timerAt = .distantFuture
        if case .exchange = state, nextDeadline.at <= now, let statistics = TCPStatistics(stream?.descriptor ?? -1) {
            progress.update(statistics, now: Clock.now)
            if request.allowsForRoundTrips { allowance = statistics.allowance }
        }
        let next = nextDeadline
        guard next.at <= now else { return arm() }
        switch state {
        case .idle: close()
        case .resolving: fail(HTTP1ClientFailure(.slowLookup, next.reason))
        case .new, .connecting, .exchange: fail(HTTP1ClientFailure(.timedOut, next.reason))
        case .closed: break
        }
    }
}
