import EtcdBase
import EtcdSystem
import Storage

/// Ties the files that etcd does not have to the log that they describe. Recipes that were written for etcd move, replace or delete only etcd's files.
extension DataDirectory {
    /// The number of the data directory whose folder `member` is at this path. It need not be locked. Nil if it has none that can be read.
    package static func incarnation(inMember member: String) -> UInt64? {
        (try? Files.read(DataPaths(member: member).incarnationFile, bytesMax: 64).string).flatMap { UInt64($0.prefix(16), radix: 16) }
    }

    private var incarnationBesideLog: String { DataPaths(member: paths.log).incarnationFile }

    /// A log that was moved into a new folder `member` brings its number along.
    static func adoptIncarnationOfLog(_ paths: DataPaths) throws(FileError) {
        guard let number = incarnation(inMember: paths.log), (try? WALReader.exists(paths.log)) == true else { return }
        let hasRun: Bool = [paths.originFile, paths.incarnationsFile].contains { Files.stamp($0) != nil }
        let isMissing: Bool = Files.stamp(paths.incarnationFile) == nil
        guard isMissing || (!hasRun && number != incarnation(inMember: paths.member)) else { return }
        try Files.replace(paths.incarnationFile, with: Files.read(DataPaths(member: paths.log).incarnationFile, bytesMax: 64))
    }

    /// To be called when the log is known to belong to this directory.
    package func storeIncarnationBesideLog() throws(FileError) {
        guard Self.incarnation(inMember: paths.log) != incarnation else { return }
        try Files.replace(incarnationBesideLog, with: Files.read(paths.incarnationFile, bytesMax: 64))
    }

    /// Whether the files of a restore have replaced those with which the member has run, and no start has used them yet.
    package func hasRestoreInPlaceOfEarlierLog() throws -> Bool {
        // Only a restore writes a `.snap` file before the first election.
        guard let name = try paths.snapshots.names().first(where: { $0.term <= Term(1) }) else { return false }
        let applied: LogIndex? = paths.currentDatabase.flatMap(DatabaseChoice.appliedIndex)
        guard applied == name.index, WALReader.lastIndex(paths.log, after: name) == name.index else { return false }
        guard let end = SyncedEnd.read(in: paths.log) else { return Files.stamp(paths.originFile) != nil && Files.stamp(incarnationBesideLog) == nil }
        return end.isBeyond(try paths.inspectLog().log)
    }

    /// For a log that begins here anew. The member has lost all that it has acknowledged, so it gets another number, by which its peers can tell.
    package mutating func forgetEarlierLog() throws {
        var outdated: [String] = [incarnationBesideLog, paths.incarnationsFile]
        if !isFirstUse { outdated.append(paths.incarnationFile) }
        for path in outdated where Files.stamp(path) != nil { try Files.remove(path) }
        incarnation = try Self.takeIncarnation(paths.incarnationFile)
        // These files show that there was an earlier log, so they are removed last.
        if Files.stamp(paths.originFile) != nil { try Files.remove(paths.originFile) }
        try SyncedEnd.remove(in: paths.log)
    }
}
