import CEtcdSystem

/// What a program wanted of a file that the system has denied it, and the advice for its user.
package enum FileAccess: Hashable, Sendable {
    case read, write

    /// Names the file or directory that is in the way, what is needed of it, the user, and the ways out. It looks at the file system.
    package func advice(for path: String) -> String {
        let (obstacle, need) = obstacle(to: path)
        if self == .write, unsafe access(obstacle, W_OK) != 0, csystem_errno() == EROFS {
            return "\(obstacle) is on a read-only file system; mount it writable, or choose another place."
        }
        var status = stat()
        let isKnown = unsafe stat(obstacle, &status) == 0
        let owner = isKnown ? " (owner \(status.st_uid), group \(status.st_gid), mode \(String(status.st_mode & 0o7777, radix: 8)))" : ""
        let (user, needs) = (geteuid(), "permission to \(need) \(obstacle)\(owner)")
        let waysOut = "Grant that access with chown or chmod, or run it as another user (in a container: --user)"
        guard user != 0 else {
            return "This program runs as user 0 and still lacks \(needs): its capabilities may be dropped, or SELinux or a file server restricts it. "
                + "\(waysOut)."
        }
        return "This program runs as user \(user) and needs \(needs). \(waysOut). Or use the image etcd-swift:compat, which runs as root."
    }

    /// The system's text for the error number, with the advice if it denies access.
    package func reason(code: Int32, path: String) -> String {
        let text = unsafe String(cString: strerror(code))
        return code == EACCES ? "\(text). \(advice(for: path))" : text
    }

    private func obstacle(to path: String) -> (path: String, need: String) {
        var existing = path
        while unsafe access(existing, F_OK) != 0, Self.parent(of: existing) != existing { existing = Self.parent(of: existing) }
        guard existing == path else { return (existing, self == .read ? "read and enter" : "write and enter") }
        guard self == .write else { return (path, "read") }
        // To remove or replace a file is to write to its directory.
        let parent = Self.parent(of: path)
        var status = stat()
        let isFile = unsafe stat(path, &status) == 0 && Int32(status.st_mode) & S_IFMT != S_IFDIR
        if isFile, unsafe access(path, R_OK | W_OK) == 0, unsafe access(parent, W_OK) != 0 { return (parent, "write") }
        return (path, isFile ? "read and write" : "read, write and enter")
    }

    private static func parent(of path: String) -> String {
        guard let slash = path.utf8.lastIndex(of: UInt8(ascii: "/")) else { return "." }
        return slash == path.startIndex ? "/" : String(path[..<slash])
    }
}
