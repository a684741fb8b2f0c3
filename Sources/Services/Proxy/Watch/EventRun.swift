import EtcdBase

/// Events of one response, as the member has encoded them: whole revisions in ascending order.
///
/// All clients that get these events share the bytes.
struct EventRun {
    struct Mark {
        var revision: Int64
        /// Where the event begins in `bytes`.
        var offset: Int
    }

    /// Fields `events` of a WatchResponse with their tags, one after the other.
    let bytes: Bytes
    /// One for each event; never empty.
    let marks: [Mark]

    var first: Int64 { marks[0].revision }
    var last: Int64 { marks[marks.count - 1].revision }

    /// Upstream etcd ends a response after so many revisions, and still puts its newest revision into the header.
    private static let upstreamRevisionsMax: Int = 1000

    /// Whether events up to the header's revision may be missing. A client that resumes after that revision would skip them.
    var mayBeCutOff: Bool {
        guard marks.count >= Self.upstreamRevisionsMax else { return false }
        return 1 + marks.indices.dropFirst().count { marks[$0].revision != marks[$0 - 1].revision } >= Self.upstreamRevisionsMax
    }

    /// The events from `revision` on; nil if there is none.
    func suffix(from revision: Int64) -> EventRun? {
        guard first < revision else { return self }
        guard let start = marks.firstIndex(where: { $0.revision >= revision }) else { return nil }
        return part(start..<marks.count)
    }

    private func part(_ range: Range<Int>) -> EventRun {
        let start = marks[range.lowerBound].offset
        let end = range.upperBound < marks.count ? marks[range.upperBound].offset : bytes.count
        let marks = marks[range].map { Mark(revision: $0.revision, offset: $0.offset - start) }
        return EventRun(bytes: bytes.slice(start, count: end - start), marks: marks)
    }

    /// Parts that are each smaller than `bytesMax` or have only one event. A response's other fields count as 64 bytes, as in a member.
    func fragments(bytesMax: Int) -> [EventRun] {
        var parts: [EventRun] = []
        var start = 0
        while start < marks.count {
            var end = start + 1
            while end < marks.count, (end + 1 < marks.count ? marks[end + 1].offset : bytes.count) - marks[start].offset + 64 < bytesMax { end += 1 }
            parts.append(part(start..<end))
            start = end
        }
        return parts
    }
}
