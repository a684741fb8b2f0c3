import DataFiles
import EtcdBase
import EtcdSystem
import Storage
import Synchronization

/// The files of a database that another member sends. Their names are the transfer's own: anybody can send a second database for the same snapshot.
///
/// The files go with the last reference. The receiver, the replica, the log thread and the installation each hold one for as long as they need them.
package final class DatabaseTransfer: Sendable {
    /// The database as it was sent: a bbolt file. With `rows` it is incomplete.
    package let path: String
    /// Where the check of the database leaves what it has imported. That gets another name once Raft has accepted the snapshot.
    package let store: String
    /// The member keeps a bbolt checkpoint, so that file stays whole: upstream etcd would look for it after a crash.
    package let keepsBbolt: Bool
    let file: FileDescriptor
    private let reserveBytes: Int
    private let isAbandoned = Atomic(false)
    /// What was imported while the file arrived. The check of the database takes it.
    package let rows = Mutex<BoltRowStream?>(nil)

    /// `reserveBytes`: what the transfer leaves free on the disk.
    package init(_ path: String, reserveBytes: Int) throws(FileError) {
        self.path = path
        self.reserveBytes = reserveBytes
        store = path + "-store"
        keepsBbolt = Files.stamp(DataPaths.goDatabase(in: Files.directory(of: path))) != nil
        var file = try FileDescriptor(path, [.write, .create, .truncate])
        file.returnsSpaceSlowly = true
        self.file = file
    }

    deinit {
        try? Files.remove(path)
        try? Files.removeLarge(store)
    }

    /// Nobody waits for the database any more.
    func abandon() { isAbandoned.store(true, ordering: .relaxed) }

    /// Why `bytes` more must not be written for this database, if they must not. To be asked again and again: writes need the disk more than a
    /// transfer, which can be repeated.
    package func obstacle(toWriting bytes: Int) -> String? {
        if isAbandoned.load(ordering: .relaxed) { return "its sender has gone" }
        let directory = Files.directory(of: path)
        let needed = Int64(bytes) + Int64(reserveBytes)
        // Their space returns slowly. If this transfer does not get it in time, the leader's next one does.
        _ = try? LostDatabaseFiles.giveWay(to: needed, in: directory)
        guard let free = try? Files.freeBytes(directory), free < needed else { return nil }
        return "only \(free) bytes are free on the disk of \(path), and it may need \(bytes) more beside a reserve of \(reserveBytes)"
    }
}
