import CommandLine
import DataFiles
import EtcdBase
import EtcdSystem
import EtcdWire
import Glibc
import Histories
import Joining
import MVCC
import MemberFlags
import Membership
import Replica
import Service
import Startup
import StateMachine
import Storage

/// What a start has found or made on disk, ready to run.
package struct Bootstrapped {
    package let directory: DataDirectory
    package let memberID: MemberID
    package let clusterID: ClusterID
    /// Nil: it is learnt from the leader.
    package let origin: Origin?
    /// Taken by the threads that own them.
    package let parts: ThreadParts
}

/// Takes the actions of `StartRule`, which lead from a data directory to a replica. A new member writes its founding entries. An old one reads its
/// log, its newest `.snap` file and its database, and refuses to start when these contradict each other (ARCHITECTURE §6).
package struct Bootstrap {
    let start: MemberStart
    let peers: HTTPRemotePeers
    let probe: StartProbe
    var replicaConfiguration: ReplicaConfiguration
    /// `--force-new-cluster` takes effect.
    var forces: Bool = false
    /// It takes effect on a copy of a member's data directory.
    var forcesCopy: Bool = false
    /// `--keep-bbolt`, or what `decidingOnBbolt` has chosen without that flag.
    var keepsBbolt: Bool = false

    var flags: EtcdConfiguration { start.flags }
    var logger: Logger { start.logger }

    package init(_ start: MemberStart, replicaConfiguration: ReplicaConfiguration, probe: StartProbe) throws {
        (self.start, self.replicaConfiguration, self.probe, peers) = (start, replicaConfiguration, probe, try start.peers)
    }

    package func run() throws(StartError) -> Bootstrapped {
        var bootstrap = self
        if let database = upstreamDatabase() {
            try refuseImportBesideOlderPeers(of: database)
            bootstrap.replicaConfiguration.isFirstImport = true
        }
        do { return try bootstrap.takeActions(in: open()) } catch { throw RecoveryAdvice(flags: flags).completing(StartError(error)) }
    }

    private mutating func takeActions(in directory: DataDirectory) throws -> Bootstrapped {
        let memory = try siteMemory(directory)
        (start.facts.isLocked, start.facts.isRejoining) = (true, memory.rejoinSeconds != 0)
        if !start.facts.isRejoining { try applyImageDefaultForBbolt(directory) }
        while true {
            switch try start.next() {
            case .lock: preconditionFailure("the directory is locked")
            case .putAside: try putWipedDatabaseAside(directory)
            case .checkForce: start.facts.mayForce = try checkForce(memory, directory)
            case .found(let cluster): return try decidingOnBbolt(directory).found(cluster, directory)
            case .join(let place): return try decidingOnBbolt(directory).join(as: place, directory)
            case .rejoin: return try rejoin(memory, directory)
            case .resume:
                try noteAbsenceOfFlag(memory, directory)
                return try restart(directory)
            case .force:
                forces = true
                return try restart(directory)
            }
        }
    }

    private func open() throws -> DataDirectory {
        var directory = try DataDirectory.open(flags.dataDirectory, log: flags.walDirectory, besides: flags.log.outputs + [flags.auditLog ?? ""])
        warnOfOpenPermissions(directory)
        if let name = directory.otherFile {
            logger.warn("the data directory holds other files and no member yet", ["data-dir": .string(directory.path), "file": .string(name)])
        }
        warnOfNetworkFileSystems(directory)
        warnOfUnusedVolumes(directory)
        if try directory.hasRestoreInPlaceOfEarlierLog() {
            logger.warn("the files of a restore have replaced this member's earlier log and database", ["data-dir": .string(directory.path)])
            try directory.forgetEarlierLog()
        }
        return directory
    }

    /// The data may hold passwords and tokens of everything that uses the cluster. This is a warning only, since a volume's
    /// permissions may be set from outside, as Kubernetes does.
    private func warnOfOpenPermissions(_ directory: DataDirectory) {
        let open = directory.openToOthers
        guard !open.isEmpty else { return }
        let isLogOpen: Bool = open.contains { !($0 + "/").hasPrefix(directory.path + "/") }
        let roots: String = ([directory.path] + (isLogOpen ? [directory.log] : [])).map(RecoveryAdvice.word).joined(separator: " ")
        logger.warn(
            "other users of this machine may read the member's data: its directories should have mode 0700, its files 0600",
            ["open": .strings(Array(open.prefix(5))), "count": .int(open.count), "run": .string("chmod -R go-rwx \(roots)")])
    }

    /// One warning for each kind. A log that is not there yet will be on the file system of the directory above it.
    private func warnOfNetworkFileSystems(_ directory: DataDirectory) {
        var kinds: Set<String> = []
        for path in [directory.snap, Files.stamp(directory.log) == nil ? Files.directory(of: directory.log) : directory.log] {
            guard let kind = Files.networkFileSystem(of: path), kinds.insert(kind).inserted else { continue }
            logger.warn(
                "the member's data is on a network file system, whose syncs and locks may be slow or unreliable; use a local disk or a block device",
                ["path": .string(path), "file-system": .string(kind)])
        }
    }

    /// A container without any volume is meant to be temporary, and gets no warning.
    private func warnOfUnusedVolumes(_ directory: DataDirectory) {
        let isMainProcess: Bool = getpid() == 1 || getppid() == 1
        guard isMainProcess, ProcessManager.current == .container else { return }
        let volumes: [String] = ContainerVolumes().unused(byExisting: directory.path).filter { (try? Files.kind($0)) == .directory }
        guard !volumes.isEmpty else { return }
        logger.warn(
            "the data directory is not on a mounted volume, so its data is lost when this container is replaced. Mount the volume there, or set "
                + "--data-dir", ["data-dir": .string(directory.path), "volumes": .strings(volumes)])
    }

    // MARK: A new member

    private func putWipedDatabaseAside(_ directory: DataDirectory) throws {
        let aside = try Files.unusedName(directory.database + ".before-wipe")
        try Files.rename(directory.database, to: aside)
        try Files.syncDirectory(directory.snap)
        logger.warn("this member was wiped, and starts without data. Its earlier database is kept until you remove it", ["kept": .string(aside)])
        try applyImageDefaultForBbolt(directory)
    }

    private func found(_ cluster: InitialCluster, _ directory: DataDirectory) throws -> Bootstrapped {
        var directory = directory
        let log = cluster.log
        let wal = try beginLog(log, in: &directory, saying: "starting local member")
        let engine = try openEngine(directory)
        return try assemble(directory, log, wal, engine, try newOrigin(of: Backend(engine), isRewound: false, directory))
    }

    /// A new member of a running cluster: its log is empty, all of it comes from the leader.
    private func join(as place: JoinPlace, _ directory: DataDirectory) throws -> Bootstrapped {
        try inheritRollback(from: place.members, directory)
        var directory = directory
        let log = FoundLog(memberID: place.me.id, clusterID: place.clusterID, remotes: place.members)
        let wal = try beginLog(log, in: &directory, saying: "joining cluster")
        return try assemble(directory, log, wal, openEngine(directory), nil)
    }

    private func beginLog(_ log: FoundLog, in directory: inout DataDirectory, saying message: String) throws -> WALWriter {
        try directory.removeSiteMemory()
        try directory.forgetEarlierLog()
        let wal = try WALWriter.create(
            directory.log, metadata: WALMetadata(memberID: log.memberID, clusterID: log.clusterID), entries: log.entries, state: log.state,
            unsafeNoSync: flags.unsafeNoFsync)
        logger.info(message, ["local-member-id": .string(log.memberID.hex), "cluster-id": .string(log.clusterID.hex), "name": .string(flags.name)])
        return wal
    }

    // MARK: An old member

    private func restart(_ directory: DataDirectory) throws -> Bootstrapped {
        guard Files.isWritable(directory.log) else {
            throw StartError("\(DataDirectoryError.notWritable(directory.log))")
        }
        if flags.discovery != nil, flags.settings?.text("discovery-srv").isEmpty == true {
            logger.info("the discovery token is ignored, since this member has data", ["wal-dir": .string(directory.log)])
        }
        try refuseCopiedSnapshot(directory)
        return try withCurrentDatabase(directory) { try $0.recover(directory) }
    }

    private func recover(_ directory: DataDirectory) throws -> Bootstrapped {
        do {
            guard directory.hasDatabase else { throw LostDatabase(reason: "there is none") }
            try alignLog(directory)
            return try resume(directory)
        } catch {
            guard let lost = LostDatabase(error) else { throw error }
            return try replace(lost, directory)
        }
    }

    func readLog(_ directory: DataDirectory, use: WALReader.Use = .append) throws(WALFileError) -> WALReader.Recovered {
        let logger = logger
        let acceptsLoss: Bool = forces || SyncedEnd.isCopy(in: directory.log)
        return try WALReader.recover(directory.log, snapshots: directory.snapshots, use: use, acceptsLoss: acceptsLoss) { notice in
            logger.warn("write-ahead log", ["notice": .string(notice)])
        }
    }

    /// Goes on from the log and the database.
    func resume(_ directory: DataDirectory) throws -> Bootstrapped {
        let recovered = try readLog(directory, use: .trial)
        var found = FoundLog(recovered)
        let (engine, checked) = try checkedDatabase(for: found, hasAllChanges: recovered.log.hasAllChanges, directory)
        try refuseLoneRestore(found, origin: checked, directory)
        var origin = checked
        try directory.snapshots.remove(recovered.unconfirmed)
        var wal = try WALWriter(recovered, unsafeNoSync: flags.unsafeNoFsync)
        let hasReceivedNothing: Bool = found.entries.isEmpty && found.base.index == .zero
        if hasReceivedNothing, !forces { found.remotes = try listedMembers(of: found.clusterID) }
        if forces {
            let database = try Backend(engine)
            try found.checkCovers(databaseAt: database.appliedIndex, .init(database: directory.snap, log: directory.log))
            origin = try force(&found, &wal, database, after: origin, directory)
        }
        logger.info(
            "restarting local member",
            [
                "local-member-id": .string(found.memberID.hex), "cluster-id": .string(found.clusterID.hex),
                "commit-index": .uint(found.state.commit.rawValue), "entries": .int(Int64(found.entries.count)),
            ])
        return try assemble(directory, found, wal, engine, origin)
    }

    /// Asks for the members again, because the log of a member that has only begun to join names none. Without them it would dial nobody, and
    /// never learn that it is rejected, as it is after the loss of its data. If nobody answers, the leader may still dial this member.
    private func listedMembers(of clusterID: ClusterID) throws(StartError) -> [MemberRecord] {
        let urls: [String] = flags.initialCluster.filter { $0.name != flags.name }.flatMap(\.peerURLs).map(\.text)
        do throws(StartError) {
            let cluster: RemoteCluster = try RemoteCluster.fetch(from: urls, through: peers, timeout: flags.peerDialTimeout, logger: nil)
            return cluster.id == clusterID ? cluster.members : []
        } catch {
            guard flags.joinsWhenAdded else { return [] }
            throw StartError("this member has received no data yet, and cannot join: \(error.description)")
        }
    }

    // MARK: Both

    /// Opens the database. In a Go member's directory, imports its database first.
    func openEngine(_ directory: DataDirectory) throws(BackendError) -> Engine {
        let path = directory.database
        let mapBytes = Self.mapBytes(flags)
        do throws(BackendError) {
            return try Engine.open(path: path, mapBytes: mapBytes, closingBy: SpaceReturn.close, receiver: IndexLoader.seeded) { percent in
                logger.info("adding checksums to the database of an earlier release", ["path": .string(path), "done": .string("\(percent) %")])
            }
        } catch .foreignBoltDatabase(let bolt) {
            if directory.checkpointMark != nil {
                logger.warn("the database is rebuilt from the bbolt checkpoint, which has no checksums", ["from": .string(bolt)])
            }
            var work = try BoltImport(bolt, to: path, mapBytes: mapBytes, isGoMembers: true)
            while try work.step() == .more {}
            logger.info("imported the database of a Go etcd member", ["from": .string(bolt), "to": .string(path), "entries": .int(work.entries)])
        }
        return try Engine.open(path: path, mapBytes: mapBytes, closingBy: SpaceReturn.close, receiver: IndexLoader.seeded)
    }

    /// A `.snap` file newer than the database came from the leader with a database of its own, whose import was interrupted.
    func upToDate(_ engine: Engine, _ directory: DataDirectory, _ found: FoundLog) throws -> Engine {
        let applied = try engine.appliedIndex()
        let index = found.base.index
        let received = ReceivedDatabase.path(in: directory.snap, index: index)
        guard found.awaitsInstallation(databaseAt: applied), let snapshot = found.snapshot, try Files.kind(received) != nil else {
            // The log does not refer to any that is left, for example because the process ended before it had taken the snapshot.
            for name in try directory.snapshots.removeReceived() { logger.info("removed a database that was not installed", ["name": .string(name)]) }
            return engine
        }
        logger.info(
            "importing the database of the leader's snapshot",
            ["snapshot-index": .uint(index.rawValue), "consistent-index": .uint(applied.rawValue), "path": .string(received)])
        var install = try DatabaseInstall(received, of: snapshot.record, directory: directory.snap, mapBytes: Self.mapBytes(flags))
        while true {
            if let engine = try install.step() {
                ReceivedDatabase.remove(received, logger)
                return engine
            }
        }
    }

    /// Address space with which a database is opened: its file may grow to twice the quota. The background thread enlarges the map when it is needed, which
    /// holds up the replica for a moment. Under a limit there has to be room for three: that in use, one from the leader, and its copy.
    package static func mapBytes(_ flags: EtcdConfiguration, addressSpace: Int? = MemoryLimit.addressSpace) -> Int {
        let bytes = Int(min(flags.backendQuota ?? .max, 32 << 30)) * 2 + 64 << 20
        return min(bytes, (addressSpace ?? .max) / 8)
    }

    func assemble(
        _ directory: DataDirectory, _ found: FoundLog, _ wal: consuming WALWriter, _ engine: Engine,
        _ origin: Origin?
    ) throws -> Bootstrapped {
        var configuration = replicaConfiguration
        configuration.origin = origin
        configuration.mayBeClaimed = !(flags.advertisePeerURLs + flags.listenPeerURLs).allSatisfy(\.isLocal)
        configuration.directory = directory.incarnation
        // A member that joins goes through the members of the past.
        if !found.remotes.isEmpty { configuration.statedMembership = nil }
        configuration.siteMemory = try siteMemory(directory)
        configuration.takesOverFromEtcd = try Files.kind(directory.goDatabase) == .file && directory.checkpointMark == nil
        try configureBbolt(&configuration, directory, engine)
        let recovered = try Replica.recover(
            configuration, from: found, engine: engine,
            places: .init(database: directory.snap, log: directory.log), wallMilliseconds: Clock.wallNanoseconds / 1_000_000,
            random: RandomSource(seed: Entropy.number()), now: Clock.now)
        let bbolt: KeptBbolt? = try keepOrDropBbolt(directory, recovered.writer)
        do throws(FileError) {
            try wal.keepSyncedEnd()
            try directory.storeIncarnationBesideLog()
        } catch {
            // A member must start on a full disk, and on a file system that cannot map files.
            guard error.code != EIO else { throw error }
            logger.warn(
                "failed to record the end of the log; if the last second of the log is lost, the next start may not detect it",
                ["error": .error(error)])
        }
        let writer = recovered.writer
        let parts: ThreadParts = ThreadParts(replica: recovered.takeReplica(), wal: wal, walDirectory: directory.log, writer: writer)
        parts.bbolt = bbolt
        return Bootstrapped(directory: directory, memberID: found.memberID, clusterID: found.clusterID, origin: origin, parts: parts)
    }
}
