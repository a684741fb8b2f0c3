/// A text as Go's regexp sees it: each byte that is not part of a valid UTF-8 sequence is one U+FFFD. Results have the original bytes.
struct RegexpSubject {
    private static let replacement = Array("\u{FFFD}".utf8)

    private let original: [UInt8]
    private(set) var valid: [UInt8] = []
    /// Where `valid` has a replacement, in ascending order.
    private var replaced: [Int] = []

    init(_ text: [UInt8]) {
        original = text
        var (bytes, parser, offset, copied) = (text.makeIterator(), UTF8.ForwardParser(), 0, 0)
        while offset < text.count {
            switch parser.parseScalar(from: &bytes) {
            case .valid(let sequence): offset += sequence.count
            case .emptyInput: offset = text.count
            case .error(let length):
                valid += text[copied..<offset]
                for _ in 0..<length {
                    replaced.append(valid.count)
                    valid += Self.replacement
                }
                offset += length
                copied = offset
            }
        }
        valid += text[copied...]
    }

    /// The original bytes for a range of `valid`.
    subscript(range: Range<Int>) -> ArraySlice<UInt8> { original[originalOffset(range.lowerBound)..<originalOffset(range.upperBound)] }

    func offset(after offset: Int) -> Int { offset + 1 + valid.dropFirst(offset + 1).prefix(while: UTF8.isContinuation).count }

    private func originalOffset(_ offset: Int) -> Int {
        var (low, high) = (0, replaced.count)
        while low < high {
            let middle = (low + high) / 2
            if replaced[middle] < offset { low = middle + 1 } else { high = middle }
        }
        return offset - low * (Self.replacement.count - 1)
    }
}
