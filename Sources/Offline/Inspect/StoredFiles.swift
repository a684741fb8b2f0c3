import DataFiles
import EtcdBase
import EtcdPlatform

/// Decides which files a user means by a path: a data directory, its folder `member`, `snap` or `wal`, or a single file.
package struct StoredFiles {
    package let path: String
    /// Nil if the directory has none.
    package let database: String?
    /// The directory of the log; nil if none was found.
    package let log: String?
    /// The folder `member`; nil for a file that is in no data directory.
    package let member: String?

    /// `log`: empty for the place inside of the data directory.
    package init(_ path: String, log: String = "") throws(ToolError) {
        self.path = path
        do {
            switch try Files.kind(path) {
            case .file:
                let folder = Files.directory(of: PathText.absolute(path))
                let isOfMember = folder.hasSuffix("/member/snap") && ["db", "lmdb"].contains(path.split(separator: "/").last)
                (database, member) = (path, isOfMember ? Files.directory(of: folder) : nil)
            case .directory:
                let names = try Files.list(path)
                let isInside = names.contains { ["db", "lmdb"].contains($0) || $0.hasSuffix(".wal") }
                let folder = names.contains("member") ? path + "/member" : isInside ? path + "/.." : path
                // After a takeover the database of the Go member is outdated.
                database = try ["\(path)/lmdb", "\(path)/db", "\(folder)/snap/lmdb", "\(folder)/snap/db"].first { name in
                    try Files.kind(name) == .file && Files.stamp(name)?.bytes != 0
                }
                member = folder
            case .other, nil: (database, member) = (nil, nil)
            }
        } catch { throw ToolError("\(error)") }
        guard database != nil || member != nil else {
            throw ToolError(Files.stamp(path) == nil ? "\(path): no such file or directory" : "\(path) is no regular file; save its content in one")
        }
        let isFile = database == path
        let places = log.isEmpty ? member.map { (isFile ? [] : [path]) + [$0 + "/wal"] } ?? [] : [log]
        do { self.log = try places.first(where: WALReader.exists) } catch { throw ToolError("\(error)") }
        if !log.isEmpty, self.log == nil { throw ToolError("--wal-dir: there is no log in \(log)") }
    }

    /// Whether a member runs on these files.
    package var isInUse: Bool { database.flatMap { try? !FileDescriptor($0).lockAgainstMembers() } ?? false }

    package func requireLog() throws(ToolError) -> String {
        if let log { return log }
        throw ToolError("\(path) has no log: name the data directory of a member, and with --wal-dir its log if that is elsewhere")
    }
}
