import CEtcdSystem
import Glibc
import Synchronization

/// The directories of this process that are on tmpfs or ramfs. Their files count against the memory limit, and the kernel cannot reclaim them.
///
/// Such a file system has only as much free space as there is free memory. The safeguards for a full disk therefore shorten the log and shrink the
/// database before the kernel would kill the process. Any thread may use it.
package enum FilesInMemory {
    private struct Directory {
        let path: String
        let device: dev_t
    }

    /// tmpfs and ramfs, by the numbers of statfs(2).
    private static let types: [UInt32] = [0x0102_1994, 0x8584_58F6]
    private static let directories: Mutex<[Directory]> = .init([])

    /// From now on, counts the files directly in those of `paths` that are in memory. A path that does not exist yet is judged by its nearest ancestor.
    package static func count(in paths: [String]) {
        let found: [Directory] = paths.compactMap { path in
            var (place, status): (String, stat) = (path, stat())
            while unsafe stat(place, &status) != 0, Files.directory(of: place) != place { place = Files.directory(of: place) }
            return types.contains(unsafe csystem_file_system_type(place)) ? Directory(path: path, device: status.st_dev) : nil
        }
        directories.withLock { $0 = found }
    }

    /// `ulimit` does not apply to files.
    private static var counted: [Directory] {
        let all: [Directory] = directories.withLock { $0 }
        return all.isEmpty || MemoryLimit.ofProcess.isOfShell ? [] : all
    }

    package static var areCounted: Bool { !counted.isEmpty }

    static func bytes() -> Int {
        var total: Int = 0
        for directory in counted {
            for name in (try? Files.list(directory.path)) ?? [] {
                var status: stat = .init()
                if unsafe lstat("\(directory.path)/\(name)", &status) == 0 { total += Int(status.st_blocks) * 512 }
            }
        }
        return total
    }

    /// How much more the memory limit allows on the file system of `path`. Nil if no counted directory is on that file system.
    static func freeBytes(at path: String) -> Int64? {
        let devices: [dev_t] = counted.map(\.device)
        var status: stat = .init()
        guard !devices.isEmpty, unsafe stat(path, &status) == 0, devices.contains(status.st_dev), let use = MemoryUse.ofProcess() else { return nil }
        return Int64(max(0, MemoryBudget(.ofProcess).fullBytes - use.totalBytes))
    }

    /// Whether files at `path` take memory that is about to become short, so that dispensable ones should be removed.
    package static func isMemoryScarce(at path: String) -> Bool { freeBytes(at: path).map { $0 < MemoryLimit.ofProcess.bytes / 2 } ?? false }

    /// Whether the memory runs out before the file system of `path` does. Reserving space there would take memory for nothing but zeros.
    static func isLimitedByMemory(_ path: String) -> Bool {
        let directory: String = Files.directory(of: path)
        guard let free = freeBytes(at: directory) else { return false }
        return unsafe free < csystem_free_bytes(directory)
    }
}
