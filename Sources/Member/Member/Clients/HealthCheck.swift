import CommandLine
import EtcdBase
import EtcdHTTP
import EtcdPlatform
import MemberFlags
import Peer

/// `etcd healthcheck`: whether a member is alive, for containers, whose images hold no other program to ask with.
///
/// Liveness only (`/livez`), never quorum: an orchestrator that ends or hides members because they lack a leader would keep them
/// from ever finding one. A member that waits for its cluster, or reads its data, serves nobody yet and counts as alive for the same reason: some
/// orchestrators give a name only to containers that are healthy. Without `--endpoint` the member is the one that runs as process 1, found by its own command line. An address for
/// metrics without TLS is asked first. At one with TLS every certificate of the member is accepted, since nothing secret is sent, and its
/// own is shown in case it demands one. Who demands another one, as a member behind `etcd-proxy gateway` does, has shown by that to be alive.
enum HealthCheck {
    static let help = """
        Usage:
          etcd healthcheck [--endpoint URL]

        Asks a member whether it is alive and exits with 0 if it is, with 1 if not. Without --endpoint it asks the member that
        runs as process 1 of this container.
        """

    /// Returns the exit status.
    static func run(_ arguments: [String]) -> Int32 {
        if arguments.contains("--help") || arguments.contains("-h") {
            StandardStreams.outputLine(help)
            return 0
        }
        do throws(UsageError) {
            return ask(try target(arguments))
        } catch {
            StandardStreams.errorLine(error.message)
            return error.status
        }
    }

    /// Where to ask, and the certificate to show there.
    struct Target: Equatable {
        var url: TransportURL
        var identity: TLSSettings.Identity?
        /// It is a member, and the first process of this container.
        var isMember = false
    }

    /// Whether a member has yet to start its replica. `tasks` is the kernel's folder with its threads.
    static func isStarting(tasks: String) -> Bool {
        guard let threads = try? Files.list(tasks), !threads.isEmpty else { return false }
        let names = threads.map { (try? Files.readStream("\(tasks)/\($0)/comm")).map { String(decoding: $0, as: UTF8.self) } }
        return !names.contains("replica\n")
    }

    private static func ask(_ target: Target) -> Int32 {
        // Such a member takes connections and answers none: asking it would take longer than a health check may.
        if target.isMember, isStarting(tasks: "/proc/1/task") {
            StandardStreams.outputLine("the member is starting; its log says what it waits for")
            return 0
        }
        let url = target.url
        var settings = TLSSettings()
        settings.verifiesPeer = false
        settings.identity = target.identity
        let credentials = TLSCredentials(.client, settings, purpose: "health check", logger: Logger(level: .error))
        var request = HTTP1ClientRequest("GET", "/livez")
        request.deadline = .seconds(4)
        switch PooledHTTPClient.sendNow(request, to: [url], dialer: .secure(credentials, application: nil), proxies: .direct) {
        case .failure(let failure) where url.isTLS && failure.reason.hasSuffix("tls: certificate required"):
            StandardStreams.outputLine("\(url.text) is alive: it asks for a certificate")
            return 0
        case .failure(let failure):
            StandardStreams.errorLine("\(url.text) does not answer: \(failure.reason)")
            return 1
        case .success(let response):
            let text = String(decoding: response.body.span.array, as: UTF8.self)
            guard response.status == 200 else {
                StandardStreams.errorLine("\(url.text) is not well (HTTP status \(response.status)): \(text)")
                return 1
            }
            StandardStreams.outputLine("\(url.text) is alive")
            return 0
        }
    }

    private static func target(_ arguments: [String]) throws(UsageError) -> Target {
        let flags = FlagSet(
            program: "etcd healthcheck", environmentPrefix: nil,
            [FlagDefinition("endpoint", .urls, "", "General", "The member's client URL.")])
        let settings = try flags.parse(arguments, environment: [])
        if let url = settings.urls("endpoint").first {
            return Target(url: url, identity: url.isTLS ? (try? targetOfProcess1())?.identity : nil)
        }
        return try targetOfProcess1()
    }

    private static func targetOfProcess1() throws(UsageError) -> Target {
        guard let commandLine = try? Files.readStream("/proc/1/cmdline") else {
            throw UsageError("the command line of process 1 cannot be read; name the member with --endpoint=http://127.0.0.1:2379")
        }
        let words = commandLine.split(separator: 0, omittingEmptySubsequences: false).map { String(decoding: $0, as: UTF8.self) }
        return try target(ofProcess: words.last == "" ? words.dropLast() : words[...], environment: ProcessEnvironment.all)
    }

    /// Where the member that was started by `words` listens for clients, as seen from its own machine.
    static func target(
        ofProcess words: ArraySlice<String>, environment: [(name: String, value: String)]
    ) throws(UsageError) -> Target {
        guard let program = words.first, program == "etcd" || program.hasSuffix("/etcd") else {
            throw UsageError(
                "process 1 is \"\(words.first ?? "")\", not etcd; name the member with --endpoint=http://127.0.0.1:2379")
        }
        guard case .serve(let flags, _) = try EtcdInvocation(arguments: Array(words.dropFirst()), environment: environment) else {
            throw UsageError("process 1 serves no clients; name a member with --endpoint=http://127.0.0.1:2379")
        }
        let security = flags.clientSecurity
        return Target(url: local(url(of: flags)), identity: security.clientIdentity ?? security.identity, isMember: flags.proxy == nil)
    }

    /// An address that answers plain HTTP, preferably one without TLS, where no certificate can be missing or wrong.
    private static func url(of flags: EtcdConfiguration) -> TransportURL {
        let serving = flags.listenClientHTTPURLs.isEmpty ? flags.listenClientURLs : flags.listenClientHTTPURLs
        let urls = flags.listenMetricsURLs + serving
        return urls.first { !$0.isTLS } ?? serving[0]
    }

    /// The same address as seen from its own machine.
    private static func local(_ url: TransportURL) -> TransportURL {
        guard SocketAddress(numericHost: url.host, port: 0)?.isWildcard == true else { return url }
        // Either wildcard takes IPv4, and the machine may have no IPv6.
        return (try? TransportURL("\(url.scheme.rawValue)://127.0.0.1:\(url.port)")) ?? url
    }
}
