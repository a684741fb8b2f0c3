/// Why the store on disk can't be opened, read or written. Each message says what is wrong, where, and what to do.
package enum BackendError: Error, Sendable, Equatable {
    /// The directory holds the database of a Go member and none of ours: it is to be imported (`BoltImport`).
    case foreignBoltDatabase(path: String)
    /// The file is not a store of this program.
    case notOurs(path: String, reason: String)
    /// A later release wrote the file.
    case newerFormat(path: String, found: String, known: String)
    /// The file is damaged.
    case corrupt(path: String, reason: String)
    /// Another process has it open.
    case locked(path: String)
    /// The map has no room for the write, and no part of it was stored.
    case full(path: String, mapBytes: Int)
    /// A system call or LMDB failed.
    case system(path: String, operation: String, reason: String)
    /// The bbolt file given is malformed.
    case bolt(BoltError)
}

extension BackendError {
    /// What is wrong with a file whose content is of no use, so that another has to take its place. Nil after other errors.
    package var damage: String? {
        switch self {
        case .corrupt(_, let reason), .notOurs(_, let reason): reason
        case .bolt(.malformed(let path, let page, let reason)): "page \(page) of \(path): \(reason)"
        case .bolt(.inconsistentCheckpoint(let path)): "\(path) does not match its checksum"
        case .foreignBoltDatabase, .newerFormat, .locked, .full, .system, .bolt(.unreadable), .bolt(.missingBucket), .bolt(.unknownBucket): nil
        }
    }
}

extension BackendError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .foreignBoltDatabase(let path):
            "\(path) is the database of an upstream member and has not been imported into this member's store; start the member on this data "
                + "directory, which imports it"
        case .notOurs(let path, let reason):
            "\(path) is not an etcd-swift database (\(reason)); move it away, or specify the correct data directory"
        case .newerFormat(let path, let found, let known):
            "\(path) has format \(found), but this release supports formats up to \(known); start the release that wrote it, or restore a snapshot"
        case .corrupt(let path, let reason):
            "\(path) is damaged: \(reason); start the member, which replaces the database if the cluster or its log has all of the data, or "
                + "restore a backup"
        case .locked(let path):
            "another process has \(path) open; stop it first, or use another data directory"
        case .full(let path, let mapBytes):
            "\(path) has used up its \(mapBytes) bytes of address space; raise ulimit -v, or LimitAS= of the unit"
        case .system(let path, let operation, let reason):
            "\(path): \(operation) failed: \(reason)"
        case .bolt(let error): error.description
        }
    }

    /// For a member that has to end because of this error.
    package var reasonToEnd: String {
        guard case .corrupt(let path, let reason) = self else { return description }
        return "\(path) is damaged: \(reason). The member ends now, so that it serves no wrong data. Its next start replaces the database "
            + "automatically if the cluster or the log has all of the data"
    }
}
