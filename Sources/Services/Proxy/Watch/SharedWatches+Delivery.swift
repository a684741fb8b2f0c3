import EtcdBase
import EtcdWire

/// Events on their way to clients.
///
/// A client that does not read costs no memory for its events: its watchers remember the next revision that they need, and get the rest later.
extension SharedWatches {
    func hasRoom(_ client: WatchingClient) -> Bool {
        !client.isBlocked && room > 0 && (client.round != round || client.roundBytes < limits.roundBytesMax)
    }

    mutating func deliver(_ events: EventRun, _ header: Etcdserverpb.ResponseHeader, of feed: WatchFeed) {
        var header: Etcdserverpb.ResponseHeader = header
        if events.mayBeCutOff { header.revision = events.last }
        // A member may send events again when a watch goes on there.
        guard let events = events.suffix(from: saturatingSum(feed.last, 1)) else { return }
        let batch = WatchFeed.Batch(header: header, events: events)
        histories.append(batch, to: feed)
        sharedEvents += max(0, feed.live.count - 1) * events.marks.count
        // From the end, because a watcher that falls back gives its place to the last one.
        var place = feed.live.count - 1
        while place >= 0 {
            let watcher = feed.live[place]
            if watcher.next <= events.last {
                if hasRoom(watcher.client) { send(batch, to: watcher) } else { fallBack(watcher, feed, from: events.first) }
            }
            place -= 1
        }
        if feed.live.isEmpty, feed.historyBytes > limits.feedHistoryBytesMax { pause(feed) }
        if !feed.isPaused { trim(feed, to: limits.feedHistoryBytesMax) }
        histories.trim(to: limits.historyBytesMax)
        settle(feed, isPresent: false)
    }

    mutating func trim(_ feed: WatchFeed, to bytesMax: Int) { while feed.historyBytes > bytesMax { histories.dropFirst(of: feed) } }

    private mutating func send(_ batch: WatchFeed.Batch, to watcher: SharedWatcher) {
        guard let events = batch.events.suffix(from: watcher.next) else { return }
        let client = watcher.client
        (watcher.resumesAt, watcher.resumesEarly, watcher.mayRepeat) = (saturatingSum(events.last, 1), false, false)
        var bytes = 0
        if watcher.takesFragments, events.marks.count >= 2, events.bytes.count + 64 >= limits.fragmentBytes {
            let fragments = events.fragments(bytesMax: limits.fragmentBytes)
            for (number, fragment) in fragments.enumerated() {
                let head = Etcdserverpb.WatchResponse.with(watcher.id, batch.header) { $0.fragment = number + 1 < fragments.count }
                bytes += orders.respond(client.id, head, events: fragment.bytes)
            }
        } else {
            bytes = orders.respond(client.id, watchID: watcher.id, batch.header, events: events.bytes)
        }
        if client.round != round {
            client.round = round
            client.roundBytes = 0
        }
        client.roundBytes += bytes
        room -= bytes
    }

    /// Begins a round: each client may get more again, and lagging watchers get what fits. To be called once in every turn.
    mutating func proceed() {
        round += 1
        let clients = ready
        ready = []
        for client in clients {
            client.isReady = false
            while !client.isClosed, !client.lagging.isEmpty, hasRoom(client) { serveNext(client) }
            if !client.isClosed { queue(client) }
        }
    }

    /// One batch for one watcher. The client's watchers take turns, so that a busy key does not keep the others waiting.
    private mutating func serveNext(_ client: WatchingClient) {
        if client.turn >= client.lagging.count { client.turn = 0 }
        let watcher = client.lagging[client.turn]
        guard let feed = watcher.feed, !feed.isOver, watcher.next > feed.floor else {
            leaveFeed(watcher)
            return attach(watcher)
        }
        let batch = feed.batch(from: watcher.next)
        send(batch, to: watcher)
        watcher.next = saturatingSum(batch.events.last, 1)
        if watcher.next > feed.last {
            catchUp(watcher, feed)
            settle(feed, isPresent: false)
        } else {
            client.turn += 1
        }
    }
}
