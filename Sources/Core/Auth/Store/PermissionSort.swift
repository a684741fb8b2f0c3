import EtcdBase
import EtcdWire

/// Brings the permissions of a role into the order in which the official etcd has them.
///
/// etcd sorts them by their first keys, and those with the same first key may change places. A later grant changes the first permission that
/// begins with its key if both are for the same range, and otherwise adds one. So the order decides what a role permits, and members of both
/// kinds need the same. It comes from pattern-defeating quicksort (Peters, arXiv:2106.05123) with the parameters of Go's `sort.Sort`.
package struct PermissionSort {
    private var rows: [Authpb.Permission]

    /// Shorter parts are sorted by insertion, which keeps the order of equal keys.
    private static let insertionMax = 12
    /// From this length on, the pivot is the median of nine instead of three, and single misplaced rows are moved.
    private static let longMin = 50

    package static func sorted(_ rows: [Authpb.Permission]) -> [Authpb.Permission] {
        var work = PermissionSort(rows: rows)
        work.sort(0, rows.count)
        return work.rows
    }

    private func precedes(_ a: Int, _ b: Int) -> Bool {
        let key = rows[b].key
        return rows[a].key.compare(key.rawSpan) < 0
    }

    private func isDescending(_ place: Int) -> Bool { precedes(place, place - 1) }

    /// Sorts the rows from `start` up to `end`. Go changes to heapsort after many uneven partitions, which a list that is sorted except for its
    /// last row does not cause.
    private mutating func sort(_ start: Int, _ end: Int) {
        var (start, end) = (start, end)
        var (isEven, wasPartitioned) = (true, true)
        while end - start > Self.insertionMax {
            let count = end - start
            if !isEven { scatter(start, end) }
            var (pivot, swaps) = choosePivot(start, end)
            if swaps == 12 {
                rows[start..<end].reverse()
                pivot = start + end - 1 - pivot
                swaps = 0
            }
            if isEven, wasPartitioned, swaps == 0, moveFew(start, end) { return }
            if start > 0, !precedes(start - 1, pivot) {
                // Nothing here is smaller than the pivot.
                start = partitionEqual(start, end, pivot)
                continue
            }
            let middle: Int
            (middle, wasPartitioned) = partition(start, end, pivot)
            let (left, right) = (middle - start, end - middle)
            isEven = min(left, right) >= count / 8
            if left < right {
                sort(start, middle)
                start = middle + 1
            } else {
                sort(middle + 1, end)
                end = middle
            }
        }
        guard start < end else { return }
        for place in start + 1..<max(end, start + 1) { moveBack(place, notBefore: start) }
    }

    private mutating func moveBack(_ place: Int, notBefore start: Int) {
        var place = place
        while place > start, isDescending(place) {
            rows.swapAt(place, place - 1)
            place -= 1
        }
    }

    /// Moves up to five misplaced rows to their places. False: there are more, or the list is too short for that.
    private mutating func moveFew(_ start: Int, _ end: Int) -> Bool {
        var place = start + 1
        for _ in 0..<5 {
            while place < end, !isDescending(place) { place += 1 }
            if place == end { return true }
            if end - start < Self.longMin { return false }
            rows.swapAt(place, place - 1)
            if place - start >= 2 { moveBack(place - 1, notBefore: 0) }
            var next = place + 1
            while next < end, isDescending(next) {
                rows.swapAt(next, next - 1)
                next += 1
            }
        }
        return false
    }

    /// Returns the pivot's new place, and whether all rows were on their sides of it already.
    private mutating func partition(_ start: Int, _ end: Int, _ pivot: Int) -> (place: Int, wasPartitioned: Bool) {
        rows.swapAt(start, pivot)
        var (low, high) = (start + 1, end - 1)
        var wasPartitioned = true
        while true {
            while low <= high, precedes(low, start) { low += 1 }
            while low <= high, !precedes(high, start) { high -= 1 }
            if low > high { break }
            rows.swapAt(low, high)
            (low, high, wasPartitioned) = (low + 1, high - 1, false)
        }
        rows.swapAt(high, start)
        return (high, wasPartitioned)
    }

    /// Puts the rows that equal the pivot first. Returns the place behind them.
    private mutating func partitionEqual(_ start: Int, _ end: Int, _ pivot: Int) -> Int {
        rows.swapAt(start, pivot)
        var (low, high) = (start + 1, end - 1)
        while true {
            while low <= high, !precedes(start, low) { low += 1 }
            while low <= high, precedes(start, high) { high -= 1 }
            if low > high { return low }
            rows.swapAt(low, high)
            (low, high) = (low + 1, high - 1)
        }
    }

    /// Puts three rows from anywhere into the middle, after an uneven partition.
    private mutating func scatter(_ start: Int, _ end: Int) {
        let count = end - start
        let mask = (1 << (Int.bitWidth - count.leadingZeroBitCount)) - 1
        let middle = start + count / 4 * 2
        var random = UInt64(count)
        for place in middle - 1...middle + 1 {
            random ^= random << 13
            random ^= random >> 7
            random ^= random << 17
            let other = Int(truncatingIfNeeded: random) & mask
            rows.swapAt(place, start + (other >= count ? other - count : other))
        }
    }

    /// Returns the median of some rows, and how many pairs of them were in descending order.
    private func choosePivot(_ start: Int, _ end: Int) -> (pivot: Int, swaps: Int) {
        let quarter = (end - start) / 4
        var (first, second, third) = (start + quarter, start + quarter * 2, start + quarter * 3)
        var swaps = 0
        if end - start >= Self.longMin {
            first = median(first - 1, first, first + 1, &swaps)
            second = median(second - 1, second, second + 1, &swaps)
            third = median(third - 1, third, third + 1, &swaps)
        }
        return (median(first, second, third, &swaps), swaps)
    }

    private func median(_ first: Int, _ second: Int, _ third: Int, _ swaps: inout Int) -> Int {
        var (first, second, third) = (first, second, third)
        func order(_ a: inout Int, _ b: inout Int) {
            guard precedes(b, a) else { return }
            swap(&a, &b)
            swaps += 1
        }
        order(&first, &second)
        order(&second, &third)
        order(&first, &second)
        return second
    }
}
