import EtcdBase
import EtcdNetwork
import EtcdSystem
import EtcdWire
import Joining
import MemberFlags
import Peer
import Replica
import Service

/// Keeps a member that `etcd-admin` has set up in step with its credentials: it renews the certificates, answers invitations, takes new CAs and
/// names, and follows a move. `MachineMembership` changes the member list.
///
/// It has a thread of its own, because it writes files. Other threads only post to it.
package final class MachineAgent: Sendable {
    /// The answer to a `PeerPage`, for the peers' thread.
    package typealias Reply = @Sendable (PeerAnswer) -> Void

    /// What the agent asks of the member's other threads.
    struct Requests: Sendable {
        let serve: @Sendable (ClientLoop.Command) -> Void
        /// The addresses at which to dial members instead of their stored ones.
        let redirect: @Sendable ([MemberID: String]) -> Void
        let restart: @Sendable () -> Void
    }

    let membership: MachineMembership
    let credentials: MachineCredentials
    let cluster: ClusterID
    let tls: [TLSCredentials]
    let logger: Logger
    let listeners: FurtherListeners
    private let flags: EtcdConfiguration
    private let requests: Requests
    private let metrics: AuthorityMetrics
    private let inbox: Inbox<(PeerPage, Reply)> = .init()

    init(
        _ membership: MachineMembership, _ flags: EtcdConfiguration, cluster: ClusterID, _ security: MemberSecurity, _ registry: MetricsRegistry,
        _ requests: Requests
    ) {
        (self.membership, self.flags, self.cluster, self.requests) = (membership, flags, cluster, requests)
        (credentials, logger, tls) = (membership.credentials, membership.logger, security.all)
        listeners = FurtherListeners(credentials.settings, beside: flags.listenClientURLs, tls: security.clients, serve: requests.serve)
        metrics = AuthorityMetrics(registry)
    }

    /// Returns whether the agent answers this request. It takes all those of an invitation, which must not act as a member.
    package func take(_ page: PeerPage, reply: @escaping Reply) -> Bool {
        guard page.path.hasPrefix("/machine/") || Invitation.isInvitation(page.owner) else { return false }
        if page.path == MachinePage.promotion.rawValue, !Invitation.isInvitation(page.owner) {
            reply(.body(Bytes("\(membership.isReady && !credentials.settings.staysLearner)")))
        } else {
            inbox.post((page, reply))
        }
        return true
    }

    /// Ends with the process.
    func run() {
        var stamps: [Files.Stamp?] = []
        // In seconds of the wall clock, by which certificates are valid. That clock may be set at any time.
        var checked: ClosedRange<Int64> = 0...0
        var redirected: [MemberID: String] = [:]
        var lastFault: String?
        var nextAddressCheck = Clock.now
        while true {
            var pages: [(PeerPage, Reply)] = []
            inbox.drain(into: &pages)
            for (page, reply) in pages { reply(answer(page)) }
            let now = Clock.wallNanoseconds / 1_000_000_000
            if !checked.contains(now) || stamps != credentials.stamps {
                // Before the files are read, so that a change in between is seen the next time.
                stamps = credentials.stamps
                if hasMoved { return requests.restart() }
                var next = now + (credentials.renew(logging: logger) ? 3600 : 60)
                if let authorities = try? credentials.authorities() {
                    show(authorities)
                    next = authorities.links(from: authorities.signer).map(\.notAfter).reduce(next, min)
                }
                checked = now...max(now, next)
            }
            let moves = credentials.moves
            let wanted = moves.isEmpty ? [:] : MoveRule(moves, membership.members()).addresses
            if wanted != exchange(&redirected, with: wanted) { requests.redirect(wanted) }
            if nextAddressCheck <= Clock.now {
                nextAddressCheck = Clock.now + .seconds(5)
                let fault = flags.lostAddressAdvice ?? listeners.retry()
                if let fault, fault != lastFault { logger.error("this member cannot be reached at an address", ["error": .string(fault)]) }
                lastFault = fault
            }
            inbox.wait(until: moves.isEmpty ? Clock.now.nextWholeSecond : Clock.now + .milliseconds(100))
        }
    }

    func show(_ authorities: MachineAuthorities) {
        metrics.show(authorities)
        _ = listeners.follow(authorities.names)
    }

    /// `etcd-admin move` has written another address.
    private var hasMoved: Bool {
        guard let stored = (try? MachineCredentials(in: flags.dataDirectory))?.settings else { return false }
        guard stored.address != credentials.settings.address || stored.listenAddress != credentials.settings.listenAddress else { return false }
        logger.info("this member has moved, and starts again", ["address": .string(stored.address)])
        return true
    }
}
