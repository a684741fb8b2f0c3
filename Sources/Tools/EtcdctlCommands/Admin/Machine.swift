import CommandLine
import EtcdBase
import EtcdHTTP
import EtcdPlatform
import EtcdWire
import EtcdctlCore
import MemberFlags
import Offline
import Restoration

/// The one member on this machine, as its own ETCD_ variables describe it. The other members are on other machines.
///
/// They are asked at their peer URLs, which needs neither a quorum nor a login.
struct Machine {
    /// What the member at one address knows about its cluster.
    struct Answer {
        let url: TransportURL
        let cluster: ClusterID
        let members: [Etcdserverpb.Member]

        var sender: Etcdserverpb.Member? { members.first { $0.peerURLs.contains(url.text) } }
    }

    let settings: EtcdConfiguration
    private let dialer: Dialer

    var name: String { settings.name }
    var member: EtcdConfiguration.Member { EtcdConfiguration.Member(name: name, peerURLs: settings.advertisePeerURLs) }

    /// Nil if a flag describes the members, or if the environment is not a member's.
    init?(_ invocation: Invocation) throws(ExitError) {
        let variables = Variables(ProcessEnvironment.all)
        let hasFlags: Bool = ["founders", "joiners", "data-dirs"].contains { !invocation.text($0).isEmpty }
        guard !hasFlags, variables["ETCD_NAME"] != nil, variables["ETCD_DATA_DIR"] != nil else { return nil }
        let found: EtcdInvocation
        do throws(UsageError) { found = try EtcdInvocation(arguments: [], environment: ProcessEnvironment.all) } catch {
            throw .arguments("the member's settings are invalid: \(error.message)")
        }
        guard case .serve(let configuration, _) = found else { return nil }
        settings = configuration
        let tls: TLSSettings = configuration.peerSecurity.connecting(as: configuration.peerSecurity.identity)
        let credentials = TLSCredentials(.client, tls, purpose: "connections to members", logger: Logger(level: .error))
        do throws(TLSError) { if !tls.files.isEmpty { try credentials.current() } } catch {
            throw .arguments("\(error.description). Mount the member's certificates at the same path for etcd-admin")
        }
        dialer = .secure(credentials, application: nil)
    }

    func directories(owner: FileOwner? = nil) throws(ExitError) -> MemberDirectories {
        guard settings.walDirectory == nil else {
            throw .arguments("etcd-admin cannot replace a log that is outside the data directory (ETCD_WAL_DIR); use etcdutl snapshot restore")
        }
        var directories: MemberDirectories = try offline { () throws(ToolError) in
            try MemberDirectories(dataDirectory: settings.dataDirectory, name: name, owner: owner)
        }
        directories.holdTheirLogs = true
        return directories
    }

    /// By address, because a member has no name before it has started.
    func isOwn(_ listed: Etcdserverpb.Member) -> Bool { settings.advertisePeerURLs.contains { listed.peerURLs.contains($0.text) } }

    /// The peer URLs of the initial members and of those in this member's log, and this member's own.
    var knownURLs: [TransportURL] {
        let logged: [String] = ((try? directories())?.loggedMembers ?? []).flatMap(\.peerURLs)
        let all: [TransportURL] = settings.initialCluster.flatMap(\.peerURLs) + logged.compactMap { try? TransportURL($0) }
        return Set(all + settings.advertisePeerURLs).ordered { $0.text < $1.text }
    }

    /// Asks the known addresses, and then those that their answers add.
    func survey() -> [Answer] {
        let known: [TransportURL] = knownURLs
        let answers: [Answer] = ask(known)
        let listed: [TransportURL] = answers.flatMap(\.members).flatMap(\.peerURLs).compactMap { try? TransportURL($0) }
        return answers + ask(Array(Set(listed).subtracting(known)))
    }

    /// Asks all addresses at once, since some may be down.
    func ask(_ urls: [TransportURL]) -> [Answer] {
        guard let loop = try? EventLoop() else { return [] }
        let client = PooledHTTPClient(loop, dialer: dialer)
        defer { client.close() }
        let timeout: Interval = .seconds(1) + settings.electionTimeout
        var request = HTTP1ClientRequest("GET", "/members")
        request.lookupTimeout = timeout
        request.connectTimeout = timeout
        request.limitSilence(to: timeout, total: timeout.scaled(by: 5))
        var answers: [Answer?] = []
        for url in urls {
            client.send(request, to: [url]) { outcome in answers.append((try? outcome.get()).flatMap { Self.answer($0, from: url) }) }
        }
        let limit: Instant = Clock.now + timeout.scaled(by: 6)
        while answers.count < urls.count, Clock.now < limit { loop.turn(until: limit) }
        return answers.compactMap { $0 }.ordered { $0.url.text < $1.url.text }
    }

    private static func answer(_ response: PooledHTTPClient.Response, from url: TransportURL) -> Answer? {
        guard response.status == 200, let id = response.header("x-etcd-cluster-id").flatMap({ UInt64($0, radix: 16) }) else { return nil }
        return [Etcdserverpb.Member](peerAnswer: response.body.span).map { Answer(url: url, cluster: ClusterID(id), members: $0) }
    }

    /// Adds the endpoints and the certificates that the user has not given.
    func addingConnection(to invocation: Invocation) -> Invocation {
        var completed: Invocation = invocation
        let variables = Variables(ProcessEnvironment.all)
        func isSet(_ flag: String) -> Bool { invocation.isGiven(flag) || variables[CommandContext.variable(flag)] != nil }
        if !isSet("endpoints"), !isSet("discovery-srv") { _ = completed.supply("endpoints", endpoints.joined(separator: ",")) }
        let security: TransportSecurity = settings.clientSecurity
        if !isSet("cacert"), let file = security.authoritiesFile { _ = completed.supply("cacert", file) }
        if !isSet("cert"), !isSet("key"), security.authoritiesFile != nil, let identity = security.clientIdentity ?? security.identity {
            _ = completed.supply("cert", identity.certificateFile)
            _ = completed.supply("key", identity.keyFile)
        }
        return completed
    }

    /// The client URLs of the cluster for which most members answer. This member may still belong to a cluster that a restore has replaced.
    private var endpoints: [String] {
        let answers: [Answer] = survey()
        func size(_ answer: Answer) -> Int { answers.count { $0.cluster == answer.cluster } }
        let largest: ClusterID? = answers.max { size($0) < size($1) }?.cluster
        let senders: [Etcdserverpb.Member] = answers.filter { $0.cluster == largest }.compactMap(\.sender).filter { !$0.isLearner }
        let urls: [String] = senders.flatMap(\.clientURLs)
        return urls.isEmpty ? settings.advertiseClientURLs.map(\.text) : urls
    }
}
