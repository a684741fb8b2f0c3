import EtcdBase
import EtcdWire
import Membership
import Raft
import Service
import StateMachine

/// `--force-new-cluster`: a member's log continues as that of a cluster of one, and entries that remove the other members are appended to it.
///
/// All of its entries count as committed. The member may have acknowledged the last ones before its log said that they were, and the members that
/// could know better are lost.
struct ForcedCluster: Equatable {
    /// The member's id, or a new one if it had been removed: no member takes such an id again.
    let me: MemberID
    /// Appended to the log.
    let added: [Entry]
    let state: HardState

    /// `removed`: as the database has them. `raisesRevision`: the last entry makes the revision leap, which upstream members cannot follow.
    init(
        _ former: MemberID, peerURLs: [String], configuration: ConfState?, base: LogIndex, entries: [Entry], state: HardState,
        removed: Set<MemberID> = [], spareID: MemberID = .zero, raisesRevision: Bool = false
    ) throws(StartError) {
        var isRemoved = removed.contains(former)
        var voters = Set(configuration?.voters ?? [])
        var learners = Set(configuration.map { $0.learners + $0.votersOutgoing + $0.learnersNext } ?? [])
        for entry in entries where entry.kind != .normal {
            let change: ConfigurationChange
            do throws(RaftError) {
                change = try ConfigurationChange(decoding: entry.data, kind: entry.kind)
            } catch {
                throw StartError("log entry \(entry.index) holds a configuration change that cannot be read: \(error)")
            }
            if let chosen = change.takeover?.voters.map({ MemberID($0) }), !voters.union(learners).isDisjoint(with: chosen) {
                let all: Set<MemberID> = voters.union(learners)
                (voters, learners) = (all.intersection(chosen), all.subtracting(chosen))
            }
            for single in change.changes where single.member != .zero && single.kind != .updateMember {
                // The removal of the last voter has no effect.
                if single.kind == .removeMember, voters == [single.member] { continue }
                if single.kind == .removeMember, single.member == former { isRemoved = true }
                voters.remove(single.member)
                learners.remove(single.member)
                switch single.kind {
                case .addVoter: voters.insert(single.member)
                case .addLearner: learners.insert(single.member)
                case .removeMember, .updateMember: break
                }
            }
        }
        let me = isRemoved ? spareID : former
        self.me = me
        var changes: [ConfigurationChange] = []
        // First this member: the configuration must never be without a voter.
        if !voters.contains(me) {
            // Its successor may have its URLs, and no two members can.
            let member = MemberRecord(id: me, name: "", peerURLs: isRemoved ? ["http://\(me.hex).invalid:2380"] : peerURLs)
            let context = learners.contains(me) ? ForcedCluster.promotion(of: me) : Bytes(member.json)
            changes.append(ConfigurationChange([.init(.addVoter, me)], context: context))
        }
        for id in voters.union(learners).subtracting([me]).ordered() { changes.append(ConfigurationChange([.init(.removeMember, id)])) }
        if isRemoved {
            changes.append(ConfigurationChange([.init(.updateMember, me)], context: Bytes(MemberRecord(id: me, name: "", peerURLs: peerURLs).json)))
        }
        // Members that join later replay the log, so the leap has to be an entry. It is a takeover without a site, by the only member.
        if raisesRevision { changes.append(ConfigurationChange(takeover: Sitepb.Takeover.with { $0.voters = [me.rawValue] }.encoded())) }
        let term = max(state.term, Term(1))
        let last = max(entries.last?.index ?? base, state.commit)
        added = changes.enumerated().map { position, change in
            Entry(
                term: term, index: LogIndex(last.rawValue + UInt64(position) + 1), kind: .configurationChange, data: change.encodedV1())
        }
        // The lost members may have held further elections, and clients such as Patroni refuse a term that falls under one cluster id.
        self.state = HardState(term: Term(term.rawValue + 1000), vote: .zero, commit: added.last?.index ?? last)
    }

    private static func promotion(of id: MemberID) -> Bytes { Bytes("{\"id\":\(id.rawValue),\"peerURLs\":null,\"isPromote\":true}") }
}
