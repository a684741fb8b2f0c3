import EtcdBase
import EtcdSystem
import Glibc

/// Reads a configuration file or an environment file, with messages that say which of them it is.
enum SettingsFile {
    private static let bytesMax = 1 << 20

    /// `kind` names the file in messages.
    static func read(_ path: String, _ kind: String) throws(UsageError) -> [UInt8] {
        do throws(FileError) { return try Files.read(path, bytesMax: bytesMax).array } catch {
            guard error.code == EFBIG else { throw UsageError("the \(kind) cannot be read: \(error)") }
            throw UsageError("the \(kind) \(path) is larger than \(bytesMax >> 20) MiB; check the path")
        }
    }
}
