import EtcdBase
import EtcdHTTP
import EtcdWire
import Replica

/// The answers of the service grpc.health.v1. The empty name says whether the member serves clients, and "liveness" that it runs.
enum HealthService {
    static let unknown: Bytes = Grpchealth.HealthCheckResponse.with { $0.status = .serviceUnknown }.encoded()

    static func answer(_ status: ServiceStatus) -> Grpchealth.HealthCheckResponse {
        .with { $0.status = status == .serving ? .serving : .notServing }
    }

    static func check(_ message: RawSpan, _ status: ServiceStatus) throws(GRPCStatus) -> Bytes {
        guard let answer = answer(about: try name(in: message), status) else { throw GRPCStatus(code: GRPCCode.notFound, message: "unknown service") }
        return answer
    }

    /// Nil for an unknown service.
    static func answer(about name: String, _ status: ServiceStatus) -> Bytes? {
        switch name {
        case "": answer(status).encoded()
        case "liveness": answer(.serving).encoded()
        default: nil
        }
    }

    static func list(_ status: ServiceStatus) -> Bytes {
        Grpchealth.HealthListResponse.with { $0.statuses = [.with { $0.value = answer(status) }] }.encoded()
    }

    static func name(in message: RawSpan) throws(GRPCStatus) -> String {
        do throws(WireError) { return try Grpchealth.HealthCheckRequest(decoding: message).service } catch {
            throw GRPCStatus(code: GRPCCode.internal, message: "grpc: error unmarshalling request: \(error)")
        }
    }
}
