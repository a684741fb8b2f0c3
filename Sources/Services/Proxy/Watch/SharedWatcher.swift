import EtcdBase
import EtcdWire

/// One watch of a client.
final class SharedWatcher {
    enum State: UInt8 {
        /// The client has no answer to its create request yet.
        case requested
        /// Has got everything that its feed has received. Is in the feed's `live`.
        case live
        /// Needs events that its feed keeps, or another feed. Is in the client's `lagging`.
        case lagging
        /// A compaction has ended it. Its id stays in use until the client cancels it, as in etcd.
        case ended
    }

    let id: Int64
    let client: WatchingClient
    let group: WatchGroup
    /// As the client asked; 0: from now on.
    let start: Int64
    let wantsProgress: Bool
    let takesFragments: Bool
    /// Why the watch cannot be created.
    var refusal: String?

    var state = State.requested
    /// A member has answered the question that was asked for this watcher.
    var isAnswered = false
    /// The client has cancelled it before it was created.
    var isCancelled = false
    var feed: WatchFeed?
    /// In the list of its state.
    var place = 0
    /// The first revision that it needs. A live watcher has got all events of its feed, also beyond this.
    var next: Int64 = 0
    /// The revision at which its client would create the watch again: after its last event, or where the watch began.
    var resumesAt: Int64 = 0
    /// `resumesAt` is the revision before its first one, as etcd's Go client remembers it for a watch from the present that has had no event.
    var resumesEarly: Bool = false
    /// One of its feeds has had an event at that revision, or cannot tell.
    var mayRepeat: Bool = false

    init(_ id: Int64, _ client: WatchingClient, _ group: WatchGroup, _ request: borrowing Etcdserverpb.WatchCreateRequest, refusal: String?) {
        self.id = id
        self.client = client
        self.group = group
        start = request.startRevision
        wantsProgress = request.progressNotify
        takesFragments = request.fragment
        self.refusal = refusal
    }

    /// About the memory that it costs. A key that watchers share is counted for each of them.
    var cost: Int { 512 + group.key.byteCount }

    /// To be called before the watcher leaves its feed, and before its stream is ended.
    func noteEarlyEvent() { if resumesEarly, let feed, feed.last >= resumesAt { mayRepeat = true } }

    /// Takes a watcher out of the list in which it has its place. The last one takes that place.
    static func remove(_ watcher: SharedWatcher, from list: inout [SharedWatcher]) {
        precondition(list[watcher.place] === watcher, "a watcher knows its place")
        let last = list.removeLast()
        guard last !== watcher else { return }
        list[watcher.place] = last
        last.place = watcher.place
    }
}
