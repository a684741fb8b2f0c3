import CommandLine
import EtcdBase
import EtcdSystem
import Storage

/// A file that a user names where etcd takes a snapshot or a member's `db`, as a bbolt file.
///
/// A packed file is unpacked, and the database of one of our members is converted, into a temporary file that is there as long as this object.
/// The user's file is only read.
package final class PortableSnapshot {
    package let path: String
    private let folder: String?
    private let unpacked: UnpackedFile

    /// `scratch`: a directory with room for twice the file; nil: that for temporary files.
    package init(_ file: String, identityPath: String? = nil, scratch: String? = nil) throws(ToolError) {
        unpacked = try UnpackedFile(path: file, identityPath: identityPath, scratch: scratch)
        let content = unpacked.path
        try unpacked.reading { content throws(ToolError) in _ = try SnapshotInput(content) }
        guard try reported({ try Self.isOurDatabase(content) }) else {
            (path, folder) = (content, nil)
            return
        }
        let temporary = ProcessEnvironment.all.first { $0.name == "TMPDIR" && !$0.value.isEmpty }?.value ?? "/tmp"
        let folder = "\(scratch ?? temporary)/etcd-snapshot-\(String(Entropy.number(), radix: 16))"
        (path, self.folder) = (folder + "/db", folder)
        do { try Self.convert(content, in: folder, to: path) } catch let error as ToolError { throw error } catch let error as BackendError {
            guard let damage = error.damage else { throw ToolError("\(file): \(error)") }
            throw ToolError("\(file) is damaged: \(damage). In its data directory, etcdutl snapshot salvage saves what is intact")
        } catch {
            throw ToolError("\(file) is a member's database and has to be converted: \(error)\(scratch == nil ? "; TMPDIR names another place" : "")")
        }
    }

    deinit { if let folder { try? Files.removeTree(folder) } }

    /// Runs `body` with `path`. Its error names the user's file in place of an unpacked copy.
    package func reading<Result>(_ body: (String) throws(ToolError) -> Result) throws(ToolError) -> Result {
        defer { withExtendedLifetime(self) {} }
        return try unpacked.reading { _ throws(ToolError) in try body(path) }
    }

    private static func isOurDatabase(_ file: String) throws -> Bool {
        let start: [UInt8] = try FileDescriptor(file).bytes(4096, at: 0)
        return Engine.isStore(beginningWith: start.rawSpan)
    }

    /// By way of a copy: opening a database makes a file beside it, and converts one of an earlier format.
    private static func convert(_ file: String, in folder: String, to path: String) throws {
        let source = try FileDescriptor(file)
        guard source.lockAgainstMembers() else {
            throw ToolError("a member runs on \(file). Stop it, or use etcdctl snapshot save, which copies the data of a running member")
        }
        let copy = folder + "/lmdb"
        try Files.makeDirectory(folder)
        try Files.copy(file, to: copy)
        do {
            let backend = try Backend.open(path: copy, mapBytes: Engine.mapBytes(forFileOf: try source.size()))
            var export = try BoltExport(to: path)
            while try export.step(backend.makeWriter()) == .more {}
        }
        try Files.remove(copy)
    }
}
