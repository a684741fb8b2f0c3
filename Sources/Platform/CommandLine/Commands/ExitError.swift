/// An error that ends a tool: the text for standard error, and the exit status.
package struct ExitError: Error, Equatable, Sendable {
    /// The statuses of etcd's tools (ctl-output).
    package enum Status {
        package static let error: Int32 = 1
        package static let badConnection: Int32 = 2
        package static let invalidInput: Int32 = 3
        package static let badFeature: Int32 = 4
        package static let interrupted: Int32 = 5
        package static let badArguments: Int32 = 128
    }

    package let status: Int32
    /// If it is empty, nothing is printed.
    package let message: String

    package init(_ status: Int32, _ message: String) {
        self.status = status
        self.message = message
    }

    /// The command does not accept the arguments.
    package static func arguments(_ message: String) -> ExitError { ExitError(Status.badArguments, message) }
    package static func feature(_ message: String) -> ExitError { ExitError(Status.badFeature, message) }
    package static func input(_ message: String) -> ExitError { ExitError(Status.invalidInput, message) }
    /// An error without a message.
    package static func status(_ status: Int32) -> ExitError { ExitError(status, "") }
}
