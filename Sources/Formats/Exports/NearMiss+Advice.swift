import TextFormats

extension NearMiss {
    /// The end of a message about a prefix that has no key.
    package func advice(forPrefix prefix: [UInt8]) -> String {
        (prefix.contains(UInt8(ascii: "*")) ? " (a prefix has no wildcards)" : prefix.contains(UInt8(ascii: ",")) ? " (a prefix is no list)" : "")
            + (meant == prefix ? "" : question)
    }
}
