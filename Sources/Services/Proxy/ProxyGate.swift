import Console
import EtcdHTTP
import Gateway

/// Decides on each plain request. Browsers are judged by the proxy's own `SiteRules`. If those list no origin, the members' `--cors` applies, and a
/// member's `--host-whitelist` always does. JSON requests then become calls, as at a member, and the others go to members. Loop's thread.
final class ProxyGate: RequestGate {
    private let gateway: Gateway
    private let console: ConsoleGate?
    private let members: MemberVerdicts?
    /// Nil: JSON requests are not counted.
    var jsonSeries: CountedTranslation.Series?
    /// Whether JSON requests are now forwarded as they are.
    var forwardsJSON: () -> Bool = { false }

    /// Without `members`, the proxy decides alone.
    init(_ settings: GatewaySettings, console: ConsoleSettings? = nil, members: MemberVerdicts? = nil) {
        let gateway: Gateway = Gateway(settings)
        self.gateway = gateway
        self.console = console.map { ConsoleGate($0, gateway: gateway, next: nil) }
        self.members = members
    }

    func admit(_ head: borrowing RequestHead, isSecure: Bool) -> Admission {
        if let refusal = gateway.refusal(ofHostOf: head, isSecure: isSecure) { return Admission(answer: refusal) }
        let source: RequestSource = RequestSource(head)
        let isForConsole: Bool = console?.takes(head) == true
        var sites: SiteRules = gateway.sites
        // The console refuses other sites by itself.
        let origin: String? = source.isForeign && !isForConsole && sites.origins == [] ? source.origin : nil
        if let members, origin != nil || !isSecure && !source.hasLocalHost {
            let question: MemberVerdicts.Question = MemberVerdicts.Question(host: source.host, origin: origin, isSecure: isSecure)
            switch members.verdict(on: question) {
            case nil:
                var admission: Admission = Admission()
                admission.wait = { members.wait(for: question, $0) }
                return admission
            case .refused(let answer)?: return Admission(answer: answer)
            case .answered(let listsOrigin)?: if listsOrigin, let origin { sites.origins = [origin] }
            case .unknown?: if origin != nil, !sites.isStatusRequest(head) { return Admission(answer: Self.undecided) }
            }
        }
        if let console, isForConsole { return console.admit(head, isSecure: isSecure) }
        return routed(gateway.admit(head, isSecure: isSecure, sites))
    }

    private func routed(_ admission: consuming Admission) -> Admission {
        guard let jsonSeries, let translation = admission.translation else { return admission }
        admission.translation = forwardsJSON() ? nil : CountedTranslation(translation, jsonSeries)
        return admission
    }

    private static let undecided: PlainAnswer = Failure.answer(
        GRPCCode.unavailable, "no member tells whether it allows this web page: try again, or name the page in the proxy's --cors")
}
