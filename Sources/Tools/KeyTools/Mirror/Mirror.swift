import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import Exports
import TextFormats

/// Copies a range of keys from one cluster to another, and then every change.
///
/// The destination has the source's state at `revision`, from where the copy goes on after an interruption. When the source has compacted
/// the changes after it, all keys are copied again, and those that this mirror wrote and the source no longer has are deleted. Other
/// keys of the destination are never touched. So a mirror that began at a revision ends if it cannot tell them from those whose deletion it missed.
/// It keeps no state between runs, so at its start it can only name the keys that an earlier run may have left.
///
/// After a restore of the source, the destination may have the only copy of the newer data, so the mirror exits. With `prunes` it copies all keys again
/// instead, and every full copy deletes all keys under the destination's prefix that the source lacks.
package final class Mirror {
    private let source: MirrorEnd
    private let destination: MirrorEnd
    private let names: MirrorNames
    private let operationsMax: Int
    private let prunes: Bool
    private var history: SourceHistory = .init()
    private var revision: Int64 = 0
    /// Whether the source is known to have reached `revision`.
    private var hasSeenRevision: Bool = false
    /// Hashes of the keys that the destination has from here, by their names there.
    private var written: Set<Int> = []
    private let progress = MirrorProgress()

    private static let pageKeys: Int64 = 1000
    private static let examplesMax = 10

    package init(from source: BlockingClient, to destination: BlockingClient, _ names: MirrorNames, operationsMax: Int, prunes: Bool) {
        self.source = MirrorEnd("source", source, progress)
        self.destination = MirrorEnd("destination", destination, progress)
        self.names = names
        self.operationsMax = operationsMax
        self.prunes = prunes
    }

    /// Copies until something fails that waiting does not mend. `first`: the revision whose changes are the first to be copied; up to 1: all
    /// keys, and then the changes.
    package func run(from first: Int64) throws(ExitError) -> Never {
        revision = max(0, first - 1)
        try checkForRestore()
        if revision == 0 { try copyAll() }
        reportLeftovers(hasCopied: first <= 1)
        while true {
            let error = try follow()
            guard error.isCompacted else {
                try source.wait(after: error)
                continue
            }
            // Without a copy of its own there is nothing that this mirror could complete.
            guard first <= 1 || !written.isEmpty else { throw source.exit(error) }
            // A restored member reports its own revision as compacted. A real compaction would be beyond the mirror's revision.
            let hasGoneBack: Bool = error.watchCanceled.map { $0.isRewind || $0.compactRevision <= revision } ?? false
            let isRestored: Bool = try checkForRestore(isKnown: hasGoneBack)
            let cause: String = isRestored ? "was restored" : "has compacted the changes after revision \(revision)"
            MirrorEnd.say("the source \(cause): all keys are copied again")
            try copyAll()
            if first > 1 { try refuseUnknownKeys(first) }
        }
    }

    // MARK: All keys

    private func copyAll() throws(ExitError) {
        var present: Set<Int> = []
        while try !copyPages(&present) {
            present = []
            try checkForRestore()
        }
        let gone = written.subtracting(present)
        written = present
        if prunes { return try delete { !present.contains($0) } }
        guard !gone.isEmpty else { return }
        try checkForRestore()
        guard !history.lacksStatus else {
            throw ExitError(
                ExitError.Status.error,
                "the source no longer has \(KeyText.count(gone.count)) that the mirror has copied. The source denies this user its status, so a "
                    + "restore cannot be ruled out, and nothing was deleted. To delete such keys, start make-mirror with --prune")
        }
        try delete(where: gone.contains)
    }

    /// Returns whether the source was restored. In that case it throws, unless the mirror may discard the destination's newer data.
    @discardableResult
    private func checkForRestore(isKnown: Bool = false) throws(ExitError) -> Bool {
        let isRestored: Bool
        do throws(ClientError) {
            isRestored = try history.checkForRestore(of: source, reading: .prefix(names.prefix)) || isKnown
        } catch { throw source.exit(error) }
        guard isRestored, !prunes else { return isRestored }
        throw ExitError(
            ExitError.Status.error,
            "the source was restored to an earlier state, or has failed over, after the mirror had reached revision \(revision). The destination "
                + "may have the only copy of the newer keys and values, so nothing was deleted. Save what you need from the destination. Then start "
                + "make-mirror with --prune, which overwrites the values and deletes the keys that the source does not have")
    }

    /// False if the revision was compacted on the way.
    private func copyPages(_ present: inout Set<Int>) throws(ExitError) -> Bool {
        var options = GetOptions()
        options.limit = Self.pageKeys
        var pages = RangePages(options.request(.prefix(names.prefix)))
        while pages.hasMore {
            let page: [Mvccpb.KeyValue]
            do throws(ClientError) { page = try source.page(&pages) } catch {
                guard error.isCompacted else { throw source.exit(error) }
                return false
            }
            var batch = MirrorBatch(operationsMax: operationsMax)
            for pair in page {
                let name = try names.copy(of: pair.key)
                present.insert(name.hashValue)
                try add([MirrorBatch.Change(key: name, value: pair.value)], to: &batch)
            }
            try write(&batch)
        }
        revision = pages.request.revision
        hasSeenRevision = true
        return true
    }

    /// Deletes keys of the destination by the hashes of their names.
    private func delete(where isGone: (Int) -> Bool) throws(ExitError) {
        try readDestination { keys throws(ExitError) in
            var batch = MirrorBatch(operationsMax: operationsMax)
            for key in keys where isGone(key.hashValue) { try add([MirrorBatch.Change(key: key, value: nil)], to: &batch) }
            try write(&batch)
        }
    }

    /// After all keys were copied again: one that was there before `first` may have been deleted in the revisions that are compacted.
    private func refuseUnknownKeys(_ first: Int64) throws(ExitError) {
        try readDestination { keys throws(ExitError) in
            guard let key = keys.first(where: { !written.contains($0.hashValue) }) else { return }
            throw ExitError(
                ExitError.Status.error,
                "the destination has keys that the source does not have, such as \(GoText.quote(key)). With --rev=\(first) it is unknown "
                    + "whether their deletion was among the compacted changes. Delete those that are copies, and start the mirror without --rev")
        }
    }

    /// Names the destination's keys that the source lacks, and whose deletion is not among the changes to come. A failure does not stop the
    /// mirror, whose user may be allowed only to write there.
    private func reportLeftovers(hasCopied: Bool) {
        var (known, count, examples) = (written, 0, [String]())
        do throws(ExitError) {
            // The destination may be ahead of the revision. That revision may be compacted, or not yet reached.
            for revision in hasCopied ? [] : [revision, 0] {
                do throws(ExitError) {
                    try read(source, under: names.prefix, at: revision) { keys in
                        known.formUnion(keys.compactMap { try? names.copy(of: $0).hashValue })
                    }
                } catch { if revision == 0 { throw error } }
            }
            try readDestination { keys in
                let unknown = keys.filter { !known.contains($0.hashValue) }
                count += unknown.count
                examples += unknown.prefix(Self.examplesMax - examples.count).map { GoText.quote($0) }
            }
        } catch { return MirrorEnd.say("deletions from before this start may have been missed, since the keys cannot be compared: \(error.message)") }
        guard count > 0 else { return }
        let list = examples.joined(separator: ", ") + (count > examples.count ? ", …" : "")
        MirrorEnd.say(
            "the destination has \(KeyText.count(count)) that the source does not have: "
                + "\(list). Their deletion may have been missed while no mirror ran. They are kept; delete those that are copies")
    }

    /// Hands over the destination's keys that have the prefix, page by page.
    private func readDestination(_ take: ([[UInt8]]) throws(ExitError) -> Void) throws(ExitError) {
        try read(destination, under: names.destination, at: 0, take)
    }

    private func read(_ end: MirrorEnd, under prefix: [UInt8], at revision: Int64, _ take: ([[UInt8]]) throws(ExitError) -> Void) throws(ExitError) {
        var options = GetOptions()
        options.revision = revision
        options.limit = Self.pageKeys
        options.keysOnly = true
        var pages = RangePages(options.request(.prefix(prefix)), pinsRevision: false)
        while pages.hasMore {
            let page: [Mvccpb.KeyValue]
            do throws(ClientError) { page = try end.page(&pages) } catch { throw end.exit(error) }
            try take(page.map(\.key))
        }
    }

    // MARK: Changes

    /// Copies changes as they happen. Returns why the watch has ended.
    private func follow() throws(ExitError) -> ClientError {
        var options = WatchOptions()
        options.revision = saturatingSum(revision, 1)
        // Otherwise a watch without events could not be resumed after a compaction.
        options.progressNotify = true
        source.client.watchStream.pollProgress()
        // With --rev, the source may not have reached the first revision yet.
        let range: RawKeyRange = .prefix(names.prefix)
        let watch: BlockingWatch = hasSeenRevision ? source.client.watch(range, options, after: revision) : source.client.watch(range, options)
        defer { watch.cancel() }
        var batch = MirrorBatch(operationsMax: operationsMax)
        while true {
            let response: WatchResponse?
            // What has arrived already is written together.
            do throws(ClientError) { response = try watch.next(within: batch.isEmpty ? progress.secondsToReport : 0) } catch {
                try write(&batch)
                return error
            }
            progress.reportIfDue()
            guard let response else {
                try write(&batch)
                continue
            }
            source.isKnown = true
            var events = response.message.events[...]
            while let next = events.first?.kv?.modRevision {
                let together = events.prefix { $0.kv?.modRevision == next }
                events = events.dropFirst(together.count)
                try add(try together.map { event throws(ExitError) in try change(event) }, to: &batch)
                batch.revision = next
            }
        }
    }

    private func change(_ event: Mvccpb.Event) throws(ExitError) -> MirrorBatch.Change {
        let pair = event.kv ?? .init()
        return MirrorBatch.Change(key: try names.copy(of: pair.key), value: event.type == .delete ? nil : pair.value)
    }

    // MARK: Writing

    private func add(_ changes: [MirrorBatch.Change], to batch: inout MirrorBatch) throws(ExitError) {
        if !batch.hasRoom(for: changes) { try write(&batch) }
        for change in changes {
            if !batch.hasRoom(for: [change]) { try write(&batch) }
            batch.add(change)
        }
    }

    /// Writes the changes and begins the next batch.
    private func write(_ batch: inout MirrorBatch) throws(ExitError) {
        guard !batch.isEmpty else { return }
        let request = batch.request
        do throws(ClientError) {
            _ = try destination.ask { client throws(ClientError) in
                try client.call(.txn, request, returning: Etcdserverpb.TxnResponse.self)
            }
        } catch { throw destination.exit(error) }
        destination.settle()
        for change in batch.changes {
            if change.value == nil { written.remove(change.key.hashValue) } else { written.insert(change.key.hashValue) }
        }
        progress.total += batch.changes.count
        revision = max(revision, batch.revision)
        hasSeenRevision = hasSeenRevision || batch.revision > 0
        batch = MirrorBatch(operationsMax: operationsMax)
    }
}
