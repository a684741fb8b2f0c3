/// The rules of etcd 3.6 for the cluster's version: how the leader derives it from the versions of the members (formats.md §10), which
/// releases may run in the cluster, and to which version it can be downgraded.
package enum ClusterVersions {
    /// The version until all founding members have answered.
    package static let minimum = Version(3, 0)

    /// Release 3.7 has the stored formats and the log entries of 3.6 (formats.md §10), and we have its calls.
    package static func newestJoined(by own: Version) -> Version { own.minorRelease == Version(3, 6) ? Version(3, 7) : own.minorRelease }

    /// The database of 3.8 is that of 3.7. So a member can go on from it, and lowers the cluster's version when no member of 3.8 is left.
    package static func newestServed(by own: Version) -> Version { own.minorRelease == Version(3, 6) ? Version(3, 8) : own.minorRelease }

    /// The release that a member tells peers and clients. It is above `own` only if the cluster is there already, or `limit` asks for it: a leader,
    /// ours or a Go member, raises the cluster to the lowest release that it is told, and earlier releases could then not come back.
    package static func reported(own: Version, cluster: Version?, limit: Version?) -> Version {
        max(own, min(newestJoined(by: own), max(cluster ?? own, limit ?? own).minorRelease))
    }

    package enum Decision: Sendable, Equatable {
        case keep
        case set(Version)
        /// A downgrade is enabled, but its target is not one minor release below the members.
        case invalidDowngrade(target: Version, from: Version)
    }

    /// The lowest version of all members, or a lower limit that one of them has set; nil if a member's version is not known.
    package static func lowest(of reports: [VersionReport?]) -> Version? {
        var lowest: Version?
        for report in reports {
            guard let report, let server = report.server else { return nil }
            let version = min(server.minorRelease, report.maxCluster?.minorRelease ?? server.minorRelease)
            lowest = min(lowest ?? version, version)
        }
        return lowest
    }

    /// `reports` has an element for each member, also for the leader. It is nil for a member that did not answer.
    package static func decide(current: Version?, reports: [VersionReport?], downgradeTarget: Version?) -> Decision {
        let lowest = lowest(of: reports)
        guard let current else { return .set(lowest ?? minimum) }
        guard let lowest else { return .keep }
        if let target = downgradeTarget {
            if target == current.minorRelease { return .keep }
            guard target == downgrade(of: current) else { return .invalidDowngrade(target: target, from: current) }
            // Only the releases of the members count here, not the limits that they have set.
            let servers = reports.compactMap { $0?.server?.minorRelease }.min() ?? lowest
            guard target == downgrade(of: servers) || target == servers else {
                return .invalidDowngrade(target: target, from: servers)
            }
            return .set(target)
        }
        if reports.allSatisfy({ $0?.server.map { $0.minorRelease < current.minorRelease } ?? false }) { return .set(lowest) }
        return current.minorRelease < lowest && current.major == lowest.major ? .set(lowest) : .keep
    }

    /// The minor release below, which is the only possible target of a downgrade.
    package static func downgrade(of version: Version) -> Version { Version(version.major, version.minor - 1) }

    /// The downgrade is complete when every member runs the target.
    package static func isDowngradeComplete(target: Version, reports: [VersionReport?]) -> Bool {
        reports.allSatisfy { $0?.server?.minorRelease == target.minorRelease }
    }

    /// Why a member of release `own` must not run in a cluster of this version; nil if it may.
    package static func startRefusal(own: Version, cluster: Version?) -> String? {
        guard let cluster, newestServed(by: own) < cluster.minorRelease else { return nil }
        return "invalid downgrade; server version is lower than determined cluster version: this server is \(own), the cluster is at "
            + "\(cluster). Start a release of at least \(cluster.minorRelease), or downgrade the cluster first with the release it runs "
            + "(etcdctl downgrade enable)"
    }

    /// Whether attributes and version are proposed as InternalRaftRequests. Members up to 3.4 read them only as bare v2 requests
    /// (formats.md §2.7). 3.0.0 is the version before it is decided.
    package static func usesInternalRequests(_ cluster: Version?) -> Bool {
        guard let cluster, cluster.minorRelease != minimum else { return true }
        return cluster.minorRelease >= Version(3, 5)
    }
}
