import CommandLine
import Doctor
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import KeyTools
import MemberFlags
import Service
import TextFormats

/// `etcd-admin startup-check`: decides whether the members of a Compose project have started, so that `docker compose up --detach` can fail.
///
/// It passes if the cluster serves, or if most initial members keep running: they may need long to read their data, or to find each other.
/// A new cluster needs all of them. The check never stops a member, and no member or proxy waits for it.
struct StartupCheck {
    static var command: Command {
        Command(
            "startup-check", "Fail if the members of a Compose project exit at each start",
            text: """
                Succeeds as soon as the cluster serves, or most --founders have accepted connections for 10 seconds without a break.
                A new cluster needs all of them. Otherwise it fails after 20 seconds, and prints the invalid settings among its own
                ETCD_ variables.
                """,
            flags: [.string("listen-url", "after a success, keep running and answer health checks at this URL")]
        ) { invocation throws(ExitError) in
            guard invocation.arguments.isEmpty else { throw .arguments("startup-check takes no arguments; name the members with --founders") }
            try StartupCheck(admin: AdminContext(invocation)).run()
        }
    }

    /// A member that cannot start usually exits well within this time.
    private static let runTimeMin: Interval = .seconds(10)
    private static let timeout: Interval = .seconds(20)

    let admin: AdminContext

    private func run() throws(ExitError) {
        guard admin.machine == nil, !admin.founders.isEmpty else { throw .arguments("--founders is missing; see etcd-admin --help") }
        let listenURL: TransportURL? = try listenURL()
        let failing: [EtcdConfiguration.Member] = try awaitStart()
        guard failing.isEmpty else { throw ExitError(ExitError.Status.error, report(failing)) }
        guard let listenURL else { return }
        do throws(StartError) { try answerHealthChecks(at: listenURL) } catch { throw ExitError(ExitError.Status.error, error.description) }
    }

    private func listenURL() throws(ExitError) -> TransportURL? {
        let text: String = admin.command.text("listen-url")
        guard !text.isEmpty else { return nil }
        guard let url = try? TransportURL(text), !url.isTLS else {
            throw .arguments("--listen-url is \(GoText.quote(text)): write a URL without TLS, such as http://127.0.0.1:2381")
        }
        return url
    }

    /// Returns the members that keep the cluster from starting. The list is empty if the cluster has started.
    private func awaitStart() throws(ExitError) -> [EtcdConfiguration.Member] {
        let client: BlockingClient = try admin.command.client()
        client.channel.onAttemptFailed = nil
        client.timeout = 0.5
        defer { client.close() }
        let limit: Instant = Clock.now + Self.timeout
        let context = HTTP1ClientContext(client.loop, dialer: try admin.command.httpDialer(client), proxies: .direct)
        let probes: [[UptimeProbe]] = admin.founders.map { urls(of: $0, client.configuration).map { UptimeProbe($0, context: context) } }
        defer { for probe in probes.joined() { probe.close() } }
        while !isServing(client) {
            let failing: [EtcdConfiguration.Member] = zip(admin.founders, probes).filter { $1.allSatisfy { $0.uptime < Self.runTimeMin } }.map(\.0)
            let isBootstrapping: Bool = client.channel.waitReason != nil
            if isBootstrapping ? failing.isEmpty : 2 * failing.count < admin.founders.count { break }
            if limit <= Clock.now { return failing }
            client.loop.pause(.milliseconds(100))
        }
        return []
    }

    private func isServing(_ client: BlockingClient) -> Bool {
        do throws(ClientError) {
            _ = try client.memberList()
            return true
        } catch { return error.isLoginRejected }
    }

    /// The endpoint on the member's host. Its peer URL is the second choice, because a member listens there only after it has read its data.
    /// During discovery, only its metrics port is open.
    private func urls(of member: EtcdConfiguration.Member, _ configuration: ClientConfiguration) -> [TransportURL] {
        let own: [Endpoint] = configuration.endpoints.filter { member.peerURLs.map(\.host).contains($0.host) }
        let metrics: [TransportURL] = (try? TransportURL.list(Variables(ProcessEnvironment.all)["ETCD_LISTEN_METRICS_URLS"] ?? "")) ?? []
        return [(own.count == 1 ? configuration.url(of: own[0]) : nil) ?? member.peerURLs[0]]
            + metrics.filter { $0.host == "0.0.0.0" }.compactMap {
                try? TransportURL("\($0.scheme.rawValue)://\(member.peerURLs[0].host):\($0.port)")
            }
    }

    private func report(_ failing: [EtcdConfiguration.Member]) -> String {
        let names: [String] = failing.map(\.name)
        var mistakes: [String] = []
        for mistake in failing.compactMap(invalidSetting) where !mistakes.contains(mistake) { mistakes.append(mistake) }
        let compose: String = ComposeEnvironment()?.command ?? "docker compose"
        let summary: String = "the cluster cannot start, because these members do not keep running: \(names.joined(separator: ", "))"
        let advice: String = "For their logs, run: \(compose) logs \(names.joined(separator: " "))"
        return ([summary] + mistakes + [advice]).joined(separator: "\n")
    }

    /// Reads the settings as the member does. This container has the same variables, except for the member's name and addresses.
    private func invalidSetting(of member: EtcdConfiguration.Member) -> String? {
        let own: [(name: String, value: String)] = [("ETCD_NAME", member.name), ("ETCD_ADVERTISE_CLIENT_URLS", "http://127.0.0.1:2379")]
        do throws(UsageError) {
            _ = try EtcdInvocation(arguments: [], environment: ProcessEnvironment.all + own)
            return nil
        } catch { return error.message }
    }

    /// A container that exits would end `docker compose up --abort-on-container-exit`, so this process stays.
    private func answerHealthChecks(at url: TransportURL) throws(StartError) {
        Signals.block()
        let service: ServiceLoop = try ServiceLoop(logger: Logger(level: .error))
        let registry: MetricsRegistry = MetricsRegistry()
        let listeners: [Listener] = try Listeners.open(url, Socket.ListenOptions(), nil, flag: "listen-url")
        try service.serve(PageService(HTTPRoute.standard(registry) { nil }), on: listeners, registry: registry)
        try service.run()
    }
}
