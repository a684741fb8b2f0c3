import CommandLine
import DataFiles
import EtcdBase
import EtcdSystem
import Joining
import MemberFlags
import Membership
import Replica
import Safeguards
import Service
import Storage

/// What a start does with `member/snap/db`.
extension Bootstrap {
    /// The compat image keeps the file in a new or restored directory. The purpose is stored immediately, in case this start fails.
    func applyImageDefaultForBbolt(_ directory: DataDirectory) throws {
        guard flags.isInCompatImage, flags.keepsBbolt == nil, Files.stamp(directory.keepBboltFile) == nil else { return }
        guard try directory.paths.contents().hasLog ? directory.isFirstUse : !directory.hasDatabase else { return }
        let isFromUpstream: Bool = Files.stamp(directory.goDatabase) != nil && directory.checkpointMark == nil
        try directory.store(isFromUpstream ? .rollback : .fileOnly)
    }

    /// A cluster below version 3.6 has upstream members, or is held there for a rollback. Replacing its members one by one must not raise the version.
    func inheritRollback(from members: [MemberRecord], _ directory: DataDirectory) throws(FileError) {
        guard keepsFileOnly(directory) else { return }
        for url in members.filter(\.isStarted).flatMap(\.peerURLs) {
            guard let answer = try? peers.get("/version", at: url, timeout: flags.peerDialTimeout).get(),
                let text = try? RemoteVersion(json: answer.body.span).cluster, let version = Version(text)
            else { continue }
            let isHeldBack: Bool = version >= Version(3, 4) && version < Version(3, 6)
            if isHeldBack { try directory.store(.rollback) }
            return
        }
    }

    private func keepsFileOnly(_ directory: DataDirectory) -> Bool {
        flags.settings?.isSet("keep-bbolt") != true && directory.bboltPurpose == .fileOnly
    }

    /// Without the flag, `--keep-bbolt` stays as it was, and an import turns it on.
    func decidingOnBbolt(_ directory: DataDirectory, isFirstImport: Bool = false) -> Bootstrap {
        // Whoever has held the version for a migration finishes that by removing the setting.
        let isFinished: Bool = flags.maxClusterVersion == nil && directory.bboltPurpose == .heldVersion
        let wasOn: Bool = directory.checkpointMark != nil || Files.stamp(directory.keepBboltFile) != nil
        var decided: Bootstrap = self
        decided.keepsBbolt = flags.keepsBbolt ?? (isFirstImport || wasOn && !isFinished)
        return decided
    }

    /// Runs `start` with `--keep-bbolt` decided, and without our database if the bbolt file has the data. After a refusal that database is back.
    func withCurrentDatabase(_ directory: DataDirectory, _ start: (Bootstrap) throws -> Bootstrapped) throws -> Bootstrapped {
        let imports: Bool = directory.currentDatabase == directory.goDatabase
        let (stored, outdated): (UInt64?, String) = (directory.checkpointMark, directory.database + ".outdated")
        let decided: Bootstrap = decidingOnBbolt(directory, isFirstImport: imports && stored == nil)
        if imports, Files.stamp(directory.database) != nil {
            // Upstream etcd does not keep it, and its files may have been put back over ours.
            if stored == nil { try SyncedEnd.remove(in: directory.log) }
            try Files.rename(directory.database, to: outdated)
        } else if !imports, stored != directory.incarnation, decided.keepsBbolt {
            try putGoDatabaseAside(directory)
        }
        do {
            let started: Bootstrapped = try start(decided)
            try? Files.removeLarge(outdated)
            return started
        } catch {
            if imports { try? Files.rename(outdated, to: directory.database) }
            throw error
        }
    }

    func configureBbolt(_ configuration: inout ReplicaConfiguration, _ directory: DataDirectory, _ engine: Engine) throws {
        guard keepsBbolt else { return }
        configuration.ownV2SnapshotBytesMax = .max
        configuration.bbolt = keepsFileOnly(directory) ? .fileOnly : .kept
        if configuration.bbolt == .kept { try prepareForRollback(&configuration, engine) }
    }

