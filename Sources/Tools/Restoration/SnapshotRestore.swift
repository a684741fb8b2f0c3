import DataFiles
import EtcdBase
import EtcdSystem
import EtcdWire
import Histories
import Membership
import Offline
import StateMachine
import Storage
import StoreV2
import TextFormats

/// `etcdutl snapshot restore`: creates the data directory of a new member in a new cluster from a snapshot (formats.md §6).
///
/// A restore completes or has no effect: everything is built and synced under `<data-dir>/member.restoring`, and the last step
/// gives it its final name. An interrupted restore leaves nothing on which a member could start, and can be repeated. A dedicated
/// log directory gets its name before that last step; the file `member.restoring/wal-dir` shows a repeated restore that it may
/// replace that directory.
///
/// A `member` that is there already may be a mount point, or have one in it, and cannot be replaced. Then the files are written in their places, and
/// the last step removes `member/member.restoring`.
package struct SnapshotRestore {
    /// More revisions than a cluster makes between a backup and its restore. It is a constant, because each member is restored separately.
    package static let defaultRevisionBump: UInt64 = 1_000_000_000

    var snapshot: String
    var name: String
    var dataDirectory: String
    /// Nil: inside the data directory.
    var walDirectory: String?
    /// The founding members of the new cluster.
    var founders: [MemberRecord]
    var token: String
    var skipsHashCheck: Bool
    /// Added to the latest revision, so that no client sees a revision twice; 0 for none.
    var revisionBump: UInt64
    /// The bump is added to this revision if the snapshot's is lower: that of the cluster which the restore replaces.
    var replacedRevision: Int64 = 0
    /// Marks all earlier revisions as compacted, so that watchers must start again.
    var marksCompacted: Bool
    var logger: Logger
    /// Nil: the id follows from the founders, so that each of them can be restored by itself.
    var chosenClusterID: ClusterID?
    /// The private key for an encrypted snapshot.
    var identityPath: String?
    /// Whether a member's whole log is applied. Its last entries may have been acknowledged.
    package var takesUncommitted: Bool = true
    /// For a member's database: its log, if that is not beside it.
    package var sourceLog = ""
    /// Also write `member/snap/db` (`RestoredCheckpoint`).
    package var bboltPurpose: BboltPurpose?
    /// Whether the restore fails if it cannot write that file. Upstream etcd needs the file, but a member of etcd-swift does not.
    package var requiresBbolt: Bool = false
    /// For a trial, on which no member starts.
    var omitsLongRows = false

    package init(
        snapshot: String, name: String, dataDirectory: String, walDirectory: String?, founders: [MemberRecord], token: String,
        skipsHashCheck: Bool, revisionBump: UInt64, marksCompacted: Bool, logger: Logger, chosenClusterID: ClusterID? = nil,
        identityPath: String? = nil
    ) {
        self.snapshot = snapshot
        self.name = name
        self.dataDirectory = dataDirectory
        self.walDirectory = walDirectory
        self.founders = founders
        self.token = token
        self.skipsHashCheck = skipsHashCheck
        self.revisionBump = revisionBump
        self.marksCompacted = marksCompacted
        self.logger = logger
        self.chosenClusterID = chosenClusterID
        self.identityPath = identityPath
    }

    private var log: String { DataPaths(dataDirectory, log: walDirectory).log }
    private var member: String { DataPaths(dataDirectory).member }
    /// Decided once, by `placed`.
    var isInPlace = false
    private var building: String { "\(isInPlace ? member : dataDirectory)/\(DataDirectory.restoring)" }
    private var snap: String { DataPaths(member: isInPlace ? member : building).snap }
    /// Where the log is built. A log inside `member` gets its final name together with everything else.
    private var logWhileBuilding: String {
        let member = PathText.absolute(member) + "/"
        let wanted = PathText.absolute(log)
        return !isInPlace && wanted.hasPrefix(member) ? building + "/" + wanted.dropFirst(member.count) : wanted
    }
    private var isLogApart: Bool { logWhileBuilding == PathText.absolute(log) }
    private var logNote: String { building + "/wal-dir" }

    /// `progress` receives the approximate numbers of bytes done and in total. The caller has to show the user the result.
    @discardableResult
    package func run(_ progress: (_ done: Int, _ total: Int) -> Void) throws(ToolError) -> LogFindings {
        try placed.checkDirectories()
        // The disk that gets the data is more likely to have room for a copy than /tmp is.
        var scratch = PathText.absolute(dataDirectory)
        while scratch != "/", (try? Files.kind(scratch)) != .directory { scratch = Files.directory(of: scratch) }
        let files = try StoredFiles(snapshot: snapshot, log: sourceLog, logFlag: "from-wal-dir", takesUncommitted: takesUncommitted)
        let source = try OpenedDatabase(files, identityPath: identityPath, scratch: scratch)
        try run(from: source, progress)
        return source.findings
    }

    /// For several restores from one source.
    func run(from source: OpenedDatabase, _ progress: (_ done: Int, _ total: Int) -> Void) throws(ToolError) {
        MemoryLimit.fitAllocator()
        do { try placed.build(from: source, progress) } catch { throw ToolError(source.naming(error.description), status: error.status) }
    }

    private var placed: SnapshotRestore {
        var restore = self
        restore.isInPlace = (try? Files.kind(member)) == .directory
        return restore
    }

    private func checkDirectories() throws(ToolError) {
        if !isInPlace || !isLogLeftBehind { try checkEmpty(dataDirectory, "data-dir") }
        if isLogApart, !isLogLeftBehind { try checkEmpty(log, "wal-dir") }
    }

    private func build(from source: OpenedDatabase, _ progress: (_ done: Int, _ total: Int) -> Void) throws(ToolError) {
        // Unpacking may have taken long.
        try checkDirectories()
        let input = try SnapshotInput(source.file.path)
        logger.info("restoring snapshot", fields)
        // Whoever names a directory does not take it for a snapshot.
        let digest = skipsHashCheck || source.files.database != source.files.path ? nil : try DigestCheck(of: input)
        let lock = try begin()
        // Two threads read the file at the same time: one for the digest, one for its content.
        var digestThread = digest.map { digest in HelperThread { digest.run() } }
        let room = (try? Files.freeBytes(building)) ?? .max
        do {
            try clear()
            if isInPlace { try Files.replace(logNote, with: Bytes(logWhileBuilding)) }
            try Files.makeDirectories(snap)
            let (v2, term, members) = try restoreDatabase(source.current(workingIn: building), digest, progress)
            digestThread.take()?.wait()
            if let fault = digest?.fault { throw fault }
            if isLogApart, !isInPlace { try Files.replace(logNote, with: Bytes(logWhileBuilding)) }
            try writeLog(v2, term: term)
            // `etcd-admin` chooses the cluster's ID, and asks the members itself.
            let replaced = chosenClusterID == nil ? SurvivorRestore.replacedCluster(by: founders, from: source.files, members: members) : nil
            try noteAncestors(of: source.file.path, replacing: replaced)
            try complete(lock)
        } catch {
            // The directory was empty or missing before, and stays as it was unless this run has written the log.
            if isLogApart, (try? WALReader.exists(log)) == true { try? Files.removeContents(log) }
            if isInPlace {
                try? Files.removeContents(snap)
                try? Files.removeTree(DataPaths(dataDirectory).siteMemoryFile)
                try? RestoredCheckpoint.removeCompanions(in: DataPaths(dataDirectory))
            }
            try? Files.removeTree(building)
            if case .bolt? = error as? BackendError {} else { digest?.stop() }
            digestThread.take()?.wait()
            // What else is wrong with a damaged file follows from that.
            throw digest?.fault ?? explained(error, room: room, input.bytes)
        }
        do throws(FileError) { try Files.syncDirectory(isInPlace ? member : dataDirectory) } catch { throw ToolError("\(error)") }
        logger.info("restored snapshot", fields)
    }

    /// The member's first start completes the record.
    private func noteAncestors(of file: String, replacing cluster: ClusterID?) throws {
        let note: [UInt8] = try FileDescriptor(file).bytes(BoltDescent.byteCount, at: BoltDescent.offset)
        guard var descent = (BoltDescent.descent(in: note.rawSpan) ?? (cluster == nil ? nil : Descent()))?.child else { return }
        if let cluster { descent.replacedClusters = [cluster.rawValue] }
        try DataDirectory.write(descent, inMember: isInPlace ? member : building)
    }

    private func complete(_ lock: consuming FileDescriptor) throws(FileError) {
        if !isInPlace {
            if isLogApart { try Files.remove(logNote) }
            try Files.remove(lock.path)
            try Files.syncDirectory(building)
        }
        // In place, the directory leaves in one step, so that the note is there as long as the directory is.
        let target: String = isInPlace ? member + "/restored.tmp" : member
        do throws(FileError) { try Files.rename(building, to: target) } catch {
            guard error.mayComeFromOpenFile else { throw error }
            _ = consume lock
            try Files.rename(building, to: target)
        }
        if isInPlace { try Files.removeTree(target) }
    }

    /// The store reports a write without disk space as an input/output error, so this adds how much space there was.
    private func explained(_ error: any Error, room: Int64, _ snapshotBytes: Int) -> ToolError {
        let needed = Int64(snapshotBytes) * (bboltPurpose == nil ? 1 : 2) + Int64(WALLimits().segmentBytes)
        guard room < needed else { return error as? ToolError ?? ToolError("\(error)") }
        let (has, wants) = (GoText.size(UInt64(max(0, room))), GoText.size(UInt64(needed)))
        return ToolError("\(error); the disk of \(dataDirectory) had \(has) free, and about \(wants) are needed")
    }

    /// The lock against a second restore into the same directory, held while the descriptor is open.
    private func begin() throws(ToolError) -> FileDescriptor {
        do throws(FileError) {
            try Files.makeDirectories(building)
            let lock = try FileDescriptor(building + "/lock", [.write, .create])
            if try lock.lockExclusively() { return lock }
        } catch {
            throw ToolError("\(error)")
        }
        throw ToolError("another restore into \(dataDirectory) is in progress; wait until it ends")
    }

    /// Removes what an interrupted restore has left.
    private func clear() throws(FileError) {
        if isLogLeftBehind {
            try Files.removeContents(log)
            if isInPlace {
                try Files.removeContents(snap)
                try RestoredCheckpoint.removeCompanions(in: DataPaths(dataDirectory))
            }
        }
        for name in try Files.list(building) where name != "lock" { try Files.removeTree(building + "/" + name) }
    }

    /// True if an interrupted restore to the same place created the log directory.
    private var isLogLeftBehind: Bool {
        guard isLogApart, let note = try? Files.read(logNote, bytesMax: 1 << 16) else { return false }
        return note.array == Array(logWhileBuilding.utf8)
    }

    private var fields: KeyValuePairs<String, LogValue> {
        [
            "path": .string(snapshot), "wal-dir": .string(log), "data-dir": .string(dataDirectory),
            "snap-dir": .string(DataPaths(dataDirectory).snap),
        ]
    }

    /// Files of an interrupted restore do not count: they may be replaced.
    private func checkEmpty(_ path: String, _ flag: String) throws(ToolError) {
        if (try? holdsNothing(path)) == true { return }
        throw ToolError("\(flag) \"\(path)\" not empty or could not be read")
    }

    /// The directories that a restore would make may be there, as mount points.
    private func holdsNothing(_ path: String) throws(FileError) -> Bool {
        guard try Files.kind(path) != nil else { return true }
        let own = [DataPaths(dataDirectory).snap, log].map { PathText.absolute($0) + "/" }
        for name in try Files.list(path) where name != DataDirectory.restoring && name != Files.lostAndFound {
            let inner = PathText.absolute("\(path)/\(name)")
            // A log that an interrupted restore has written may lie in the data directory.
            if inner == PathText.absolute(log), isLogLeftBehind { continue }
            guard own.contains(where: { $0.hasPrefix(inner + "/") }), try holdsNothing(inner) else { return false }
        }
        return true
    }

    /// Returns the text of the v2 store for the `.snap` file, the snapshot's term, and the members that it had.
    private func restoreDatabase(_ file: String, _ digest: DigestCheck?, _ progress: (Int, Int) -> Void) throws -> (Bytes, Term, [MemberRecord]) {
        let path = DataPaths.database(in: snap)
        let input = try SnapshotInput(file)
        let mapBytes = Engine.mapBytes(forFileOf: input.bytes)
        let source = try PortableSnapshot(input.path, scratch: building)
        defer { withExtendedLifetime(source) {} }
        var work = try BoltImport(source.path, to: path, mapBytes: mapBytes, decodesRows: digest == nil, omitsLongRows: omitsLongRows)
        let total = digest == nil ? input.bytes : 2 * input.bytes
        while try work.step() == .more {
            progress((digest?.bytesRead ?? 0) + min(work.bytesRead, input.bytes), total)
            if let fault = digest?.fault { throw fault }
        }
        var backend = try Backend(try Engine.open(imported: path, mapBytes: mapBytes))
        try SnapshotCheck.checkVersion(of: backend, name: snapshot)
        let writer = backend.makeWriter()
        logger.info("Trimming membership information from the backend...")
        var members: [MemberRecord] = []
        backend.scan(.members) { _, value in
            if let description = try? MemberDescription(json: value) { members.append(MemberRecord(description)) }
            return true
        }
        trim(.members, &backend)
        trim(.membersRemoved, &backend)
        // The alarms stay, as with etcd's tool, so that all members begin alike. The new cluster ends those that have no cause in it.
        var hasAlarms: Bool = false
        backend.scan(.alarm) { _, _ in
            hasAlarms = true
            return false
        }
        if hasAlarms { backend.put(.meta, key: MetaKey.heldAlarms.bytes, value: []) }
        for member in founders {
            backend.put(.members, key: Bytes(member.id.hex).span, value: Bytes(member.json).span)
            logger.info(
                "added member",
                [
                    "cluster-id": .string(clusterID.hex), "local-member-id": "0", "added-peer-id": .string(member.id.hex),
                    "added-peer-peer-urls": .strings(member.peerURLs), "added-peer-is-learner": .bool(false),
                ])
        }
        var v2 = try V2Store(from: backend)
        v2.found(founders)
        v2.storeChanges(in: &backend)
        try bumpRevision(&backend)
        let term: Term = backend.appliedTerm
        backend.setFoundingIndex(LogIndex(UInt64(founders.count)), term: Term(1))
        if let fault = backend.fault { throw fault }
        if let batch = backend.seal() { try writer.commit(batch) }
        try writer.sync()
        if let bboltPurpose {
            try RestoredCheckpoint.write(writer, for: bboltPurpose, isRequired: requiresBbolt, inMember: isInPlace ? member : building)
        }
        var text = ByteBuffer()
        v2.writeSnapshot(withKeys: false, into: &text)
        return (Bytes(text.freeze()), term, members)
    }

    private func trim(_ bucket: Bucket, _ backend: inout Backend) {
        var keys: [[UInt8]] = []
        backend.scan(bucket) { key, _ in
            keys.append(key.array)
            return true
        }
        for key in keys { backend.delete(bucket, key: Bytes(key).span) }
    }

    private func bumpRevision(_ backend: inout Backend) throws(ToolError) {
        guard revisionBump > 0 || marksCompacted else { return }
        guard revisionBump > 0 else { throw ToolError("--mark-compacted required if --bump-revision is set") }
        let (latest, bumped) = try Self.raiseRevision(of: &backend, by: revisionBump, above: replacedRevision, marksCompacted: marksCompacted)
        logger.info(
            "bumping latest revision",
            ["latest-revision": .int(latest), "bump-amount": .uint(revisionBump), "new-latest-revision": .int(bumped)])
        if marksCompacted { logger.info("marking revision compacted", ["revision": .int(bumped)]) }
    }

    /// Adds `bump` to the latest revision, or to `replaced` if that is higher. The caller commits the change.
    package static func raiseRevision(
        of backend: inout Backend, by bump: UInt64 = defaultRevisionBump, above replaced: Int64 = 0, marksCompacted: Bool = true
    ) throws(ToolError) -> (latest: Int64, bumped: Int64) {
        // No row has the revision from which a takeover has gone on.
        let compacted: [UInt8] = backend.value(.meta, key: MetaKey.scheduledCompactRevision.bytes) ?? []
        var latest: Int64 = max(1, compacted.prefix(8).reduce(0) { $0 << 8 | Int64($1) })
        backend.scanOutlines { revision, _, _, _ in
            if revision.main > latest { latest = revision.main }
            return true
        }
        let (bumped, overflow) = max(latest, replaced).addingReportingOverflow(Int64(clamping: bump))
        guard !overflow, bumped < .max else { throw ToolError("--bump-revision \(bump): revision \(latest) plus this is too large") }
        backend.append(Revision(main: bumped, sub: 0), tombstone: false, ByteBuffer().span)
        if marksCompacted { backend.scheduleCompaction(to: bumped) }
        return (latest, bumped)
    }

    private var clusterID: ClusterID { chosenClusterID ?? Identity.cluster(founders: founders.map(\.id)) }

    /// The founding entries, the `.snap` file that covers them, and its record.
    private func writeLog(_ v2: Bytes, term: Term) throws {
        guard let me = founders.first(where: { $0.name == name }), let first = founders.first(where: { !$0.isLearner }) else {
            throw ToolError("couldn't find local name \"\(name)\" in the initial cluster configuration")
        }
        // The same entries as a founding member writes, but with a vote for the member with the lowest id (formats.md §6).
        let log = FoundLog(founders: founders, me: me.id)
        var state = log.state
        state.vote = first.id
        let snapshot = RaftSnapshot(
            index: state.commit, term: state.term,
            configuration: ConfState(
                voters: founders.filter { !$0.isLearner }.map(\.id), learners: founders.filter(\.isLearner).map(\.id)),
            data: v2)
        // Clients such as Patroni refuse a term that falls under one cluster id. The first election reaches the snapshot's, and a bump covers later ones.
        state.term = Term(min(max(term.rawValue, 2), 1 << 60) - 1 + min(revisionBump, 10_000))
        try SnapFiles(snap).save(snapshot)
        var wal = try WALWriter.create(
            logWhileBuilding, metadata: WALMetadata(memberID: me.id, clusterID: clusterID), entries: log.entries,
            state: state)
        try wal.save(snapshot.record)
    }
}
