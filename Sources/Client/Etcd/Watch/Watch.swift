import EtcdClientCore
import EtcdSystem
import EtcdWire
import Synchronization

/// The changes of a range of keys: each exactly once, in the order of their revisions, through failovers and expired tokens.
///
/// ```swift
/// for try await event in try await etcd.watch(.prefix("jobs/")).events {
///     print(event.key, event.current?.value ?? "deleted")
/// }
/// ```
///
/// An element has all changes that have arrived since the one before. When about 1 MiB waits for a slow reader, the watch stops receiving,
/// and later continues where it was. Iteration throws ``WatchCanceled`` if the server cannot continue, mostly because of a compaction,
/// `CancellationError` if the task is cancelled, and ``EtcdError`` if the client is closed.
///
/// The watch ends with ``cancel()``, or when nothing refers to it any more. Two tasks that iterate over it share its elements.
public struct Watch: AsyncSequence, Sendable {
    private enum Source {
        case cluster(LoopHandle<WatchBuffer>, KeyNamespace)
        case test(AsyncThrowingStream<WatchResponse, any Error>, AsyncThrowingStream<WatchResponse, any Error>.Continuation)
    }

    private let source: Source
    fileprivate let unread = UnreadEvents()
    /// The first revision whose changes it delivers.
    public let startRevision: Revision

    fileprivate init(_ feed: LoopHandle<WatchBuffer>, _ namespace: KeyNamespace, startRevision: Revision) {
        self.init(.cluster(feed, namespace), startRevision)
    }

    private init(_ source: Source, _ startRevision: Revision) {
        self.source = source
        self.startRevision = startRevision
    }

    /// For a stand-in: a watch that delivers what the test yields to the continuation, and ends when the test finishes that.
    public static func makeStream(startRevision: Revision = 1) -> (
        watch: Watch, continuation: AsyncThrowingStream<WatchResponse, any Error>.Continuation
    ) {
        let (stream, continuation) = AsyncThrowingStream<WatchResponse, any Error>.makeStream()
        return (Watch(.test(stream, continuation), startRevision), continuation)
    }

    /// The same changes one by one.
    public var events: some AsyncSequence<WatchEvent, any Error> & Sendable { WatchEvents(watch: self) }

    /// Asks for an element without events, whose revision says how far the watch has come. A member does not answer while it is still
    /// sending earlier changes to the client, or while this watch waits for a revision in the future. Before 3.5.13 it may answer too early.
    public func requestProgress() { if case .cluster(let feed, _) = source { feed.post { $0.requestProgress() } } }

    /// Ends the watch. Iteration ends without an error, also one that is waiting.
    public func cancel() {
        switch source {
        case .cluster(let feed, _): feed.cancel()
        case .test(_, let continuation): continuation.finish()
        }
        _ = unread.takeAll()
    }

    /// Continues after the last element that any iterator has returned.
    public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(watch: self) }

    /// Iterates over a watch. A cancelled call of `next` loses no change.
    public struct AsyncIterator: AsyncIteratorProtocol, Sendable {
        let watch: Watch

        /// The next changes; nil after ``Watch/cancel()``.
        public mutating func next() async throws -> WatchResponse? {
            if let rest = watch.unread.takeAll() { return rest }
            switch watch.source {
            case .cluster(let feed, let namespace):
                do { return try await next(of: feed, in: namespace) } catch { throw error.untyped }
            case .test(let stream, _):
                var responses = stream.makeAsyncIterator()
                let response: WatchResponse? = try await responses.next()
                if response == nil { try Task.checkCancellation() }
                return response
            }
        }

        private func next(of feed: LoopHandle<WatchBuffer>, in namespace: KeyNamespace) async throws -> WatchResponse? {
            defer { withExtendedLifetime(feed) {} }
            switch try await feed.thread.perform({ [buffer = feed.object] _, request in buffer.next(request) }) {
            case .changes(let events, let revision):
                return WatchResponse(events: events.map { WatchEvent($0, in: namespace) }, revision: Revision(rawValue: revision))
            case .canceled(let canceled): throw canceled
            case .end: return nil
            }
        }
    }
}

/// What is left of an element that is read event by event. It belongs to the watch, so that leaving a loop loses nothing.
private final class UnreadEvents: Sendable {
    private let events = Mutex<ArraySlice<WatchEvent>>([])

