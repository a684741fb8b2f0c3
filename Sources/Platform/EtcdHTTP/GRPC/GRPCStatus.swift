/// How a call that this side made has ended.
package struct GRPCStatus: Error, Equatable, Sendable {
    package var code: Int
    package var message: String
    /// False only when the server has certainly not acted on the call, so that it may be sent again.
    package var mayHaveRun: Bool
    /// What the server sent after its last message besides the status.
    package var trailers: GRPCMetadata

    package init(code: Int, message: String, mayHaveRun: Bool = true, trailers: GRPCMetadata = [:]) {
        self.code = code
        self.message = message
        self.mayHaveRun = mayHaveRun
        self.trailers = trailers
    }

    package var isOK: Bool { code == GRPCCode.ok }
}

extension GRPCCode {
    private static let names = [
        "OK", "Canceled", "Unknown", "InvalidArgument", "DeadlineExceeded", "NotFound", "AlreadyExists", "PermissionDenied",
        "ResourceExhausted", "FailedPrecondition", "Aborted", "OutOfRange", "Unimplemented", "Internal", "Unavailable", "DataLoss",
        "Unauthenticated",
    ]

    /// The code's name as Go's clients print it.
    package static func name(_ code: Int) -> String { names.indices.contains(code) ? names[code] : "Code(\(code))" }
}
