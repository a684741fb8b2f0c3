import Storage

/// Why a member cannot start from its files, for the operator: what is wrong, and what to do.
package struct RecoveryError: Error, Equatable, CustomStringConvertible {
    package var description: String
    /// The database alone is of no use; the log may be in order.
    package var isAboutDatabase = false

    package init(_ description: String) { self.description = description }

    package init(_ error: BackendError) {
        description = error.damage ?? error.description
        isAboutDatabase = error.damage != nil
    }

    /// `problem`: what rows of the database lack. `fault`: the first read that failed. It returned nothing, so that rows only seem to be missing, and
    /// after a failure of the machine the file may be in order.
    package init(inDatabase problem: RecoveryError, after fault: BackendError?) {
        if let fault {
            self.init(fault)
        } else {
            self = problem
            isAboutDatabase = true
        }
    }
}

/// The error of a lower layer, as a reason not to start.
package func explained<Value: ~Copyable, Failure: Error & CustomStringConvertible>(
    _ body: () throws(Failure) -> Value
) throws(RecoveryError) -> Value {
    do throws(Failure) { return try body() } catch { throw RecoveryError(error.description) }
}
