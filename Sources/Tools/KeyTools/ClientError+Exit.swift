import CommandLine
import EtcdClientCore

extension ClientError {
    /// The error that ends the tool for this reason.
    package var exit: ExitError { ExitError(exitStatus, description) }

    /// The official etcdctl signs in when it connects, so that a wrong password counts as a failed connection.
    fileprivate var exitStatus: Int32 { isRefusedLogin ? ExitError.Status.badConnection : ExitError.Status.error }

    package var isRefusedLogin: Bool { message.contains("authentication failed") }
}

/// Makes a call whose failure ends the tool; `explain` can add to the error's text.
package func attempt<R>(_ explain: (String) -> String = { $0 }, _ body: () throws(ClientError) -> R) throws(ExitError) -> R {
    do throws(ClientError) { return try body() } catch { throw ExitError(error.exitStatus, explain(error.description)) }
}
