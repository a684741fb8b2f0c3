import EtcdBase
import EtcdHTTP
import Gateway

/// Turns JSON requests into calls, as a member does. Requests of the v2 API go to members as they are, and members decide which web pages may
/// send them. The name of the host is checked here for all: members do so only without TLS, and theirs may have it.
final class ProxyGate: RequestGate {
    let gateway: Gateway

    init(_ settings: GatewaySettings) { gateway = Gateway(settings) }

    func admit(_ head: borrowing RequestHead, isSecure: Bool) -> Admission {
        let target = head.target
        guard target.byteCount < 4 || !target._extracting(unchecked: 0, count: 4).equals("/v2/") else {
            return Admission(answer: gateway.refusal(ofHostOf: head, isSecure: isSecure))
        }
        return gateway.admit(head, isSecure: isSecure)
    }
}
