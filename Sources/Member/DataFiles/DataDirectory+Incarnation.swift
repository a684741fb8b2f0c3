import EtcdBase
import EtcdSystem
import Storage

/// Ties the files that etcd does not have to the log that they describe. Recipes that were written for etcd move, replace or delete only etcd's files.
extension DataDirectory {
    /// The number of the data directory whose folder `member` is at this path. It need not be locked. Nil if it has none that can be read.
    package static func incarnation(inMember member: String) -> UInt64? {
        (try? Files.read(member + "/incarnation", bytesMax: 64).string).flatMap { UInt64($0.prefix(16), radix: 16) }
    }

    private var incarnationBesideLog: String { log + "/incarnation" }

    /// A log that was moved into a new folder `member` brings its number along.
    static func adoptIncarnation(ofLog log: String, inMember member: String) throws(FileError) {
        guard let number = incarnation(inMember: log), (try? WALReader.exists(log)) == true else { return }
        let hasRun: Bool = ["origin", "incarnations"].contains { Files.stamp("\(member)/\($0)") != nil }
        let isMissing: Bool = Files.stamp(member + "/incarnation") == nil
        guard isMissing || (!hasRun && number != incarnation(inMember: member)) else { return }
        try Files.replace(member + "/incarnation", with: Files.read(log + "/incarnation", bytesMax: 64))
    }

    /// To be called when the log is known to belong to this directory.
    package func storeIncarnationBesideLog() throws(FileError) {
        guard Self.incarnation(inMember: log) != incarnation else { return }
        try Files.replace(incarnationBesideLog, with: Files.read(member + "/incarnation", bytesMax: 64))
    }

    /// Whether the files of a restore have replaced those with which the member has run, and no start has used them yet.
    package func hasRestoreInPlaceOfEarlierLog() throws -> Bool {
        // Only a restore writes a `.snap` file before the first election.
        guard let name = try snapshots.names().first(where: { $0.term <= Term(1) }) else { return false }
        let applied: LogIndex? = DatabaseChoice.current(in: snap, log: log).flatMap(DatabaseChoice.appliedIndex)
        guard applied == name.index, WALReader.lastIndex(log, after: name) == name.index else { return false }
        guard let end = SyncedEnd.read(in: log) else { return Files.stamp(originFile) != nil && Files.stamp(incarnationBesideLog) == nil }
        let found: RecoveredLog = try WALReader.recover(log, snapshots: snapshots, use: .inspection, acceptsLoss: true) { _ in }.log
        return end.isBeyond(found)
    }

    /// For a log that begins here anew. The member has lost all that it has acknowledged, so it gets another number, by which its peers can tell.
    package mutating func forgetEarlierLog() throws {
        var outdated: [String] = [incarnationBesideLog, member + "/incarnations"]
        if !isFirstUse { outdated.append(member + "/incarnation") }
        for path in outdated where Files.stamp(path) != nil { try Files.remove(path) }
        incarnation = try Self.takeIncarnation(member + "/incarnation")
        // These files show that there was an earlier log, so they are removed last.
        if Files.stamp(originFile) != nil { try Files.remove(originFile) }
        try SyncedEnd.remove(in: log)
    }
}
