import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import Histories
import Raft
import Replica

/// The links to the other members: raft messages both ways, databases, and questions over HTTP (formats.md §7).
///
/// Decides when to dial, which way a message takes, and what is dropped when a peer does not keep up; Raft
/// repeats lost messages. Does not interpret messages. Confined to its loop's thread.
///
///     this member                                    a peer
///     StreamReader  -- GET /raft/stream/… -->        StreamWriter     (its messages come in the response)
///     StreamWriter  <-- GET /raft/stream/… --        StreamReader     (ours go out in the response)
///     Pipeline      -- POST /raft -->                                 (while its StreamReader has not dialled)
///     SnapshotSender -- POST /raft/snapshot -->      SnapshotReceiver
package final class PeerTransport: TimerHandler {
    package let loop: EventLoop
    package private(set) var identity: PeerIdentity
    package let limits: PeerLimits
    unowned let delegate: any PeerTransportDelegate
    let logger: Logger
    let metricsRegistry: MetricsRegistry
    let receivedDatabases: ReceivedDatabaseMetrics
    let snapshotDirectory: String

    /// Nil once closed.
    private(set) var server: HTTPServer?
    var isClosed: Bool { server == nil }
    let client: PooledHTTPClient

    private(set) var peers: [MemberID: PeerLink] = [:] { didSet { peerList = Array(peers.values) } }
    /// The same links. Searching so few takes less time than hashing an id.
    private var peerList: [PeerLink] = []
    /// Senders whose log entry has not reached this member. Others have confirmed them, unless none can be asked (`PeerTransport+Senders`).
    var remotes: [MemberID: PeerLink] = [:]
    var nextInquiry = Instant(nanoseconds: 0)
    var inquiries = 0
    var peerDetails: [MemberID: PeerDetails] = [:]
    private(set) var removed: Set<MemberID> = []
    private(set) var isJoining = false

    /// While this is set, the append streams are not read. Heartbeats and votes have a stream of their own.
    package var pausesAppends: Bool = false { didSet { if pausesAppends != oldValue { for link in peerList { link.updatePause() } } } }

    /// The writer of each response that carries a stream.
    private var writers: [StreamHandle: StreamWriter] = [:]
    var writersToFlush: [StreamWriter] = []
    /// What came in during this turn, by streams and by POST.
    private var inbox: [Message] = []
    private var postedInbox: [Message] = []
    private var lost: Set<MemberID> = []
    /// Peers' requests that the replica has not answered.
    var requests: [StreamHandle: PeerRoute] = [:]
    private(set) lazy var streamedCalls: StreamedCalls = .init(self)
    var receivers: [StreamHandle: SnapshotReceiver] = [:]
    package var isReceivingDatabase: Bool { !receivers.isEmpty }
    var receiverNumber: UInt64 = 0
    /// Databases that a thread makes durable and checks, also for senders that have gone.
    var databasesChecked = 0
    let receiverNews: Mailbox<SnapshotReceiver.News>
    private var receiverNewsBatch: [SnapshotReceiver.News] = []
    /// The entries encoded last: mostly the same go to all peers in turn.
    private var encodedEntries: EncodedEntries?

    /// A log line that every dial of a stranger would repeat.
    private var repeatedLines: [String: Instant] = [:]
    var turnedAway: TurnedAwayLog
    private var phases: [PhaseHandler] = []
    private var beatTimer = TimerID.none
    private var probeTimer = TimerID.none
    private static let beatTag: UInt64 = 1
    private static let probeTag: UInt64 = 2

    /// One of the transport's places in a turn.
    private final class PhaseHandler: TurnHandler {
        let body: () -> Void
        init(_ body: @escaping () -> Void) { self.body = body }
        func turn(now: Instant) { body() }
    }

    /// `snapshotDirectory`: where received databases are put (`member/snap`). `dialer` opens all connections to other members.
    package init(
        loop: EventLoop, identity: PeerIdentity, limits: PeerLimits = PeerLimits(), dialer: Dialer = .plain, snapshotDirectory: String,
        delegate: any PeerTransportDelegate, logger: Logger = .standard, metrics: MetricsRegistry
    ) {
        self.loop = loop
        self.identity = identity
        self.limits = limits
        self.snapshotDirectory = snapshotDirectory
        self.delegate = delegate
        self.logger = logger
        turnedAway = TurnedAwayLog(logger, endpoint: "peer")
        metricsRegistry = metrics
        receivedDatabases = ReceivedDatabaseMetrics(metrics)
        var clientLimits = HTTP1ClientLimits()
        clientLimits.connectTimeout = limits.dialTimeout
        clientLimits.idleConnectionsMax += 2 * limits.callConnectionsMax
        client = PooledHTTPClient(loop, limits: clientLimits, dialer: dialer)
        receiverNews = Mailbox(waker: loop.waker)
        // Registered before the server, so that output is flushed in the turn in which it was written.
        addPhase(.handOver) { [unowned self] in handOver() }
        addPhase(.receive) { [unowned self] in takeReceiverNews() }
        addPhase(.flush) { [unowned self] in flushWriters() }
        let (group, serverLimits) = (ServerGroup(), PeerTransport.serverLimits(limits))
        group.register(in: metrics, listener: "peers", serverLimits)
        server = HTTPServer(loop: loop, limits: serverLimits, group: group, grpc: self, http: self, uploads: self, delegate: self)
        beatTimer = loop.schedule(loop.now + beatInterval, self, tag: PeerTransport.beatTag)
        probeTimer = loop.schedule(loop.now + limits.probeInterval, self, tag: PeerTransport.probeTag)
    }

    private static func serverLimits(_ limits: PeerLimits) -> HTTPLimits {
        var http = HTTPLimits()
        http.bodyBytesMax = limits.pipelineBodyBytesMax
        http.receiveBufferBytesMax = limits.receiveBufferBytesMax
        http.writeStallTimeout = limits.writeTimeout
        http.bodyTimeout = limits.snapshotStallTimeout
        http.connectionsMax = limits.connectionsMax
        http.sharedDescriptors = limits.sharedDescriptors
        // A stream's own bound comes first.
        http.connectionOutputBytesMax = limits.streamQueueBytesMax * 2
        return http
    }

    private func addPhase(_ phase: TurnPhase, _ body: @escaping () -> Void) {
        let handler = PhaseHandler(body)
        phases.append(handler)
        loop.addTurnHandler(handler, phase: phase)
    }

    private var beatInterval: Interval { .nanoseconds(limits.readTimeout.nanoseconds / 3) }

    // MARK: Members

    /// Begins to answer peers on a listener.
    package func serve(_ listener: Listener) throws(SystemError) { try server?.serve(listener) }

    /// Connects to these members and disconnects all others. Requests of removed members are refused.
    package func update(_ list: PeerList) {
        assert(loop.isOwnedByThisThread)
        guard server != nil else { return }
        removed = list.removed
        isJoining = list.isJoining
        identity.published = list.history
        let wanted = Set(list.members.map(\.id))
        for id in peers.keys where !wanted.contains(id) { drop(id) }
        for id in remotes.keys where wanted.contains(id) || removed.contains(id) { remotes.removeValue(forKey: id)?.stop() }
        for member in list.members where member.id != identity.memberID {
            let urls = member.peerURLs.compactMap { try? TransportURL($0) }
            if let peer = peers[member.id] {
                guard peer.urls != urls else { continue }
                peer.update(urls)
                logger.info("updated remote peer", ["remote-peer-id": "\(member.id.hex)", "updated-remote-peer-urls": .strings(member.peerURLs)])
            } else {
                let peer = PeerLink(self, id: member.id, urls: urls)
                peers[member.id] = peer
                logger.info(
                    "added remote peer",
                    [
                        "local-member-id": "\(identity.memberID.hex)", "remote-peer-id": "\(member.id.hex)",
                        "remote-peer-urls": .strings(member.peerURLs),
                    ])
                peer.start()
            }
        }
        checkEarlyEncounters()
    }

    private func drop(_ id: MemberID) {
        peers.removeValue(forKey: id)?.stop()
        logger.info("removed remote peer", ["local-member-id": "\(identity.memberID.hex)", "removed-remote-peer-id": "\(id.hex)"])
    }

    /// This member has its data from a leader with that origin.
    package func adopt(_ origin: Origin) {
        assert(loop.isOwnedByThisThread)
        identity.origin = origin
    }

    // MARK: Sending

    /// Sends a message, or drops it and reports `unreachable`. Not for messages of kind snapshot.
    package func send(_ message: Message) {
        assert(loop.isOwnedByThisThread)
        guard let link = peerList.first(where: { $0.id == message.to }) ?? remotes[message.to] else {
            return logger.debug(
                "ignored message send request; unknown remote peer target",
                ["type": "\(message.kind)", "unknown-target-peer-id": "\(message.to.hex)"])
        }
        guard message.kind != .snapshot else { return }
        link.send(message)
    }

    /// Sends a snapshot message and its database.
    package func send(_ snapshot: SendSnapshotEffect, _ database: any DatabaseSource) {
        assert(loop.isOwnedByThisThread)
        guard let link = peers[snapshot.to] ?? remotes[snapshot.to], link.snapshotSender == nil, let url = link.urlsInOrder.first else {
            logger.warn(
                "failed to send database snapshot",
                ["remote-peer-id": "\(snapshot.to.hex)", "error": "the peer is not known, or another snapshot is on its way to it"])
            return delegate.snapshotSent(to: snapshot.to, succeeded: false)
        }
        let sender = SnapshotSender(link, snapshot, database, url: url)
        link.snapshotSender = sender
        sender.begin()
    }

    /// Entries as the append stream has them; the same bytes for each peer that gets the same entries in a row.
    func encoded(_ entries: [Entry]) -> Bytes {
        if let encodedEntries, encodedEntries.holds(entries) { return encodedEntries.bytes }
        let encoded = EncodedEntries(entries)
        encodedEntries = encoded
        return encoded.bytes
    }

    // MARK: Turns

    /// What a peer sent by a stream, to be handed over at the turn's end.
    func received(_ messages: [Message]) {
        let isWanted = { (index: Int) in messages[index].to == self.identity.memberID && !self.removed.contains(messages[index].from) }
        // Usually the array goes on to the replica as it is.
        if inbox.isEmpty, messages.indices.allSatisfy({ isWanted($0) && !StreamedCalls.isBatch(messages[$0]) }) { return inbox = messages }
        for index in messages.indices where isWanted(index) {
            if StreamedCalls.isBatch(messages[index]) { streamedCalls.receive(messages[index]) } else { inbox.append(messages[index]) }
        }
    }

    /// Came by POST, from the member that it names or from somebody else.
    func posted(_ message: Message) { if StreamedCalls.isBatch(message) { streamedCalls.receive(message) } else { postedInbox.append(message) } }

    func noteUnreachable(_ id: MemberID) { lost.insert(id) }

    private func handOver() {
        if !inbox.isEmpty { delegate.received(exchange(&inbox, with: [])) }
        if !postedInbox.isEmpty {
            delegate.posted(postedInbox)
            postedInbox.removeAll()
        }
        tellLost()
    }

    /// Once more at the end of the turn: writing to a client may have shown that a member is gone.
    func tellLost() {
        guard !lost.isEmpty else { return }
        let ids = lost
        lost.removeAll()
        for id in ids {
            delegate.unreachable(id)
            streamedCalls.lost(id)
        }
    }

    private func flushWriters() {
        streamedCalls.flush()
        for writer in writersToFlush { writer.flush() }
        writersToFlush.removeAll(keepingCapacity: true)
        encodedEntries = nil
        tellLost()
    }

    private func takeReceiverNews() {
        receiverNews.drain(into: &receiverNewsBatch)
        for news in receiverNewsBatch {
            switch news {
            case .written(let stream): holdBackIfNeeded(stream)
            case .saved(let result): finish(result)
            }
        }
        receiverNewsBatch.removeAll(keepingCapacity: true)
    }

    package func timerFired(_ tag: UInt64, now: Instant) {
        if tag == PeerTransport.beatTag {
            for writer in writers.values { writer.beat() }
            endOutdatedTransfers()
            for peer in peers.values { peer.reconnectIfRefused(now: now) }
            beatTimer = loop.schedule(now + beatInterval, self, tag: tag)
        } else {
            for peer in peers.values { peer.probe.run() }
            probeTimer = loop.schedule(now + limits.probeInterval, self, tag: tag)
        }
    }

    // MARK: Streams

    func attach(_ stream: StreamHandle, _ writer: StreamWriter) {
        writer.attach(stream)
        writers[stream] = writer
    }

    func forgetWriter(_ stream: StreamHandle) { writers[stream] = nil }

    func writer(_ stream: StreamHandle) -> StreamWriter? { writers[stream] }

    /// Whether a line about `subject` is due again.
    func mayLog(_ subject: String) -> Bool {
        let now = loop.now
        if let last = repeatedLines[subject], now - last < limits.warningInterval { return false }
        if repeatedLines.count >= 256 { repeatedLines.removeAll() }
        repeatedLines[subject] = now
        return true
    }

    /// Ends everything at once; the delegate is not called any more.
    package func close() {
        assert(loop.isOwnedByThisThread)
        guard let server else { return }
        self.server = nil
        for peer in peers.values { peer.stop() }
        for remote in remotes.values { remote.stop() }
        peers.removeAll()
        remotes.removeAll()
        server.shutDown()
        client.close()
        streamedCalls.close()
        loop.cancel(beatTimer)
        loop.cancel(probeTimer)
        for phase in phases { loop.removeTurnHandler(phase) }
        phases.removeAll()
        receivers.removeAll()
        requests.removeAll()
    }
}

extension PeerTransport {
    /// How many of the two streams to a member are up, for tests and status.
    package func streams(to id: MemberID) -> Int {
        guard let peer = link(to: id) else { return 0 }
        return (peer.messages.isAttached ? 1 : 0) + (peer.appends.isAttached ? 1 : 0)
    }
}
