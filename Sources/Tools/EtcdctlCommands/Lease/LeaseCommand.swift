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
        do throws(GoTextError) { return try id(hex: text) } catch {
            throw .arguments("bad lease ID arg (\(error)), expecting ID in Hex")
        }
    }

    /// A negative id may have a sign, or be its two's complement, which is what `hex` prints.
    static func id(hex text: String) throws(GoTextError) -> Int64 {
        if let bits = try? GoText.uint(text, radix: 16) { return Int64(bitPattern: bits) }
        return try GoText.int(text, radix: 16)
    }

    static func hex(_ id: Int64) -> String { GoText.hex(UInt64(bitPattern: id), width: 16) }
}
