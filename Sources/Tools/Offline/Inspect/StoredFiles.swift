import CommandLine
import DataFiles
import EtcdBase
import EtcdSystem

/// Decides which files a user means by a path: a data directory, its folder `member`, `snap` or `wal`, or a single file.
package struct StoredFiles {
    package static let uncommittedFlag = CommandFlag(
        "with-uncommitted", nil, .bool, "false", "also apply the last entries of a member's log, which it did not know to be committed")
    /// The same flag for a restore.
    package static let restoredUncommittedFlag: CommandFlag = CommandFlag(
        "with-uncommitted", nil, .bool, "true", "apply a member's whole log; false omits its last writes, for an entry that crashes the member")

    package let path: String
    /// Nil if the directory has none.
    package let database: String?
    /// The directory of the log; nil if none was found.
    package let log: String?
    /// The folder `member`; nil for a file that is in no data directory.
    package let member: String?
    /// See `uncommittedFlag`.
    package internal(set) var takesUncommitted: Bool
    private let logFlag: String?

    /// `log`: empty for the place inside of the data directory. `logFlag`: the flag that names it, if the command has one.
    package init(_ path: String, log: String = "", logFlag: String? = "wal-dir", takesUncommitted: Bool = false) throws(ToolError) {
        (self.logFlag, self.takesUncommitted) = (logFlag, takesUncommitted)
        self.path = path
        do {
            switch try Files.kind(path) {
            case .file:
                (database, member) = (path, Self.member(holding: PathText.absolute(path)) ?? Files.resolved(path).flatMap(Self.member))
            case .directory:
                let names = try Files.list(path)
                let isInside = names.contains { ["db", "lmdb"].contains($0) || $0.hasSuffix(".wal") }
                let folder = names.contains("member") ? path + "/member" : isInside ? path + "/.." : path
                let paths = DataPaths(member: folder, log: log)
                database = DatabaseChoice.current(in: path, log: paths.log) ?? paths.currentDatabase
                member = folder
            case .other, nil: (database, member) = (nil, nil)
            }
        } catch { throw ToolError("\(error)") }
        guard database != nil || member != nil else {
            throw ToolError(
                Files.stamp(path) == nil ? "\(path): no such file or directory" : "\(path) is not a regular file; save its content to a regular file")
        }
        let isFile = database == path
        let places = log.isEmpty ? member.map { (isFile ? [] : [path]) + [DataPaths(member: $0).log] } ?? [] : [log]
        let found: String?
        do { found = try places.first(where: WALReader.exists) } catch {
            // A database is of use without a log that cannot be read.
            guard isFile, log.isEmpty else { throw ToolError("\(error)") }
            found = nil
        }
        if !log.isEmpty, found == nil { throw ToolError("--\(logFlag ?? "wal-dir"): there is no log in \(log)") }
        self.log = found
    }

    /// For the commands that etcd's tool has too, with its words for a file that is missing.
    package init(snapshot path: String, log: String = "", logFlag: String? = "wal-dir", takesUncommitted: Bool = false) throws(ToolError) {
        if Files.stamp(path) == nil { _ = try SnapshotInput(path) }
        try self.init(path, log: log, logFlag: logFlag, takesUncommitted: takesUncommitted)
    }

    /// A copy of the folder `member` may have any name.
    private static func member(holding file: String) -> String? {
        let folder = Files.directory(of: file)
        guard folder.hasSuffix("/snap"), ["db", "lmdb"].contains(file.split(separator: "/").last) else { return nil }
        let member = Files.directory(of: folder)
        return member.hasSuffix("/member") || Files.stamp(DataPaths(member: member).log) != nil ? member : nil
    }

    /// The warning for a database without a log.
    var missingLog: String {
        "no log was found for \(path). If this is the database of a member that was running or killed, its last writes are missing; name the "
            + "member's data directory\(logFlag.map { ", or its log with --\($0)" } ?? "")"
    }

    /// Whether a member runs on these files.
    package var isInUse: Bool { database.flatMap { try? !FileDescriptor($0).lockAgainstMembers() } ?? false }

    package func requireLog() throws(ToolError) -> String {
        if let log { return log }
        throw ToolError("\(path) has no log: name the data directory of a member, and with --wal-dir its log if that is elsewhere")
    }
}
