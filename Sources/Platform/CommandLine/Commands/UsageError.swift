import EtcdSystem

/// A mistake in the command line, the environment or the configuration. The message names the value and its origin, and says what
/// to do. A password in a URL is masked.
package struct UsageError: Error, Equatable, CustomStringConvertible, Sendable {
    package let message: String
    /// The process's exit status: 2 when the command line could not be parsed, 1 when a setting is not allowed.
    ///
    /// Exit status 2 (`etcd-backup`, `etcd-discovery`, `etcd-confd`, `etcd-metad`): A setting is missing or invalid. However, `etcd-backup` exits
    /// with 1 if it cannot parse a value, such as `--keep-changes 7d`.
    package let status: Int32

    package init(_ message: String, status: Int32 = 1) {
        self.message = PasswordMask.apply(to: message, needsScheme: false)
        self.status = status
    }

    package var description: String { message }
}
