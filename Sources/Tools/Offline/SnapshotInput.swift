import EtcdBase
import EtcdSystem
import Storage

/// A snapshot file from a user: a bbolt database, followed by the sha256 of its bytes if `snapshot save` wrote it (formats.md
/// §6). It is never changed.
package struct SnapshotInput: ~Copyable {
    package let path: String
    private let file: FileDescriptor
    package let bytes: Int

    package init(_ path: String) throws(ToolError) {
        let file = try Self.open(path)
        let bytes = try reported { try file.size() }
        guard bytes > 0 else { throw ToolError("\(path) is empty: not a snapshot") }
        self.init(path: path, file: file, bytes: bytes)
    }

    private init(path: String, file: consuming FileDescriptor, bytes: Int) {
        self.path = path
        self.file = file
        self.bytes = bytes
    }

    private static func open(_ path: String) throws(ToolError) -> FileDescriptor {
        do throws(FileError) { return try FileDescriptor(path) } catch {
            throw error.isNotFound ? ToolError("stat \(error.path): no such file or directory") : ToolError("\(error)")
        }
    }

    package func checkDigest(_ progress: (Int) -> Bool) throws(ToolError) { try Self.checkDigest(of: file, progress) }

    /// Compares the digest of a snapshot with the bytes before it. `progress` receives the number of bytes read so far, and returns whether to go on.
    package static func checkDigest(of file: borrowing FileDescriptor, _ progress: (Int) -> Bool) throws(ToolError) {
        let bytes = try reported { try file.size() }
        try checkHasDigest(bytes, path: file.path)
        let end = bytes - SHA256.byteCount
        var digest = SHA256()
        var position = 0
        var buffer = ByteBuffer(capacity: 1 << 20)
        var expected: [UInt8] = []
        do throws(FileError) {
            while position < end {
                buffer.removeAll()
                let count = min(1 << 20, end - position)
                try file.read(count, at: position, into: &buffer)
                digest.update(buffer.span)
                position += count
                guard progress(position) else { return }
            }
            expected = try file.bytes(SHA256.byteCount, at: end)
        } catch {
            throw ToolError("\(error)")
        }
        let found = digest.finalize()
        guard found == expected else {
            throw ToolError("expected sha256 \(goList(expected)), got \(goList(found)): \(file.path) is damaged. \(copyAdvice)")
        }
    }

    /// A database is a whole number of pages, so 32 more bytes show that there is a digest.
    static func checkHasDigest(_ bytes: Int, path: String) throws(ToolError) {
        guard bytes % 512 != SHA256.byteCount else { return }
        let cause: String = "\(path) is incomplete, or `snapshot save` did not write it"
        throw ToolError("snapshot missing hash but --skip-hash-check=false: \(cause). \(copyAdvice)")
    }

    private static let copyAdvice: String = "Copy the file again, or use another snapshot"

    private static func goList(_ bytes: [UInt8]) -> String { "[" + bytes.map(String.init).joined(separator: " ") + "]" }
}
