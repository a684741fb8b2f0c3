import EtcdBase
import Raft
import Storage

/// The durable part of a log: the term of each entry.
package struct DurableLog {
    package private(set) var base = LogIndex.zero
    private var terms: [Term] = []

    package init() {}

    package var last: LogIndex { LogIndex(base.rawValue + UInt64(terms.count)) }

    package subscript(index: LogIndex) -> Term? {
        guard index > base, index <= last else { return nil }
        return terms[Int(index.rawValue - base.rawValue - 1)]
    }

    package mutating func restart(after base: LogIndex) {
        self.base = base
        terms.removeAll(keepingCapacity: true)
    }

    package mutating func append(_ index: LogIndex, _ term: Term) {
        if index <= base { restart(after: index.previous) }
        if index <= last { terms.removeSubrange(Int(index.rawValue - base.rawValue - 1)...) }
        if terms.isEmpty { base = index.previous }
        terms.append(term)
    }

    /// Compares what a start has read, `entries` after `snapshot`, with what it must be: everything that was durable, followed by
    /// as many of the `unsynced` entries, in the order in which they were written, as reached the disk. Returns nil if they
    /// agree. An entry may have replaced one of a later term: the leader of a still later term had it from an earlier one (Raft,
    /// figure 8).
    package func difference(from entries: [Entry], behind snapshot: WALSnapshot, unsynced: [(LogIndex, Term)]) -> String? {
        var expected = self
        // A snapshot from the leader replaced a log that had a different entry at its index.
        if let term = expected[snapshot.index], term != snapshot.term { expected.restart(after: snapshot.index) }
        guard let first = expected.difference(from: entries, behind: snapshot.index) else { return nil }
        for (index, term) in unsynced {
            expected.append(index, term)
            if expected.difference(from: entries, behind: snapshot.index) == nil { return nil }
        }
        return first
    }

    /// Compares the entries after both beginnings.
    private func difference(from entries: [Entry], behind start: LogIndex) -> String? {
        let end = entries.last?.index ?? start
        guard max(last, start) == end else { return "with a log that ends at \(end); up to \(last) was durable" }
        for entry in entries where entry.index > base {
            guard let term = self[entry.index], term != entry.term else { continue }
            return "without entry \(entry.index) of term \(term): it has one of term \(entry.term)"
        }
        return nil
    }
}
