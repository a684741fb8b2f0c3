import EtcdBase

/// Puts the records of a restore in the order of their keys. One byte of the keys after the other decides where a record goes, within the array
/// itself (American flag sort; McIlroy, Bostic and McIlroy, "Engineering Radix Sort", 1993).
///
/// Reading a record costs a cache miss. So each item carries seven bytes of its key, and records are read again only where these agree.
enum KeySorter {
    struct Item {
        let ref: KeyRef
        /// Seven bytes of the key, and in the lowest byte how many of them the key has; 255 if it has more. So a key comes before those that it
        /// begins.
        fileprivate var head: UInt64 = 0

        init(_ ref: KeyRef) { self.ref = ref }
    }

    /// Neighbours whose keys begin with the same bytes.
    struct Run {
        var start: Int
        var end: Int
        /// Length of what all keys share before their heads.
        fileprivate var shared = 0
        /// Where the heads have the byte that comes next. Below 0: the heads have to be read from the records.
        fileprivate var shift = -8
    }

    /// Runs up to this length are sorted by insertion.
    private static let shortCount = 32

    /// Requires that all keys differ.
    static func sort(_ items: inout [Item]) {
        var items = items.mutableSpan
        sort(&items, [Run(start: 0, end: items.count)])
    }

    /// `runs`: all that is not in order yet.
    private static func sort(_ items: inout MutableSpan<Item>, _ runs: [Run]) {
        var runs = runs
        while let run = runs.popLast() {
            if run.end - run.start > shortCount { distribute(run, &items, &runs) } else { insert(run, &items) }
        }
    }

    // MARK: Halves

    /// Two parts of an array, the first with the smaller keys.
    struct Halves {
        fileprivate(set) var middle = 0
        fileprivate(set) var first: [Run] = []
        /// Places in the second part.
        fileprivate(set) var second: [Run] = []
    }

    /// Divides the array near its middle, so that two threads can go on with `sort`. Requires that all keys differ.
    static func halve(_ items: inout [Item]) -> Halves {
        var items = items.mutableSpan
        let middle = items.count / 2
        // In ascending order. Each step divides the run that has the middle.
        var runs = [Run(start: 0, end: items.count)]
        var index = 0
        while runs[index].end - runs[index].start > max(items.count / 8, shortCount) {
            var divided: [Run] = []
            distribute(runs[index], &items, &divided)
            runs.replaceSubrange(index...index, with: divided)
            while runs[index].end <= middle { index += 1 }
        }
        if middle - runs[index].start > runs[index].end - middle { index += 1 }
        let start = index < runs.count ? runs[index].start : items.count
        var halves = Halves(middle: start, first: Array(runs[..<index]), second: Array(runs[index...]))
        for index in halves.second.indices {
            halves.second[index].start -= start
            halves.second[index].end -= start
        }
        return halves
    }

    /// Sorts one of the halves. Nothing else may use its items meanwhile.
    @unsafe
    static func sort(_ half: UnsafeMutableBufferPointer<Item>, _ runs: [Run]) -> UnsafeMutableBufferPointer<Item> {
        var items = unsafe half.mutableSpan
        sort(&items, runs)
        return unsafe half
    }

    // MARK: Runs

    private static func readHeads(_ run: inout Run, _ items: inout MutableSpan<Item>) {
        let sample = items[run.start].ref.key
        var shared = sample.byteCount
        for index in run.start..<run.end {
            items[min(index + KeyRef.fetchDistance, run.end - 1)].ref.prefetch()
            shared = min(shared, commonPrefix(sample, items[index].ref.key, after: run.shared))
        }
        for index in run.start..<run.end {
            items[min(index + KeyRef.fetchDistance, run.end - 1)].ref.prefetch()
            items[index].head = head(items[index].ref.key, after: shared)
        }
        run.shared = shared
        run.shift = 56
    }

    private static func head(_ key: RawSpan, after shared: Int) -> UInt64 {
        let count = key.byteCount - shared
        if count > 7 { return key.loadBigEndian64(at: shared) | 0xFF }
        var head: UInt64 = 0
        for offset in 0..<7 { head = head << 8 | (offset < count ? UInt64(key.byte(at: shared + offset)) : 0) }
        return head << 8 | UInt64(count)
    }

    /// Puts the items with the same next byte together, and adds their runs to `runs`.
    private static func distribute(_ run: Run, _ items: inout MutableSpan<Item>, _ runs: inout [Run]) {
        var run = run
        if run.shift < 0 { readHeads(&run, &items) }
        var differing: UInt64 = 0
        for index in run.start..<run.end { differing |= items[index].head ^ items[run.start].head }
        // The keys differ, and so do heads that begin behind all that the keys share. Heads that a longer run has read may be all the same.
        guard differing != 0 else { return runs.append(Run(start: run.start, end: run.end, shared: run.shared + 7)) }
        run.shift = (63 - differing.leadingZeroBitCount) & ~7
        let shift = UInt64(run.shift)
        func byte(_ item: Item) -> Int { Int(truncatingIfNeeded: item.head &>> shift & 0xFF) }
        // For each byte: where the next item with it goes, and where the last one is followed by others.
        var next = InlineArray<256, Int>(repeating: 0)
        var ends = InlineArray<256, Int>(repeating: 0)
        for index in run.start..<run.end { ends[byte(items[index])] += 1 }
        // Keys of text use few of the 256 bytes.
        let (sample, open) = (byte(items[run.start]), Int(truncatingIfNeeded: differing &>> shift))
        let values = (sample & ~open)...(sample | open)
        var place = run.start
        for value in values {
            next[value] = place
            place += ends[value]
            ends[value] = place
        }
        for value in values {
            while next[value] < ends[value] {
                var item = items[next[value]]
                var wanted = byte(item)
                while wanted != value {
                    let displaced = items[next[wanted]]
                    items[next[wanted]] = item
                    next[wanted] += 1
                    item = displaced
                    wanted = byte(item)
                }
                items[next[value]] = item
                next[value] += 1
            }
        }
        let shared = run.shift == 0 ? run.shared + 7 : run.shared
        var start = run.start
        for value in values where ends[value] > start {
            runs.append(Run(start: start, end: ends[value], shared: shared, shift: run.shift - 8))
            start = ends[value]
        }
    }

    private static func insert(_ run: Run, _ items: inout MutableSpan<Item>) {
        var run = run
        if run.end - run.start > 2, run.shift <= 0 { readHeads(&run, &items) }
        var index = run.start + 1
        while index < run.end {
            let item = items[index]
            var place = index
            while place > run.start, isBefore(item, items[place - 1]) {
                items[place] = items[place - 1]
                place -= 1
            }
            items[place] = item
            index += 1
        }
    }

    private static func isBefore(_ a: Item, _ b: Item) -> Bool { a.head != b.head ? a.head < b.head : a.ref.key.compare(b.ref.key) < 0 }
}
