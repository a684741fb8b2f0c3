import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdPlatform
import Member
import MemberFlags
import Service

/// The service's own store: a member without others, which only this process can reach. Its sockets lie beside its data directory.
enum TokenStore {
    /// Sockets have short paths (unix(7)).
    private static let pathBytesMax = 107

    static func start(in directory: String, logger: Logger) throws(StartError) -> Member {
        let sockets = ["members.sock", "clients.sock"].map { "\(directory)/\($0)" }
        guard let longest = sockets.max(by: { $0.utf8.count < $1.utf8.count }), longest.utf8.count <= pathBytesMax else {
            throw StartError("--data-dir is \"\(directory)\": its path is too long for a socket; use one of at most 90 characters")
        }
        do throws(FileError) { try Files.makeDirectories(directory) } catch { throw StartError("--data-dir: \(error)") }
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
        return try Member(flags, logger: logger) { () throws(UsageError) in flags }
    }

    static func client(of directory: String) -> ClientConfiguration {
        ClientConfiguration(endpoints: [Endpoint("unix://\(directory)/clients.sock")])
    }
}
