import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire
import Exports
import TextFormats

/// The latest revisions that changed some keys, found by watching the history. Decides how far back to look, and when a watch has caught up.
package final class RecentChanges {
    private struct Row {
        var puts = 0
        var deletions = 0
        let firstKey: [UInt8]
    }

    /// A Go member serves the watches that are behind every 100 ms, and before 3.5.13 it reports progress that they have not made.
    private static let silenceSeconds = 0.3

    private let cluster: PatientClient
    private let selection: UndoSelection
    private let limit: Int
    package let revision: Int64
    private var compactRevision: Int64 = 0
    /// False if a watch fell silent without saying that it had caught up.
    package private(set) var isCertain = true
    private var rows: [Int64: Row] = [:]
    private var bar = ProgressBar("Reading the history")

    private var latest: [(key: Int64, value: Row)] { Array(rows.ordered { $0.key > $1.key }.prefix(limit)) }

    /// The limit was reached, so there may be earlier changes.
    package var isFull: Bool { rows.count >= limit }
    package var lastRevision: Int64? { rows.keys.max() }

    package init(_ cluster: PatientClient, _ selection: UndoSelection, limit: Int) throws(ClientError) {
        self.cluster = cluster
        self.selection = selection
        self.limit = limit
        revision = try cluster.revision(reading: selection.ranges[0].key)
        defer { bar.interrupt() }
        // A watch sends the values too, so the older history is read only if the newer has too few changes.
        var (last, span) = (revision, Int64(5000))
        while last > max(1, compactRevision), rows.count < limit {
            let first = max(last - span, compactRevision, 1) + 1
            do throws(ClientError) {
                for range in selection.ranges { try read(range, first...last) }
                (last, span) = (first - 1, min(span, .max / 16) * 16)
            } catch {
                guard let compacted = error.watchCanceled?.compactRevision, compacted > compactRevision else { throw error }
                compactRevision = compacted
                rows = rows.filter { $0.key > last }
            }
        }
    }

    private func read(_ range: RawKeyRange, _ revisions: ClosedRange<Int64>) throws(ClientError) {
        var options = WatchOptions()
        options.revision = revisions.lowerBound
        let watch = cluster.client.watch(range, options)
        defer { watch.cancel() }
        var heard = Clock.now
        while true {
            guard let response = try watch.next(within: Self.silenceSeconds)?.message else {
                if (Clock.now - heard).seconds > max(5, cluster.client.timeout ?? 0) {
                    // Some proxies do not pass on the request for progress. The read fails if the cluster is what is silent.
                    _ = try cluster.revision(reading: range.key)
                    isCertain = false
                    return
                }
                cluster.client.watchStream.requestProgress()
                continue
            }
            heard = Clock.now
            for event in response.events where revisions.contains(event.kv?.modRevision ?? 0) { count(event) }
            let reached = response.events.last?.kv?.modRevision ?? response.header?.revision ?? 0
            if reached >= revisions.upperBound { return }
            bar.update(Int(reached - revisions.lowerBound), of: revisions.count)
        }
    }

    private func count(_ event: Mvccpb.Event) {
        guard let pair = event.kv, selection.selects(pair.key) else { return }
        var row = rows[pair.modRevision] ?? Row(firstKey: pair.key)
        if event.type == .delete { row.deletions += 1 } else { row.puts += 1 }
        rows[pair.modRevision] = row
        if rows.count / 2 > max(limit, 1000) { rows = Dictionary(uniqueKeysWithValues: latest.map { ($0.key, $0.value) }) }
    }

    package var text: String {
        let compacted = compactRevision > 0 ? "The history before revision \(compactRevision) is compacted; --from reads a snapshot or backup.\n" : ""
        let shown = latest
        guard let newest = shown.first else { return "No revision in the history has changed these keys.\n" + compacted }
        let cells = shown.map {
            ["\($0.key)", "\($0.value.puts)", "\($0.value.deletions)", KeyText.word($0.value.firstKey), "--to \($0.key - 1)"]
        }
        return Output.table(["revision", "puts", "deletions", "first key", "state before"], cells).text
            + (shown.count == limit ? "--limit shows more revisions.\n" : compacted)
            + "Nothing was changed. To undo the latest of these: etcdctl undo --to \(newest.key - 1) \(selection.words)\n"
    }

    package var json: [UInt8] {
        var json = ExportText()
        json.append("{\"revision\": \(revision), \"changes\": [")
        for (index, (revision, row)) in latest.enumerated() {
            json.append("\(index > 0 ? ", " : ""){\"revision\": \(revision), \"puts\": \(row.puts), \"deletions\": \(row.deletions), ")
            json.append(field: "first_key", row.firstKey)
            json.append("}")
        }
        json.append("]}\n")
        return json.take()
    }
}
