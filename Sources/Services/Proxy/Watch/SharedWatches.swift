import EtcdBase
import EtcdHTTP
import EtcdWire

/// All watches that clients have at this proxy, and the few watches at members that serve them.
///
/// Decides which upstream watches there are, what each client gets, and where a watch goes on after a member is lost. Does no input or output
/// and reads no clock: its owner, `WatchRelay`, carries out `orders`. Each watcher has the guarantees of a member's watch: ordered, unique,
/// reliable, atomic, resumable, bookmarkable.
///
/// ```
///   create request ──▶ requested ──a question is answered──▶ live ◀──────────────┐
///                        (what revision is it now?            │ the client does  │ it has got the rest
///                         may the caller read this?)          ▼ not read         │
///                                                          lagging ──────────────┘
///                                                                  from its feed's history, or from another feed
/// ```
/// Watchers with equal keys, options and credentials form a `WatchGroup`. One feed, which is one upstream watch, serves all of them that are up to
/// date. A watcher from the past has a feed that begins there, until that has caught up.
struct SharedWatches: ~Copyable {
    let limits: SharedWatchLimits
    var orders = WatchOrders()
    /// How much all clients together may get until the owner sets it again.
    var room = Int.max

    private(set) var clients: [UInt64: WatchingClient] = [:]
    private(set) var links: [WatchLink.ID: WatchLink] = [:]
    private var linkIDs: [String: WatchLink.ID] = [:]
    private var lastLinkID: WatchLink.ID = 0
    /// Links for which `tend` has something to do.
    private(set) var restless: [WatchLink] = []
    /// Clients whose lagging watchers can get more.
    var ready: [WatchingClient] = []
    var round: UInt64 = 0
    var histories = FeedHistories()

    // For metrics.
    /// Watchers that were created and have not ended.
    var watcherCount = 0
    /// Upstream watches.
    var feedCount = 0
    /// Events that no member had to send because a feed has several watchers.
    var sharedEvents = 0

    init(_ limits: SharedWatchLimits = SharedWatchLimits()) { self.limits = limits }

    /// There is something to do before anything else happens: `tend` is to be called again soon.
    var isRestless: Bool { !restless.isEmpty }
    /// Lagging watchers can get more in the next round.
    var hasWork: Bool { !ready.isEmpty }

    // MARK: - Clients

    /// A client has opened a Watch stream. `metadata` goes to the members; callers with the same fields share their watches.
    mutating func open(_ id: UInt64, _ metadata: GRPCMetadata, needsLeader: Bool, now: Instant) {
        let link = link(for: metadata)
        let client = WatchingClient(id, link, needsLeader: needsLeader)
        clients[id] = client
        link.clients[id] = client
        if needsLeader, link.isLost(for: limits.leaderPatience, now: now) { end(client, GRPCError.noLeader.text) }
    }

    private mutating func link(for metadata: GRPCMetadata) -> WatchLink {
        let identity = metadata.fields.map { "\($0.name)\n\($0.value)\n" }.joined()
        if let id = linkIDs[identity], let link = links[id] { return link }
        lastLinkID += 1
        let link = WatchLink(lastLinkID, identity, metadata, limits)
        links[link.id] = link
        linkIDs[identity] = link.id
        return link
    }

    /// The stream has ended. Nothing more is sent to it.
    mutating func close(_ id: UInt64) {
        guard let client = clients.removeValue(forKey: id) else { return }
        let link = client.link
        client.isClosed = true
        link.clients[id] = nil
        while let watcher = client.requested.popFirst() { leave(watcher) }
        for watcher in client.watchers.values { detach(watcher) }
        client.watchers = [:]
        if client.awaitsProgress { link.progressClients.removeAll { $0 === client } }
        guard link.clients.isEmpty else { return }
        while let group = link.unasked.popFirst() { group.joining = [] }
        assert(link.groups.isEmpty && link.feeds.isEmpty, "groups and feeds go with their last watcher")
        links[link.id] = nil
        linkIDs[link.identity] = nil
        orders.add(.close(link.id))
    }

    /// Ends a client's stream, so that it opens another one.
    mutating func end(_ client: WatchingClient, _ message: String) {
        orders.end(client.id, code: GRPCCode.unavailable, message)
        close(client.id)
    }

    mutating func endAll(_ message: String) { for client in clients.values.ordered(by: { $0.id < $1.id }) { end(client, message) } }

    /// Whether the client has yet to take what was sent. Its watchers get nothing meanwhile, and miss nothing.
    mutating func setBlocked(_ id: UInt64, _ isBlocked: Bool) {
        guard let client = clients[id] else { return }
        client.isBlocked = isBlocked
        queue(client)
    }

