import CommandLine
import Offline

extension StoppedMember {
    static let timeout = CommandFlag(
        "timeout", nil, .duration, "10s", "longest wait for a member that is still stopping to unlock its data directory (0s: for ever)")

    init(_ path: String, _ flags: CommandFlags) throws(ToolError) { try self.init(path, timeout: flags.duration("timeout")) }
}
