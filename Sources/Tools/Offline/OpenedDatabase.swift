import CommandLine
import EtcdBase
import EtcdSystem
import Storage

/// The one way from a path that a user names to the data that is meant: a snapshot, a backup, a database file or a stopped member, ours or Go's.
///
/// A packed file is unpacked. A database that is behind its log is copied, and the log is applied to the copy (`LogTail`). The user's files are only
/// read, and no member can start on them as long as this object lives. For one thread.
package final class OpenedDatabase {
    package let files: StoredFiles
    /// As it is stored, without the log.
    package let file: UnpackedFile
    let stored: Result<StoredDatabase, any Error>
    /// Known after `current`.
    package private(set) var findings = LogFindings()

    private let scratch: String?
    private var isLogRead = false
    private var isCopyAtFault: Bool = false
    private var replayed: TemporaryCopy?

    /// `scratch`: the first place to try for copies. `timeout`: how long to wait for a member that is still stopping. What is wrong with the content
    /// of the file is left to its reader.
    package init(_ files: StoredFiles, identityPath: String?, scratch: String? = nil, timeout: Interval = .zero) throws(ToolError) {
        guard let path = files.database else {
            throw ToolError("\(files.path) has no database (member/snap/lmdb or db): name a snapshot, a backup or the data directory of a member")
        }
        let file = try UnpackedFile(path: path, identityPath: identityPath, scratch: scratch)
        stored = Result { try StoredDatabase(file.path, timeout: timeout) }
        (self.files, self.file, self.scratch) = (files, file, scratch)
    }

    /// A file with all that the member has committed: the stored one, or a bbolt file without a digest. `work`: a directory for files with names,
    /// which a kill would leave behind; nil for that of the copies.
    package func current(workingIn work: String? = nil) throws(ToolError) -> String {
        if !isLogRead {
            isLogRead = true
            try applyLog(workingIn: work)
        }
        return replayed?.path ?? file.path
    }

    /// Runs `body` with the `current` data as a bbolt file. Its error names the user's file in place of a copy.
    func readingSnapshot<Value>(_ body: (String) throws(ToolError) -> Value) throws(ToolError) -> Value {
        do { return try PortableSnapshot(current()).reading(body) } catch {
            throw ToolError(naming(error.description), status: error.status)
        }
    }

    /// `message` with the user's file in place of the copies.
    package func naming(_ message: String) -> String { file.naming(replayed?.naming(files.path, in: message) ?? message) }

    /// For a reader that is better served by the stored data than by none.
    func goOnWithoutLog(after error: ToolError) {
        findings = LogFindings(lack: "\(error). The database is taken as it is, without its last changes", failure: (error, isCopyAtFault))
    }

    private func applyLog(workingIn work: String?) throws(ToolError) {
        guard case .success(let database) = stored else {
            if files.isInUse { findings.lack = "a member runs on \(files.path), so that its database is not up to date; use etcdctl snapshot save" }
            return
        }
        // A snapshot is complete in itself, also where somebody has copied it into a data directory.
        if database.hasDigest, files.log == nil || files.member != nil { return }
        guard let log = files.log else { return findings.lack = files.missingLog }
        guard let position = try? database.position() else { return }
        var tail = LogTail(of: files, in: log, after: position.index)
        defer { findings = tail.findings }
        guard tail.isNeeded else { return }
        let folder = TemporaryCopy.folder(preferring: scratch)
        do { replayed = try tail.apply(to: file.path, isLMDB: database.isLMDB, in: folder, workingIn: work ?? folder) } catch {
            isCopyAtFault = error is FileError || (error as? BackendError).map { $0.damage == nil } == true
            let advice = folder == scratch ? "" : "; TMPDIR names another place, which needs space for twice the size of the database"
            let reason = (error as? BackendError)?.damage.map { "the database is damaged: \($0)" } ?? "\(error)\(advice)"
            throw ToolError(naming("the database of \(files.path) is behind its log, which cannot be applied to a copy: \(reason)"))
        }
    }
}

/// What the user has to know about the log of a database.
package struct LogFindings {
    /// Entries with a request that were applied from the log, and those that the member did not know to be committed.
    package internal(set) var applied = 0
    package internal(set) var uncommitted = 0
    /// What was taken from the log.
    package internal(set) var note: String?
    /// Why the data may have writes that the cluster has dropped.
    package internal(set) var doubt: String?
    /// Why the data may be older than what the member has acknowledged.
    package internal(set) var lack: String?
    /// Why the log was not applied, and whether the cause lies in the temporary copy instead of the member's files.
    var failure: (error: ToolError, isOfCopy: Bool)?

    /// Prints to standard error. `withLack`: false for a caller that decides about it.
    package func tell(withLack: Bool = true) {
        if let note { StandardStreams.errorLine("Note: " + note) }
        if let doubt { StandardStreams.errorLine("Warning: " + doubt) }
        if withLack, let lack { StandardStreams.errorLine("Warning: " + lack) }
    }
}
