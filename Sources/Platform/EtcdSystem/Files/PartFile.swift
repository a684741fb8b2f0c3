import CEtcdSystem
import Glibc

/// The name under which an output file is written until it is complete. Decides that one process at a time has it: two would mix their bytes,
/// and each would report success. Leaves the writing to its owner. The file goes with this object unless it was published.
package final class PartFile {
    package let path: String
    private let target: String
    private let claim: FileDescriptor
    /// It was published or removed, so that the name may belong to another process.
    private var isOver = false

    /// `target` comes from `OutputPlace`. The file may still hold the bytes of a run that was killed.
    package init(for target: String) throws(OutputFailure) {
        let path = target + ".part"
        var status = stat()
        if unsafe lstat(path, &status) == 0, status.st_mode & S_IFMT != S_IFREG {
            throw .refused("\(path) is needed while \(target) is written, and is no ordinary file; move it away, or name another file")
        }
        let file: FileDescriptor
        do throws(FileError) { file = try FileDescriptor(path, [.write, .create]) } catch { throw .file(error) }
        guard Self.lock(file) else { throw .refused("another process is writing \(path); wait for it, or name another file") }
        self.path = path
        self.target = target
        claim = file
    }

    deinit { discard() }

    /// Replaces the target. The bytes must be durable; the name is on return.
    package func publish() throws(FileError) {
        try Files.rename(path, to: target)
        isOver = true
        try Files.syncDirectory(Files.directory(of: target))
    }

    /// Removes the file unless it was published.
    package func discard() {
        if !isOver { try? Files.remove(path) }
        isOver = true
    }

    /// False if another process has the file, or has published it in this moment. A file system without locks does not keep anybody from writing.
    private static func lock(_ file: borrowing FileDescriptor) -> Bool {
        let openFileDescriptionSetLock: Int32 = 37
        var request = flock()
        request.l_type = Int16(F_WRLCK)
        request.l_whence = Int16(SEEK_SET)
        // A byte that is never written: on SMB a lock holds up the writes of our other descriptors too.
        request.l_start = 1 << 62
        request.l_len = 1
        guard unsafe fcntl(file.descriptor, openFileDescriptionSetLock, &request) == 0 else { return errno != EAGAIN && errno != EACCES }
        var status = stat()
        return unsafe fstat(file.descriptor, &status) == 0 && Files.stamp(file.path)?.inode == UInt64(status.st_ino)
    }
}
