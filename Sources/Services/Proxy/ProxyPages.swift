import Console
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import Service

/// Plain requests: the proxy's own pages, and all others for the members. Loop's thread.
final class ProxyPages: HTTPService {
    private let mode: ProxySettings.Mode
    private let isReadOnly: Bool
    private let hasNamespace: Bool
    private let mayForwardJSON: Bool
    private let servesProfiles: Bool
    private let directory: MemberDirectory
    private let metrics: ProxyMetrics
    private let reverse: ReverseProxy
    /// Only metrics and health are served: who may see them may not write.
    private let isForScrapers: Bool
    /// Nil: the members' states decide whether the proxy is healthy.
    var readCheck: ReadHealthCheck?
    unowned var server: HTTPServer! { didSet { reverse.server = server } }

    init(_ settings: ProxySettings, _ metrics: ProxyMetrics, _ reverse: ReverseProxy, isForScrapers: Bool = false) {
        mode = settings.mode
        isReadOnly = settings.relay.isReadOnly
        hasNamespace = !settings.relay.namespace.isEmpty
        mayForwardJSON = settings.mayForwardJSON
        servesProfiles = settings.servesProfiles
        directory = reverse.directory
        self.metrics = metrics
        self.reverse = reverse
        self.isForScrapers = isForScrapers
    }

    func request(_ stream: StreamHandle, _ request: HTTPRequest) {
        switch request.path {
        case "/proxy/health": answerHealth(stream)
        case "/proxy/metrics": answerMetrics(stream)
        // As in etcd: one proxy shows its own metrics there, the other those of a member.
        case "/metrics" where mode == .http: answerMetrics(stream)
        case "/metrics": reverse.forward(stream, request)
        case "/health" where isForScrapers || readCheck != nil: answerHealth(stream)
        case _ where isForScrapers: answer(stream, 404, "text/plain; charset=utf-8", "404 page not found\n")
        // A console takes these requests first.
        case "/ui", "/ui/": server.respond(stream, status: 404, headers: ConsolePages.turnedOff.headers, body: ConsolePages.turnedOff.body)
        case "/v2/config/local/proxy" where mode == .http: answerMembers(stream, request)
        case let path where path.hasPrefix(ProfilePages.path) && servesProfiles: ProfilePages.answer(request, PageReply(stream, server))
        // As in etcd, only the HTTP proxy relays the members' profiles.
        case let path where path.hasPrefix(ProfilePages.path) && mode == .grpc: PageReply(stream, server).sendText(404, PageReply.notFoundText)
        default: forward(stream, request)
        }
    }

    func requestClosed(_ stream: StreamHandle) { reverse.closed(stream) }
    func responseWritable(_ stream: StreamHandle) { reverse.writable(stream) }

    /// What members serve beside gRPC and its JSON (http.tsv); a slash at the end stands for all below it. Paths are compared as they were
    /// sent: some members decode them, and `/%763/kv/range` would lead around `--namespace`.
    private static let ofMembers = [
        "/version", "/health", "/metrics", "/livez", "/livez/", "/readyz", "/readyz/", "/debug/", "/config/", "/v2/",
    ]

    static func isOfMembers(_ path: String) -> Bool { ofMembers.contains { $0 == path || $0.hasSuffix("/") && path.hasPrefix($0) } }

    private func forward(_ stream: StreamHandle, _ request: HTTPRequest) {
        let isJSON: Bool = mayForwardJSON && ["/v3/", "/v3beta/", "/v3alpha/"].contains(where: request.path.hasPrefix)
        guard isJSON || Self.isOfMembers(request.path) else { return answer(stream, 404, "text/plain; charset=utf-8", "404 page not found\n") }
        // Members leave the details out of a timeline that is forwarded.
        guard !hasNamespace || SiteRules.isStatusPath(request.path) || request.path == "/debug/timeline" else {
            return answer(stream, 403, "text/plain; charset=utf-8", "\(Namespace.refusalText), to which this path cannot be limited: ask a member\n")
        }
        guard !isReadOnly || ["GET", "HEAD"].contains(request.method) else {
            return answer(stream, 501, "text/plain; charset=utf-8", "this proxy lets only reads pass\n")
        }
        reverse.forward(stream, request)
    }

    private func answerHealth(_ stream: StreamHandle) {
        if let readCheck { return readCheck.check { [self] in answerHealth(stream, fault: $0) } }
        answerHealth(stream, fault: directory.members.contains(where: \.state.takesCalls) ? nil : "no member takes calls")
    }

    private func answerHealth(_ stream: StreamHandle, fault: String?) {
        var text = ByteBuffer()
        text.append("{\"health\":\"\(fault == nil)\",\"reason\":")
        text.append(jsonString: fault ?? "")
        text.append("}")
        server.respond(stream, status: fault == nil ? 200 : 503, headers: [("Content-Type", "application/json")], body: Bytes(text.freeze()))
    }

    private func answerMetrics(_ stream: StreamHandle) { answer(stream, 200, MetricsRegistry.contentType, metrics.registry.exposition()) }

    /// The members that get requests.
    private func answerMembers(_ stream: StreamHandle, _ request: HTTPRequest) {
        guard request.method == "GET" else {
            let headers = [("Allow", "GET"), ("Content-Type", "text/plain; charset=utf-8"), ("X-Content-Type-Options", "nosniff")]
            return server.respond(stream, status: 405, headers: headers, body: Bytes("Method Not Allowed\n"))
        }
        var text = ByteBuffer()
        text.append("{\"endpoints\":[")
        let usesAll: Bool = mayForwardJSON && directory.lacksGRPC
        for (index, member) in directory.standings.filter({ usesAll || $0.state.takesCalls }).enumerated() {
            if index > 0 { text.append(",") }
            text.append(jsonString: reverse.url(member.endpoint)?.text ?? member.endpoint.text)
        }
        text.append("]}\n")
        server.respond(stream, status: 200, headers: [("Content-Type", "text/plain; charset=utf-8")], body: Bytes(text.freeze()))
    }

    private func answer(_ stream: StreamHandle, _ status: Int, _ type: String, _ text: String) {
        server.respond(stream, status: status, headers: [("Content-Type", type)], body: Bytes(text))
    }
}
