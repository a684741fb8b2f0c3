import EtcdBase
import EtcdHTTP
import EtcdSystem

/// Dials one of a peer's streams, reads raft messages from it, and dials again when it ends. Loop's thread.
final class StreamReader: HTTP1ClientHandler, TimerHandler {
    private unowned let link: PeerLink
    let kind: StreamKind
    /// When the last bytes of a stream came.
    private(set) var heardAt: Instant?
    private var connection: HTTP1ClientConnection?
    private var timer = TimerID.none
    private var isStopped = false
    /// Until the next dial, should this one fail.
    private var delay: Interval
    private var response: HTTP1ClientResponse?
    /// The body of an answer that refuses the stream.
    private var refusalText = ByteBuffer()
    private var messages = MessageStreamCodec.Decoder()
    private var appends: AppendStreamCodec.Decoder
    private var refusalLoggedAt: Instant?
    private(set) var isUp = false
    /// Where the peer is, as long as the stream is up.
    var peerAddress: String? { isUp ? connection?.serverAddress : nil }
    /// The process that answers at the peer's address, as long as the stream is up. Nil if it does not identify itself.
    var peerProcess: String? { isUp ? response?.header(PeerHeaders.processName.lowercased()) : nil }
    private var nextProbe = Instant(nanoseconds: .min)
    /// The present dial follows the loss of a stream at once, and so shows whether the peer's process has ended.
    private var isProbing = false
    private var lastWarning = ""
    /// When an incomplete message is reported next. Nil if the last bytes completed a message.
    private var nextProgressReport: Instant?

    init(_ link: PeerLink, _ kind: StreamKind) {
        self.link = link
        self.kind = kind
        delay = link.transport.limits.redialDelay
        appends = AppendStreamCodec.Decoder(from: link.id, to: link.transport.identity.memberID)
    }

    private var transport: PeerTransport { link.transport }
    private var isReading: Bool { response?.status == 200 }

    // MARK: Dialling

    func dial() {
        guard !isStopped, connection == nil, let url = link.urlsInOrder.first else { return }
        transport.loop.cancel(timer)
        let identity = transport.identity
        var request = HTTP1ClientRequest(
            "GET", "\(kind.endpoint)/\(identity.memberID.hex)", headers: link.requestHeaders)
        request.headTimeout = transport.limits.dialTimeout
        request.silenceTimeout = transport.limits.readTimeout
        request.allowsForRoundTrips = true
        response = nil
        refusalText.removeAll()
        messages = MessageStreamCodec.Decoder(limits: transport.limits.codec)
        appends = AppendStreamCodec.Decoder(from: link.id, to: identity.memberID, limits: transport.limits.codec)
        let connection = HTTP1ClientConnection(transport.client.context, url: url)
        self.connection = connection
        connection.begin(request, self)
    }

    /// Dials at once: something suggests that the peer is reachable now.
    func dialSoon() {
        guard connection == nil, !isStopped else { return }
        delay = transport.limits.redialDelay
        transport.loop.cancel(timer)
        timer = transport.loop.schedule(transport.loop.now + .milliseconds(1), self)
    }

    func redial(because reason: String) {
        guard isUp, let connection else { return }
        giveUp(connection, "read", reason)
    }

    func setPaused(_ isPaused: Bool) { if isUp { connection?.isPaused = isPaused } }

    func timerFired(_ tag: UInt64, now: Instant) { dial() }

    private func redialAfterFailure() {
        connection = nil
        guard !isStopped else { return }
        let limits = transport.limits
        timer = transport.loop.schedule(transport.loop.now + delay, self)
        delay = delay.backedOff(upTo: limits.redialDelayMax)
    }

    /// At once, but not again and again: a peer may close each stream as soon as it is open.
    private func redialAfterLoss() {
        connection = nil
        guard !isStopped else { return }
        isProbing = true
        let time = max(transport.loop.now + .milliseconds(1), nextProbe)
        nextProbe = time + transport.limits.redialDelay
        timer = transport.loop.schedule(time, self)
    }

    private func setDown() {
        guard isUp else { return }
        isUp = false
        link.readerChanged(isUp: false)
    }

    func stop() {
        setDown()
        isStopped = true
        transport.loop.cancel(timer)
        connection?.close()
        connection = nil
    }

    // MARK: The answer

    func responseBegan(_ connection: HTTP1ClientConnection, _ response: HTTP1ClientResponse) {
        self.response = response
        isProbing = false
        guard response.status == 200 else { return }
        guard PeerHeaders.supportsStreams(response.header("x-server-version"), transport.identity) else {
            let version = response.header("x-server-version") ?? "unknown"
            return giveUp(connection, "dial", "the remote peer's version \(version) is too old\(connection.proxyNote)")
        }
        if let objection = transport.meet(at: link.id, response, text: "") { return giveUp(connection, "dial", objection) }
        delay = transport.limits.redialDelay
        lastWarning = ""
        isUp = true
        heardAt = transport.loop.now
        link.readerChanged(isUp: true)
        if kind == .append { transport.delegate.appendsBegin(from: link.id) }
        link.activate()
        transport.logger.info(
            "established TCP streaming connection with remote peer",
            ["stream-reader-type": "\(kind.name)", "local-member-id": "\(transport.identity.memberID.hex)", "remote-peer-id": "\(link.id.hex)"])
    }

