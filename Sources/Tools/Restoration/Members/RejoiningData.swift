import DataFiles
import EtcdBase
import EtcdSystem
import Membership
import Offline
import StateMachine
import Storage
import StoreV2

/// The data directory with which one member comes back into its running cluster, under a new id.
///
/// It holds the database of a snapshot, and a log that begins at the snapshot's position: the state of a follower that has fallen behind, to which the
/// leader sends what came later. That is right only if the cluster has gone through exactly this state. Without that proof the directory is empty,
/// and the leader sends everything.
package struct RejoiningData {
    /// What a snapshot holds.
    package struct Content {
        package let revision: Int64
        package let index: UInt64
        package let memberIDs: Set<UInt64>
        package let peerURLs: Set<String>
        /// Why the cluster cannot go on from it, as far as the files tell.
        package let doubt: String?
    }

    private let directories: MemberDirectories
    private let paths: DataPaths
    /// Nil: the log begins at index 0.
    private var base: RaftSnapshot?

    package init(_ replacement: DataReplacement, name: String) throws(ToolError) {
        directories = replacement.directories
        paths = DataPaths(replacement.staging(name))
        try reported { try Files.makeDirectories(paths.snap) }
    }

    package mutating func load(_ file: String, identityPath: String?, skipsHashCheck: Bool) throws(ToolError) -> Content {
        let source = try OpenedDatabase(StoredFiles(snapshot: file, logFlag: nil), identityPath: identityPath, scratch: paths.member)
        directories.announce(source)
        return try source.file.reading { path throws(ToolError) in try load(unpacked: path, skipsHashCheck: skipsHashCheck) }
    }

    private mutating func load(unpacked file: String, skipsHashCheck: Bool) throws(ToolError) -> Content {
        let input = try SnapshotInput(file)
        if !skipsHashCheck { try input.checkDigest { _ in true } }
        let source = try PortableSnapshot(file, scratch: paths.member)
        defer { withExtendedLifetime(source) {} }
        let snapshot = source.path
        let mapBytes = input.bytes * 3 + (1 << 30)
        do {
            var work = try BoltImport(snapshot, to: paths.database, mapBytes: mapBytes, decodesRows: true)
            while try work.step() == .more {}
            let backend = try Backend(Engine.open(imported: paths.database, mapBytes: mapBytes))
            let membership = try Membership(clusterID: .zero, from: backend)
            let v2 = try V2Store(from: backend)
            base = try RaftSnapshot(at: backend.appliedIndex, term: backend.appliedTerm, describing: backend)
            if let fault = backend.fault { throw fault }
            return Content(
                revision: try BoltStatus(of: snapshot).revision, index: backend.appliedIndex.rawValue,
                memberIDs: Set(membership.members.keys.map(\.rawValue)), peerURLs: Set(membership.members.values.flatMap(\.peerURLs)),
                doubt: try doubt(snapshot, membership, hasV2Store: v2.isStored))
        } catch { throw ToolError("\(error)") }
    }

    private func doubt(_ snapshot: String, _ membership: Membership, hasV2Store: Bool) throws(FileError) -> String? {
        guard let origin = try BoltOrigin.number(inFile: snapshot) else { return "it does not say which member it was taken from" }
        guard directories.knows(origin: origin) else {
            return "it was taken before the last restore, or from a member that is gone or whose directory is not in --data-dirs"
        }
        // Members of 3.5 agree on the index of the v2 store, which is in no snapshot until a client has used that API.
        guard hasV2Store || membership.version.map({ $0 >= Version(3, 6) }) == true else { return "its cluster has a version below 3.6" }
        return nil
    }

    /// What a member with the loaded data answers to HashKV; see `TrialRestore.hash`.
    package func hash(compactedTo compacted: Int64) throws(ToolError) -> UInt32? {
        var keys = try TrialRestore(database: paths.database)
        return try keys.hash(compactedTo: compacted)
    }

    /// Gives up what `load` has loaded.
    package mutating func unload() throws(ToolError) {
        base = nil
        try reported {
            try Files.removeTree(paths.snap)
            try Files.makeDirectories(paths.snap)
        }
    }

    /// Completes the directory, for the id under which the cluster has added the member.
    package func finish(memberID: UInt64, clusterID: UInt64) throws(ToolError) {
        try finish(memberID: memberID, clusterID: clusterID, entries: [], state: HardState())
    }

    /// A founder's log has its first entries.
    func finish(memberID: UInt64, clusterID: UInt64, entries: [Entry], state: HardState) throws(ToolError) {
        let metadata = WALMetadata(memberID: MemberID(memberID), clusterID: ClusterID(clusterID))
        try reported {
            if let base {
                try paths.snapshots.save(base)
                var log = try WALWriter.create(paths.log, metadata: metadata)
                try log.save(base.record, HardState(term: base.term, vote: .zero, commit: base.index))
            } else {
                try Backend.open(path: paths.database, mapBytes: 1 << 20).makeWriter().sync()
                _ = try WALWriter.create(paths.log, metadata: metadata, entries: entries, state: state)
            }
            try Files.syncDirectory(paths.snap)
            try Files.syncDirectory(paths.member)
        }
    }
}
