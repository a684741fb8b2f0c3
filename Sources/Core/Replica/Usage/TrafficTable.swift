import EtcdBase

/// Operations and bytes by name: keys and prefixes, users, or addresses. Decides which names are given up when there are too many.
///
/// No count is ever dropped. The counts of rare names move to the longest prefix that they share with others, until that has enough to be worth a
/// place (the "hierarchical heavy hitters" of a stream). So a million keys below one prefix take a few places, and a busy key keeps its own.
struct TrafficTable {
    struct Name: Hashable {
        var text: Bytes
        /// It stands for all names that begin with the text.
        var isPrefix = false

        /// A text that is too long to be kept becomes a prefix.
        init(_ text: Bytes, isPrefix: Bool = false) {
            self.text = text.slice(0, count: min(text.count, TrafficTable.nameBytesMax))
            self.isPrefix = isPrefix || text.count > TrafficTable.nameBytesMax
        }
    }

    struct Counts: Equatable {
        var reads: Int64 = 0
        var writes: Int64 = 0
        var readBytes: Int64 = 0
        var writeBytes: Int64 = 0

        /// How much it deserves a place.
        var weight: Int64 { reads + writes + (readBytes + writeBytes + 4095) / 4096 }

        mutating func add(_ other: Counts, times: Int64 = 1) {
            reads += other.reads * times
            writes += other.writes * times
            readBytes += other.readBytes * times
            writeBytes += other.writeBytes * times
        }
    }

    static let (namesMax, nameBytesMax) = (512, 256)
    /// A name is given up for one with fewer of these separators only if it is much rarer than others.
    static let separators = [UInt8(ascii: "/"), UInt8(ascii: ":")]

    private(set) var counts: [Name: Counts] = [:]
    /// The weight below which names were last given up; 0 if none was.
    private var threshold: Int64 = 0
    /// Counts have moved to a name with fewer separators.
    private(set) var hasLostLevels = false

    var isFolded: Bool { threshold > 0 }

    mutating func add(_ name: Name, _ more: Counts, times: Int64 = 1) {
        if let position = counts.index(forKey: name) { return counts.values[position].add(more, times: times) }
        if counts.count >= Self.namesMax { makeRoom() }
        // The text lies in a batch of requests, which must not be kept.
        counts[Name(Bytes(copying: name.text.span), isPrefix: name.isPrefix), default: Counts()].add(more, times: times)
    }

    private mutating func makeRoom() {
        var folding = Folding(counts.map { ($0.key, $0.value) }.ordered { $0.name.text < $1.name.text })
        threshold = max(threshold, 2)
        while folding.fold(below: threshold) > Self.namesMax * 3 / 8 { threshold *= 2 }
        hasLostLevels = hasLostLevels || folding.hasLostLevels
        counts.removeAll(keepingCapacity: true)
        for (name, kept) in folding.kept { counts[name, default: Counts()].add(kept) }
    }

    /// A pass over the trie of the sorted names, from its leaves to its root.
    private struct Folding {
        typealias Entry = (name: Name, counts: Counts)

        private let entries: [Entry]
        /// Bytes that each name shares with the one before.
        private let shared: [Int]
        /// A name with more weight is always kept. It is such a share of all that there are few of them.
        private let busyWeight: Int64
        private var threshold: Int64 = 0
        private(set) var kept: [Entry] = []
        private(set) var hasLostLevels = false

        init(_ entries: [Entry]) {
            self.entries = entries
            busyWeight = entries.reduce(0) { $0 + $1.counts.weight } / 64
            shared = entries.indices.map { $0 == 0 ? 0 : entries[$0].name.text.sharedBytes(with: entries[$0 - 1].name.text) }
        }

        /// Returns how many names are kept.
        mutating func fold(below threshold: Int64) -> Int {
            (self.threshold, kept, hasLostLevels) = (threshold, [], false)
            let rest = fold(entries.indices, parentBytes: 0)
            if rest != Counts() { kept.append((Name(Bytes(), isPrefix: true), rest)) }
            return kept.count
        }

        /// Returns the counts that move to the parent. The depth of the recursion is bounded by the length of a name.
        private mutating func fold(_ node: Range<Int>, parentBytes: Int) -> Counts {
            let first = entries[node.lowerBound]
            guard let length = shared[node.dropFirst()].min() else { return keep(first, parentBytes: parentBytes) }
            var (rest, start) = (Counts(), node.lowerBound)
            for end in node.lowerBound + 1...node.upperBound where end == node.upperBound || shared[end] == length {
                rest.add(fold(start..<end, parentBytes: length))
                start = end
            }
            return keep((Name(first.name.text.slice(0, count: length), isPrefix: true), rest), parentBytes: parentBytes)
        }

        private mutating func keep(_ entry: Entry, parentBytes: Int) -> Counts {
            guard entry.counts != Counts() else { return Counts() }
            let own = entry.name.text.slice(parentBytes, count: entry.name.text.count - parentBytes)
            let endsLevel = TrafficTable.separators.contains { own.span.position(of: $0) != nil }
            guard entry.counts.weight * (endsLevel ? 64 : 1) < threshold, entry.counts.weight <= busyWeight else {
                kept.append(entry)
                return Counts()
            }
            hasLostLevels = hasLostLevels || endsLevel
            return entry.counts
        }
    }
}

extension Bytes {
    /// The length of the longest prefix of both.
    func sharedBytes(with other: Bytes) -> Int {
        let (mine, theirs) = (span, other.span)
        var length = 0
        while length < mine.byteCount, length < theirs.byteCount, mine.byte(at: length) == theirs.byte(at: length) { length += 1 }
        return length
    }
}
