import EtcdBase
import EtcdSystem
import EtcdWire
import MemberFlags
import Restoration

/// The cluster to which this machine's data belongs, as its members describe it just before a restore replaces it.
struct ReplacedCluster {
    private let machine: Machine
    /// Nil if this machine has no data.
    private let owner: (member: MemberID, cluster: ClusterID)?
    private let members: [Etcdserverpb.Member]
    private let answers: [PeerSurvey.Answer]
    private let states: [TransportURL: Sitepb.MemberState]
    /// What this machine's member has, as far as it can be read.
    let own: StoredAmount?

    init(_ machine: Machine, _ directories: MemberDirectories, _ all: [PeerSurvey.Answer]) {
        let owner: (member: MemberID, cluster: ClusterID)? = directories.owner(ofLog: machine.name)
        (self.machine, self.owner) = (machine, owner)
        answers = all.filter { answer in owner.map { $0.cluster == answer.cluster } ?? answer.members.contains(where: machine.isOwn) }
        members = directories.loggedMembers ?? answers.first?.members ?? []
        states = machine.peers.states(at: answers.map(\.url))
        let running: Sitepb.MemberState? = machine.member.peerURLs.lazy.compactMap { [states] in states[$0] }.first
        own = running.map(StoredAmount.init) ?? StoredAmount(directory: machine.settings.dataDirectory)
    }

    var newest: StoredAmount? { (states.values.compactMap(StoredAmount.init) + [own].compactMap { $0 }).max { $0.revision < $1.revision } }

    /// The names of the running voters that have the data, if they are a majority.
    var servingVoters: [String]? {
        let working: [PeerSurvey.Answer] = answers.filter { states[$0.url].map { !$0.lacksData && !$0.fenced } ?? true }
        let voters: [Etcdserverpb.Member] = working.compactMap(\.sender).filter { !$0.isLearner && !$0.clientURLs.isEmpty }
        guard let count = working.map({ $0.members.count { !$0.isLearner } }).max(), voters.count > count / 2 else { return nil }
        return voters.map(\.name)
    }

    /// Nil unless the data directory is that of the member at this address. A restore on a copy must not fence the original.
    var fencedCluster: ClusterID? { members.contains { $0.id == owner?.member.rawValue && machine.isOwn($0) } ? owner?.cluster : nil }

    func plan(_ restored: RestoredMembers) -> RestorePlan {
        let included: [EtcdConfiguration.Member] = restored.voters + restored.learners
        let addresses: [String] = included.flatMap(\.peerURLs).map(\.text)
        var steps: [String] = ["\(machine.name), on this machine, keeps a copy of what it has, and gets the restored data."]
        for member in included where member.name != machine.name {
            steps.append(
                silence(at: member.peerURLs).map { "\(member.name) does not answer (\($0)). Run join there when it is back." }
                    ?? "\(member.name) keeps its data until you run join there.")
        }
        let leftOut: [Etcdserverpb.Member] = members.filter { !$0.peerURLs.contains(where: addresses.contains) }
        for member in leftOut {
            let reason: String = silence(at: member.peerURLs.compactMap { try? TransportURL($0) }).map { " does not answer (\($0)), and" } ?? ""
            steps.append("\(member.name.isEmpty ? member.peerURLs.joined(separator: ",") : member.name)\(reason) is left out.")
        }
        let isReached: Bool = fencedCluster != nil && members.contains { !$0.isLearner && $0.peerURLs.contains(where: addresses.contains) }
        steps.append(
            isReached && members.count > 1
                ? "After the restored cluster's first write, a member that still has the old data is fenced when it connects to it."
                : "Nothing will be fenced. If other machines have members with the old data, make sure that they do not run.")
        if restored.voters.count == 2 { steps.append("The restored cluster has two voters, so it tolerates no failure until you add a third.") }
        return RestorePlan(present: newest, steps: steps)
    }

    private func silence(at urls: [TransportURL]) -> String? {
        let reasons: [String] = urls.compactMap { machine.peers.failures[$0] }
        return reasons.count == urls.count ? reasons.first : nil
    }
}
