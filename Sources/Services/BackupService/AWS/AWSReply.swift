import EtcdHTTP

/// The outcome of one attempt at a request: an answer, or why none came. Pure functions.
struct AWSReply {
    var response: HTTP1ClientResponse?
    var failure: HTTP1ClientFailure?
    var text = ""
    /// Names the web proxy that may have answered in place of the server.
    var proxyNote: String = ""

    var status: Int { response?.status ?? 0 }
    var code: String? { S3Text.value("Code", in: text[...]) }

    /// The status of a long operation is sent before its outcome is known, so a 200 may hold an error, or end in the middle of its document.
    var isSuccess: Bool { failure == nil && status / 100 == 2 && !text.contains("<Error>") && !S3Text.isErrorOrCutOff(text) }

    /// The same request may succeed later: the errors that Amazon's SDKs retry.
    var isTransient: Bool {
        if failure != nil || status / 100 == 2 || status == 408 || status == 429 || (status >= 500 && status != 501) { return true }
        return code.map(Self.transientCodes.contains) ?? false
    }

    private static let transientCodes: Set = [
        "RequestTimeout", "RequestTimeoutException", "PriorRequestNotComplete", "InternalError", "BadDigest", "IDPCommunicationError",
        "OperationAborted", "KMS.KMSInternalException",
        // Throttling.
        "SlowDown", "Throttling", "ThrottlingException", "ThrottledException", "RequestThrottled", "RequestThrottledException",
        "TooManyRequestsException", "RequestLimitExceeded", "BandwidthLimitExceeded", "LimitExceededException", "EC2ThrottledException",
        "ProvisionedThroughputExceededException", "TransactionInProgressException", "KMS.ThrottlingException",
    ]

    var hasExpiredCredentials: Bool { ["ExpiredToken", "ExpiredTokenException", "TokenRefreshRequired"].contains(code) }

    /// The server's time in seconds since 1970, if it has refused the request for a reason that a wrong clock can cause.
    var timeOfRefusal: Int64? {
        let codes = [
            "RequestTimeTooSkewed", "RequestExpired", "RequestInTheFuture", "SignatureDoesNotMatch", "InvalidSignatureException", "AuthFailure",
        ]
        guard let code, codes.contains(code), let time = S3Text.value("ServerTime", in: text[...]) ?? response?.header("date") else { return nil }
        return (try? Moment(time, now: 0, assumesUTC: true))?.seconds
    }

    /// The code and the message of an error.
    var summary: String {
        if let failure { return failure.reason }
        guard let code else { return status / 100 == 2 ? "an incomplete answer" : "status \(status)\(proxyNote)" }
        let message = S3Text.value("Message", in: text[...]) ?? ""
        return String((message.isEmpty ? code : "\(code): \(message)").prefix(400))
    }
}
