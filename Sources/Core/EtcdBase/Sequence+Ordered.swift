/// `sorted` for lists whose sorting is no hot spot. The order is the same, and as stable.
///
/// The optimizer makes a copy of the whole algorithm for each call of `sorted`, which takes it half a second. These share one copy, and pay a call
/// for each comparison.
extension Sequence {
    @inlinable
    package func ordered(by isBefore: (Element, Element) -> Bool) -> [Element] {
        let elements: [Element] = Array(self)
        var result: [Element] = elements
        sortPositions(count: elements.count, by: { isBefore(elements[$0], elements[$1]) }, move: { result[$1] = elements[$0] })
        return result
    }

    @inlinable
    package func ordered() -> [Element] where Element: Comparable { ordered(by: <) }
}

/// Calls `move` for each element that is not in its place.
@usableFromInline
@inline(never)
func sortPositions(count: Int, by isBefore: (Int, Int) -> Bool, move: (_ from: Int, _ to: Int) -> Void) {
    guard count > 1 else { return }
    for (place, position) in (0..<count).sorted(by: isBefore).enumerated() where place != position {
        move(position, place)
    }
}
