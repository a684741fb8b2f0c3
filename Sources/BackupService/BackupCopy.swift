import EtcdPlatform

/// A file that receives a backup. Its owner gives it a name for others when it is complete and, if need be, checked.
final class BackupCopy {
    let file: FileDescriptor

    /// Makes the file at `path`, or empties it.
    init(_ path: String) throws(FileError) { file = try FileDescriptor(path, [.write, .create, .truncate]) }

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
