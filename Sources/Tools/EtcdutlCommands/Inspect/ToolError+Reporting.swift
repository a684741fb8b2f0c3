import CommandLine
import Offline

extension ToolError {
    /// Runs `body` and prints its error.
    package static func reporting(_ body: () throws(ToolError) -> Void) -> Int32 {
        do throws(ToolError) {
            try body()
            return 0
        } catch {
            StandardStreams.error("Error: \(error)\n")
            return error.status
        }
    }
}
