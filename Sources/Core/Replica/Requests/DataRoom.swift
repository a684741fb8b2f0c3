import EtcdBase

/// Decides whether a member has the memory to store more, and still to delete all that it stores. A measurement costs system calls, so each
/// one allows a number of writes.
struct DataRoom {
    private var allowance: Int = 0
    private var lastRevision: Int64 = 0
    /// Until then, writes are refused without another measurement.
    private var fullUntil: Instant = .init(nanoseconds: .min)

    private var deletedBytes: Int = 0

    /// What a key may add beyond its bytes: its record, its lease's entry, and the reserve for both.
    private static var bytesPerKey: Int { 512 }
    /// A smaller reserve fits into the memory that `MemoryBudget` keeps free anyway.
    private static var smallBytes: Int { 1 << 20 }

    /// False: `measure` has to decide. A leased key is stored twice, and copied several times when its lease ends.
    @inline(__always)
    mutating func take(bytes: Int, keys: Int = 1) -> Bool {
        allowance -= 6 * bytes + keys * Self.bytesPerKey
        return allowance >= 0
    }

    /// Returns whether there is room.
    mutating func measure(reservedBytes: Int, _ memory: FreeMemory, retry: Interval, now: Instant) -> Bool {
        allowance = 0
        guard fullUntil <= now else { return false }
        let room: Int = reservedBytes < Self.smallBytes ? 8 * Self.smallBytes : memory.roomBeside(reservedBytes)
        // The other members admit writes too. What this one stores for them is seen at its next measurement.
        if room < 0 { fullUntil = now + retry } else { allowance = min(room / 8, 64 * Self.smallBytes) }
        return room >= 0
    }

    mutating func noteFreedMemory() { fullUntil = Instant(nanoseconds: .min) }

    /// Returns whether small deletions have added up to so much that the memory must be measured. That holds until `noteRoomForDeletions`.
    mutating func isMeasurementDue(deleting bytes: Int) -> Bool {
        deletedBytes = min(deletedBytes + max(bytes, Self.bytesPerKey), Self.smallBytes)
        return deletedBytes == Self.smallBytes
    }

    mutating func noteRoomForDeletions() { deletedBytes = 0 }

    /// With every tick. Writes that other members have admitted use up the allowance too.
    mutating func note(revision: Int64) {
        let changes: Int = Int(clamping: revision - exchange(&lastRevision, with: revision))
        allowance -= min(max(0, changes), 1 << 20) * 16 * Self.bytesPerKey
    }
}
