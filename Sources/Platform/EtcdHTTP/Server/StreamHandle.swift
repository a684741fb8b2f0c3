/// Names one call or request of one server. A handle outlives its call harmlessly: using it then does nothing.
@frozen
@usableFromInline
package struct StreamHandle: Hashable, Sendable {
    /// The stream's slot in the low 24 bits, above them the slot's generation. The highest bit is 0, and the service's to use.
    @usableFromInline package let rawValue: UInt64

    @inlinable package init(rawValue: UInt64) { self.rawValue = rawValue }

    @inlinable init(slot: Int, generation: UInt64) { rawValue = generation << 24 | UInt64(truncatingIfNeeded: slot) }
    /// Place in the server's table of streams, which later ones take over.
    @inlinable package var slot: Int { Int(truncatingIfNeeded: rawValue & 0xFF_FFFF) }
    @inlinable var generation: UInt64 { rawValue >> 24 }

    static let slotsMax = 1 << 24
    static let generationMax: UInt64 = (1 << 39) - 1
}