    /// Keeps the log and the `.snap` files usable for the release that the cluster is at.
    private func prepareForRollback(_ configuration: inout ReplicaConfiguration, _ engine: Engine) throws {
        if !configuration.site.isEmpty { logger.warn("with --site, a rollback to upstream etcd is possible only after the standbys are removed") }
        let database: Backend = try Backend(engine)
        let stored: Version = max((try? Membership(clusterID: .zero, from: database))?.version?.minorRelease ?? Version(3, 5), Version(3, 5))
        guard configuration.maxClusterVersion == nil else { return }
        guard flags.maxLearners <= 1 || stored > Version(3, 5) else {
            return logger.warn(
                "--max-learners needs cluster version 3.6, so the cluster may be upgraded to that version. A rollback to upstream etcd 3.5 is then "
                    + "no longer possible")
        }
        configuration.maxClusterVersion = min(stored, ClusterVersions.newestJoined(by: configuration.version))
    }

    /// Once the member has recovered.
    func keepOrDropBbolt(_ directory: DataDirectory, _ store: BackendWriter) throws -> KeptBbolt? {
        guard keepsBbolt else {
            if directory.checkpointMark != nil {
                try Files.removeLarge(directory.goDatabase)
                try Files.syncDirectory(directory.snap)
                logger.warn(
                    "--keep-bbolt is off now, so member/snap/db was removed"
                        + (directory.bboltPurpose == .fileOnly ? "" : ". A rollback to upstream etcd needs etcdutl migrate"))
            }
            try putGoDatabaseAside(directory)
            try Files.removeTree(directory.keepBboltFile)
            return nil
        }
        let isForRollback: Bool = !keepsFileOnly(directory)
        if isForRollback {
            try directory.store(flags.maxClusterVersion == nil ? .rollback : .heldVersion)
            logger.info("keeping member/snap/db and the cluster's version, so that upstream etcd can start here; --keep-bbolt=false ends that")
        } else {
            logger.info("keeping member/snap/db for scripts that look for it")
        }
        let kept: KeptBbolt = KeptBbolt(
            in: directory.snap, mark: directory.incarnation, quotaBytes: flags.backendQuota, isForRollback: isForRollback, logger: logger)
        try kept.follow(store)
        return kept
    }

    // MARK: A file under the name of etcd's database

    /// Whoever copies a snapshot there wants its data, and would get those of the member's own database.
    func refuseCopiedSnapshot(_ directory: DataDirectory) throws(StartError) {
        guard let bytes = Files.stamp(directory.goDatabase)?.bytes, bytes % 512 == SHA256.byteCount, Files.stamp(directory.database) != nil else {
            return
        }
        throw StartError(
            "\(directory.goDatabase) is a snapshot, and this member has a database of its own beside it. To go back to that snapshot, use etcdutl "
                + "snapshot restore with a new --data-dir. To continue with the member's data, move the snapshot away; nothing was changed")
    }

    /// Once the member has started on its own database, the Go member's is outdated.
    func putGoDatabaseAside(_ directory: DataDirectory) throws(FileError) {
        guard try Files.kind(directory.goDatabase) == .file else { return }
        let aside = try Files.unusedName(directory.formerGoDatabase)
        try Files.rename(directory.goDatabase, to: aside)
        try Files.syncDirectory(directory.snap)
        logger.warn(
            "member/snap/db is not used, and was renamed so that it is not mistaken for the current data. Back up with etcdctl snapshot save; a "
                + "rollback to upstream etcd needs etcdutl migrate", ["renamed-to": .string(aside), "database": .string(directory.database)])
    }
}

extension DataDirectory {
    fileprivate var bboltPurpose: BboltPurpose? { (try? Files.read(paths.keepBboltFile)).flatMap { BboltPurpose(rawValue: $0.string) } }

    fileprivate func store(_ purpose: BboltPurpose) throws(FileError) {
        if bboltPurpose != purpose { try Files.replace(paths.keepBboltFile, with: Bytes(purpose.rawValue)) }
    }

    /// The `incarnation` of the directory whose checkpoint `db` is.
    var checkpointMark: UInt64? { (try? BoltReader(unverified: paths.goDatabase))?.checkpointMark }
}
