import CommandLine
import EtcdBase
import EtcdWire
import KeyTools
import MVCC
import TextFormats

/// What `du`, `find` and `top` have in common: their flags.
extension CommandContext {
    static let separatorFlag = CommandFlag.string("separator", default: "/", "separator between the levels of a key")
    static let readFlags: [CommandFlag] = [
        .int("rev", "read this revision (0: the latest)"),
        .string("consistency", default: "l", "l: linearizable, needs a quorum; s: serializable, the member's local data"),
    ]

    func int(_ name: String, in range: ClosedRange<Int64>) throws(ExitError) -> Int64 {
        do throws(UsageRefusal) { try UsageRefusal.check("--" + name, int(name), in: range) } catch { throw .arguments(error.text) }
        return int(name)
    }

    func usageArgument(_ position: Int) -> [UInt8] { position < arguments.count ? ByteText.bytes(arguments[position]) : [] }

    func usageSeparator() throws(ExitError) -> [UInt8] {
        let separator = ByteText.bytes(text("separator"))
        guard (1...64).contains(separator.count) else { throw .arguments("--separator has \(separator.count) bytes, and must have 1 to 64") }
        return separator
    }

    func usageChoice<Value>(_ name: String, _ choices: KeyValuePairs<String, Value>) throws(ExitError) -> Value {
        if let choice = choices.first(where: { $0.key == text(name) }) { return choice.value }
        throw .arguments("--\(name) is \(GoText.quote(text(name))), and must be one of \(choices.map(\.key).joined(separator: ", "))")
    }

    func isUsageSerializable() throws(ExitError) -> Bool { try usageChoice("consistency", ["l": false, "s": true]) }
}
