import DataFiles
import EtcdBase
import EtcdSystem
import Joining
import Service

/// Lets a member come back that was removed and added again while it was stopped, as by a start script that has taken it for empty.
package struct Readdition {
    private let directory: DataDirectory
    private let memberID: MemberID
    private let clusterID: ClusterID
    private let start: MemberStart

    package init(_ found: Bootstrapped, _ start: MemberStart) {
        (directory, memberID, clusterID, self.start) = (found.directory, found.memberID, found.clusterID, start)
    }

    /// Whether the member's cluster has replaced it by a new member at its address, which has never started.
    package var isAwaited: Bool { start.awaitingCluster.map { $0.id == clusterID && $0[memberID] == nil } ?? false }

    /// Requires that the member has stopped. Its next start then joins the cluster.
    package func putDataAside(_ logger: Logger) throws(StartError) {
        let name: String = "removed-" + LogFormat.folderTime(seconds: Clock.wallNanoseconds / 1_000_000_000)
        let kept: [String]
        do { kept = try directory.putAside(as: name) } catch { throw StartError("\(error)") }
        logger.warn(
            "this member was removed and added again, and joins without data. Its earlier data is kept until you remove it", ["kept": .strings(kept)])
    }
}

extension LogFormat {
    /// The time in the name of a folder with data that was put aside.
    static func folderTime(seconds: Int64) -> String { String(time(seconds &* 1_000_000).prefix(19).map { $0 == ":" ? "-" : $0 }) }
}
