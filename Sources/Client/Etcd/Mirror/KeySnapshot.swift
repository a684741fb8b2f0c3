/// The keys of a range as they were at one revision, in ascending order. It never changes, and is cheap to keep.
public struct KeySnapshot: Sendable {
    /// The cluster had exactly these keys and values at this revision.
    public internal(set) var revision: Revision
    /// The number of keys.
    public private(set) var count: Int
    /// Sorted, and none is empty. A change copies one of them and this list, and shares the others with earlier snapshots.
    private var pages: [[KeyValue]]

    private static let pageCount = 256

    /// For tests. Of two with the same key, the later one counts.
    public init(keyValues: some Sequence<KeyValue>, revision: Revision) {
        self.init(Dictionary(keyValues.map { ($0.key, $0) }) { $1 }.values.sorted { $0.key < $1.key }, revision: revision)
    }

    init(_ sorted: [KeyValue], revision: Revision) {
        self.revision = revision
        count = sorted.count
        pages = stride(from: 0, to: count, by: Self.pageCount).map { Array(sorted[$0..<Swift.min($0 + Self.pageCount, sorted.count)]) }
    }

    /// One key; nil if it does not exist.
    public subscript(key: some ByteStringConvertible) -> KeyValue? {
        let key = key.byteString
        let index = firstIndex(notBefore: key)
        return index < endIndex && self[index].key == key ? self[index] : nil
    }

    /// The keys that begin with `prefix`.
    public func withPrefix(_ prefix: some ByteStringConvertible) -> Slice<KeySnapshot> {
        let range = KeyRange.prefix(prefix)
        return self[firstIndex(notBefore: range.start)..<(range.end == "\0" ? endIndex : firstIndex(notBefore: range.end))]
    }

    mutating func apply(_ event: WatchEvent) {
        let index = firstIndex(notBefore: event.key)
        let exists = index < endIndex && self[index].key == event.key
        if let current = event.current {
            if exists { pages[index.page][index.offset] = current } else { insert(current, at: index) }
        } else if exists {
            count -= 1
            pages[index.page].remove(at: index.offset)
            if pages[index.page].isEmpty { pages.remove(at: index.page) }
        }
    }

    private mutating func insert(_ keyValue: KeyValue, at index: Index) {
        count += 1
        guard let last = pages.indices.last else { return pages.append([keyValue]) }
        let (page, offset) = index == endIndex ? (last, pages[last].count) : (index.page, index.offset)
        pages[page].insert(keyValue, at: offset)
        guard pages[page].count >= 2 * Self.pageCount else { return }
        pages.insert(Array(pages[page][Self.pageCount...]), at: page + 1)
        pages[page].removeSubrange(Self.pageCount...)
    }

    private func firstIndex(notBefore key: ByteString) -> Index {
        let page = pages.partitionPoint { $0[$0.count - 1].key < key }
        return Index(page: page, offset: page < pages.count ? pages[page].partitionPoint { $0.key < key } : 0)
    }
}

extension KeySnapshot: Collection {
    /// The position of a key.
    public struct Index: Comparable, Sendable {
        let page: Int
        let offset: Int

        /// Before.
        public static func < (first: Index, second: Index) -> Bool { (first.page, first.offset) < (second.page, second.offset) }
    }

    /// Of the smallest key.
    public var startIndex: Index { Index(page: 0, offset: 0) }
    /// After the largest key.
    public var endIndex: Index { Index(page: pages.count, offset: 0) }
    /// The key at a position.
    public subscript(position: Index) -> KeyValue { pages[position.page][position.offset] }

    /// Of the next key.
    public func index(after index: Index) -> Index {
        index.offset + 1 < pages[index.page].count ? Index(page: index.page, offset: index.offset + 1) : Index(page: index.page + 1, offset: 0)
    }
}

extension Array {
    /// The number of elements at the beginning for which `isBefore` holds. It must hold for no later one.
    fileprivate func partitionPoint(_ isBefore: (Element) -> Bool) -> Int {
        var (low, high) = (0, count)
        while low < high {
            let middle = (low + high) / 2
            if isBefore(self[middle]) { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
