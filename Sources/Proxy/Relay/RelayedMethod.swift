import Service

/// A method of etcd's services as the relay sees it.
final class RelayedMethod: Sendable {
    /// What the relay does beyond passing the call on.
    enum Handling: Sendable {
        case forward, range, keepAlive, watch, memberList
        /// It waits for other clients, perhaps for hours.
        case contest
        /// It changes users, roles or their permissions, by which kept answers were given.
        case permissions
    }

    /// Of its `ServedMethod`.
    let number: UInt8
    /// "/service/method"
    let path: String
    let handling: Handling
    /// How the messages hold keys; nil: not at all, or as the cluster sees them.
    let request: KeyedMessage?
    let response: KeyedMessage?
    /// Members can tell its outcome (`TrackedCall`): it becomes one entry of the log.
    let isTrackable: Bool

    private init(number: UInt8, path: String) {
        self.number = number
        self.path = path
        handling = Self.handling(path)
        (request, response) = Self.keys(path)
        isTrackable = ServedMethod(rawValue: number)?.isTrackable ?? false
    }

    /// By number; nil where there is no such method.
    static func all() -> [RelayedMethod?] {
        var methods = [RelayedMethod?](repeating: nil, count: 256)
        for call in ServedMethod.allCases { methods[Int(call.rawValue)] = RelayedMethod(number: call.rawValue, path: call.path) }
        return methods
    }

    private static func handling(_ path: String) -> Handling {
        switch path {
        case "/etcdserverpb.KV/Range": .range
        case "/etcdserverpb.Lease/LeaseKeepAlive": .keepAlive
        case "/etcdserverpb.Watch/Watch": .watch
        case "/etcdserverpb.Cluster/MemberList": .memberList
        case "/v3lockpb.Lock/Lock", "/v3electionpb.Election/Campaign": .contest
        case _ where path.hasPrefix("/etcdserverpb.Auth/") && !ReadOnlyCalls.reads.contains(path): .permissions
        default: .forward
        }
    }

    private static func keys(_ path: String) -> (KeyedMessage?, KeyedMessage?) {
        switch path {
        case "/etcdserverpb.KV/Range": (.rangeRequest, .rangeResponse)
        case "/etcdserverpb.KV/RangeStream": (.rangeRequest, .rangeStreamResponse)
        case "/etcdserverpb.KV/Put": (.putRequest, .putResponse)
        case "/etcdserverpb.KV/DeleteRange": (.deleteRequest, .deleteResponse)
        case "/etcdserverpb.KV/Txn": (.txnRequest, .txnResponse)
        case "/etcdserverpb.Watch/Watch": (.watchRequest, .watchResponse)
        case "/etcdserverpb.Lease/LeaseTimeToLive": (nil, .leaseResponse)
        case "/v3lockpb.Lock/Lock": (.namedRequest, .lockResponse)
        case "/v3lockpb.Lock/Unlock": (.unlockRequest, nil)
        case "/v3electionpb.Election/Campaign": (.namedRequest, .leaderInSecond)
        case "/v3electionpb.Election/Proclaim", "/v3electionpb.Election/Resign": (.leaderInFirst, nil)
        case "/v3electionpb.Election/Leader", "/v3electionpb.Election/Observe": (.namedRequest, .leaderResponse)
        // The first field is a namespace, which the member applies itself.
        case "/usagepb.Usage/Children", "/usagepb.Usage/Search", "/usagepb.Usage/Top": (.namedRequest, nil)
        default: (nil, nil)
        }
    }
}
