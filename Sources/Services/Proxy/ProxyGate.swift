import Console
import EtcdBase
import EtcdHTTP
import Gateway

/// Decides on each plain request: a web page or a host name passes only if both the proxy and the members allow it. Then JSON requests become
/// calls, as at a member, and those of the v2 API go to members as they are. Loop's thread.
final class ProxyGate: RequestGate {
    private let gateway: Gateway
    private let console: ConsoleGate?
    private let members: MemberVerdicts?
    private let named: SiteRules
    /// Nil: JSON requests are not counted.
    var jsonSeries: CountedTranslation.Series?
    /// Whether JSON requests are now forwarded as they are.
    var forwardsJSON: () -> Bool = { false }

    /// `named`: the pages that pass also when the members cannot be asked. Without `members`, the proxy decides alone.
    init(
        _ settings: GatewaySettings, console: ConsoleSettings? = nil, members: MemberVerdicts? = nil,
        named: SiteRules = SiteRules(cors: [], hostWhitelist: [])
    ) {
        let gateway: Gateway = Gateway(settings)
        self.gateway = gateway
        self.console = console.map { ConsoleGate($0, gateway: gateway, next: nil) }
        self.members = members
        self.named = named
    }

    func admit(_ head: borrowing RequestHead, isSecure: Bool) -> Admission {
        if let refusal = gateway.refusal(ofHostOf: head, isSecure: isSecure) { return Admission(answer: refusal) }
        let source: RequestSource = RequestSource(head)
        let isForConsole: Bool = console?.takes(head) == true
        // The console refuses other sites by itself, and they may link to it.
        let isForeign: Bool = source.isForeign && !isForConsole
        var namedOrigin: String?
        if let members, isForeign || !isSecure && !source.hasLocalHost {
            // No page can have rebound a name that the operator has given to the proxy, so members judge it as a program's.
            let mayBeRebound: Bool = source.isOfBrowser && !SiteRules.names(named.hostNames ?? [], source.hostName)
            let question: MemberVerdicts.Question = MemberVerdicts.Question(
                host: source.host, origin: isForeign || mayBeRebound && !source.isForeign ? source.origin : nil, site: isForeign ? source.site : nil,
                isOfBrowser: mayBeRebound, isSecure: isSecure)
            switch members.verdict(on: question, of: source) {
            case nil:
                var admission: Admission = Admission()
                admission.wait = { members.wait(for: question, $0) }
                return admission
            case .refused(let answer)?: return Admission(answer: answer)
            case .allowed(let namesOrigin)?: namedOrigin = namesOrigin ? source.origin : nil
            case .unknown?:
                // What is not a page's is a program's, or a GET, which reads keys only where a member decides.
                // A WebSocket names an origin, and would stay open until the members are back.
                guard isForConsole || !source.isOfPage && source.origin == nil || named.refusal(of: source, isSecure: isSecure) == nil else {
                    return Admission(answer: Self.undecided)
                }
            }
        }
        if let console, isForConsole { return console.admit(head, isSecure: isSecure) }
        guard Gateway.isV2(head.target) else { return routed(gateway.admit(head, isSecure: isSecure, namedOrigin: namedOrigin)) }
        return Admission(answer: gateway.refusal(ofForeignPage: head, namedOrigin: namedOrigin))
    }

    private func routed(_ admission: consuming Admission) -> Admission {
        guard let jsonSeries, let translation = admission.translation else { return admission }
        admission.translation = forwardsJSON() ? nil : CountedTranslation(translation, jsonSeries)
        return admission
    }

    private static let undecided: PlainAnswer = Failure.answer(
        GRPCCode.unavailable,
        "no member tells whether it allows this web page: try again, or name the page in the proxy's --cors or --host-whitelist")
}
