/// A key in the index. The bytes of the key follow the record in memory.
///
///      0  create   main revision of the first put since the last deletion; without meaning while the key is deleted
///      8  mod      main revision of the latest change
///     16  version  puts since the last deletion; 0 = the latest change is a tombstone
///     24  history  older revisions that a compaction has not dropped yet, or nil
///     32  bits     sub revision of the latest change (30 bits), isDirty, hasLease
///     36  lengths  of the key (10 bits) and of the latest value (21 bits); with the top bit set, of a longer key alone
///     40  key
@safe
struct KeyRecord {
    var create: Int64
    var mod: Int64
    var version: Int64
    var history: UnsafeMutableRawPointer?
    var bits: UInt32
    var lengths: UInt32

    static let headerBytes = 40
    static let subMask: UInt32 = 1 << 30 - 1
    /// Set while the record is in `KeyIndex.dirty`.
    static let dirtyBit: UInt32 = 1 << 30
    /// The latest row names a lease.
    static let leaseBit: UInt32 = 1 << 31

    static var shortKeyMask: UInt32 { 1 << 10 - 1 }
    static var longKeyBit: UInt32 { 1 << 31 }
    /// Stands for this length of a value and all greater ones.
    static var longValue: Int { 1 << 21 - 1 }

    static func lengths(keyBytes: Int) -> UInt32 { UInt32(keyBytes) | (keyBytes > shortKeyMask ? longKeyBit : 0) }

    @inline(__always) var keyCount: UInt32 { lengths & (lengths < Self.longKeyBit ? Self.shortKeyMask : ~Self.longKeyBit) }

    /// Nil: only the row knows.
    @inline(__always)
    var valueBytes: Int? { lengths >> 10 < Self.longValue ? Int(lengths >> 10) : nil }

    @inline(__always)
    mutating func setValueBytes(_ count: Int) {
        if lengths < Self.longKeyBit { lengths = lengths & Self.shortKeyMask | UInt32(truncatingIfNeeded: min(count, Self.longValue)) << 10 }
    }
}
