import EtcdBase
import EtcdSystem

/// Is told when the store has changed.
protocol MetadataObserver: AnyObject {
    /// The state has all changes of `revision`, and none of a later one.
    func changed(_ effects: [MetadataEffect], at revision: Int64)
    /// The state was replaced. What happened between the two is unknown.
    func reloaded(from old: MetadataState, version: Int64)
    /// The version or `freshAt` has advanced.
    func advanced()
}

/// The state that is served, its version, and the latest changes. Decides whether an answer may have changed since a version. Loop's thread.
final class MetadataStore {
    /// So many changes are remembered. A poll that is further behind is answered at once.
    private static let historyMax = 16_384

    private(set) var state: MetadataState
    /// The revision of `state`; 0 before the first load.
    private(set) var version: Int64 = 0
    /// The state has every write that was acknowledged before this.
    private(set) var freshAt = Instant(nanoseconds: 0)
    /// Changes whenever an answer may have.
    private(set) var generation: UInt64 = 0
    weak var observer: (any MetadataObserver)?

    private var history = Queue<(revision: Int64, effect: MetadataEffect)>()
    /// `history` has all changes after this revision.
    private var horizon: Int64 = 0
    /// After a restore, clients have versions that the cluster gives out a second time.
    private var reused: (upTo: Int64, until: Instant)?
    private let pollTimeout: Interval
    private let logger: Logger

    init(pollTimeout: Interval, _ logger: Logger) {
        self.pollTimeout = pollTimeout
        self.logger = logger
        state = MetadataState(logger)
    }

    var isLoaded: Bool { version > 0 }

    func age(at now: Instant) -> Interval { freshAt < now ? now - freshAt : .zero }

    /// Replaces the whole state by the one that `changes` make of nothing.
    func load(_ changes: some Sequence<MetadataChange>, at revision: Int64, freshAt: Instant) {
        let (old, oldVersion) = (state, version)
        state = MetadataState(logger)
        for change in changes { _ = state.apply(change) }
        if revision < version {
            logger.warn("the cluster's revision has gone back; it was probably restored", ["from": .int(version), "to": .int(revision)])
            reused = (version, Clock.now + pollTimeout)
        }
        history.removeAll()
        (version, horizon, self.freshAt) = (revision, revision, freshAt)
        generation += 1
        observer?.reloaded(from: old, version: oldVersion)
    }

    /// All changes of one revision.
    func apply(_ changes: some Sequence<MetadataChange>, at revision: Int64) {
        let effects = changes.flatMap(state.apply)
        version = max(version, revision)
        guard !effects.isEmpty else { return }
        generation += 1
        for effect in effects { history.append((version, effect)) }
        while history.count > Self.historyMax, let oldest = history.popFirst() { horizon = oldest.revision }
        observer?.changed(effects, at: version)
    }

    /// Nothing else has changed up to `revision`.
    func advance(to revision: Int64, freshAt: Instant) {
        (version, self.freshAt) = (max(version, revision), freshAt)
        observer?.advanced()
    }

    /// False only if the answer for `host` is certainly the one that it was at `revision`.
    func mayHaveChanged(after revision: Int64, for host: String, _ view: ClientView, _ interest: ClientView.Interest) -> Bool {
        guard revision < version else { return false }
        guard revision >= horizon else { return true }
        if let reused, revision <= reused.upTo, Clock.now < reused.until { return true }
        for position in (0..<history.count).reversed() {
            let (changedAt, effect) = history[position]
            guard changedAt > revision else { break }
            switch effect {
            case .data(let path): if interest.paths.contains(where: path.isAtOrBelow), view.mayRead(path) { return true }
            case .host(let changed, _): if changed == host { return true }
            }
        }
        return false
    }
}
