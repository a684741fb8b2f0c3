import EtcdBase
import EtcdSystem
import Glibc

/// The file that a resource writes, behind any symbolic links, and the names of the files that this program keeps beside it. Any thread.
struct DestinationFile: Sendable {
    struct Attributes: Equatable, Sendable, CustomStringConvertible {
        var mode: UInt32
        var uid: UInt32
        var gid: UInt32

        var description: String { "mode 0\(String(mode, radix: 8)), uid \(uid), gid \(gid)" }
    }

    let path: String
    /// Nil: there is no such file yet.
    let attributes: Attributes?
    /// A link on the way whose owner is not root, this process or the file's owner. That user could point it at any file.
    let foreignLink: String?

    /// confd replaces a link itself, and leaves its target alone.
    init(_ resource: TemplateResource, _ settings: ConfdSettings) throws(FileError) {
        let given = resource.destination
        var (path, status) = (given, stat())
        var links: [(path: String, owner: UInt32)] = []
        for _ in 0..<40 where !settings.followsOriginal {
            guard let text = Files.target(ofLink: path) else { break }
            links.append((path, unsafe lstat(path, &status) == 0 ? status.st_uid : .max))
            path = text.hasPrefix("/") ? text : Files.directory(of: path) + "/" + text
        }
        self.path = path
        let exists = unsafe stat(path, &status) == 0
        guard exists || errno == ENOENT else { throw FileError("inspect", given, code: errno) }
        attributes = exists ? Attributes(status) : nil
        let trusted = [0, geteuid()] + (exists ? [status.st_uid] : [])
        foreignLink = links.first { !trusted.contains($0.owner) }?.path
    }

    var directory: String { Files.directory(of: path) }

    /// Short enough for a suffix.
    private var hiddenName: String {
        let name = path.utf8.split(separator: UInt8(ascii: "/")).last.map(Array.init) ?? []
        return "." + (name.count <= 200 ? String(decoding: name, as: UTF8.self) : "\(CRC32C.checksum(name.rawSpan))")
    }

    /// What the names of its stage files begin with.
    var stagePrefix: String { hiddenName + ".confd-stage-" }
    /// For --keep-stage-file.
    var keptName: String { hiddenName + ".staged" }
    /// An empty file that exists from before the file is replaced until its reload has succeeded.
    var reloadMarker: String { directory + "/" + hiddenName + ".confd-reload" }

    var isMountPoint: Bool { Files.resolved(path).map { Files.isMountPoint($0) } ?? false }
}

extension DestinationFile.Attributes {
    init(_ status: stat) { self.init(mode: status.st_mode & 0o7777, uid: status.st_uid, gid: status.st_gid) }

    /// Returns what the file has then: a process may lack the right to give a file away.
    func apply(to file: borrowing FileDescriptor) throws(FileError) -> Self {
        // The owner first, because changing it clears the set-user-ID bit.
        if fchown(file.descriptor, uid, gid) != 0 {
            guard [EPERM, EINVAL, ENOTSUP].contains(errno) else { throw FileError("change the owner of", file.path, code: errno) }
            _ = fchown(file.descriptor, .max, gid)
        }
        var status = stat()
        guard unsafe fstat(file.descriptor, &status) == 0 else { throw FileError("inspect", file.path, code: errno) }
        guard Self(status).mode == mode || fchmod(file.descriptor, mode) == 0 else { throw FileError("change the mode of", file.path, code: errno) }
        return Self(mode: mode, uid: status.st_uid, gid: status.st_gid)
    }
}
