import EtcdWire

/// A member of the cluster.
public struct ClusterMember: Hashable, Sendable {
    /// It stays the same for the member's whole life.
    public let id: MemberID
    /// Empty until the member has started for the first time.
    public let name: String
    /// Where other members reach it.
    public let peerURLs: [String]
    /// Where clients reach it; empty until it has started for the first time.
    public let clientURLs: [String]
    /// It receives the log but has no vote.
    public let isLearner: Bool

    /// For tests.
    public init(id: MemberID, name: String, peerURLs: [String] = [], clientURLs: [String] = [], isLearner: Bool = false) {
        (self.id, self.name, self.peerURLs, self.clientURLs, self.isLearner) = (id, name, peerURLs, clientURLs, isLearner)
    }

    init(_ message: Etcdserverpb.Member) {
        id = MemberID(rawValue: message.id)
        name = message.name
        peerURLs = message.peerURLs
        clientURLs = message.clientURLs
        isLearner = message.isLearner
    }
}

extension EtcdClient {
    /// The calls about the cluster's members.
    public var cluster: Cluster { Cluster(client: self) }

    /// The calls about the cluster's members.
    public struct Cluster: Sendable {
        let client: EtcdClient

        /// All members. With `serializable`, one member's own list, which works without a quorum and may be out of date.
        public func members(serializable: Bool = false) async throws(EtcdError) -> [ClusterMember] {
            let request = Etcdserverpb.MemberListRequest.with { $0.linearizable = !serializable }
            let response: Etcdserverpb.MemberListResponse = try await client.call(.memberList, request, needsLeader: !serializable)
            return response.members.map(ClusterMember.init)
        }

        /// Adds a member, which can be started afterwards. The cluster refuses while it is not healthy enough for another one.
        @discardableResult
        public func addMember(peerURLs: [String], learner: Bool = false) async throws(EtcdError) -> ClusterMember {
            let request = Etcdserverpb.MemberAddRequest.with { ($0.peerURLs, $0.isLearner) = (peerURLs, learner) }
            let response: Etcdserverpb.MemberAddResponse = try await client.call(.memberAdd, request)
            return ClusterMember(response.member ?? .init())
        }

        /// Gives a learner its vote. The cluster refuses until the learner has caught up.
        public func promoteMember(_ id: MemberID) async throws(EtcdError) {
            try await client.send(.memberPromote, Etcdserverpb.MemberPromoteRequest.with { $0.id = id.rawValue })
        }

        /// Replaces a member's peer URLs.
        public func updateMember(_ id: MemberID, peerURLs: [String]) async throws(EtcdError) {
            try await client.send(.memberUpdate, Etcdserverpb.MemberUpdateRequest.with { ($0.id, $0.peerURLs) = (id.rawValue, peerURLs) })
        }

        /// Removes a member for good. It stops.
        public func removeMember(_ id: MemberID) async throws(EtcdError) {
            try await client.send(.memberRemove, Etcdserverpb.MemberRemoveRequest.with { $0.id = id.rawValue })
        }
    }
}
