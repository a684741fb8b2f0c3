import EtcdBase
import Membership

/// Why a member must not start.
package enum StartRefusal: Sendable, Equatable {
    case interruptedRestore(file: String, kept: String)
    case databaseWithoutLog(String)
    case nothingToForce
    case logDisappeared
    case dataAppeared
    case alreadyBootstrapped(MemberRecord, MembersAnswer)
    case removed(MemberRecord, MembersAnswer)
    case addressInOtherCluster(name: String, MembersAnswer)

    /// The cause, and what to do.
    package func message(_ settings: StartSettings) -> String {
        let directory = settings.dataDirectory
        return switch self {
        case .interruptedRestore(let file, let kept):
            "a restore was interrupted while it replaced the members' data (\(file)), so that they may not belong together. "
                + "Run the same command of etcd-admin again; the earlier data is kept under the name \(kept)"
        case .databaseWithoutLog(let database):
            "there is a database \(database), but no log in \(settings.paths.log): the log was lost or moved, and nothing was changed. "
                + "If you meant to wipe this member, remove that file too. Check --wal-dir, or put the log back. Without it, etcdutl snapshot "
                + "restore --skip-hash-check makes a new cluster of that database. \(Advice.replaceMember)"
        case .nothingToForce: "--force-new-cluster: --data-dir \(directory) holds no data to make a cluster of; check the path, or leave the flag out"
        case .logDisappeared: "\(directory) has lost its log while this member started"
        case .dataAppeared: "data has appeared in \(directory) while this member waited without any. Start the member again when the data is complete"
        case .alreadyBootstrapped(let me, let answer):
            "member \(me.id.hex) has already been bootstrapped, says \(answer.url), but \(directory) is empty: its data was lost or moved. "
                + "If it was moved, put it back. " + me.replacementAdvice(isRemoved: false)
        case .removed(let me, let answer):
            "member \(me.id.hex) (\"\(me.name)\") was removed from cluster \(answer.clusterID?.hex ?? ""), says \(answer.url). "
                + me.replacementAdvice(isRemoved: true)
        case .addressInOtherCluster(let name, let answer):
            "\(directory) is empty, and \(answer) has this member's address, so this member founds no other cluster. If that cluster serves, run "
                + "etcd-admin restore-member \(name) here. Otherwise run etcd-admin restore on a machine that has the data, and then etcd-admin join here"
        }
    }
}
