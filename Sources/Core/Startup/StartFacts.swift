import EtcdBase
import Membership

/// The settings that decide how a member starts.
package struct StartSettings: Sendable {
    /// Where a member without data learns the other members: `--initial-cluster`, a discovery token, DNS or `--join`.
    package enum Source: Sendable, CaseIterable { case list, token, dns, runningCluster }

    package let name: String
    package let peerURLs: [String]
    package let dataDirectory: String
    package let paths: DataPaths
    package var source: Source = .list
    /// `--initial-cluster-state=existing`.
    package var isExisting: Bool = false
    package var isForced: Bool = false
    package var joinsWhenAdded: Bool = false
    /// This member's ID in the cluster that `--initial-cluster` would found. Nil if it is no initial member.
    package var initialID: MemberID?
    /// `etcd-admin` gives this member its credentials and data.
    package var awaitsSetup: Bool = false
    package var hasCredentials: Bool = false
    package var adminCommand: String = "etcd-admin"

    package init(name: String, peerURLs: [String], dataDirectory: String, paths: DataPaths) {
        (self.name, self.peerURLs, self.dataDirectory, self.paths) = (name, peerURLs, dataDirectory, paths)
    }
}

/// What a start has found so far. An answer is nil until its `StartQuestion` has been asked.
package struct StartFacts: Sendable {
    package enum Restore: Sendable, Equatable {
        case none, running
        case interrupted(file: String, kept: String)
    }

    package var data: DataContents = .init()
    package var restore: Restore = .none
    package var hasCredentials: Bool = false
    package var isLocked: Bool = false
    /// The locked directory has been seen without data.
    package var wasEmpty: Bool = false
    /// `etcdctl site rejoin` has saved this member's writes.
    package var isRejoining: Bool = false
    package var elapsed: Interval = .zero
    package private(set) var lastWait: StartWait?

    package var additionAnswers: [MembersAnswer]?
    package var isAwaited: Bool?
    package var initialCluster: InitialCluster?
    package var founderAnswers: [MembersAnswer]?
    package var place: JoinPlace?
    /// Why the last announcement has failed.
    package var obstacle: String?
    package var mayForce: Bool?

    package init() {}

    /// Forgets the answers that have led to the wait, so that they are asked for again.
    package mutating func note(_ wait: StartWait, _ settings: StartSettings) {
        if wait != .restore, !isLocked { additionAnswers = nil }
        // DNS records may appear one by one, so this member may have seen too few.
        if case .otherCluster = wait, settings.source == .dns { initialCluster = nil }
        (lastWait, founderAnswers, obstacle) = (wait, nil, nil)
    }
}

/// What a peer URL has answered to GET /members.
package struct MembersAnswer: Sendable, Equatable, CustomStringConvertible {
    package let url: String
    /// Nil if there was no usable answer.
    package var clusterID: ClusterID?
    package var members: [MemberRecord] = []
    package var failure: String?
    /// The member has no data either. One that has data may list the same members while its cluster has had no leader.
    package var isWaiting: Bool = false

    package init(url: String) { self.url = url }

    package var description: String { "cluster \(clusterID?.hex ?? "") at \(url)" }

    /// A member announces its client URLs through the log, so that needs a quorum.
    package var hasStarted: Bool { members.contains { !$0.clientURLs.isEmpty } }

    func showsRunning(_ cluster: ClusterID) -> Bool { clusterID == cluster && hasStarted }
}
