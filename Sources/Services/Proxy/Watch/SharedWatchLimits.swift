import EtcdBase
import EtcdSystem

/// Every bound and interval of shared watches, in one value (CONTRIBUTING H15).
struct SharedWatchLimits: Sendable {
    /// Responses that one client stream gets in one round. The rest follows when other clients have had theirs.
    var roundBytesMax = 512 << 10
    /// Events that a feed keeps for watchers that lag or begin in the near past, and those of all feeds together.
    var feedHistoryBytesMax = 4 << 20
    var historyBytesMax = 64 << 20
    /// A response of at least this size is split for watchers that asked for fragments (limits.tsv, "fragment threshold").
    var fragmentBytes = 1_572_864 + 524_288
    /// A longer response of a member is kept only if the memory has room for it. Otherwise the proxy keeps the whole revisions within this size.
    var responseBytesGuaranteed: Int = 4 << 20
    /// Ranges that one question asks for. A member accepts 128 operations in a transaction.
    var rangesPerQuestionMax = 100
    /// Their keys, if there are several. A member accepts requests of 1.5 MiB.
    var questionBytesMax = 256 << 10
    /// Keys of the create requests of one stream that wait for an answer.
    var requestedBytesMax = 16 << 20
    /// A watcher from the past joins a feed that has at most so many revisions to go until there.
    var revisionsAheadMax: Int64 = 10_000
    /// Create requests that wait for a member's answer on one stream.
    var unansweredCreatesMax = 256

    /// Pauses between attempts to reach a member, growing from the first to the second.
    var retryPauseMin = Interval.milliseconds(20)
    var retryPauseMax = Interval.seconds(1)
    /// Spreads such a pause. The owner makes that random; the default keeps tests repeatable.
    var jitter: @Sendable (Interval) -> Interval = { $0 }
    /// Without a member that has a leader for so long, the streams of clients that want one end.
    var leaderPatience = Interval.seconds(3)
    /// Without any answer for so long, the streams of clients end whose create requests wait.
    var answerPatience = Interval.seconds(5)
    /// When a question has made no progress for this time, another member is asked.
    var questionTimeout = Interval.seconds(2)
    /// How many members may have the same question. Each gets twice the time of the one before.
    var questionCopiesMax: Int = 3
    /// A member that has not answered a progress request for so long will not: one of its watches lacked events.
    var progressPatience = Interval.seconds(5)
    /// How long to wait for the further cancellations that one change of users may cause.
    var revocationPatience: Interval = .milliseconds(200)
    /// How often a stream may leave a slow member. If all members share one link, a move gains nothing and repeats the queued events.
    var moveInterval: Interval = .seconds(60)
    /// How often the feeds learn how far they are. After the loss of a member they go on there, and must not need what was compacted meanwhile.
    var positionInterval = Interval.seconds(30)

    init() {}

    init(_ memory: MemoryLimit) {
        historyBytesMax = memory.bound(historyBytesMax, part: 16, atLeast: feedHistoryBytesMax)
        requestedBytesMax = memory.bound(requestedBytesMax, part: 64, atLeast: fragmentBytes)
    }
}
