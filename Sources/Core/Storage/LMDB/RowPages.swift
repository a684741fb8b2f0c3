/// The pages for long rows that hold none now, and which of them the next row gets. Background thread.
///
/// LMDB searches its whole free list for each run of pages, and writes that list again with each commit. Here neither depends on the size of the store.
/// Nothing of this is stored: a page is free if the check at a start finds that nothing refers to it.
struct RowPages: Sendable {
    /// One bit for each page of the file.
    private var free: [UInt64] = []
    /// Runs of free pages by their length, the lowest in the file last. The last list has all long ones.
    private var runs: [[Range<Int>]] = []
    private static let listCount = 512
    /// Pages have become free that are in no run yet.
    private var isOutdated = false
    /// Pages of deleted rows, with the transaction that has deleted them, oldest first. Earlier states of the store still have these rows.
    private var freed: [(transaction: UInt64, pages: [Range<Int>])] = []

    init() {}

    /// `pages`: all that are free after `transaction`.
    init(_ pages: [Range<Int>], after transaction: UInt64) { add(pages, freedBy: transaction) }

    mutating func add(_ pages: [Range<Int>], freedBy transaction: UInt64) {
        if !pages.isEmpty { freed.append((transaction, pages)) }
    }

    /// The oldest transaction whose pages still wait.
    var firstWaiting: UInt64? { freed.first?.transaction }

    /// Nothing needs the states before `transaction` any more: no reader, and no start after a power loss.
    mutating func release(through transaction: UInt64) {
        let count = freed.prefix { $0.transaction <= transaction }.count
        for entry in freed.prefix(count) { for pages in entry.pages { mark(pages, isFree: true) } }
        freed.removeFirst(count)
        if count > 0 { isOutdated = true }
    }

    /// Pages by which the file has grown.
    mutating func add(new pages: Range<Int>) {
        mark(pages, isFree: true)
        list(pages)
    }

    /// Undoes a transaction that was not committed. `end`: the store has no pages from here on.
    mutating func giveBack(_ taken: [Range<Int>], end: Int) {
        for pages in taken { mark(pages, isFree: true) }
        if end < 64 * free.count { mark(end..<64 * free.count, isFree: false) }
        (runs, isOutdated) = ([], true)
    }

    /// The first of `count` pages, from the shortest run that has so many. Nil: there is none.
    mutating func take(_ count: Int) -> Int? {
        var found = takeRun(count)
        if found == nil, isOutdated {
            findRuns()
            found = takeRun(count)
        }
        guard let run = found else { return nil }
        mark(run.lowerBound..<run.lowerBound + count, isFree: false)
        list(run.lowerBound + count..<run.upperBound)
        return run.lowerBound
    }

    private mutating func takeRun(_ count: Int) -> Range<Int>? {
        guard !runs.isEmpty else { return nil }
        for length in min(count, Self.listCount - 1)..<Self.listCount where !runs[length].isEmpty {
            if let place = runs[length].lastIndex(where: { $0.count >= count }) { return runs[length].remove(at: place) }
        }
        return nil
    }

    private mutating func list(_ run: Range<Int>) {
        guard !run.isEmpty else { return }
        if runs.isEmpty { runs = Array(repeating: [], count: Self.listCount) }
        runs[min(run.count, Self.listCount - 1)].append(run)
    }

    /// All pages that a row could get now.
    mutating func freeRuns() -> [Range<Int>] {
        findRuns()
        return runs.flatMap(\.self)
    }

    /// Neighbours that have become free one by one make one run.
    private mutating func findRuns() {
        for length in runs.indices { runs[length].removeAll(keepingCapacity: true) }
        var start = next(from: 0, isFree: true)
        while start < 64 * free.count {
            let end = next(from: start, isFree: false)
            list(start..<end)
            start = next(from: end, isFree: true)
        }
        for length in runs.indices { runs[length].reverse() }
        isOutdated = false
    }

    /// The page behind the last bit if there is no such page.
    private func next(from page: Int, isFree: Bool) -> Int {
        var (word, mask) = (page / 64, UInt64.max << UInt64(page % 64))
        while word < free.count {
            let bits = (isFree ? free[word] : ~free[word]) & mask
            if bits != 0 { return 64 * word + bits.trailingZeroBitCount }
            (word, mask) = (word + 1, .max)
        }
        return 64 * free.count
    }

    private mutating func mark(_ pages: Range<Int>, isFree: Bool) {
        let words = (pages.upperBound + 63) / 64
        if words > free.count { free += repeatElement(0, count: words - free.count) }
        var page = pages.lowerBound
        while page < pages.upperBound {
            let count = min(64 - page % 64, pages.upperBound - page)
            let mask = (UInt64.max >> UInt64(64 - count)) << UInt64(page % 64)
            if isFree { free[page / 64] |= mask } else { free[page / 64] &= ~mask }
            page += count
        }
    }
}
