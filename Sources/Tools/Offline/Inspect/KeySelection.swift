import EtcdBase

/// The keys that a question is about, named as in etcd's requests: an empty `end` means one key, and one zero byte all keys from `key` on.
package struct KeySelection {
    package let key: [UInt8]
    /// The first key that is left out; nil if there is none.
    private let limit: [UInt8]?

    package init(key: [UInt8], end: [UInt8]) {
        self.key = key
        limit = end.isEmpty ? key + [0] : end == [0] ? nil : end
    }

    package init(prefix: [UInt8]) {
        key = prefix
        limit = prefix.lastIndex { $0 < 0xFF }.map { prefix[..<$0] + [prefix[$0] + 1] }
    }

    package func contains(_ other: RawSpan) -> Bool {
        guard key.compare(other) <= 0 else { return false }
        guard let limit else { return true }
        return limit.compare(other) > 0
    }

    package func overlaps(_ other: KeySelection) -> Bool {
        let first = key.compare(other.key.rawSpan) > 0 ? key : other.key
        return contains(first.rawSpan) && other.contains(first.rawSpan)
    }
}
