// These hide the functions of the same names in Swift's _StringProcessing. One call of those links the whole engine for regular expressions, with its
// Unicode tables, into a static executable. They are hidden only in files that import this module; release.sh names any call that is left.

extension Collection {
    package func trimmingPrefix(while predicate: (Element) throws -> Bool) rethrows -> SubSequence { try drop(while: predicate) }
}

extension Collection where Element: Equatable {
    package func trimmingPrefix<Prefix: Sequence>(_ prefix: Prefix) -> SubSequence where Prefix.Element == Element {
        self[(end(of: prefix, at: startIndex) ?? startIndex)...]
    }

    @_disfavoredOverload
    package func contains<Other: Collection>(_ other: Other) -> Bool where Other.Element == Element { search(other, from: startIndex) != nil }

    @_disfavoredOverload
    package func split<Separator: Collection>(separator: Separator, maxSplits: Int = .max, omittingEmptySubsequences: Bool = true) -> [SubSequence]
    where Separator.Element == Element {
        precondition(!separator.isEmpty)
        var (parts, start): ([SubSequence], Index) = ([], startIndex)
        while parts.count < maxSplits, let found = search(separator, from: start) {
            if start < found.lowerBound || !omittingEmptySubsequences { parts.append(self[start..<found.lowerBound]) }
            start = found.upperBound
        }
        return start < endIndex || !omittingEmptySubsequences ? parts + [self[start...]] : parts
    }

    /// Nil unless `elements` begin at `start`.
    private func end(of elements: some Sequence<Element>, at start: Index) -> Index? {
        var position: Index = start
        for element in elements {
            guard position < endIndex, self[position] == element else { return nil }
            formIndex(after: &position)
        }
        return position
    }

    fileprivate func search(_ other: some Collection<Element>, from start: Index) -> Range<Index>? {
        guard let first = other.first else { return start..<start }
        var position: Index = start
        while let candidate = self[position...].firstIndex(of: first) {
            if let end = end(of: other, at: candidate) { return candidate..<end }
            position = index(after: candidate)
        }
        return nil
    }
}

extension BidirectionalCollection where Element: Comparable {
    package func firstRange<Other: Collection>(of other: Other) -> Range<Index>? where Other.Element == Element { search(other, from: startIndex) }
}

extension StringProtocol {
    package func contains(_ other: String) -> Bool { search(other, from: startIndex) != nil }
}

extension RangeReplaceableCollection where Element: Equatable {
    package func replacing<Other: Collection, Replacement: Collection>(_ other: Other, with replacement: Replacement, maxReplacements: Int = .max)
        -> Self
    where Other.Element == Element, Replacement.Element == Element {
        // An empty text is nowhere to be replaced.
        guard !other.isEmpty else { return self }
        var (result, start, count): (Self, Index, Int) = (Self(), startIndex, 0)
        while count < maxReplacements, let found = search(other, from: start) {
            result.append(contentsOf: self[start..<found.lowerBound])
            result.append(contentsOf: replacement)
            (start, count) = (found.upperBound, count + 1)
        }
        result.append(contentsOf: self[start...])
        return result
    }
}