    mutating func queue(_ client: WatchingClient) {
        guard !client.isReady, !client.isBlocked, !client.lagging.isEmpty else { return }
        client.isReady = true
        ready.append(client)
    }

    // MARK: - Requests

    mutating func receive(_ request: borrowing Etcdserverpb.WatchRequest, from id: UInt64) {
        guard let client = clients[id] else { return }
        switch request.requestUnion {
        case .createRequest(let create): add(create, client)
        case .cancelRequest(let cancel): self.cancel(cancel.watchID, client)
        case .progressRequest: requestProgress(client)
        case nil: break
        }
    }

    /// The texts are those of members (errors.tsv, "watch-cancel-reason").
    private mutating func add(_ request: Etcdserverpb.WatchCreateRequest, _ client: WatchingClient) {
        let link = client.link
        let key = WatchKey(request)
        var refusal: String?
        var id: Int64 = -1
        if request.startRevision < 0 {
            refusal = GRPCError.compacted.text
        } else if key == nil {
            refusal = "mvcc: watcher range is empty"
        } else if let chosen = client.chooseID(request.watchID) {
            id = chosen
        } else {
            refusal = "mvcc: duplicate watch ID provided on the WatchStream"
        }
        let group = link.group(key ?? WatchKey(key: request.key))
        let watcher = SharedWatcher(id, client, group, request, refusal: refusal)
        group.watcherCount += 1
        client.keptBytes += watcher.cost
        if refusal == nil { client.watchers[id] = watcher }
        client.requested.append(watcher)
        client.requestedBytes += group.key.byteCount
        if group.joining.isEmpty { link.unasked.append(group) }
        group.joining.append(watcher)
        stir(link)
        guard client.requestedBytes > limits.requestedBytesMax else { return }
        end(client, "too many watches wait to be created")
    }

    private mutating func cancel(_ id: Int64, _ client: WatchingClient) {
        guard let watcher = client.watchers.removeValue(forKey: id) else { return }
        client.revoked[id] = nil
        // Its creation is confirmed first.
        guard watcher.state != .requested else { return watcher.isCancelled = true }
        detach(watcher)
        orders.respond(client.id, .with(id, client.link.header) { $0.canceled = true })
    }

    private mutating func requestProgress(_ client: WatchingClient) {
        guard !client.watchers.isEmpty else { return }
        let link = client.link
        if !client.awaitsProgress { link.progressClients.append(client) }
        client.awaitsProgress = true
        link.progressPause = limits.retryPauseMin
        link.progressAt = Instant(nanoseconds: .min)
        stir(link)
    }

    // MARK: - Links

    func link(_ id: WatchLink.ID) -> WatchLink? { links[id] }

    /// `tend` has to look at the link.
    mutating func stir(_ link: WatchLink) {
        guard !link.isRestless else { return }
        link.isRestless = true
        restless.append(link)
    }

    /// Sends to members what has gathered in this turn, and does what is due. To be called at the end of each turn, and every few milliseconds as
    /// long as `isRestless`.
    mutating func tend(_ now: Instant) {
        let stirred = restless
        restless = []
        for link in stirred {
            link.isRestless = false
            guard links[link.id] != nil else { continue }
            tend(link, now)
        }
    }

    private mutating func tend(_ link: WatchLink, _ now: Instant) {
        settleRevocations(link, now)
        guard links[link.id] != nil else { return }
        if link.feeds.isEmpty, link.question == nil, link.unasked.isEmpty { link.noteMember() }
        if link.isLost(for: limits.leaderPatience, now: now) {
            endClients(of: link, GRPCError.noLeader.text) { $0.needsLeader }
            guard links[link.id] != nil else { return }
        }
        if !link.isOpen, !link.feeds.isEmpty, link.retryAt <= now { openStream(link) }
        createWatches(link)
        let isCheckDue: Bool = link.revisionCheckAt.map { $0 <= now } ?? false
        if link.question == nil, !link.unasked.isEmpty || isCheckDue, link.retryAt <= now { ask(link, now) }
        askForProgress(link, now)
        if link.lostSince != nil || link.awaitsProgress || link.revisionCheckAt != nil || !link.revokedClients.isEmpty { stir(link) }
    }

    mutating func endClients(of link: WatchLink, _ message: String, where isMeant: (WatchingClient) -> Bool) {
        for client in link.clients.values.ordered(by: { $0.id < $1.id }) where isMeant(client) { end(client, message) }
    }
}