    func add(_ more: ArraySlice<WatchEvent>) { events.withLock { $0 += more } }

    func takeFirst() -> WatchEvent? { events.withLock { $0.popFirst() } }

    func takeAll() -> WatchResponse? {
        events.withLock { events in
            defer { events = [] }
            return events.last.map { WatchResponse(events: Array(events), revision: $0.revision) }
        }
    }
}

private struct WatchEvents: AsyncSequence, AsyncIteratorProtocol, Sendable {
    let watch: Watch

    func makeAsyncIterator() -> WatchEvents { self }

    func next() async throws -> WatchEvent? {
        if let event = watch.unread.takeFirst() { return event }
        var responses = watch.makeAsyncIterator()
        while let response = try await responses.next() {
            guard let event = response.events.first else { continue }
            watch.unread.add(response.events.dropFirst())
            return event
        }
        return nil
    }
}

extension EtcdClient {
    /// Watches one key. See the overload for a range.
    public func watch(
        _ key: some ByteStringConvertible, from revision: Revision? = nil, only kind: WatchEvent.Kind? = nil, previous: Bool = false,
        progress: Bool = false
    ) async throws(EtcdError) -> Watch {
        try await watch(.key(key), from: revision, only: kind, previous: previous, progress: progress)
    }

    /// Watches a range of keys. It returns when a member has created the watch, so that no later change is missed.
    ///
    /// - Parameters:
    ///   - range: The keys to watch.
    ///   - revision: The first revision to deliver; nil: the next one.
    ///   - kind: Only puts, or only deletions; nil: both.
    ///   - previous: Adds to each event what the key was before.
    ///   - progress: Also delivers the server's periodic elements without events.
    public func watch(
        _ range: KeyRange, from revision: Revision? = nil, only kind: WatchEvent.Kind? = nil, previous: Bool = false, progress: Bool = false
    ) async throws(EtcdError) -> Watch {
        try await watch(range, from: revision, only: kind, previous: previous, progress: progress, onEvent: nil)
    }

    /// The loop calls `onEvent`, so that it does not wait for the application's threads.
    private func watch(
        _ range: KeyRange, from revision: Revision?, only kind: WatchEvent.Kind?, previous: Bool, progress: Bool, onEvent: (@Sendable () -> Void)?
    ) async throws(EtcdError) -> Watch {
        let (stored, deadline) = (namespace.stored(range), deadline)
        let message = Etcdserverpb.WatchCreateRequest.with {
            ($0.key, $0.rangeEnd) = (stored.key, stored.end)
            $0.startRevision = max(revision?.rawValue ?? 0, 0)
            $0.filters = kind.map { [$0 == .put ? .nodelete : .noput] } ?? []
            $0.prevKv = previous
            // The notices move a quiet watch past compactions, which would otherwise end it at the next failover.
            $0.progressNotify = true
        }
        let (feed, start): (WatchBuffer, Int64) = try await thread.perform { engine, request in
            WatchBuffer(engine, message, reportsProgress: progress, onEvent: onEvent).start(request, deadline: deadline)
        }
        return Watch(LoopHandle(feed, thread), namespace, startRevision: Revision(rawValue: start))
    }

    /// Returns when the key that existed at `revision` has been deleted. It outlasts outages, compactions and a change of the password.
    /// `onDeletion` is called as early as possible, perhaps twice.
    func waitForDeletion(of key: ByteString, after revision: Revision, onDeletion: (@Sendable () -> Void)? = nil) async throws(EtcdError) {
        var seen = revision
        var backoff: Backoff = EtcdClient.backoff
        while true {
            do throws(EtcdError) {
                let watch = try await watch(.key(key), from: seen.next, only: .delete, previous: false, progress: false, onEvent: onDeletion)
                do { for try await _ in watch { return } } catch { if let error = error as? EtcdError { throw error } }
                try await EtcdClient.pause(backoff.next())
                let read = try await get(.key(key), ReadOptions(keysOnly: true))
                guard let present = read.first, present.createRevision <= revision else { return onDeletion?() ?? () }
                seen = read.revision
            } catch {
                guard error.isTransient || error.isOfCredentials else { throw error }
                try await EtcdClient.pause(backoff.next())
            }
        }
    }
}
