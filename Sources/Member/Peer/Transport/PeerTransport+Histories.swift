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
        guard let number = PeerHeaders.incarnation(request.header(PeerHeaders.incarnationName.lowercased())) else { return }
        let (own, theirs): (Lineage, Lineage) = (identity.lineage, PeerHeaders.lineage { request.header($0) })
        let relation: Lineage.Relation = theirs.relation(to: own)
        let known: UInt64? = delegate.incarnation(of: id)
        guard known ?? number == number else { return }
        let urls: [TransportURL] = PeerHeaders.urls(request.header("x-peerurls") ?? "")
        // It has accepted a member at this address before. A directory of etcd has no origin, and a forced start has removed its member.
        if let expected = PeerHeaders.incarnation(request.header(PeerHeaders.expectedName.lowercased())),
            relation == .beganEarlier || known == nil && (expected != identity.incarnation || removed.contains(id) && own.isRewound(since: theirs))
        {
            askState(of: id, at: urls, number: number, Encounter.Finding.older)
        } else if relation == .supersedes {
            askState(of: id, at: urls, number: number, Encounter.Finding.successor)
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
        if let known = delegate.incarnation(of: id),
            answerer == id && known != number || relation == .beganLater || status == 410 && theirs.isRewound(since: own)
        {
            askState(of: id, at: urls, number: number, Encounter.Finding.younger)
            return true
        }
        if relation == .supersedes, status != 200 { askState(of: answerer, at: urls, number: number, Encounter.Finding.successor) }
        return false
    }

    /// The answer counts if it comes from the data directory with that `number`. Anybody can cause such questions, so their rate is limited.
    private func askState(of id: MemberID, at urls: [TransportURL], number: UInt64, _ finding: @escaping (Sitepb.MemberState) -> Encounter.Finding) {
        stateQuestions = stateQuestions.filter { $0.value > loop.now }
        guard stateQuestions[id] == nil, stateQuestions.count < limits.remotesMax || peers[id] != nil else { return }
        stateQuestions[id] = .distantFuture
        var question: HTTP1ClientRequest = HTTP1ClientRequest("GET", PeerRoute.of(.peerState).path)
        question.deadline = limits.callTimeout
        client.send(question, to: Array(urls.prefix(4)), bodyBytesMax: limits.callResponseBytesMax) { [weak self] result in
            guard let self, !isClosed else { return }
            stateQuestions[id] = loop.now + limits.redialDelay
            guard case .success(let response) = result, response.status == 200, response.header("x-etcd-cluster-id") == identity.clusterID.hex,
                PeerHeaders.incarnation(response.header(PeerHeaders.incarnationName.lowercased())) == number,
                let state = try? Sitepb.MemberState(decoding: response.body.span)
            else { return }
            delegate.met(Encounter(with: id, finding(state)))
        }
    }
}

extension Lineage {
    /// This history was restored or forced, and the other member has never followed it: it would have taken its origin.
    fileprivate func isRewound(since other: Lineage) -> Bool { beganAt > 0 && other.origin == 0 }
}
