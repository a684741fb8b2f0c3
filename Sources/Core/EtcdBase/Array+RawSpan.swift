extension Array where Element == UInt8 {
    /// The elements as raw bytes; any bit pattern is a valid `UInt8`.
    @inlinable
    package var rawSpan: RawSpan {
        @_lifetime(borrow self)
        get {
            let bytes = unsafe span.bytes
            return unsafe _overrideLifetime(bytes, borrowing: self)
        }
    }

    /// Bytewise order, as of `RawSpan.compare`.
    @inlinable package func compare(_ other: RawSpan) -> Int { rawSpan.compare(other) }
    @inlinable package func equals(_ other: RawSpan) -> Bool { rawSpan.equals(other) }
}
