import EtcdBase
import MVCC
import Membership
import StateMachine
import Storage

/// What the decisions about space read from the replicated state. It is a copy, because a borrowed state is slow to compile (CONTRIBUTING H29).
struct SpaceFacts {
    let memberID: MemberID
    let alarms: Alarms
    let membership: Membership
    let use: QuotaUse
    /// The part of the file that holds data.
    let bytesInUse: Int64
    let isCompacting: Bool
    let compactRevision: Int64
    let expiredRevision: Int64?
    let mayGainRoom: Bool
    /// The bytes of all puts since the start.
    let putBytes: UInt64
    let heldAlarms: [Alarms.Alarm]
    /// The member whose turn it is to defragment.
    let turnHolder: MemberID?

    init(_ state: borrowing ReplicatedState, now: Instant) {
        memberID = state.configuration.memberID
        alarms = state.alarms
        membership = state.membership
        use = state.quotaUse
        bytesInUse = state.store.backend.sizeInUseBytes
        isCompacting = state.store.isCompacting
        compactRevision = state.store.compactRevision
        expiredRevision = state.expiredRevision
        mayGainRoom = state.mayGainRoom
        putBytes = state.counted.putBytes
        heldAlarms = state.heldAlarms
        turnHolder = state.space.turn.holder(now: now)
    }
}
