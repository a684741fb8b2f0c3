import Cluster
import EtcdBase
import EtcdWire
import Raft

extension FoundLog {
    /// A forced start of upstream etcd leaves no record but its removals, which have no request id. That history is provisional like one of ours,
    /// until a later write of a client is replayed.
    func noteForcedStartOfEtcd(in memory: inout Sitepb.Memory) {
        for entry in entries where entry.kind != .normal {
            guard let change = try? ConfigurationChange(decoding: entry.data, kind: entry.kind), change.id == 0 else { continue }
            guard let single = change.changes.first, single.kind == .removeMember else { continue }
            if memory.descent?.provisionalTerm != entry.term.rawValue { memory.forcedOut = [] }
            memory.descent = Descent.with { $0.provisionalTerm = entry.term.rawValue }
            memory.forcedOut.append(single.member.rawValue)
        }
    }
}
