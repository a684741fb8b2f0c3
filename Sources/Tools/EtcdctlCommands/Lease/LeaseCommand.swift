import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools
import TextFormats

enum LeaseCommand {
    static var command: Command {
        Command(
            "lease <subcommand>", "Manage leases, which delete their keys unless they are renewed",
            children: [LeaseGrant.command, LeaseRevoke.command, LeaseTimeToLive.command, LeaseList.command, LeaseKeepAliveCommand.command])
    }

    /// Parses an id, which is written in hexadecimal.
    static func id(_ text: String) throws(ExitError) -> Int64 {
        do throws(GoTextError) { return try HexIdentifiers.lease(text) } catch {
            throw .arguments("bad lease ID arg (\(error)), expecting ID in Hex")
        }
    }

    static func hex(_ id: Int64) -> String { GoText.hex(UInt64(bitPattern: id), width: 16) }
}
