import Glibc
import Platform

/// Reads a configuration file or an environment file to its end, so that it may also be a pipe, which reports no size.
enum SettingsFile {
    private static let bytesMax = 1 << 20

    /// `kind` names the file in messages.
    static func read(_ path: String, _ kind: String) throws(UsageError) -> [UInt8] {
        let bytes: [UInt8]
        do throws(FileError) { bytes = try prefix(of: path, count: bytesMax + 1) } catch { throw UsageError("the \(kind) cannot be read: \(error)") }
        guard bytes.count <= bytesMax else { throw UsageError("the \(kind) \(path) is larger than \(bytesMax >> 20) MiB; check the path") }
        return bytes
    }

    private static func prefix(of path: String, count: Int) throws(FileError) -> [UInt8] {
        let file = try FileDescriptor(path)
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 16 << 10)
        while bytes.count < count {
            let length = unsafe Glibc.read(file.descriptor, &chunk, chunk.count)
            if length == 0 { break }
            if length > 0 { bytes += chunk[..<length] } else if errno != EINTR { throw FileError("read", path, code: errno) }
        }
        return bytes
    }
}
