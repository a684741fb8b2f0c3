import DataFiles
import EtcdBase
import EtcdSystem
import Joining
import MemberFlags
import Membership
import Service
import StateMachine
import Storage

/// The database of a member that has a log is damaged, missing, or older than the log.
struct LostDatabase: Error {
    let reason: String

    init(reason: String) { self.reason = reason }

    /// Nil if the error is about something else, or if the file may be in order: then a start must not replace it.
    init?(_ error: any Error) {
        switch error {
        case let lost as LostDatabase: self = lost
        case let error as RecoveryError where error.isAboutDatabase: reason = error.description
        case let error as BackendError:
            guard let damage = error.damage else { return nil }
            reason = damage
        default: return nil
        }
    }
}

/// A member whose database is lost gets another by itself, without a break in what it has promised to the cluster: from the log, if that
/// begins with the cluster, and otherwise from the leader. The old file is kept while there is room (`LostDatabaseFiles`).
extension Bootstrap {
    func replace(_ lost: LostDatabase, _ directory: DataDirectory) throws -> Bootstrapped {
        let found = FoundLog(try directory.paths.inspectLog(acceptsLoss: false))
        let fields: KeyValuePairs<String, LogValue> = ["database": .string(directory.database), "reason": .string(lost.reason)]
        let received = ReceivedDatabase.path(in: directory.snap, index: found.base.index)
        if let bytes = Files.stamp(received)?.bytes {
            logger.warn("the database is lost; replacing it with the copy that the leader has sent", fields)
            try putAside(directory)
            if !Engine.isStore(at: received) { try makeRoom(for: bytes, directory) }
            do { return try resume(directory) } catch {
                guard let another = LostDatabase(error) else { throw error }
                logger.warn("the database that the leader has sent is damaged too, and is removed", ["reason": .string(another.reason)])
                _ = try directory.snapshots.removeReceived()
            }
        }
        let isAlone = !found.members.contains { $0.id != found.memberID && !$0.isLearner }
        // All of the log is in memory while it is applied. From this size on, the leader's database is the cheaper way.
        let logBytes = try bytes(in: directory.log)
        let isShort = logBytes <= MemoryLimit.ofProcess.bound(1 << 30, part: 4)
        if isAlone, !isShort {
            logger.warn(
                "the database is lost; reading the whole log, which may need as much memory as the size of the log", ["log-bytes": .int(logBytes)])
        }
        if isAlone || isShort, try WALReader.holdsAllChanges(directory.log) {
            logger.warn("the database is lost, and is made again from the log", fields)
            try putAside(directory)
            try makeRoom(for: logBytes, directory)
            // The log counts from the newest of these files on. All that they say is in the log too. If a power loss brought one back, the new
            // database would seem to be older than the log.
            try directory.snapshots.remove(directory.snapshots.names())
            try Files.syncDirectory(directory.snap)
            return try resume(directory)
        }
        guard !forces, !isAlone else {
            if try salvage(for: found, directory) { return try resume(directory) }
            if directory.checkpointMark != nil, try LostDatabaseFiles.putAside(directory.database) != nil {
                logger.warn("the database is lost, and is made again from the log and the bbolt checkpoint", fields)
                do { return try resume(directory) } catch { guard LostDatabase(error) != nil else { throw error } }
            }
            throw StartError(adviceWithoutOthers(lost, found, directory))
        }
        logger.warn("the database is lost; this member starts without a database, and gets a copy from the cluster's leader", fields)
        let recovered = try readLog(directory)
        let log = FoundLog(recovered).withoutDatabase()
        let wal = try WALWriter(recovered, unsafeNoSync: flags.unsafeNoFsync)
        try putAside(directory)
        if !LostDatabaseFiles.candidates(in: directory.snap).isEmpty {
            let advice: RecoveryAdvice = RecoveryAdvice(flags: flags)
            logger.warn(
                "if the other members are lost for good, stop this one, and restore a backup: \(advice.restore("BACKUP")). Without a backup, \(advice.salvage)"
            )
        }
        // The log refers to none that is left. The next one needs the room.
        _ = try directory.snapshots.removeReceived()
        return try assemble(directory, log, wal, .memory(MemoryDisk()), try storedOrigin(directory))
    }

