import CEtcdSystem
import EtcdBase
import EtcdSystem
import Offline

/// Backups as files of one folder, which may be of another machine. Files with other names are left alone.
final class BackupFolder: BackupStorage {
    private let path: String
    private var hasStoredChanges = false
    var place: String { path }

    init(_ path: String) { self.path = path }

    func prepare() throws(BackupFailure) {
        try BackupFailure.reporting { () throws(FileError) in try Files.makeDirectories(path, permissions: 0o750) }
    }

    /// Opens none of them: one that belongs to another user, or was removed in this moment, must not keep the next backup from being made.
    func list() throws(BackupFailure) -> [Backup] {
        let names = try BackupFailure.reporting { () throws(FileError) in try Files.list(path) }
        return names.compactMap { name in Files.stamp("\(path)/\(name)").flatMap { Backup(name: name, bytes: Int($0.bytes)) } }
    }

    func store(_ source: String, as backup: Backup) throws(BackupFailure) {
        let target = "\(path)/\(backup.name)"
        try BackupFailure.reporting { () throws(FileError) in
            do throws(FileError) { try Files.rename(source, to: target) } catch {
                guard error.code == EXDEV else { throw error }
                try copy(source, to: target)
            }
            try Files.syncDirectory(path)
        }
    }

    func remove(_ backup: Backup) throws(BackupFailure) {
        let file = "\(path)/\(backup.name)"
        try BackupFailure.reporting { () throws(FileError) in
            do throws(FileError) { try Files.removeLarge(file) } catch {
                // The folder's owner may remove what only another user may open. After any other error this is a second attempt.
                try Files.remove(file)
            }
        }
    }

    func fetch(_ backup: Backup, into copy: BackupCopy) throws(BackupFailure) {
        try BackupFailure.reporting { () throws(FileError) in try copy.fill(from: "\(path)/\(backup.name)") }
    }

    private static let partSuffix = ".part"

    private func copy(_ source: String, to target: String) throws(FileError) {
        // Of a copy that was killed.
        for name in try Files.list(path)
        where name.hasSuffix(Self.partSuffix) && Backup(name: String(name.dropLast(Self.partSuffix.count)), bytes: 0) != nil {
            try Files.remove("\(path)/\(name)")
        }
        let part = target + Self.partSuffix
        do throws(FileError) {
            try BackupCopy(part).fill(from: source)
            try Files.rename(part, to: target)
        } catch {
            try? Files.remove(part)
            throw error
        }
    }

    // MARK: Changes

    private var changes: String { "\(path)/\(ChangeFile.folder)" }

    func catalogue() throws(BackupFailure) -> Catalogue {
        // A mark is stored before its backup, and so is listed after it.
        Catalogue(backups: try list(), files: try listChanges(), marks: try names(in: marks).compactMap { HistoryBreak(name: $0) })
    }

    func listChanges() throws(BackupFailure) -> [ChangeFile] {
        try names(in: changes).compactMap { name in Files.stamp("\(changes)/\(name)").flatMap { ChangeFile(name: name, bytes: Int($0.bytes)) } }
    }

    /// Of a folder that is made when it is needed.
    private func names(in folder: String) throws(BackupFailure) -> [String] {
        do throws(FileError) { return try Files.list(folder) } catch {
            guard error.isNotFound || error.code == ENOTDIR else { throw BackupFailure(error) }
            return []
        }
    }

    func store(_ bytes: [UInt8], as file: ChangeFile) throws(BackupFailure) {
        try BackupFailure.reporting { () throws(FileError) in
            if !hasStoredChanges {
                try Files.makeDirectories(changes, permissions: 0o750)
                try Files.syncDirectory(path)
                try removeUnfinishedChanges(before: file.until - 3_600_000)
                hasStoredChanges = true
            }
            try Files.replace("\(changes)/\(file.name)", with: Bytes(bytes))
        }
    }

    /// Of a process that was killed. A younger one may be another recorder's.
    private func removeUnfinishedChanges(before milliseconds: Int64) throws(FileError) {
        for name in try Files.list(changes) where name.hasSuffix(".new") {
            if let file = ChangeFile(name: String(name.dropLast(4)), bytes: 0), file.until < milliseconds { try? Files.remove("\(changes)/\(name)") }
        }
    }

    func read(_ file: ChangeFile) throws(BackupFailure) -> Bytes {
        try BackupFailure.reporting { () throws(FileError) in try Files.read("\(changes)/\(file.name)", bytesMax: ChangeRecords.fileBytesMax) }
    }

    func remove(_ file: ChangeFile) throws(BackupFailure) { try removeIfThere("\(changes)/\(file.name)") }

    private func removeIfThere(_ file: String) throws(BackupFailure) {
        do throws(FileError) { try Files.remove(file) } catch { if !error.isNotFound { throw BackupFailure(error) } }
    }

    // MARK: Breaks

    private var marks: String { "\(path)/\(HistoryBreak.folder)" }

    func store(_ mark: HistoryBreak, reason: String) throws(BackupFailure) {
        try BackupFailure.reporting { () throws(FileError) in
            try Files.makeDirectories(marks, permissions: 0o750)
            try Files.syncDirectory(path)
            // Only its name counts, and another service may store the same one just now.
            let file = try FileDescriptor("\(marks)/\(mark.name)", [.write, .create, .truncate])
            try file.write(Array("\(reason)\n".utf8).rawSpan, at: 0)
            try file.sync()
            try Files.syncDirectory(marks)
        }
    }

    func remove(_ mark: HistoryBreak) throws(BackupFailure) { try removeIfThere("\(marks)/\(mark.name)") }
}
