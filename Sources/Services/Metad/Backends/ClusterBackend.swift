import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// The backend `etcd`. Decides how a write becomes transactions, and when it is acknowledged. Loop's thread.
final class ClusterBackend: MetadataBackend, TimerHandler {
    /// For each transaction, and again until the store shows the write.
    private static let patience = Interval.seconds(10)
    /// Of all writes in progress. They go on when their clients leave, so that the server's bounds do not cover them.
    private static let pendingBytesMax = 128 << 20

    private let channel: Channel
    private let keys: MetadataKeys
    private let store: MetadataStore
    private let mirrors: JoinedMirrors
    private let logger: Logger
    private var pendingBytes = 0
    /// Writes that the cluster has, by the tags of their timers.
    private var unseen: [UInt64: (revision: Int64, timer: TimerID, done: (MetadFailure?) -> Void)] = [:]
    private var lastTag: UInt64 = 0

    init(_ channel: Channel, _ keys: MetadataKeys, _ store: MetadataStore, _ metrics: MetadMetrics, _ logger: Logger) {
        self.channel = channel
        self.keys = keys
        self.store = store
        self.logger = logger
        mirrors = JoinedMirrors(channel, keys, store, metrics, logger)
        mirrors.onAdvance = { [unowned self] in acknowledge() }
    }

    /// A mirror pauses for a second for each 10,000 keys between two comparisons.
    var allowance: Interval { .seconds(Int64(mirrors.keyCount / 10_000)) }

    var fault: String? { mirrors.fault }

    func close() {
        mirrors.cancel()
        channel.close()
    }

    func perform(_ write: ManageWrite, _ done: @escaping (MetadFailure?) -> Void) {
        let prefix = keys.prefix(of: write.space)
        let puts = write.puts.map { (key: prefix + $0.key, value: $0.value) }.sorted { $0.key.lexicographicallyPrecedes($1.key) }
        guard write.space != .data || !(puts.map(\.key) + write.cleared.map { prefix + $0.bytes }).contains(where: MetadataKeys.isReserved) else {
            return done(MetadFailure(400, "\(MetadataKeys.reserved) has the mappings and rules; use /v1/mapping and /v1/rule"))
        }
        let gaps = write.cleared.flatMap { keys.ranges(of: $0, in: write.space) }.flatMap { Self.gaps(in: $0, between: puts.map(\.key)) }
        // If the write has to be split, a value that is too large fails before anything is written, and a key that stays is never missing.
        let largestFirst = puts.ordered { $0.value.count > $1.value.count }
        let steps = largestFirst.map { Operation.put($0.key, $0.value).message } + gaps.map { Operation.delete($0).message }
        let bytes = 3 * write.bytes + 256 * steps.count + 4096
        guard !steps.isEmpty else { return done(nil) }
        guard pendingBytes == 0 || pendingBytes + bytes <= Self.pendingBytesMax else {
            return done(MetadFailure(503, "too many writes are in progress; nothing was written; try again"))
        }
        pendingBytes += bytes
        send(steps[...], atOnce: steps.count, since: Clock.now) { [self] failure in
            pendingBytes -= bytes
            done(failure)
        }
    }

    /// A transaction may not delete a key that it puts, so that a replace deletes what lies between its keys, which are in ascending order.
    private static func gaps(in range: RawKeyRange, between keys: [[UInt8]]) -> [RawKeyRange] {
        let inside = keys.filter { !$0.lexicographicallyPrecedes(range.key) && $0.lexicographicallyPrecedes(range.end) }
        return zip([range.key] + inside.map { $0 + [0] }, inside + [range.end]).filter { $0.lexicographicallyPrecedes($1) }.map(RawKeyRange.range)
    }

    /// A member limits the sum of the operations on each level of nesting (--max-txn-ops, 128 by default), so that three levels take 42³.
    private static func transaction(_ steps: ArraySlice<Etcdserverpb.RequestOp>, levels: Int = 3) -> Etcdserverpb.TxnRequest {
        guard levels > 1, steps.count > 8 else { return .with { $0.success = Array(steps) } }
        let width = (2...).first { repeatElement($0, count: levels).reduce(1, *) >= steps.count } ?? 1
        let size = (steps.count + width - 1) / width
        let groups = stride(from: steps.startIndex, to: steps.endIndex, by: size).map { start in
            Etcdserverpb.RequestOp.with { $0.request = .requestTxn(transaction(steps[start...].prefix(size), levels: levels - 1)) }
        }
        return .with { $0.success = groups }
    }

    /// Halves the transactions until the cluster takes them.
    private func send(_ steps: ArraySlice<Etcdserverpb.RequestOp>, atOnce count: Int, since began: Instant, _ done: @escaping (MetadFailure?) -> Void)
    {
        let request = Self.transaction(steps.prefix(count)).encoded()
        channel.unary(.txn, request, deadline: .distantFuture, silenceMax: Self.patience) { [self] outcome in
            do throws(ClientError) {
                let revision = try Etcdserverpb.TxnResponse(answer: outcome).header?.revision ?? 0
                guard steps.count <= count else { return send(steps.dropFirst(count), atOnce: count, since: began, done) }
                if steps.startIndex > 0 { logger.warn("a write was split, because it exceeds the cluster's --max-txn-ops or --max-request-bytes") }
                // The written data returns over the same link.
                wait(for: revision, atMost: Self.patience + (Clock.now - began).scaled(by: 2), done)
            } catch {
                guard Self.isTooLarge(error), min(count, steps.count) > 1 else { return done(Self.failure(error, isBegun: steps.startIndex > 0)) }
                send(steps, atOnce: (min(count, steps.count) + 1) / 2, since: began, done)
            }
        }
    }

    private static func isTooLarge(_ error: ClientError) -> Bool {
        error.known == .tooManyOps || error.known == .requestTooLarge || error.code == GRPCCode.resourceExhausted && error.known == nil
    }

    private static func failure(_ error: ClientError, isBegun: Bool) -> MetadFailure {
        let isPassing = error.isUnavailable || error.isTimeout
        let outcome = isBegun ? "a part was written" : isPassing && error.mayHaveRun ? "it may have been written" : "nothing was written"
        return MetadFailure(isPassing ? 503 : isTooLarge(error) ? 413 : 500, "\(error); \(outcome)" + (isPassing ? "; send it again" : ""))
    }

    // MARK: Until the store shows it

    private func wait(for revision: Int64, atMost patience: Interval, _ done: @escaping (MetadFailure?) -> Void) {
        guard store.version < revision else { return done(nil) }
        lastTag += 1
        unseen[lastTag] = (revision, channel.loop.schedule(Clock.now + patience, self, tag: lastTag), done)
        mirrors.want(revision)
    }

    private func acknowledge() {
        for (tag, write) in unseen where write.revision <= store.version {
            unseen[tag] = nil
            channel.loop.cancel(write.timer)
            write.done(nil)
        }
    }

    func timerFired(_ tag: UInt64, now: Instant) {
        guard let write = unseen.removeValue(forKey: tag) else { return }
        write.done(MetadFailure(504, "it was written at revision \(write.revision), but this instance does not show it yet"))
    }
}
