import EtcdBase
import EtcdSystem
import EtcdWire

/// The members of one cluster that answer, and what they have stored.
struct RunningMembers {
    let answers: [PeerSurvey.Answer]
    let states: [TransportURL: Sitepb.MemberState]

    init(_ answers: [PeerSurvey.Answer], _ peers: PeerSurvey) { (self.answers, states) = (answers, peers.states(at: answers.map(\.url))) }

    /// `own`: what a stopped member has.
    func newest(beside own: StoredAmount?) -> StoredAmount? {
        (states.values.compactMap(StoredAmount.init) + [own].compactMap { $0 }).max { $0.revision < $1.revision }
    }

    /// The names of the running voters that have the data, if they are a majority.
    var servingVoters: [String]? {
        let working: [PeerSurvey.Answer] = answers.filter { states[$0.url].map { !$0.lacksData && !$0.fenced } ?? true }
        let voters: [Etcdserverpb.Member] = working.compactMap(\.sender).filter { !$0.isLearner && !$0.clientURLs.isEmpty }
        guard let count = working.map({ $0.members.count { !$0.isLearner } }).max(), voters.count > count / 2 else { return nil }
        return voters.map(\.name)
    }
}
