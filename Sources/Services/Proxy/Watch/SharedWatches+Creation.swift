import EtcdBase
import EtcdHTTP
import EtcdWire

/// How a watcher begins: a question to a member, the answer to the client, and a feed.
///
/// A member's watch from revision 0 begins at that member's present revision. Here the present is what a linearizable read finds after the request
/// has come, so that a client gets no event of a write that it has seen acknowledged before, whichever member its feed reads from.
extension SharedWatches {
    /// Asks on behalf of all watchers that have gathered on the link.
    mutating func ask(_ link: WatchLink, _ now: Instant) {
        var parts: [(group: WatchGroup, watchers: [SharedWatcher])] = []
        var bytes = 0
        while parts.count < link.rangesPerQuestion, let group = link.unasked.first {
            guard parts.isEmpty || bytes + group.key.byteCount <= limits.questionBytesMax else { break }
            _ = link.unasked.popFirst()
            let watchers = group.joining.filter { !$0.client.isClosed }
            group.joining = []
            guard !watchers.isEmpty else { continue }
            parts.append((group, watchers))
            bytes += group.key.byteCount
        }
        // A transaction without a range would be answered without a quorum.
        let isDoubted: Bool = link.revisionCheckAt.take() != nil
        if parts.isEmpty, isDoubted, let feed = link.feeds.values.min(by: { $0.id < $1.id }) { parts.append((feed.group, [])) }
        guard !parts.isEmpty else { return }
        link.lastQuestion += 1
        let question = WatchQuestion(number: link.lastQuestion, askedAt: now, revision: link.header.revision, parts: parts)
        link.question = question
        orders.add(.ask(link.id, link.metadata, question: question.number, question.request.encoded()))
    }

    /// The outcome of a question: the encoded TxnResponse, or why there is none.
    mutating func answered(_ id: WatchLink.ID, question number: UInt64, _ outcome: Result<Bytes, GRPCStatus>, now: Instant) {
        guard let link = link(id), let question = link.question, question.number == number else { return }
        link.question = nil
        stir(link)
        switch outcome {
        case .success(let message):
            guard let header = (try? Etcdserverpb.TxnResponse(decoding: message))?.header else {
                return postpone(question, link, "a member's answer to a transaction has no header", now)
            }
            guard header.revision >= question.revision else {
                // A read that began later sees no less, unless the cluster's data was replaced by older data.
                return endClients(of: link, "the cluster's revision went back from \(question.revision) to \(header.revision)") { _ in true }
            }
            link.note(header)
            link.noteMember()
            link.rangesPerQuestion = min(2 * link.rangesPerQuestion, limits.rangesPerQuestionMax)
            for (_, watchers) in question.parts { for watcher in watchers { watcher.client.hasProvedLogin = true } }
            resolve(question, refusal: nil)
        case .failure(let status) where Self.isRefusal(status):
            link.noteMember()
            let isForToken = status.code == GRPCCode.unauthenticated
            guard !isForToken, question.parts.count > 1 else {
                let refusal = "rpc error: code = \(GRPCCode.name(status.code)) desc = \(status.message)"
                return resolve(question, refusal: refusal, sparesProved: isForToken && link.isOpen && link.isProven)
            }
            // One range may be forbidden or too long and the others not, or the member accepts fewer in one request.
            link.rangesPerQuestion = question.parts.count / 2
            requeue(question, link)
        case .failure(let status): postpone(question, link, status.message, now)
        }
    }

    /// The caller may not have this watch, whichever member is asked.
    static func isRefusal(_ status: GRPCStatus) -> Bool {
        // This code also says that the request is too long, or that the member is busy.
        if status.code == GRPCCode.resourceExhausted { return status.message != GRPCError.requestTooManyRequests.text }
        return [GRPCCode.permissionDenied, GRPCCode.unauthenticated, GRPCCode.invalidArgument].contains(status.code)
    }

    private mutating func postpone(_ question: WatchQuestion, _ link: WatchLink, _ reason: String, _ now: Instant) {
        // If no watcher waits for the answer, the failure is no reason to end watches that a slow member still serves.
        let isOnlyRevisionCheck: Bool = question.parts.allSatisfy(\.watchers.isEmpty)
        guard !isOnlyRevisionCheck else { return link.revisionCheckAt = now + limits.jitter(limits.retryPauseMax) }
        link.noteLoss(since: question.askedAt, now: now, limits)
        requeue(question, link)
        guard link.isLost(for: limits.answerPatience, now: now) else { return }
        endClients(of: link, reason) { !$0.requested.isEmpty }
    }

    private mutating func requeue(_ question: WatchQuestion, _ link: WatchLink) {
        for (group, watchers) in question.parts {
            if group.joining.isEmpty { link.unasked.append(group) }
            group.joining = watchers + group.joining
        }
    }

    /// `sparesProved`: the token has expired, and the link's stream is still its user's. Clients that came while the token was valid go on as they
    /// would at a member, which checks the permission when it gets their feed. Their present is the revision that came with the refusal.
    private mutating func resolve(_ question: WatchQuestion, refusal: String?, sparesProved: Bool = false) {
        for (_, watchers) in question.parts {
            for watcher in watchers {
                watcher.isAnswered = true
                if !(sparesProved && watcher.client.hasProvedLogin) { watcher.refusal = refusal ?? watcher.refusal }
            }
        }
        for (_, watchers) in question.parts { for watcher in watchers { answerRequests(of: watcher.client) } }
    }

