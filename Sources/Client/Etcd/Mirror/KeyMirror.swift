import EtcdBase
import EtcdSystem

/// A copy of a range of keys in memory. It is always the cluster's state at one revision, and shows no half of a transaction.
///
/// ```swift
/// let settings = try await etcd.namespaced("settings/").mirror(.all)
/// let color = settings.snapshot["color"]?.value ?? "blue"
/// ```
///
/// While the cluster is away it keeps its last state. After a compaction or a restore it reads the keys again, and replaces the copy in one
/// step. If the user may no longer read the keys, whoever waits for the mirror gets that error, and the mirror keeps trying. A refused password
/// or token is reported only after five minutes, so that it can be replaced. It ends with ``cancel()``, or when nothing refers to it any more.
public struct KeyMirror: Sendable {
    fileprivate let feed: LoopHandle<MirrorFeed>

    /// The present state. Reading it does not wait.
    public var snapshot: KeySnapshot { feed.object.state.snapshot }

    /// The copy has every write that was acknowledged this long ago. While the cluster answers, that stays near the interval of the checks.
    public var age: Duration { (Clock.now - feed.object.state.confirmedAt).duration }

    /// The present state, and then the state after each change. A slow reader gets only the latest. Any number of tasks can iterate over it.
    public var updates: MirrorUpdates<KeySnapshot> { MirrorUpdates(mirror: self, transform: { $0 }, isSame: { _, _ in false }) }

    /// Waits until the copy has reached a revision, such as that of your own write. It has no timeout.
    public func snapshot(atLeast revision: Revision) async throws(EtcdError) -> KeySnapshot {
        guard let state = try await state(where: { $0.snapshot.revision >= revision }) else {
            throw EtcdError(.cancelled, "the mirror was cancelled")
        }
        return state.snapshot
    }

    /// Stops following the cluster. The last state stays, and iterations end without an error.
    public func cancel() { feed.cancel() }

    /// For a stand-in: a mirror that has `first`, and then each state that the test gives to `show`.
    public static func makeStream(_ first: KeySnapshot) async throws(EtcdError) -> (mirror: KeyMirror, show: @Sendable (KeySnapshot) async -> Void) {
        // A client connects at its first call, and this one makes none.
        let thread: ClientThread = try ClientThread(EtcdClient.Configuration(endpoints: ["unix:/dev/null"]))
        let feed: MirrorFeed = try await thread.perform { engine, request in
            let feed: MirrorFeed = MirrorFeed(engine, KeyNamespace())
            feed.show(first)
            request.finish(.success(feed))
        }
        let show: @Sendable (KeySnapshot) async -> Void = { snapshot in
            try? await thread.perform { _, request in request.finish(.success(feed.show(snapshot))) }
        }
        return (KeyMirror(feed: LoopHandle(feed, thread)), show)
    }

    /// What is made of each state, without repetitions.
    func updates<Value: Equatable>(_ transform: @escaping @Sendable (KeySnapshot) -> Value) -> MirrorUpdates<Value> {
        MirrorUpdates(mirror: self, transform: transform, isSame: { $0 == $1 })
    }

    fileprivate func state(where isAwaited: @escaping @Sendable (MirrorFeed.State) -> Bool) async throws(EtcdError) -> MirrorFeed.State? {
        defer { withExtendedLifetime(feed) {} }
        return try await feed.thread.perform { [object = feed.object] _, request in object.wait(request, until: isAwaited) }
    }
}

/// A value that depends on some keys: its present state, and then each new one. A slow reader gets only the latest.
public struct MirrorUpdates<Element: Sendable>: AsyncSequence, Sendable {
    let mirror: KeyMirror
    let transform: @Sendable (KeySnapshot) -> Element
    let isSame: @Sendable (Element, Element) -> Bool

    /// The present state. Reading it does not wait.
    public var current: Element { transform(mirror.snapshot) }

    /// See ``KeyMirror/age``.
    public var age: Duration { mirror.age }

    /// Stops following the cluster. Iterations end without an error.
    public func cancel() { mirror.cancel() }

    /// Begins with the present state.
    public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(updates: self) }

    /// Iterates over the states.
    public struct AsyncIterator: AsyncIteratorProtocol, Sendable {
        let updates: MirrorUpdates
        var changes = 0
        var last: Element?

        /// Waits for a new state; nil after the mirror was cancelled. A cancelled task gets an error with ``EtcdError/isCancellation``.
        public mutating func next() async throws(EtcdError) -> Element? {
            while let state = try await updates.mirror.state(where: { [changes] in $0.changes > changes }) {
                changes = state.changes
                let element = updates.transform(state.snapshot)
                if let last, updates.isSame(last, element) { continue }
                last = element
                return element
            }
            return nil
        }
    }
}

extension EtcdClient {
    /// Loads a range of keys, and keeps the copy up to date.
    ///
    /// Every `checkEvery` the mirror asks a quorum whether it lacks a change. That finds a member that has fallen behind, and
    /// gives ``KeyMirror/age`` its meaning.
    public func mirror(_ range: KeyRange, checkEvery: Duration = .seconds(1)) async throws(EtcdError) -> KeyMirror {
        guard checkEvery >= .milliseconds(100) else { throw EtcdError(.invalidArgument, "checkEvery is \(checkEvery): give at least 100 ms") }
        let feed: MirrorFeed = try await thread.perform { [namespace, timeout] engine, request in
            MirrorFeed(engine, namespace).start(range, checkEvery: Interval(checkEvery), timeout: timeout, request)
        }
        return KeyMirror(feed: LoopHandle(feed, thread))
    }
}
