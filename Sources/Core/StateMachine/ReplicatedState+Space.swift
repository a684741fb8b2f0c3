import EtcdBase
import EtcdWire
import MVCC
import Membership
import Storage

/// What a member knows about space while it applies entries. It is not replicated, and no change of the data depends on it.
package struct SpaceNotes {
    /// The revision of a retention period ago.
    package var revisionOfPeriodAgo: Int64 = 0
    package internal(set) var turn = DefragmentationTurn()
}

/// The space quota (limits.tsv, "quota"), and who has raised the alarms.
extension ReplicatedState {
    /// Whether a write that adds about `cost` bytes may be made. A learner stores every write anyway, and so leaves the decision to the voters.
    package func fits(_ cost: Int64) -> Bool { !isDiskLow && (isLearner || fitsQuota(cost)) }

    /// The same for a put. It is `mutating` only so that the caller does not copy the state.
    package mutating func fits(_ put: Etcdserverpb.PutRequest.View) -> Bool { fits(Quota.cost(ofPut: put)) }

    /// The cost of the transaction in `plan`, if it has a put and does not fit or an alarm is raised. It is `mutating` for the same reason.
    package mutating func costOfTxnIfShort() -> Int64? {
        let cost: Int64 = Quota.cost(of: plan)
        return cost > 0 && (!alarms.isEmpty || !fits(cost)) ? cost : nil
    }

    @inline(__always)
    package func fitsQuota(_ cost: Int64) -> Bool { quotaUse.fitsQuota(cost) }

    @inline(__always)
    package var quotaUse: QuotaUse {
        QuotaUse(
            quotaBytes: configuration.quotaBytes, dataBytes: store.backend.dataBytes, fileBytes: store.backend.sizeBytes,
            defragmentsByItself: configuration.defragmentsByItself)
    }

    /// `--auto-compaction-retention` has given up the history before this revision. Nil: all of that is compacted.
    package var expiredRevision: Int64? {
        let (current, compacted, ofPeriodAgo): (Int64, Int64, Int64) = (store.currentRevision, store.compactRevision, space.revisionOfPeriodAgo)
        let retention: AutoCompaction = configuration.autoCompaction
        let revision = if case .revision(let count) = retention { current - count } else { ofPeriodAgo }
        return revision > max(1, compacted) ? revision : nil
    }

    /// A compaction that is allowed, or under way, may bring the data below the quota.
    package var mayGainRoom: Bool { !isDiskLow && (expiredRevision != nil || store.isCompacting) }

    /// Whether a write that exceeds the quota when it is applied is no reason for the alarm yet. New writes wait for the compaction, so only those
    /// that were under way come on top, and those of members with a larger quota.
    func toleratesExcess(_ cost: Int64) -> Bool { mayGainRoom && fitsQuota(cost - max(configuration.quotaBytes / 8, 64 << 20)) }

    // MARK: Who has raised an alarm

    /// The raised alarms that wait for an operator: those whose entry has no `MemberNote.raisedByMember`. While any alarm is raised, the database
    /// has a row for them, with the member's id in 8 bytes and the kind in 4 for each, big-endian.
    package var heldAlarms: [Alarms.Alarm] {
        let raised: Alarms = alarms
        guard !raised.isEmpty, let row = store.backend.value(.meta, key: MetaKey.heldAlarms.bytes) else { return [] }
        let rows = stride(from: 0, to: row.count - 11, by: 12).map { Array(row[$0..<$0 + 12]) }
        return raised.all().filter { rows.contains($0.heldRow) }
    }

    mutating func setHeldAlarms(_ held: [Alarms.Alarm]) {
        let (key, row): ([UInt8], [UInt8]?) = (MetaKey.heldAlarms.bytes, alarms.isEmpty ? nil : held.flatMap(\.heldRow))
        guard row != store.backend.value(.meta, key: key) else { return }
        if let row { store.backend.put(.meta, key: key, value: row) } else { store.backend.delete(.meta, key: Bytes(key).span) }
    }

    /// At the start. An alarm that comes with etcd's data ends when it has no cause. Earlier releases stored no row, and left an alarm to the operator
    /// unless space was short. Their alarms keep that meaning. `room`: what has to be free.
    package mutating func adoptAlarms(room: Int64) {
        if configuration.takesOverFromEtcd {
            setHeldAlarms([])
        } else if store.backend.value(.meta, key: MetaKey.heldAlarms.bytes) == nil {
            let hasRoom: Bool = fitsQuota(room)
            setHeldAlarms(alarms.all().filter { hasRoom || $0.kind != Alarms.noSpace })
        }
    }
}

extension Alarms.Alarm {
    fileprivate var heldRow: [UInt8] { member.rawValue.bigEndianBytes + kind.bigEndianBytes }
}

extension FixedWidthInteger {
    package var bigEndianBytes: [UInt8] { stride(from: bitWidth - 8, through: 0, by: -8).map { UInt8(truncatingIfNeeded: self >> $0) } }
}
