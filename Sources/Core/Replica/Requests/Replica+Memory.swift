import Auth
import EtcdBase
import EtcdWire
import Lease
import MVCC
import StateMachine
import Storage
import StoreV2

/// Refuses requests for which the member has no memory. That happens only before they are proposed: memory never changes what an entry does.
extension Replica {
    /// Less is not worth a measurement.
    static var largeWorkBytes: Int { 1 << 20 }

    func checkMemory(_ bytes: Int, advice: String) throws(CallError) {
        guard bytes >= Self.largeWorkBytes, !configuration.freeMemory.fitsWork(bytes) else { return }
        throw .noMemoryForRequest(bytes: bytes, advice: advice, shortage: configuration.freeMemory.shortageText)
    }

    /// For a write that deletes ranges, or writes old values again. Earlier writes do not count: this one is applied only when the database has
    /// committed them.
    func checkMemory(deletionBytes: Int, valueBytes: Int = 0) throws(CallError) {
        let bytes: Int = deletionBytes + valueBytes
        guard bytes >= Self.largeWorkBytes else { return }
        let memory: FreeMemory = configuration.freeMemory
        let freedBytes: Int = max(0, state.store.backend.overlayBytes - configuration.overlayBytesMax)
        guard !memory.fitsWork(bytes - freedBytes) else { return }
        if deletionBytes >= valueBytes { throw .noMemoryForDeletion(bytes: bytes, shortage: memory.shortageText) }
        throw .noMemoryForRequest(bytes: bytes, advice: "use ignore_value on fewer keys at once", shortage: memory.shortageText)
    }

    /// The reserve makes this pass, unless the member was filled under a higher limit. A deleted key takes more memory until it is compacted, so
    /// deletions stop while a compaction still fits.
    mutating func checkRoom(forDeletion bytes: Int) throws(CallError) {
        guard dataRoom.isMeasurementDue(deleting: bytes) else { return }
        let compactionBytes: Int = state.store.compactionBytes
        if compactionBytes >= Self.largeWorkBytes / 16 {
            try checkMemory(Self.largeWorkBytes + compactionBytes, advice: "compact, and then delete more keys")
        }
        dataRoom.noteRoomForDeletions()
    }

    /// Before a long transaction is decoded.
    func checkShape(ofTxn message: RawSpan) throws(CallError) {
        let shape: TxnShape
        do throws(WireError) { shape = try TxnShape(message) } catch { throw .malformed(error) }
        guard shape.operationsNeeded <= configuration.maxTxnOps else { throw CallError(StoreError.tooManyOperations) }
        try checkMemory(shape.planBytes, advice: "send fewer operations at once")
    }

    /// What is kept free, because nobody can refuse a lease's end or a leader's database, and a full member has to accept deletions. Applying
    /// pauses between entries, so only the lease with the most keys counts. The check of a database builds its users and v2 keys beside
    /// the present ones, and upstream etcd 3.5 exchanges the v2 keys as a text, which a receiver also decodes, saves and stores.
    private mutating func reservedBytes() -> Int {
        let databaseBytes: Int = (state.isV2TextNeeded ? 6 * state.v2.snapshotBytes : state.v2.treeBytes) + 2 * state.auth.rowBytes()
        let deletionBytes: Int = 3 * min(state.store.deletionBytes(keys: 1000) / 3, configuration.overlayBytesMax)
        let fileBytes: Int = configuration.freeMemory.holdsFiles ? state.store.tombstoneBytes : 0
        return state.store.emptyingBytes + fileBytes + max(state.lessor.endingBytesMax(), databaseBytes, deletionBytes)
    }

    mutating func checkRoomForData() throws(CallError) {
        let (memory, reserved): (FreeMemory, Int) = (configuration.freeMemory, reservedBytes())
        if dataRoom.measure(reservedBytes: reserved, memory, retry: configuration.tick, now: now) { return }
        // The entries that are kept for a slow follower must not stop the writes of a healthy majority.
        guard forgetSurplusEntries() else { throw .noMemoryForData(shortage: memory.fullText) }
        dataRoom.noteFreedMemory()
        try checkRoomForData()
    }

    /// For the transaction in `state.plan`. Kubernetes can still begin a compaction.
    mutating func checkRoom(forTxn message: RawSpan) throws(CallError) {
        if Quota.cost(of: state.plan) > 0, !Quota.isCompactionClaim(state.plan, in: message) { try checkRoomForData() }
    }

    /// A value is copied to the entry, the tree, the history of events, the database's batch and the answer, which also has the previous value.
    mutating func checkRoom(forV2Write bytes: Int) throws(CallError) {
        try checkMemory(10 * bytes, advice: "store a shorter value")
        if !dataRoom.take(bytes: bytes) { try checkRoomForData() }
    }
}
