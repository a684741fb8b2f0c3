import DataFiles
import EtcdBase
import EtcdSystem
import EtcdWire
import Membership
import Offline
import StateMachine
import Storage
import StoreV2

/// Where a Go member begins in a stopped member's log.
///
/// It loads the newest `.snap` file and replays the versions, downgrades and v2 requests after it, even those that the database has. Some of them end
/// it at every start. A new `.snap` file at the database's position leaves them behind, and brings 3.5 the v2 keys that only our database has.
package struct GoStart {
    /// The member has keys of the v2 API that the Go member will not have.
    package let losesV2Keys: Bool

    private let directory: DataDirectory
    private let takesV2Keys: Bool
    /// The term of the database's last entry; nil if the files can stay as they are.
    private let newSnapshotTerm: Term?

    /// Changes nothing. Throws if no `.snap` file can help.
    package init(of release: Version, in directory: DataDirectory, _ backend: borrowing Backend) throws {
        let recovered = try MemberFiles(directory.path, log: directory.log).readLog()
        let entries: [Entry] = recovered.log.entries
        let base: WALSnapshot = recovered.log.snapshot
        let applied: LogIndex = backend.appliedIndex
        let retry: String = "Start the member, wait until it is healthy, stop it with SIGTERM, and try again"
        let obstacle: LogIndex? = entries.last { !Self.canReplay($0, release) }?.index
        if let obstacle, obstacle > applied {
            throw ToolError("the database lacks entry \(obstacle) of the log, which upstream etcd \(release) cannot replay. \(retry)")
        }
        let saved = try MemberFiles.v2Store(recovered.snapshot)
        let stored = try V2Store(from: backend)
        let (isStored, areKeysSaved): (Bool, Bool) = (stored.isStored, saved.hasClientData)
        let hasKeys: Bool = isStored ? stored.hasClientData : areKeysSaved || entries.contains { EntryContent($0) == .v2Keys }
        let hasV2: Bool = release < Version(3, 6)
        let takesKeys: Bool = hasV2 && isStored
        // Upstream etcd judges the changes of standbys and takeovers in another way, so it replays no change of members that the database has.
        let changesMembers: Bool = entries.contains { $0.kind != .normal && $0.term > Term(1) && $0.index <= applied }
        let isNeeded: Bool = obstacle != nil || changesMembers || (hasV2 ? takesKeys && hasKeys && !areKeysSaved : areKeysSaved)
        let term: Term? = base.index == applied ? base.term : entries.first { $0.index == applied }?.term
        if isNeeded, term == nil { throw ToolError("the log lacks entry \(applied), the last one in the database. \(retry)") }
        self.directory = directory
        takesV2Keys = takesKeys
        newSnapshotTerm = isNeeded ? term : nil
        losesV2Keys = hasKeys && !takesKeys && (isNeeded || !hasV2)
    }

    /// Writes the `.snap` file and its record, if they are needed. Our member starts with them too.
    package func prepare(_ backend: borrowing Backend) throws {
        guard let term = newSnapshotTerm else { return }
        var snapshot: RaftSnapshot = try RaftSnapshot(at: backend.appliedIndex, term: term, describing: backend)
        if takesV2Keys {
            let stored = try V2Store(from: backend)
            var text = ByteBuffer()
            stored.writeSnapshot(into: &text)
            snapshot.data = Bytes(text.freeze())
        }
        let recovered = try WALReader.recover(directory.log, snapshots: directory.snapshots) { notice in
            Logger.tool.warn("write-ahead log", ["notice": .string(notice)])
        }
        let isRecorded: Bool = recovered.log.snapshot.index == snapshot.index
        let state: HardState = recovered.log.state.confirming(snapshot.index)
        var log = try WALWriter(recovered)
        try directory.snapshots.save(snapshot)
        if !isRecorded { try log.save(snapshot.record, state) }
    }

    private static func canReplay(_ entry: Entry, _ release: Version) -> Bool {
        switch EntryContent(entry) {
        case .nothing, .v3: true
        case .unknown: false
        case .v2Keys: release < Version(3, 6)
        case .cluster: version(in: entry).map { $0.minorRelease <= release } ?? true
        }
    }

    /// The version that the entry gives to the cluster, or to a downgrade.
    private static func version(in entry: Entry) -> Version? {
        guard entry.kind == .normal else { return nil }
        let data = entry.data.span
        guard let request = try? Etcdserverpb.InternalRaftRequest.View(decoding: data) else {
            return (try? V2Request(decoding: data))?.clusterVersion
        }
        let body = data.subscripted(request.bodyBytes)
        switch request.body {
        case .v2: return (try? V2Request(decoding: body))?.clusterVersion
        case .clusterVersionSet: return (try? Membershippb.ClusterVersionSetRequest(decoding: body)).flatMap { Version($0.ver) }
        case .downgradeInfoSet: return (try? Membershippb.DowngradeInfoSetRequest(decoding: body)).flatMap { Version($0.ver) }
        default: return nil
        }
    }
}
