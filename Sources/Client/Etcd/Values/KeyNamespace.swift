import EtcdClientCore

/// The prefix that a client adds to the keys of its requests, and removes from those of the responses.
struct KeyNamespace: Equatable, Sendable {
    var prefix: [UInt8] = []

    /// An empty key stays empty, so that the server refuses it.
    func stored(_ key: ByteString) -> [UInt8] { prefix.isEmpty || key.isEmpty ? key.bytes : prefix + key.bytes }

    func stored(_ range: KeyRange) -> RawKeyRange {
        let end = range.end.bytes == [0] ? RawKeyRange.end(ofPrefix: prefix) : stored(range.end)
        return .init(key: stored(range.start), end: end)
    }

    func visible(_ key: [UInt8]) -> ByteString { prefix.isEmpty ? ByteString(bytes: key) : ByteString(key.dropFirst(prefix.count)) }
}
