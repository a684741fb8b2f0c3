import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import Exports
import KeyTools
import TextFormats

/// Decides whether the arguments of `undo` may not select what the user meant: nothing at all, or the neighbours of a prefix.
/// Requires the selection to have seen the keys.
struct UndoSelectionCheck {
    let selection: UndoSelection
    let cluster: PatientClient
    let context: CommandContext
    /// Shows the keys of the earlier state to a search.
    let searchEarlier: (inout NearMiss) -> Void

    /// A search reads keys, so only the first words that select nothing get one.
    private static let searchesMax = 3

    /// `source` names the earlier state.
    func run(_ plan: KeyPlan, source: String) throws(ExitError) {
        let texts = emptyWords(in: "in the cluster or in \(source)")
        if !selection.hasSelected {
            // The keys may have been there in between, as when the same command has deleted them.
            guard let last = (try? RecentChanges(cluster, selection, limit: 1))?.lastRevision else {
                throw ExitError(ExitError.Status.error, texts.map { $0.last == "?" ? $0 : $0 + "." }.joined(separator: " ") + " Nothing was changed.")
            }
            return Terminal.warn("no key is selected in the cluster or in \(source). The last one was deleted at revision \(last)")
        }
        texts.forEach(Terminal.warn)
        try checkNeighbours(plan)
    }

    /// After a list of revisions that covers the whole history.
    func checkList() {
        for range in selection.ranges {
            let pages = KeyPages(cluster, range, at: 0)
            while !selection.unmet.isEmpty, let pair = try? pages.next() { _ = selection.selects(pair.key) }
        }
        emptyWords(in: "in the cluster or in its history").forEach(Terminal.warn)
    }

    /// To bring back a neighbour loses nothing, and the deletion may have lacked the same slash.
    private func checkNeighbours(_ plan: KeyPlan) throws(ExitError) {
        for (changes, losesValues) in [(plan.deletions, true), (plan.changes, true), (plan.creations, false)] {
            for change in changes {
                guard let neighbours = selection.neighbours(with: change.key) else { continue }
                let name = KeyPattern.escaping(neighbours.prefix)
                let text =
                    neighbours.text(change.key) + (neighbours.isFolder ? "" : "; the key alone is --match \(UndoSelection.word(name))")
                    + "; to select all of them, use --match \(UndoSelection.word(name + "**".utf8))"
                guard losesValues, context.bool("yes"), !context.bool("dry-run") else { return Terminal.warn(text) }
                throw .arguments(text + ". Nothing was changed.")
            }
        }
    }

    private func emptyWords(in place: String) -> [String] {
        guard !selection.unmet.isEmpty else { return selection.hasSelected ? [] : ["no key \(place) fits all the arguments"] }
        return selection.unmet.enumerated().map { index, word in
            func near(_ text: [UInt8]) -> NearMiss {
                var miss = NearMiss(text)
                guard index < Self.searchesMax else { return miss }
                searchEarlier(&miss)
                miss.search(cluster.client)
                return miss
            }
            let quoted = GoText.quote(word.text)
            switch word.kind {
            case .prefix: return "no key \(place) is under \(quoted)" + near(word.text).advice(forPrefix: word.text)
            case .namespace:
                let folder = selection.prefixes[0] + "namespaces/".utf8
                let meant = near(folder + word.text).meant.flatMap { $0.starts(with: folder) ? Array($0[folder.count...]) : nil } ?? []
                return "no key \(place) is of the namespace \(quoted) under \(GoText.quote(selection.prefixes[0]))"
                    + (meant.isEmpty ? "" : "; did you mean \(GoText.quote(meant))?")
            case .pattern:
                // A pattern is often written as if it began after the prefix.
                var meant = near(word.text).meant
                if let prefix = selection.givenPrefixes.first, !word.text.starts(with: prefix) { meant = near(prefix + word.text).meant ?? meant }
                let pattern = meant.map { KeyPattern.escaping($0) + ($0.last == Neighbours.slash ? "**" : "").utf8 }
                return "no key \(place) matches \(quoted) as a whole"
                    + (selection.givenPrefixes.allSatisfy(\.isEmpty) ? "" : " and is under the prefix")
                    + (word.text.contains(UInt8(ascii: ",")) ? " (for several patterns, repeat --match)" : "")
                    + (pattern.flatMap { $0 == word.text ? nil : "; did you mean \(GoText.quote($0))?" } ?? "")
            }
        }
    }
}
