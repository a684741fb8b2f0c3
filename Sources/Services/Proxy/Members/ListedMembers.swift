import EtcdClientCore
import EtcdSystem
import EtcdWire

/// The cluster's list of its members, as endpoints for a proxy. Does no I/O.
struct ListedMembers {
    private let members: [(endpoints: [Endpoint], isLearner: Bool)]
    /// For endpoints without a scheme.
    private let isTLSDefault: Bool

    init(_ list: [Etcdserverpb.Member], isTLSDefault: Bool) {
        members = list.map { member in (member.clientURLs.map { Endpoint($0) }, member.isLearner) }
        self.isTLSDefault = isTLSDefault
    }

    /// From GET /v2/members, where all count as voters.
    init(v2 text: RawSpan, isTLSDefault: Bool) throws(JSONError) {
        self.init(try [MemberDescription](json: text).map(\.message), isTLSDefault: isTLSDefault)
    }

    /// A voter has not told its address yet.
    var isIncomplete: Bool { members.contains { !$0.isLearner && $0.endpoints.isEmpty } }

    var voters: [Endpoint] { members.filter { !$0.isLearner }.flatMap(\.endpoints) }

    /// Exactly one member advertises it. Several may advertise `localhost`, or a load balancer.
    func advertises(_ endpoint: Endpoint) -> Bool { members.count { member in member.endpoints.contains { isSame($0, endpoint) } } == 1 }

    /// Those of `known` that members advertise, and for every other voter its addresses that are like one of `given`. So a proxy leaves TLS no
    /// more than it takes the `localhost` of another machine for its own.
    func endpoints(known: [Endpoint], like given: [Endpoint]) -> [Endpoint] {
        let found: [Endpoint] = members.flatMap { member -> [Endpoint] in
            let own: [Endpoint] = member.endpoints.filter(advertises)
            let kept: [Endpoint] = known.filter { one in own.contains { isSame($0, one) } }
            guard kept.isEmpty, !member.isLearner else { return kept }
            return own.filter { one in given.contains { isSecure($0) == isSecure(one) && Self.isLocal($0) == Self.isLocal(one) } }
        }
        return isIncomplete ? found + known.filter { !found.contains($0) } : found
    }

    private func isSame(_ one: Endpoint, _ other: Endpoint) -> Bool { one.place == other.place && isSecure(one) == isSecure(other) }
    private func isSecure(_ endpoint: Endpoint) -> Bool { endpoint.isTLS || endpoint.isIndifferentToTLS && isTLSDefault }

    private static func isLocal(_ endpoint: Endpoint) -> Bool {
        guard case .tcp(let host, let port) = endpoint.place else { return true }
        return host == "localhost" || SocketAddress(numericHost: host, port: port).map { $0.isLoopback || $0.isWildcard } == true
    }
}
