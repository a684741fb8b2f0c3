import EtcdBase

/// The free pages of a checkpoint. A run gets the first place at which it fits, so that the end of the file empties and can be cut off.
struct BoltFreePages {
    /// The number of the file's pages. etcd holds it against its quota.
    private(set) var end: Int
    private(set) var count: Int = 0
    /// Ascending. A run that is used up stays until the next `add`.
    private var runs: [Range<Int>] = []
    /// By length: no run before this place has so many pages.
    private var searched: [Int: Int] = [:]

    init(end: Int) { self.end = end }

    /// Where `take` would put so many pages. Nil: the file would grow.
    mutating func place(for pageCount: Int) -> Int? { firstRun(of: pageCount).map { runs[$0].lowerBound } }

    mutating func take(_ pageCount: Int) -> Int {
        guard let index = firstRun(of: pageCount) else {
            end += pageCount
            return end - pageCount
        }
        let first: Int = runs[index].lowerBound
        runs[index].removeFirst(pageCount)
        count -= pageCount
        return first
    }

    mutating func add(_ freed: [Range<Int>]) {
        var merged: [Range<Int>] = []
        for run in (runs + freed).sorted(by: { $0.lowerBound < $1.lowerBound }) where !run.isEmpty {
            guard let last = merged.last, last.upperBound >= run.lowerBound else {
                merged.append(run)
                continue
            }
            precondition(last.upperBound == run.lowerBound, "a page is freed once")
            merged[merged.count - 1] = last.lowerBound..<run.upperBound
        }
        if merged.last?.upperBound == end { end = merged.removeLast().lowerBound }
        runs = merged
        count = merged.reduce(0) { $0 + $1.count }
        searched = [:]
    }

    private mutating func firstRun(of pageCount: Int) -> Int? {
        let index: Int? = runs[searched[pageCount, default: 0]...].firstIndex { $0.count >= pageCount }
        searched[pageCount] = index ?? runs.count
        return index
    }
}
