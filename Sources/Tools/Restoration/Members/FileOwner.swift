import EtcdBase
import EtcdSystem
import Glibc
import Offline

/// The user and group that a member runs as. A tool that runs as root gives them the files that it makes for the member.
package struct FileOwner: Equatable, Sendable {
    let user: uid_t
    let group: gid_t

    /// From "user:group" or "user", as numbers.
    package init?(_ text: String) {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false).map { UInt32($0) }
        guard parts.count <= 2, let user = parts[0], let group = parts[parts.count - 1] else { return nil }
        (self.user, self.group) = (user, group)
    }

    /// From /etc/passwd, because a static program has no name service.
    package init?(account: String) {
        let rows: [[Substring]] = (Files.systemText("/etc/passwd") ?? "").split(separator: "\n").map {
            $0.split(separator: ":", omittingEmptySubsequences: false)
        }
        guard let row = rows.first(where: { $0.count > 3 && $0[0] == account }) else { return nil }
        self.init("\(row[2]):\(row[3])")
    }

    /// Nil if there is no such file.
    package init?(of path: String) {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else { return nil }
        (user, group) = (status.st_uid, status.st_gid)
    }

    package func take(_ path: String) throws(FileError) {
        guard FileOwner(of: path) != self else { return }
        guard unsafe lchown(path, user, group) == 0 else { throw FileError("give user \(user)", path, code: errno) }
    }

    /// With everything in it.
    func takeTree(_ path: String) throws(FileError) {
        try take(path)
        guard try Files.kind(path) == .directory else { return }
        for name in try Files.list(path) { try takeTree(path + "/" + name) }
    }

    /// Has no effect unless this process runs as root and `path` is an ordinary file or a folder.
    package static func giveToOwnerOfFolder(_ path: String) throws(ToolError) {
        guard geteuid() == 0, [.file, .directory].contains(try? Files.kind(path)) else { return }
        try reported { try FileOwner(of: Files.directory(of: path))?.take(path) }
    }
}
