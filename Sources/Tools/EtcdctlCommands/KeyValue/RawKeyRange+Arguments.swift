import CommandLine
import EtcdClientCore
import KeyTools
import TextFormats

extension RawKeyRange {
    static func checkFlags(_ invocation: Invocation) throws(ExitError) {
        if invocation.bool("prefix"), invocation.bool("from-key") {
            throw .arguments("`--prefix` and `--from-key` cannot be set at the same time, choose one")
        }
    }

    /// The keys that `<key> [range_end]`, `--prefix` and `--from-key` select. There must be a first argument.
    init(_ invocation: Invocation) throws(ExitError) {
        let keys = invocation.arguments.map(ByteText.bytes)
        let prefix = invocation.bool("prefix")
        let fromKey = invocation.bool("from-key")
        if keys.count > 1, prefix || fromKey {
            throw .arguments("too many arguments, only accept one argument when `--prefix` or `--from-key` is set")
        }
        self = keys.count > 1 ? .range(keys[0], keys[1]) : prefix ? .prefix(keys[0]) : fromKey ? .from(keys[0]) : .key(keys[0])
    }
}
