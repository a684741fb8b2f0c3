import EtcdBase
import EtcdHTTP
import EtcdSystem
import MemberFlags
import Membership
import Service

/// Holds a member back until the cluster lists it (`--join-when-added`), so that it can be started together with the founders.
///
/// Without `--initial-cluster-state`, all members can have the same settings. An empty member of `--initial-cluster` then bootstraps the cluster,
/// unless a running cluster has removed it or added it again. A member with data starts immediately.
///
/// It does not open its data directory meanwhile: for a restore it is no member, and data of an earlier cluster reaches nobody. It answers only
/// scrapers, who would otherwise report a member that is down. Start-up thread.
package struct AdditionWait {
    let flags: EtcdConfiguration
    let logger: Logger

    package init(flags: EtcdConfiguration, logger: Logger) {
        self.flags = flags
        self.logger = logger
    }

    private enum Finding {
        /// With all members.
        case listed([MemberRecord])
        case unlisted
        case noAnswer
    }

    /// A member with data may be the last one that is left, so it starts when no other has answered for this long.
    private static let silenceMax: Interval = .seconds(10)

    /// Returns the settings with which the member starts.
    package func run() throws(StartError) -> EtcdConfiguration {
        guard flags.joinsWhenAdded, !flags.forceNewCluster else { return flags }
        guard flags.initialClusterState == .existing || !flags.hasLog else { return flags }
        // The start reports that the name is not in the list.
        guard !hasMistypedName else { return flags }
        do {
            let loop: EventLoop = try EventLoop()
            let signals: Signals = try FounderSearch.endOnSignal(loop, logger)
            defer { signals.cancel() }
            let security: MemberSecurity = try MemberSecurity(flags, logger: Logger(level: .error))
            let scrapers: HTTPServer = try serveScrapers(loop, security)
            defer { scrapers.shutDown() }
            let client: PooledHTTPClient = PooledHTTPClient(loop, dialer: security.dialer)
            defer { client.close() }
            return wait(client, loop)
        } catch { throw StartError("\(error)") }
    }

    /// The list of the members that bootstrap the cluster has this member's address, but not its name.
    private var hasMistypedName: Bool {
        let isAddressListed: Bool = flags.initialCluster.flatMap(\.peerURLs).contains(where: flags.advertisePeerURLs.contains)
        let isNameListed: Bool = flags.initialCluster.contains { $0.name == flags.name }
        return flags.initialClusterState == .new && isAddressListed && !isNameListed
    }

    private func wait(_ client: PooledHTTPClient, _ loop: EventLoop) -> EtcdConfiguration {
        let patientUntil: Instant = Clock.now + Self.silenceMax
        var wasUnlisted: Bool = false
        var hasNamedProxy: Bool = false
        let initialID: MemberID? = flags.initialClusterState == .new ? try? InitialCluster(flags).me.id : nil
        if !flags.hasLog, initialID == nil { logger.info(Self.waitingText) }
        while true {
            switch ask(client) {
            case .listed(let members):
                let isInitialMember: Bool = members.contains { $0.id == initialID }
                return isInitialMember ? flags : joining(members)
            case .unlisted:
                if flags.hasLog, !wasUnlisted { logger.warn(Self.leftoverText) }
                if initialID != nil, !wasUnlisted { logger.info(Self.waitingText) }
                wasUnlisted = true
            case .noAnswer:
                if initialID != nil, !wasUnlisted { return flags }
                if !hasNamedProxy, let note = otherURLs.map(client.context.proxyNote).first(where: { !$0.isEmpty }) {
                    logger.warn("no other member answers" + note)
                    hasNamedProxy = true
                }
                let mayBeLast: Bool = flags.hasLog && !wasUnlisted
                if mayBeLast, patientUntil <= Clock.now { return flags }
            }
            loop.pause(wasUnlisted ? .seconds(1) : .milliseconds(250))
        }
    }

    private static let waitingText: String = "this member waits until it is added to the cluster, and then joins automatically"

    private static let leftoverText: String =
        "the cluster does not list this member, which keeps its data and waits: it was removed, or the data belongs to an earlier cluster. "
        + "etcd-admin restore-member moves the data aside, and adds the member"

    private var otherURLs: [TransportURL] { flags.initialCluster.filter { $0.name != flags.name }.flatMap(\.peerURLs) }

    /// Some of the others may be behind.
    private func ask(_ client: PooledHTTPClient) -> Finding {
        func members(in answer: RemoteAnswer?) -> [MemberRecord] { .init((try? answer?.members()) ?? []) }
        let outcomes = client.askPeers(at: otherURLs, timeout: max(.seconds(2), flags.peerDialTimeout)) { members(in: $0).contains(where: isOwn) }
        let lists: [[MemberRecord]] = outcomes.values.map { members(in: try? $0.get()) }
        if let members = lists.first(where: { $0.contains(where: isOwn) }) { return .listed(members) }
        return lists.joined().isEmpty ? .noAnswer : .unlisted
    }

    /// A member has no name before it has started, and its address may be changed later.
    private func isOwn(_ member: MemberRecord) -> Bool {
        member.name == flags.name || flags.advertisePeerURLs.contains { member.peerURLs.contains($0.text) }
    }

    /// The members may have changed since the settings were written.
    private func joining(_ members: [MemberRecord]) -> EtcdConfiguration {
        guard !flags.hasLog else { return flags }
        var joining: EtcdConfiguration = flags
        joining.initialClusterState = .existing
        joining.initialCluster = members.filter { !isOwn($0) }.map { member in
            EtcdConfiguration.Member(name: member.id.hex, peerURLs: member.peerURLs.compactMap { try? TransportURL($0) })
        }
        joining.initialCluster.append(EtcdConfiguration.Member(name: flags.name, peerURLs: flags.advertisePeerURLs))
        return joining
    }

    private func serveScrapers(_ loop: EventLoop, _ security: MemberSecurity) throws -> HTTPServer {
        let pages: PageService = PageService(HTTPRoute.standard(MetricsRegistry()) { "this member waits until it is added to the cluster" })
        let server: HTTPServer = HTTPServer(loop: loop, limits: .forScrapers(connections: 16), group: ServerGroup(), http: pages)
        pages.server = server
        for listener in try Listeners.open(flags.listenMetricsURLs, Socket.ListenOptions(), security.clients, flag: "listen-metrics-urls") {
            try server.serve(listener)
        }
        return server
    }
}
