import CEtcdSystem
import EtcdBase
import Glibc

/// A failed file operation: the operation, the path and the reason.
package struct FileError: Error, Hashable, Sendable, CustomStringConvertible {
    package var operation: String
    package var path: String
    /// The system's error number; 0 when a read or write was incomplete.
    package var code: Int32
    /// What the operation needs permission for.
    package var access: FileAccess

    private static let readingOperations = ["open", "inspect", "look at", "read"]

    package init(_ operation: String, _ path: String, code: Int32) {
        self.operation = operation
        self.path = path
        self.code = code
        access = Self.readingOperations.contains(where: operation.hasPrefix) ? .read : .write
    }

    /// The error of the system call that has just failed. A bad descriptor or address is our own bug.
    static func last(_ operation: String, _ path: String) -> FileError {
        let code = errno
        precondition(code != EBADF && code != EFAULT, "\(operation) \(path)")
        return FileError(operation, path, code: code)
    }

    package var isNotFound: Bool { code == ENOENT }
    package var isDenied: Bool { code == EACCES || code == EPERM }
    package var isDiskFull: Bool { code == ENOSPC || code == EDQUOT }
    /// The process or the system has too many files open.
    package var isOutOfDescriptors: Bool { code == EMFILE || code == ENFILE }

    /// The system's text for the error number.
    package var reason: String {
        guard code != 0, let words = unsafe strerror(code) else { return "unexpected end of file" }
        return unsafe String(cString: words)
    }

    package var description: String { "could not \(operation) \(path): \(reason).\(advice)" }

    /// Sentences for the user, after a space; empty if there is nothing to advise.
    package var advice: String {
        switch code {
        case ENOSPC, EDQUOT: " Free space on this file system."
        case EACCES, EPERM: " " + access.advice(for: path)
        case EROFS: " The file system is read-only; mount it writable or choose another data directory."
        case EIO: " The disk or its driver reports a fault; look at the kernel log."
        case EMFILE, ENFILE: " Raise the limit of open files."
        default: ""
        }
    }
}
