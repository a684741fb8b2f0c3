import EtcdBase

/// Moves watchers between their states and the lists of these states.
extension WatchHub {
    /// Sets the state of a watcher that has none, according to its next revision.
    mutating func place(_ watcher: UInt32) {
        let next = watchers[Int(watcher)].next
        if next > published + 1 {
            watchers[Int(watcher)].state = .waiting
            waiting.set(watcher, rank: next)
            streams[Int(watchers[Int(watcher)].stream)].waitingCount += 1
        } else if next == published + 1 {
            becomeLive(watcher)
        } else {
            becomeUnsynced(watcher)
        }
    }

    /// Makes waiting watchers live when their first revision is the next one.
    mutating func admitWaiting() {
        while let (next, watcher) = waiting.first, next <= published + 1 {
            leaveState(watcher)
            place(watcher)
        }
    }

    /// A live watcher becomes unsynced, and gets the events from `next` on from the history.
    mutating func leaveLive(_ watcher: UInt32, next: Int64) {
        leaveState(watcher)
        watchers[Int(watcher)].next = next
        becomeUnsynced(watcher)
    }

    /// Cancels a watcher whose next revision was compacted, and sends it the first revision that is available (etcd #17529).
    mutating func cancelCompacted(_ watcher: UInt32, _ compactRevision: Int64, into outputs: inout WatchOutputs) {
        leaveState(watcher)
        watchers[Int(watcher)].state = .compacted
        let record = watchers[Int(watcher)]
        let head = WatchOutputs.Head(watchID: record.id, revision: 0, canceled: true, compactRevision: compactRevision)
        send(record.stream, head, into: &outputs)
    }

    mutating func leaveState(_ watcher: UInt32) {
        let record = watchers[Int(watcher)]
        let stream = Int(record.stream)
        switch record.state {
        case .unused, .compacted: return
        case .waiting:
            waiting.remove(watcher)
            streams[stream].waitingCount -= 1
        case .live:
            if record.previousInState == Self.none {
                selectors.records[Int(record.selector)].firstLive = record.nextInState
            } else {
                watchers[Int(record.previousInState)].nextInState = record.nextInState
            }
            if record.nextInState != Self.none { watchers[Int(record.nextInState)].previousInState = record.previousInState }
        case .unsynced:
            unlinkUnsynced(watcher)
            streams[stream].unsyncedCount -= 1
            slowWatcherCount -= 1
            watchClients.update(streams[stream].client) { $0.slowWatches -= 1 }
        }
        watchers[Int(watcher)].state = .unused
        watchers[Int(watcher)].nextInState = Self.none
        watchers[Int(watcher)].previousInState = Self.none
    }

    private mutating func becomeLive(_ watcher: UInt32) {
        let selector = Int(watchers[Int(watcher)].selector)
        let first = selectors.records[selector].firstLive
        watchers[Int(watcher)].state = .live
        watchers[Int(watcher)].nextInState = first
        if first != Self.none { watchers[Int(first)].previousInState = watcher }
        selectors.records[selector].firstLive = watcher
    }

    private mutating func becomeUnsynced(_ watcher: UInt32) {
        let stream = watchers[Int(watcher)].stream
        watchers[Int(watcher)].state = .unsynced
        linkUnsynced(watcher)
        streams[Int(stream)].unsyncedCount += 1
        slowWatcherCount += 1
        watchClients.update(streams[Int(stream)].client) { $0.slowWatches += 1 }
        queue(stream)
    }

    /// Appends the watcher to its stream's list.
    mutating func linkUnsynced(_ watcher: UInt32) {
        let stream = Int(watchers[Int(watcher)].stream)
        let last = streams[stream].lastUnsynced
        watchers[Int(watcher)].previousInState = last
        watchers[Int(watcher)].nextInState = Self.none
        if last == Self.none { streams[stream].firstUnsynced = watcher } else { watchers[Int(last)].nextInState = watcher }
        streams[stream].lastUnsynced = watcher
    }

    mutating func unlinkUnsynced(_ watcher: UInt32) {
        let record = watchers[Int(watcher)]
        let stream = Int(record.stream)
        if record.previousInState == Self.none {
            streams[stream].firstUnsynced = record.nextInState
        } else {
            watchers[Int(record.previousInState)].nextInState = record.nextInState
        }
        if record.nextInState == Self.none {
            streams[stream].lastUnsynced = record.previousInState
        } else {
            watchers[Int(record.nextInState)].previousInState = record.previousInState
        }
    }

    /// Queues the stream for a slice, if it has unsynced watchers and is not blocked.
    mutating func queue(_ stream: UInt32) {
        let record = streams[Int(stream)]
        guard !record.isQueued, !record.isBlocked, record.unsyncedCount > 0 else { return }
        streams[Int(stream)].isQueued = true
        ready.append(stream)
    }

    /// Takes the next stream that needs a slice out of the queue.
    mutating func nextReady() -> UInt32? {
        while let stream = ready.popFirst() {
            precondition(streams[Int(stream)].isQueued, "a stream is queued twice")
            streams[Int(stream)].isQueued = false
            if !streams[Int(stream)].isBlocked, streams[Int(stream)].unsyncedCount > 0 { return stream }
        }
        return nil
    }
}
