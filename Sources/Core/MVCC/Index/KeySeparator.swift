import CEtcdSystem
import EtcdBase

/// The shortest key that separates two neighbouring nodes: its length, then its bytes. Owned by the inner node that contains it.
@safe
struct KeySeparator {
    let base: UnsafeMutableRawPointer

    init(_ base: UnsafeMutableRawPointer) { unsafe self.base = base }

    /// The shortest bytes that are > `left` and ≤ `right`. Requires left < right.
    init(between left: RawSpan, and right: RawSpan) {
        let count = commonPrefix(left, right) + 1
        precondition(count <= right.byteCount)
        guard let memory = unsafe malloc(4 + count) else { fatalError("out of memory: could not grow the key tree") }
        unsafe memory.storeBytes(of: UInt32(count), as: UInt32.self)
        unsafe right.withUnsafeBytes { bytes in unsafe _ = memcpy(memory + 4, bytes.baseAddress.unsafelyUnwrapped, count) }
        unsafe base = memory
    }

    @inline(__always)
    var key: RawSpan {
        @_lifetime(immortal)
        get {
            let start = unsafe UnsafeRawPointer(base) + 4
            return unsafe _overrideLifetime(RawSpan(_unsafeStart: start, byteCount: Int(base.load(as: UInt32.self))), borrowing: ())
        }
    }

    func free() { unsafe CEtcdSystem.free(base) }
}

/// Length of the prefix that both share. It is known that the first `start` bytes belong to it.
func commonPrefix(_ a: RawSpan, _ b: RawSpan, after start: Int = 0) -> Int {
    let end = min(a.byteCount, b.byteCount)
    var count = start
    while count <= end - 8 {
        let difference = a.loadLittleEndian64(at: count) ^ b.loadLittleEndian64(at: count)
        if difference != 0 { return count + difference.trailingZeroBitCount / 8 }
        count += 8
    }
    while count < end, a.byte(at: count) == b.byte(at: count) { count += 1 }
    return count
}
