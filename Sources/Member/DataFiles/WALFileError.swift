import EtcdSystem
import Storage

/// Why the log on disk can't be read or written. Every such error ends the member; nothing is retried.
package enum WALFileError: Error, Hashable, Sendable, CustomStringConvertible {
    case file(FileError)
    case log(WALError)
    /// Another process has locked the file.
    case locked(path: String)
    /// A log already exists where a new one was to be created.
    case exists(path: String)
    /// The log failed before and accepts no more writes.
    case stopped

    package var description: String {
        switch self {
        case .file(let error): return error.description
        case .log(let error): return error.description
        case .locked(let path):
            return "\(path) is locked by another process. Stop the other member that uses this data directory, or choose another one."
        case .exists(let path): return "wal: a log already exists in \(path)."
        case .stopped: return "the log failed earlier and accepts no more writes."
        }
    }
}

/// Runs file operations as part of work on the log.
func asLogWork<R: ~Copyable>(_ body: () throws(FileError) -> R) throws(WALFileError) -> R {
    do { return try body() } catch { throw .file(error) }
}
