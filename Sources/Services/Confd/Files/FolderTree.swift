import EtcdBase
import EtcdSystem
import Glibc

/// Finds the files of conf.d and of the backend `file`.
enum FolderTree {
    /// In the order of the names. Leaves out what Emacs and macOS put beside a file.
    ///
    /// A Kubernetes volume is read through its links, and not through its inner directories. confd 0.16 follows no other link to a directory.
    static func files(below directory: String, followsOriginal: Bool) throws(FileError) -> [String] {
        try files(below: directory, followsOriginal, within: [])
    }

    static func name(of path: String) -> String { path.split(separator: "/").last.map { String($0) } ?? path }

    private static func files(below directory: String, _ followsOriginal: Bool, within outer: [(dev_t, ino_t)]) throws(FileError) -> [String] {
        var status = stat()
        let names = try Files.list(directory)
        guard unsafe stat(directory, &status) == 0 else { throw FileError("inspect", directory, code: errno) }
        let identity = (status.st_dev, status.st_ino)
        guard !outer.contains(where: { $0 == identity }) else { return [] }
        var found: [String] = []
        for name in names where !["..", ".#", "._"].contains(where: name.hasPrefix) {
            let path = directory + "/" + name
            switch (try? Files.kind(path)) ?? .file {
            case .file: found.append(path)
            case .directory:
                let isLink = unsafe lstat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFLNK
                if isLink, followsOriginal, Files.stamp(directory + "/..data/" + name) == nil { continue }
                found += try files(below: path, followsOriginal, within: outer + [identity])
            case .other: break
            }
        }
        return found
    }
}
