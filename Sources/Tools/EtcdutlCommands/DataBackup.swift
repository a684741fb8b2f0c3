import Cluster
import DataFiles
import EtcdBase
import EtcdPlatform
import Offline
import StateMachine
import Storage
import StoreV2

/// `backup`: copies a member's data into the directory of a new cluster, which `--force-new-cluster` starts.
///
/// The result has the files of a Go member of 3.5, which members of both kinds take over. Its ids are new, so that a member of the old cluster never
/// takes it for one of its own. Members and their changes are left out. In their place stands one that does not exist: without the flag nothing
/// starts by accident. The place in the log stays, since database, `.snap` file and log are held against each other by it.
package struct DataBackup {
    package var directory: String
    /// Empty: inside the directory. The same holds for `targetLog`.
    package var log: String
    var target: String
    var targetLog: String
    /// Only a stopped member's keys of the v3 API can be copied. Those of the v2 API can also be read while the member runs.
    var hasV3Keys: Bool
    /// How long to wait for a member that is still stopping.
    var timeout: Interval

    package init(
        directory: String, log: String, target: String, targetLog: String, hasV3Keys: Bool, timeout: Interval
    ) {
        (self.directory, self.log, self.target, self.targetLog) = (directory, log, target, targetLog)
        (self.hasV3Keys, self.timeout) = (hasV3Keys, timeout)
    }

    private var building: String { target + "/member.backup" }

    package func run() throws(ToolError) {
        for (name, path) in [("data-dir", directory), ("backup-dir", target)] where path.isEmpty {
            throw ToolError("--\(name) is missing: name a directory", status: 128)
        }
        try ReaderProcess.avoidIDOfMember(in: directory)
        let source = try MemberFiles(directory, log: log)
        do {
            if try Files.kind(target + "/member") != nil { throw ToolError("\(target)/member exists; name an empty directory as --backup-dir") }
            if !targetLog.isEmpty, try WALReader.exists(targetLog) {
                throw ToolError("there is a log in \(targetLog); name an empty directory as --backup-wal-dir")
            }
            let lock = hasV3Keys ? try source.lock(timeout: timeout) : nil
            defer { _ = lock }
            // An earlier attempt may have been killed.
            try Files.removeTree(building)
            try Files.makeDirectories(building + "/snap")
            do { try copy(source) } catch {
                try? Files.removeTree(building)
                throw error
            }
            try Files.syncDirectory(building)
            try Files.rename(building, to: target + "/member")
            try Files.syncDirectory(target)
        } catch let error as ToolError { throw error } catch { throw ToolError("\(error)") }
    }

    private func copy(_ source: MemberFiles) throws {
        // The log comes first: what a running member commits meanwhile is then in the database or in neither.
        let recovered = try source.readLog()
        let backend = try openDatabase(source)
        var v2 = try V2Store(from: backend)
        var base = recovered.snapshot?.record ?? WALSnapshot()
        if v2.isStored, backend.appliedIndex >= base.index {
            base = WALSnapshot(index: backend.appliedIndex, term: backend.appliedTerm)
        } else {
            v2 = try MemberFiles.v2Store(recovered.snapshot)
            // The members stand in a `.snap` file. The first entry of a log is about members in any case, and is not needed.
            if base.index == .zero, let first = recovered.log.entries.first { base = WALSnapshot(index: first.index, term: first.term) }
        }
        guard base.index > .zero else { throw ToolError("the log in \(source.log) is empty: there is nothing to copy yet") }
        let place = ClusterMember(
            id: MemberID(Entropy.number()), name: "backup", peerURLs: ["http://start-it-with--force-new-cluster:2380"])
        v2.found([place])
        base.configuration = ConfState(voters: [place.id])
        try writeDatabase(backend, place, base)
        var text = ByteBuffer()
        v2.writeSnapshot(into: &text)
        let snapshot = RaftSnapshot(
            index: base.index, term: base.term, configuration: ConfState(voters: [place.id]), data: Bytes(text.freeze()))
        try SnapFiles(building + "/snap").save(snapshot)
        let entries = recovered.log.entries.filter { $0.index > base.index }.map(emptied)
        let state = HardState(
            term: max(recovered.log.state.term, base.term), vote: .zero, commit: max(recovered.log.state.commit, base.index))
        var wal = try WALWriter.create(
            targetLog.isEmpty ? building + "/wal" : targetLog,
            metadata: WALMetadata(memberID: MemberID(Entropy.number()), clusterID: ClusterID(Entropy.number())), entries: entries, state: state)
        try wal.save(snapshot.record)
    }

    /// An entry without data changes nothing, and keeps the place of the others.
    private func emptied(_ entry: Entry) -> Entry {
        switch EntryContent(entry) {
        case .v2Keys: return entry
        case .v3 where hasV3Keys: return entry
        case .v3, .cluster, .nothing, .unknown: return Entry(term: entry.term, index: entry.index, kind: .normal, data: Bytes())
        }
    }

    /// The member's database, or an empty one if nothing in it is wanted.
    private func openDatabase(_ source: MemberFiles) throws -> Backend {
        if let ours = source.database { return try Backend(Engine.open(reading: ours)) }
        guard hasV3Keys else { return .inMemory() }
        let bolt = "\(source.snap)/db"
        let mapBytes = Engine.mapBytes(forFileOf: try FileDescriptor(bolt).size())
        var work = try BoltImport(bolt, to: building + "/import", mapBytes: mapBytes, isGoMembers: true)
        while try work.step() == .more {}
        return try Backend.open(path: building + "/import", mapBytes: mapBytes)
    }

    private func writeDatabase(_ backend: borrowing Backend, _ place: ClusterMember, _ base: WALSnapshot) throws {
        let isAhead = hasV3Keys && backend.appliedIndex > base.index
        let position = isAhead ? (backend.appliedIndex.rawValue, backend.appliedTerm.rawValue) : (base.index.rawValue, base.term.rawValue)
        let writer = hasV3Keys ? backend.makeWriter() : Backend.inMemory().makeWriter()
        var export = try BoltExport(to: building + "/snap/db", hasV2Keys: false) { bucket, rows in
            switch bucket {
            case .members: rows = [(Array(place.id.hex.utf8), Array(place.json.utf8))]
            case .membersRemoved, .cluster: rows = []
            case .meta:
                let confState = "{\"voters\":[\(place.id)],\"auto_leave\":false}"
                let written: [(MetaKey, [UInt8])] = [
                    (.consistentIndex, Self.bytes(position.0)), (.term, Self.bytes(position.1)), (.confState, Array(confState.utf8)),
                ]
                // The format follows the version of the new cluster.
                rows.removeAll { row in row.key == MetaKey.storageVersion.bytes || written.contains { $0.0.bytes == row.key } }
                rows += written.map { ($0.0.bytes, $0.1) }
            default: break
            }
        }
        while try export.step(writer) == .more {}
        try FileDescriptor(building + "/snap/db", [.write]).sync()
        for name in ["import", "import-lock"] where try Files.kind("\(building)/\(name)") != nil { try Files.remove("\(building)/\(name)") }
    }

    private static func bytes(_ number: UInt64) -> [UInt8] {
        var buffer = ByteBuffer()
        buffer.append(bigEndian: number)
        return buffer.span.array
    }
}
