import EtcdBase
import EtcdPlatform
import MVCC
import Peer
import Raft
import Replica
import Storage
import Synchronization

/// Imports the database that came with a leader's snapshot into a store beside the present one, and gives it that one's name.
///
/// A crash on the way leaves the old store under its name and the received file: the next start imports it again
/// (`ReceivedDatabase`). Background thread, or whoever starts the member.
struct DatabaseInstall: ~Copyable {
    /// Nil when the check of the file has left a store that is imported already.
    private var work: BoltImport?
    private let temporary: String
    private let path: String
    private let mapBytes: Int
    private let snapshot: WALSnapshot

    /// `received`: the bbolt file that came with `snapshot`. `imported`: a store with its content, if there is one already.
    init(_ received: String, of snapshot: WALSnapshot, imported: String? = nil, directory: String, mapBytes: Int) throws(BackendError) {
        self.mapBytes = mapBytes
        self.snapshot = snapshot
        path = directory + "/lmdb"
        if let imported {
            temporary = imported
            work = nil
        } else {
            // What an interrupted import leaves under such a name is removed at the next start.
            temporary = "\(directory)/tmp-install"
            work = try BoltImport(received, to: temporary, mapBytes: mapBytes)
        }
    }

    /// Imported so far.
    private(set) var entries = 0

    /// The new store, once it has its name.
    mutating func step() throws(BackendError) -> Engine? {
        if var running = work.take() {
            let progress = try running.step()
            entries = running.entries
            if progress == .more {
                work = consume running
                return nil
            }
        }
        return try Engine.open(
            temporary, inPlaceOf: path, reflecting: snapshot, mapBytes: mapBytes, closingBy: SpaceReturn.close, receiver: IndexLoader.seeded)
    }
}

/// An install as a job: copyable jobs share it.
final class InstallJob {
    private var install: DatabaseInstall
    /// Keeps its files.
    private let transfer: DatabaseTransfer
    private let received: String
    private let loader: DatabaseLoader
    private let logger: Logger
    private var nextReport = Clock.now + .seconds(1)

    init(
        _ file: SnapshotFile, _ loader: DatabaseLoader, directory: String, mapBytes: Int, logger: Logger
    ) throws(BackendError) {
        transfer = ReceivedDatabase.transfer(of: file)
        self.loader = loader
        self.logger = logger
        let snapshot = loader.snapshot.record
        received = ReceivedDatabase.path(in: directory, index: snapshot.index)
        install = try DatabaseInstall(received, of: snapshot, imported: transfer.store, directory: directory, mapBytes: mapBytes)
        logger.info("installing the leader's database", ["snapshot-index": .uint(snapshot.index.rawValue), "size": .int(file.bytes)])
    }

    func step() throws(BackendError) -> JobResult? {
        if let engine = try install.step() {
            // The new store is durable under its name; a second copy on the disk is of no use.
            ReceivedDatabase.remove(received, logger)
            do throws(RecoveryError) { return .installed(try loader.load(engine)) } catch { return .failed(error.description) }
        }
        if Clock.now >= nextReport {
            nextReport = Clock.now + .seconds(1)
            logger.info("installing the leader's database", ["entries": .int(Int64(install.entries))])
        }
        return nil
    }
}

/// Databases received from leaders. Once a snapshot is accepted, its database is kept as `<hex16 of the index>.snap.db` until it is installed.
enum ReceivedDatabase {
    static func transfer(of file: SnapshotFile) -> DatabaseTransfer {
        guard let transfer = file.content as? DatabaseTransfer else { preconditionFailure("only the peer transport receives databases") }
        return transfer
    }

    static func keep(_ file: SnapshotFile, index: LogIndex, in directory: String) throws(FileError) {
        try Files.rename(transfer(of: file).path, to: path(in: directory, index: index))
    }

    static func remove(_ path: String, _ logger: Logger) {
        do throws(FileError) { try Files.removeLarge(path) } catch {
            logger.warn("failed to remove a received database file", ["path": .string(path), "error": .error(error)])
        }
    }

    /// One at a time, since each takes half of the disk's time.
    private static let checking = Mutex(())

    /// Imports the file and decodes everything in it, before this member gives up what it has. Nil if the database can take the present one's
    /// place.
    static func objection(
        to transfer: DatabaseTransfer, _ message: Message, mapBytes: Int, _ configuration: ReplicaConfiguration
    ) -> String? {
        guard let loader = DatabaseLoader(message, configuration: configuration, now: Clock.now) else {
            return "there is no snapshot in its message"
        }
        return checking.withLock { _ in
            defer { try? Files.remove(transfer.store + "-lock") }
            do {
                var work = try BoltImport(transfer.path, to: transfer.store, mapBytes: mapBytes, pace: .polite, decodesRows: true)
                repeat {
                    if let obstacle = transfer.obstacle(toWriting: work.bytesLeft) { return obstacle }
                } while try work.step() == .more
                try loader.check(try Engine.open(imported: transfer.store, mapBytes: mapBytes))
                return nil
            } catch { return "\(error)" }
        }
    }

    static func path(in directory: String, index: LogIndex) -> String {
        let digits = index.rawValue.hex16
        return "\(directory)/\(digits).snap.db"
    }
}

extension IndexLoader {
    /// With a seed that clients cannot know, so that they cannot choose keys with the same hash.
    static var seeded: IndexLoader { IndexLoader(hashSeed: Entropy.number()) }
}

extension UInt64 {
    fileprivate var hex16: String {
        let text = String(self, radix: 16)
        return String(repeating: "0", count: 16 - text.count) + text
    }
}
