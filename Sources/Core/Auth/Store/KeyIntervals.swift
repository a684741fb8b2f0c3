import EtcdBase
import EtcdWire

/// The keys that a user may read, or those that a user may write: intervals that neither overlap nor touch, in ascending order.
///
/// A permission's range end has three forms, as in a range request: empty for one key, `\0` for all keys from the first on, and
/// otherwise the first key that is not included.
package struct KeyIntervals: Sendable, Equatable {
    private struct KeyInterval: Sendable, Equatable {
        var start: [UInt8]
        /// The first key after the interval. Nil: there is no end.
        var end: [UInt8]?

        /// Nil if the permission covers no key. Releases before 3.6 store such permissions too.
        init?(_ permission: Authpb.Permission) {
            guard !permission.key.isEmpty else { return nil }
            start = permission.key
            switch permission.rangeEnd {
            case []: end = permission.key + [0]
            case [0]: end = nil
            default:
                guard permission.key.compare(permission.rangeEnd.rawSpan) < 0 else { return nil }
                end = permission.rangeEnd
            }
        }

        /// Whether nothing is missing between the start and `key`. Nil: the end of all keys.
        func reaches(_ key: [UInt8]?) -> Bool {
            guard let end else { return true }
            guard let key else { return false }
            return key.compare(end.rawSpan) <= 0
        }
    }

    private var intervals: [KeyInterval] = []
    /// The keys of large roles. They are not merged into `intervals`, which would take memory and time for each of their users.
    private var shared: [KeyIntervals] = []

    package init() {}

    package init(_ permissions: some Sequence<Authpb.Permission>) { self.init(merging: permissions.compactMap { KeyInterval($0) }) }

    init(_ permissions: [Authpb.Permission], sharing others: [KeyIntervals]) {
        self.init(permissions)
        shared = others.filter { !$0.isEmpty }
        if intervals.isEmpty, shared.count == 1 { self = shared[0] }
    }

    private init(merging all: [KeyInterval]) {
        for interval in all.sorted(by: { $0.start.compare($1.start.rawSpan) < 0 }) {
            if let last = intervals.last, last.reaches(interval.start) {
                if !last.reaches(interval.end) { intervals[intervals.count - 1].end = interval.end }
            } else {
                intervals.append(interval)
            }
        }
    }

    private var merged: [KeyInterval] { shared.isEmpty ? intervals : KeyIntervals(merging: intervals + shared.flatMap(\.intervals)).intervals }

    package var isEmpty: Bool { intervals.isEmpty && shared.isEmpty }

    /// Whether all keys that a request names are included. `rangeEnd` has the three forms above.
    package func contains(_ key: RawSpan, _ rangeEnd: RawSpan) -> Bool {
        guard shared.isEmpty else { return containsInParts(key.array, rangeEnd) }
        return containsAlone(key, rangeEnd)
    }

    private func containsAlone(_ key: RawSpan, _ rangeEnd: RawSpan) -> Bool {
        guard let position = lastPosition(startingBy: key) else { return false }
        guard let end = intervals[position].end else { return true }
        if rangeEnd.isEmpty { return key.compare(end.rawSpan) < 0 }
        if rangeEnd.byteCount == 1, rangeEnd.byte(at: 0) == 0 { return false }
        return key.compare(end.rawSpan) < 0 && rangeEnd.compare(end.rawSpan) <= 0
    }

    /// A range may go on in another role where one role's interval ends.
    private func containsInParts(_ first: [UInt8], _ rangeEnd: RawSpan) -> Bool {
        var key: [UInt8] = first
        while true {
            var reached: [UInt8] = key
            for part in [self] + shared {
                if part.containsAlone(key.rawSpan, rangeEnd) { return true }
                if let end = part.lastPosition(startingBy: key.rawSpan).flatMap({ part.intervals[$0].end }), reached.compare(end.rawSpan) < 0 {
                    reached = end
                }
            }
            guard reached != key else { return false }
            key = reached
        }
    }

    package func contains(_ other: KeyIntervals) -> Bool {
        other.merged.allSatisfy { interval in
            let end: [UInt8] = interval.end ?? [0]
            return contains(interval.start.rawSpan, end.rawSpan)
        }
    }

    /// Every key.
    package static let all = KeyIntervals([Authpb.Permission.with { ($0.key, $0.rangeEnd) = ([0], [0]) }])

    /// Whether all keys with the prefix are included.
    package func contains(prefix: [UInt8]) -> Bool {
        let (start, end) = (prefix.isEmpty ? [0] : prefix, Self.end(ofPrefix: prefix) ?? [0])
        return contains(start.rawSpan, end.rawSpan)
    }

    /// The included keys that have the prefix and do not come before `first`, as ranges in ascending order. An end of `\0` is none.
    package func parts(ofPrefix prefix: [UInt8], from first: [UInt8] = []) -> [(start: [UInt8], end: [UInt8])] {
        let (first, last) = (first.compare(prefix.rawSpan) > 0 ? first : prefix, Self.end(ofPrefix: prefix))
        return merged.compactMap { interval in
            let start = interval.start.compare(first.rawSpan) > 0 ? interval.start : first
            guard let end = interval.reaches(last) ? last : interval.end else { return (start, [0]) }
            return start.compare(end.rawSpan) < 0 ? (start, end) : nil
        }
    }

    /// The first key after all with the prefix; nil if there is none.
    private static func end(ofPrefix prefix: [UInt8]) -> [UInt8]? {
        prefix.lastIndex { $0 < 0xFF }.map { Array(prefix[..<$0]) + [prefix[$0] + 1] }
    }

    /// The last interval that starts at `key` or before it.
    private func lastPosition(startingBy key: RawSpan) -> Int? {
        var low = 0
        var high = intervals.count
        while low < high {
            let middle = (low + high) / 2
            if intervals[middle].start.compare(key) <= 0 { low = middle + 1 } else { high = middle }
        }
        return low == 0 ? nil : low - 1
    }
}
