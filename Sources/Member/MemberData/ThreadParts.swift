import DataFiles
import Replica
import Storage

/// Hands each thread the part that only it may own; each is taken once.
package final class ThreadParts: @unchecked Sendable {
    package let walDirectory: String
    package let writer: BackendWriter
    package let awaitsRestoredPeers: Bool
    package var bbolt: KeptBbolt?
    private var replica: Replica?
    private var wal: WALWriter?

    init(replica: consuming Replica, wal: consuming WALWriter, walDirectory: String, writer: BackendWriter) {
        self.walDirectory = walDirectory
        self.writer = writer
        awaitsRestoredPeers = replica.awaitsRestoredPeers
        self.replica = .some(replica)
        self.wal = .some(wal)
    }

    package func takeReplica() -> Replica { replica.take()! }
    package func takeWAL() -> WALWriter { wal.take()! }
}
