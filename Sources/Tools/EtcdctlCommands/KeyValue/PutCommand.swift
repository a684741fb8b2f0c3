import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools
import TextFormats

enum PutCommand {
    static var command: Command {
        Command(
            "put [options] <key> [value]", "Store a value under a key",
            text: """
                If the command line has no value, all of standard input is read as the value. Write an empty value as "". An argument
                that begins with "-" is treated as a flag, unless it comes after "--".
                """,
            examples: """
                etcdctl put color blue
                etcdctl put config <config.yaml
                etcdctl put -- temperature -5
                etcdctl put leader host1 --lease=694d818416078d06
                """,
            flags: flags
        ) { invocation throws(ExitError) in
            let context = CommandContext(invocation)
            let request = try parse(invocation) { () throws(ExitError) in try StandardStreams.readInput() }
            let client = try context.client()
            let response = try attempt { () throws(ClientError) in try client.put(request.key, request.value, request.options) }
            try context.output.print(response.message) { $0.add(response.message) }
        }.taking(atMost: 2).takingBytes
    }

    static let flags: [CommandFlag] = [
        .string("lease", default: "0", "hexadecimal ID of the lease to attach; the key is deleted when the lease expires or is revoked"),
        .bool("prev-kv", "also print the previous key and value"),
        .bool("ignore-value", "keep the value, and change only the lease"),
        .bool("ignore-lease", "keep the lease, and change only the value"),
    ]

    struct Request {
        let key: [UInt8]
        let value: [UInt8]
        let options: PutOptions
    }

    /// `input` reads the value if it is not among the arguments; nil in a transaction, where that is not possible.
    static func parse(_ invocation: Invocation, input: (() throws(ExitError) -> [UInt8])?) throws(ExitError) -> Request {
        let arguments = invocation.arguments
        guard let key = arguments.first else { throw .arguments("put command needs 1 argument and input from stdin or 2 arguments") }
        var options = PutOptions()
        options.ignoreValue = invocation.bool("ignore-value")
        options.ignoreLease = invocation.bool("ignore-lease")
        options.previousKeyValue = invocation.bool("prev-kv")
        if options.ignoreValue, arguments.count > 1 {
            throw .arguments("put command needs only 1 argument when 'ignore-value' is set")
        }
        var value: [UInt8] = []
        if !options.ignoreValue {
            if arguments.count > 1 {
                value = ByteText.bytes(arguments[1])
            } else if let given = try input?(), !given.isEmpty {
                value = given
            } else {
                // Also what is left of `put key $UNSET`, and of a pipe whose writer has failed.
                throw .arguments("put command needs 1 argument and input from stdin or 2 arguments")
            }
        }
        do throws(GoTextError) { options.lease = try HexIdentifiers.lease(invocation.text("lease")) } catch {
            throw .arguments("bad lease ID (\(error)), expecting ID in Hex")
        }
        return Request(key: ByteText.bytes(key), value: value, options: options)
    }
}
