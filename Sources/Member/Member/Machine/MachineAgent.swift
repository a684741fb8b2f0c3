import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import EtcdWire
import Joining
import MemberData
import MemberFlags
import Peer
import Replica
import Synchronization

/// Looks after a member that `etcd-admin` has set up: renews its certificates, promotes it, answers invitations and takes a new CA.
///
/// It has a thread of its own, because it writes files and calls the cluster as a client. Other threads only post to it.
package final class MachineAgent: Sendable {
    /// The answer to a `PeerPage`, for the peers' thread.
    package typealias Reply = @Sendable (PeerAnswer) -> Void

    private let credentials: MachineCredentials
    private let id: MemberID
    private let cluster: ClusterID
    private let members: @Sendable () -> [Etcdserverpb.Member]
    private let tls: [TLSCredentials]
    private let dialer: Dialer
    private let logger: Logger
    private let inbox: Inbox<(PeerPage, Reply)> = .init()
    /// The member has caught up with its cluster since it started.
    private let isReady: Atomic<Bool> = .init(false)

    private static let promotionPath: String = "/machine/promotion"
    private static let timeout: Interval = .seconds(3)

    /// `members` returns the list as this member knows it.
    package init(
        _ credentials: MachineCredentials, _ found: Bootstrapped, _ security: MemberSecurity, logger: Logger,
        members: @escaping @Sendable () -> [Etcdserverpb.Member]
    ) {
        (self.credentials, id, cluster, self.members, self.logger) = (credentials, found.memberID, found.clusterID, members, logger)
        (tls, dialer) = (security.all, security.dialer)
    }

    package func noteReady() {
        isReady.store(true, ordering: .relaxed)
        inbox.waker.wake()
    }

    package var wantsVote: Bool { !credentials.settings.staysLearner && SelfPromotion.isWanted(for: id.rawValue, among: members()) }

    /// Returns whether the agent answers this request. It takes all those of an invitation, which must not act as a member.
    package func take(_ page: PeerPage, reply: @escaping Reply) -> Bool {
        guard page.path.hasPrefix("/machine/") || Invitation.isInvitation(page.owner) else { return false }
        if page.path == Self.promotionPath, !Invitation.isInvitation(page.owner) {
            // Not on the agent's thread, which may be asking the other learner at this moment.
            reply(.body(Bytes("\(isReady.load(ordering: .relaxed) && !credentials.settings.staysLearner)")))
        } else {
            inbox.post((page, reply))
        }
        return true
    }

    /// Ends with the process.
    package func run() {
        var (stamps, nextRenewal): ([Files.Stamp?], Instant) = ([], Clock.now)
        var stored: [Etcdserverpb.Member] = []
        while true {
            var pages: [(PeerPage, Reply)] = []
            inbox.drain(into: &pages)
            for (page, reply) in pages { reply(answer(page)) }
            if nextRenewal <= Clock.now || stamps != credentials.stamps {
                // Before the files are read, so that a change in between is seen the next time.
                stamps = credentials.stamps
                nextRenewal = Clock.now + .seconds(credentials.renew(logging: logger) ? 3600 : 60)
            }
            if isReady.load(ordering: .relaxed) {
                let current: [Etcdserverpb.Member] = members()
                if current != stored, (try? keep(current)) != nil { stored = current }
                promoteIfDue(among: current)
            }
            inbox.wait(until: wantsVote ? Clock.now + .milliseconds(200) : Clock.now.nextWholeSecond)
        }
    }

    private func keep(_ members: [Etcdserverpb.Member]) throws {
        try credentials.store(members.map { EtcdConfiguration.Member(name: $0.name, peerURLs: $0.peerURLs.compactMap { try? TransportURL($0) }) })
        guard Files.stamp(credentials.foundingFile) != nil else { return }
        // Root's first password is needed until authentication is enabled.
        guard try credentials.settings.isInsecure || calling({ try $0.authStatus().enabled }) else { throw UsageError("not enabled yet") }
        try Files.remove(credentials.foundingFile)
    }

    /// Calls the voters as root.
    private func calling<Value>(_ call: (BlockingClient) throws -> Value) throws -> Value {
        let urls: [String] = members().filter { !$0.isLearner }.flatMap(\.clientURLs)
        var configuration: ClientConfiguration = .init(endpoints: (urls.isEmpty ? [credentials.settings.clientURL] : urls).map { Endpoint($0) })
        if !credentials.settings.isInsecure {
            configuration.security.authoritiesFile = credentials.authoritiesFile
            (configuration.security.certificateFile, configuration.security.keyFile) = (credentials.rootFile, credentials.rootFile)
        }
        let client: BlockingClient = try BlockingClient(configuration)
        defer { client.close() }
        client.timeout = Self.timeout.seconds
        return try call(client)
    }

    // MARK: Promotion

    private func promoteIfDue(among members: [Etcdserverpb.Member]) {
        guard !credentials.settings.staysLearner, SelfPromotion.isDue(for: id.rawValue, among: members, isReady: isReadyToVote) else { return }
        do {
            _ = try calling { try $0.memberPromote(id.rawValue) }
            logger.info("this member has caught up, and is now a voter")
        } catch { logger.debug("this member is not promoted yet", ["reason": .error(error)]) }
    }

    private func isReadyToVote(_ learner: Etcdserverpb.Member) -> Bool {
        var request: HTTP1ClientRequest = .init("GET", Self.promotionPath)
        request.deadline = .seconds(1)
        let urls: [TransportURL] = learner.peerURLs.compactMap { try? TransportURL($0) }
        return (try? PooledHTTPClient.sendNow(request, to: urls, dialer: dialer).get())?.body.string == "true"
    }

    // MARK: Pages

    private func answer(_ page: PeerPage) -> PeerAnswer {
        do {
            let isMember: Bool = page.owner.commonName.hasPrefix(MachineCredentials.memberPrefix)
            switch (page.method, page.path, Invitation.Terms(page.owner)) {
            case ("POST", Invitation.path, let terms?): return try admit(InvitationRule(terms: terms, cluster: cluster, removed: page.removed))
            case ("PUT", MachineAuthorities.path, nil) where isMember: return try adopt(page.body.string, from: page.owner)
            default: return .status(403, "this certificate does not permit that request")
            }
        } catch { return .status(503, "\(error)") }
    }

    private func admit(_ rule: InvitationRule) throws -> PeerAnswer {
        // This member may not know yet that the invitation was used.
        let known: [Etcdserverpb.Member] = members()
        let list: [Etcdserverpb.Member] = rule.refusal(known) == nil && rule.needsQuorum(known) ? try calling { try $0.memberList().members } : known
        let authorities: MachineAuthorities = try credentials.authorities()
        // A machine that is about to be distrusted can still sign an invitation, and must not get the new key.
        let rotation: String? = authorities.stage == .settled ? nil : "the CA is being rotated; finish that first"
        let fields: KeyValuePairs<String, LogValue> = ["name": .string(rule.terms.member.name), "address": .string(rule.terms.member.address)]
        if let reason = rotation ?? rule.refusal(list) {
            logger.warn("refused an invitation: " + reason, fields)
            return .status(403, reason)
        }
        logger.info("sent the CA's key to an invited machine", fields)
        return .body(Bytes("insecure: \(credentials.settings.isInsecure)\n" + authorities.text))
    }

    private func adopt(_ text: String, from sender: CertificateOwner) throws -> PeerAnswer {
        let present: MachineAuthorities = try credentials.authorities()
        guard let updated = try present.updated(by: MachineAuthorities(text: text, source: "the request")) else {
            return .status(409, "another rotation, to \"\(present.newest.owner.commonName)\", has reached this member")
        }
        try credentials.store(updated)
        for part in tls { part.reload() }
        guard updated != present else { return .body(Bytes()) }
        logger.info(
            "took a step of a CA rotation",
            ["stage": .string(updated.stage.rawValue), "new-ca": .string(updated.newest.owner.commonName), "from": .string(sender.commonName)])
        return .body(Bytes("changed"))
    }
}
