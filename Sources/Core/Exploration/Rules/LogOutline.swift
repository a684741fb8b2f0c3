import EtcdBase

/// A log without its data. By Log Matching (Raft §5.3), that is enough to compare two logs.
struct LogOutline {
    private let base: LogPosition
    private let terms: [Term]

    init(base: LogPosition, entries: [Entry]) {
        self.base = base
        terms = entries.map(\.term)
    }

    var last: LogPosition { position(at: LogIndex(base.index.rawValue + UInt64(terms.count))) ?? base }

    /// Nil if the entry is compacted, or after the last one.
    func position(at index: LogIndex) -> LogPosition? {
        if index == base.index { return base }
        let offset: Int = Int(index.rawValue) - Int(base.index.next.rawValue)
        return terms.indices.contains(offset) ? LogPosition(index: index, term: terms[offset]) : nil
    }

    /// A compacted entry counts as held.
    func holds(_ entry: LogPosition) -> Bool { entry.index < base.index || position(at: entry.index) == entry }
}
