import EtcdClientCore

/// The keys that a request applies to.
public struct KeyRange: Hashable, Sendable {
    /// The first key, or the only one.
    public let start: ByteString
    /// The first key after the range, as the protocol has it: empty for a single key, and one zero byte for a range without end.
    public let end: ByteString

    /// One key.
    public static func key(_ key: some ByteStringConvertible) -> KeyRange { KeyRange(start: key.byteString, end: "") }

    /// All keys that begin with `prefix`.
    public static func prefix(_ prefix: some ByteStringConvertible) -> KeyRange { KeyRange(.prefix(prefix.byteString.bytes)) }

    /// `key` and all keys after it.
    public static func from(_ key: some ByteStringConvertible) -> KeyRange { KeyRange(.from(key.byteString.bytes)) }

    /// The keys from `start` up to, but not including, `end`. None if `end` is not after `start`.
    public static func from(_ start: some ByteStringConvertible, upTo end: some ByteStringConvertible) -> KeyRange {
        let (start, end) = (max(start.byteString, "\0"), end.byteString)
        // The protocol gives the two smallest ends other meanings.
        return end > "\0" ? KeyRange(start: start, end: end) : KeyRange(start: "\u{1}", end: "\u{1}")
    }

    /// All keys.
    public static let all = KeyRange(.all)

    /// Whether the key is in this range.
    public func contains(_ key: some ByteStringConvertible) -> Bool {
        let key: ByteString = key.byteString
        return end.isEmpty ? key == start : key >= start && (end == "\0" || key < end)
    }
}

extension KeyRange {
    init(_ range: RawKeyRange) { self.init(start: ByteString(bytes: range.key), end: ByteString(bytes: range.end)) }
}
