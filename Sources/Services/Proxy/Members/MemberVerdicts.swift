import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import Gateway

/// What the members say to a web page or a host name. The proxy turns JSON into gRPC calls, in which they see neither.
///
/// Asks as a browser does, by a preflight request, which the official etcd answers too. One member that refuses is enough. Loop's thread.
final class MemberVerdicts {
    enum Verdict {
        /// None refuses the host name. `listsOrigin`: all have the page's origin, or a star, in a `--cors` that was given.
        case answered(listsOrigin: Bool)
        case refused(PlainAnswer)
        /// None has answered, or their ports serve only gRPC.
        case unknown
    }

    struct Question: Hashable {
        var host: String
        var origin: String?
        var isSecure: Bool
    }

    private let reverse: ReverseProxy
    private let client: PooledHTTPClient
    private var known: [Question: (verdict: Verdict, until: Instant, generation: Int)] = [:]
    private var waiting: [Question: [() -> Void]] = [:]

    /// Clients choose the questions.
    private static let knownMax: Int = 256
    private static let waitingMax: Int = 32
    private static let patience: Interval = .seconds(2)

    init(_ reverse: ReverseProxy, _ dialer: Dialer) {
        self.reverse = reverse
        client = PooledHTTPClient(reverse.context.loop, dialer: dialer)
    }

    /// Nil: the members are being asked, and `wait` tells when they have answered.
    func verdict(on question: Question) -> Verdict? {
        if let verdict = kept(question) { return verdict }
        guard waiting[question] == nil else { return nil }
        guard waiting.count < Self.waitingMax else {
            return .refused(Failure.answer(GRPCCode.unavailable, "too many requests of unknown pages and host names wait: try again"))
        }
        ask(question)
        return kept(question)
    }

    func wait(for question: Question, _ done: @escaping () -> Void) { waiting[question]?.append(done) }

    /// A member changes these settings only by a restart, which the directory notices.
    private func kept(_ question: Question) -> Verdict? {
        guard let entry = known[question], entry.generation == reverse.directory.generation, client.context.loop.now < entry.until else { return nil }
        return entry.verdict
    }

    private func ask(_ question: Question) {
        let members: [(endpoint: Endpoint, state: MemberDirectory.State)] = reverse.directory.standings
        let serving: [Endpoint] = members.filter(\.state.takesCalls).map(\.endpoint)
        let urls: [TransportURL] = (serving.isEmpty ? members.map(\.endpoint) : serving).compactMap(reverse.url)
        let generation: Int = reverse.directory.generation
        var verdicts: [Verdict] = []
        waiting[question] = []
        guard !urls.isEmpty else { return conclude(question, [], isComplete: false) }
        for url in urls {
            client.send(request(question), to: [url], bodyBytesMax: 64 << 10, isRepeatable: true) { [self] outcome in
                verdicts.append((try? outcome.get()).map { Self.verdict($0, question) } ?? .unknown)
                if verdicts.count == urls.count { conclude(question, verdicts, isComplete: generation == reverse.directory.generation) }
            }
        }
    }

    private func request(_ question: Question) -> HTTP1ClientRequest {
        var request: HTTP1ClientRequest = HTTP1ClientRequest("OPTIONS", "/version")
        request.host = question.host.isEmpty ? nil : question.host
        if let origin = question.origin { request.headers += [("Origin", origin), ("Sec-Fetch-Site", "cross-site")] }
        if !question.isSecure { request.headers.append((Gateway.withoutTLSHeader, "1")) }
        request.lookupTimeout = Self.patience
        request.deadline = Self.patience + reverse.directory.connectAllowance
        return request
    }

    private static func verdict(_ response: PooledHTTPClient.Response, _ question: Question) -> Verdict {
        switch response.status {
        case 421:
            let name: String = RequestSource.withoutPort(question.host).lowercased()
            return .refused(SiteRules.misdirected("a member refuses the host name \"\(name)\": add it to the members' --host-whitelist"))
        case 403: return .answered(listsOrigin: false)
        case 200:
            let listsAll: Bool = response.header(Gateway.allOriginsHeader.lowercased()) != nil
            return .answered(listsOrigin: listsAll || question.origin != "*" && response.header("access-control-allow-origin") == question.origin)
        default: return .unknown
        }
    }

    /// `isComplete`: the members have not changed meanwhile.
    private func conclude(_ question: Question, _ verdicts: [Verdict], isComplete: Bool) {
        var (result, isComplete): (Verdict, Bool) = (.unknown, isComplete)
        for verdict in verdicts {
            switch (result, verdict) {
            case (_, .unknown): isComplete = false
            case (.refused, _): break
            case (.answered(let one), .answered(let other)): result = .answered(listsOrigin: one && other)
            case (.unknown, _), (.answered, .refused): result = verdict
            }
        }
        if known.count >= Self.knownMax { known.removeAll() }
        known[question] = (result, client.context.loop.now + .seconds(isComplete ? 30 : 1), reverse.directory.generation)
        for done in waiting.removeValue(forKey: question) ?? [] { done() }
    }
}
