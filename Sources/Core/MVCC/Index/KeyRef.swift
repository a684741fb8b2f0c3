import CEtcdSystem
import EtcdBase

/// The address of a record of the index. It is valid until a compaction removes the key. Only the index itself may keep one between calls.
@safe
struct KeyRef: Equatable {
    let record: UnsafeMutablePointer<KeyRecord>

    /// A loop over many records calls `prefetch` for the one that comes so many later.
    static let fetchDistance = 16

    @inline(__always)
    init(_ record: UnsafeMutablePointer<KeyRecord>) { unsafe self.record = record }

    /// Nil for address 0, which marks a removed record in a list.
    init?(address: UInt) {
        guard let record = unsafe UnsafeMutablePointer<KeyRecord>(bitPattern: address) else { return nil }
        unsafe self.record = record
    }

    var address: UInt { unsafe UInt(bitPattern: record) }

    /// Has the processor load the record and the beginning of the key, which otherwise costs as much time as some hundred instructions.
    @inline(__always)
    func prefetch() {
        unsafe csystem_prefetch(record)
        unsafe csystem_prefetch(UnsafeRawPointer(record) + 64)
    }

    @inline(__always) static func == (a: KeyRef, b: KeyRef) -> Bool { unsafe a.record == b.record }

    /// The caller uses the bytes while the record lives.
    @inline(__always)
    var key: RawSpan {
        @_lifetime(immortal)
        get {
            let start = unsafe UnsafeRawPointer(record) + KeyRecord.headerBytes
            return unsafe _overrideLifetime(RawSpan(_unsafeStart: start, byteCount: Int(record.pointee.keyCount)), borrowing: ())
        }
    }

    @inline(__always) var isAlive: Bool { unsafe record.pointee.version != 0 }
    @inline(__always) var mod: Int64 { unsafe record.pointee.mod }
    @inline(__always) var create: Int64 { unsafe record.pointee.create }
    @inline(__always) var version: Int64 { unsafe record.pointee.version }
    @inline(__always) var hasLease: Bool { unsafe record.pointee.bits & KeyRecord.leaseBit != 0 }
    /// The length of the latest value; nil if the record has no room for it.
    @inline(__always) var valueBytes: Int? { unsafe record.pointee.valueBytes }
    @inline(__always) var isDirty: Bool { unsafe record.pointee.bits & KeyRecord.dirtyBit != 0 }

    @inline(__always)
    var latest: Revision {
        unsafe Revision(main: record.pointee.mod, sub: Int64(record.pointee.bits & KeyRecord.subMask))
    }

    /// Makes `revision` the latest. Version 0 for a tombstone.
    @inline(__always)
    func set(_ revision: Revision, create: Int64, version: Int64, hasLease: Bool, valueBytes: Int) {
        let sub = UInt32(truncatingIfNeeded: revision.sub) & KeyRecord.subMask
        let dirty = unsafe record.pointee.bits & KeyRecord.dirtyBit
        unsafe record.pointee.mod = revision.main
        unsafe record.pointee.create = create
        unsafe record.pointee.version = version
        unsafe record.pointee.bits = sub | dirty | (hasLease ? KeyRecord.leaseBit : 0)
        unsafe record.pointee.setValueBytes(valueBytes)
    }

    var blockBytes: Int { unsafe KeyRecord.headerBytes + Int(record.pointee.keyCount) }

    /// The revision that a reader at `main` sees, or nil if the key did not exist then.
    @inline(__always)
    func revision(at main: Int64) -> Revision? {
        if mod <= main { return isAlive ? latest : nil }
        guard let history = KeyHistory(of: self) else { return nil }
        return history.revision(at: main)
    }

    /// The same for a reader inside a transaction, who does not see the transaction's later changes.
    func revision(at point: Revision) -> Revision? {
        if latest <= point { return isAlive ? latest : nil }
        guard let history = KeyHistory(of: self) else { return nil }
        return history.revision(at: point)
    }
}
