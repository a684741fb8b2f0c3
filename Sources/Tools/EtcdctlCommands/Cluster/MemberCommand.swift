import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools
import TextFormats

enum MemberCommand {
    static var command: Command {
        Command(
            "member <subcommand>", "The members of the cluster",
            children: [
                MemberAdd.command, MemberRemove.command, MemberUpdate.command, MemberList.command, MemberPromote.command, MemberCanStop.command,
            ])
    }

    /// Parses an id, which is written in hexadecimal.
    static func id(_ text: String) throws(ExitError) -> UInt64 {
        do throws(GoTextError) { return try GoText.uint(text, radix: 16) } catch {
            throw .arguments("bad member ID arg (\(error)), expecting ID in Hex")
        }
    }

    /// As "%16x" prints it.
    static func padded(_ id: UInt64) -> String {
        let digits = GoText.hex(id)
        return String(repeating: " ", count: max(0, 16 - digits.count)) + digits
    }

    static func sentence(_ id: UInt64, _ what: String, _ header: Etcdserverpb.ResponseHeader?) -> [UInt8] {
        Array("Member \(padded(id)) \(what) cluster \(padded(header?.clusterID ?? 0))\n".utf8)
    }

    /// Parses a list of peer URLs. Invalid ones are refused before the call, as in etcd's client.
    static func urls(_ text: String) throws(ExitError) -> [String] {
        let parts = text.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
        for part in parts {
            do throws(TransportURLError) { _ = try TransportURL(part) } catch { throw ExitError(ExitError.Status.error, error.reason) }
        }
        return parts
    }
}
