import EtcdBase
import EtcdHTTP
import EtcdSystem
import Membership
import Raft
import Service

/// Whose requests count. Anybody who reaches this port can send a request in the name of any member, unless TLS asks for a certificate.
///
/// What comes by a stream is certain: this member has opened it, to the other's address. A member sends its messages by POST only while
/// there is no such stream. So a POST in the name of a member whose stream is up comes from somebody else.
extension PeerTransport {
    /// Members, and senders that members have confirmed.
    func link(to id: MemberID) -> PeerLink? { peers[id] ?? remotes[id] }

    /// Whether this member and that one have each dialled the other.
    package func isLinked(_ id: MemberID) -> Bool { peers[id].map { $0.hasMessageStream && $0.messages.isAttached } ?? false }

    func sender(of request: HTTPRequest) -> MemberID? { request.header("x-server-from").flatMap { PeerHeaders.member($0) } }

    /// Why a message that came by POST does not count, if it does not.
    func objection(to message: Message, _ request: HTTPRequest) -> String? {
        guard let sender = sender(of: request), let known = link(to: sender) else { return "its sender is not known to be a member" }
        guard !known.isHeard || Self.isSentOnce(message.kind) && !known.hasMessageStream else { return "the sender has a stream for its messages" }
        guard message.from != sender else { return nil }
        switch message.kind {
        // Members pass on each other's.
        case .proposal, .readIndex, .transferLeader: return link(to: message.from) == nil ? "it names a member that is not known" : nil
        case .append, .appendResponse, .vote, .voteResponse, .snapshot, .heartbeat, .heartbeatResponse, .timeoutNow, .readIndexResponse, .preVote,
            .preVoteResponse:
            return "it names another member than its sender"
        }
    }

    /// A member that has just started posts what its clients ask until it is dialled. Raft repeats all other messages, but a client would wait in
    /// vain for these. Proposals are checked like a client's, and a read changes nothing.
    private static func isSentOnce(_ kind: MessageKind) -> Bool { kind == .proposal || kind == .readIndex }

    // MARK: Senders that are not known

    /// The sender may be a member all the same: the log entry that adds it has not reached this member, and may only come from the sender itself,
    /// which leads by now. The members that this one knows are asked for their list. A cluster of one adds its members itself.
    func inquire(_ request: HTTPRequest) {
        guard let id = sender(of: request), id != .zero, id != identity.memberID, link(to: id) == nil, !removed.contains(id),
            !peers.isEmpty || isJoining, loop.now >= nextInquiry
        else { return }
        // Strangers may have taken all places. While no known member is reachable, nothing else would free them; a member that loses its place
        // sends again.
        if remotes.count >= limits.remotesMax, !isAnyPeerActive { forgetUnconfirmed() }
        guard remotes.count < limits.remotesMax else { return }
        nextInquiry = loop.now + limits.inquiryInterval
        inquiries += 1
        let claimed = request.header("x-peerurls").map { PeerHeaders.urls($0) } ?? []
        // Each time another member is asked first, since one may be behind itself. Those that do not answer are passed over.
        let known = peers.values.ordered { $0.id < $1.id }
        ask(known.indices.flatMap { known[($0 + inquiries) % known.count].urlsInOrder }[...], about: id, claimed)
    }

    /// The first answer of a member of this cluster counts. A former member's address may belong to another service by now.
    private func ask(_ urls: ArraySlice<TransportURL>, about id: MemberID, _ claimed: [TransportURL]) {
        guard !isClosed, link(to: id) == nil, !removed.contains(id) else { return }
        guard let url = urls.first else {
            // All members that this one knows may have been replaced while it was down. Only the new ones can tell it. One that was restarted before
            // it had any data knows nobody.
            if !isAnyPeerActive { accept(id, claimed, isConfirmed: false) }
            return
        }
        client.askPeer(at: url, timeout: limits.callTimeout) { [weak self] outcome in
            guard let self else { return }
            guard let answer = try? outcome.get(), answer.clusterID == identity.clusterID, let members = try? answer.members() else {
                return ask(urls.dropFirst(), about: id, claimed)
            }
            concluded(id, .init(members))
        }
    }

    private var isAnyPeerActive: Bool { peers.values.contains { $0.activeSince != nil } }

    private func concluded(_ id: MemberID, _ members: [MemberRecord]) {
        guard !isClosed, link(to: id) == nil, !removed.contains(id) else { return }
        guard let member = members.first(where: { $0.id == id }) else {
            guard mayLog("stranger \(id.hex)") else { return }
            return logger.warn("ignored raft messages of a sender that is not a member", ["remote-peer-id": "\(id.hex)"])
        }
        accept(id, member.peerURLs.compactMap { try? TransportURL($0) }, isConfirmed: true)
    }

    private func accept(_ id: MemberID, _ urls: [TransportURL], isConfirmed: Bool) {
        guard !urls.isEmpty else { return }
        logger.info("added new remote peer", ["local-member-id": "\(identity.memberID.hex)", "remote-peer-id": "\(id.hex)"])
        let link = PeerLink(self, id: id, urls: urls, isConfirmed: isConfirmed)
        remotes[id] = link
        link.start()
    }

    /// A member that this one knows is reachable again, and can say who the others are.
    func forgetUnconfirmed() {
        for (id, remote) in remotes where !remote.isConfirmed { remotes.removeValue(forKey: id)?.stop() }
    }
}
