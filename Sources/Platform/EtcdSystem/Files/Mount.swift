import EtcdBase

/// A line of /proc/self/mountinfo (proc_pid_mountinfo(5)).
package struct Mount {
    /// The directory of the file system that is shown at `point`.
    package let root: String
    package let point: String
    package let type: String
    /// Those of the file system, not of the mount.
    let options: [Substring]
    package let isReadOnly: Bool

    /// In the order in which they were mounted.
    package static func all(in text: String) -> [Mount] {
        text.split(separator: "\n").compactMap { line in
            let fields = line.split(separator: " ", omittingEmptySubsequences: false)
            guard let dash = fields.dropFirst(6).firstIndex(of: "-"), dash + 3 < fields.count else { return nil }
            return Mount(
                root: unescaped(fields[3]), point: unescaped(fields[4]), type: String(fields[dash + 1]),
                options: fields[dash + 3].split(separator: ","), isReadOnly: fields[5].split(separator: ",").contains("ro"))
        }
    }

    /// The rest of `path` behind `directory`; nil if it does not lie there.
    package static func part(of path: String, below directory: String) -> String? {
        let (names, above) = (path.split(separator: "/"), directory.split(separator: "/"))
        return names.starts(with: above) ? names.dropFirst(above.count).joined(separator: "/") : nil
    }

    /// White space and the backslash are written as a backslash and three octal digits.
    private static func unescaped(_ field: Substring) -> String {
        let parts = field.split(separator: "\\", omittingEmptySubsequences: false)
        return parts.dropFirst().reduce(String(parts[0])) { text, part in
            guard let code = UInt8(part.prefix(3), radix: 8) else { return text + "\\" + part }
            return text + String(UnicodeScalar(code)) + part.dropFirst(3)
        }
    }
}

extension Files {
    /// Whether something is mounted at `path`, which has to be absolute and without links.
    package static func isMountPoint(_ path: String) -> Bool {
        guard let table = try? read("/proc/self/mountinfo") else { return false }
        return Mount.all(in: table.string).contains { $0.point == path }
    }
}
