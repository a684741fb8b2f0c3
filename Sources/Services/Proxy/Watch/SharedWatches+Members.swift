import EtcdBase
import EtcdWire

/// The upstream side: feeds, the links' streams to members, and what comes on them.
///
/// A feed whose stream is lost goes on at any other member, after the last revision that it has. The new member may lag: then it sends nothing until
/// it has got there.
extension SharedWatches {
    // MARK: - Feeds

    mutating func openFeed(_ group: WatchGroup, from start: Int64, isPresent: Bool) -> WatchFeed {
        let feed = WatchFeed(group, from: start, isPresent: isPresent)
        if isPresent { group.main = feed } else { group.catchingUp.append(feed) }
        run(feed)
        return feed
    }

    /// Has the feed get events from members, from its position on.
    mutating func run(_ feed: WatchFeed) {
        let link = feed.group.link
        feed.isPaused = false
        feed.noteRequest(id: link.nextFeedID)
        link.nextFeedID += 1
        link.feeds[feed.id] = feed
        link.unsent.append(feed)
        if !feed.isPresent { link.catchingUpCount += 1 }
        feedCount += 1
        stir(link)
    }

    /// Ends the upstream watch. `isKnown`: the member still has it.
    mutating func stop(_ feed: WatchFeed, isKnown: Bool = true) {
        let link = feed.group.link
        guard link.feeds.removeValue(forKey: feed.id) != nil else { return }
        if !feed.isPresent { link.catchingUpCount -= 1 }
        feedCount -= 1
        if link.isOpen, feed.isSent, isKnown { cancel(feed.id, link) }
    }

    private mutating func cancel(_ id: Int64, _ link: WatchLink) { send(link, .cancelRequest(.with { $0.watchID = id })) }

    mutating func closeFeed(_ feed: WatchFeed, isKnown: Bool = true) {
        stop(feed, isKnown: isKnown)
        feed.isOver = true
        histories.dropAll(of: feed)
        let group = feed.group
        if group.main === feed { group.main = nil } else { group.catchingUp.removeAll { $0 === feed } }
    }

    /// Nobody can take more events now, and there is no room for them. Those who lag first get what the feed has.
    mutating func pause(_ feed: WatchFeed) {
        stop(feed)
        feed.isPaused = true
        feed.isPresent = false
        let group = feed.group
        guard group.main === feed else { return }
        group.main = nil
        group.catchingUp.append(feed)
    }

    /// The feed has come as far as `position`. If it began in the past, its watchers go over to the main feed, or it becomes that.
    mutating func settle(_ feed: WatchFeed, isPresent: Bool) {
        let group = feed.group
        guard !feed.isOver, !feed.isPaused, group.main !== feed else { return }
        guard let main = group.main else {
            guard isPresent else { return }
            group.link.catchingUpCount -= 1
            feed.isPresent = true
            group.catchingUp.removeAll { $0 === feed }
            group.main = feed
            return
        }
        guard feed.position >= main.floor else { return }
        let next = saturatingSum(feed.position, 1)
        while let watcher = feed.live.last {
            watcher.next = max(watcher.next, next)
            leaveFeed(watcher)
            attach(watcher)
        }
    }

    // MARK: - The stream of a link

    mutating func send(_ link: WatchLink, _ request: Etcdserverpb.WatchRequest.RequestUnion) {
        orders.add(.send(link.id, Etcdserverpb.WatchRequest.with { $0.requestUnion = request }.encoded()))
    }

    mutating func openStream(_ link: WatchLink) {
        link.isOpen = true
        link.beginStream()
        orders.add(.open(link.id, link.metadata))
        // Only a member whose progress answers are not to be trusted answers before there is a watch.
        send(link, .progressRequest(.init()))
        for feed in link.feeds.values.ordered(by: { $0.id < $1.id }) {
            link.unsent.append(feed)
            feed.noteRequest(id: feed.id)
        }
    }

    mutating func createWatches(_ link: WatchLink) {
        guard link.isOpen else { return }
        while link.uncreated.count < (link.isProven ? limits.unansweredCreatesMax : 1), let feed = link.unsent.popFirst() {
            guard link.feeds[feed.id] === feed, !feed.isSent else { continue }
            feed.isSent = true
            link.uncreated.append(feed.id)
            send(link, .createRequest(feed.group.key.request(id: feed.id, from: saturatingSum(feed.position, 1))))
        }
        probeForRestore(link)
    }

    /// The link's stream has ended.
    mutating func lost(_ id: WatchLink.ID, now: Instant) {
        guard let link = link(id), link.isOpen else { return }
        link.isOpen = false
        for feed in link.feeds.values { feed.noteRequest(id: feed.id) }
        link.noteLoss(since: now, now: now, limits)
        stir(link)
    }

    /// A member has sent a message on the link's stream. False: it makes no sense, and the stream should be ended.
    mutating func received(_ id: WatchLink.ID, _ message: Bytes) -> Bool {
        guard let link = link(id), link.isOpen else { return true }
        guard let response = try? MemberResponse(message) else { return false }
        link.note(response.header)
        if response.isCanceled, !response.cancelReason.isEmpty { link.lastCompaction = response.lastCompaction }
        guard !response.isCreated else { return created(response, link) }
        if response.watchID == -1, !response.isCanceled {
            progressed(link, response.header)
            return true
        }
        if response.watchID == link.probeID, response.isCanceled { endProbe(link, response) }
        // Events of a watch that was cancelled may still be on their way.
        guard let feed = link.feeds[response.watchID], feed.isCreated else { return true }
        if response.isCanceled {
            endWatchers(of: feed, response)
        } else if let events = response.events {
            deliver(events, response.header, of: feed)
        } else if response.header.revision >= feed.position {
            feed.note(progress: response.header.revision)
            announceProgress(feed, response.header)
            settle(feed, isPresent: true)
        }
        return true
    }

