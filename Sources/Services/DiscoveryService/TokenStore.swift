import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import Glibc
import Joining
import Member
import MemberFlags
import Service
import Synchronization

/// The service's own store: a member without others, which only this process can reach. Its sockets lie beside its data directory.
enum TokenStore {
    /// Sockets have short paths (unix(7)).
    private static let pathBytesMax = 107

    /// Stays open as long as the process.
    private static let folderDescriptor = Mutex<Int32?>(nil)

    /// Makes the directory, and returns a path to it that is short enough.
    private static func socketFolder(_ directory: String) throws(StartError) -> String {
        do throws(FileError) {
            try Files.makeDirectories(directory)
            guard "\(directory)/members.sock".utf8.count > pathBytesMax else { return directory }
            let folder = try FileDescriptor(directory, .directory)
            let descriptor = folderDescriptor.withLock { kept in
                kept = kept ?? fcntl(folder.descriptor, F_DUPFD_CLOEXEC, 0)
                return kept ?? -1
            }
            return "/proc/self/fd/\(descriptor)"
        } catch { throw StartError("--data-dir: \(error)") }
    }

    static func start(in directory: String, logger: Logger) throws(StartError) -> Member {
        let folder = try socketFolder(directory)
        let sockets = ["members.sock", "clients.sock"].map { "\(folder)/\($0)" }
        let arguments = [
            "--name=discovery", "--data-dir=\(directory)/store", "--listen-peer-urls=unix://\(sockets[0])",
            "--listen-client-urls=unix://\(sockets[1])",
            "--advertise-client-urls=unix://\(sockets[1])", "--auto-compaction-retention=1h", "--client-threads=1", "--enable-v2=false",
        ]
        let flags: EtcdConfiguration
        do throws(UsageError) {
            guard case .serve(let made, _) = try EtcdInvocation(arguments: arguments, environment: []) else {
                preconditionFailure("these flags start a member")
            }
            flags = made
        } catch { throw StartError(error.message) }
        return try Member(MemberStart(flags, logger: logger)) { () throws(UsageError) in flags }
    }

    static func client(of directory: String) -> ClientConfiguration {
        // If the directory cannot be made, `start` says so.
        ClientConfiguration(endpoints: [Endpoint("unix://\((try? socketFolder(directory)) ?? directory)/clients.sock")])
    }
}
