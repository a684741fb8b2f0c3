/// An error that ends a tool: the text for standard error, and the exit status.
package struct ExitError: Error, Equatable, Sendable {
    /// The statuses of etcd's tools (ctl-output). `make references` lists every doc comment of the form below, from all sources.
    package enum Status {
        /// Exit status 1 (all programs): Any failure that has no other status. Examples are an unknown command or flag, a timeout, an error from the
        /// cluster, and a service that cannot start or continue.
        package static let error: Int32 = 1
        /// Exit status 2 (`etcdctl`): The password is wrong, or the connection cannot be set up.
        ///
        /// Exit status 2 (`ETCDCTL_API=2 etcdctl`): No member responds.
        package static let badConnection: Int32 = 2
        /// Exit status 3 (`etcdctl txn`, `import`, `undo --from`): The input or the file cannot be used. Nothing was changed.
        package static let invalidInput: Int32 = 3
        /// Exit status 4 (`etcdctl`, `etcdutl`): The output format is not supported, or one of these flags has an unsupported value: `--consistency`,
        /// `get --order`, `get --sort-by`, `--load`.
        ///
        /// Exit status 4 (`ETCDCTL_API=2 etcdctl`): The cluster returned an error, such as `Key not found`.
        package static let badFeature: Int32 = 4
        package static let interrupted: Int32 = 5
        /// Exit status 128 (`etcdctl`, `etcdutl`, `etcd-admin`): An argument is invalid, missing or unexpected; the `--cacert` file cannot be used;
        /// or `undo` was run without a terminal and without `--yes`. Nothing was changed.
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
