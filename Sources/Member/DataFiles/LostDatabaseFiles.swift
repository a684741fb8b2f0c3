import EtcdBase
import EtcdSystem
import Storage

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

    /// The databases in `directory` that may have intact rows, the best first: the present one, then those that were put aside, the newest first.
    package static func candidates(in directory: String) -> [String] {
        let aside: [String] = ((try? Files.list(directory)) ?? []).filter { $0.hasPrefix("lmdb.damaged") }.map { "\(directory)/\($0)" }
        let all: [String] = [DataPaths.database(in: directory)] + aside.ordered { Files.stamp($0)?.modified ?? 0 > Files.stamp($1)?.modified ?? 0 }
        return all.filter { Files.stamp($0)?.bytes ?? 0 > 0 }
    }

    /// Writes the intact rows of the best candidate that has any as a bbolt file. Nil if there is none.
    package static func salvage(in directory: String, to output: String) throws(BackendError) -> (source: String, report: SalvageReport)? {
        let bolt = DataPaths.goDatabase(in: directory)
        for source in candidates(in: directory) {
            let report: SalvageReport = try SalvageReport.salvage(source, to: output, with: [bolt, bolt + ".damaged"])
            if report.changes > 0 || report.intactFrom != nil { return (source, report) }
        }
        return nil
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
