import DataFiles
import EtcdBase
import EtcdSystem
import EtcdWire
import Histories
import Service
import StateMachine
import Storage
import StoreV2

/// Whether the files of a data directory belong together, and with which data its cluster began (ARCHITECTURE §6).
extension Bootstrap {
    /// Opens the database, and holds it against the log before either is changed. The origin is nil if it has to be learnt from a leader.
    func checkedDatabase(
        for found: FoundLog, hasAllChanges: Bool, _ directory: DataDirectory
    ) throws -> (Engine, Origin?) {
        let isImported = (Files.stamp(directory.database)?.bytes ?? 0) == 0
        let engine = try upToDate(openEngine(directory), directory, found)
        do {
            let database = try Backend(engine)
            // With a log from index 0, members that join would get the entries alone.
            let lacksSnapshot: Bool = found.base.index == .zero && !hasAllChanges
            // Such a log does not explain the restored keys.
            if !lacksSnapshot || database.entryMark != nil || (try? storedOrigin(directory))?.isEmpty != false {
                try found.checkBelongs(database, .init(database: directory.snap, log: directory.log))
            }
            let origin = try origin(of: database, found, directory)
            guard !lacksSnapshot || origin?.isEmpty != false else {
                throw StartError(
                    "this member was restored from a snapshot, and the .snap file of that restore is missing in \(directory.snap) or damaged. Put it "
                        + "back. Without it, etcdutl snapshot restore --skip-hash-check makes a new cluster of \(directory.database). "
                        + Advice.replaceMember)
            }
            return (engine, origin)
        } catch {
            // The next start is to look at the Go member's file again, which may be the right one by then.
            if isImported { for suffix in ["", "-lock"] { try? Files.remove(directory.database + suffix) } }
            throw error
        }
    }

    // MARK: The origin

    /// It is found at the first start, and not by the restore. So it makes no difference whose `etcdutl` has made the directory.
    private func origin(of database: borrowing Backend, _ found: FoundLog, _ directory: DataDirectory) throws -> Origin? {
        let stored = try storedOrigin(directory)
        guard found.isAtFounding(database.appliedIndex) else { return stored }
        let isRestored = found.base.index > .zero
        guard let stored else {
            // All restores begin their logs alike. This log has had a leader, and this database has never been started on.
            let own = DataPaths(directory.path).log
            if isRestored, found.entries.contains(where: { $0.term > Term(1) }), directory.log != own, try WALReader.exists(own) {
                throw StartError(
                    "the database in \(directory.snap) and the log in \(directory.log) do not belong together: the restore has written its log to "
                        + "\(own). Start without --wal-dir, or restore again with a new --wal-dir; nothing was changed")
            }
            return try newOrigin(of: database, isRewound: isRestored, directory)
        }
        // A forced cluster may have begun later than its log.
        guard isRestored else { return stored }
        let present: Origin = try origin(of: database, rewoundAt: stored.rewoundAt)
        // A scheduled compaction continues without any entry. It changes the checksum, and may remove the last row if that is a deletion.
        if let row = database.value(.meta, key: MetaKey.scheduledCompactRevision.bytes), !stored.isEmpty {
            let compacted: Int64 = RevisionKey.decode(row.rawSpan)?.revision.main ?? 0
            if (present.revision...max(present.revision, compacted)).contains(stored.revision) { return stored }
        }
        // No log continues that origin: it may be left from the files that the restored ones have replaced.
        if found.entries.isEmpty { return try newOrigin(of: database, isRewound: true, directory) }
        guard present.differs(from: stored), present.forced.differs(from: stored) else { return stored }
        throw StartError(
            "the log in \(directory.log) continues \(stored) (\(directory.originFile)), but the database in \(directory.snap) is one with "
                + "\(present): they come from different restores. Put the files back that belong together, or restore into a new directory; "
                + "nothing was changed")
    }

    func storedOrigin(_ directory: DataDirectory) throws(FileError) -> Origin? {
        guard let text = try directory.paths.readOrigin() else { return nil }
        if let origin = Origin(text: text) { return origin }
        logger.warn(
            "the record of the origin of the cluster's data is damaged, and the origin will be learnt again", ["path": .string(directory.originFile)])
        return nil
    }

    /// The cluster begins with this database.
    func newOrigin(of database: borrowing Backend, isRewound: Bool, _ directory: DataDirectory) throws -> Origin {
        let origin = try origin(of: database, rewoundAt: isRewound ? max(1, Clock.wallNanoseconds / 1_000_000_000) : 0)
        if isRewound { try beginRestoredHistory(origin, database, directory) }
        try directory.write(origin: origin.text)
        if !origin.isEmpty { logger.info("this member begins a cluster with \(origin)") }
        return origin
    }

    /// The restore has left the ancestors that its snapshot names. Anything else is left from the files that the restored ones have replaced.
    private func beginRestoredHistory(_ origin: Origin, _ database: borrowing Backend, _ directory: DataDirectory) throws {
        let memory: Sitepb.Memory = try directory.readSiteMemory() ?? Sitepb.Memory()
        var descent: Descent = [memory.descent(of: nil), memory.descent(of: origin)].first { !$0.ancestors.isEmpty } ?? Descent().child
        descent.begin(origin, number: Entropy.number(), after: Term(1))
        descent.ancestors[0].sharedRevision = lastWrite(in: database, upTo: origin.revision)
        try directory.write(Sitepb.Memory.with { $0.descent = descent })
    }

    /// The empty row by which a restore raises the revision is no write.
    private func lastWrite(in database: borrowing Backend, upTo revision: Int64) -> Int64 {
        for first in [revision, 0] {
            var last: Int64?
            database.scanRows(from: Revision(main: first, sub: 0)) { revision, _, row in
                if row.byteCount > 0 { last = revision.main }
                return true
            }
            if let last { return last }
        }
        return 1
    }

    /// It differs from the one before, whatever the clock says.
    func forcedOrigin(of database: borrowing Backend, after former: Origin?) throws -> Origin {
        try origin(of: database, rewoundAt: max(Clock.wallNanoseconds / 1_000_000_000, (former?.rewoundAt ?? 0) &+ 1)).forced
    }

    private func origin(of database: borrowing Backend, rewoundAt: Int64) throws -> Origin {
        // The rest of that store describes the members, which are no data of clients.
        let keys = try V2Store(from: database).files(below: "/1").ordered { $0.path.lexicographicallyPrecedes($1.path) }
        let origin = Origin(of: database, v2Keys: keys, rewoundAt: rewoundAt)
        if let fault = database.fault { throw fault }
        return origin
    }
}
