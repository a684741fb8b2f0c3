import EtcdBase
import EtcdSystem

/// Why a data directory cannot be used.
package enum DataDirectoryError: Error, Hashable, Sendable, CustomStringConvertible {
    case file(FileError)
    case log(WALFileError)
    case notADirectory(String)
    case notWritable(String)
    case memberFolder(String)
    case unfinishedRestore(String)
    case locked(String)
    case unknownLayout(String, found: String)
    case damagedIncarnation(String, found: String)
    case logMissing(String, snapshot: String)

    package var description: String {
        switch self {
        case .file(var error):
            // Whatever has failed first, a member has to write here.
            error.access = .write
            return "data directory: \(error)"
        case .log(let error): return "data directory: \(error)"
        case .notADirectory(let path):
            return "data directory: \(path) is not a directory. Move it away, or choose another directory with --data-dir."
        case .notWritable(let path):
            return "data directory: \(path) is not writable. \(FileAccess.write.advice(for: path))"
        case .memberFolder(let path):
            return "data directory: \(path) holds the folders snap and wal, as the folder `member` of a data directory does. Name the directory "
                + "above it with --data-dir, or move them into \(path)/member."
        case .unfinishedRestore(let path):
            return "data directory: \(path) belongs to a restore that is still running or was interrupted. Wait for it, or run it again."
        case .locked(let path):
            return "data directory: \(path) is locked by another process. Stop the other member that uses this directory, or choose another one."
        case .unknownLayout(let path, let found):
            return "data directory: \(path) has layout \(found), but this program knows layouts up to \(DataDirectory.layout). "
                + "Use the release that wrote it, or a newer one."
        case .damagedIncarnation(let path, let found):
            return "data directory: \(path) should hold 16 hexadecimal digits, but holds \"\(found.prefix(40))\". "
                + "\(Advice.replaceMember)."
        case .logMissing(let path, let snapshot):
            return "data directory: there is a snapshot \(snapshot), but no log in \(path). Check --wal-dir, or put the log back. "
                + "\(Advice.replaceMember)."
        }
    }
}
