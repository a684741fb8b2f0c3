import CommandLine
import EtcdSystem

/// What the programs of all services do in the same way.
package enum ServiceProgram {
    /// Returns the exit status of `serve`, or logs why it has not started. `name`: such as "the proxy".
    package static func run(_ name: String, logger: Logger, _ serve: () throws(StartError) -> Int32) -> Int32 {
        Logger.bootstrap(logger)
        do throws(StartError) { return try serve() } catch {
            logger.error("\(name) cannot start", ["error": .string(error.description)])
            return 1
        }
    }

    /// Prints what is wrong with the command line, and returns the exit status.
    package static func refuse(_ error: UsageError) -> Int32 {
        StandardStreams.errorLine("Error: \(error.message)")
        return error.status
    }

    package static func versionCommand(of program: String) -> Command {
        Command("version", "Print the version of this program") { _ in
            StandardStreams.output("\(program) version: \(Release.version)\nGit SHA: \(Release.commit)\n")
            return 0
        }
    }
}
