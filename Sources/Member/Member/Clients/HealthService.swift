import EtcdBase
import EtcdHTTP
import EtcdWire

/// The answers of the service grpc.health.v1.
enum HealthService {
    static func check(_ message: RawSpan) throws(GRPCStatus) -> Bytes {
        guard try isAboutServer(message) else { throw GRPCStatus(code: GRPCCode.notFound, message: "unknown service") }
        return serving
    }

    static func watch(_ message: RawSpan) throws(GRPCStatus) -> Bytes {
        try isAboutServer(message) ? serving : Grpchealth.HealthCheckResponse.with { $0.status = .serviceUnknown }.encoded()
    }

    private static func isAboutServer(_ message: RawSpan) throws(GRPCStatus) -> Bool {
        do throws(WireError) { return try Grpchealth.HealthCheckRequest(decoding: message).service.isEmpty } catch {
            throw GRPCStatus(code: GRPCCode.internal, message: "grpc: error unmarshalling request: \(error)")
        }
    }

    /// The one service that `Check` knows: the server as a whole, whose name is empty.
    static let servingList: Bytes = {
        var status = Grpchealth.HealthCheckResponse()
        status.status = .serving
        return Grpchealth.HealthListResponse.with { $0.statuses = [.with { $0.value = status }] }.encoded()
    }()

    private static let serving: Bytes = {
        var response = Grpchealth.HealthCheckResponse()
        response.status = .serving
        return response.encoded()
    }()
}
