import EtcdBase
import EtcdHTTP
import EtcdWire

/// The answers of the service grpc.health.v1. The empty name says whether the member serves clients, and "liveness" that it runs.
enum HealthService {
    static let unknown: Bytes = Grpchealth.HealthCheckResponse.with { $0.status = .serviceUnknown }.encoded()

    static func answer(isServing: Bool) -> Grpchealth.HealthCheckResponse {
        .with { $0.status = isServing ? .serving : .notServing }
    }

    static func check(_ message: RawSpan, isServing: Bool) throws(GRPCStatus) -> Bytes {
        guard let answer = answer(about: try name(in: message), isServing: isServing) else {
            throw GRPCStatus(code: GRPCCode.notFound, message: "unknown service")
        }
        return answer
    }

    /// Nil for an unknown service.
    static func answer(about name: String, isServing: Bool) -> Bytes? {
        switch name {
        case "": answer(isServing: isServing).encoded()
        case "liveness": answer(isServing: true).encoded()
        default: nil
        }
    }

    static func list(isServing: Bool) -> Bytes {
        Grpchealth.HealthListResponse.with { $0.statuses = [.with { $0.value = answer(isServing: isServing) }] }.encoded()
    }

    static func name(in message: RawSpan) throws(GRPCStatus) -> String {
        do throws(WireError) { return try Grpchealth.HealthCheckRequest(decoding: message).service } catch {
            throw GRPCStatus(code: GRPCCode.internal, message: "grpc: error unmarshalling request: \(error)")
        }
    }
}
