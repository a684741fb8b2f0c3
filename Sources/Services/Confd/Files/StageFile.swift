import CEtcdSystem
import CommandLine
import EtcdBase
import EtcdSystem
import Glibc
import TextFormats

/// The new contents of a file, synced under another name until they are checked. One thread at a time.
///
/// It is locked while this object lives. So one without a lock is left over from a process that was killed.
final class StageFile: Sendable {
    let path: String
    let attributes: DestinationFile.Attributes
    private let destination: DestinationFile
    private let contents: [UInt8]
    /// Not open for writing, which would keep a check from executing the file.
    private let lock: FileDescriptor

    init(_ contents: [UInt8], _ wanted: DestinationFile.Attributes, for destination: DestinationFile) throws(FileError) {
        let path = Self.directory(for: destination) + "/" + destination.stagePrefix + GoText.hex(Entropy.number(), width: 16)
        let file = try FileDescriptor(path, [.write, .create, .exclusive])
        var isComplete = false
        defer { if !isComplete { try? Files.remove(path) } }
        let lock = try FileDescriptor(path)
        flock(lock.descriptor, LOCK_SH | LOCK_NB)
        try file.write(contents.rawSpan, at: 0)
        let attributes = try wanted.apply(to: file)
        try file.sync()
        isComplete = true
        (self.path, self.attributes, self.destination, self.contents) = (path, attributes, destination, contents)
        self.lock = lock
    }

    /// Beside the file. One that is mounted by itself may be in a directory where nothing can be written.
    private static func directory(for destination: DestinationFile) -> String {
        guard !Files.isWritable(destination.directory), destination.isMountPoint else { return destination.directory }
        return Variables(ProcessEnvironment.all)["TMPDIR"] ?? "/tmp"
    }

    static func removeLeftovers(of destination: DestinationFile) {
        let directory = directory(for: destination)
        for name in (try? Files.list(directory)) ?? [] where name.hasPrefix(destination.stagePrefix) {
            let path = directory + "/" + name
            guard (try? Files.kind(path)) == .file, let file = try? FileDescriptor(path) else { continue }
            if flock(file.descriptor, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK { try? Files.remove(path) }
            _ = consume file
        }
    }

    func discard() { try? Files.remove(path) }

    /// Makes it the file, durably.
    func install() throws(FileError) {
        do throws(FileError) { try Files.rename(path, to: destination.path) } catch {
            defer { discard() }
            guard destination.isMountPoint else { throw error }
            return try rewriteInPlace()
        }
        try Files.syncDirectory(destination.directory)
    }

    /// A mount point cannot be replaced. It is cut off last, so that a reader never finds it empty.
    private func rewriteInPlace() throws(FileError) {
        // A check may have changed the stage file.
        let contents = (try? Files.read(path).array) ?? contents
        let file = try FileDescriptor(destination.path, .writeOnly)
        _ = try? attributes.apply(to: file)
        try file.write(contents.rawSpan, at: 0)
        try file.truncate(to: contents.count)
        try file.sync()
    }

    /// Keeps it under the name that --keep-stage-file promises.
    func keep() throws(FileError) {
        do throws(FileError) { try Files.rename(path, to: Files.directory(of: path) + "/" + destination.keptName) } catch {
            discard()
            throw error
        }
    }
}
