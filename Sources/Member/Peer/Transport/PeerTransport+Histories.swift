import Cluster
import EtcdBase
import EtcdHTTP
import EtcdPlatform
import EtcdWire
import Replica

/// Notices peers of another history, before membership is looked at, and asks them for their state. `Disputes` and `TakeoverNews` decide what follows.
///
/// The direction matters. A copy that was forced at addresses of its own dials the original while it replays its log, but nobody dials the copy. So an older
/// history counts only when it dials this member, and a younger one only when it answers at the address of a member.
extension PeerTransport {
    func noteHistory(of request: HTTPRequest, from id: MemberID) {
        let (own, theirs): (Lineage, Lineage) = (identity.lineage, PeerHeaders.lineage { request.header($0) })
        let relation: Lineage.Relation = theirs.relation(to: own)
        let number: UInt64? = PeerHeaders.incarnation(request.header(PeerHeaders.incarnationName.lowercased()))
        let known: UInt64? = delegate.incarnation(of: id)
        // A cluster of one adds its members itself, so whoever else dials it belongs to another history. A member that starts has no peers either,
        // until it has replayed its log, but it does not lead.
        let isAlone: Bool = peers.isEmpty && delegate.isLeader
        var isOlder: Bool = isAlone && !removed.contains(id) && (number == nil || relation == .beganEarlier || theirs.origin == 0 && own.origin != 0)
        guard isOlder || number != nil && known ?? number == number else { return }
        // It has accepted a member at this address before. A directory of etcd has no origin, and a forced start has removed its member.
        if !isOlder, let expected = PeerHeaders.incarnation(request.header(PeerHeaders.expectedName.lowercased())) {
            isOlder =
                relation == .beganEarlier
                || known == nil && (expected != identity.incarnation || removed.contains(id) && own.isRewound(since: theirs))
        }
        guard isOlder || relation == .supersedes || isAlone && relation == .same else { return }
        askState(of: id, at: PeerHeaders.urls(request.header("x-peerurls") ?? ""), number: number, theirs) { [isOlder, identity] state in
            if isOlder { return .older(state) }
            if relation == .supersedes { return .successor(state) }
            // The lineage is the same also while a copy of this cluster replays its log, and for a member that was removed.
            let listsAddress: Bool = state.listed.contains { $0.peerURLs.contains(where: identity.peerURLs.contains) }
            let hasOtherLeader: Bool = state.leader != 0 && state.leader != identity.memberID.rawValue
            return listsAddress && hasOtherLeader && state.members.contains(state.id) ? .older(state) : nil
        }
    }

    /// For an answer from the address of that member, whoever has given it. Returns whether a younger history is there.
    func noteHistory(at id: MemberID, status: Int, header: (String) -> String?) -> Bool {
        guard let number = PeerHeaders.incarnation(header(PeerHeaders.incarnationName.lowercased())), let urls = link(to: id)?.urlsInOrder else {
            return false
        }
        let (own, theirs): (Lineage, Lineage) = (identity.lineage, PeerHeaders.lineage(header))
        let relation: Lineage.Relation = theirs.relation(to: own)
        let answerer: MemberID = header(PeerHeaders.memberName.lowercased()).flatMap(PeerHeaders.member) ?? id
        let hasBegunAnew: Bool = delegate.incarnation(of: id).map { answerer == id && $0 != number || relation == .beganLater } == true
        if hasBegunAnew || status == 410 && !isJoining && theirs.isRewound(since: own) {
            askState(of: id, at: urls, number: number, theirs, Encounter.Finding.younger)
            return true
        }
        if relation == .supersedes, status != 200 { askState(of: answerer, at: urls, number: number, theirs, Encounter.Finding.successor) }
        return false
    }

    /// The answer counts if it comes from the data directory with that `number` and origin; an upstream member has neither. Anybody can cause such questions,
    /// so their rate is limited.
    private func askState(
        of id: MemberID, at urls: [TransportURL], number: UInt64?, _ lineage: Lineage, _ finding: @escaping (Sitepb.MemberState) -> Encounter.Finding?
    ) {
        stateQuestions = stateQuestions.filter { $0.value > loop.now }
        guard stateQuestions[id] == nil, stateQuestions.count < limits.remotesMax || peers[id] != nil else { return }
        stateQuestions[id] = .distantFuture
        var question: HTTP1ClientRequest = HTTP1ClientRequest("GET", number == nil ? "/members" : PeerRoute.of(.peerState).path)
        question.deadline = limits.callTimeout
        client.send(question, to: Array(urls.prefix(4)), bodyBytesMax: limits.callResponseBytesMax) { [weak self] result in
            guard let self, !isClosed else { return }
            stateQuestions[id] = loop.now + limits.redialDelay
            guard case .success(let response) = result, response.status == 200, response.header("x-etcd-cluster-id") == identity.clusterID.hex,
                PeerHeaders.incarnation(response.header(PeerHeaders.incarnationName.lowercased())) == number,
                PeerHeaders.lineage({ response.header($0) }).origin == lineage.origin
            else { return }
            let state: Sitepb.MemberState? =
                if number == nil { try? Sitepb.MemberState(of: id, listing: [ClusterMember](membersJSON: response.body.span)) } else {
                    try? Sitepb.MemberState(decoding: response.body.span)
                }
            if let found = state.flatMap(finding) { delegate.met(Encounter(with: id, found)) }
        }
    }
}

extension Lineage {
    /// This history was restored or forced, and the other member has never followed it: it would have taken its origin.
    fileprivate func isRewound(since other: Lineage) -> Bool { beganAt > 0 && other.origin == 0 }
}