    /// Makes a database of the intact rows if all present data is among them. The history before a lost row is compacted, so that no answer is wrong.
    private func salvage(for found: FoundLog, _ directory: DataDirectory) throws -> Bool {
        let (bolt, store): (String, String) = (directory.snap + "/tmp-salvaged", directory.snap + "/tmp-salvaged-store")
        defer { try? directory.snapshots.removeLeftovers() }
        do throws(BackendError) {
            guard let (source, report) = try LostDatabaseFiles.salvage(in: directory.snap, to: bolt), let revision = report.intactFrom else {
                return false
            }
            var work: BoltImport = try BoltImport(bolt, to: store, mapBytes: Self.mapBytes(flags))
            while try work.step() == .more {}
            var database: Backend = try Backend(Engine.open(imported: store, mapBytes: Self.mapBytes(flags)))
            guard !found.awaitsInstallation(databaseAt: database.appliedIndex) else { return false }
            let (key, value): ([UInt8], [UInt8]) = (MetaKey.scheduledCompactRevision.bytes, RevisionKey(Revision(main: revision, sub: 0)).array)
            if revision > 0, (database.value(.meta, key: key) ?? []).lexicographicallyPrecedes(value) { database.put(.meta, key: key, value: value) }
            if let batch = database.seal() { try database.makeWriter().commit(batch) }
            try database.makeWriter().sync()
            logger.warn(
                "the database is damaged, and is made again from its intact rows; no current value is lost",
                [
                    "from": .string(source), "lost-revisions": .strings(report.damaged.compactMap { $0.revision?.description }),
                    "compacted-to": .int(revision),
                ])
        } catch {
            logger.warn("the intact rows of the database cannot be saved here", ["error": .error(error)])
            return false
        }
        try putAside(directory)
        try Files.rename(store, to: directory.database)
        try Files.syncDirectory(directory.snap)
        return true
    }

    private func bytes(in directory: String) throws(FileError) -> Int64 {
        try Files.list(directory).reduce(0) { $0 + (Files.stamp("\(directory)/\($1)")?.bytes ?? 0) }
    }

    /// A Go member's database goes too: the next start would import it, although it is damaged or long outdated.
    private func putAside(_ directory: DataDirectory) throws(FileError) {
        for path in [directory.goDatabase, directory.database] {
            guard let aside = try LostDatabaseFiles.putAside(path) else { continue }
            logger.info("the lost database is kept until another database needs its disk space, and may be removed", ["path": .string(aside)])
        }
        try? Files.remove(directory.database + "-lock")
    }

    /// For a database that is about to be made of `bytes`, and as much again for what is written later.
    private func makeRoom(for bytes: Int64, _ directory: DataDirectory) throws(FileError) {
        try LostDatabaseFiles.giveWay(to: 2 * bytes, in: directory.snap, for: "another", logger)
    }

    private func adviceWithoutOthers(_ lost: LostDatabase, _ found: FoundLog, _ directory: DataDirectory) -> String {
        let others =
            forces
            ? "--force-new-cluster makes a cluster of this member's own data. Name the data directory of another member, start this one without the "
                + "flag while others run, or restore a backup"
            : "no other member has a copy. Restore a backup"
        let advice: RecoveryAdvice = RecoveryAdvice(flags: flags)
        let salvage: String = LostDatabaseFiles.candidates(in: directory.snap).isEmpty ? "" : ". Without a backup, \(advice.salvage)"
        return "the database \(directory.database) is lost: \(lost.reason). The log in \(directory.log) has only the changes after entry "
            + "\(found.base.index), and \(others): \(advice.restore("BACKUP"))\(salvage)"
    }
}
