import DataFiles
import EtcdBase
import EtcdSystem
import MVCC
import Peer
import Raft
import Replica
import StateMachine
import Storage
import Synchronization
import TextFormats

/// Gives the database that came with a leader's snapshot the name of the present one.
///
/// A crash on the way leaves the old store under its name and the received file: the next start installs it
/// (`ReceivedDatabase`). Background thread, or whoever starts the member.
struct DatabaseInstall: ~Copyable {
    /// Only for a bbolt file, which is kept for upstream etcd, or which that has left. Others are imported before they get their name.
    private var work: BoltImport?
    private let received: String
    private let temporary: String
    private let path: String
    private let mapBytes: Int
    private let snapshot: WALSnapshot

    /// `received`: the database that came with `snapshot`.
    init(_ received: String, of snapshot: WALSnapshot, directory: String, mapBytes: Int) throws(BackendError) {
        self.received = received
        self.mapBytes = mapBytes
        self.snapshot = snapshot
        path = DataPaths.database(in: directory)
        if Engine.isStore(at: received) {
            temporary = received
            work = nil
        } else {
            // What an interrupted import leaves under such a name is removed at the next start.
            temporary = "\(directory)/tmp-install"
            work = try BoltImport(received, to: temporary, mapBytes: mapBytes)
        }
    }

    /// The new store, once it has its name.
    mutating func step() throws(BackendError) -> Engine? {
        if var running = work.take() {
            let progress = try running.step()
            if progress == .more {
                work = consume running
                return nil
            }
        }
        let engine: Engine = try Engine.open(
            temporary, inPlaceOf: path, reflecting: snapshot, mapBytes: mapBytes, closingBy: SpaceReturn.close, receiver: IndexLoader.seeded)
        // As etcd does.
        let bolt: String = DataPaths.goDatabase(in: Files.directory(of: path))
        guard received != temporary, Files.stamp(bolt) != nil else { return engine }
        do throws(FileError) {
            try Files.rename(received, to: bolt)
            try Files.syncDirectory(Files.directory(of: path))
        } catch { throw .system(path: bolt, operation: "replacing", reason: error.reason) }
        return engine
    }
}

/// An install as a job: copyable jobs share it.
package final class InstallJob {
    private var install: DatabaseInstall
    private let loader: DatabaseLoader
    private let directory: String

    package init(
        _ file: SnapshotFile, _ loader: DatabaseLoader, directory: String, mapBytes: Int, logger: Logger
    ) throws(BackendError) {
        self.loader = loader
        self.directory = directory
        // The replica has freed its keys, which this thread could not use again otherwise.
        MemoryReturn.now()
        let snapshot = loader.snapshot.record
        let received = ReceivedDatabase.path(in: directory, index: snapshot.index)
        install = try DatabaseInstall(received, of: snapshot, directory: directory, mapBytes: mapBytes)
        logger.info("installing the leader's database", ["snapshot-index": .uint(snapshot.index.rawValue), "size": .int(file.bytes)])
    }

    package func step() throws(BackendError) -> JobResult? {
        if let engine = try install.step() {
            // Those that a newer one has overtaken before their installation. The next start removes what stays.
            _ = try? SnapFiles(directory).removeReceived(through: loader.snapshot.index)
            do throws(RecoveryError) { return .installed(try loader.load(engine)) } catch { return .failed(error.description) }
        }
        return nil
    }
}

/// Databases received from leaders. Once a snapshot is accepted, its database is kept as `<hex16 of the index>.snap.db` until it is installed.
package enum ReceivedDatabase {
    static func transfer(of file: SnapshotFile) -> DatabaseTransfer {
        guard let transfer = file.content as? DatabaseTransfer else { preconditionFailure("only the peer transport receives databases") }
        return transfer
    }

    package static func keep(_ file: SnapshotFile, index: LogIndex, in directory: String) throws(FileError) {
        let transfer: DatabaseTransfer = transfer(of: file)
        try Files.rename(transfer.keepsBbolt ? transfer.path : transfer.store, to: path(in: directory, index: index))
        // The installation imports it again, and needs the room.
        if transfer.keepsBbolt { try? Files.remove(transfer.store) }
    }

    static func remove(_ path: String, _ logger: Logger) {
        guard Files.stamp(path) != nil else { return }
        do throws(FileError) { try Files.removeLarge(path) } catch {
            logger.warn("failed to remove a received database file", ["path": .string(path), "error": .error(error)])
        }
    }

    /// One check at a time, since it may have to import the whole file.
    private static let checking = Mutex(())

    /// Imports the file and decodes everything in it, before this member gives up what it has. Nil if the database can take the present one's
    /// place.
    package static func objection(
        to transfer: DatabaseTransfer, _ message: Message, mapBytes: Int, _ configuration: ReplicaConfiguration
    ) -> String? {
        guard let loader = DatabaseLoader(message, configuration: configuration, now: Clock.now) else {
            return "there is no snapshot in its message"
        }
        return checking.withLock { _ in
            defer { try? Files.remove(transfer.store + "-lock") }
            do {
                let rows = transfer.rows.withLock { $0.take() }
                var work =
                    if let rows { try BoltImport(transfer.path, after: rows, mapBytes: mapBytes) } else {
                        try BoltImport(
                            transfer.path, to: transfer.store, mapBytes: mapBytes, pace: .steady, closingBy: SpaceReturn.close, decodesRows: true)
                    }
                repeat {
                    if let obstacle = transfer.obstacle(toWriting: work.bytesLeft) { return obstacle }
                } while try work.step() == .more
                try loader.check(try Engine.open(imported: transfer.store, mapBytes: mapBytes))
                return nil
            } catch { return "\(error)" }
        }
    }

    static func path(in directory: String, index: LogIndex) -> String {
        let digits = GoText.hex(index.rawValue, width: 16)
        return "\(directory)/\(digits).snap.db"
    }
}

extension IndexLoader {
    /// With a seed that clients cannot know, so that they cannot choose keys with the same hash.
    static var seeded: IndexLoader { IndexLoader(hashSeed: Entropy.number(), reservedBytesMax: MemoryLimit.ofProcess.bytes / 32) }
}
