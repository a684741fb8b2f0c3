import Glibc
import EtcdPlatform

/// Finds the files of conf.d and of the backend `file`.
enum FolderTree {
    /// In the order of the names. Leaves out the inner directories of a Kubernetes volume, whose files would count twice, and what Emacs and macOS
    /// put beside a file.
    static func files(below directory: String, named isWanted: (String) -> Bool) throws(FileError) -> [String] {
        var found: [String] = []
        for name in try Files.list(directory) where !["..", ".#", "._"].contains(where: name.hasPrefix) {
            let path = directory + "/" + name
            var status = stat()
            if unsafe lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFDIR {
                found += try files(below: path, named: isWanted)
            } else if isWanted(name), (try? Files.kind(path)) ?? .file == .file {
                found.append(path)
            }
        }
        return found
    }
}
