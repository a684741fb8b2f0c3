import DataFiles
import Replica
import Storage

/// Hands each thread the part that only it may own; each is taken once.
final class ThreadParts: @unchecked Sendable {
    let walDirectory: String
    let writer: BackendWriter
    var bbolt: KeptBbolt?
    private var replica: Replica?
    private var wal: WALWriter?

    init(replica: consuming Replica, wal: consuming WALWriter, walDirectory: String, writer: BackendWriter) {
        self.walDirectory = walDirectory
        self.writer = writer
        self.replica = .some(replica)
        self.wal = .some(wal)
    }

    func takeReplica() -> Replica { replica.take()! }
    func takeWAL() -> WALWriter { wal.take()! }
}
