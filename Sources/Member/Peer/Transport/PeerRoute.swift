import EtcdBase
import Replica

/// How a question that one member asks another travels over HTTP (http.tsv, "peer"). Both ends read the same row.
struct PeerRoute {
    /// One of `RequestMethod.peer…`.
    let question: RequestMethod
    let verb: String
    /// With a slash at its end, the question's bytes follow in the path instead of the body.
    let path: String
    /// Of the answer's body.
    let contentType: String
    /// The answer carries the cluster's id.
    var namesCluster = true

    static let all = [
        PeerRoute(question: .peerVersion, verb: "GET", path: "/version", contentType: "application/json", namesCluster: false),
        PeerRoute(question: .peerLeaseKeepAlive, verb: "POST", path: "/leases", contentType: "application/protobuf", namesCluster: false),
        PeerRoute(
            question: .peerLeaseTimeToLive, verb: "POST", path: "/leases/internal", contentType: "application/protobuf", namesCluster: false),
        PeerRoute(question: .peerLeaseDeadlines, verb: "POST", path: "/leases/deadlines", contentType: "application/octet-stream"),
        PeerRoute(question: .peerPromote, verb: "POST", path: "/members/promote/", contentType: "application/json"),
        PeerRoute(question: .peerHashKV, verb: "GET", path: "/members/hashkv", contentType: "application/json"),
        PeerRoute(question: .peerState, verb: "GET", path: "/members/state", contentType: "application/protobuf"),
        PeerRoute(question: .peerDowngradeEnabled, verb: "GET", path: "/downgrade/enabled", contentType: "text/plain"),
    ]

    static func of(_ question: RequestMethod) -> PeerRoute {
        guard let route = all.first(where: { $0.question == question }) else { preconditionFailure("\(question) is no question to a member") }
        return route
    }

    static func of(path: String) -> PeerRoute? { all.first { $0.carriesBodyInPath ? path.hasPrefix($0.path) : path == $0.path } }

    var carriesBodyInPath: Bool { path.hasSuffix("/") }
}