    func responseBody(_ connection: HTTP1ClientConnection, _ bytes: RawSpan) {
        guard isReading else {
            if refusalText.count < 1024 { refusalText.append(bytes._extracting(unchecked: 0, count: min(1024, bytes.byteCount))) }
            return
        }
        heardAt = transport.loop.now
        link.metrics.receivedBytes.add(UInt64(bytes.byteCount))
        var decoded = DecodedMessages()
        do throws(PeerCodecError) {
            switch kind {
            case .message: try messages.receive(bytes, into: &decoded)
            case .append: try appends.receive(bytes, into: &decoded)
            }
        } catch {
            link.metrics.receivedFailures.add()
            transport.received(decoded.messages)
            return giveUp(connection, "read", error.description)
        }
        transport.received(decoded.messages)
        if let refusal = decoded.refusal { note(refusal, decoded.refused) }
        let isWithinMessage: Bool = decoded.messages.isEmpty && (kind == .message ? messages.hasPartialFrame : appends.hasPartialFrame)
        if isWithinMessage { reportProgress() } else { nextProgressReport = nil }
    }

    /// On a fast link, a message is complete before the first report is due.
    private func reportProgress() {
        let now: Instant = transport.loop.now
        if let due = nextProgressReport {
            guard due <= now else { return }
            transport.delegate.receiving(from: link.id)
        }
        nextProgressReport = now + transport.limits.heartbeatInterval
    }

    private func note(_ refusal: PeerCodecError, _ count: Int) {
        link.metrics.receivedFailures.add(UInt64(count))
        let now = transport.loop.now
        if let last = refusalLoggedAt, now - last < transport.limits.warningInterval { return }
        refusalLoggedAt = now
        transport.logger.warn(
            "ignored a raft message that members do not send each other", ["remote-peer-id": "\(link.id.hex)", "error": "\(refusal)"])
    }

    func responseEnded(_ connection: HTTP1ClientConnection) {
        guard isReading else {
            connection.close()
            return refused(connection)
        }
        lost("EOF")
        redialAfterLoss()
    }

    func failed(_ connection: HTTP1ClientConnection, _ failure: HTTP1ClientFailure) {
        if isReading {
            lost(failure.reason)
            if failure.kind != .closed { link.deactivate("read", on: kind.name, failure.reason) }
            redialAfterLoss()
        } else if response != nil {
            refused(connection)
        } else {
            if exchange(&isProbing, with: false) { link.redialFailed() }
            dialFailed(connection, failure.reason)
        }
    }

    private func giveUp(_ connection: HTTP1ClientConnection, _ action: String, _ reason: String) {
        let wasReading = isReading && action == "read"
        connection.close()
        if wasReading { lost(reason) }
        link.deactivate(action, on: kind.name, reason)
        redialAfterFailure()
    }

    private func lost(_ reason: String) {
        setDown()
        transport.logger.warn(
            "lost TCP streaming connection with remote peer",
            [
                "stream-reader-type": "\(kind.name)", "local-member-id": "\(transport.identity.memberID.hex)",
                "remote-peer-id": "\(link.id.hex)", "error": "\(reason)",
            ])
    }

    private func dialFailed(_ connection: HTTP1ClientConnection, _ reason: String) {
        link.failed(connection.url)
        link.deactivate("dial", on: kind.name, reason)
        redialAfterFailure()
    }

    /// The peer has answered and refuses the stream.
    private func refused(_ connection: HTTP1ClientConnection) {
        let text = String(decoding: refusalText.span.array, as: UTF8.self).filter { $0 != "\n" }
        let status = response?.status ?? 0
        if let response, let objection = transport.meet(at: link.id, response, text: text) { return dialFailed(connection, objection) }
        switch status {
        case 404: dialFailed(connection, "peer \(link.id.hex) failed to find local node \(transport.identity.memberID.hex)\(connection.proxyNote)")
        case 412 where text == "incompatible version":
            warnOnce("request sent was ignored by remote peer due to server version incompatibility", text)
            dialFailed(connection, text)
        case 412 where text == "cluster ID mismatch":
            if warnOnce("request sent was ignored by remote peer due to cluster ID mismatch", text) { logClusterMismatch() }
            dialFailed(connection, text)
        case 412: dialFailed(connection, "unhandled error \"\(text)\" when precondition failed")
        default: dialFailed(connection, "unhandled http status \(status) (\(text.prefix(200)))\(connection.proxyNote)")
        }
    }

    private func logClusterMismatch() {
        transport.logger.clusterMismatch(
            peer: link.id, peerCluster: response?.header("x-etcd-cluster-id") ?? "", ownCluster: transport.identity.clusterID)
    }

    /// Returns whether it has logged the message.
    @discardableResult
    private func warnOnce(_ message: String, _ error: String) -> Bool {
        guard lastWarning != message else { return false }
        lastWarning = message
        transport.logger.warn(
            message,
            [
                "local-member-id": "\(transport.identity.memberID.hex)", "local-member-cluster-id": "\(transport.identity.clusterID.hex)",
                "local-member-server-version": "\(transport.identity.serverVersion)", "remote-peer-id": "\(link.id.hex)",
                "remote-peer-cluster-id": "\(response?.header("x-etcd-cluster-id") ?? "")",
                "remote-peer-server-version": "\(response?.header("x-server-version") ?? "")", "error": "\(error)",
            ])
        return true
    }
}