    /// Answers create requests in the order in which they came: clients find out by this order which answer is whose.
    private mutating func answerRequests(of client: WatchingClient) {
        while !client.isClosed, let watcher = client.requested.first, watcher.isAnswered {
            _ = client.requested.popFirst()
            client.requestedBytes -= watcher.group.key.byteCount
            answerRequest(watcher)
        }
    }

    private mutating func answerRequest(_ watcher: SharedWatcher) {
        let client = watcher.client
        let header = client.link.header
        if let refusal = watcher.refusal {
            if client.watchers[watcher.id] === watcher { client.watchers[watcher.id] = nil }
            leave(watcher)
            orders.respond(
                client.id,
                .with(-1, header) {
                    $0.created = true
                    $0.canceled = true
                    $0.cancelReason = refusal
                })
            // As at a member: python-etcd3 ignores a refusal, and would wait silently on a stream without watches.
            let isRefusedAgain: Bool = client.hasRevocation && client.watchers.values.allSatisfy { $0.state == .ended }
            if isRefusedAgain { dismiss(client, Etcdserverpb.WatchResponse.endOfStream(revokedFor: refusal)) }
            return
        }
        orders.respond(client.id, .with(watcher.id, header) { $0.created = true })
        guard !watcher.isCancelled else {
            leave(watcher)
            orders.respond(client.id, .with(watcher.id, header) { $0.canceled = true })
            return
        }
        watcher.next = watcher.start == 0 ? saturatingSum(header.revision, 1) : watcher.start
        watcher.resumesAt = watcher.start == 0 ? header.revision : watcher.start
        watcher.resumesEarly = watcher.start == 0
        watcherCount += 1
        // A stream with a token is ended whenever members forget the token. The feed then has to know whether its client would repeat an event.
        attach(watcher, readsOneMore: watcher.resumesEarly && client.resumes && client.link.metadata["token"] != nil && header.revision > 0)
        checkForLostHistory(watcher, header)
    }

    // MARK: - Feeds

    /// Gives a watcher a feed that has, or will have, everything from `next` on. `readsOneMore`: a new feed begins one revision earlier.
    mutating func attach(_ watcher: SharedWatcher, readsOneMore: Bool = false) {
        let group = watcher.group
        let present = saturatingSum(group.link.header.revision, 1)
        // A watcher from a future revision shares the feed of the present, and gets nothing before its time.
        let isPresent = watcher.next >= present
        let feed =
            group.feed(from: watcher.next, isPresent: isPresent, aheadMax: limits.revisionsAheadMax)
            ?? openFeed(group, from: min(watcher.next, present) - (readsOneMore ? 1 : 0), isPresent: isPresent)
        watcher.feed = feed
        if watcher.next > feed.last { enliven(watcher, feed) } else { setBack(watcher, feed) }
    }

    /// A watcher without a place in a list becomes live.
    private mutating func enliven(_ watcher: SharedWatcher, _ feed: WatchFeed) {
        watcher.state = .live
        watcher.place = feed.live.count
        feed.live.append(watcher)
        guard feed.isPaused else { return }
        // Room for what comes now, or it would be paused at once.
        trim(feed, to: limits.feedHistoryBytesMax / 2)
        run(feed)
    }

    /// A watcher without a place in a list begins to lag.
    private mutating func setBack(_ watcher: SharedWatcher, _ feed: WatchFeed) {
        let client = watcher.client
        watcher.state = .lagging
        watcher.place = client.lagging.count
        client.lagging.append(watcher)
        feed.laggingCount += 1
        queue(client)
    }

    /// Takes a watcher out of the list of its state.
    private mutating func unlist(_ watcher: SharedWatcher) {
        guard let feed = watcher.feed else { return }
        switch watcher.state {
        case .live: SharedWatcher.remove(watcher, from: &feed.live)
        case .lagging:
            SharedWatcher.remove(watcher, from: &watcher.client.lagging)
            feed.laggingCount -= 1
        case .requested, .ended: break
        }
    }

    /// A live watcher's client takes no more: from `revision` on it gets the events later.
    mutating func fallBack(_ watcher: SharedWatcher, _ feed: WatchFeed, from revision: Int64) {
        unlist(watcher)
        watcher.next = max(watcher.next, revision)
        setBack(watcher, feed)
    }

    /// A lagging watcher has got all that its feed has.
    mutating func catchUp(_ watcher: SharedWatcher, _ feed: WatchFeed) {
        unlist(watcher)
        enliven(watcher, feed)
    }

    /// Takes a watcher from its feed, which ends with its last watcher.
    mutating func leaveFeed(_ watcher: SharedWatcher) {
        guard let feed = watcher.feed else { return }
        watcher.noteEarlyEvent()
        unlist(watcher)
        watcher.feed = nil
        if feed.isUnused, !feed.isOver { closeFeed(feed) }
    }

    /// The watcher is over.
    mutating func detach(_ watcher: SharedWatcher) {
        guard watcher.state == .live || watcher.state == .lagging else { return }
        leaveFeed(watcher)
        watcher.state = .ended
        watcherCount -= 1
        leave(watcher)
    }

    mutating func leave(_ watcher: SharedWatcher) {
        let group = watcher.group
        group.link.aheadOfCluster[ObjectIdentifier(watcher)] = nil
        watcher.client.keptBytes -= watcher.cost
        group.watcherCount -= 1
        guard group.watcherCount == 0 else { return }
        assert(group.main == nil && group.catchingUp.isEmpty, "feeds end with their last watcher")
        if group.link.groups[group.key] === group { group.link.groups[group.key] = nil }
    }
}
