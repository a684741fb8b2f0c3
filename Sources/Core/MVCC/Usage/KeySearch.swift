import EtcdBase
import EtcdWire

/// Decides which keys match a search, and when a page of matches is full. A member feeds it from its store, and `etcdctl` from ranges of a member
/// that lacks the call.
package struct KeySearch: ~Copyable {
    private let text: [UInt8]
    private let readsKeys: Bool
    package let readsValues: Bool
    /// Nil: case matters.
    private let folding: CaseFolding?
    private let limit: Int
    private var folded = ByteBuffer()
    private var pageBytes = 0
    /// It lacks what only the caller knows: the header, the revision, and what is left.
    package private(set) var response = Usagepb.SearchResponse()

    /// An excerpt has so many bytes before the match, and at most `excerptBytes` in all.
    private static let (leadingBytes, excerptBytes) = (24, 80)

    package init(_ request: Usagepb.SearchRequest) throws(UsageRefusal) {
        try UsageRefusal.check("the length of the text", Int64(request.text.count), in: 1...65_536)
        try UsageRefusal.check("the limit", request.limit)
        try UsageRefusal.check("the target", Int64(request.target.rawValue), in: 0...2)
        self.init(checked: request)
    }

    private init(checked request: Usagepb.SearchRequest) {
        let folding = request.ignoreCase ? CaseFolding(for: request.text) : nil
        var folded = ByteBuffer()
        folding?.fold(request.text.rawSpan, into: &folded)
        text = folding == nil ? request.text : folded.span.array
        self.folding = folding
        readsKeys = request.target != .values
        readsValues = request.target != .keys
        limit = request.limit == 0 ? .max : Int(request.limit)
    }

    package var isFull: Bool { response.matches.count >= limit || pageBytes >= UsagePage.bytesMax }

    /// `value` may be empty unless `readsValues`.
    package mutating func add(_ key: RawSpan, _ value: RawSpan, modRevision: Int64) {
        response.searched += 1
        let inKey = readsKeys && position(in: key) != nil
        let inValue = readsValues ? position(in: value) : nil
        guard inKey || inValue != nil else { return }
        var match = Usagepb.Match()
        (match.key, match.inKey, match.modRevision) = (key.array, inKey, modRevision)
        if let inValue {
            let excerpt = Self.excerpt(of: value, at: inValue)
            (match.inValue, match.excerptOffset, match.valueSize) = (true, Int64(excerpt.lowerBound), Int64(value.byteCount))
            match.excerpt = value.extracting(excerpt).array
        }
        pageBytes += UsagePage.itemBytes + match.key.count + match.excerpt.count
        response.matches.append(match)
    }

    private mutating func position(in bytes: RawSpan) -> Int? {
        guard let folding else { return bytes.firstPosition(of: text.rawSpan) }
        folding.fold(bytes, into: &folded)
        return folded.span.firstPosition(of: text.rawSpan)
    }

    /// It does not cut a character of UTF-8.
    private static func excerpt(of value: RawSpan, at match: Int) -> Range<Int> {
        var start = max(0, match - leadingBytes)
        var end = min(value.byteCount, start + excerptBytes)
        for _ in 0..<3 {
            if start > 0, start < match, UTF8.isContinuation(value.byte(at: start)) { start += 1 }
            if end < value.byteCount, UTF8.isContinuation(value.byte(at: end)) { end -= 1 }
        }
        return start..<end
    }
}
