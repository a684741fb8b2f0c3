import EtcdBase
import EtcdHTTP
import EtcdSystem
import EtcdWire
import Histories
import Membership
import Raft
import Replica
import Service

/// What a peer has told besides its headers. An upstream member has to be asked for its members, and a new site for its state.
struct PeerDetails {
    /// They hold for this data directory and origin.
    let directory: UInt64?
    let origin: Origin?
    var expiresAt: Instant
    var state: Sitepb.MemberState?
    var members: [MemberRecord]?
    /// It has posted a heartbeat lately.
    var leadsUntil: Instant?
    var nextQuestion: Instant = .init(nanoseconds: .min)
}

/// Gathers the facts of each dial, and reports them. `HistoryRule` decides what they mean.
extension PeerTransport {
    /// A peer has dialled this member.
    func meet(_ request: HTTPRequest, from id: MemberID) -> Encounter {
        let peer: MemberHistory = PeerHeaders.history(of: id) { request.header($0) }
        let target: MemberID = request.header("x-raft-to").flatMap { PeerHeaders.member($0) } ?? identity.memberID
        let expected: UInt64? = PeerHeaders.incarnation(request.header(PeerHeaders.expectedName.lowercased()))
        var encounter = Encounter(with: peer, target: target, expected: expected, answer: nil)
        if encounter.needsMembers(for: identity.history), isHeartbeat(request) {
            updateDetails(of: peer) { $0.leadsUntil = loop.now + limits.redialDelayMax }
        }
        let urls: [TransportURL] = PeerHeaders.urls(request.header("x-peerurls") ?? "")
        encounter.address = urls.first?.text
        askIfNeeded(encounter, at: urls)
        encounter.peer = withDetails(peer)
        if identity.history.view == .unknown { link(to: id)?.uncheckedEncounters.asAnswerer = encounter }
        // Behind a link that works in one direction, each message is a request.
        let isRoutine: Bool = request.method == "POST" && encounter.isRoutine(for: identity.history)
        if !isRoutine { delegate.met(encounter) }
        return encounter
    }

    /// Somebody has answered this member's dial, at the address of that member. Returns why the two do not fit together, if they do not.
    func meet(at id: MemberID, _ response: HTTP1ClientResponse, text: String) -> String? {
        guard let link = link(to: id), link.isConfirmed else { return nil }
        guard response.header("x-etcd-cluster-id") == identity.clusterID.hex else {
            meetOtherCluster(at: link, response)
            return nil
        }
        // Before `objection` learns a number.
        let expected: UInt64? = delegate.incarnation(of: id)
        let objection: String? = objection(toAnswerOf: id, response, text: text)
        let answerer: MemberID = response.header(PeerHeaders.memberName.lowercased()).flatMap { PeerHeaders.member($0) } ?? id
        let peer: MemberHistory = PeerHeaders.history(of: answerer) { response.header($0) }
        let isAccepted: Bool = response.status == 200 && objection == nil
        let answer: Encounter.Answer = isAccepted ? .accepted : PeerHeaders.refusal(in: response, text: text)
        var encounter = Encounter(with: peer, target: id, expected: expected, answer: answer)
        encounter.address = link.urlsInOrder.first?.text
        if peer.program == .upstream { encounter.upstreamRelease = response.header("x-server-version").flatMap { Version($0) } }
        if !isAccepted { askIfNeeded(encounter, at: link.urlsInOrder) }
        encounter.peer = withDetails(peer)
        if identity.history.view == .unknown { link.uncheckedEncounters.asCaller = encounter }
        delegate.met(encounter)
        return objection ?? encounter.obstacle(for: identity.history)
    }

    private func meetOtherCluster(at link: PeerLink, _ response: HTTP1ClientResponse) {
        guard let answerer = response.header(PeerHeaders.memberName.lowercased()).flatMap({ PeerHeaders.member($0) }) else { return }
        let peer: MemberHistory = PeerHeaders.history(of: answerer) { response.header($0) }
        guard peer.descent.replacedClusters.contains(identity.clusterID.rawValue) else { return }
        var encounter: Encounter = .init(with: peer, target: link.id, answer: .refused)
        (encounter.address, encounter.isWithSuccessor) = (link.urlsInOrder.first?.text, true)
        delegate.met(encounter)
    }

