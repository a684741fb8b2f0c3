import EtcdBase
import EtcdSystem
import EtcdWire

/// A member's data directory: checked, created where missing, and locked for as long as this value lives.
///
/// It removes nothing except the leftover files that formats.md §1 names, and does not interpret the log and the database.
@dynamicMemberLookup
package struct DataDirectory: Sendable {
    package let path: String
    package let paths: DataPaths
    package subscript<Value>(dynamicMember key: KeyPath<DataPaths, Value>) -> Value { paths[keyPath: key] }
    /// Whether there is a database of either kind. An empty file holds none.
    package var hasDatabase: Bool { [paths.database, paths.goDatabase].contains { (Files.stamp($0)?.bytes ?? 0) > 0 } }

    /// A random number that identifies this data directory, drawn when it was created. Other members recognise by it a member
    /// that returns under its old name without its data. It belongs to the log (`DataDirectory+Incarnation.swift`).
    package internal(set) var incarnation: UInt64

    /// No member has opened the directory before. It was empty, or another program has written it.
    package private(set) var isFirstUse: Bool = false

    /// The name of a file that was here before the member. It is left alone, as etcd does, but the wrong directory may have been named.
    package private(set) var otherFile: String?

    /// Held while any copy of this value lives.
    private let lock: Lock

    private final class Lock: Sendable {
        let file: FileDescriptor
        init(_ file: consuming FileDescriptor) { self.file = file }
    }

    /// The layout that this program writes and reads; stored in `member/layout`, which etcd ignores.
    package static let layout = 1

    /// The directory in which a restore works. No member starts while it is there.
    package static let restoring = "member.restoring"

    /// Opens or creates the data directory at `path`. Its log is at `log`, or at the default place if that is nil or empty. `files` are those
    /// that this program writes besides, perhaps into the same directory: they are no other data.
    package static func open(_ path: String, log: String? = nil, besides files: [String] = []) throws(DataDirectoryError) -> DataDirectory {
        let path = DataPaths.trimmed(path)
        let paths = DataPaths(path, log: log)
        try makeOrUse(path)
        guard Files.isWritable(path) else { throw .notWritable(path) }
        let member = paths.member
        let names = try inDirectory { () throws(FileError) in try Files.list(path) }
        let unfinished = "\(names.contains("member") ? member : path)/\(restoring)"
        if (try? Files.kind(unfinished)) != nil { throw .unfinishedRestore(unfinished) }
        var otherFile: String?
        if !names.contains("member") {
            guard !names.contains("snap") || !names.contains("wal") else { throw .memberFolder(path) }
            // Names that a mount point has by itself are not data, nor are the certificates of --auto-tls, which are made first.
            otherFile = names.first { name in
                !["lost+found", "fixtures"].contains(name) && !name.hasPrefix(".") && !files.contains { EarlierFiles.isPart(name, of: $0) }
            }
        }
        for directory in [member, paths.snap] {
            try makeOrUse(directory)
            guard Files.isWritable(directory) else { throw .notWritable(directory) }
        }
        let lock = try takeLock(paths.layoutFile)
        try inDirectory { () throws(FileError) in try adoptIncarnationOfLog(paths) }
        let isFirstUse: Bool = Files.stamp(paths.incarnationFile) == nil
        var opened = DataDirectory(path: path, paths: paths, incarnation: try takeIncarnation(paths.incarnationFile), lock: lock)
        opened.otherFile = otherFile
        opened.isFirstUse = isFirstUse
        try opened.checkContent()
        try inDirectory { () throws(FileError) in
            try opened.snapshots.removeLeftovers()
            // A process that was killed right after renaming a file may have left a name that is not durable yet.
            try Files.syncDirectory(opened.snap)
            try Files.syncDirectory(member)
        }
        return opened
    }

    /// The directories of the data, and the files in them, whose permissions let other users of this machine in. What cannot be
    /// inspected is left out.
    package var openToOthers: [String] {
        func isOpen(_ path: String) -> Bool {
            // A sticky directory, such as the image's volume, is meant for all users; what the member makes in it is its own.
            guard let mode = try? Files.permissions(path), mode & 0o1000 == 0 else { return false }
            return mode & 0o077 != 0
        }
        // Nothing below a closed directory can be reached.
        var directories = isOpen(path) ? [path, paths.member, paths.snap] : []
        if isOpen(path) || !paths.log.hasPrefix(path + "/") { directories.append(paths.log) }
        var open: [String] = []
        for directory in directories where isOpen(directory) {
            open.append(directory)
            let files = ((try? Files.list(directory)) ?? []).map { "\(directory)/\($0)" }
            open += files.filter { (try? Files.kind($0)) == .file && isOpen($0) }
        }
        return open
    }

    package func write(origin text: String) throws(FileError) { try Files.replace(paths.originFile, with: Bytes(text + "\n")) }

    private static func makeOrUse(_ directory: String) throws(DataDirectoryError) {
        let kind = try inDirectory { () throws(FileError) in try Files.kind(directory) }
        guard let kind else { return try inDirectory { () throws(FileError) in try Files.makeDirectories(directory) } }
        guard kind == .directory else { throw .notADirectory(directory) }
    }

    /// The layout file also serves as the lock. Its number is checked under the lock.
    private static func takeLock(_ path: String) throws(DataDirectoryError) -> Lock {
        let lock = Lock(try inDirectory { () throws(FileError) in try FileDescriptor(path, [.write, .create]) })
        guard try inDirectory({ () throws(FileError) in try lock.file.lockExclusively() }) else { throw .locked(path) }
        let text = try inDirectory { () throws(FileError) in
            var buffer = ByteBuffer(capacity: 32)
            try lock.file.read(32, at: 0, into: &buffer)
            return String(decoding: buffer.span.array.prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self)
        }
        if text.isEmpty {
            try inDirectory { () throws(FileError) in
                try lock.file.write(Bytes("\(layout)\n").span, at: 0)
                try lock.file.sync()
            }
            return lock
        }
        guard let found = Int(text), found > 0, found <= layout else { throw .unknownLayout(path, found: text) }
        return lock
    }

    /// A directory without this number (from an earlier release or another implementation) gets one.
    package static func takeIncarnation(_ path: String) throws(DataDirectoryError) -> UInt64 {
        let exists = try inDirectory { () throws(FileError) in try Files.kind(path) != nil }
        if exists {
            let text = try inDirectory { () throws(FileError) in String(decoding: try Files.read(path).array, as: UTF8.self) }
            let digits = text.prefix { $0.isHexDigit }
            guard digits.utf8.count == 16, let number = UInt64(digits, radix: 16) else { throw .damagedIncarnation(path, found: text) }
            return number
        }
        let number = Entropy.number()
        try inDirectory { () throws(FileError) in try Files.replace(path, with: Bytes(Hex.text(number, width: 16) + "\n")) }
        return number
    }

    /// .snap files without a log belong to a data directory that lost its log. Starting from nothing there would lose the
    /// cluster's data.
    private func checkContent() throws(DataDirectoryError) {
        let hasLog: Bool
        do { hasLog = try WALReader.exists(paths.log) } catch { throw .log(error) }
        // A member that rejoins may have ended between putting its log aside and the rest.
        guard !hasLog, (try? readSiteMemory())?.rejoinSeconds ?? 0 == 0 else { return }
        let names = try inDirectory { () throws(FileError) in try paths.snapshots.names() }
        if let name = names.last { throw .logMissing(paths.log, snapshot: "\(paths.snap)/\(name)") }
    }
}

private func inDirectory<R: ~Copyable>(_ body: () throws(FileError) -> R) throws(DataDirectoryError) -> R {
    do { return try body() } catch { throw .file(error) }
}
