import CommandLine
import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import MemberFlags
import Service
import TextFormats

/// `etcd healthcheck`: whether a member is alive, for containers, whose images hold no other program to ask with.
///
/// Liveness only (`/livez`), unless `--quorum` asks for more: an orchestrator that ends or hides members because they lack a leader would keep them
/// from ever finding one. A member that waits for its cluster, or reads its data, serves nobody yet and counts as alive for the same reason: some
/// orchestrators give a name only to containers that are healthy. Without `--endpoint` the member is the one that runs as process 1, found by its own command line. An address for
/// metrics without TLS is asked first. At one with TLS every certificate of the member is accepted, since nothing secret is sent, and its
/// own is shown in case it demands one. Who demands another one, as a member behind `etcd-proxy gateway` does, has shown by that to be alive.
package enum HealthCheck {
    static let help = """
        Usage:
          etcd healthcheck [--endpoint URL] [--quorum] [--wait DURATION] [--alarm-wait DURATION] [--path PATH]

        Checks whether a member is alive, and exits with 0 if it is or 1 if it is not. Without --endpoint, it checks the member that
        runs as process 1 of this container. With --quorum the member must also serve a linearizable read, and have no alarm.
        With --wait or ETCD_HEALTHCHECK_WAIT, it retries for the given duration before it fails. --alarm-wait shortens that time
        while the cluster has an alarm. --path requests another page, such as /faults of etcd-backup, etcd-confd and etcd-metad.
        """

    private static let flags = FlagSet(
        program: "etcd healthcheck", environmentPrefix: "ETCD_HEALTHCHECK",
        [
            FlagDefinition("endpoint", .urls, "", "General", "The member's client URL."),
            FlagDefinition("quorum", .bool, "false", "General", "Fail unless the member serves requests."),
            FlagDefinition("wait", .duration, "0s", "General", "How long to keep retrying."),
            FlagDefinition("alarm-wait", .duration, "0s", "General", "How long to keep retrying while the cluster has an alarm."),
            FlagDefinition("path", .string, "", "General", "The page to request."),
        ])

    /// Returns the exit status.
    package static func run(_ arguments: [String]) -> Int32 {
        if arguments.contains("--help") || arguments.contains("-h") {
            StandardStreams.outputLine(help)
            return 0
        }
        do throws(UsageError) {
            let settings = try flags.parse(arguments, environment: ProcessEnvironment.all.filter { $0.name == "ETCD_HEALTHCHECK_WAIT" })
            let limit: Instant = Clock.now + settings.duration("wait")
            let alarmWait: Interval = settings.duration(settings.isSet("alarm-wait") ? "alarm-wait" : "wait")
            let path: String = try path(settings)
            var alarmSince: Instant?
            while true {
                let outcome: Outcome = ask(try target(settings), for: path)
                guard outcome != .healthy else { return 0 }
                alarmSince = outcome == .alarm ? alarmSince ?? Clock.now : nil
                let hasAlarmLasted: Bool = alarmSince.map { $0 + alarmWait <= Clock.now } ?? false
                guard Clock.now < limit, !hasAlarmLasted else { return 1 }
                Waker().park(until: Clock.now + .milliseconds(250))
            }
        } catch {
            StandardStreams.errorLine(error.message)
            return error.status
        }
    }

    private enum Outcome { case healthy, alarm, failed }

    private static let livenessPath: String = "/livez"

    private static func path(_ settings: FlagSettings) throws(UsageError) -> String {
        let path: String = settings.text("path")
        guard !path.isEmpty else { return settings.bool("quorum") ? "/health" : livenessPath }
        guard !settings.bool("quorum") else { throw UsageError("--quorum requests /health, and --path another page: give only one of them") }
        let isPlainText: Bool = path.utf8.allSatisfy { (UInt8(ascii: "!")...UInt8(ascii: "~")).contains($0) }
        guard path.hasPrefix("/"), isPlainText else {
            throw UsageError("--path is \(GoText.quote(path)): write the path of a URL, such as /faults")
        }
        return path
    }

    /// Where to ask, and the certificate to show there.
    struct Target: Equatable {
        var url: TransportURL
        var identity: TLSSettings.Identity?
        var keyPassphraseFile: String?
        /// It is a member, and a process of this container.
        var isMember = false
        var process = 1
    }

    /// Whether a member has yet to start its replica. `tasks` is the kernel's folder with its threads.
    static func isStarting(tasks: String) -> Bool {
        guard let threads = try? Files.list(tasks), !threads.isEmpty else { return false }
        let names = threads.map { (try? Files.readStream("\(tasks)/\($0)/comm")).map { String(decoding: $0, as: UTF8.self) } }
        return !names.contains("replica\n")
    }

    private static func ask(_ target: Target, for path: String) -> Outcome {
        let checksLiveness: Bool = path == livenessPath
        // The client port of such a member is closed or silent, and it may have no metrics port.
        if target.isMember, isStarting(tasks: "/proc/\(target.process)/task") {
            StandardStreams.outputLine("the member is starting; its log says what it waits for")
            return checksLiveness ? .healthy : .failed
        }
        if let file = target.keyPassphraseFile { KeyPassphrase.use(file: file) }
        let url = target.url
        var settings = TLSSettings()
        settings.verifiesPeer = false
        settings.identity = target.identity
        let credentials = TLSCredentials(.client, settings, purpose: "health check", logger: Logger(level: .error))
        var request = HTTP1ClientRequest("GET", path)
        request.deadline = .seconds(4)
        switch PooledHTTPClient.sendNow(request, to: [url], dialer: .secure(credentials, application: nil), proxies: .direct) {
        case .failure(let failure) where checksLiveness && url.isTLS && failure.reason.hasSuffix("tls: certificate required"):
            StandardStreams.outputLine("\(url.text) is alive: it asks for a certificate")
            return .healthy
        case .failure(let failure):
            StandardStreams.errorLine("\(url.text) does not answer: \(failure.reason)")
            return .failed
        case .success(let response):
            let text = String(decoding: response.body.span.array, as: UTF8.self)
            guard response.status == 200 else {
                StandardStreams.errorLine("\(url.text) is not well (HTTP status \(response.status)): \(text)")
                return HealthAnswer(text).alarm == nil ? .failed : .alarm
            }
            StandardStreams.outputLine("\(url.text) is \(checksLiveness ? "alive" : "healthy")")
            return .healthy
        }
    }

    private static func target(_ settings: FlagSettings) throws(UsageError) -> Target {
        guard let url = settings.urls("endpoint").first else { return try targetOfContainer() }
        let member = url.isTLS ? try? targetOfContainer() : nil
        return Target(url: url, identity: member?.identity ?? proxyIdentity, keyPassphraseFile: member?.keyPassphraseFile)
    }

    /// The certificate of a gateway in this container. The member behind the gateway may demand one.
    private static var proxyIdentity: TLSSettings.Identity? {
        let variables: Variables = Variables(ProcessEnvironment.all)
        guard let certificate = variables["ETCD_PROXY_CERT"], let key = variables["ETCD_PROXY_KEY"] else { return nil }
        return TLSSettings.Identity(certificateFile: certificate, keyFile: key)
    }

    /// That of process 1. The compat image has a shell, which may have started the member: there it is the first process that is one.
    private static func targetOfContainer() throws(UsageError) -> Target {
        do throws(UsageError) { return try target(ofProcess: 1) } catch {
            let processes = EtcdInvocation.isInCompatImage ? ((try? Files.list("/proc")) ?? []).compactMap { Int($0) }.ordered() : []
            for process in processes { if let found = try? target(ofProcess: process) { return found } }
            throw error
        }
    }

    private static func target(ofProcess process: Int) throws(UsageError) -> Target {
        func words(_ file: String) -> [String]? {
            let bytes = try? Files.readStream("/proc/\(process)/\(file)")
            return bytes?.split(separator: 0, omittingEmptySubsequences: false).map { String(decoding: $0, as: UTF8.self) }
        }
        guard let commandLine = words("cmdline") else {
            throw UsageError("the command line of process \(process) cannot be read; name the member with --endpoint=http://127.0.0.1:2379")
        }
        // That of another user cannot be read. The container gives this process the same variables.
        let environment = words("environ")?.compactMap { line -> (name: String, value: String)? in
            line.firstIndex(of: "=").map { (String(line[..<$0]), String(line[$0...].dropFirst())) }
        }
        var found = try target(ofProcess: commandLine[...], environment: environment ?? ProcessEnvironment.all)
        found.process = process
        return found
    }

    /// Where the member that was started by `words` listens for clients, as seen from its own machine.
    static func target(
        ofProcess words: ArraySlice<String>, environment: [(name: String, value: String)]
    ) throws(UsageError) -> Target {
        guard let program = words.first, program == "etcd" || program.hasSuffix("/etcd") else {
            throw UsageError(
                "process 1 is \"\(words.first ?? "")\", not etcd; name the member with --endpoint=http://127.0.0.1:2379")
        }
        let arguments = ListedSettings.arguments(ofListed: words.dropFirst(), environment: environment)
        guard case .serve(let flags, _) = try EtcdInvocation(arguments: arguments, environment: environment, program: program) else {
            throw UsageError("process 1 serves no clients; name a member with --endpoint=http://127.0.0.1:2379")
        }
        let security = flags.clientSecurity
        return Target(
            url: local(url(of: flags)), identity: security.clientIdentity ?? security.identity,
            keyPassphraseFile: flags.keyPassphraseFile.isEmpty ? nil : flags.keyPassphraseFile, isMember: flags.proxy == nil)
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