    /// A member connects while it still replays its log, and streams stay open. So the dials of that time are checked when it knows its members.
    func checkEarlyEncounters() {
        let own: MemberHistory = identity.history
        guard own.view != .unknown else { return }
        for link in peers.values {
            let (asCaller, asAnswerer): (Encounter?, Encounter?) = exchange(&link.uncheckedEncounters, with: (nil, nil))
            if let obstacle = asCaller?.obstacle(for: own) ?? asAnswerer?.obstacle(for: own) { link.reconnect(because: obstacle) }
        }
    }

    // MARK: Details

    private func isHeartbeat(_ request: HTTPRequest) -> Bool {
        request.path == "/raft" && (try? RaftpbCodec.decode(request.body, limits: limits.codec))?.kind == .heartbeat
    }

    private func details(of peer: MemberHistory) -> PeerDetails? {
        guard let known = peerDetails[peer.id], loop.now < known.expiresAt else { return nil }
        return known.directory == peer.directory && known.origin == peer.origin ? known : nil
    }

    private func updateDetails(of peer: MemberHistory, _ change: (inout PeerDetails) -> Void) {
        peerDetails = peerDetails.filter { loop.now < $0.value.expiresAt }
        let hasPlace: Bool = peerDetails[peer.id] != nil || peers[peer.id] != nil || peerDetails.count < limits.remotesMax
        guard hasPlace else { return }
        var known: PeerDetails = details(of: peer) ?? PeerDetails(directory: peer.directory, origin: peer.origin, expiresAt: loop.now)
        known.expiresAt = loop.now + limits.redialDelayMax.scaled(by: 2)
        change(&known)
        peerDetails[peer.id] = known
    }

    private func withDetails(_ peer: MemberHistory) -> MemberHistory {
        guard peer.program == .upstream, let known = details(of: peer) else { return peer }
        var peer: MemberHistory = peer
        if let members = known.members { peer.take(members) }
        if let until = known.leadsUntil, loop.now < until { peer.takeHeartbeat(to: identity.memberID) }
        return peer
    }

    /// Anybody can cause such questions, so their rate is limited.
    private func askIfNeeded(_ encounter: Encounter, at urls: [TransportURL]) {
        let peer: MemberHistory = encounter.peer
        let hasKnownDirectory: Bool = delegate.incarnation(of: peer.id) ?? peer.directory == peer.directory
        let showsTakeover: Bool = hasKnownDirectory && encounter.showsTakeover(to: identity.history)
        guard showsTakeover || encounter.needsMembers(for: identity.history) else { return }
        var isDue: Bool = false
        updateDetails(of: peer) { known in
            isDue = known.nextQuestion <= loop.now
            if isDue { known.nextQuestion = .distantFuture }
        }
        guard isDue else { return }
        var question = HTTP1ClientRequest("GET", peer.program == .upstream ? RemoteAnswer.membersPath : PeerRoute.of(.peerState).path)
        question.limitSilence(to: limits.callTimeout)
        client.send(question, to: Array(urls.prefix(4)), bodyBytesMax: limits.callResponseBytesMax) { [weak self] result in
            guard let self, !isClosed else { return }
            noteDetails(in: try? result.get(), of: peer)
            if showsTakeover, let state = details(of: peer)?.state { delegate.metSuccessor(peer.id, state) }
            // A caller that was accepted does not dial again.
            guard encounter.answer == nil else { return }
            var completed: Encounter = encounter
            completed.peer = withDetails(peer)
            delegate.met(completed)
        }
    }

    /// The answer counts if it comes from the same data directory and origin.
    private func noteDetails(in response: PooledHTTPClient.Response?, of peer: MemberHistory) {
        updateDetails(of: peer) { known in
            known.nextQuestion = loop.now + limits.redialDelay
            known.state = nil
            known.members = nil
            guard let response, response.status == 200, response.header("x-etcd-cluster-id") == identity.clusterID.hex else { return }
            let answerer: MemberHistory = PeerHeaders.history(of: peer.id) { response.header($0) }
            guard answerer.directory == peer.directory, answerer.origin == peer.origin else { return }
            if peer.program == .upstream {
                known.members = try? [MemberRecord]([MemberDescription](json: response.body.span))
            } else {
                known.state = try? Sitepb.MemberState(decoding: response.body.span)
            }
        }
    }
}
