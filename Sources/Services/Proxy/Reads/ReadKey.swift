import EtcdBase

/// Reads with the same key get the same answer: the caller is the same, and so are the encoded requests.
struct ReadKey: Hashable {
    /// `CallerIdentity.number`
    var caller: UInt64
    var request: Bytes
}
