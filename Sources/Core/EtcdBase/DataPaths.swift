/// The paths in a member's data directory (formats.md §1), for the member, its settings and the tools.
package struct DataPaths: Sendable, Equatable {
    /// The folder `member`. A copy of it may have any name.
    package let member: String
    /// The directory of the log: `member/wal`, or a dedicated one (`--wal-dir`).
    package let log: String

    /// `log` is nil or empty for the default place.
    package init(_ dataDirectory: String, log: String? = nil) { self.init(member: Self.trimmed(dataDirectory) + "/member", log: log) }

    package init(member: String, log: String? = nil) {
        self.member = member
        self.log = log.flatMap { $0.isEmpty ? nil : Self.trimmed($0) } ?? member + "/wal"
    }

    package var snap: String { member + "/snap" }
    package var database: String { Self.database(in: snap) }
    /// The database of upstream etcd, or the checkpoint of `--keep-bbolt`.
    package var goDatabase: String { Self.goDatabase(in: snap) }
    /// Where upstream etcd's database is kept after a migration. Under its own name, scripts would keep copying the outdated data.
    package var formerGoDatabase: String { snap + "/bbolt.before-takeover" }
    /// Has the number of the layout, and serves as the lock.
    package var layoutFile: String { member + "/layout" }
    package var incarnationFile: String { member + "/incarnation" }
    /// Has the incarnations of the other members.
    package var incarnationsFile: String { member + "/incarnations" }
    package var originFile: String { member + "/origin" }
    package var siteMemoryFile: String { member + "/takeovers" }
    /// A fenced member's copy of `siteMemoryFile`. The log may be moved or kept without the folder `member`.
    package var fenceFile: String { log + "/fenced" }
    /// Exists while `--keep-bbolt` is on, also if the checkpoint is lost.
    package var keepBboltFile: String { member + "/keep-bbolt" }

    package static func database(in snap: String) -> String { snap + "/lmdb" }
    package static func goDatabase(in snap: String) -> String { snap + "/db" }

    /// File names are appended to a path, so it must not end in a slash.
    package static func trimmed(_ path: String) -> String {
        var path = path[...]
        while path.utf8.count > 1, path.hasSuffix("/") { path.removeLast() }
        return String(path)
    }
}

/// What a data directory holds. `DataPaths.contents` reads it.
package struct DataContents: Sendable, Equatable {
    package var hasLog: Bool = false
    package var hasOwnDatabase: Bool = false
    package var hasGoDatabase: Bool = false
    /// Whether `member/snap` has any file, such as a `.snap` file or a database that was put aside.
    package var hasFilesInSnap: Bool = false

    package init() {}

    package var hasData: Bool { hasLog || hasOwnDatabase || hasGoDatabase }
    /// There is no trace of data either.
    package var isEmpty: Bool { !hasLog && !hasFilesInSnap }
}
