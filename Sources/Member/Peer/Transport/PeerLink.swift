import EtcdBase
import EtcdHTTP
import EtcdSystem
import Histories
import Membership
import Raft
import Replica

/// One other member, as seen from the transport: its URLs, whether messages reach it, and its streams. Loop's thread.
///
/// Decides which way a message takes (formats.md §7.2, §7.3): appends the append stream, all else the message stream, and
/// anything the pipeline while the stream it belongs to is down.
final class PeerLink {
    let id: MemberID
    unowned let transport: PeerTransport
    /// False while only the peer itself says that it is a member. Anybody can say so. Then this member takes its messages by POST, which are
    /// checked, and none by a stream, and ignores what its address says about this member.
    let isConfirmed: Bool
    let metrics: PeerMetrics
    private(set) var urls: [TransportURL]
    /// Position of the URL that is used until it fails.
    private var picked = 0

    /// Set when messages reach it.
    private(set) var activeSince: Instant?
    /// Since when it has failed again and again.
    private var inactiveSince: Instant?
    private var dropsLoggedAt: Instant?
    /// As far as its last dial has shown.
    var isGoMember = false
    var takesStreamedCalls: Bool = false
    /// The last dials in both directions, if this member did not know its own members at the time.
    var uncheckedEncounters: (asCaller: Encounter?, asAnswerer: Encounter?)
    /// When a database of it was refused, unless that is dealt with.
    var refusedAt: Instant?

    private(set) var messages: StreamWriter!
    private(set) var appends: StreamWriter!
    private var readers: [StreamReader] = []
    private var readersUp = 0
    private(set) var pipeline: Pipeline!
    var calls: [RequestMethod: PeerCallQueue] = [:]
    var snapshotSender: SnapshotSender?
    private(set) var probe: PeerProbe!

    init(_ transport: PeerTransport, id: MemberID, urls: [TransportURL], isConfirmed: Bool = true) {
        self.transport = transport
        self.isConfirmed = isConfirmed
        self.id = id
        self.urls = urls
        // Strangers can invent any number of members, and each would become a time series.
        let registry = isConfirmed ? transport.metricsRegistry : MetricsRegistry()
        metrics = PeerMetrics(registry, local: transport.identity.memberID, remote: id)
        messages = StreamWriter(self, .message)
        appends = StreamWriter(self, .append)
        pipeline = Pipeline(self)
        probe = PeerProbe(self)
        if isConfirmed { readers = [StreamReader(self, .append), StreamReader(self, .message)] }
    }

    func start() { for reader in readers { reader.dial() } }

    func stop() {
        for reader in readers { reader.stop() }
        readers.removeAll()
        messages.detach(reason: "this member has closed it")
        appends.detach(reason: "this member has closed it")
        pipeline.stop()
        snapshotSender?.stop()
        activeSince = nil
        metrics.unregister()
    }

    /// Closes the streams in both directions, so that both members check each other again.
    func reconnect(because reason: String) {
        for reader in readers { reader.redial(because: reason) }
        messages.detach(reason: reason)
        appends.detach(reason: reason)
    }

    // MARK: URLs

    /// The URL in use first, then those to try after it.
    var urlsInOrder: [TransportURL] { Array(urls[picked...] + urls[..<picked]) }

    func update(_ urls: [TransportURL]) {
        transport.client.forget(self.urls.filter { !urls.contains($0) })
        self.urls = urls
        picked = 0
        for reader in readers { reader.dialSoon() }
    }

    func failed(_ url: TransportURL) {
        if picked < urls.count, urls[picked] == url { picked = (picked + 1) % urls.count }
    }

    /// Of every request to `/raft…`.
    var requestHeaders: [(name: String, value: String)] {
        let expected = transport.delegate.incarnation(of: id).map { [(name: PeerHeaders.expectedName, value: Incarnations.hex16($0))] }
        return PeerHeaders.all(transport.identity) + [("X-Raft-To", id.hex)] + (expected ?? [])
    }

    // MARK: State

    func activate() {
        guard activeSince == nil else { return }
        (activeSince, inactiveSince) = (transport.loop.now, nil)
        metrics.active.add(1)
        transport.logger.info("peer became active", ["peer-id": "\(id.hex)"])
        transport.delegate.activityChanged(of: id, isActive: true)
        if transport.peers[id] === self { transport.forgetUnconfirmed() }
    }

