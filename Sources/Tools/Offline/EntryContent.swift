import EtcdBase
import EtcdWire
import StateMachine
import StoreV2

/// What a log entry is about.
package enum EntryContent {
    case nothing
    /// Members, what they say about themselves, and the cluster's version.
    case cluster
    /// Keys of the v2 API, its users and its clock.
    case v2Keys
    case v3
    /// No request of etcd.
    case unknown

    package init(_ entry: Entry) {
        guard entry.kind == .normal else {
            self = .cluster
            return
        }
        let data = entry.data.span
        guard !entry.data.isEmpty else {
            self = .nothing
            return
        }
        // Requests of the v2 store also stand in the log without an InternalRaftRequest around them (formats.md §2.7).
        guard let request = try? Etcdserverpb.InternalRaftRequest.View(decoding: data) else {
            self = Self.ofV2(data)
            return
        }
        switch request.body {
        case .none: self = .nothing
        case .v2: self = Self.ofV2(data.subscripted(request.bodyBytes))
        case .clusterVersionSet, .clusterMemberAttrSet, .downgradeInfoSet: self = .cluster
        default: self = .v3
        }
    }

    private static func ofV2(_ data: RawSpan) -> EntryContent {
        guard let request = try? V2Request(decoding: data), request.method != .unknown else { return .unknown }
        return request.clusterVersion != nil || request.memberAttributes != nil ? .cluster : .v2Keys
    }
}
