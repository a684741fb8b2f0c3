import Archives
import CommandLine
import EtcdBase
import EtcdPlatform

/// The content of a user's file that may be compressed or encrypted: the file itself, or a temporary copy that is there as long as this object.
///
/// Only its owner can read the copy, and it loses its name before its first byte is written. So nothing stays behind, however the process ends. It is
/// opened by way of /proc, and only where that is missing it keeps its name.
package final class UnpackedFile {
    package static let identityFlag = CommandFlag("identity", nil, .string, "", "file of age-keygen with the private key, for an encrypted backup")

    package let path: String
    private let original: String
    private let copy: TemporaryCopy?

    /// `identityPath` is read only if the file is packed; empty is as nil. `scratch`: the first place to try for the copy.
    /// What is no readable file is left to the caller.
    package init(path: String, identityPath: String?, scratch: String? = nil) throws(ToolError) {
        original = path
        copy = Unpacking.isPacked(head: Self.head(of: path)) ? try Self.unpack(path, identityPath ?? "", scratch) : nil
        self.path = copy?.path ?? path
    }

    /// Runs `body` with `path`. Its error names the user's file in place of the copy.
    package func reading<Result>(_ body: (String) throws(ToolError) -> Result) throws(ToolError) -> Result {
        defer { withExtendedLifetime(self) {} }
        do { return try body(path) } catch { throw ToolError(naming(error.description), status: error.status) }
    }

    /// `message` with the user's file in place of the copy.
    package func naming(_ message: String) -> String {
        guard copy != nil else { return message }
        var (rest, named) = (Array(message.utf8)[...], [UInt8]())
        while let byte = rest.first {
            let isPath = rest.starts(with: path.utf8)
            named += isPath ? Array(original.utf8) : [byte]
            rest = rest.dropFirst(isPath ? path.utf8.count : 1)
        }
        return String(decoding: named, as: UTF8.self)
    }

    private static func head(of path: String) -> [UInt8] {
        var head = ByteBuffer()
        if (try? Files.kind(path)) == .file { _ = try? FileDescriptor(path).read(Unpacking.headBytes, at: 0, into: &head) }
        return head.span.array
    }

    private static func unpack(_ path: String, _ identityPath: String, _ scratch: String?) throws(ToolError) -> TemporaryCopy {
        let unpacking: Unpacking
        do { unpacking = Unpacking(identities: identityPath.isEmpty ? [] : try AgeIdentity.load(path: identityPath)) } catch {
            throw ToolError("\(error)")
        }
        let copy = try TemporaryCopy(of: path, scratch: scratch)
        var (bar, total) = (ProgressBar("unpacking"), 0)
        do {
            try unpacking.unpack(file: path, into: copy.file) { done, all in
                total = all
                bar.update(done, of: all) { GoText.size(UInt64(clamping: $0)) }
            }
        } catch {
            bar.interrupt()
            guard let failure = error.file, failure.path != path else { throw ToolError("\(error)") }
            throw TemporaryCopy.failure(path, failure, isInScratch: copy.folder == scratch)
        }
        bar.finish(total, of: total) { GoText.size(UInt64(clamping: $0)) }
        return copy
    }

    private final class TemporaryCopy {
        let file: FileDescriptor
        let folder: String
        let path: String

        /// In a container, /tmp may be missing or read-only.
        convenience init(of original: String, scratch: String?) throws(ToolError) {
            let chosen = ProcessEnvironment.all.first { $0.name == "TMPDIR" && !$0.value.isEmpty }?.value
            let folders = (scratch.map { [$0] } ?? []) + (chosen.map { [$0] } ?? ["/tmp", "/var/tmp", ".", "/dev/shm"])
            let folder = folders.first { (try? Files.kind($0)) == .directory && Files.isWritable($0) } ?? chosen ?? "/tmp"
            do { try self.init(in: folder) } catch { throw Self.failure(original, error, isInScratch: folder == scratch) }
        }

        private init(in folder: String) throws(FileError) {
            let name = "\(folder)/.etcd-unpacked-\(String(Entropy.number(), radix: 16))"
            let file = try FileDescriptor(name, [.write, .create, .exclusive])
            let nameless = "/proc/self/fd/\(file.descriptor)"
            path = Files.stamp(nameless) != nil && (try? Files.remove(name)) != nil ? nameless : name
            self.folder = folder
            self.file = file
        }

        deinit { if path == file.path { try? Files.remove(path) } }

        static func failure(_ original: String, _ error: FileError, isInScratch: Bool) -> ToolError {
            let advice = isInScratch ? "" : "; TMPDIR names another place"
            return ToolError("\(original) cannot be unpacked in \(Files.directory(of: error.path)): \(error.reason)\(advice)")
        }
    }
}
