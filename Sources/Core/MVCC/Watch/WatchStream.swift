import EtcdBase

/// One gRPC Watch stream.
struct WatchStream {
    /// Nil if the slot is free.
    var id: WatchStreamID?
    /// The first watch id that the server tries if the client leaves the choice to it.
    var nextID: Int64 = 0
    var firstWatcher = WatchHub.none
    /// A list of unsynced watchers. The one that has waited longest is first.
    var firstUnsynced = WatchHub.none
    var lastUnsynced = WatchHub.none
    var watcherCount: Int32 = 0
    var unsyncedCount: Int32 = 0
    var waitingCount: Int32 = 0
    var progressCount: Int32 = 0
    /// Events among what is `outstanding`, about.
    var pendingEvents: Int32 = 0
    /// What its watchers cost.
    var keptBytes = 0
    /// Its client's slot in `WatchClients`.
    var client: UInt32 = 0
    /// Its place in `WatchOutputs.recipients`, if that names this stream.
    var recipient: UInt32 = 0
    /// Bytes that were handed over and not yet sent.
    var outstanding = 0
    /// `outstanding` has exceeded the limit, and has not fallen to half of it since.
    var isBlocked = false
    /// The next progress round is for all its watchers, not only for those without recent events.
    var isNotifiedWhole = false
    /// Set while the slot's number is in `WatchHub.ready`, also after the stream has ended.
    var isQueued = false
}

extension WatchHub {
    /// The memory of a watcher and of a stream, without selectors.
    package static var watcherBytes: Int { MemoryLayout<Watcher>.stride }
    package static var streamBytes: Int { MemoryLayout<WatchStream>.stride }

    /// About what the watchers of a stream cost, with their keys. Keys that watchers share are counted for each of them.
    package func keptBytes(_ id: WatchStreamID) -> Int {
        guard let slot = slot(id) else { return 0 }
        return streams[Int(slot)].keptBytes
    }

    /// With its selector and its places in tables.
    private static var bytesBesideKeys: Int { 256 }

    func cost(of watcher: Watcher) -> Int {
        let selector = selectors.records[Int(watcher.selector)]
        return Self.bytesBesideKeys + selector.key.count + selector.end.count
    }
}