    /// `failure`: "dial", "read", "write", … on `source`.
    func deactivate(_ failure: String, on source: String, _ reason: String) {
        let text = "failed to \(failure) \(id.hex) on \(source) (\(reason))"
        guard activeSince != nil else {
            // Members start one after the other, so the first failures mean nothing.
            inactiveSince = inactiveSince ?? transport.loop.now
            if failure == "dial", let inactiveSince, transport.loop.now - inactiveSince >= transport.limits.redialDelayMax,
                transport.mayLog("dial \(id.hex) \(reason.suffix(24))")
            {
                transport.logger.warn(
                    "cannot connect to a member", ["peer-id": "\(id.hex)", "urls": .strings(urls.map(\.text)), "error": "\(reason)"])
            }
            return transport.logger.debug("peer deactivated again", ["peer-id": "\(id.hex)", "error": "\(text)"])
        }
        activeSince = nil
        metrics.active.add(-1)
        metrics.disconnected.add()
        transport.logger.warn("peer became inactive (message send to peer failed)", ["peer-id": "\(id.hex)", "error": "\(text)"])
        transport.delegate.activityChanged(of: id, isActive: false)
    }

    /// Whether the peer has sent something by its message stream lately. An idle one sends link heartbeats, so that a stream without them is
    /// probably lost, and the peer may know that already. The time also covers a stream that is lost and dialled again: a stranger can
    /// cause that.
    var isHeard: Bool {
        let recently = transport.loop.now - .nanoseconds(transport.limits.readTimeout.nanoseconds / 2)
        return readers.contains { $0.kind == .message && ($0.heardAt.map { $0 > recently } ?? false) }
    }

    /// Its messages come by a stream at this moment.
    var hasMessageStream: Bool { readers.contains { $0.kind == .message && $0.isUp } }

    /// Without the message stream, the peer may have exited. Only a stream that is read to its end shows that.
    func updatePause() {
        for reader in readers where reader.kind == .append { reader.setPaused(transport.pausesAppends && hasMessageStream) }
    }

    func readerChanged(isUp: Bool) {
        updatePause()
        let before = readersUp
        readersUp += isUp ? 1 : -1
        guard !transport.isClosed else { return }
        if !isUp { transport.streamedCalls.lost(id) }
        if before == 0 || readersUp == 0 { transport.delegate.link(id, isUp: readersUp > 0) }
    }

    /// A stream was lost, and no new connection could be made.
    func redialFailed() {
        if readersUp == 0, !transport.isClosed { transport.delegate.ended(id) }
    }

    /// Whether the connection from `present` has to stay although the peer seems to dial again, from `address`. The present one comes from where this
    /// member reaches the peer, and the other does not: otherwise anybody could cut the peer off. If the peer has moved, this member's own streams
    /// end before long.
    func keeps(_ present: String, against address: String) -> Bool {
        guard let known = readers.lazy.compactMap(\.peerAddress).first.map(PeerLink.host) else { return false }
        return PeerLink.host(present) == known && PeerLink.host(address) != known
    }

    /// Whether another process than this one answers at the peer's address. After a restart that ends immediately, because the stream from the
    /// former process is closed. If the peer's machine has failed, it ends when the stream has been silent.
    func isAnswered(byOtherThan process: String?) -> Bool {
        guard let process, isHeard, let answering = readers.first(where: { $0.kind == .message })?.peerProcess else { return false }
        return answering != process
    }

    /// An address without its port.
    private static func host(_ address: String) -> Substring { address[..<(address.lastIndex(of: ":") ?? address.endIndex)] }

    /// A Go member whose database was refused counts this one as disconnected, and refuses changes of the membership, until it dials again. So it is made
    /// to, when it has surely read the refusal. The stream of appends costs nothing: only a leader uses it.
    func reconnectIfRefused(now: Instant) {
        guard let time = refusedAt, now - time >= .milliseconds(500) else { return }
        refusedAt = nil
        guard isGoMember, !transport.delegate.isLeader else { return }
        appends.detach(reason: "the remote peer is to dial again after its database was refused")
    }

    /// The peer has dialled this member, so that dialling it probably works.
    func isHeardOf() { for reader in readers { reader.dialSoon() } }

    // MARK: Sending

    func send(_ message: borrowing Message) {
        let isAppend = message.kind == .append
        let isTaken: Bool
        if isAppend, appends.isAttached {
            isTaken = appends.send(message)
        } else if messages.isAttached {
            isTaken = messages.send(message)
        } else {
            isTaken = pipeline.send(message)
        }
        if !isTaken { dropped(message.kind) }
    }

    private func dropped(_ kind: MessageKind) {
        lost()
        let now = transport.loop.now
        if let last = dropsLoggedAt, now - last < transport.limits.warningInterval { return }
        dropsLoggedAt = now
        guard activeSince != nil else { return }
        transport.logger.warn(
            "dropped internal Raft message since sending buffer is full",
            [
                "message-type": "\(kind)", "local-member-id": "\(transport.identity.memberID.hex)", "remote-peer-id": "\(id.hex)",
                "remote-peer-active": true,
            ])
    }

    /// A message to it is lost.
    func lost() {
        metrics.sentFailures.add()
        transport.noteUnreachable(id)
    }
}
