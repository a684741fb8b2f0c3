import EtcdBase
import EtcdWire
import Lease
import MVCC
import Membership
import Raft
import Storage

/// What the entry of a takeover does to the state.
extension ReplicatedState {
    static var takeoversKey: String { "takeovers" }

    static func takeovers(in backend: borrowing Backend) throws(DamagedRow) -> [Sitepb.Takeover] {
        guard let row = backend.value(.cluster, key: Bytes(takeoversKey).span) else { return [] }
        do throws(WireError) { return try Sitepb.Takeovers(decoding: row.rawSpan).takeovers } catch {
            throw DamagedRow(bucket: "cluster", key: takeoversKey, reason: "\(error)")
        }
    }

    /// False if the database has the entry's effect already, or if it has none.
    package mutating func apply(_ logged: Sitepb.Takeover, _ entry: Entry) -> Bool {
        while let change = nextChange(for: logged, at: entry.index) { apply(change, at: entry.index) }
        guard !isReplayed(entry.index), logged.voters.contains(where: { membership[MemberID($0)] != nil }) else { return false }
        var takeover: Sitepb.Takeover = logged
        (takeover.term, takeover.sharedIndex, takeover.confirmed) = (entry.term.rawValue, entry.index.previous.rawValue, false)
        (takeover.sharedRevision, takeover.revision) = (store.currentRevision, takeover.firstRevision(after: store.currentRevision))
        setTakeovers(takeovers + [takeover])
        // Only the member that has raised an alarm ends it by itself.
        for alarm in alarms.all() where takeover.shutOut.contains(alarm.member.rawValue) { _ = disarm(alarm) }
        setHeldAlarms(heldAlarms.filter { !takeover.shutOut.contains($0.member.rawValue) })
        renewLeases()
        #if PLANTED_BUGS
            if PlantedBug.isActive(.revisionGivenTwice) { return true }
        #endif
        store.skip(to: takeover.revision)
        return true
    }

    /// Renewals at the old site are not known here, so no checkpoint holds.
    private mutating func renewLeases() {
        for id in lessor.list() {
            guard let row = lessor.checkpoint(id, remainingTTL: 0, now: Instant(nanoseconds: 0)) else { continue }
            let (key, value): ([UInt8], [UInt8]) = (LeaseRow.key(id), row.value)
            if store.backend.value(.lease, key: key) != value { store.backend.put(.lease, key: key, value: value) }
        }
    }

    /// For each fence. The first one after a takeover is committed only by members that know the takeover to be committed.
    package mutating func confirmTakeovers() {
        guard takeovers.last?.confirmed == false else { return }
        var all: [Sitepb.Takeover] = takeovers
        for position in all.indices { all[position].confirmed = true }
        setTakeovers(all)
    }
}

extension ConfigurationChange {
    package var takeover: Sitepb.Takeover? { isTakeover ? try? Sitepb.Takeover(decoding: context.span) : nil }
}
