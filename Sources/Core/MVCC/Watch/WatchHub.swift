import EtcdBase
import EtcdWire

/// All watchers of a member.
///
/// Decides which events a watcher gets, when, and in which response. Its owner, the replica, passes outputs to the client loops, reports
/// what these have sent, checks permissions, and closes streams. The rules are etcd's guarantees for watches (ordered, unique, reliable,
/// atomic, resumable, bookmarkable) and its error texts.
///
/// A watcher is in one of three states:
/// ```
///   create ──start > published + 1──▶ waiting ──revision published──▶ live
///      ├─────start = now ──────────────────────────────────────────▶ live ──its stream is full──▶ unsynced
///      └─────start ≤ published ──▶ unsynced ──read from the history up to `published`──▶ live
///                                      └──compaction went past it──▶ cancelled with compact_revision
/// ```
/// A live watcher has got all events up to `published`. An unsynced one has only the next revision that it needs, so that no events are
/// queued for a slow client: at most `streamBytesMax` and one response.
package struct WatchHub: ~Copyable {
    static let none = UInt32.max

    /// For the headers of all responses. The owner updates the term.
    package var stamp: ResponseStamp
    package let limits: WatchLimits
    /// The last revision whose events were delivered to live watchers.
    package internal(set) var published: Int64

    var streams: [WatchStream] = []
    private var freeStreams: [UInt32] = []
    private var streamSlots: [WatchStreamID: UInt32] = [:]
    var watchers: [Watcher] = []
    private var freeWatchers: [UInt32] = []
    private var watcherSlots: [WatcherKey: UInt32] = [:]
    var selectors: WatchSelectors
    /// Waiting watchers by the revision they start at.
    var waiting = SlotHeap()
    /// Streams with progress-notified watchers by their next round.
    var progressRounds = SlotHeap()
    /// Streams that have unsynced watchers and are not blocked, in the order in which they are served. Streams that no longer qualify are
    /// removed when it is their turn.
    var ready = WatchStreamQueue()
    var random: RandomSource
    var scratch = WatchScratch()
    /// The rows of a catch-up slice.
    var history = ChangeSet()
    /// The last revision whose events did not fit into the memory. The owner takes it, and logs it.
    package var oversizedRevision: Int64?
    /// The slice that a reader has.
    var reading: (slice: HistorySlice, hasReturned: Bool)?

    private struct WatcherKey: Hashable {
        var stream: UInt32
        var id: Int64
    }

    /// `revision`: the store's current one.
    package init(revision: Int64, stamp: ResponseStamp, limits: WatchLimits = WatchLimits(), seed: UInt64) {
        published = revision
        self.stamp = stamp
        self.limits = limits
        random = RandomSource(seed: seed)
        selectors = WatchSelectors(seed: random.next())
    }

    package var watcherCount: Int { watcherSlots.count }
    package var streamCount: Int { streamSlots.count }
    /// Unsynced watchers: etcd's slow watchers.
    package internal(set) var slowWatcherCount = 0
    /// Events handed over so far, and those that clients have yet to take.
    package internal(set) var sentEvents: UInt64 = 0
    package internal(set) var pendingEvents = 0
    var watchClients = WatchClients()
    /// Whether `catchUp` has something to do.
    package var hasWork: Bool { reading?.hasReturned ?? !ready.isEmpty }

    // MARK: - Requests

    /// Handles a create request, whose permissions have been checked. Opens the stream if it is new.
    package mutating func create(
        _ id: WatchStreamID, _ request: borrowing Etcdserverpb.WatchCreateRequest, store: borrowing Store, now: Instant,
        into outputs: inout WatchOutputs
    ) {
        let stream = open(id)
        guard request.startRevision >= 0 else {
            return refuse(id, "etcdserver: mvcc: required revision has been compacted", store: store, into: &outputs)
        }
        guard let bounds = WatchBounds(request) else {
            return refuse(id, "mvcc: watcher range is empty", store: store, into: &outputs)
        }
        guard let watchID = chooseID(request.watchID, stream) else {
            let reason = "mvcc: duplicate watch ID provided on the WatchStream"
            return refuse(id, reason, store: store, into: &outputs)
        }
        send(stream, .init(watchID: watchID, revision: store.currentRevision, created: true), into: &outputs)
        let next = request.startRevision == 0 ? store.currentRevision + 1 : request.startRevision
        let watcher = add(watchID, stream, bounds, WatcherOptions(request), next: next)
        // etcd's Go client remembers the revision of the confirmation, not the next one.
        if request.startRevision == 0 { watchers[Int(watcher)].resumesAt = store.currentRevision }
        if next < store.compactRevision { return cancelCompacted(watcher, store.compactRevision, into: &outputs) }
        if request.progressNotify { expectProgress(stream, now: now) }
        place(watcher)
    }

    /// Refuses a create request for `reason`, for example after a failed check of permissions.
    package mutating func refuse(_ id: WatchStreamID, _ reason: String, store: borrowing Store, into outputs: inout WatchOutputs) {
        var head = WatchOutputs.Head(watchID: -1, revision: store.currentRevision, created: true, canceled: true, cancelReason: reason)
        head.lastCompaction = store.compactRevision
        send(open(id), head, into: &outputs)
    }

    /// There is no answer if the watcher does not exist.
    package mutating func cancel(_ id: WatchStreamID, watchID: Int64, store: borrowing Store, into outputs: inout WatchOutputs) {
        guard let stream = streamSlots[id], let watcher = watcherSlots[WatcherKey(stream: stream, id: watchID)] else { return }
        remove(watcher)
        send(stream, .init(watchID: watchID, revision: store.currentRevision, canceled: true), into: &outputs)
    }

    /// Cancels the stream's watchers that start at `revision` as compacted, if the store has not come so far. Their clients then list anew.
    package mutating func cancelFuture(_ id: WatchStreamID, from revision: Int64, store: borrowing Store, into outputs: inout WatchOutputs) {
        guard let stream = streamSlots[id], revision > store.currentRevision + 1 else { return }
        var watcher = streams[Int(stream)].firstWatcher
        while watcher != Self.none {
            let record = watchers[Int(watcher)]
            if record.state == .waiting, record.next == revision { cancelCompacted(watcher, store.currentRevision, into: &outputs) }
            watcher = record.nextInStream
        }
    }

    /// The stream has ended. Nothing more is sent to it.
    package mutating func closeStream(_ id: WatchStreamID) {
        guard let stream = streamSlots.removeValue(forKey: id) else { return }
        while streams[Int(stream)].firstWatcher != Self.none { remove(streams[Int(stream)].firstWatcher) }
        progressRounds.remove(stream)
        noteTaken(stream, left: 0, of: 0)
        watchClients.leave(streams[Int(stream)].client)
        let isQueued = streams[Int(stream)].isQueued
        streams[Int(stream)] = WatchStream()
        streams[Int(stream)].isQueued = isQueued
        freeStreams.append(stream)
    }

    /// `bytes` of what was sent to the stream have left the member (`WatchOutput.byteCount` of each message, once).
    package mutating func drained(_ id: WatchStreamID, bytes: Int) {
        guard let stream = streamSlots[id] else { return }
        let left = Swift.max(0, streams[Int(stream)].outstanding - bytes)
        noteTaken(stream, left: left, of: streams[Int(stream)].outstanding)
        streams[Int(stream)].outstanding = left
        guard streams[Int(stream)].isBlocked, left <= limits.streamBytesMax / 2 else { return }
        streams[Int(stream)].isBlocked = false
        queue(stream)
    }

    /// Whether the stream has reached its limit. Its requests should not be read until it has drained.
    package func isBlocked(_ id: WatchStreamID) -> Bool {
        guard let stream = streamSlots[id] else { return false }
        return streams[Int(stream)].isBlocked
    }

    /// To be called after the store was replaced by a snapshot of this revision. Live watchers get the events in between from its history.
    package mutating func restored(revision: Int64) {
        let next = published + 1
        guard revision >= next else { return }
        #if PLANTED_BUGS
            if PlantedBug.isActive(.watchGapAfterSnapshot) { return published = revision }
            if PlantedBug.isActive(.watchRepeatAfterSnapshot) {
                for watcher in watchers.indices where watchers[watcher].state == .live { leaveLive(UInt32(watcher), next: max(1, next - 3)) }
            }
        #endif
        published = revision
        for watcher in watchers.indices where watchers[watcher].state == .live { leaveLive(UInt32(watcher), next: next) }
        admitWaiting()
    }

    // MARK: - Sending

    /// `events`: a range of `outputs.events`, which other responses may share.
    mutating func send(_ stream: UInt32, _ head: WatchOutputs.Head, events: ByteRange = ByteRange(), into outputs: inout WatchOutputs) {
        let bytes = outputs.append(to: &streams[Int(stream)], head, stamp, events: events)
        streams[Int(stream)].outstanding += bytes
        if streams[Int(stream)].outstanding > limits.streamBytesMax { streams[Int(stream)].isBlocked = true }
    }

    // MARK: - Records

    func slot(_ id: WatchStreamID) -> UInt32? { streamSlots[id] }

    /// Opens a stream, if it is not open already. A stream that nothing is told of belongs to a client without a name.
    @discardableResult
    package mutating func open(_ id: WatchStreamID, for client: WatchClient = WatchClient()) -> UInt32 {
        if let stream = streamSlots[id] { return stream }
        let stream: UInt32
        if let free = freeStreams.popLast() {
            stream = free
        } else {
            stream = UInt32(streams.count)
            streams.append(WatchStream())
        }
        streams[Int(stream)].id = id
        streams[Int(stream)].client = watchClients.join(client)
        streamSlots[id] = stream
        return stream
    }

    /// nil: taken.
    private mutating func chooseID(_ wanted: Int64, _ stream: UInt32) -> Int64? {
        if wanted != 0 { return watcherSlots[WatcherKey(stream: stream, id: wanted)] == nil ? wanted : nil }
        var id = streams[Int(stream)].nextID
        while watcherSlots[WatcherKey(stream: stream, id: id)] != nil { id += 1 }
        streams[Int(stream)].nextID = id + 1
        return id
    }

    private mutating func add(_ id: Int64, _ stream: UInt32, _ bounds: borrowing WatchBounds, _ options: WatcherOptions, next: Int64) -> UInt32 {
        let selector = unsafe selectors.acquire(bounds.key.span.bytes, end: bounds.end.span.bytes, kind: bounds.kind)
        var record = Watcher(id: id, next: next, resumesAt: next, stream: stream, selector: selector, state: .unused, options: options)
        record.nextInStream = streams[Int(stream)].firstWatcher
        let watcher: UInt32
        if let free = freeWatchers.popLast() {
            watcher = free
            watchers[Int(free)] = record
        } else {
            watcher = UInt32(watchers.count)
            watchers.append(record)
        }
        if record.nextInStream != Self.none { watchers[Int(record.nextInStream)].previousInStream = watcher }
        streams[Int(stream)].firstWatcher = watcher
        streams[Int(stream)].watcherCount += 1
        let cost = cost(of: record)
        streams[Int(stream)].keptBytes += cost
        watchClients.update(streams[Int(stream)].client) { $0.watches += 1 }
        if options.contains(.progress) { streams[Int(stream)].progressCount += 1 }
        watcherSlots[WatcherKey(stream: stream, id: id)] = watcher
        return watcher
    }

    mutating func remove(_ watcher: UInt32) {
        leaveState(watcher)
        let record = watchers[Int(watcher)]
        let stream = Int(record.stream)
        if record.previousInStream == Self.none {
            streams[stream].firstWatcher = record.nextInStream
        } else {
            watchers[Int(record.previousInStream)].nextInStream = record.nextInStream
        }
        if record.nextInStream != Self.none { watchers[Int(record.nextInStream)].previousInStream = record.previousInStream }
        streams[stream].watcherCount -= 1
        watchClients.update(streams[stream].client) { $0.watches -= 1 }
        if record.options.contains(.progress) {
            streams[stream].progressCount -= 1
            if streams[stream].progressCount == 0 { progressRounds.remove(record.stream) }
        }
        watcherSlots[WatcherKey(stream: record.stream, id: record.id)] = nil
        let cost = cost(of: record)
        streams[stream].keptBytes -= cost
        selectors.release(record.selector)
        freeWatchers.append(watcher)
        if watcherSlots.isEmpty {
            watchers = []
            freeWatchers = []
        }
    }
}
