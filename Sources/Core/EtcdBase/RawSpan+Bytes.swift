import CEtcdSystem

extension RawSpan {
    /// `count` bytes from `start`, without a check; the caller ensures that they lie inside.
    @inlinable
    @_lifetime(copy self)
    package func _extracting(unchecked start: Int, count: Int) -> RawSpan {
        unsafe extracting(unchecked: Range(uncheckedBounds: (start, start &+ count)))
    }

    @inlinable
    package func byte(at index: Int) -> UInt8 {
        Swift.precondition(index >= 0 && index < byteCount)
        return unsafe unsafeLoad(fromUncheckedByteOffset: index, as: UInt8.self)
    }

    package var array: [UInt8] {
        unsafe withUnsafeBytes { bytes in unsafe [UInt8](bytes) }
    }

    /// Where `byte` first occurs.
    package func position(of byte: UInt8) -> Int? {
        guard byteCount > 0 else { return nil }
        return unsafe withUnsafeBytes { bytes in
            unsafe memchr(bytes.baseAddress!, Int32(byte), bytes.count).map { unsafe UnsafeRawPointer($0) - bytes.baseAddress! }
        }
    }

    /// Bytewise order: negative, zero or positive if `self` sorts before, equal to or after `other` (a prefix sorts first).
    @inlinable
    package func compare(_ other: RawSpan) -> Int {
        let common = Swift.min(byteCount, other.byteCount)
        let order = unsafe withUnsafeBytes { a in
            unsafe other.withUnsafeBytes { b in common == 0 ? 0 : unsafe memcmp(a.baseAddress!, b.baseAddress!, common) }
        }
        return order != 0 ? Int(order) : byteCount - other.byteCount
    }

    @inlinable
    package func equals(_ other: RawSpan) -> Bool {
        byteCount == other.byteCount && compare(other) == 0
    }

    @inlinable
    package func loadLittleEndian64(at offset: Int) -> UInt64 {
        Swift.precondition(offset >= 0 && offset <= byteCount - 8)
        return UInt64(littleEndian: unsafe unsafeLoadUnaligned(fromUncheckedByteOffset: offset, as: UInt64.self))
    }

    @inlinable
    package func loadBigEndian64(at offset: Int) -> UInt64 {
        loadLittleEndian64(at: offset).byteSwapped
    }

    @inlinable
    package func loadBigEndian32(at offset: Int) -> UInt32 {
        Swift.precondition(offset >= 0 && offset <= byteCount - 4)
        return UInt32(bigEndian: unsafe unsafeLoadUnaligned(fromUncheckedByteOffset: offset, as: UInt32.self))
    }

    /// True if all `count` bytes from `start` are zero. Requires them to lie inside.
    package func isZero(from start: Int, count: Int) -> Bool {
        for position in start..<start + count where byte(at: position) != 0 { return false }
        return true
    }
}
