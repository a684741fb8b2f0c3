import EtcdBase
import EtcdSystem
import MVCC
import Membership
import Offline
import Storage

/// Restores a snapshot into a directory on which no member ever starts, and loads its keys as a member does when it starts. Long values are read, checked
/// and hashed, but not written.
package struct TrialRestore: ~Copyable {
    private var store: Store
    package var revision: Int64 { store.currentRevision }
    /// Those that exist at that revision.
    package var keys: Int { store.keyCount }

    /// `directory` is made, and stays.
    package init(_ snapshot: String, in directory: String) throws(ToolError) {
        let url = "http://localhost:2380"
        let member = MemberRecord(id: Identity.member(peerURLs: [url], token: "trial"), name: "trial", peerURLs: [url])
        var restore = SnapshotRestore(
            snapshot: snapshot, name: member.name, dataDirectory: directory, walDirectory: nil, founders: [member], token: "trial",
            skipsHashCheck: false, revisionBump: 0, marksCompacted: false, logger: Logger(level: .error))
        restore.omitsLongRows = true
        try restore.run { _, _ in }
        try self.init(database: DataPaths(directory).database)
    }

    /// Loads the keys of a database that is restored already.
    init(database: String) throws(ToolError) {
        do { store = try Self.load(database) } catch { throw ToolError("\(error)") }
    }

    private static func load(_ path: String) throws -> Store {
        let store = try Store(backend: Backend(Engine.open(withoutLongRows: path, receiver: IndexLoader(hashSeed: Entropy.number()))))
        if let fault = store.backend.fault { throw fault }
        return store
    }

    /// What a member with this data answers to HashKV(`revision`) when its store is compacted to that other revision. Nil if this data is
    /// compacted further.
    package mutating func hash(compactedTo compacted: Int64) throws(ToolError) -> UInt32? {
        guard compacted >= store.compactRevision else { return nil }
        do {
            // In memory alone: the files stay as they are.
            if compacted > store.compactRevision { try store.compact(to: compacted) }
            let inputs = try store.hashInputs(revision: revision)
            var rows = HashRows(revision: inputs.revision, skipped: inputs.sortedSkipped(), readsValues: false)
            _ = try rows.step(store.backend.makeWriter(), budgetRows: .max)
            return rows.hash
        } catch { throw ToolError("\(error)") }
    }
}
