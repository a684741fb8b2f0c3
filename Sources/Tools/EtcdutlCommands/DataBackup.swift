import CommandLine
import DataFiles
import EtcdBase
import EtcdSystem
import Membership
import Offline
import Restoration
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
    private var hasV3Keys: Bool
    private var raisesRevision: Bool

    /// `withV3`: the value of that flag. Without the flag, the copy has the v3 keys, and its revision is raised as in a restore.
    package init(directory: String, log: String, target: String, targetLog: String, withV3: Bool?) {
        (self.directory, self.log, self.target, self.targetLog) = (directory, log, target, targetLog)
        (hasV3Keys, raisesRevision) = (withV3 ?? true, withV3 == nil)
    }

    /// A running member has written something that makes the copy inconsistent.
    private struct Overtaken: Error {}

    private static let attemptsMax: Int = 10

    private var building: String { target + "/member.backup" }
    private var built: DataPaths { DataPaths(member: building, log: targetLog) }

    package func run() throws(ToolError) {
        for (name, path) in [("data-dir", directory), ("backup-dir", target)] where path.isEmpty {
            throw ToolError("--\(name) is missing: name a directory", status: 128)
        }
        try ReaderProcess.avoidIDOfMember(in: directory)
        let source = try MemberFiles(directory, log: log)
        try reported {
            if try Files.kind(DataPaths(target).member) != nil { throw ToolError("\(target)/member exists; name an empty directory as --backup-dir") }
            if !targetLog.isEmpty, try WALReader.exists(targetLog) {
                throw ToolError("there is a log in \(targetLog); name an empty directory as --backup-wal-dir")
            }
            // A member that is stopped must not start meanwhile.
            let lock: FileDescriptor? = source.lockIfStopped()
            defer { _ = lock }
            do { try copyRepeatedly(source) } catch {
                try? Files.removeTree(building)
                throw error
            }
            try Files.syncDirectory(building)
            try Files.rename(building, to: DataPaths(target).member)
            try Files.syncDirectory(target)
        }
    }

    private func copyRepeatedly(_ source: MemberFiles) throws {
        for _ in 0..<Self.attemptsMax {
            do { return try copy(source) } catch is Overtaken { continue }
        }
        let advice: String = "use `etcdctl snapshot save`, or stop the member"
        guard source.database == nil else { throw ToolError("the member on \(directory) changed its database during each attempt; \(advice)") }
        // Kubespray runs this command on a busy upstream member before it replaces that member, and saves a snapshot too.
        var withoutV3: DataBackup = self
        (withoutV3.hasV3Keys, withoutV3.raisesRevision) = (false, false)
        try withoutV3.copy(source)
        StandardStreams.errorLine(
            "Warning: the copy has no v3 keys, because the running upstream member changes its database all the time; \(advice)")
    }

    private func copy(_ source: MemberFiles) throws {
        // An earlier attempt may have been killed.
        try Files.removeTree(building)
        try Files.makeDirectories(built.snap)
        // The log comes first: what a running member commits meanwhile is then in the database or in neither.
        let recovered = try source.readLog()
        var backend = try openDatabase(source)
        var v2 = try V2Store(from: backend)
        var base = recovered.snapshot?.record ?? WALSnapshot()
        if v2.isStored, backend.appliedIndex >= base.index {
            base = WALSnapshot(index: backend.appliedIndex, term: backend.appliedTerm)
        } else {
            v2 = try MemberFiles.v2Store(recovered.snapshot)
            // The members stand in a `.snap` file. The first entry of a log is about members in any case, and is not needed.
            if base.index == .zero, let first = recovered.log.entries.first { base = WALSnapshot(index: first.index, term: first.term) }
            // The log is needed for its v2 keys alone.
            let hasV2Keys: Bool = recovered.log.entries.contains { if case .v2Keys = EntryContent($0) { true } else { false } }
            if source.database != nil, !hasV2Keys, backend.appliedIndex > base.index {
                base = WALSnapshot(index: backend.appliedIndex, term: backend.appliedTerm)
            }
        }
        guard base.index > .zero else { throw ToolError("the log in \(source.log) is empty: there is nothing to copy yet") }
        let place = MemberRecord(
            id: MemberID(Entropy.number()), name: "backup", peerURLs: ["http://start-it-with--force-new-cluster:2380"])
        v2.found([place])
        base.configuration = ConfState(voters: [place.id])
        let applied: (index: LogIndex, term: Term) = (hasV3Keys ? max(backend.appliedIndex, base.index) : base.index, backend.appliedTerm)
        try writeDatabase(&backend, place, base)
        var text = ByteBuffer()
        v2.writeSnapshot(into: &text)
        let snapshot = RaftSnapshot(
            index: base.index, term: base.term, configuration: ConfState(voters: [place.id]), data: Bytes(text.freeze()))
        try built.snapshots.save(snapshot)
        var entries: [Entry] = recovered.log.entries.filter { $0.index > base.index }.map(emptied)
        // The database of a running member may be ahead of the log that was read before it.
        while case let next = (entries.last?.index ?? base.index).next, next <= applied.index {
            entries.append(Entry(term: max(applied.term, entries.last?.term ?? base.term), index: next, kind: .normal, data: Bytes()))
        }
        let term: Term = max(recovered.log.state.term, entries.last?.term ?? base.term)
        var state: HardState = HardState(term: term, vote: .zero, commit: max(recovered.log.state.commit, applied.index))
        if raisesRevision {
            state.commit = entries.last?.index ?? state.commit
            try raiseRevision(after: FoundLog(snapshot: snapshot, entries: entries, state: state, memberID: place.id, clusterID: .zero), place, base)
        }
        var wal = try WALWriter.create(
            built.log,
            metadata: WALMetadata(memberID: MemberID(Entropy.number()), clusterID: ClusterID(Entropy.number())), entries: entries, state: state)
        try wal.save(snapshot.record)
    }

    /// The log is applied first, because its transactions compare the original revisions.
    private func raiseRevision(after log: FoundLog, _ place: MemberRecord, _ base: WALSnapshot) throws {
        let engine: Engine = try imported(built.goDatabase, growingBy: log.entries.reduce(0) { $0 + $1.data.count })
        do {
            var replay: LogReplay = try LogReplay(log, engine: engine, hashSeed: Entropy.number())
            try replay.run(takesUncommitted: true)
        }
        var backend: Backend = try Backend(engine)
        _ = try SnapshotRestore.raiseRevision(of: &backend)
        if let batch = backend.seal() {
            try backend.makeWriter().commit(batch)
            backend.committed(batch.id)
        }
        try writeDatabase(&backend, place, base)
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
        let bolt: String = building + "/import-source"
        try copyBetweenCommits(source.paths.goDatabase, to: bolt)
        return try Backend(imported(bolt, growingBy: 0))
    }

    private func imported(_ bolt: String, growingBy bytes: Int) throws -> Engine {
        let mapBytes = Engine.mapBytes(forFileOf: try FileDescriptor(bolt).size() + bytes)
        var work = try BoltImport(bolt, to: building + "/import", mapBytes: mapBytes, isGoMembers: true)
        while try work.step() == .more {}
        return try Engine.open(imported: building + "/import", mapBytes: mapBytes)
    }

    /// Each commit of bbolt ends with one of the first two pages. Until then it writes only to pages that the last commit does not use.
    private func copyBetweenCommits(_ bolt: String, to copy: String) throws {
        func firstPages() throws -> [UInt8] { try FileDescriptor(bolt).bytes(128 << 10, at: 0) }
        let before: [UInt8] = try firstPages()
        try Files.copy(bolt, to: copy)
        guard try firstPages() == before else { throw Overtaken() }
    }

    private func writeDatabase(_ backend: inout Backend, _ place: MemberRecord, _ base: WALSnapshot) throws {
        let isAhead = hasV3Keys && backend.appliedIndex > base.index
        let position = isAhead ? (backend.appliedIndex.rawValue, backend.appliedTerm.rawValue) : (base.index.rawValue, base.term.rawValue)
        let writer = hasV3Keys ? backend.makeWriter() : Backend.inMemory().makeWriter()
        let (index, compaction): ([UInt8]?, [UInt8]?) = Self.progress(of: backend)
        var isAtIndex: Bool = true
        var export = try BoltExport(to: built.goDatabase, hasV2Keys: false) { bucket, rows in
            switch bucket {
            case .members: rows = [(Array(place.id.hex.utf8), Array(place.json.utf8))]
            case .membersRemoved, .cluster: rows = []
            case .meta:
                isAtIndex = rows.first { $0.key == MetaKey.consistentIndex.bytes }?.value == index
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
        do throws(BackendError) {
            while try export.step(writer) == .more { if hasV3Keys, !isAtIndex { break } }
        } catch {
            // Only a compaction changes rows that the export has counted.
            if case .system(path: "a snapshot", _, _) = error { throw Overtaken() }
            throw error
        }
        backend.renew()
        guard !hasV3Keys || isAtIndex && Self.progress(of: backend).compaction == compaction else { throw Overtaken() }
        try FileDescriptor(built.goDatabase, [.write]).sync()
        for name in ["import", "import-lock", "import-source"] where try Files.kind("\(building)/\(name)") != nil {
            try Files.remove("\(building)/\(name)")
        }
    }

    private static func progress(of backend: borrowing Backend) -> (index: [UInt8]?, compaction: [UInt8]?) {
        (backend.value(.meta, key: MetaKey.consistentIndex.bytes), backend.value(.meta, key: MetaKey.scheduledCompactRevision.bytes))
    }

    private static func bytes(_ number: UInt64) -> [UInt8] {
        var buffer = ByteBuffer()
        buffer.append(bigEndian: number)
        return buffer.span.array
    }
}
