import EtcdBase
import EtcdWire

/// Options of a watch.
public struct WatchOptions: Sendable {
    /// The first revision to watch; 0: the next one. A future revision is waited for.
    public var revision: Int64 = 0
    /// Add the previous key and value to each event.
    public var previousKeyValue = false
    /// Send responses without events at intervals, which show the progress of a quiet watch.
    public var progressNotify = false
    /// Allow the server to send large responses in pieces. The client joins them.
    /// The time that a Go member needs for this grows with the square of the events: minutes for a large deletion.
    public var fragment = false
    /// All defaults.
    public init() {}

    package func request(_ range: RawKeyRange) -> Etcdserverpb.WatchCreateRequest {
        .with {
            $0.key = range.key
            $0.rangeEnd = range.end
            $0.startRevision = revision
            $0.prevKv = previousKeyValue
            $0.progressNotify = progressNotify
            $0.fragment = fragment
        }
    }
}

/// A change of a key.
public struct RawWatchEvent: Sendable {
    package let message: Mvccpb.Event
    /// The key was deleted; its value is empty then.
    public var isDelete: Bool { message.type == .delete }
    /// The key as it is now.
    public var keyValue: KeyValue { KeyValue(message.kv ?? .init()) }
    /// The previous key and value, if requested and if the key existed.
    public var previous: KeyValue? { message.prevKv.map(KeyValue.init) }
    /// The key was created by this change.
    public var isCreate: Bool { !isDelete && message.kv?.createRevision == message.kv?.modRevision }
}

/// All changes of one or more revisions, or without events a progress notice.
public struct WatchResponse: Sendable {
    package let message: Etcdserverpb.WatchResponse
    /// The cluster, the member that answered and the store's revision.
    public var header: ResponseHeader { ResponseHeader(message.header) }
    /// In the order of their revisions.
    public var events: [RawWatchEvent] { message.events.map(RawWatchEvent.init) }
    /// Without events: all changes up to `header.revision` have been delivered.
    public var isProgress: Bool { message.events.isEmpty && !message.canceled }
}

/// Why the server ended a watch. `BlockingWatch.next` throws it as the `watchCanceled` of a `ClientError`.
public struct WatchCanceled: Error, Equatable, Sendable {
    package let message: Etcdserverpb.WatchResponse

    package init(_ message: Etcdserverpb.WatchResponse) { self.message = message }

    /// The oldest revision that can be watched, if the requested one has been compacted; else 0.
    public var compactRevision: Int64 { message.compactRevision }
    /// In the server's words.
    public var reason: String {
        if message.isCompaction { return GRPCError.compacted.text }
        return message.cancelReason.isEmpty ? GRPCError.futureRev.text : message.cancelReason
    }
}

/// A running watch. It survives broken connections and restarting members: every change is seen once, in order.
public final class BlockingWatch: WatchReceiver {
    private let client: BlockingClient
    private var watcher: WatchCall.Watcher?
    private var responses: [WatchResponse] = []
    private var failure: ClientError?

    init(_ client: BlockingClient, _ request: Etcdserverpb.WatchCreateRequest, from position: WatchPosition? = nil) {
        self.client = client
        watcher = client.watchStream.watch(request, self, from: position)
        watcher?.reportsProgress = position == nil
    }

    /// The next changes, waiting for them at most `seconds` (nil: for ever). Nil when there were none in that time. Throws when the
    /// watch is over: a compacted revision (`isCompacted`), no leader, refused, a closed client (`isCancelled`). After `cancel` it returns
    /// nil at once.
    public func next(within seconds: Double? = nil) throws(ClientError) -> WatchResponse? {
        try client.next(within: seconds, isCancelled: { watcher == nil }) {
            responses.isEmpty ? failure.map { .failure($0) } : .success(responses.removeFirst())
        }
    }

    /// Ends the watch. Harmless when it is over.
    public func cancel() {
        if let watcher { client.watchStream.cancel(watcher) }
        watcher = nil
    }

    package func received(_ response: Etcdserverpb.WatchResponse) {
        guard response.canceled else { return responses.append(WatchResponse(message: response)) }
        failure = ClientError(WatchCanceled(response))
    }

    package func failed(_ error: ClientError) { failure = error }
}

extension BlockingClient {
    /// Watches keys. The first call of `next` connects if need be.
    public func watch(_ range: RawKeyRange, _ options: WatchOptions = WatchOptions()) -> BlockingWatch { BlockingWatch(self, options.request(range)) }

    /// Watches the changes after a revision that the cluster is known to have reached. The caller must ignore progress notifications.
    package func watch(_ range: RawKeyRange, _ options: WatchOptions, after revision: Int64) -> BlockingWatch {
        BlockingWatch(self, options.request(range), from: WatchPosition(next: saturatingSum(revision, 1), reached: revision))
    }
}
