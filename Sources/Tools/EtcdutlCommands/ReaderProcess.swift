import CEtcdSystem
import EtcdBase
import EtcdSystem
import Glibc
import Offline

/// LMDB tells the readers of a database apart by their process IDs. A member and a tool in different containers are both process 1, so the tool
/// has to read in a child process, which has another ID.
package enum ReaderProcess {
    /// If a process with this one's ID has the database of `dataDirectory` open, runs the whole command again in a child and exits with its status.
    /// To be called before the command has any effect.
    package static func avoidIDOfMember(in dataDirectory: String) throws(ToolError) {
        guard isOwnIDRegistered(in: DataPaths(dataDirectory).database + "-lock") else { return }
        var child: pid_t = 0
        let failure: Int32 = unsafe posix_spawn(&child, "/proc/self/exe", nil, nil, Swift.CommandLine.unsafeArgv, environ)
        guard failure == 0 else {
            throw ToolError(
                "the member has the same process ID as this tool, and no child process can be started: \(SystemError("posix_spawn", code: failure))")
        }
        var status: Int32 = 0
        while unsafe waitpid(child, &status, 0) < 0 {
            guard errno == EINTR else { throw ToolError("\(SystemError("waitpid", code: errno))") }
        }
        let signal: Int32 = status & 0x7f
        exit(signal == 0 ? status >> 8 & 0xff : 128 + signal)
    }

    /// Each reader locks the byte of the lock file whose offset is its process ID.
    private static func isOwnIDRegistered(in lockFile: String) -> Bool {
        guard let file = try? FileDescriptor(lockFile) else { return false }
        var lock = Glibc.flock(l_type: Int16(F_WRLCK), l_whence: Int16(SEEK_SET), l_start: off_t(getpid()), l_len: 1, l_pid: 0)
        let isAnswered: Bool = unsafe fcntl(file.descriptor, F_GETLK, &lock) == 0
        return isAnswered && lock.l_type != Int16(F_UNLCK)
    }
}
