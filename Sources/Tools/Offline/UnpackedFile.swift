import Archives
import CommandLine
import EtcdSystem
import TextFormats

/// The content of a user's file that may be compressed or encrypted: the file itself, or a temporary copy that is there as long as this object.
package final class UnpackedFile {
    package static let identityFlag = CommandFlag("identity", nil, .string, "", "age-keygen file with the private key, for an encrypted backup")

    package let path: String
    private let original: String
    private let copy: TemporaryCopy?

    /// `identityPath` is read only if the file is packed; empty is as nil. `scratch`: the first place to try for the copy.
    /// What is no readable file is left to the caller.
    package init(path: String, identityPath: String?, scratch: String? = nil) throws(ToolError) {
        original = path
        let head = Self.head(of: path)
        do { try ForeignFormat.refuse(head: head, of: path) } catch { throw ToolError("\(error)") }
        copy = Unpacking.isPacked(head: Array(head.prefix(Unpacking.headBytes))) ? try Self.unpack(path, identityPath ?? "", scratch) : nil
        self.path = copy?.path ?? path
    }

    /// Runs `body` with `path`. Its error names the user's file in place of the copy.
    package func reading<Result>(_ body: (String) throws(ToolError) -> Result) throws(ToolError) -> Result {
        defer { withExtendedLifetime(self) {} }
        do { return try body(path) } catch { throw ToolError(naming(error.description), status: error.status) }
    }

    /// `message` with the user's file in place of the copy.
    package func naming(_ message: String) -> String { copy?.naming(original, in: message) ?? message }

    private static func head(of path: String) -> [UInt8] {
        guard (try? Files.kind(path)) == .file else { return [] }
        return (try? FileDescriptor(path).bytes(ForeignFormat.headBytes, at: 0)) ?? []
    }

    private static func unpack(_ path: String, _ identityPath: String, _ scratch: String?) throws(ToolError) -> TemporaryCopy {
        let unpacking: Unpacking = try reported { Unpacking(identities: identityPath.isEmpty ? [] : try AgeIdentity.load(path: identityPath)) }
        let folder = TemporaryCopy.folder(preferring: scratch)
        let advice = folder == scratch ? "" : "; TMPDIR names another place"
        func failure(_ error: FileError) -> ToolError { ToolError("\(path) cannot be unpacked in \(folder): \(error.reason)\(advice)") }
        let copy: TemporaryCopy
        do { copy = try TemporaryCopy(in: folder) } catch { throw failure(error) }
        var (bar, total) = (ProgressBar("unpacking"), 0)
        do {
            try unpacking.unpack(file: path, into: copy.file) { done, all in
                total = all
                bar.update(done, of: all) { GoText.size(UInt64(clamping: $0)) }
            }
        } catch {
            bar.interrupt()
            if error.lacksRoom { throw ToolError("\(error)\(advice)") }
            guard let cause = error.file, cause.path != path else { throw ToolError("\(error)") }
            throw failure(cause)
        }
        bar.finish(total, of: total) { GoText.size(UInt64(clamping: $0)) }
        return copy
    }
}
