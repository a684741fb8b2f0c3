import EtcdPlatform

/// The databases that a member has lost: damaged, or older than its log. They are kept beside their successor under names that end in `.damaged`.
///
/// When the members of a majority have lost theirs, these files may be the best that is left. So none is overwritten, and they are removed only
/// when a successor, a copy of it, or the log needs the room.
package enum LostDatabaseFiles {
    /// Renames the database at `path`, if there is one, and returns its new name.
    package static func putAside(_ path: String) throws(FileError) -> String? {
        guard try Files.kind(path) != nil else { return nil }
        let aside = try Files.unusedName(path + ".damaged")
        try Files.rename(path, to: aside)
        try Files.syncDirectory(Files.directory(of: path))
        return aside
    }

    /// Removes all of them in `directory` if fewer than `bytes` are free on its disk. Returns their names.
    @discardableResult
    package static func giveWay(to bytes: Int64, in directory: String) throws(FileError) -> [String] {
        guard try Files.freeBytes(directory) < bytes else { return [] }
        let names = try Files.list(directory).filter { $0.hasPrefix("lmdb.damaged") || $0.hasPrefix("db.damaged") }
        for name in names { try Files.removeLarge("\(directory)/\(name)") }
        return names
    }

    /// The same, with a line in the log for each. `successor` says what needs the room.
    package static func giveWay(to bytes: Int64, in directory: String, for successor: String, _ logger: Logger) throws(FileError) {
        for name in try giveWay(to: bytes, in: directory) {
            logger.warn("a lost database is removed, because the disk has no room for \(successor) beside it", ["name": .string(name)])
        }
    }
}
