import CEtcdSystem
import Glibc

/// An output that takes bytes in their order and cannot take them back: standard output, a FIFO, a device. One thread at a time may use it.
package final class OutputPipe {
    /// For messages.
    package let name: String
    private let descriptor: Int32
    private let isOwned: Bool

    convenience init(opening path: String) throws(OutputFailure) {
        let descriptor = unsafe open(path, O_WRONLY | O_TRUNC | O_NOCTTY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .file(FileError("write to", path, code: errno)) }
        try self.init(descriptor, name: path, isOwned: true)
    }

    convenience init(inherited descriptor: Int32, name: String) throws(OutputFailure) {
        guard fcntl(descriptor, F_GETFD) >= 0 else { throw .file(FileError("write to", name, code: errno)) }
        try self.init(descriptor, name: name, isOwned: false)
    }

    private init(_ descriptor: Int32, name: String, isOwned: Bool) throws(OutputFailure) {
        self.descriptor = descriptor
        self.name = name
        self.isOwned = isOwned
        guard isatty(descriptor) != 1 else {
            throw .refused("\(name) is a terminal, which would change the bytes; name a file or use a pipe (with Docker: without -t)")
        }
        guard !isSame(as: 2) || Self.status(of: descriptor).st_mode & S_IFMT == S_IFCHR else {
            throw .refused("\(name) is also standard error, so messages would be mixed into the data; redirect standard error")
        }
    }

    deinit { if isOwned { close(descriptor) } }

    package func append(_ bytes: RawSpan) throws(FileError) {
        let code = Self.write(bytes, to: descriptor)
        guard code == 0 else { throw FileError("write to", name, code: code) }
    }

    /// Makes the bytes durable if there is a disk behind it. Some file systems report a failed write only now.
    package func finish() throws(FileError) {
        guard [S_IFREG, S_IFBLK].contains(Self.status(of: descriptor).st_mode & S_IFMT), fsync(descriptor) != 0, errno != EINVAL else { return }
        throw FileError("sync", name, code: errno)
    }

    func isSame(as other: Int32) -> Bool {
        let (own, theirs) = (Self.status(of: descriptor), Self.status(of: other))
        return own.st_dev == theirs.st_dev && own.st_ino == theirs.st_ino
    }

    private static func status(of descriptor: Int32) -> stat {
        var status = stat()
        _ = unsafe fstat(descriptor, &status)
        return status
    }

    /// Writes all bytes, also to a descriptor that another process has made one that does not wait. Returns the error number, or 0.
    package static func write(_ bytes: RawSpan, to descriptor: Int32) -> Int32 {
        var done = 0
        while done < bytes.byteCount {
            let count = unsafe bytes.withUnsafeBytes { unsafe Glibc.write(descriptor, $0.baseAddress! + done, $0.count - done) }
            if count > 0 {
                done += count
                continue
            }
            let code = count == 0 ? ENOSPC : errno
            guard code == EINTR || code == EAGAIN else { return code }
            var event = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
            _ = unsafe poll(&event, 1, -1)
        }
        return 0
    }
}