    private mutating func created(_ response: MemberResponse, _ link: WatchLink) -> Bool {
        guard let id = link.uncreated.popFirst() else { return false }
        stir(link)
        guard let feed = link.feeds[id] else {
            // It was cancelled meanwhile. A member that did not know the token yet may have dealt with that before.
            if !response.isCanceled { cancel(id, link) } else if id == link.probeID { endProbe(link, response) }
            return response.isCanceled || response.watchID == id
        }
        guard !response.isCanceled else {
            refused(feed, response)
            return true
        }
        guard response.watchID == id else { return false }
        if !link.isProven {
            link.isProven = true
            link.revisionCheckAt = response.header.revision < link.header.revision ? Instant(nanoseconds: .min) : nil
            link.noteMember()
        }
        feed.noteCreation(revision: response.header.revision, progressRequests: link.progressRequestCount)
        return true
    }

    /// A member refuses a watch for which the callers had the permission a moment or a connection ago.
    private mutating func refused(_ feed: WatchFeed, _ response: MemberResponse) {
        guard Self.needsNewLogin(response.cancelReason) else { return endWatchers(of: feed, response) }
        // The clients open other streams, with new tokens, and go on where they were.
        for client in feed.group.link.clients.values.ordered(by: { $0.id < $1.id }) { dismiss(client, response.cancelReason) }
    }

    /// The member has ended a watch, most often because the next revision was compacted. Passes that on to those who need the events that it does not deliver. The others get another feed.
    private mutating func endWatchers(of feed: WatchFeed, _ response: MemberResponse) {
        let watchers = feed.live
        // When a member revokes a watch, this field is the first revision that it has not sent.
        if !response.cancelReason.isEmpty, response.compactRevision > 0 { feed.note(progress: response.compactRevision - 1) }
        let next = saturatingSum(feed.position, 1)
        // Only a cluster that was restored rejects a start beyond what it has compacted.
        let endsAll = response.compactRevision == 0 || !response.cancelReason.isEmpty || next > response.compactRevision
        // Lagging watchers find another feed when it is their turn. A member keeps a compacted watch until it is cancelled.
        closeFeed(feed, isKnown: feed.isCreated && response.compactRevision > 0)
        for watcher in watchers {
            watcher.next = max(watcher.next, next)
            leaveFeed(watcher)
            if endsAll || watcher.next < response.compactRevision { end(watcher, as: response) } else { attach(watcher) }
        }
    }

    /// Passes a member's cancellation on.
    mutating func end(_ watcher: SharedWatcher, as response: MemberResponse) {
        guard !response.cancelReason.isEmpty else { return cancel(watcher, compactedAt: response.compactRevision, response.header) }
        detach(watcher)
        if !watcher.client.isClosed { revoke(watcher, reason: response.cancelReason) }
    }

    mutating func cancel(_ watcher: SharedWatcher, compactedAt revision: Int64, _ header: Etcdserverpb.ResponseHeader) {
        detach(watcher)
        guard !watcher.client.isClosed else { return }
        orders.respond(
            watcher.client.id,
            .with(watcher.id, header) {
                $0.canceled = true
                $0.compactRevision = revision
            })
    }

    // MARK: - Progress

    /// To be called every `positionInterval`.
    mutating func refreshPositions() {
        for link in links.values where !link.feeds.isEmpty && !link.wantsPositions {
            link.wantsPositions = true
            link.progressPause = limits.retryPauseMin
            link.progressAt = Instant(nanoseconds: .min)
            stir(link)
        }
    }

    mutating func askForProgress(_ link: WatchLink, _ now: Instant) {
        link.dropProgressRequests(before: now - limits.progressPatience - link.delay)
        guard link.isProven, link.awaitsProgress, link.progressAt <= now else { return }
        link.noteProgressRequest(now: now)
        send(link, .progressRequest(.init()))
        link.progressAt = now + max(link.progressPause, min(link.delay, limits.retryPauseMax))
        link.progressPause = min(link.progressPause + link.progressPause, limits.retryPauseMax)
    }

    /// All watches of the link's stream have got everything up to this revision.
    private mutating func progressed(_ link: WatchLink, _ header: Etcdserverpb.ResponseHeader) {
        guard link.isProven else { return link.isProgressTrue = false }
        let request = link.noteProgressAnswer()
        let waiting = link.progressClients
        link.progressClients = []
        for client in waiting where !client.isClosed {
            client.awaitsProgress = !client.isInStep(with: header.revision, by: request)
            if client.awaitsProgress { link.progressClients.append(client) } else { orders.respond(client.id, .with(-1, header)) }
        }
        link.wantsPositions = false
        guard link.isProgressTrue else { return }
        for feed in link.feeds.values.ordered(by: { $0.id < $1.id }) {
            guard feed.isCovered(by: request, header.revision), header.revision >= feed.position else { continue }
            feed.note(progress: header.revision)
            settle(feed, isPresent: true)
        }
    }

    /// Passes a notice on to watchers that asked for such. Those that begin later do not get it (etcd #20221).
    private mutating func announceProgress(_ feed: WatchFeed, _ header: Etcdserverpb.ResponseHeader) {
        for watcher in feed.live where watcher.wantsProgress && watcher.next <= saturatingSum(header.revision, 1) && hasRoom(watcher.client) {
            orders.respond(watcher.client.id, .with(watcher.id, header))
        }
    }
}
