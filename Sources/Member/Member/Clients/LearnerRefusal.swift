import EtcdHTTP
import EtcdWire

/// The status with which a learner refuses a call. etcd's Go client tries another endpoint only if the code is the one that its own release uses:
/// Unavailable up to 3.5, FailedPrecondition from 3.6 on (errors.tsv).
enum LearnerRefusal {
    static let text = GRPCError.notSupportedForLearner.text

    static func code(for stream: StreamHandle, of server: HTTPServer) -> Int {
        // The first clients of 3.4 name no version.
        let isEarlier =
            server.field("client-api-version", of: stream).map { $0.hasPrefix("3.4") || $0.hasPrefix("3.5") }
            ?? (server.field("user-agent", of: stream)?.contains("grpc-go/") == true)
        return isEarlier ? GRPCCode.unavailable : GRPCError.notSupportedForLearner.code
    }
}
