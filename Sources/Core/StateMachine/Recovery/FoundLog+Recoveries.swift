import EtcdBase
import EtcdWire
import Histories
import Raft

extension FoundLog {
    /// Upstream etcd and earlier releases record no descent. If this log reaches back to their restore or forced start, the history is provisional
    /// until a later write of a client is replayed.
    package func noteRecoveryByOtherProgram(_ origin: Origin?, in memory: inout Sitepb.Memory) {
        guard memory.descent == nil else { return }
        var descent: Descent = memory.descent(of: origin)
        let beginsWithRestore: Bool = base.term == Term(1) && origin?.rewoundAt ?? 0 != 0
        if beginsWithRestore { descent.provisionalTerm = 1 }
        for entry in entries where entry.kind != .normal {
            // The removals of a forced start have no request id.
            guard let change = try? ConfigurationChange(decoding: entry.data, kind: entry.kind), change.id == 0 else { continue }
            guard let single = change.changes.first, single.kind == .removeMember else { continue }
            if descent.provisionalTerm != entry.term.rawValue { memory.forcedOut = [] }
            descent.provisionalTerm = entry.term.rawValue
            memory.forcedOut.append(single.member.rawValue)
        }
        if descent.isProvisional { memory.descent = descent }
    }
}
