import EtcdSystem

/// A file that receives a backup. Its owner gives it a name for others when it is complete and, if need be, checked.
final class BackupCopy {
    let file: FileDescriptor
    /// Under which this process can open it again.
    private(set) var path: String
    private var isTemporary = false

    /// Makes the file at `path`, or empties it.
    init(_ path: String) throws(FileError) {
        file = try FileDescriptor(path, [.write, .create, .truncate])
        self.path = path
    }

    deinit { if isTemporary { try? Files.remove(path) } }

    /// A file that goes with this object. It loses its name at once where there is a `/proc`, and then goes however the process ends.
    static func unnamed(in directory: String) throws(BackupFailure) -> BackupCopy {
        try BackupFailure.reporting { () throws(FileError) in
            let copy = try BackupCopy("\(directory)/.etcd-backup-\(Entropy.number())")
            let link = "/proc/self/fd/\(copy.file.descriptor)"
            copy.isTemporary = Files.stamp(link) == nil
            if !copy.isTemporary {
                try Files.remove(copy.path)
                copy.path = link
            }
            return copy
        }
    }

    func empty() throws(BackupFailure) { try BackupFailure.reporting { () throws(FileError) in _ = try BackupCopy(path) } }

    /// Durable on return.
    func fill(from source: String) throws(FileError) {
        let from = try FileDescriptor(source)
        var offset = 0
        try from.readPieces { piece throws(FileError) in
            try file.write(piece, at: offset)
            offset += piece.byteCount
        }
        try file.sync()
    }
}
