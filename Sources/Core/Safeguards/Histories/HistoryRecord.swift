import EtcdBase
import EtcdWire
import Histories

/// The fields of the stored `Sitepb.Memory` that only `HistoryWatch` changes.
package struct HistoryRecord: Equatable {
    var descent: Descent?
    var forcedOut: [UInt64]
    var rivals: [UInt64]
    var overruledRivals: [UInt64]

    init(_ memory: Sitepb.Memory) {
        descent = memory.descent
        forcedOut = memory.forcedOut
        rivals = memory.rivals
        overruledRivals = memory.overruledRivals
    }

    func write(to memory: inout Sitepb.Memory) {
        memory.descent = descent
        memory.forcedOut = forcedOut
        memory.rivals = rivals
        memory.overruledRivals = overruledRivals
    }

    func descent(of origin: Origin?) -> Descent { Sitepb.Memory.with(write).descent(of: origin) }

    func provisionallyRemoved(_ origin: Origin?, _ fence: FenceState) -> Set<MemberID> {
        var memory: Sitepb.Memory = .with(write)
        memory.fencedBecause = fence.reason
        return memory.provisionallyRemoved(origin)
    }
}
