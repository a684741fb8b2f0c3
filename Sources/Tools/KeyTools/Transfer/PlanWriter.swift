import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire
import Glibc

/// Carries out a `KeyPlan` in transactions that are guarded by each key's mod revision.
///
/// Decides the size of the transactions, and what follows when one fails. Because of the guards a transaction may be sent again: after a failed
/// guard or an unknown outcome, the keys are read to see which of them are still to be written.
package final class PlanWriter {
    private typealias Change = KeyPlan.Change

    private let plan: KeyPlan
    private let cluster: PatientClient
    /// Within a member's default limits. Both are lowered when a member refuses a transaction.
    private var operationsMax = 128
    private var bytesMax = 1 << 20

    /// The changes from the present transaction on.
    package private(set) var rest: ArraySlice<KeyPlan.Change>
    package private(set) var written = 0
    /// Somebody else has changed these keys since they were compared.
    package private(set) var conflicts: [[UInt8]] = []
    /// The cluster takes no request with these keys' values.
    package private(set) var tooLarge: [[UInt8]] = []
    /// A revision before the first write, as late as is known; nil while nothing can have been written.
    package private(set) var revisionBefore: Int64?

    package init(_ plan: KeyPlan) {
        self.plan = plan
        cluster = plan.cluster
        // What makes room comes first, so that a quota that the result fits is not exceeded on the way.
        var all = plan.deletions
        for grows in [false, true] { all += plan.changes.filter { $0.grows == grows } }
        rest = (all + plan.creations)[...]
    }

    /// After a signal it returns when the present transaction has ended, so that the user learns how to go on. A second one ends the tool.
    package func run() throws(ClientError) {
        let signals = SignalWatch(cluster.client.loop) { [cluster] number in
            if cluster.signal != nil { exit(128 + number) }
            cluster.signal = number
        }
        defer { signals.end() }
        var bar = ProgressBar("Writing")
        defer { bar.finish(plan.count - rest.count, of: plan.count) }
        try plan.checkSameCluster()
        while !rest.isEmpty, cluster.signal == nil {
            let count = fittingCount(rest)
            try write(Array(rest.prefix(count)))
            rest = rest.dropFirst(count)
            bar.update(plan.count - rest.count, of: plan.count)
        }
    }

    /// How many of the first changes go in one transaction; at least one.
    private func fittingCount(_ changes: ArraySlice<Change>) -> Int {
        var (count, bytes) = (0, 0)
        for change in changes.prefix(operationsMax) {
            bytes += Self.size(change)
            if bytes > bytesMax { break }
            count += 1
        }
        return max(1, count)
    }

    private static func size(_ change: Change) -> Int { 2 * change.key.count + (change.value?.count ?? 0) + 48 }

    private func write(_ batch: [Change]) throws(ClientError) {
        var open = batch
        var began = Clock.now
        while !open.isEmpty {
            let count = fittingCount(open[...])
            let left = try attempt(Array(open[..<count]), since: began)
            if left.count < count { began = Clock.now }
            open.replaceSubrange(..<count, with: left)
        }
    }

    /// Returns the changes that are still to be written.
    private func attempt(_ batch: [Change], since began: Instant) throws(ClientError) -> [Change] {
        let revision: Int64?
        do throws(ClientError) { revision = try cluster.askOnce { _ throws(ClientError) in try send(batch) } } catch {
            return try recover(from: error, batch, since: began)
        }
        guard let revision else { return try stillOpen(batch) }
        revisionBefore = revisionBefore ?? revision - 1
        written += batch.count
        return []
    }

    private func recover(from error: ClientError, _ batch: [Change], since began: Instant) throws(ClientError) -> [Change] {
        if error.known == .tooManyOps, batch.count > 1 {
            operationsMax = batch.count / 2
        } else if Self.isTooLarge(error) {
            guard batch.count > 1 else {
                tooLarge.append(batch[0].key)
                return []
            }
            bytesMax = batch.reduce(0) { $0 + Self.size($1) } / 2
        } else if error.isLeaseNotFound {
            plan.forgetLeases()
            var left: [Change] = []
            for change in batch { if let change = try plan.checkingLease(change) { left.append(change) } }
            if left.map(\.lease) == batch.map(\.lease) { try cluster.pause(after: error, since: began) }
            return left
        } else {
            guard RetryRule.continuesJob(after: error) else { throw error }
            let isLinkTooSlow: Bool = error.isTimeout && cluster.client.channel.allowance > .zero
            if isLinkTooSlow { bytesMax = max(bytesMax / 8, min(bytesMax, 16 << 10)) }
            if error.mayHaveRun { revisionBefore = revisionBefore ?? plan.revision }
            try cluster.pause(after: error, since: began)
            try plan.checkSameCluster()
            return try stillOpen(batch)
        }
        return batch
    }

    /// etcd's own limit, or that of gRPC a little above it (limits.tsv, "gRPC receive limit").
    private static func isTooLarge(_ error: ClientError) -> Bool {
        error.known == .requestTooLarge || (error.code == GRPCCode.resourceExhausted && error.message.contains("larger than max"))
    }

    /// The revision of the write; nil if a guard did not hold.
    private func send(_ batch: [Change]) throws(ClientError) -> Int64? {
        let guards = batch.map { Comparison(.key($0.key), .equal, .modRevision($0.modRevision)) }
        let steps = batch.map { change in change.value.map { Operation.put(change.key, $0, Self.options(change.lease)) } ?? .delete(.key(change.key))
        }
        do throws(ClientError) {
            let answer = try cluster.client.transaction(if: guards, then: steps)
            return answer.succeeded ? answer.header.revision : nil
        } catch {
            guard Self.isTooLarge(error), batch.count == 1, let value = batch[0].value else { throw error }
            return try putAlone(batch[0], value)
        }
    }

    private static func options(_ lease: Int64) -> PutOptions {
        var options = PutOptions()
        options.lease = lease
        return options
    }

    /// For a value that fits in a put but leaves no room for the guard. The key is checked before the put, and its history after it: a change
    /// that came between the two is written again.
    private func putAlone(_ change: Change, _ value: [UInt8]) throws(ClientError) -> Int64? {
        guard try cluster.read(change.key)?.modRevision ?? 0 == change.modRevision else { return nil }
        let revision = try cluster.client.put(change.key, value, Self.options(change.lease)).header.revision
        let before: Mvccpb.KeyValue?
        do throws(ClientError) { before = try cluster.read(change.key, at: revision - 1) } catch {
            guard error.isCompacted else { throw error }
            return revision
        }
        if before?.modRevision ?? 0 == change.modRevision { return revision }
        _ = try send([Change(key: change.key, value: before?.value, lease: before?.lease ?? 0, modRevision: revision)])
        return nil
    }

    /// The changes whose guards still hold. Each of the others is done if its key is as wanted, and a conflict if not.
    private func stillOpen(_ batch: [Change]) throws(ClientError) -> [Change] {
        let revisions = try modRevisions(batch)
        var open: [Change] = []
        for (index, change) in batch.enumerated() {
            if index < revisions.count, revisions[index] == change.modRevision {
                open.append(change)
                continue
            }
            let present = try cluster.read(change.key)
            if present?.modRevision ?? 0 == change.modRevision {
                open.append(change)
            } else if present?.value == change.value, present?.lease ?? 0 == change.lease {
                written += 1
            } else {
                conflicts.append(change.key)
            }
        }
        return open
    }

    /// Spares a read of each key. Empty if the members take no transaction of this size.
    private func modRevisions(_ batch: [Change]) throws(ClientError) -> [Int64] {
        var options = GetOptions()
        options.keysOnly = true
        let reads = batch.map { Operation.get(.key($0.key), options) }
        do throws(ClientError) {
            return try cluster.ask { client throws(ClientError) in try client.transaction(if: [], then: reads) }.results.map { result in
                if case .get(let found) = result { found.message.kvs.first?.modRevision ?? 0 } else { -1 }
            }
        } catch {
            guard error.known == .tooManyOps || Self.isTooLarge(error) else { throw error }
            return []
        }
    }
}
