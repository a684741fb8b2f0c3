import CommandLine
import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import EtcdWire
import Glibc
import KeyTools
import MemberFlags
import Offline
import Restoration

/// The one member on this machine, as its own ETCD_ variables and its credentials describe it. The other members are on other machines.
///
/// They are asked at their peer URLs, which needs neither a quorum nor a login.
final class Machine {
    /// What the member at one address knows about its cluster.
    struct Answer {
        let url: TransportURL
        let cluster: ClusterID
        let members: [Etcdserverpb.Member]

        var sender: Etcdserverpb.Member? { members.first { $0.peerURLs.contains(url.text) } }
    }

    let settings: EtcdConfiguration
    let dialer: Dialer
    private let isOfUnit: Bool
    /// Why an address has not answered when it was last asked.
    private(set) var failures: [TransportURL: String] = [:]

    var name: String { settings.name }
    var member: EtcdConfiguration.Member { EtcdConfiguration.Member(name: name, peerURLs: settings.advertisePeerURLs) }

    /// Nil if a flag describes the members, or if the environment is not a member's.
    init?(_ invocation: Invocation) throws(ExitError) {
        guard !["founders", "joiners", "data-dirs"].contains(where: { !invocation.text($0).isEmpty }) else { return nil }
        let environment: MemberEnvironment
        let found: EtcdInvocation
        do throws(UsageError) {
            environment = try MemberEnvironment()
            guard environment.dataDirectory != nil else { return nil }
            found = try EtcdInvocation(arguments: environment.file.map { ["--environment-file", $0] } ?? [], environment: ProcessEnvironment.all)
        } catch {
            // The settings of the unit may be unreadable for a user who only calls a cluster.
            let own: Variables = .init(ProcessEnvironment.all)
            if own["ETCD_DATA_DIR"] == nil, invocation.isGiven("endpoints") || own[CommandContext.variable("endpoints")] != nil { return nil }
            throw .arguments("the member's settings cannot be used: \(error.message)")
        }
        guard case .serve(let configuration, _) = found else { return nil }
        guard configuration.credentials != nil || !configuration.awaitsSetup else {
            throw ExitError(
                ExitError.Status.error,
                "this machine has no member. To join a cluster, run `invite NAME ADDRESS` on a member's machine, and `join FILE` here. "
                    + "To found a cluster, run `init NAME ADDRESS`. Nothing was changed")
        }
        guard configuration.credentials != nil || environment.variables["ETCD_NAME"] != nil else { return nil }
        (settings, isOfUnit) = (configuration, environment.file != nil)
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
            try MemberDirectories(dataDirectory: settings.dataDirectory, name: name, owner: owner ?? defaultOwner)
        }
        directories.holdTheirLogs = true
        return directories
    }

    private var defaultOwner: FileOwner? { settings.credentials.flatMap { FileOwner(of: $0.path) } ?? (isOfUnit ? .ofUnit : nil) }

    /// For the commands that work only where `init` or `join` has made the credentials.
    static func withCredentials(_ admin: AdminContext, for command: String) throws(ExitError) -> (Machine, MachineCredentials) {
        guard let machine = admin.machine, let credentials = machine.settings.credentials else {
            throw .arguments("\(command) is for a cluster that `etcd-admin init` has founded; run it as root on one of its machines")
        }
        return (machine, credentials)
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

    func ask(_ urls: [TransportURL]) -> [Answer] {
        let found: [TransportURL: PooledHTTPClient.Response] = get("/members", at: urls)
        return found.compactMap { Self.answer($1, from: $0) }.ordered { $0.url.text < $1.url.text }
    }

    /// What the members at these addresses have stored. Upstream members do not tell.
    func states(at urls: [TransportURL]) -> [TransportURL: Sitepb.MemberState] {
        get("/members/state", at: urls, notesFailures: false).compactMapValues { try? Sitepb.MemberState(decoding: $0.body.span) }
    }

    /// Asks all addresses at once, since some may be down.
    private func get(_ path: String, at urls: [TransportURL], notesFailures: Bool = true) -> [TransportURL: PooledHTTPClient.Response] {
        guard let loop = try? EventLoop() else { return [:] }
        let client = PooledHTTPClient(loop, dialer: dialer)
        defer { client.close() }
        let timeout: Interval = .seconds(1) + settings.electionTimeout
        var request = HTTP1ClientRequest("GET", path)
        request.lookupTimeout = timeout
        request.connectTimeout = timeout
        request.limitSilence(to: timeout, total: timeout.scaled(by: 5))
        var outcomes: [TransportURL: Result<PooledHTTPClient.Response, HTTP1ClientFailure>] = [:]
        for url in urls { client.send(request, to: [url]) { outcomes[url] = $0 } }
        let limit: Instant = Clock.now + timeout.scaled(by: 6)
        while outcomes.count < Set(urls).count, Clock.now < limit { loop.turn(until: limit) }
        for url in urls where notesFailures { failures[url] = outcomes[url].map { Self.failure($0, at: url) } ?? "no answer in time" }
        return outcomes.compactMapValues { try? $0.get() }.filter { $0.value.status == 200 }
    }

    /// Nil after a success.
    static func failure(_ outcome: Result<PooledHTTPClient.Response, HTTP1ClientFailure>, at url: TransportURL) -> String? {
        switch outcome {
        case .success(let response):
            let text: String = String(response.body.string.prefix { !$0.isNewline }.prefix(300).filter { $0.asciiValue ?? 0 >= 32 })
            return response.status == 200 ? nil : "\(text) (HTTP status \(response.status))"
        case .failure(let failure):
            // With TLS 1.3, a server judges the client's certificate after the handshake.
            let mayBeRefusal: Bool = url.isTLS && failure.kind == .closed
            return "\(failure)" + (mayBeRefusal ? "; it may have refused this machine's certificate, in which case its log says why" : "")
        }
    }

    /// A sentence about the other machines that have not answered. Empty if all have.
    var silenceNote: String {
        let others: [String] = failures.filter { !member.peerURLs.contains($0.key) }.map { "\($0.key.text): \($0.value)" }.ordered()
        return others.isEmpty ? "" : ". These members do not answer: " + others.joined(separator: "; ")
    }

    private static func answer(_ response: PooledHTTPClient.Response, from url: TransportURL) -> Answer? {
        guard let id = response.header("x-etcd-cluster-id").flatMap({ UInt64($0, radix: 16) }) else { return nil }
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
        let root: TLSSettings.Identity? = settings.credentials.map { .init(certificateFile: $0.rootFile, keyFile: $0.rootFile) }
        if !isSet("cert"), !isSet("key"), security.authoritiesFile != nil, let identity = root ?? security.clientIdentity ?? security.identity {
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

extension FileOwner {
    /// The user of the systemd unit, if this process can give files away.
    static var ofUnit: FileOwner? { geteuid() == 0 ? FileOwner(account: "etcd") : nil }
}
