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
final class Machine {
    let settings: EtcdConfiguration
    let peers: PeerSurvey
    private let isOfUnit: Bool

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
        guard !Self.namesOtherCluster(invocation, configuration, isOfUnit: environment.file != nil) else { return nil }
        (settings, isOfUnit) = (configuration, environment.file != nil)
        var tls: TLSSettings = configuration.peerSecurity.connecting(as: configuration.peerSecurity.identity)
        tls.texts = configuration.credentials?.peerTLS.texts ?? [:]
        peers = PeerSurvey(as: tls, from: configuration.credentials?.settings.source, timeout: .seconds(1) + configuration.electionTimeout)
        do throws(TLSError) { if !tls.files.isEmpty { try peers.credentials.current() } } catch {
            throw .arguments("\(error.description). Mount the member's certificates at the same path for etcd-admin")
        }
    }

    /// A user on a member's machine may call any cluster, and must then get neither this one's certificates nor its data replaced.
    private static func namesOtherCluster(_ invocation: Invocation, _ settings: EtcdConfiguration, isOfUnit: Bool) -> Bool {
        guard invocation.isGiven("endpoints") else { return false }
        return settings.credentials == nil ? isOfUnit : LocalLogin(endpoints: invocation.list("endpoints")) == nil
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

    /// At the address that `move` has given it, if the cluster has not stored that yet.
    func moved(_ listed: Etcdserverpb.Member) -> Etcdserverpb.Member {
        guard let stored = try? listed.peerURLs.first.map(TransportURL.init),
            let url = settings.credentials?.movedURL(ofMember: listed.name, at: stored)
        else { return listed }
        var member = listed
        member.peerURLs = [url.text]
        return member
    }

    /// The peer URLs of the initial members and of those in this member's log, and this member's own.
    var knownURLs: [TransportURL] {
        let logged: [String] = ((try? directories())?.loggedMembers ?? []).map(moved).flatMap(\.peerURLs)
        let all: [TransportURL] = settings.initialCluster.flatMap(\.peerURLs) + logged.compactMap { try? TransportURL($0) }
        return Set(all + settings.advertisePeerURLs).ordered { $0.text < $1.text }
    }

    func survey() -> [PeerSurvey.Answer] { peers.follow(knownURLs) }

    /// A sentence about the other machines that have not answered. Empty if all have.
    var silenceNote: String {
        let others: [String] = peers.failures.filter { !member.peerURLs.contains($0.key) }.map { "\($0.key.text): \($0.value)" }.ordered()
        return others.isEmpty ? "" : ". These members do not answer: " + others.joined(separator: "; ")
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
        let answers: [PeerSurvey.Answer] = survey()
        func size(_ answer: PeerSurvey.Answer) -> Int { answers.count { $0.cluster == answer.cluster } }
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
