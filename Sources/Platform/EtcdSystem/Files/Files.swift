import CEtcdSystem
import EtcdBase
import Glibc

/// Operations on names in the file system.
package enum Files {
    package enum Kind: Hashable, Sendable { case file, directory, other }

    /// The kind of the file at `path`; nil when there is none.
    package static func kind(_ path: String) throws(FileError) -> Kind? {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else {
            if errno == ENOENT { return nil }
            throw .last("inspect", path)
        }
        switch status.st_mode & S_IFMT {
        case S_IFREG: return .file
        case S_IFDIR: return .directory
        default: return .other
        }
    }

    /// The permission bits of the file at `path`.
    package static func permissions(_ path: String) throws(FileError) -> UInt32 {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else { throw .last("inspect", path) }
        return UInt32(status.st_mode) & 0o7777
    }

    /// Tells whether a file is still the one that was read.
    package struct Stamp: Equatable, Sendable {
        var device: UInt64
        package var inode: UInt64
        package var bytes: Int64
        /// When contents and attributes changed, in nanoseconds since 1970.
        package var modified: Int64
        var changed: Int64
    }

    /// Nil when there is no such file, or it cannot be inspected.
    package static func stamp(_ path: String) -> Stamp? {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else { return nil }
        func nanoseconds(_ time: timespec) -> Int64 { Int64(time.tv_sec) &* 1_000_000_000 &+ Int64(time.tv_nsec) }
        return Stamp(
            device: UInt64(status.st_dev), inode: UInt64(status.st_ino), bytes: Int64(status.st_size),
            modified: nanoseconds(status.st_mtim), changed: nanoseconds(status.st_ctim))
    }

    /// The absolute path without links; nil if there is no such file.
    package static func resolved(_ path: String) -> String? {
        guard let text = unsafe realpath(path, nil) else { return nil }
        defer { unsafe free(text) }
        return unsafe String(cString: text)
    }

    /// Nil unless `path` is a symbolic link.
    package static func target(ofLink path: String) -> String? {
        var room: [CChar] = [CChar](repeating: 0, count: Int(PATH_MAX))
        return unsafe readlink(path, &room, Int(PATH_MAX)) > 0 ? String(terminated: room) : nil
    }

    package static func areOnOneFileSystem(_ path: String, _ other: String) -> Bool { stamp(path)?.device == stamp(other)?.device }

    package static func makeDirectory(_ path: String, permissions: UInt32 = 0o700) throws(FileError) {
        guard unsafe mkdir(path, permissions) == 0 else { throw .last("make directory", path) }
    }

    /// Creates `path` and every missing directory above it.
    package static func makeDirectories(_ path: String, permissions: UInt32 = 0o700) throws(FileError) {
        if let kind = try kind(path) {
            guard kind == .directory else { throw FileError("make directory", path, code: ENOTDIR) }
            return
        }
        let parent = directory(of: path)
        if parent != path { try makeDirectories(parent, permissions: permissions) }
        do { try makeDirectory(path, permissions: permissions) } catch {
            guard error.code == EEXIST else { throw error }
        }
        try syncDirectory(parent)
    }

    /// The names in a directory, sorted, without `.` and `..`.
    package static func list(_ path: String) throws(FileError) -> [String] {
        guard let directory = unsafe opendir(path) else { throw .last("read directory", path) }
        defer { unsafe _ = closedir(directory) }
        var names: [String] = []
        while true {
            errno = 0
            guard let entry = unsafe readdir(directory) else { break }
            let name = unsafe withUnsafePointer(to: &entry.pointee.d_name) { field in
                unsafe field.withMemoryRebound(to: CChar.self, capacity: 256) { text in unsafe String(cString: text) }
            }
            if name != ".", name != ".." { names.append(name) }
        }
        guard errno == 0 else { throw .last("read directory", path) }
        return names.ordered()
    }

    package static func rename(_ from: String, to: String) throws(FileError) {
        guard unsafe Glibc.rename(from, to) == 0 else { throw .last("rename \(from) to", to) }
    }

    /// Writes a small file with these contents to `path`, replacing an existing one. Durable on return; a crash leaves either the
    /// old or the new contents.
    /// `prepare` gets the path of the complete file before that has its name.
    package static func replace(_ path: String, with contents: Bytes, prepare: (String) throws(FileError) -> Void = { _ in }) throws(FileError) {
        let temporary = path + ".new"
        do throws(FileError) {
            let file = try FileDescriptor(temporary, [.write, .create, .truncate])
            try file.write(contents.span, at: 0)
            try prepare(temporary)
            try file.sync()
        } catch {
            try? remove(temporary)
            throw error
        }
        try rename(temporary, to: path)
        try syncDirectory(directory(of: path))
    }

    /// `path`, with a number if there is such a file already.
    package static func unusedName(_ path: String) throws(FileError) -> String {
        var candidate = path
        var count = 0
        while try kind(candidate) != nil {
            count += 1
            candidate = "\(path).\(count)"
        }
        return candidate
    }

    package static func remove(_ path: String) throws(FileError) {
        guard unsafe unlink(path) == 0 else { throw .last("remove", path) }
    }

    /// Removes a file that may be large.
    package static func removeLarge(_ path: String) throws(FileError) {
        var file = try FileDescriptor(path, .write)
        file.returnsSpaceSlowly = true
        try remove(path)
    }

    /// Removes the file or directory at `path` with everything in it; has no effect when there is none. A link goes, and not what it leads to.
    package static func removeTree(_ path: String) throws(FileError) {
        var status = stat()
        guard unsafe lstat(path, &status) == 0 else {
            guard errno == ENOENT else { throw .last("look at", path) }
            return
        }
        guard status.st_mode & S_IFMT == S_IFDIR else { return try remove(path) }
        for name in try list(path) { try removeTree(path + "/" + name) }
        guard unsafe rmdir(path) == 0 else { throw .last("remove directory", path) }
    }

    /// Makes the names in a directory durable.
    package static func syncDirectory(_ path: String) throws(FileError) {
        let directory = try FileDescriptor(path, .directory)
        try directory.sync()
    }

    /// A directory, and no link to one, of this process's user, in which no other user may write.
    package static func isPrivate(_ path: String) -> Bool {
        var status = stat()
        guard unsafe lstat(path, &status) == 0 else { return false }
        return status.st_mode & S_IFMT == S_IFDIR && status.st_uid == geteuid() && status.st_mode & (S_IWGRP | S_IWOTH) == 0
    }

    /// A directory in which users cannot remove each other's files.
    package static func isSticky(_ path: String) -> Bool {
        var status = stat()
        return unsafe stat(path, &status) == 0 && status.st_mode & S_ISVTX != 0
    }

    package static func isWritable(_ path: String) -> Bool { unsafe access(path, W_OK | X_OK | R_OK) == 0 }

    /// Reads the whole file, which may be a pipe. Refuses a file longer than `bytesMax`.
    package static func read(_ path: String, bytesMax: Int = 1 << 30) throws(FileError) -> Bytes {
        let file = try FileDescriptor(path)
        let size = try file.size()
        guard size > 0 else { return try readToEnd(file, bytesMax: bytesMax) }
        guard size <= bytesMax else { throw FileError("read", path, code: EFBIG) }
        var buffer = ByteBuffer(capacity: size)
        try file.read(size, at: 0, into: &buffer)
        return Bytes(buffer.freeze())
    }

    private static func readToEnd(_ file: borrowing FileDescriptor, bytesMax: Int) throws(FileError) -> Bytes {
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 16 << 10)
        while bytes.count <= bytesMax {
            let length = unsafe Glibc.read(file.descriptor, &chunk, chunk.count)
            if length == 0 { return Bytes(bytes) }
            if length > 0 { bytes += chunk[..<length] } else if errno != EINTR { throw .last("read", file.path) }
        }
        throw FileError("read", file.path, code: EFBIG)
    }

    /// Reads a file that reports no size, such as those under /proc. At most 1 MiB.
    package static func readStream(_ path: String) throws(FileError) -> [UInt8] {
        let file = try FileDescriptor(path)
        var buffer = ByteBuffer()
        try file.read(1 << 20, at: 0, into: &buffer)
        return buffer.span.array
    }

    package static func directory(of path: String) -> String {
        guard let slash = path.utf8.lastIndex(of: UInt8(ascii: "/")) else { return "." }
        let head = String(path[..<slash])
        return head.isEmpty ? "/" : head
    }
}
