import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire

/// Keeps a store equal to the cluster's data, mappings and rules at one revision, although a mirror for each advances by itself.
///
/// A change is held back until all mirrors have reached its revision, and those that are behind are asked to catch up. So new data is never
/// served under old rules, and a version stands for the same state in every instance. Loop's thread.
final class JoinedMirrors {
    private final class Part {
        var mirror: RangeMirror?
        var revision: Int64 = 0
        var keyCount = 0
        var held = Queue<(revision: Int64, change: MetadataChange)>()
    }

    /// While one mirror is stuck, the others may bring so much. Then all begin again.
    private static let heldBytesMax = 64 << 20

    private let channel: Channel
    private let keys: MetadataKeys
    private let store: MetadataStore
    private let metrics: MetadMetrics
    private let logger: Logger
    private var parts: [Part] = []
    /// The keys of a load that the store does not have yet.
    private var loaded: [MetadataChange]?
    /// The latest revision at which a mirror has loaded, and the latest that somebody waits for.
    private var loadRevision: Int64 = 0
    private var wanted: Int64 = 0
    private var heldBytes = 0
    private var isFailing = false
    private var complaints = LogLimiter(linesMax: 1)
    /// Why the cluster rejects the login, until a read succeeds again.
    private(set) var fault: String?
    /// Is called when the store has advanced.
    var onAdvance: () -> Void = {}

    init(_ channel: Channel, _ keys: MetadataKeys, _ store: MetadataStore, _ metrics: MetadMetrics, _ logger: Logger) {
        self.channel = channel
        self.keys = keys
        self.store = store
        self.metrics = metrics
        self.logger = logger
        begin()
    }

    /// About as many as the largest mirror has.
    var keyCount: Int { parts.map(\.keyCount).max() ?? 0 }

    func cancel() { for part in parts { part.mirror?.cancel() } }

    /// The cluster has reached this revision, and the store is to reach it soon.
    func want(_ revision: Int64) {
        wanted = max(wanted, revision)
        for part in parts { part.mirror?.catchUp(to: wanted) }
    }

    private func begin() {
        cancel()
        (loaded, loadRevision, wanted, heldBytes) = ([], 0, 0, 0)
        parts = keys.ranges.map { range in
            let part = Part()
            part.mirror = RangeMirror(channel, range) { [unowned self, unowned part] in take($0, of: part) }
            part.mirror?.onOvertaken = { [unowned self, unowned part] events in
                for event in events { hold(event, .touch, at: part.revision, in: part) }
                publish()
            }
            return part
        }
    }

    private func take(_ update: RangeMirror.Update, of part: Part) {
        switch update {
        case .loaded(let pairs, let revision):
            // The others may follow a history that a restore has ended, so that all are read again.
            guard part.revision == 0 || parts.count == 1 else { return begin() }
            if parts.count == 1 { (loaded, loadRevision, wanted) = ([], 0, 0) }
            loaded? += pairs.compactMap { keys.change(of: $0.key, .put($0.value)) }
            (part.revision, part.keyCount, loadRevision) = (revision, pairs.count, max(loadRevision, revision))
            wanted = max(wanted, revision)
        case .changed(let events, let revision):
            for event in events {
                hold(event, event.type == .delete ? .delete : .put(event.kv?.value ?? []), at: event.kv?.modRevision ?? revision, in: part)
                part.keyCount += event.type == .delete ? -1 : event.kv?.version == 1 ? 1 : 0
            }
            (part.revision, wanted) = (revision, max(wanted, revision))
        case .confirmed(let revision): part.revision = revision
        case .failed(let error): return complain(error)
        }
        publish()
        if heldBytes > Self.heldBytesMax { begin() } else { want(wanted) }
    }

    private func hold(_ event: Mvccpb.Event, _ kind: MetadataChange.Kind, at revision: Int64, in part: Part) {
        guard let change = keys.change(of: event.kv?.key ?? [], kind) else { return }
        part.held.append((revision, change))
        heldBytes += Self.size(of: change)
    }

    private static func size(of change: MetadataChange) -> Int {
        if case .put(let value) = change.kind { 100 + change.key.count + value.count } else { 100 + change.key.count }
    }

    private func publish() {
        guard let revision = parts.map(\.revision).min(), revision > 0, revision >= loadRevision else { return }
        let freshAt = parts.compactMap { $0.mirror?.confirmedAt }.min() ?? store.freshAt
        if let changes = loaded {
            loaded = nil
            store.load(changes + release(upTo: revision), at: revision, freshAt: freshAt)
            metrics.loads.add()
            logger.info("loaded the metadata", ["revision": .int(revision), "keys": .int(changes.count)])
        }
        while let next = parts.compactMap({ $0.held.first?.revision }).min(), next <= revision { store.apply(release(upTo: next), at: next) }
        if isFailing, store.age(at: Clock.now) < .seconds(1) {
            isFailing = false
            logger.info("the metadata is up to date again")
        }
        if store.freshAt < freshAt || store.age(at: Clock.now) < .seconds(1) { fault = nil }
        store.advance(to: revision, freshAt: freshAt)
        onAdvance()
    }

    private func release(upTo revision: Int64) -> [MetadataChange] {
        var changes: [MetadataChange] = []
        for part in parts {
            while let next = part.held.first, next.revision <= revision {
                _ = part.held.popFirst()
                heldBytes -= Self.size(of: next.change)
                changes.append(next.change)
            }
        }
        return changes
    }

    private func complain(_ error: ClientError) {
        metrics.failures.add()
        if error.isLoginRejected { fault = "the cluster rejects the login: \(error)" }
        guard complaints.admit(now: Clock.now) != nil else { return }
        isFailing = true
        let effect = store.isLoaded ? "serving the last known metadata" : "answering 503 until the metadata is loaded"
        logger.warn("cannot read from the cluster; \(effect)", ["error": .string(error.isTimeout ? channel.unavailableText : error.description)])
    }
}
