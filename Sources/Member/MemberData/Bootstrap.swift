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

/// From a data directory to a replica: a new member writes its founding entries; an old one reads its log, its newest
/// `.snap` file and its database, and refuses to start when these contradict each other (ARCHITECTURE §6).
package struct Bootstrap<Peers: RemotePeers> {
    var flags: EtcdConfiguration
    let peers: Peers
    var replicaConfiguration: ReplicaConfiguration
    let logger: Logger
    /// Without it, a forced start is questioned only after it has taken effect, and a founder does not wait for the others.
    var probe: StartProbe?
    var pod: PodLink?
    /// `--force-new-cluster` takes effect on a copy of a member's data directory.
    var forcesCopy: Bool = false

    package init(
        flags: EtcdConfiguration, peers: Peers, replicaConfiguration: ReplicaConfiguration, logger: Logger, probe: StartProbe? = nil,
        pod: PodLink? = nil
    ) {
        self.flags = flags
        self.peers = peers
        self.replicaConfiguration = replicaConfiguration
        self.logger = logger
        self.probe = probe
        self.pod = pod
    }

    package func run(now: Instant) throws(StartError) -> Bootstrapped {
        var start = self
        if let database = upstreamDatabase() {
            try refuseImportBesideOlderPeers(of: database)
            start.replicaConfiguration.isFirstImport = true
        }
        do throws(StartError) { return try start.open(now: now) } catch { throw RecoveryAdvice(flags: flags).completing(error) }
    }

    private func open(now: Instant) throws(StartError) -> Bootstrapped {
        var directory: DataDirectory
        let besides = flags.log.outputs + [flags.auditLog ?? ""]
        do throws(DataDirectoryError) { directory = try .open(flags.dataDirectory, log: flags.walDirectory, besides: besides) } catch {
            throw StartError("\(error)")
        }
        warnOfOpenPermissions(directory)
        if let name = directory.otherFile {
            logger.warn("the data directory holds other files and no member yet", ["data-dir": .string(directory.path), "file": .string(name)])
        }
        warnOfNetworkFileSystems(directory)
        warnOfUnusedVolumes(directory)
        let walDirectory = flags.walDirectory ?? directory.log
        do {
            if try directory.hasRestoreInPlaceOfEarlierLog() {
                logger.warn("the files of a restore have replaced this member's earlier log and database", ["data-dir": .string(directory.path)])
                try directory.forgetEarlierLog()
            }
            let memory: Sitepb.Memory = try siteMemory(directory)
            if memory.rejoinSeconds != 0 { return try rejoin(memory, directory, walDirectory, now: now) }
            let hasLog: Bool = try WALReader.exists(walDirectory)
            if !hasLog { try putAsideDatabaseIfWiped(directory) }
            try applyImageDefaultForBbolt(directory, hasLog: hasLog)
            if hasLog {
                return try questioningForce(memory, directory, walDirectory).restart(directory, walDirectory, now: now)
            }
            return try decidingOnBbolt(directory).begin(directory, walDirectory, now: now)
        } catch let error as StartError {
            throw error
        } catch let error as DiscoveryError {
            var late = StartError(error.description)
            late.peerURLs = error.founders.flatMap(\.peerURLs)
            throw late
        } catch {
            throw StartError("\(error)")
        }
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

    private func begin(_ directory: DataDirectory, _ walDirectory: String, now: Instant) throws -> Bootstrapped {
        var directory: DataDirectory = directory
        for name in ["lmdb", "db"] where try Files.kind("\(directory.snap)/\(name)") != nil {
            throw StartError(
                "there is a database \(directory.snap)/\(name), but no log in \(walDirectory): the log was lost or moved, and nothing was changed. "
                    + "If you meant to wipe this member, remove that file too. "
                    + "Check --wal-dir, or put the log back. Without it, etcdutl snapshot restore --skip-hash-check makes a new cluster of that "
                    + "database. \(Advice.replaceMember)")
        }
        // Whoever forces a cluster has data, and has named the wrong directory: an empty cluster would take the place of theirs.
        guard !flags.forceNewCluster else {
            throw StartError(
                "--force-new-cluster: --data-dir \(directory.path) holds no data to make a cluster of; check the path, or leave the flag out")
        }
        guard !flags.awaitsSetup else { throw StartError("\(directory.path) has lost its log while this member started") }
        try directory.removeSiteMemory()
        if case .cluster(let running) = flags.discovery { return try enter(running, directory, walDirectory, now: now) }
        if flags.discovery != nil {
            var known = self
            let urls = flags.advertisePeerURLs.map(\.text)
            let search = FounderSearch(
                flags: flags, id: { Identity.member(peerURLs: urls, token: $0).hex }, objection: objectionToRecords, logger: logger)
            known.flags = try search.run()
            return try known.begin(directory, walDirectory, now: now)
        }
        if flags.initialClusterState == .existing { return try join(directory, walDirectory, now: now) }
        do throws(UsageError) { try flags.checkBootstrap() } catch { throw StartError(error.message) }
        let cluster = try InitialCluster(flags)
        let wait: FoundersWait? = probe.map { FoundersWait(cluster: cluster, probe: $0, timeout: max(.seconds(2), flags.peerDialTimeout)) }
        for reason in try refuseSecondBootstrap(of: cluster, by: wait?.answers() ?? presentAnswers(of: cluster)) {
            logger.warn(
                "an address of --initial-cluster belongs to another cluster; this member starts, and tries to reach it until it belongs to the "
                    + "new one", ["reason": .string(reason)])
        }
        let log = cluster.log
        try directory.forgetEarlierLog()
        let wal = try WALWriter.create(
            walDirectory, metadata: WALMetadata(memberID: cluster.me.id, clusterID: cluster.id), entries: log.entries, state: log.state,
            unsafeNoSync: flags.unsafeNoFsync)
        logger.info(
            "starting local member",
            ["local-member-id": .string(cluster.me.id.hex), "cluster-id": .string(cluster.id.hex), "name": .string(flags.name)])
        let engine = try openEngine(directory)
        return try assemble(directory, walDirectory, log, wal, engine, try newOrigin(of: Backend(engine), isRewound: false, directory), now: now)
    }

    /// A founder that answers for another cluster has seen other records, perhaps before all were there: two clusters would come to work.
    func objectionToRecords(_ found: EtcdConfiguration) -> String? {
        guard found.initialClusterState == .new else { return nil }
        // What is refused is refused again, for good, when the search is over.
        guard let cluster = try? InitialCluster(found) else { return nil }
        return (try? refuseSecondBootstrap(of: cluster, by: presentAnswers(of: cluster)))?.first
    }

    /// Asks each of the other founders once.
    private func presentAnswers(of cluster: InitialCluster) -> [FoundingCheck.Answer] {
        cluster.otherURLs.compactMap { url in
            guard case .success(let running) = RemoteCluster.ask(url, peers, .seconds(1)) else { return nil }
            // A founder of the same cluster that has only just started does not know any member yet.
            guard !running.members.isEmpty || running.id != cluster.id else { return nil }
            return FoundingCheck.Answer(url: url, clusterID: running.id, members: running.members)
        }
    }

    /// Runs before anything is written: a founder that lost its data has forgotten its votes and what it acknowledged.
    /// Returns a text about each address that belongs to another cluster.
    private func refuseSecondBootstrap(of cluster: InitialCluster, by answers: [FoundingCheck.Answer]) throws(StartError) -> [String] {
        var others: [String] = []
        for answer in answers {
            switch FoundingCheck.judge(
                me: cluster.me, cluster: cluster.id, dataDirectory: flags.dataDirectory, waitsForAddition: flags.joinsWhenAdded, answer)
            {
            case .sameFounding: break
            case .otherCluster(let text): others.append(text)
            case .refusal(let text): throw StartError(RemoteCluster.twin(at: cluster.me.peerURLs, peers) ?? text)
            }
        }
        return others
    }

    /// A new member of a running cluster: its log is empty, all of it comes from the leader.
    private func join(_ directory: DataDirectory, _ walDirectory: String, now: Instant) throws -> Bootstrapped {
        do throws(UsageError) { try flags.checkJoin() } catch { throw StartError(error.message) }
        let decision = JoinDecision(
            flags: flags, peers: peers, comparison: .asking(limit: .seconds(30)), version: replicaConfiguration.version, logger: logger)
        return try join(as: decision.place(in: InitialCluster(flags)), directory, walDirectory, now: now)
    }

    /// A member that nobody has announced.
    private func enter(
        _ running: EtcdConfiguration.RunningCluster, _ directory: DataDirectory, _ walDirectory: String, now: Instant
    ) throws -> Bootstrapped {
        var announcement = SelfAnnouncement(flags: flags, cluster: running, peers: peers, version: replicaConfiguration.version, logger: logger) {
            urls throws(DiscoveryError) in try MembershipClient(urls, flags, running)
        }
        switch try announcement.run(in: pod) {
        case .member(let place): return try join(as: place, directory, walDirectory, now: Clock.now)
        case .founder(let founding):
            var founder = self
            founder.flags = founding
            return try founder.begin(directory, walDirectory, now: Clock.now)
        }
    }

    private func join(
        as place: JoinDecision<Peers>.Place, _ directory: DataDirectory, _ walDirectory: String, now: Instant
    ) throws -> Bootstrapped {
        try inheritRollback(from: place.members, directory)
        var directory: DataDirectory = directory
        try directory.forgetEarlierLog()
        let wal = try WALWriter.create(
            walDirectory, metadata: WALMetadata(memberID: place.me.id, clusterID: place.clusterID), unsafeNoSync: flags.unsafeNoFsync)
        logger.info(
            "joining cluster",
            ["local-member-id": .string(place.me.id.hex), "cluster-id": .string(place.clusterID.hex), "name": .string(flags.name)])
        let log = FoundLog(
            memberID: place.me.id, clusterID: place.clusterID, remotes: place.members)
        return try assemble(directory, walDirectory, log, wal, openEngine(directory), nil, now: now)
    }

    // MARK: An old member

    private func restart(_ directory: DataDirectory, _ walDirectory: String, now: Instant) throws -> Bootstrapped {
        guard Files.isWritable(walDirectory) else {
            throw StartError("\(DataDirectoryError.notWritable(walDirectory))")
        }
        if flags.discovery != nil, flags.settings?.text("discovery-srv").isEmpty == true {
            logger.info("the discovery token is ignored, since this member has data", ["wal-dir": .string(walDirectory)])
        }
        try refuseCopiedSnapshot(directory)
        return try withCurrentDatabase(directory) { try $0.recover(directory, walDirectory, now: now) }
    }

    private func recover(_ directory: DataDirectory, _ walDirectory: String, now: Instant) throws -> Bootstrapped {
        do {
            guard directory.hasDatabase else { throw LostDatabase(reason: "there is none") }
            try alignLog(directory, walDirectory)
            return try resume(directory, walDirectory, now: now)
        } catch {
            guard let lost = LostDatabase(error) else { throw error }
            return try replace(lost, directory, walDirectory, now: now)
        }
    }

    func readLog(_ walDirectory: String, _ directory: DataDirectory, use: WALReader.Use = .append) throws(WALFileError) -> WALReader.Recovered {
        let logger = logger
        let acceptsLoss: Bool = flags.forceNewCluster || SyncedEnd.isCopy(in: walDirectory)
        return try WALReader.recover(walDirectory, snapshots: directory.snapshots, use: use, acceptsLoss: acceptsLoss) { notice in
            logger.warn("write-ahead log", ["notice": .string(notice)])
        }
    }

    /// Goes on from the log and the database.
    func resume(_ directory: DataDirectory, _ walDirectory: String, now: Instant) throws -> Bootstrapped {
        let recovered = try readLog(walDirectory, directory, use: .trial)
        var found = FoundLog(recovered)
        let (engine, checked) = try checkedDatabase(for: found, hasAllChanges: recovered.log.hasAllChanges, directory, walDirectory)
        try refuseLoneRestore(found, origin: checked, directory)
        var origin = checked
        try directory.snapshots.remove(recovered.unconfirmed)
        var wal = try WALWriter(recovered, unsafeNoSync: flags.unsafeNoFsync)
        let hasReceivedNothing: Bool = found.entries.isEmpty && found.base.index == .zero
        if hasReceivedNothing, !flags.forceNewCluster { found.remotes = try listedMembers(of: found.clusterID) }
        if flags.forceNewCluster {
            let database = try Backend(engine)
            try found.checkCovers(databaseAt: database.appliedIndex, .init(database: directory.snap, log: walDirectory))
            origin = try force(&found, &wal, database, after: origin, directory)
        }
        logger.info(
            "restarting local member",
            [
                "local-member-id": .string(found.memberID.hex), "cluster-id": .string(found.clusterID.hex),
                "commit-index": .uint(found.state.commit.rawValue), "entries": .int(Int64(found.entries.count)),
            ])
        return try assemble(directory, walDirectory, found, wal, engine, origin, now: now)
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
        _ directory: DataDirectory, _ walDirectory: String, _ found: FoundLog, _ wal: consuming WALWriter, _ engine: Engine,
        _ origin: Origin?, now: Instant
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
            places: .init(database: directory.snap, log: walDirectory), wallMilliseconds: Clock.wallNanoseconds / 1_000_000,
            random: RandomSource(seed: Entropy.number()), now: now)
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
        let parts: ThreadParts = ThreadParts(replica: recovered.takeReplica(), wal: wal, walDirectory: walDirectory, writer: writer)
        parts.bbolt = bbolt
        return Bootstrapped(directory: directory, memberID: found.memberID, clusterID: found.clusterID, origin: origin, parts: parts)
    }
}
