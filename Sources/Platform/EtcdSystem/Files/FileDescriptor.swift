import CEtcdSystem
import EtcdBase
import Glibc

/// An open file with one owner; closed at the end of its lifetime. Every call that a signal interrupts is repeated, and every
/// failure is a `FileError` with the path.
///
/// One thread at a time may use it.
package struct FileDescriptor: ~Copyable, Sendable {
    package let descriptor: Int32
    /// The path in error messages; code that renames the file must update it.
    package var path: String
    /// For a file that loses its name while it is open, and may be large: closing it then holds up no other file's sync.
    package var returnsSpaceSlowly = false

    package struct Mode: OptionSet, Sendable {
        package let rawValue: Int32
        package init(rawValue: Int32) { self.rawValue = rawValue }
        package static let write = Mode(rawValue: O_RDWR)
        package static let writeOnly = Mode(rawValue: O_WRONLY)
        /// For `append`.
        package static let append = Mode(rawValue: O_APPEND)
        package static let create = Mode(rawValue: O_CREAT)
        package static let exclusive = Mode(rawValue: O_EXCL)
        package static let truncate = Mode(rawValue: O_TRUNC)
        package static let directory = Mode(rawValue: O_DIRECTORY)
    }

    /// Opens `path`, for reading unless `mode` says more.
    package init(_ path: String, _ mode: Mode = [], permissions: UInt32 = 0o600) throws(FileError) {
        while true {
            let result = unsafe open(path, mode.rawValue | O_CLOEXEC, permissions)
            if result >= 0 {
                descriptor = result
                break
            }
            guard errno == EINTR else {
                var error = FileError.last(mode.contains(.create) ? "create" : "open", path)
                if error.isDenied, !mode.isDisjoint(with: [.write, .writeOnly]) { error.access = .write }
                throw error
            }
        }
        self.path = path
    }

    /// A child process holds a copy of every descriptor until it executes its program, and closing this one would leave the lock
    /// with the copy.
    deinit {
        _ = setLock(F_UNLCK)
        if returnsSpaceSlowly { SpaceReturn.close(descriptor) } else { _ = close(descriptor) }
    }

    /// Size of the file in bytes.
    package func size() throws(FileError) -> Int {
        var status = stat()
        guard unsafe fstat(descriptor, &status) == 0 else { throw .last("read the size of", path) }
        return Int(status.st_size)
    }

    /// Appends up to `count` bytes from `offset` to `buffer`; fewer only at the end of the file. Returns the number of bytes
    /// read.
    @discardableResult
    package func read(_ count: Int, at offset: Int, into buffer: inout ByteBuffer) throws(FileError) -> Int {
        guard count > 0 else { return 0 }
        var failure: FileError?
        var total = 0
        unsafe buffer.appendUninitialized(count) { room in
            while total < count {
                let result = unsafe pread(descriptor, room.baseAddress.unsafelyUnwrapped + total, count - total, off_t(offset + total))
                if result == 0 { break }
                if result < 0 {
                    if errno == EINTR { continue }
                    failure = .last("read", path)
                    break
                }
                total += result
            }
            return total
        }
        if let failure { throw failure }
        return total
    }

    /// Writes all of `bytes` at `offset`.
    package func write(_ bytes: RawSpan, at offset: Int) throws(FileError) {
        var done = 0
        while done < bytes.byteCount {
            let result = unsafe bytes.withUnsafeBytes { raw in
                unsafe pwrite(descriptor, raw.baseAddress.unsafelyUnwrapped + done, raw.count - done, off_t(offset + done))
            }
            if result < 0 {
                if errno == EINTR { continue }
                throw .last("write to", path)
            }
            done += result
        }
    }

    /// Writes all of `bytes` at the end. For a file that was opened to append, and for what is no file, such as a pipe.
    package func append(_ bytes: RawSpan) throws(FileError) {
        var done = 0
        while done < bytes.byteCount {
            let result = unsafe bytes.withUnsafeBytes { raw in unsafe Glibc.write(descriptor, raw.baseAddress! + done, raw.count - done) }
            if result < 0 {
                if errno == EINTR { continue }
                throw .last("write to", path)
            }
            done += result
        }
    }

    /// Writes what the file has up to now to the disk, piece by piece: the syncs of other files do not wait for all of it. Makes nothing durable.
    package func writeOut() throws(FileError) {
        guard csystem_write_out(descriptor) == 0 else { throw .last("write", path) }
    }

    /// The same for a part of the file. Each file has a writer of its own.
    package func writeOut(from begin: Int, to end: Int, with writer: inout PoliteWriter) throws(FileError) {
        guard writer.write(descriptor, from: begin, to: end) else { throw .last("write", path) }
    }

    /// Makes the file's bytes, and its size if needed, durable. Never repeated after a failure: the kernel may have dropped the
    /// pages that it could not write.
    package func syncData() throws(FileError) {
        guard fdatasync(descriptor) == 0 else { throw .last("sync", path) }
    }

    /// Makes the file with all its attributes durable; for a directory, the names in it.
    package func sync() throws(FileError) {
        guard fsync(descriptor) == 0 else { throw .last("sync", path) }
    }

    package func truncate(to size: Int) throws(FileError) {
        while ftruncate(descriptor, off_t(size)) != 0 {
            guard errno == EINTR else { throw .last("truncate", path) }
        }
    }

    /// Reserves disk space so that the file has at least `size` bytes, with zeros where nothing was written.
    package func allocate(_ size: Int) throws(FileError) {
        if FilesInMemory.isLimitedByMemory(path) { return try truncate(to: Swift.max(size, try self.size())) }
        while true {
            let code = posix_fallocate(descriptor, 0, off_t(size))
            if code == 0 { return }
            // A file system that cannot reserve space gets a file with a hole.
            if [EOPNOTSUPP, ENOSYS, EINVAL].contains(code) { return try truncate(to: Swift.max(size, try self.size())) }
            guard code == EINTR else { throw FileError("reserve \(size) bytes for", path, code: code) }
        }
    }

    /// Overwrites everything that was written from `start` on with zeros. The space stays reserved; ranges that were never
    /// written are skipped.
    package func zeroData(from start: Int) throws(FileError) {
        let seekData: Int32 = 3
        let size = try size()
        var buffer = ByteBuffer(capacity: 1 << 16)
        let zeros = Bytes([UInt8](repeating: 0, count: 1 << 16))
        var offset = start
        while offset < size {
            let found = lseek(descriptor, off_t(offset), seekData)
            if found < 0, errno == ENXIO { return }
            // If the file system can't find written ranges, everything is read.
            offset = Swift.max(Int(found), offset)
            buffer.removeAll()
            let count = try read(Swift.min(1 << 16, size - offset), at: offset, into: &buffer)
            guard count > 0 else { return }
            let wanted = zeros.slice(0, count: count)
            if !buffer.span.equals(wanted.span) { try write(wanted.span, at: offset) }
            offset += count
        }
    }

    /// Takes an exclusive lock without waiting, of the kind that etcd takes on log segments (an open-file-description lock).
    /// Returns false when another open file holds it.
    package func lockExclusively() throws(FileError) -> Bool {
        while setLock(F_WRLCK) != 0 {
            switch errno {
            case EINTR: continue
            case EAGAIN, EACCES: return false
            default: throw .last("lock", path)
            }
        }
        return true
    }

    private func setLock(_ type: Int32) -> Int32 {
        let openFileDescriptionSetLock: Int32 = 37
        var request = flock()
        request.l_type = Int16(type)
        request.l_whence = Int16(SEEK_SET)
        let result: Int32 = unsafe fcntl(descriptor, openFileDescriptionSetLock, &request)
        // Like etcd, use flock where there are no such locks, as in older versions of gVisor.
        guard result != 0, errno == EINVAL else { return result }
        return flock(descriptor, type == F_UNLCK ? LOCK_UN : LOCK_EX | LOCK_NB)
    }
}
