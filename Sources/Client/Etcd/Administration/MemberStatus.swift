import EtcdWire

/// What a member reports about itself.
public struct MemberStatus: Hashable, Sendable {
    /// The member that has answered.
    public let member: MemberID
    /// Its cluster.
    public let cluster: ClusterID
    /// Its leader; nil if it knows none.
    public let leader: MemberID?
    /// The etcd release that it is, or is equal to, such as "3.6.0".
    public let version: String
    /// The last revision that it has applied.
    public let revision: Revision
    /// The size of its database, including free space.
    public let databaseBytes: Int64
    /// The size of its database without free space.
    public let databaseBytesInUse: Int64
    /// The size above which it takes no more writes; nil before 3.6.
    public let quotaBytes: Int64?
    /// It grows with each election.
    public let raftTerm: UInt64
    /// The last entry of the log that is committed.
    public let raftIndex: UInt64
    /// The last entry of the log that it has applied.
    public let raftAppliedIndex: UInt64
    /// It receives the log but has no vote.
    public let isLearner: Bool
    /// Its problems as text, such as alarms or a missing leader.
    public let errors: [String]

    /// For tests.
    public init(
        member: MemberID, cluster: ClusterID, leader: MemberID?, version: String = "3.6.0", revision: Revision = 1, databaseBytes: Int64 = 0,
        databaseBytesInUse: Int64 = 0, quotaBytes: Int64? = nil, raftTerm: UInt64 = 1, raftIndex: UInt64 = 1, raftAppliedIndex: UInt64 = 1,
        isLearner: Bool = false, errors: [String] = []
    ) {
        (self.member, self.cluster, self.leader, self.version, self.revision) = (member, cluster, leader, version, revision)
        (self.databaseBytes, self.databaseBytesInUse, self.quotaBytes) = (databaseBytes, databaseBytesInUse, quotaBytes)
        (self.raftTerm, self.raftIndex, self.raftAppliedIndex) = (raftTerm, raftIndex, raftAppliedIndex)
        (self.isLearner, self.errors) = (isLearner, errors)
    }

    init(_ message: Etcdserverpb.StatusResponse) {
        member = MemberID(rawValue: message.header?.memberID ?? 0)
        cluster = ClusterID(rawValue: message.header?.clusterID ?? 0)
        leader = message.leader == 0 ? nil : MemberID(rawValue: message.leader)
        version = message.version
        revision = Revision(message.header)
        databaseBytes = message.dbSize
        databaseBytesInUse = message.dbSizeInUse
        quotaBytes = message.dbSizeQuota == 0 ? nil : message.dbSizeQuota
        raftTerm = message.raftTerm
        raftIndex = message.raftIndex
        raftAppliedIndex = message.raftAppliedIndex
        isLearner = message.isLearner
        errors = message.errors
    }
}

/// A condition that stops the cluster's writes until it is disarmed.
public struct Alarm: Hashable, Sendable {
    /// What an alarm is about.
    public struct Kind: RawRepresentable, Hashable, Sendable {
        /// The protocol's number.
        public let rawValue: Int32
        /// From the protocol's number.
        public init(rawValue: Int32) { self.rawValue = rawValue }

        /// The database has reached its quota.
        public static let noSpace = Kind(rawValue: Etcdserverpb.AlarmType.nospace.rawValue)
        /// The member's data differ from those of the others.
        public static let corrupt = Kind(rawValue: Etcdserverpb.AlarmType.corrupt.rawValue)
    }

    /// What it is about.
    public let kind: Kind
    /// The member that it concerns.
    public let member: MemberID

    /// An alarm of this member.
    public init(_ kind: Kind, member: MemberID) {
        self.kind = kind
        self.member = member
    }
}

/// A checksum of a member's keys and their history. Members with the same compaction have the same one at the same revision.
public struct KeyHash: Hashable, Sendable {
    /// The checksum.
    public let value: UInt32
    /// Where the history begins; nil if it was never compacted.
    public let compactRevision: Revision?

    /// For tests.
    public init(value: UInt32, compactRevision: Revision? = nil) { (self.value, self.compactRevision) = (value, compactRevision) }
}
