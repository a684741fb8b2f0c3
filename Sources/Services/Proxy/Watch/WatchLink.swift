import EtcdBase
import EtcdHTTP
import EtcdWire

/// What the callers with the same credentials share: one Watch stream to a member, the watches on it, and questions.
final class WatchLink {
    typealias ID = UInt64

    let id: ID
    /// What its requests say of the callers, and the same as text.
    let metadata: GRPCMetadata
    let identity: String
    var clients: [UInt64: WatchingClient] = [:]
    /// The clients for which cancellations are held back.
    var revokedClients: [UInt64] = []
    /// The compact revision that came with the last refusal or cancellation. Nil if the member does not tell, so that any revision may be compacted.
    var lastCompaction: Int64?
    var groups: [WatchKey: WatchGroup] = [:]
    /// That with the greatest revision of all headers that members have sent. The cluster is at least there.
    private(set) var header = Etcdserverpb.ResponseHeader()
    /// It is in `SharedWatches.restless`.
    var isRestless = false

    // The stream.
    var isOpen = false
    /// Running feeds by the number of their upstream watch.
    var feeds: [Int64: WatchFeed] = [:]
    var nextFeedID: Int64 = 1
    /// Feeds whose watch is to be created, and the numbers of those whose request was sent. Members answer in the order of the requests, except as long as they
    /// do not know the callers' token. So the first watch is created alone.
    var unsent = Queue<WatchFeed>()
    var uncreated = Queue<Int64>()
    var isProven = false
    /// Watchers that begin beyond the present revision, and the watch that asks a member whether the cluster was restored (`SharedWatches+Restore`).
    var aheadOfCluster: [ObjectIdentifier: SharedWatcher] = [:]
    var probeID: Int64?
    /// Progress answers are true. Members before 3.5.8 send them ahead of events (etcd #15220), and show it by answering also when there is no
    /// watch yet.
    var isProgressTrue = true

    // Questions: what the present revision is, and whether the callers may read the ranges.
    var unasked = Queue<WatchGroup>()
    var question: WatchQuestion?
    var lastQuestion: UInt64 = 0
    /// Set while the stream's member is behind `header`: when to ask whether the member only lags, or the cluster's revision has gone back.
    var revisionCheckAt: Instant?
    /// Shrinks when one range of several may not be read, so that the others get another answer.
    var rangesPerQuestion: Int

    // Progress of the whole stream.
    /// Clients whose progress requests have no answer yet.
    var progressClients: [WatchingClient] = []
    /// When the requests were sent that a member may still answer. It answers none while one of the watches lacks events.
    private var progressRequests = Queue<Instant>()
    /// Earlier requests.
    private var answeredRequests = 0
    var progressPause: Interval
    var progressAt = Instant(nanoseconds: .min)
    /// Running feeds that are not known to have caught up with the present.
    var catchingUpCount = 0
    /// The feeds are to learn how far they are.
    var wantsPositions = false

    // Time.
    /// How long the member's answers may currently be delayed. It is added to every patience.
    var delay: Interval = .zero
    /// The stream does not leave a slow member before this time.
    var staysUntil: Instant = .init(nanoseconds: .min)
    /// Since when no member has answered.
    private(set) var lostSince: Instant?
    private var retryPause: Interval
    private(set) var retryAt = Instant(nanoseconds: .min)
    private var lastLoss = Instant(nanoseconds: .min)

    init(_ id: ID, _ identity: String, _ metadata: GRPCMetadata, _ limits: SharedWatchLimits) {
        self.id = id
        self.identity = identity
        self.metadata = metadata
        rangesPerQuestion = limits.rangesPerQuestionMax
        retryPause = limits.retryPauseMin
        progressPause = limits.retryPauseMin
    }

    func group(_ key: WatchKey) -> WatchGroup {
        if let group = groups[key] { return group }
        let group = WatchGroup(key, self)
        groups[key] = group
        return group
    }

    func note(_ header: Etcdserverpb.ResponseHeader) { if header.revision > self.header.revision { self.header = header } }

    func beginStream() {
        unsent.removeAll()
        uncreated.removeAll()
        probeID = nil
        isProven = false
        isProgressTrue = true
        answeredRequests = 0
        progressRequests.removeAll()
    }

    /// A member that has a leader has answered.
    func noteMember() {
        lostSince = nil
        retryAt = Instant(nanoseconds: .min)
    }

    /// A member has not answered, or has no leader. Another one may, after a pause that grows with losses in short order.
    func noteLoss(since start: Instant, now: Instant, _ limits: SharedWatchLimits) {
        if now - lastLoss > limits.retryPauseMax + limits.retryPauseMax { retryPause = limits.retryPauseMin }
        lostSince = lostSince ?? start
        lastLoss = now
        retryAt = now + limits.jitter(retryPause)
        retryPause = min(retryPause + retryPause, limits.retryPauseMax)
    }

    func isLost(for patience: Interval, now: Instant) -> Bool { lostSince.map { now - $0 >= patience + delay } ?? false }

    // MARK: Progress

    /// Progress answers of the members are of use.
    var awaitsProgress: Bool { !progressClients.isEmpty || (catchingUpCount > 0 || wantsPositions) && isProgressTrue }

    var progressRequestCount: Int { answeredRequests + progressRequests.count }

    func noteProgressRequest(now: Instant) { progressRequests.append(now) }

    /// Forgets requests to which no answer will come any more.
    func dropProgressRequests(before instant: Instant) {
        while let first = progressRequests.first, first < instant {
            _ = progressRequests.popFirst()
            answeredRequests += 1
        }
    }

    /// The number of the first request that this answer may belong to.
    func noteProgressAnswer() -> Int {
        guard progressRequests.popFirst() != nil else { return answeredRequests - 1 }
        answeredRequests += 1
        return answeredRequests - 1
    }
}
