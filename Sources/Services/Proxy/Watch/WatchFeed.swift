import EtcdBase
import EtcdWire

/// One upstream watch, which any number of watchers share, and its last events.
///
/// Knows how far it is, so that it can go on at another member without a gap and without a repetition:
/// ```
///          floor               last          position
///    ────────┼───────────────────┼───────────────┼──────────▶ revisions
///    dropped │ events in history │ there is none │ to come
/// ```
final class WatchFeed {
    struct Batch {
        var header: Etcdserverpb.ResponseHeader
        var events: EventRun
    }

    let group: WatchGroup
    /// The number of its upstream watch. Each has another one, so that late events of the last are not taken for those of the next.
    var id: Int64 = 0
    var live: [SharedWatcher] = []
    /// Watchers that need events of `history`.
    var laggingCount = 0

    /// The request for the upstream watch was sent, and confirmed.
    var isSent = false
    private(set) var isCreated = false
    /// What the link had seen then: the member's revision, and the number of progress requests.
    private var createdAt: (revision: Int64, request: Int) = (0, 0)
    /// It has caught up with the present at least once.
    var isPresent: Bool
    /// There is no upstream watch: no watcher needs more than the history has.
    var isPaused = false
    /// Ended for good. Watchers that lag find another feed when it is their turn.
    var isOver = false

    private(set) var history = Queue<Batch>()
    private(set) var historyBytes = 0
    /// Of the first batch in `history`; counts all batches that there were.
    private(set) var firstNumber = 0
    private(set) var floor: Int64
    /// Of the last event.
    private(set) var last: Int64
    /// A member has confirmed that there are no more events up to here.
    private var progress: Int64

    /// It begins at revision `start`.
    init(_ group: WatchGroup, from start: Int64, isPresent: Bool) {
        self.group = group
        self.isPresent = isPresent
        floor = start - 1
        last = start - 1
        progress = start - 1
    }

    /// All events up to this revision have been received.
    var position: Int64 { max(last, progress) }
    var isUnused: Bool { live.isEmpty && laggingCount == 0 }

    func noteRequest(id: Int64) {
        self.id = id
        isSent = false
        isCreated = false
    }

    func noteCreation(revision: Int64, progressRequests: Int) {
        isCreated = true
        createdAt = (revision, progressRequests)
    }

    /// Whether an answer to progress request `number` with this revision speaks for this watch too. A Go member may send an answer after the
    /// confirmation of a watch that it has created later.
    func isCovered(by number: Int, _ revision: Int64) -> Bool { isCreated && (revision > createdAt.revision || number >= createdAt.request) }

    func note(progress revision: Int64) { progress = max(progress, revision) }

    /// Memory that a batch keeps: the message, and a little for its description.
    static func bytes(of batch: Batch) -> Int { batch.events.bytes.count + 24 * batch.events.marks.count + 128 }

    func append(_ batch: Batch) {
        precondition(batch.events.first > last, "events come in the order of their revisions")
        history.append(batch)
        historyBytes += Self.bytes(of: batch)
        last = batch.events.last
    }

    /// Forgets the oldest events. Returns the bytes that this frees.
    func dropFirst() -> Int {
        guard let batch = history.popFirst() else { preconditionFailure("the history is empty") }
        let bytes = Self.bytes(of: batch)
        historyBytes -= bytes
        floor = batch.events.last
        firstNumber += 1
        return bytes
    }

    func dropHistory() -> Int {
        let bytes = historyBytes
        history.removeAll()
        historyBytes = 0
        floor = last
        return bytes
    }

    /// The first batch with events from `revision` on. Requires floor < revision ≤ last.
    func batch(from revision: Int64) -> Batch {
        var low = 0
        var high = history.count - 1
        while low < high {
            let middle = (low + high) / 2
            if history[middle].events.last < revision { low = middle + 1 } else { high = middle }
        }
        return history[low]
    }
}
