import CommandLine
import EtcdSystem

/// A file for a copy of a user's data, which is there as long as this object.
///
/// Only its owner can read it, and it loses its name before its first byte is written. So nothing stays behind, however the process ends. It is
/// opened by way of /proc, and only where that is missing it keeps its name.
final class TemporaryCopy {
    let file: FileDescriptor
    let path: String

    /// `scratch`, if it can be written to, and otherwise the place for temporary files. In a container, /tmp may be missing or read-only.
    static func folder(preferring scratch: String?) -> String {
        let chosen = ProcessEnvironment.all.first { $0.name == "TMPDIR" && !$0.value.isEmpty }?.value
        let folders = (scratch.map { [$0] } ?? []) + (chosen.map { [$0] } ?? ["/tmp", "/var/tmp", ".", "/dev/shm"])
        return folders.first { (try? Files.kind($0)) == .directory && Files.isWritable($0) } ?? chosen ?? "/tmp"
    }

    init(in folder: String) throws(FileError) {
        let name = "\(folder)/.etcd-unpacked-\(String(Entropy.number(), radix: 16))"
        let file = try FileDescriptor(name, [.write, .create, .exclusive])
        let nameless = "/proc/self/fd/\(file.descriptor)"
        path = Files.stamp(nameless) != nil && (try? Files.remove(name)) != nil ? nameless : name
        self.file = file
    }

    deinit { if path == file.path { try? Files.remove(path) } }

    /// `message` with the user's file in place of this one.
    func naming(_ original: String, in message: String) -> String {
        var (rest, named) = (Array(message.utf8)[...], [UInt8]())
        while let byte = rest.first {
            let isPath = rest.starts(with: path.utf8)
            named += isPath ? Array(original.utf8) : [byte]
            rest = rest.dropFirst(isPath ? path.utf8.count : 1)
        }
        return String(decoding: named, as: UTF8.self)
    }
}
