import EtcdBase
import EtcdHTTP
import EtcdWire
import Replica

/// The answers of the service grpc.health.v1. It knows one service: the server as a whole, whose name is empty.
enum HealthService {
    static let unknown: Bytes = Grpchealth.HealthCheckResponse.with { $0.status = .serviceUnknown }.encoded()

    static func answer(_ status: ServiceStatus) -> Grpchealth.HealthCheckResponse {
        .with { $0.status = status == .serving ? .serving : .notServing }
    }

    static func check(_ message: RawSpan, _ status: ServiceStatus) throws(GRPCStatus) -> Bytes {
        guard try isAboutServer(message) else { throw GRPCStatus(code: GRPCCode.notFound, message: "unknown service") }
        return answer(status).encoded()
    }

    static func list(_ status: ServiceStatus) -> Bytes {
        Grpchealth.HealthListResponse.with { $0.statuses = [.with { $0.value = answer(status) }] }.encoded()
    }

    static func isAboutServer(_ message: RawSpan) throws(GRPCStatus) -> Bool {
        do throws(WireError) { return try Grpchealth.HealthCheckRequest(decoding: message).service.isEmpty } catch {
            throw GRPCStatus(code: GRPCCode.internal, message: "grpc: error unmarshalling request: \(error)")
        }
    }
}
