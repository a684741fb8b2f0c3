import CommandLine
import Offline

extension StoppedMember {
    static let timeout = CommandFlag(
        "timeout", nil, .duration, "10s", "maximum wait for a member that is still stopping to unlock its data directory (0s: no limit)")

    init(_ path: String, _ flags: CommandFlags) throws(ToolError) { try self.init(path, timeout: flags.duration("timeout")) }
}
