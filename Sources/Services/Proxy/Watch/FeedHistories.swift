import EtcdBase

/// Bounds what all feeds keep together: the events that came first are dropped first.
struct FeedHistories {
    private var batches = Queue<(feed: WatchFeed, number: Int)>()
    /// Those that their feeds still have.
    private var keptCount = 0
    private(set) var bytes = 0

    mutating func append(_ batch: WatchFeed.Batch, to feed: WatchFeed) {
        feed.append(batch)
        batches.append((feed, feed.firstNumber + feed.history.count - 1))
        bytes += WatchFeed.bytes(of: batch)
        keptCount += 1
        // Entries of batches that are gone must not pile up.
        if batches.count > 2 * keptCount + 64 { batches.removeAll { $0.feed.isOver || $0.number < $0.feed.firstNumber } }
    }

    mutating func dropFirst(of feed: WatchFeed) {
        keptCount -= 1
        bytes -= feed.dropFirst()
    }

    mutating func dropAll(of feed: WatchFeed) {
        keptCount -= feed.history.count
        bytes -= feed.dropHistory()
    }

    mutating func trim(to bytesMax: Int) {
        while bytes > bytesMax, let (feed, number) = batches.popFirst() {
            if !feed.isOver, number == feed.firstNumber { dropFirst(of: feed) }
        }
        assert(bytes >= 0 && keptCount >= 0)
    }
}
