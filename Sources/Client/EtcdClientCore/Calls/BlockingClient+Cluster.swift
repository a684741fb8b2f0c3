import EtcdWire

/// A member of the cluster.
public struct ClusterMember: Equatable, Sendable {
    package let message: Etcdserverpb.Member
    /// Never 0. Usually displayed in hexadecimal.
    public var id: UInt64 { message.id }
    /// Empty until the member has started for the first time.
    public var name: String { message.name }
    /// Where other members reach it; at least one.
    public var peerURLs: [String] { message.peerURLs }
    /// Where clients reach it; empty until it has started for the first time.
    public var clientURLs: [String] { message.clientURLs }
    /// Receives the log but has no vote.
    public var isLearner: Bool { message.isLearner }
}

extension BlockingClient {
    /// The members, in the order of their ids. With `serializable` the answering member returns its own list, which works without
    /// a quorum and may be out of date.
    public func members(serializable: Bool = false) throws(ClientError) -> [ClusterMember] {
        try memberList(linearizable: !serializable).members.map(ClusterMember.init)
    }

    /// Adds a member, which can be started afterwards, and returns it with its new id. Refused (`failedPrecondition`, code 9) when a URL
    /// belongs to another member, and with `isUnavailable` while the cluster is not healthy enough for another member. Never sent twice.
    @discardableResult
    public func addMember(peerURLs: [String], learner: Bool = false) throws(ClientError) -> ClusterMember {
        ClusterMember(message: try memberAdd(peerURLs, learner: learner).member ?? .init())
    }

    /// Removes a member permanently; it stops. Fails with `notFound` (code 5) when no member has that id.
    public func removeMember(_ id: UInt64) throws(ClientError) { _ = try memberRemove(id) }
    /// Replaces a member's peer URLs. Fails as `addMember` and `removeMember` do.
    public func updateMember(_ id: UInt64, peerURLs: [String]) throws(ClientError) { _ = try memberUpdate(id, peerURLs) }
    /// Gives a learner its vote; refused (`failedPrecondition`, code 9) until it has caught up with the log.
    public func promoteMember(_ id: UInt64) throws(ClientError) { _ = try memberPromote(id) }

    package func memberList(linearizable: Bool = true) throws(ClientError) -> Etcdserverpb.MemberListResponse {
        try call(.memberList, Etcdserverpb.MemberListRequest.with { $0.linearizable = linearizable })
    }

    package func memberAdd(_ peerURLs: [String], learner: Bool) throws(ClientError) -> Etcdserverpb.MemberAddResponse {
        let request = Etcdserverpb.MemberAddRequest.with {
            $0.peerURLs = peerURLs
            $0.isLearner = learner
        }
        return try call(.memberAdd, request)
    }

    package func memberRemove(_ id: UInt64) throws(ClientError) -> Etcdserverpb.MemberRemoveResponse {
        try call(.memberRemove, Etcdserverpb.MemberRemoveRequest.with { $0.id = id })
    }

    package func memberUpdate(_ id: UInt64, _ peerURLs: [String]) throws(ClientError) -> Etcdserverpb.MemberUpdateResponse {
        let request = Etcdserverpb.MemberUpdateRequest.with {
            $0.id = id
            $0.peerURLs = peerURLs
        }
        return try call(.memberUpdate, request)
    }

    package func memberPromote(_ id: UInt64) throws(ClientError) -> Etcdserverpb.MemberPromoteResponse {
        try call(.memberPromote, Etcdserverpb.MemberPromoteRequest.with { $0.id = id })
    }
}
