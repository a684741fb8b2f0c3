import EtcdBase

/// A client's Watch stream.
final class WatchingClient {
    /// The number under which the owner of `SharedWatches` knows it.
    let id: UInt64
    let link: WatchLink
    /// It wants no stream without a leader.
    let needsLeader: Bool
    /// It creates its watches again when the stream ends, as etcd's Go client does.
    var resumes: Bool = false
    /// A change of users has cancelled one of its watches.
    var hasRevocation: Bool = false
    /// The reasons of the cancellations that are held back, by watch ID, and when the last one was noticed.
    var revoked: [Int64: String] = [:]
    var revokedAt: Instant?
    var isClosed = false
    /// A member has accepted its token since it opened the stream.
    var hasProvedLogin = false
    /// The id that the next watcher gets for which the client has chosen none.
    var nextWatchID: Int64 = 0
    var watchers: [Int64: SharedWatcher] = [:]
    /// Watchers to be created, in the order of their requests, which is that of the answers.
    var requested = Queue<SharedWatcher>()
    /// The length of their keys.
    var requestedBytes = 0
    /// What its watchers cost, and what of that the server has been told.
    var keptBytes = 0
    var toldBytes = 0
    var lagging: [SharedWatcher] = []
    /// The lagging watcher whose turn it is.
    var turn = 0
    /// It has yet to take what was sent.
    var isBlocked = false
    /// It is in `SharedWatches.ready`.
    var isReady = false
    /// Bytes that it got in that round.
    var roundBytes = 0
    var round: UInt64 = 0
    /// It has sent a progress request, and has no answer.
    var awaitsProgress = false

    init(_ id: UInt64, _ link: WatchLink, needsLeader: Bool) {
        self.id = id
        self.link = link
        self.needsLeader = needsLeader
    }

    /// nil: taken. Ids that the server chooses ascend, also after a watch has ended.
    func chooseID(_ wanted: Int64) -> Int64? {
        if wanted != 0 { return watchers[wanted] == nil ? wanted : nil }
        while watchers[nextWatchID] != nil { nextWatchID += 1 }
        nextWatchID += 1
        return nextWatchID - 1
    }

    /// All its watchers have got everything up to `revision`, as the answer to progress request `number` says.
    func isInStep(with revision: Int64, by number: Int) -> Bool {
        guard requested.isEmpty, lagging.isEmpty, revoked.isEmpty, !isBlocked else { return false }
        return watchers.values.allSatisfy { watcher in
            guard watcher.state == .live, let feed = watcher.feed else { return watcher.state == .ended }
            return feed.isCovered(by: number, revision) && feed.last <= revision && watcher.next <= saturatingSum(revision, 1)
        }
    }
}
