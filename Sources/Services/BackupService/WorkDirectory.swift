import EtcdSystem
import Synchronization

/// Where a snapshot is downloaded and restored on trial. What is left in it belongs to interrupted work, and goes.
///
/// The directory itself stays, with its lock: two services, or one and a command of cron, may use the same place.
struct WorkDirectory: ~Copyable {
    private let path: String
    private let lock: FileDescriptor

    static let name = ".etcd-backup"
    var snapshot: String { path + "/snapshot.db" }
    var packed: String { path + "/packed" }
    var trial: String { path + "/trial" }

    init(of storage: StorageSettings) throws(BackupFailure) {
        let path = Self.path(of: storage)
        // A run without encryption, or with another work directory, may have been killed in the backups' folder.
        if case .folder(let folder) = storage.place, Files.stamp("\(folder)/\(Self.name)") != nil {
            if let lock = try? Self.locked("\(folder)/\(Self.name)") { withExtendedLifetime(lock) { Self.clear("\(folder)/\(Self.name)") } }
        }
        self.init(path, lock: try Self.locked(path))
    }

    private init(_ path: String, lock: consuming FileDescriptor) {
        self.path = path
        self.lock = lock
        Self.isOwned.store(true, ordering: .relaxed)
        clear()
    }

    deinit { Self.isOwned.store(false, ordering: .relaxed) }

    private static func locked(_ path: String) throws(BackupFailure) -> FileDescriptor {
        do throws(FileError) { try Files.makeDirectories(path) } catch {
            let failure: BackupFailure = BackupFailure(error)
            throw BackupFailure(failure.reason, "\(failure.description); --work-dir names another place for trial restores")
        }
        // Where everybody may make files, as in /tmp, somebody else may have made it. Volumes have permissions of their own.
        guard !Files.isSticky(Files.directory(of: path)) || Files.isPrivate(path) else {
            throw BackupFailure(.storage, "other users can write to \(path); remove it, or choose another --work-dir")
        }
        do throws(FileError) {
            let lock = try FileDescriptor(path + "/lock", [.write, .create])
            if try lock.lockExclusively() { return lock }
        } catch { throw BackupFailure(error) }
        throw BackupFailure(.storage, "another etcd-backup works in \(path); wait for it, or give each its own --work-dir")
    }

    func clear() { Self.clear(path) }

    /// For a process that is about to end while another thread of it works. What another process does there stays.
    static func clearOwn(of storage: StorageSettings) { if isOwned.load(ordering: .relaxed) { clear(path(of: storage)) } }

    private static func path(of storage: StorageSettings) -> String { "\(storage.workDirectory)/\(storage.workName)" }

    /// This process holds the lock.
    private static let isOwned = Atomic(false)

    private static func clear(_ path: String) {
        for name in (try? Files.list(path)) ?? [] where name != "lock" { try? Files.removeTree("\(path)/\(name)") }
    }
}
