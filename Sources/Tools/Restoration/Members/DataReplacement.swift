import DataFiles
import EtcdBase
import EtcdSystem
import Offline
import Storage

/// Gives some members other data, and keeps what they had.
///
/// The new data is built beside the old while the members run. Then all of them are stopped, and only then is any directory changed, by two
/// renames. An interruption before that has no effect. After it, no member starts until a restore has finished (`RestoreMarks`).
package final class DataReplacement {
    package let directories: MemberDirectories
    package let names: [String]
    /// Locked: against another restore, and to ask the members to stop.
    private var held: [HeldFile] = []
    /// The members' own locks, once they have stopped.
    private var dataLocks: [String: [HeldFile]] = [:]
    private var claimed: [String] = []
    /// The kept copy that is moved into place instead of the staged data.
    var movedCopy: String?

    private final class HeldFile {
        let file: FileDescriptor
        init(_ file: consuming FileDescriptor) { self.file = file }

        /// Nil if somebody else has locked it.
        static func lock(_ path: String, _ mode: FileDescriptor.Mode = .write) throws(FileError) -> HeldFile? {
            let file = try FileDescriptor(path, mode)
            return try file.lockExclusively() ? HeldFile(file) : nil
        }
    }

    package init(_ directories: MemberDirectories, _ names: [String]) throws(ToolError) {
        self.directories = directories
        self.names = names
        for name in names { try reported { try claim(name) } }
    }

    /// Lets the members start again.
    deinit {
        for name in claimed {
            try? Files.removeTree(staging(name))
            try? Files.remove(marks(name).stopFile)
            try? Files.remove(marks(name).returnFile)
        }
    }

    private func marks(_ name: String) -> RestoreMarks { RestoreMarks(directories.path(name)) }
    private func member(_ name: String) -> String { directories.paths(name).member }

    /// A data directory in which to build the member's new data. If it stays empty, the member gets none.
    package func staging(_ name: String) -> String { marks(name).folder + "/new" }

    private func claim(_ name: String) throws {
        let (path, folder) = (directories.path(name), marks(name).folder)
        if !directories.holdTheirLogs, try !WALReader.exists(directories.paths(name).log), !directories.paths(name).snapshots.isEmpty {
            throw ToolError("\(path) has no log. If it is elsewhere (--wal-dir), use etcdutl snapshot restore; if it is lost, add --no-wal-dir")
        }
        try Files.makeDirectories(folder)
        guard let lock = try HeldFile.lock(folder + "/lock", [.write, .create]) else {
            throw ToolError("another restore is running in \(path); wait until it ends")
        }
        held.append(lock)
        claimed.append(name)
        // A volume that was made anew belongs to root.
        if try Files.permissions(path) & 0o002 == 0, try Files.kind(member(name)) == nil { try directories.owner?.take(path) }
        try directories.owner?.takeTree(folder)
        try? Files.remove(marks(name).returnFile)
        try Files.removeTree(staging(name))
        try Files.makeDirectories(staging(name))
    }

    /// Lets `prepare` run again.
    package func discardPrepared() throws(ToolError) { try reported { for name in names { try Files.removeContents(staging(name)) } } }

    // MARK: Stopping the members

    /// Ours lock the first file, and members of both kinds the newest segment of their log. Nil if the member runs.
    private func lockData(_ name: String) throws(FileError) -> [HeldFile]? {
        let log = directories.paths(name).log
        let newest = ((try? Files.list(log)) ?? []).compactMap { WALSegmentName(fileName: $0) }.max()
        var locks: [HeldFile] = []
        for path in [directories.paths(name).layoutFile] + (newest.map { ["\(log)/\($0)"] } ?? []) where Files.stamp(path) != nil {
            guard let lock = try HeldFile.lock(path) else { return nil }
            locks.append(lock)
        }
        return locks
    }

    package func isRunning(_ name: String) throws(ToolError) -> Bool { try reported { try lockData(name) == nil } }

    /// Asks the members to stop, and waits until all have.
    package func stopMembers(timeout: Interval) throws(ToolError) {
        let limit = Clock.now + timeout
        let waker = Waker()
        for name in names { try reported { try requestStop(name) } }
        for name in names {
            while true {
                if let locks = try reported({ try lockData(name) }) {
                    dataLocks[name] = locks
                    break
                }
                guard Clock.now < limit else {
                    throw ToolError(
                        "\(name) still runs, and nothing was replaced: stop it, and try again. Only etcd-swift members stop when asked")
                }
                waker.park(until: Clock.now + .milliseconds(50))
            }
        }
    }

    /// The members that have stopped, and start again by themselves when this value is gone.
    package var returning: [String] { names.filter { Files.stamp(marks($0).returnFile) != nil } }

    /// The file gets its name when it is locked and the member may open it.
    private func requestStop(_ name: String) throws {
        let path = marks(name).stopFile
        guard let lock = try HeldFile.lock(path + ".new", [.write, .create]) else { throw ToolError("another program has locked \(path).new") }
        held.append(lock)
        try directories.owner?.take(path + ".new")
        try Files.rename(path + ".new", to: path)
    }

    // MARK: Replacing

    /// Puts the new data in place, after `stopMembers`. Returns the name under which the old data is kept. By default, that is the time.
    package func commit(keepingAs wanted: String? = nil) throws(ToolError) -> String {
        try reported {
            let fresh = unusedName(like: wanted ?? Self.timeName)
            // The repetition of an interrupted restore completes the copy that that one has begun.
            let kept = names.lazy.compactMap { self.marks($0).unfinishedRestore }.first ?? fresh
            for name in names { try directories.owner?.takeTree(staging(name)) }
            for name in names {
                try Files.replace(marks(name).replacingFile, with: Bytes(kept))
                try directories.owner?.take(marks(name).replacingFile)
            }
            for name in names {
                let isKept = try Files.kind(directories.keptData(name, kept)) != nil
                try replace(name, keeping: isKept ? fresh : kept)
            }
            try markFinished()
            return kept
        }
    }

    /// Lets the members start after a replacement, which may have been interrupted just before this step.
    package func markFinished() throws(ToolError) {
        try reported {
            for name in names where marks(name).unfinishedRestore != nil {
                try Files.remove(marks(name).replacingFile)
                try Files.syncDirectory(marks(name).folder)
            }
        }
    }

    private func replace(_ name: String, keeping kept: String) throws {
        let folder = "\(directories.keptFolder(name))/\(kept)"
        try Files.makeDirectories(folder)
        for path in [directories.keptFolder(name), folder] { try directories.owner?.take(path) }
        if let movedCopy { try swapCredentials(of: name, with: directories.keptEntry(name, movedCopy), keepingIn: folder) }
        if try Files.kind(member(name)) != nil {
            do throws(FileError) { try Files.rename(member(name), to: DataPaths(folder).member) } catch {
                guard error.mayComeFromOpenFile else { throw error }
                // The marks still keep the member from starting.
                dataLocks[name] = nil
                try Files.rename(member(name), to: DataPaths(folder).member)
            }
        }
        try Files.syncDirectory(folder)
        let source: String = movedCopy.map { directories.keptData(name, $0) } ?? DataPaths(staging(name)).member
        if try Files.kind(source) != nil { try Files.rename(source, to: member(name)) }
        try Files.syncDirectory(directories.path(name))
        if let movedCopy { try Files.removeTree(directories.keptEntry(name, movedCopy)) }
    }

    /// The time in UTC, such as 2026-12-26T10-30-00Z. `--at` accepts it.
    private static var timeName: String { String(LogFormat.time(Clock.wallNanoseconds / 1000).prefix(19).map { $0 == ":" ? "-" : $0 }) + "Z" }

    private func unusedName(like wanted: String) -> String {
        let used = Set(directories.kept.map(\.name))
        var (name, count) = (wanted, 1)
        while used.contains(name) {
            count += 1
            name = "\(wanted).\(count)"
        }
        return name
    }
}

extension SnapFiles {
    fileprivate var isEmpty: Bool { ((try? names()) ?? []).isEmpty }
}
