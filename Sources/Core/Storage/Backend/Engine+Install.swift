import CEtcdSystem
import EtcdBase
import Glibc

/// Replacing the present store by a database that was received from elsewhere.
extension Engine {
    /// Renames the complete and durable store at `temporary` to `path`. Threads that have the old store open keep using it as a
    /// file without a name. Unlike after a defragmentation, their readers don't change to the new file, because it holds other
    /// data. Durable on return: after a crash either the old or the new store is there.
    ///
    /// `snapshot` names the position in the log that the new store reflects. A Go leader does not store that of entries that change nothing, and
    /// in some releases that of no snapshot (etcd issue 13933): the next start would find a database that is older than the log.
    package static func open(
        _ temporary: String, inPlaceOf path: String, reflecting snapshot: WALSnapshot, mapBytes: Int,
        closingBy closer: @escaping FileCloser = closeFile, receiver: (any RowReceiver)? = nil
    ) throws(BackendError) -> Engine {
        // Opening would make an empty one.
        guard isStore(at: temporary) else { throw .system(path: temporary, operation: "installing", reason: "it is missing or is not a database") }
        let environment = try LMDBEnvironment(
            path: temporary, mapBytes: mapBytes, besideBolt: true, shownAs: path, closingBy: closer, receiver: receiver)
        try raisePosition(of: .lmdb(LMDBStore(environment)), to: snapshot)
        try environment.syncCommits()
        // The new file has its own reader table, which keeps the two files apart until the old one is closed.
        guard unsafe rename(temporary + "-lock", path + "-lock") == 0, unsafe rename(temporary, path) == 0 else {
            throw .system(path: path, operation: "replacing", reason: unsafe String(cString: strerror(csystem_errno())))
        }
        try environment.sync()
        return .lmdb(LMDBStore(environment, receiver: receiver))
    }

    private static func raisePosition(of engine: Engine, to snapshot: WALSnapshot) throws(BackendError) {
        var backend = try Backend(engine)
        guard backend.appliedIndex < snapshot.index else { return }
        backend.setAppliedIndex(snapshot.index, term: snapshot.term)
        if let batch = backend.seal() { try backend.makeWriter().commit(batch) }
    }
}
