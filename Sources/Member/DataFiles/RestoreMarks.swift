import EtcdBase
import EtcdSystem

/// The files by which a restore (`etcd-admin restore`) and a member agree on who may use a data directory. The two need not see each other's
/// processes, so that this works between containers.
///
/// The names begin with a dot, so that every release takes the directory for one without other data.
package struct RestoreMarks: Sendable {
    package let dataDirectory: String

    package init(_ dataDirectory: String) { self.dataDirectory = dataDirectory }

    /// Holds the marks, and the new data until it is complete.
    package var folder: String { dataDirectory + "/.restore" }
    /// Locked by a restore for as long as no member may run here. The lock ends with the process, so that a restore that dies stops nobody.
    package var stopFile: String { folder + "/stop" }
    /// Exists while some members of the cluster may have their new data and others not. Holds the name under which the old data is kept.
    package var replacingFile: String { folder + "/replacing" }
    /// Made by a member that stops for a restore, and will start again by itself.
    package var returnFile: String { folder + "/returns" }

    /// If this fails, the restore only ends before the member is back.
    package func promiseReturn() { _ = try? FileDescriptor(returnFile, [.write, .create]) }

    package var isStopRequested: Bool {
        guard Files.stamp(stopFile) != nil, let file = try? FileDescriptor(stopFile, .write) else { return false }
        return (try? file.lockExclusively()) == false
    }

    /// The name under which the old data is kept, if a restore is replacing it or was interrupted while it did.
    package var unfinishedRestore: String? { try? Files.read(replacingFile, bytesMax: 256).string }
}
