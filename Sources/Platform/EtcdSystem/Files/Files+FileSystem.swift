import CEtcdSystem
import Glibc

/// What depends on the file system that a directory is on, or on its being a mount point.
extension Files {
    /// What a new ext4 file system has in it.
    package static let lostAndFound = "lost+found"

    /// The text of a file under /proc or /sys; nil if it cannot be read.
    package static func systemText(_ path: String) -> String? { (try? readStream(path)).map { String(decoding: $0, as: UTF8.self) } }

    /// The bytes that a process without privileges may still write to the file system of `path`. `Int64.max` if it reports no size.
    /// For `FilesInMemory`, the memory limit applies too.
    package static func freeBytes(_ path: String) throws(FileError) -> Int64 {
        let bytes = unsafe csystem_free_bytes(path)
        guard bytes >= 0 else { throw .last("read the free space of", path) }
        return min(bytes, FilesInMemory.freeBytes(at: path) ?? .max)
    }

    /// Removes what is in a directory, and not the directory itself: it may be a mount point, or a link to one. No effect if there is none.
    package static func removeContents(_ path: String) throws(FileError) {
        guard try kind(path) != nil else { return }
        for name in try list(path) where name != lostAndFound { try removeTree("\(path)/\(name)") }
    }

    /// By the numbers of statfs(2).
    private static let networkTypes: [UInt32: String] = [
        0x6969: "nfs", 0x517B: "smb", 0xFF53_4D42: "cifs", 0xFE53_4D42: "smb2", 0x00C3_6400: "ceph", 0x0102_1997: "9p", 0x5346_414F: "afs",
        0x6B41_4653: "afs", 0x7375_7245: "coda", 0x0BD0_0BD0: "lustre", 0x4750_4653: "gpfs", 0x0116_1970: "gfs2", 0x7461_636F: "ocfs2",
        0x1983_0326: "beegfs", 0x786F_4256: "vboxsf",
    ]
    private static let fuseType: UInt32 = 0x6573_5546
    private static let localFUSETypes = ["fuseblk", "fuse.fuse-overlayfs", "fuse.bindfs", "fuse.gocryptfs", "fuse.mergerfs"]

    /// The kind of the file system of `path` if its files are on another machine; nil if they are here. FUSE does not tell, and is mostly used for
    /// such files: it counts, except for the kinds that are known to be local.
    package static func networkFileSystem(of path: String) -> String? {
        let type = unsafe csystem_file_system_type(path)
        guard type == fuseType else { return networkTypes[type] }
        guard let real = resolved(path) else { return "fuse" }
        let mounts = Mount.all(in: systemText("/proc/self/mountinfo") ?? "").filter { Mount.part(of: real, below: $0.point) != nil }
        // Of several at one place, the last hides the others.
        let name = mounts.reversed().max { $0.point.count < $1.point.count }?.type ?? "fuse"
        return localFUSETypes.contains(name) ? nil : name
    }
}
